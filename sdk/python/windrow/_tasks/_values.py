"""Values in a workflow that are known only during a run: results, parameters and expressions of them.

Python's operators on them write expressions in the language of docs/expressions.md.
"""

from __future__ import annotations

import datetime
import json
import re
from collections.abc import Callable, Iterator
from typing import TYPE_CHECKING, Any

from .._errors import DefinitionError
from .._schema import _json

# A value in an f-string, until the text becomes part of a definition.
_OPEN, _CLOSE = "\ufdd0", "\ufdd1"
_EMBEDDED = re.compile(f"{_OPEN}(.*?){_CLOSE}", re.DOTALL)

_WORD = re.compile(r"[A-Za-z_][A-Za-z0-9_]*")
_KEYWORDS = frozenset(
    [
        "as",
        "break",
        "const",
        "continue",
        "else",
        "false",
        "for",
        "function",
        "if",
        "import",
        "in",
        "let",
        "loop",
        "null",
        "package",
        "namespace",
        "return",
        "true",
        "var",
        "void",
        "while",
    ]
)


builder: Any = None
"""The workflow whose function runs at the moment; see _steps.Builder."""


def to_json(value: Any) -> Any:
    """Returns the arguments of a call as JSON, which can contain expressions while a workflow is built."""
    return _json.decoded(value, _json.encode_call) if builder is None else template(value)


def _operator(sign: str) -> tuple[Callable[[Any, Any], Value], Callable[[Any, Any], Value]]:
    return (
        lambda self, other: Value(f"{operand(self)} {sign} {operand(other)}", compound=True),
        lambda self, other: Value(f"{operand(other)} {sign} {operand(self)}", compound=True),
    )


if TYPE_CHECKING:  # a value can be the argument for a parameter of any type
    _AnyType: Any
else:
    _AnyType = object


class Value(_AnyType):  # type: ignore[misc]
    """A value that is known only during a run.

    ``value.rows`` and ``value["rows"]`` are its parts. Comparisons, arithmetic, ``&``, ``|`` and ``~`` return values, too,
    and so do methods of the expression language such as ``value.rows.size()``. An f-string can contain values.
    """

    def __init__(self, code: str, compound: bool = False) -> None:
        self._code, self._compound = code, compound

    def __getattr__(self, name: str) -> Value:
        if name.startswith("__"):
            raise AttributeError(name)
        return Value(operand(self) + member(name))

    def __getitem__(self, key: Any) -> Value:
        return Value(operand(self) + (member(key) if isinstance(key, str) else f"[{literal(key)}]"))

    def __call__(self, *args: Any) -> Value:
        return Value(f"{self._code}({', '.join(map(literal, args))})")

    __eq__, _ = _operator("==")
    __ne__, _ = _operator("!=")
    __lt__, _ = _operator("<")
    __le__, _ = _operator("<=")
    __gt__, _ = _operator(">")
    __ge__, _ = _operator(">=")
    __and__, __rand__ = _operator("&&")
    __or__, __ror__ = _operator("||")
    __add__, __radd__ = _operator("+")
    __sub__, __rsub__ = _operator("-")
    __mul__, __rmul__ = _operator("*")
    __truediv__, __rtruediv__ = _operator("/")
    __mod__, __rmod__ = _operator("%")
    __hash__ = object.__hash__

    def __invert__(self) -> Value:
        return Value(f"!{operand(self)}")

    def __neg__(self) -> Value:
        return Value(f"-{operand(self)}")

    def __format__(self, form: str) -> str:
        if form:
            raise DefinitionError(
                f"a value that is known only during the run cannot be formatted with {form!r}: use a method such as .strftime"
            )
        return f"{_OPEN}{self._code}{_CLOSE}"

    def __str__(self) -> str:
        return self.__format__("")

    def __repr__(self) -> str:
        return f"<value {self._code}>"

    def __bool__(self) -> bool:
        raise DefinitionError(
            "this value is known only during the run, so Python's if, and, or, not and in cannot use it."
            " For a condition use step.when(…) or workflow.branch, and &, | and ~ to combine values"
        )

    def __iter__(self) -> Iterator[Any]:
        raise DefinitionError("this list is known only during the run: run a task for each item with task.map(…)")

    def __len__(self) -> int:
        raise DefinitionError("this length is known only during the run: use .size()")

    def __contains__(self, item: Any) -> bool:
        raise DefinitionError("this value is known only during the run: write such a condition with workflow.expr")


def operand(value: Any) -> str:
    """Returns the code of a value as a part of a longer expression."""
    return f"({value._code})" if isinstance(value, Value) and value._compound else literal(value)


def member(name: str) -> str:
    """Returns the code that selects a part of an object."""
    return f".{name}" if _WORD.fullmatch(name) and name not in _KEYWORDS else f"[{literal(name)}]"


def literal(value: Any) -> str:
    """Returns the expression of any value."""
    if isinstance(value, Value):
        return value._code
    if isinstance(value, str):
        parts = _EMBEDDED.split(value)
        codes = [f"string({part})" if i % 2 else _quoted(part) for i, part in enumerate(parts) if part]
        return " + ".join(codes) if len(codes) > 1 else codes[0] if codes else '""'
    if isinstance(value, datetime.timedelta):
        return f'duration("{value.total_seconds():g}s")'
    if isinstance(value, datetime.datetime):
        return f"timestamp({_quoted(_json.plain(value))})"
    if isinstance(value, (list, tuple)):
        return f"[{', '.join(map(literal, value))}]"
    if isinstance(value, dict):
        return f"{{{', '.join(f'{literal(key)}: {literal(item)}' for key, item in value.items())}}}"
    return json.dumps(_json.decoded(value), ensure_ascii=False)


def _quoted(text: str) -> str:
    return json.dumps(text, ensure_ascii=False)


def condition(value: Any) -> str:
    """Returns the expression of a condition, which can also be a text in the expression language."""
    return _EMBEDDED.sub(r"\1", value) if isinstance(value, str) else literal(value)


def template(value: Any) -> Any:
    """Returns a value as a part of a definition: JSON with expressions in texts."""
    if isinstance(value, Value):
        return f"${{{value._code}}}"
    if isinstance(value, str):
        text = "".join(
            f"${{{part}}}" if i % 2 else part.replace("${", "$${") for i, part in enumerate(_EMBEDDED.split(value))
        )
        whole = _EMBEDDED.fullmatch(value)
        return (
            text + "${''}" if whole and _CLOSE not in whole[1] else text
        )  # an f-string is a text, also with nothing else in it
    if value is None or isinstance(value, (bool, int, float)):
        return value
    if isinstance(value, dict):
        return {str(key): template(item) for key, item in value.items()}
    if isinstance(value, (list, tuple, Iterator)):
        return [template(item) for item in value]
    return template(_json.plain(value))


def is_constant(value: Any) -> bool:
    """Reports whether a part of a definition has no expressions."""
    if isinstance(value, str):
        return "${" not in value.replace("$${", "")
    if isinstance(value, (dict, list)):
        return all(map(is_constant, value.values() if isinstance(value, dict) else value))
    return True


def constant(value: Any) -> Any:
    """Returns the value of a part of a definition without expressions."""
    if isinstance(value, str):
        return value.replace("$${", "${")
    if isinstance(value, dict):
        return {key: constant(item) for key, item in value.items()}
    return [constant(item) for item in value] if isinstance(value, list) else value
