"""Turns a dataclass into JSON and back, and checks each field's type on the way back."""

import dataclasses
import decimal
import enum
import json
import types
import typing
import uuid
from collections.abc import Callable, Mapping, Sequence
from datetime import date, datetime
from typing import Any

# It takes a JSON value and the path to it, and raises ValueError if the value doesn't fit.
type Reader = Callable[[Any, str], Any]

FROM_TEXT: dict[object, Callable[[str], object]] = {
    datetime: datetime.fromisoformat,
    date: date.fromisoformat,
    uuid.UUID: uuid.UUID,
    decimal.Decimal: decimal.Decimal,
}
JSON_NAMES: dict[type, str] = {
    str: "a string",
    int: "an integer",
    float: "a number",
    bool: "a boolean",
    list: "an array",
    dict: "an object",
    types.NoneType: "null",
}


def codec_of[T](payload: type[T]) -> tuple[Callable[[T], str], Callable[[bytes], T]]:
    if not (isinstance(payload, type) and dataclasses.is_dataclass(payload)):
        raise TypeError(f"the payload must be a dataclass, not {payload!r}. For other types, pass encode and decode")
    read = _reader(payload, {})

    def encode(data: T) -> str:
        if not isinstance(data, payload):
            raise TypeError(f"the payload must be {payload.__name__}, not {type(data).__name__}")
        return _JSON.encode(data)

    return encode, lambda body: read(json.loads(body), payload.__name__)


def _plain(value: object) -> object:
    if dataclasses.is_dataclass(value):
        return {field.name: getattr(value, field.name) for field in dataclasses.fields(value) if field.init}
    if isinstance(value, enum.Enum):
        return value.value
    if isinstance(value, date):
        return value.isoformat()
    if isinstance(value, uuid.UUID | decimal.Decimal):
        return str(value)
    raise TypeError(f"cannot encode {type(value).__name__} as JSON")


_JSON = json.JSONEncoder(separators=(",", ":"), allow_nan=False, default=_plain)


def _reader(hint: Any, known: dict[type, Reader]) -> Reader:
    """`known` has the dataclasses so far, because one may contain itself."""
    origin, arguments = typing.get_origin(hint) or hint, typing.get_args(hint)
    if isinstance(hint, typing.TypeAliasType):
        return _reader(hint.__value__, known)
    if isinstance(hint, typing.NewType):
        return _reader(hint.__supertype__, known)
    if hint in (Any, object):
        return lambda value, _: value
    if hint is float:
        return lambda value, path: float(value) if type(value) is int else _checked(value, float, path)
    if hint in (str, int, bool, types.NoneType):
        return lambda value, path: _checked(value, hint, path)
    if hint in FROM_TEXT:
        return lambda value, path: _converted(FROM_TEXT[hint], _checked(value, str, path), hint.__name__, path)
    if isinstance(hint, enum.EnumType):
        return lambda value, path: _converted(hint, value, hint.__name__, path)
    if origin is typing.Literal:
        return lambda value, path: _converted(lambda _: arguments[arguments.index(value)], value, str(hint), path)
    if origin is typing.Union:
        return _union_reader([_reader(each, known) for each in arguments])
    if origin in (list, Sequence) or (origin is tuple and arguments[1:] == (...,)):
        item, make = _reader(arguments[0] if arguments else Any, known), tuple if origin is tuple else list
        return lambda value, path: make(item(one, f"{path}[{i}]") for i, one in enumerate(_checked(value, list, path)))
    if origin in (dict, Mapping) and arguments[:1] in ((), (str,)):
        item = _reader(arguments[1] if arguments else Any, known)
        return lambda value, path: {key: item(one, f"{path}[…]") for key, one in _checked(value, dict, path).items()}
    if isinstance(hint, type) and dataclasses.is_dataclass(hint):
        return known.get(hint) or _dataclass_reader(hint, known)
    raise TypeError(f"a payload can't have a field of the type {hint!r}. Pass your own encode and decode instead")


def _dataclass_reader(kind: Any, known: dict[type, Reader]) -> Reader:
    """Ignores unknown keys, so that a producer can add a field before its workers know it."""
    fields = [field for field in dataclasses.fields(kind) if field.init]
    required = [field.name for field in fields if field.default is field.default_factory is dataclasses.MISSING]

    def read(value: Any, path: str) -> Any:
        _checked(value, dict, path)
        if missing := [name for name in required if name not in value]:
            raise ValueError(f"{path}.{missing[0]} is missing")
        return kind(**{name: one(value[name], f"{path}.{name}") for name, one in readers.items() if name in value})

    known[kind], hints = read, typing.get_type_hints(kind)
    readers = {field.name: _reader(hints[field.name], known) for field in fields}
    return read


def _union_reader(members: list[Reader]) -> Reader:
    def read(value: Any, path: str) -> Any:
        faults = []
        for member in members:
            try:
                return member(value, path)
            except ValueError as error:
                faults.append(str(error))
        raise ValueError(", or ".join(faults))

    return read


# These two name no value, because errors end up in logs.


def _checked(value: Any, kind: type, path: str) -> Any:
    if type(value) is not kind:
        raise ValueError(f"{path} must be {JSON_NAMES[kind]}, not {JSON_NAMES[type(value)]}")
    return value


def _converted(convert: Callable[[Any], object], value: object, name: str, path: str) -> object:
    try:
        return convert(value)
    except ValueError, ArithmeticError:
        raise ValueError(f"{path} is not a valid {name}") from None
