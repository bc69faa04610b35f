"""Converts XComs to JSON and back, with the types that Airflow keeps.

A value that JSON lacks becomes ``{"__type__": NAME, "value": …}``. Decoding never imports or runs code that a value names.
"""

from __future__ import annotations

import base64
import dataclasses
import datetime
import decimal
import enum
import json
import math
import sys
import uuid
import zoneinfo
from collections.abc import Callable
from typing import Any

from ._assets import Asset

_TYPE = "__type__"


def _tagged(name: str, value: Any) -> dict[str, Any]:
    return {_TYPE: name, "value": value}


def encode(value: Any, keeps_tuples: bool = True) -> Any:
    """Returns a value as JSON values. As in Airflow, keys become texts. Airflow 2 leaves lists and dicts to the module json, so their tuples become lists."""
    if type(value).__module__.startswith("lazy_object_proxy"):
        value = value.__wrapped__
    if isinstance(value, enum.Enum):
        return encode(value.value)
    if isinstance(value, float):
        return float(value) if math.isfinite(value) else _tagged("float", str(value))
    if value is None or isinstance(value, (str, int)):
        return value
    if isinstance(value, (list, dict)):

        def inner(item: Any) -> Any:
            return encode(list(item) if isinstance(item, tuple) and not keeps_tuples else item, keeps_tuples)

        if isinstance(value, list):
            return [inner(item) for item in value]
        found = {
            json.dumps(key) if not keeps_tuples and type(key) in (bool, type(None)) else str(key): inner(item)
            for key, item in value.items()
        }
        return _tagged("dict", list(found.items())) if _TYPE in found else found
    for kind in (tuple, set, frozenset):
        if isinstance(value, kind):
            return _tagged(kind.__name__, [encode(item) for item in value])
    return _library_value(value) or _own_value(value)


def _library_value(value: Any) -> Any:
    """Encodes the types of the standard library and of usual packages. It returns None for others."""
    package, name = type(value).__module__.partition(".")[0], type(value).__name__
    if package == "pandas" and name in ("DataFrame", "Series"):
        return _tagged(name, _table(value) if name == "DataFrame" else [encode(value.name), _table(value.to_frame())])
    if package == "pandas" and name in ("NaTType", "NAType", "Timestamp", "Timedelta"):
        return _tagged(name, _moment(value) if name == "Timestamp" else str(value))
    if package == "numpy" and getattr(value, "shape", None) == ():
        return _tagged("numpy", [value.dtype.name, encode(value.item())])
    if isinstance(value, datetime.datetime):
        return _tagged("DateTime" if package == "pendulum" else "datetime", _moment(value))
    if isinstance(value, (datetime.date, datetime.time)):
        return _tagged(
            "time" if isinstance(value, datetime.time) else "Date" if package == "pendulum" else "date",
            value.isoformat(),
        )
    if isinstance(value, datetime.timedelta):
        return _tagged("timedelta", value.total_seconds())
    if isinstance(
        value, decimal.Decimal
    ):  # Airflow passes it as a float, which drops zeros at the end. Here, no other digit is lost
        short = str(float(value)) if value.is_finite() and value.as_tuple().exponent < 0 else f"{value:f}"  # type: ignore[operator]
        return _tagged("Decimal", short if value.is_finite() and decimal.Decimal(short) == value else str(value))
    if isinstance(value, uuid.UUID):
        return _tagged("UUID", str(value))
    if isinstance(value, (bytes, bytearray)):
        return _tagged("bytes", base64.b64encode(value).decode())
    return _tagged("Asset", [value.name, value.uri, encode(value.extra)]) if isinstance(value, Asset) else None


def _own_value(value: Any) -> Any:
    kind: Any = type(value)
    if hasattr(kind, "serialize") and hasattr(kind, "deserialize"):
        fields = value.serialize()
    elif hasattr(kind, "model_dump"):
        fields = value.model_dump()
    elif dataclasses.is_dataclass(kind):
        fields = {field.name: getattr(value, field.name) for field in dataclasses.fields(kind) if field.init}
    elif hasattr(kind, "__attrs_attrs__"):
        fields = {field.name.lstrip("_"): getattr(value, field.name) for field in kind.__attrs_attrs__ if field.init}
    else:
        raise TypeError(
            f"an XCom cannot have the type {kind.__name__}: use a dict, a dataclass, or a class with serialize and deserialize"
        )
    return _tagged("object", [kind.__module__, kind.__qualname__, getattr(kind, "__version__", 0), encode(fields)])


def _object(module: str, name: str, version: int, fields: Any) -> Any:
    kind: Any = sys.modules.get(module)
    for part in name.split("."):
        kind = getattr(kind, part, None)
    if hasattr(kind, "serialize") and hasattr(kind, "deserialize"):
        return kind.deserialize(decode(fields), version)
    if hasattr(kind, "model_dump") or dataclasses.is_dataclass(kind) or hasattr(kind, "__attrs_attrs__"):
        return kind(**decode(fields))
    raise TypeError(
        f"an XCom has the class {module}.{name}, which this task does not know: import it at the top of the file"
    )


def _moment(value: datetime.datetime) -> list[Any]:
    """Returns a time with the name of its zone."""
    return [value.isoformat(), getattr(value.tzinfo, "key", None) or getattr(value.tzinfo, "zone", None)]


def _datetime(text: str, zone: str | None) -> datetime.datetime:
    found = datetime.datetime.fromisoformat(text)
    return found.astimezone(zoneinfo.ZoneInfo(zone)) if zone else found


def _pendulum(text: str, zone: str | None) -> Any:
    import pendulum

    return pendulum.instance(_datetime(text, zone), tz=None)


def _table(frame: Any) -> dict[str, Any]:
    def column(values: Any) -> list[Any]:
        is_category = str(values.dtype) == "category"
        kind = [column(values.dtype.categories), values.dtype.ordered] if is_category else str(values.dtype)
        return [kind, encode([item.tolist() if hasattr(item, "tolist") else item for item in values.tolist()])]

    def labels(index: Any) -> list[Any]:
        if type(index).__name__ == "RangeIndex":
            return [encode(list(index.names)), {"range": [index.start, index.stop, index.step]}]
        return [encode(list(index.names)), [column(index.get_level_values(level)) for level in range(index.nlevels)]]

    return {
        "index": labels(frame.index),
        "columns": labels(frame.columns),
        "data": [column(frame.iloc[:, at]) for at in range(frame.shape[1])],
    }


def _frame(table: dict[str, Any]) -> Any:
    import pandas

    def column(kind: Any, values: Any) -> Any:
        kind = kind if isinstance(kind, str) else pandas.CategoricalDtype(column(*kind[0]), kind[1])
        return pandas.Series(decode(values), dtype=kind)

    def labels(names: Any, levels: Any) -> Any:
        if isinstance(levels, dict):
            return pandas.RangeIndex(*levels["range"], name=decode(names)[0])
        index = pandas.MultiIndex.from_arrays([column(*level) for level in levels], names=decode(names))
        return index if len(levels) > 1 else index.get_level_values(0)

    index = labels(*table["index"])
    frame = pandas.DataFrame({at: column(*values) for at, values in enumerate(table["data"])}, index=range(len(index)))
    frame.index, frame.columns = index, labels(*table["columns"])
    return frame


def _pandas() -> Any:
    import pandas

    return pandas


def _number(kind: str, value: Any) -> Any:
    import numpy

    return numpy.dtype(kind).type(decode(value))


_DECODERS: dict[str, Callable[[Any], Any]] = {
    "float": float,
    "dict": lambda items: {key: decode(item) for key, item in items},
    "tuple": lambda items: tuple(map(decode, items)),
    "set": lambda items: set(map(decode, items)),
    "frozenset": lambda items: frozenset(map(decode, items)),
    "datetime": lambda parts: _datetime(*parts),
    "DateTime": lambda parts: _pendulum(*parts),
    "date": datetime.date.fromisoformat,
    "Date": lambda text: _pendulum(text, None).date(),
    "time": datetime.time.fromisoformat,
    "timedelta": lambda seconds: datetime.timedelta(seconds=seconds),
    "Decimal": decimal.Decimal,
    "UUID": uuid.UUID,
    "bytes": base64.b64decode,
    "Asset": lambda parts: Asset(parts[0], parts[1], extra=decode(parts[2])),
    "object": lambda parts: _object(*parts),
    "numpy": lambda parts: _number(*parts),
    "DataFrame": _frame,
    "Series": lambda parts: _frame(parts[1]).iloc[:, 0].rename(decode(parts[0])),
    "Timestamp": lambda parts: (
        _pandas().Timestamp(parts[0]).tz_convert(parts[1]) if parts[1] else _pandas().Timestamp(parts[0])
    ),
    "Timedelta": lambda text: _pandas().Timedelta(text),
    "NaTType": lambda _: _pandas().NaT,
    "NAType": lambda _: _pandas().NA,
}


def decode(value: Any) -> Any:
    """Returns the value that ``encode`` has received."""
    if isinstance(value, list):
        return [decode(item) for item in value]
    if not isinstance(value, dict):
        return value
    return (
        _DECODERS[value[_TYPE]](value["value"])
        if _TYPE in value
        else {key: decode(item) for key, item in value.items()}
    )
