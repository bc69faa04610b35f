"""Parameters of runs."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, MutableMapping
from typing import Any

from ._constants import NOTSET
from ._template import Reference


class Param:
    """A parameter with a JSON Schema."""

    def __init__(
        self, default: Any = NOTSET, description: str | None = None, source: Any = None, **schema: Any
    ) -> None:
        self.value, self.description = default, description
        self.schema = schema.pop("schema") if "schema" in schema else schema

    @property
    def has_value(self) -> bool:
        return self.value is not NOTSET and self.value is not None

    def resolve(self) -> Any:
        return None if self.value is NOTSET else self.value


class ParamsDict(MutableMapping[str, Any]):
    """The parameters of a DAG or a task. Reading one returns its default."""

    def __init__(self, dict_obj: Mapping[str, Any] | None = None) -> None:
        self._params: dict[str, Param] = {}
        self.update(dict_obj._params if isinstance(dict_obj, ParamsDict) else dict_obj or {})

    def __getitem__(self, name: str) -> Any:
        return self._params[name].resolve()

    def __setitem__(self, name: str, value: Any) -> None:
        self._params[name] = value if isinstance(value, Param) else Param(value)

    def __delitem__(self, name: str) -> None:
        del self._params[name]

    def __iter__(self) -> Iterator[str]:
        return iter(self._params)

    def __len__(self) -> int:
        return len(self._params)

    def __repr__(self) -> str:
        return repr(dict(self))

    def get_param(self, key: str) -> Param:
        return self._params[key]


class DagParam(Reference):
    """A parameter of a run, in the function of a DAG."""

    def __init__(self, name: str) -> None:
        self.name = name

    def __str__(self) -> str:
        return f"{{{{ params.{self.name} }}}}"

    def resolve(self, context: Any) -> Any:
        return context["params"][self.name]


_WORDS = frozenset(
    "type enum const title examples format pattern minLength maxLength minimum maximum exclusiveMinimum exclusiveMaximum"
    " multipleOf items minItems maxItems uniqueItems properties required additionalProperties anyOf oneOf allOf not".split()
)


def schema(params: ParamsDict) -> dict[str, Any]:
    """Returns the JSON Schema of a DAG's parameters."""
    properties, required = {}, []
    for name in params:
        param = params.get_param(name)
        form = properties[name] = {word: value for word, value in param.schema.items() if word in _WORDS}
        if form.get("format") == "time":  # Airflow accepts times without a time zone, and JSON Schema refuses them
            del form["format"]
        if param.description:
            form["description"] = param.description
        if param.value is NOTSET:
            required.append(name)
        else:
            form["default"] = param.value
    return {"type": "object", "properties": properties, **({"required": required} if required else {})}
