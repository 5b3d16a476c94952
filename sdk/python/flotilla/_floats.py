"""Tells whether a schema's floats may round a value. It knows fields only by their names, and errs towards yes."""

import json
import re
from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from ctypes import c_float

from .v1.schemas_pb2 import SCHEMA_TYPE_JSON, SCHEMA_TYPE_PROTOBUF, Schema

# A float keeps six digits, unless the number is tiny.
_LONG_NUMBER = re.compile(r"[\d.]{8}|\d[eE]-")
# Protobuf also takes a number in a string.
_NUMBER = re.compile(r"-?\d+(\.\d+)?([eE][+-]?\d+)?")
_WHOLE_VALUE = ""
_parse = json.JSONDecoder(parse_float=str).decode


class Floats:
    """The floats of a schema and of those that it references."""

    def __init__(self, schemas: Sequence[Schema]) -> None:
        fields = [field for schema in schemas for field in _fields(schema)]
        self._floats = Counter(_fold(name) for name, is_float in fields if is_float)
        self._others = Counter(_fold(name) for name, is_float in fields if not is_float)
        self._keeps_all = schemas[0].type == SCHEMA_TYPE_JSON

    def may_round(self, text: str) -> bool:
        return _may_round(text, self._floats)

    def may_widen(self, earlier: "Floats", text: str) -> bool:
        """Whether the earlier version may round a number in a field that has another type here."""
        widened = {
            name
            for name in earlier._floats.keys() & self._others.keys()
            if self._others[name] > earlier._others[name] or self._floats[name] < earlier._floats[name]
        }
        return _may_round(text, earlier._floats if self._keeps_all else widened)


def _may_round(text: str, floats: Collection[str]) -> bool:
    return bool(floats and _LONG_NUMBER.search(text)) and _rounds(_parse(text), floats, _WHOLE_VALUE in floats)


def _rounds(value: object, floats: Collection[str], in_float: bool) -> bool:
    if isinstance(value, dict):
        return any(_rounds(each, floats, in_float or _fold(name) in floats) for name, each in value.items())
    if isinstance(value, list):
        return any(_rounds(each, floats, in_float) for each in value)
    return in_float and isinstance(value, str) and bool(_NUMBER.fullmatch(value)) and not _fits(float(value))


def _fits(number: float) -> bool:
    """Whether the nearest float is the number, or prints as it. The broker refuses an integer that it would change."""
    stored = c_float(number).value
    if number == stored or number.is_integer():
        return True
    printed = (float(f"{stored:.{digits}g}") for digits in range(6, 10))
    return number == next(each for each in printed if c_float(each).value == stored)


def _fold(name: str) -> str:
    """Protobuf takes theRatio for the_ratio."""
    return name.replace("_", "").lower()


def _fields(schema: Schema) -> Iterator[tuple[str, bool]]:
    """Yields each name with whether it is a float's, and with both answers if that is unclear."""
    if schema.type == SCHEMA_TYPE_PROTOBUF:
        for statement in (each for each in schema.text.lower().split(";") if "=" in each):
            for name in re.findall(r'(?<=")[^"]+(?=")|\w+', statement):
                if "float" in statement:
                    yield name, True
                if "float" not in statement or "double" in statement:
                    yield name, False
    elif schema.type != SCHEMA_TYPE_JSON:
        try:
            yield from _avro_fields(json.loads(schema.text), _WHOLE_VALUE)
        except ValueError:  # Avro allows comments.
            yield from ((_WHOLE_VALUE, kind == "float") for kind in re.findall("float|double", schema.text))


def _avro_fields(kind: object, *names: str) -> Iterator[tuple[str, bool]]:
    if isinstance(kind, str) and kind not in ("null", "array", "map"):
        yield from ((name, kind == "float") for name in names)
    elif isinstance(kind, list):
        for branch in kind:
            yield from _avro_fields(branch, *names)
    elif isinstance(kind, dict) and kind.get("type") in ("record", "error"):
        for each in kind["fields"]:
            yield from _avro_fields(each["type"], each["name"], *each.get("aliases", ()))
    elif isinstance(kind, dict):
        yield from _avro_fields([kind.get(key) for key in ("type", "items", "values")], *names)
