"""Tells whether a schema's floats may round a value. It knows fields only by their names, and errs towards yes."""

import json
import re
from collections.abc import Iterator, Sequence
from ctypes import c_float

from .v1.schemas_pb2 import SCHEMA_TYPE_JSON, SCHEMA_TYPE_PROTOBUF, Schema

# A float keeps six digits, unless the number is tiny.
_LONG_NUMBER = re.compile(r"[\d.]{8}|\d[eE]-")
# Protobuf also takes a number in a string.
_NUMBER = re.compile(r"-?\d+(\.\d+)?([eE][+-]?\d+)?")
_NAME = re.compile(r'"(\w+)":')
_WHOLE_VALUE = ""
_parse = json.JSONDecoder(parse_float=str).decode


class Floats:
    """The floats of a schema and of those that it references."""

    def __init__(self, schemas: Sequence[Schema]) -> None:
        self._fields = {_fold(name) for schema in schemas for name in _float_fields(schema)}
        self._doubles = sum(schema.text.count("double") for schema in schemas)
        self._words = {_fold(word) for schema in schemas for word in re.findall(r"\w+", schema.text)}

    def may_round(self, text: str) -> bool:
        if not self._fields or not _LONG_NUMBER.search(text):
            return False
        return self._rounds(_parse(text), _WHOLE_VALUE in self._fields)

    def may_widen(self, earlier: "Floats") -> bool:
        return self._doubles > earlier._doubles or not self._fields >= earlier._fields

    def lacks_a_field(self, earlier: "Floats", text: str) -> bool:
        return any(name in earlier._words and name not in self._words for name in map(_fold, _NAME.findall(text)))

    def _rounds(self, value: object, in_float: bool) -> bool:
        if isinstance(value, dict):
            return any(self._rounds(each, in_float or _fold(name) in self._fields) for name, each in value.items())
        if isinstance(value, list):
            return any(self._rounds(each, in_float) for each in value)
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


def _float_fields(schema: Schema) -> Iterator[str]:
    if schema.type == SCHEMA_TYPE_PROTOBUF:
        for statement in schema.text.split(";"):
            if "float" in statement.lower():
                yield from re.findall(r'(?<=")[^"]+(?=")|\w+', statement)
    elif schema.type != SCHEMA_TYPE_JSON and "float" in schema.text:
        try:
            yield from _avro_fields(json.loads(schema.text), _WHOLE_VALUE)
        except ValueError:  # Avro allows comments.
            yield _WHOLE_VALUE


def _avro_fields(kind: object, field: str) -> Iterator[str]:
    if kind == "float":
        yield field
    elif isinstance(kind, list):
        for branch in kind:
            yield from _avro_fields(branch, field)
    elif isinstance(kind, dict) and kind.get("type") in ("record", "error"):
        for each in kind["fields"]:
            yield from _avro_fields(each["type"], each["name"])
    elif isinstance(kind, dict):
        yield from _avro_fields([kind.get(key) for key in ("type", "items", "values")], field)
