"""Reads and writes JSON without changing a number."""

import json
import uuid
from decimal import Decimal

# The encoder takes no verbatim text, so a decimal passes through it as a string between these marks.
_MARK = uuid.uuid4().hex
_START, _END = f'"{_MARK}<', f'>{_MARK}"'


def _parse_number(text: str) -> float | Decimal:
    """A float, if that prints as the same value."""
    number = float(text)
    if (len(text) <= 16 and 1e-300 < abs(number) < 1e300) or (printed := repr(number)) == text:
        return number
    exact = Decimal(text)
    # Java, and so the broker, prints at least two digits: 5e-324 as 4.9E-324.
    return number if exact == Decimal(printed) or exact == Decimal(f"{number:.1e}") else exact


def _mark(value: object) -> str:
    if not isinstance(value, Decimal):
        raise TypeError(f"JSON cannot hold a {type(value).__name__}; convert it first")
    if not value.is_finite():
        raise ValueError(f"JSON cannot hold {value!r}; convert it first")
    return f"{_MARK}<{value}>{_MARK}"


parse = json.JSONDecoder(parse_float=_parse_number).decode
_encode = json.JSONEncoder(ensure_ascii=False, allow_nan=False, separators=(",", ":"), default=_mark).encode


def dump(value: object) -> str:
    text = _encode(value)
    return text.replace(_START, "").replace(_END, "") if _MARK in text else text
