"""Evaluates the expressions that the functions of workflows write.

This is a part of the language of docs/expressions.md. Everything else raises NotImplementedError, and never has another value.
"""

from __future__ import annotations

import ast
import datetime
import json
import operator
import re
from collections.abc import Callable, Iterator
from typing import Any
from zoneinfo import ZoneInfo

from .. import _duration
from .._schema import _json, _scalars
from .._tasks import _values

Tree = tuple[Any, ...]
"""An operator or another kind of expression, followed by its parts."""


class Invalid(Exception):
    """An expression has no value, which fails its step."""


def unsupported(what: str) -> NotImplementedError:
    return NotImplementedError(f"{what} works only on a node: test this workflow with windrow workflow run")


_TOKEN = re.compile(
    r"""\s*("(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|\d+(?:\.\d+)?(?:e[+-]?\d+)?|\w+|&&|\|\||[=!<>]=|\S|$)"""
)
_LEVELS = [("||",), ("&&",), ("==", "!=", "<", "<=", ">", ">=", "in"), ("+", "-"), ("*", "/", "%")]
_CONSTANTS = {"true": True, "false": False, "null": None}


class _Parser:
    def __init__(self, text: str, at: int = 0) -> None:
        self.text, self.at = text, at

    def take(self, *wanted: str) -> str:
        """Returns the next token if it is one of these, or any token without arguments."""
        found = _TOKEN.match(self.text, self.at)
        if found is None or (wanted and found[1] not in wanted):
            return ""
        self.at = found.end()
        return found[1]

    def need(self, token: str) -> None:
        if not self.take(token):
            raise unsupported(f"the expression {self.text}")

    def expression(self) -> Tree:
        condition = self.binary(0)
        if not self.take("?"):
            return condition
        then = self.binary(0)
        self.need(":")
        return ("?", condition, then, self.expression())

    def binary(self, level: int) -> Tree:
        if level == len(_LEVELS):
            return (sign + "x", self.binary(level)) if (sign := self.take("!", "-")) else self.suffixes(self.primary())
        tree = self.binary(level + 1)
        while sign := self.take(*_LEVELS[level]):
            tree = (sign, tree, self.binary(level + 1))
        return tree

    def suffixes(self, tree: Tree) -> Tree:
        while sign := self.take(".", "["):
            if sign == "[":
                tree = ("[", tree, self.expression())
                self.need("]")
            elif not (name := self.take()).isidentifier():
                raise unsupported(f"the expression {self.text}")
            else:
                tree = ("call", name, tree, *self.parts(")")) if self.take("(") else ("[", tree, ("value", name))
        return tree

    def primary(self) -> Tree:
        token = self.take()
        if token == "(":
            tree = self.expression()
            self.need(")")
            return tree
        if token in ("[", "{"):
            return ("list", *self.parts("]")) if token == "[" else ("object", *self.parts("}"))
        if token in _CONSTANTS:
            return ("value", _CONSTANTS[token])
        if token.isidentifier():
            return ("call", token, *self.parts(")")) if self.take("(") else ("name", token)
        try:
            return ("value", ast.literal_eval(token))
        except (SyntaxError, ValueError):
            raise unsupported(f"the expression {self.text}") from None

    def parts(self, end: str) -> Iterator[Tree]:
        while not self.take(end):
            yield self.expression()
            self.take(",", ":")


def parse(text: str) -> Tree:
    parser = _Parser(text)
    tree = parser.expression()
    if parser.take():
        raise unsupported(f"the expression {text}")
    return tree


def parse_template(value: Any) -> Tree:
    """Parses JSON whose texts can contain ``${…}``."""
    if isinstance(value, dict):
        return ("object", *[tree for key in value for tree in (("value", key), parse_template(value[key]))])
    if isinstance(value, list):
        return ("list", *map(parse_template, value))
    if not isinstance(value, str):
        return ("value", value)
    parts: list[Tree] = []
    parser = _Parser(value)
    while found := re.compile(r"\$?\$\{").search(value, parser.at):
        parts.append(("value", value[parser.at : found.start()]))
        parser.at = found.end()
        parts.append(("value", "${") if found[0] == "$${" else parser.expression())
        if found[0] == "${":
            parser.need("}")
    parts.append(("value", value[parser.at :]))
    is_whole = len(parts) == 3 and parts[0] == parts[2] == ("value", "")
    return parts[1] if is_whole else ("text", *parts)


def steps_in(tree: Tree) -> Iterator[str]:
    """Yields the names of the steps that an expression uses."""
    if tree[:2] == ("[", ("name", "tasks")):
        yield tree[2][1]
    for part in tree[1:]:
        if isinstance(part, tuple):
            yield from steps_in(part)


def plain(value: Any) -> Any:
    """Returns a value as JSON has it."""
    if isinstance(value, datetime.datetime):
        text = value.astimezone(datetime.timezone.utc).replace(tzinfo=None).isoformat()
        return (text.rstrip("0") if value.microsecond else text) + "Z"
    if isinstance(value, datetime.timedelta):
        raise unsupported("a duration as a result")
    if isinstance(value, dict):
        return {key: plain(item) for key, item in value.items()}
    return [plain(item) for item in value] if isinstance(value, list) else value


def holds(tree: Tree, names: dict[str, Any]) -> bool:
    value = evaluate(tree, names)
    if not isinstance(value, bool):
        raise Invalid(f"{value!r} is not true or false")
    return value


def evaluate(tree: Tree, names: dict[str, Any]) -> Any:
    """Returns the value of an expression. It raises Invalid."""
    kind, *parts = tree
    if kind == "value":
        return parts[0]
    if kind == "name":
        if parts[0] not in names:
            raise unsupported(f"{parts[0]} in an expression")
        return names[parts[0]]
    if kind == "?":
        return evaluate(parts[1] if holds(parts[0], names) else parts[2], names)
    if kind in ("&&", "||"):
        return _either(kind == "||", parts, names)
    if kind == "!x":
        return not holds(parts[0], names)
    if kind == "call":
        return _call(parts[0], parts[1:], names)
    values = [evaluate(part, names) for part in parts]
    if kind == "text":
        return "".join(v if isinstance(v, str) else _json.encode(v).decode() for v in plain(values))
    if kind in ("list", "object"):
        return values if kind == "list" else dict(zip(values[::2], values[1::2]))
    return _operate("-", 0, *values) if kind == "-x" else _operate(kind, *values)


def _either(decides: bool, parts: list[Tree], names: dict[str, Any]) -> bool:
    """Evaluates && or ||. An error on one side counts only if the other does not decide."""
    errors = []
    for part in parts:
        try:
            if holds(part, names) is decides:
                return decides
        except Invalid as e:
            errors.append(e)
    if errors:
        raise errors[0]
    return not decides


def _kind(value: Any) -> str:
    return "number" if type(value) in (int, float) else "dict" if isinstance(value, dict) else type(value).__name__


def _equal(a: Any, b: Any) -> bool:
    if _kind(a) != _kind(b):
        if datetime.datetime in (type(a), type(b)) and None not in (a, b):
            raise Invalid(f"cannot compare {a!r} and {b!r}")
        return False
    if isinstance(a, dict):
        return a.keys() == b.keys() and all(_equal(a[key], b[key]) for key in a)
    return len(a) == len(b) and all(map(_equal, a, b)) if isinstance(a, list) else bool(a == b)


_ORDERED = [(kind, kind) for kind in ("number", "str", "bool", "datetime", "timedelta")]
_SUMS = [("number", "number"), ("datetime", "timedelta"), ("timedelta", "timedelta")]
_OPERATORS: dict[str, tuple[Callable[[Any, Any], Any], list[tuple[str, str]]]] = {
    "<": (operator.lt, _ORDERED),
    "<=": (operator.le, _ORDERED),
    ">": (operator.gt, _ORDERED),
    ">=": (operator.ge, _ORDERED),
    "+": (operator.add, [*_SUMS, ("timedelta", "datetime"), ("str", "str"), ("list", "list")]),
    "-": (operator.sub, [*_SUMS, ("datetime", "datetime")]),
    "*": (operator.mul, _SUMS[:1]),
    "/": (operator.truediv, _SUMS[:1]),
    "[": (operator.getitem, [("dict", "str"), ("list", "number")]),
    "in": (lambda a, b: any(_equal(a, item) for item in b), [("str", "dict")]),
}


def _operate(sign: str, a: Any, b: Any) -> Any:
    if sign in ("==", "!="):
        return _equal(a, b) == (sign == "==")
    if sign in ("/", "%") and type(a) is int and type(b) is int and b:  # they round towards 0
        quotient = abs(a) // abs(b) * (1 if (a < 0) == (b < 0) else -1)
        return quotient if sign == "/" else a - quotient * b
    function, kinds = _OPERATORS.get(sign, (operator.mod, []))
    accepts = (_kind(a), _kind(b)) in kinds or (sign == "in" and isinstance(b, list))
    if not accepts or (sign == "[" and isinstance(a, list) and b < 0):
        raise Invalid(f"{sign} does not accept {a!r} and {b!r}")
    try:
        result = function(a, b)
    except (LookupError, TypeError, ZeroDivisionError) as e:
        raise Invalid(f"no such key: {b}" if sign == "[" else str(e)) from None
    if sign != "[" and type(result) is int and not -(2**63) <= result < 2**63:
        raise Invalid("integer overflow")
    return result


def _strftime(time: datetime.datetime, form: str, zone: str = "") -> str:
    if "%s" in form.replace("%%", ""):  # Python uses the zone of the machine for it
        raise unsupported("%s in strftime")
    return time.astimezone(ZoneInfo(zone) if zone else datetime.timezone.utc).strftime(form)


def _timestamp(text: str) -> datetime.datetime:
    if not re.fullmatch(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)", text):
        raise Invalid(f"{text!r} is not a time with a zone")
    time: datetime.datetime = _scalars.SCALARS[datetime.datetime][1](text)
    return time


def _double(text: str) -> float:
    try:
        return float(text)
    except ValueError:
        raise Invalid(f"{text!r} is not a number") from None


def _format(form: str, values: list[Any]) -> str:
    if not re.fullmatch(r"%\.\df", form) or list(map(type, values)) != [float]:
        raise unsupported(f"the format {form}")
    return form % tuple(values)


# By name and the types of the arguments. The object of a method is its first argument.
_FUNCTIONS: dict[str, Callable[..., Any]] = {
    "size(str)": len,
    "size(list)": len,
    "size(dict)": len,
    "string(str)": str,
    "string(int)": str,
    "string(bool)": json.dumps,
    "string(datetime)": plain,
    "int(int)": int,
    "int(float)": int,
    "double(str)": _double,
    "format(str, list)": _format,
    "double(int)": float,
    "double(float)": float,
    "duration(str)": lambda text: datetime.timedelta(
        seconds=_duration.seconds(text.lstrip("-")) * (-1 if text[0] == "-" else 1)
    ),
    "timestamp(str)": _timestamp,
    "timestamp(datetime)": lambda time: time,
    "strftime(datetime, str)": _strftime,
    "strftime(datetime, str, str)": _strftime,
    "startsWith(str, str)": str.startswith,
    "endsWith(str, str)": str.endswith,
    "contains(str, str)": operator.contains,
    "replace(str, str, str)": str.replace,
    "reverse(str)": lambda text: text[::-1],
    "split(str, str)": lambda text, at: text.split(at) if at else list(text),
}


def _call(name: str, parts: list[Tree], names: dict[str, Any]) -> Any:
    if name == "has" and parts[0][0] == "[":
        return _operate("in", parts[0][2][1], evaluate(parts[0][1], names))
    if name == "dyn":
        return evaluate(parts[0], names)
    if name == "encode" and parts[0] == ("name", "json"):
        return _json.encode(plain(evaluate(parts[1], names))).decode()
    if (
        name == "replace"
        and parts[0] == ("name", "regex")
        and tuple(part[1] for part in parts[2:]) in _values.THOUSANDS
    ):
        return re.sub(
            parts[2][1], parts[3][1], evaluate(parts[1], names)
        )  # other patterns can mean something else in Python
    values = [evaluate(part, names) for part in parts]
    signature = f"{name}({', '.join(type(value).__name__ for value in values)})"
    if signature not in _FUNCTIONS:
        raise unsupported(f"the function {signature}")
    return _FUNCTIONS[signature](*values)
