"""Reads and writes JSON without changing a number."""

import json
import re
import uuid
from decimal import Decimal

# The encoder takes no verbatim text, so a decimal passes through it as a string between these marks.
_MARK = uuid.uuid4().hex
_START, _END = f'"{_MARK}<', f'>{_MARK}"'
# A string, or a float from 1e16 to 1e21. That is an integer, of which Python prints only the first digits.
_LARGE_FLOAT = re.compile(r'"(?:[^"\\]++|\\.)*+"|(\d(?:\.\d+)?e\+(?:1\d|20))\b')


def _parse_number(text: str) -> float | Decimal:
    """A float, if that prints as the same value."""
    number = float(text)
    if (len(text) <= 16 and 1e-300 < abs(number) < 1e300) or (printed := repr(number)) == text:
        return number
    exact = Decimal(text)
    if 2**53 < abs(number) < 1e21 and "e" not in text.lower() and exact != int(number):
        return exact  # `dump` would write the float's value. Only with an exponent does the text stand for a float.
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


def _exact(match: re.Match[str], is_key: bool) -> str:
    if not match[1] or (exact := int(float(match[1]))) == Decimal(match[1]):
        return match[0]
    if is_key:  # Stored keys have the printed number, so the exact one would be another key.
        raise ValueError(f"the float {exact} in a key would be stored as {int(Decimal(match[1]))}; pass an int")
    return str(exact)


def dump(value: object, is_key: bool = False) -> str:
    text = _encode(value)
    if "e+" in text:
        text = _LARGE_FLOAT.sub(lambda match: _exact(match, is_key), text)
    return text.replace(_START, "").replace(_END, "") if _MARK in text else text
