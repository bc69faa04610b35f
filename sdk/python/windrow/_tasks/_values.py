"""Values in a workflow that are known only during a run: results, parameters and expressions of them.

Python's operators on them write expressions in the language of docs/reference/expressions.md. Such an expression has the value that Python
would compute, or it fails. ALLOWED lists what a workflow can do with such a value. The upload refuses everything else.
"""

from __future__ import annotations

import datetime
import decimal
import enum
import json
import pathlib
import re
import typing
import uuid
from collections.abc import Callable, Iterator
from typing import TYPE_CHECKING, Any, NoReturn

from .._errors import DefinitionError
from .._schema import _json
from . import _kinds
from ._kinds import Duration, Timestamp

# A value in an f-string, until the text becomes part of a definition: its code, and that of its text if it has one.
_OPEN, _CLOSE, _TEXT = "\ufdd0", "\ufdd1", "\ufdd4"
_EMBEDDED = re.compile(f"{_OPEN}([^{_TEXT}]*){_TEXT}(.*?){_CLOSE}", re.DOTALL)

REPR = "\ufdd5"
"""Ends the repr of a value, so that it cannot become part of a definition."""

ALLOWED = (
    "A workflow is a graph, so its results and parameters are known only during the run. Its function can pass them to a step,"
    " select a field or an item, put them into an f-string, compare them, do arithmetic, and use them in step.when(…) or"
    " task.map(…). Do anything else in a task, or write a durable function, which is ordinary Python"
)

THOUSANDS = (("((?:[0-9]*[.])?[0-9]{1,3})", r"\1,"), ("^(-?),", r"\1"))
"""The replacements that add commas to a reversed number, and then remove the comma before the number."""

_NUMBERS = (int, float, _kinds.Number, Any)
_TIMES = (datetime.datetime, Timestamp)
_SAME_TEXT = (
    decimal.Decimal,
    datetime.date,
    datetime.time,
    uuid.UUID,
    pathlib.Path,
    pathlib.PurePath,
    pathlib.PurePosixPath,
)
_METHODS: dict[str, tuple[int, Any]] = {
    "size": (0, int),
    "replace": (2, str),
    "split": (1, list[str]),
    "startsWith": (1, bool),
    "endsWith": (1, bool),
    "contains": (1, bool),
}
"""The methods of a value, with the number of their arguments and the hint of their result."""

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


def _kind(value: Any) -> Any:
    """Returns the class that a value or a constant has in Python, or Any."""
    if isinstance(value, Value):
        return _kinds.of(value._hint)
    return (
        Timestamp
        if isinstance(value, datetime.datetime)
        else Duration
        if isinstance(value, datetime.timedelta)
        else type(value)
    )


def refusal(what: str, fix: str = "") -> DefinitionError:
    """Returns the error for something that is not in ALLOWED. ``fix`` is an allowed way to write it, if there is one."""
    return DefinitionError(f"a workflow cannot {what}{': ' if fix else ''}{fix}. {ALLOWED}")


def explained(error: BaseException) -> BaseException:
    """Returns a refusal for the error with which Python or a library has rejected a value, and other errors unchanged."""
    names_a_value = re.search(r"\b(Value|Step|_Attribute|_LocalTime)\b", str(error))
    if isinstance(error, TypeError) and not isinstance(error, DefinitionError) and names_a_value:
        return refusal(f"use a result or a parameter in this way ({error})")
    if isinstance(error, TypeError) and ">>: 'list' and 'list'" in str(error):
        return DefinitionError("Python has no >> between two lists: write workflow.parallel(a, b) >> [c, d]")
    return error


def _refuse(what: str, *values: Any) -> NoReturn:
    names = {Any: "a value without a type hint", Timestamp: "datetime", Duration: "timedelta"}
    kinds = " and ".join(names.get(kind) or kind.__name__ for kind in map(_kind, values))
    is_time = what[0] == "." and _kind(values[0]) in (*_TIMES, datetime.date)
    raise refusal(f"apply {what} to {kinds}", "use .strftime(…)" if is_time else "")


def failure(message: str) -> str:
    """Returns code that fails with a message."""
    return f"dyn({{}})[{_quoted(message)}]"


def _if_number(x: str, code: str, message: str) -> str:
    """Returns code that evaluates ``code`` if x is a number, and otherwise fails with a message."""
    return f'json.encode({x}).matches("^[-0-9]") ? {code} : {failure(message)}'


def _short(*decimals: str) -> str:
    """Returns a condition under which floats keep all digits of some Decimals."""
    return " && ".join(f"string({code}).size() <= 15" for code in decimals)


def _decimal_comparison(sign: str, a: Any, b: Any) -> Value:
    """Compares Decimals as floats. Rounding keeps their order, unless it makes them equal."""
    if isinstance(b, float) and decimal.Decimal(b) != decimal.Decimal(str(b)):
        raise DefinitionError(f'the float {b} is not exact: compare with Decimal("{b}")')
    x, y = (operand(decimal.Decimal(side) if isinstance(side, float) else side) for side in (a, b))
    otherwise = failure("these Decimals have too many digits: compare them in a task")
    code = f"(double({x}) != double({y}) || {_short(x, y)} ? double({x}) {sign} double({y}) : {otherwise})"
    if sign in ("==", "!="):
        code = f"(dyn({x}) == null || dyn({y}) == null ? dyn({x}) {sign} dyn({y}) : {code})"
    return Value(code, True, bool)


def _fixed(value: Value, places: int) -> str:
    """Returns the code of a number in a format such as .2f."""
    x = operand(value)

    def text(number: str, places: int = places) -> str:
        return f'"%.{places}f".format([{number}])'

    if _kind(value) is not decimal.Decimal:
        return _if_number(
            x, text(f"{x} * 1.0"), "this is not an int or a float: add a type hint, or format it in a task"
        )
    below, above = (text(f"double({x}) * {factor}") for factor in (1 - 1e-15, 1 + 1e-15))
    whole = text(f'double(string({x}) + "e{places}")', 0)  # a float has 267.5 exactly, but not 2.675
    tie = text(f'double({whole} + "e-{places}")')
    fits = f"{_short(x)} && {whole}.size() <= 15"
    return f"{below} == {above} ? {below} : {fits} ? {tie} : {failure('this Decimal has too many digits: format it in a task')}"


def _grouped(code: str) -> str:
    """Adds commas between the thousands to the code of a number's text."""
    for pattern, replacement in THOUSANDS:
        code = f"regex.replace(({code}).reverse(), {_quoted(pattern)}, {_quoted(replacement)})"
    return code


def _number(value: Any) -> str:
    """Returns code that fails unless a value is a number. Whatever its hint says, it could be the text of a Decimal."""
    return f"({value._code} * 1)" if isinstance(value, Value) and not value._compound else operand(value)


def _arithmetic(sign: str, a: Any, b: Any) -> Value:
    x, y, kinds = operand(a), operand(b), (_kind(a), _kind(b))
    if sign in ("%", "//") and set(kinds) <= {int, _kinds.Number, Any}:  # the language rounds towards 0
        rest = f"({x} % {y} + {y}) % {y}"
        return Value(rest if sign == "%" else f"({x} - {rest}) / {y}", True, int)
    if sign == "/" and set(kinds) <= set(_NUMBERS):  # the language has integer division, and infinity
        code = f"{x} * 1.0 / {y}"
        return Value(f"({y} == 0 ? 1 / int({y}) : {code})" if isinstance(b, Value) or b == 0 else code, True, float)
    if sign in ("+", "-", "*") and set(kinds) <= set(_NUMBERS):
        x = _number(a) if sign == "+" and isinstance(b, Value) else x
        return Value(
            f"{x} {sign} {y}", True, float if float in kinds else int if kinds == (int, int) else _kinds.Number
        )
    if sign == "+" and set(kinds) - {Any} in ({str}, {list}):
        return Value(f"{x} + {y}", True, str if str in kinds else list)
    if sign in ("+", "-") and kinds[0] is datetime.date and isinstance(b, datetime.timedelta):
        return _midnight(a).shifted(sign, datetime.timedelta(b.days)).date()
    times: dict[tuple[Any, Any], type] = {(Timestamp, Duration): Timestamp, (Duration, Duration): Duration}
    times |= {(Duration, Timestamp): Timestamp} if sign == "+" else {(Timestamp, Timestamp): Duration}
    if sign in ("+", "-") and kinds in times:
        return Value(f"{x} {sign} {y}", True, times[kinds])
    _refuse(sign, a, b)


def _comparison(sign: str, a: Value, b: Any) -> Value:
    kinds, is_equality = {_kind(a), _kind(b)}, sign in ("==", "!=")
    known = kinds - {Any}

    def unless_null(value: Any, convert: Callable[[Any], str]) -> str:
        """The result of a skipped step is null, which equals no other value."""
        if not isinstance(value, Value) or value._compound or _kind(value) is Timestamp:
            return operand(value)
        return f"({value._code} == null ? null : {convert(value)})" if is_equality else convert(value)

    if is_equality and b is None:
        return Value(f"dyn({a._code}) {sign} null", True, bool)
    if is_equality and not known:
        raise DefinitionError(
            f"{sign} needs to know the type of one side: add a type hint to its task, or compare in a task"
        )
    if (
        is_equality
        and isinstance(b, str)
        and typing.get_origin(a._hint) is typing.Literal
        and b not in typing.get_args(a._hint)
    ):
        raise DefinitionError(f"this value is never {b!r}: use one of {', '.join(map(repr, typing.get_args(a._hint)))}")
    if decimal.Decimal in kinds and (kinds <= {decimal.Decimal, int} or isinstance(b, float)):
        return _decimal_comparison(sign, a, b)
    is_empty = type(b) in (list, dict) and not b and known == {type(b)}
    is_choice = len(known) == 1 and _kinds.is_enum(*known)
    if known in ({str}, {datetime.date}) or (is_equality and (is_empty or is_choice)):
        x, y = operand(a), operand(b)
    elif kinds <= set(_NUMBERS):
        x, y = unless_null(a, _number) if is_equality or isinstance(b, Value) else operand(a), unless_null(b, _number)
    elif known == {bool} and is_equality:
        x, y = (unless_null(side, lambda value: f"({value._code} ? true : false)") for side in (a, b))
    elif known <= set(_TIMES):
        x, y = (unless_null(side, lambda value: f"timestamp({value._code})") for side in (a, b))
    elif kinds == {Duration}:
        x, y = operand(a), operand(b)
    else:
        _refuse(sign, a, b)
    return Value(f"{x} {sign} {y}", True, bool)


def _logic(sign: str, a: Any, b: Any) -> Value:
    if not {_kind(a), _kind(b)} <= {bool, Any}:
        raise DefinitionError(
            f"{sign} combines conditions: write each in parentheses, as in (a > 1) {sign} (b > 1). To order steps, use >>"
        )
    return Value(f"{operand(a)} {sign * 2} {operand(b)}", True, bool)


def _operator(
    write: Callable[[str, Any, Any], Value], sign: str
) -> tuple[Callable[[Any, Any], Value], Callable[[Any, Any], Value]]:
    return lambda self, other: write(sign, self, other), lambda self, other: write(sign, other, self)


def _refused(what: str) -> Callable[..., Any]:
    return lambda self, *others: _refuse(what, self)


def _text(value: Value) -> str:
    """Returns the code of what str returns for a value, or "" if there is none."""
    x, kind = operand(value), _kind(value)
    if kind is str and value._compound:
        return x
    if kind is bool:
        return f'(dyn({x}) == null ? "None" : {x} ? "True" : "False")'
    if kind in (int, float, _kinds.Number):
        return f'(dyn({x}) == null ? "None" : json.encode({x} * 1))'
    if kind is str or kind in _SAME_TEXT:
        return f'(dyn({x}) == null ? "None" : string({x}))'
    if kind is not Any:
        return ""
    words = f'{x} == null ? "None" : {x} == true ? "True" : {x} == false ? "False"'
    number = _if_number(x, f"json.encode({x} * 1)", "an f-string cannot contain a list or a dict: format it in a task")
    return f"({words} : json.encode({x}).startsWith('\"') ? {x} : {number})"


if TYPE_CHECKING:  # a value can be the argument for a parameter of any type
    from typing import Any as _AnyType
else:
    _AnyType = object


class Value(_AnyType):  # type: ignore[misc]
    """A value that is known only during a run.

    ``value.rows`` and ``value["rows"]`` are its parts. Comparisons, arithmetic, ``&``, ``|`` and ``~`` return values, too,
    and so do a few methods, such as ``value.rows.size()``. An f-string can contain values.
    """

    def __init__(self, code: str, compound: bool = False, hint: Any = Any) -> None:
        self._code, self._compound, self._hint = code, compound, hint

    def __getattr__(self, name: str) -> Value:
        if name.startswith("__"):
            raise AttributeError(name)
        if (name, _kind(self)) == ("isoformat", datetime.date):
            return typing.cast(Value, lambda: Value(self._code, self._compound, str))
        if name == "date" and _kind(self) in _TIMES:
            return typing.cast(Value, lambda: Value(self.strftime("%Y-%m-%d")._code, True, datetime.date))
        return _Attribute(self, name)

    def __setattr__(self, name: str, value: Any) -> None:
        if not name.startswith("_"):
            raise refusal(f"assign to {name}", f"set an option with step.set({name}=…)")
        super().__setattr__(name, value)

    def __getitem__(self, key: Any) -> Value:
        hint = _kinds.part(self._hint, None if isinstance(key, Value) else key)
        if hint is None or _kind(key) not in (str, int, _kinds.Number, Any):
            _refuse("[…]", self, key)
        if _kinds.has_int_keys(self._hint) and _kind(key) is not str:  # the keys of JSON are texts
            key = str(key)
        if isinstance(key, int) and key < 0:
            return Value(f"{operand(self)}[{operand(self)}.size() - {-key}]", hint=hint)
        is_name = isinstance(key, str) and _OPEN not in key
        return Value(operand(self) + (_field(self, key) if is_name else f"[{literal(key)}]"), hint=hint)

    __eq__, _ = _operator(_comparison, "==")
    __ne__, _ = _operator(_comparison, "!=")
    __lt__, _ = _operator(_comparison, "<")
    __le__, _ = _operator(_comparison, "<=")
    __gt__, _ = _operator(_comparison, ">")
    __ge__, _ = _operator(_comparison, ">=")
    __and__, __rand__ = _operator(_logic, "&")
    __or__, __ror__ = _operator(_logic, "|")
    __add__, __radd__ = _operator(_arithmetic, "+")
    __sub__, __rsub__ = _operator(_arithmetic, "-")
    __mul__, __rmul__ = _operator(_arithmetic, "*")
    __truediv__, __rtruediv__ = _operator(_arithmetic, "/")
    __floordiv__, __rfloordiv__ = _operator(_arithmetic, "//")
    __mod__, __rmod__ = _operator(_arithmetic, "%")
    __pow__, __rpow__ = _operator(_arithmetic, "**")
    __abs__, __round__, __int__, __float__ = map(_refused, ("abs", "round", "int", "float"))
    __hash__ = _refused("a lookup in a set or a dict")

    def __invert__(self) -> Value:
        return Value(f"!{operand(self)}", True, bool) if _kind(self) in (bool, Any) else _refuse("~", self)

    def __neg__(self) -> Value:
        return _arithmetic("*", self, -1) if _kind(self) in _NUMBERS else _refuse("-", self)

    def astimezone(self, zone: Any) -> _LocalTime:
        """Returns a time in a zone, to format it. The zone is a ZoneInfo, or a name such as "Europe/Berlin"."""
        if _kind(self) not in (*_TIMES, Any):
            _refuse("astimezone", self)
        name = (
            "UTC"
            if zone is datetime.timezone.utc
            else zone
            if isinstance(zone, (str, Value))
            else getattr(zone, "key", None)
        )
        if name is None:
            raise DefinitionError(f'{zone!r} is not the name of a time zone: use one such as "Europe/Berlin"')
        return _LocalTime(operand(self) if _kind(self) is Timestamp else f"timestamp({self._code})", name)

    def strftime(self, form: str, zone: Any = None) -> Value:
        """Formats a date, or a time of the run in UTC. Other times, and those of a workflow with a time zone, need astimezone."""
        if _kind(self) is datetime.date and zone is None:
            return _midnight(self).strftime(form)
        if _kind(self) not in (*_TIMES, Any):
            _refuse("strftime", self)
        if zone is None and (_kind(self) is not Timestamp or builder.timezone != "UTC"):
            raise DefinitionError(
                f'name the time zone in which to format this time, as in .astimezone("{builder.timezone}").strftime(…) or .date()'
            )
        return self.astimezone("UTC" if zone is None else zone).strftime(form)

    def __format__(self, form: str) -> str:
        if re.fullmatch(r",?\.\df", form) and _kind(self) in (*_NUMBERS, decimal.Decimal):
            code = _fixed(self, int(form[-2]))
            return str(Value(_grouped(code) if form[0] == "," else code, True, str))
        if form == "," and _kind(self) is int:
            return str(Value(_grouped(f"json.encode({operand(self)} * 1)"), True, str))
        if form:
            return (
                str(self.strftime(form))
                if _kind(self) in (*_TIMES, datetime.date)
                else _refuse(f"the format {form!r}", self)
            )
        return f"{_OPEN}{operand(self)}{_TEXT}{_text(self)}{_CLOSE}"

    def __str__(self) -> str:
        return self.__format__("")

    def __repr__(self) -> str:
        return f"<value {self._code}>{REPR if builder else ''}"

    def __bool__(self) -> bool:
        raise refusal(
            "use this value with if, and, or, not or in", "write step.when(…), and combine conditions with &, | and ~"
        )

    def __iter__(self) -> Iterator[Any]:
        parts = typing.get_args(self._hint)
        if typing.get_origin(self._hint) is tuple and parts and parts[-1] is not Ellipsis:
            return (self[i] for i in range(len(parts)))
        if names := getattr(self._hint, "_fields", None):  # a NamedTuple
            return (self[name] for name in names)
        raise refusal("loop over this value", "run a task for each item with task.map(…)")

    def __len__(self) -> int:
        raise refusal("apply len to this value", "use .size()")

    def __contains__(self, item: Any) -> bool:
        raise refusal(
            "search this value with in", "use .contains(…) for a string, or write the condition with workflow.expr"
        )


class _Attribute(Value):
    """A field of a value, or a method of the expression language."""

    def __init__(self, owner: Value, name: str) -> None:
        hint = _kinds.part(owner._hint, name)
        if hint is None and _kind(owner) is not str and (name != "size" or _kind(owner) not in (set, frozenset)):
            _refuse(f".{name}", owner)
        super().__init__(operand(owner) + _field(owner, name), hint=hint or Any)
        self._owner, self._method = owner, name

    def __call__(self, *args: Any) -> Value:
        name = self._method
        if name in ("result", "output", "get", "wait") and not args:
            raise refusal(f"call .{name}()", "a step already stands for its result, so remove the call")
        if name not in _METHODS or len(args) != _METHODS[name][0]:
            _refuse(f".{name}(…)", self._owner)
        return Value(f"{self._code}({', '.join(map(literal, args))})", hint=_METHODS[name][1])


def _field(owner: Value, name: str) -> str:
    """Returns the code that selects a field of a value."""
    fields = _kinds.fields(owner._hint)
    if fields is None or name in fields.values():
        return member(name)
    if name not in fields:
        raise DefinitionError(
            f"{_kind(owner).__name__} has no field {name}: use one of {', '.join(fields)}. Properties and methods work only in tasks"
        )
    key = fields[name]
    return member(key) if isinstance(key, str) else f"[{key}]"


def _midnight(day: Value) -> _LocalTime:
    return _LocalTime(f'timestamp({operand(day)} + "T00:00:00Z")', None)


def _refuse_local(*_: Any) -> NoReturn:
    raise DefinitionError(
        "after astimezone, a workflow can only add or subtract a timedelta, and use .date() or .strftime(…)"
    )


class _LocalTime:
    """A time in a zone. The expression language has all times in UTC, so without a zone, the code is the time on the local clock."""

    def __init__(self, code: str, zone: Any) -> None:
        self._code, self._zone = code, zone

    def strftime(self, form: str) -> Value:
        for part in re.findall("%(.?)", form) if isinstance(form, str) and not has_placeholder(form) else ():
            if not part or part not in "YymBbdejAauwGVHIMSfpzZsFT%":
                raise DefinitionError(f"a workflow cannot format %{part}: format this time in a task")
        if self._zone is None and (not isinstance(form, str) or re.search("%[zZs]", form.replace("%%", ""))):
            raise DefinitionError(
                "a workflow does not know the offset of a date or a calculated local time: format it in a task"
            )
        return Value(
            f"{self._code}.strftime({literal(form)}, {literal('UTC' if self._zone is None else self._zone)})", True, str
        )

    def date(self) -> Value:
        return Value(self.strftime("%Y-%m-%d")._code, True, datetime.date)

    def shifted(self, sign: str, span: Any) -> _LocalTime:
        """Moves the local clock, as Python does: a day can have 23 or 25 hours."""
        if _kind(span) is not Duration:
            _refuse_local()
        return _LocalTime(f"(timestamp({self.strftime('%Y-%m-%dT%H:%M:%S.%fZ')._code}) {sign} {operand(span)})", None)

    def __add__(self, span: datetime.timedelta) -> _LocalTime:
        return self.shifted("+", span)

    def __sub__(self, span: datetime.timedelta) -> _LocalTime:
        return self.shifted("-", span)

    def __getattr__(self, name: str) -> NoReturn:
        if name.startswith("_"):
            raise AttributeError(name)
        _refuse_local()

    __eq__ = __lt__ = __le__ = __gt__ = __ge__ = __radd__ = __rsub__ = isoformat = _refuse_local

    def __format__(self, form: str) -> str:
        return str(self.strftime(form)) if form else repr(self)

    def __repr__(self) -> str:
        return f"<time {self._code}>{REPR}"


def has_placeholder(value: Any) -> bool:
    """Reports whether a value is a text with parts that are known only during the run."""
    return isinstance(value, str) and _OPEN in value


def can_be_empty(value: Any) -> bool:
    """Reports whether a value is a text with nothing but such parts."""
    return has_placeholder(value) and not _EMBEDDED.sub("", value)


def _pieces(text: str) -> list[str]:
    """Splits an f-string into plain text, at even positions, and the code of the texts between."""
    pieces = _EMBEDDED.split(text)
    del pieces[1::3]
    if not all(pieces[1::2]) or re.search(f"[{_OPEN}{_CLOSE}{_TEXT}{REPR}]", "".join(pieces[::2])):
        raise DefinitionError(
            "a workflow can put only texts, numbers, bools and dates into a text, and without repr."
            " Format a time with strftime, and other values in a task"
        )
    return pieces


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
        codes = [part if i % 2 else _quoted(part) for i, part in enumerate(_pieces(value)) if part]
        return " + ".join(codes) if len(codes) > 1 else codes[0] if codes else '""'
    if isinstance(value, datetime.timedelta):
        return f'duration("{value.total_seconds():f}s")'.replace(".000000", "")
    if isinstance(value, datetime.datetime):
        return f"timestamp({_quoted(_json.plain(value))})"
    if isinstance(value, (list, tuple)):
        return f"[{', '.join(map(_element, value))}]"
    if isinstance(value, dict):
        return f"{{{', '.join(f'{literal(key)}: {_element(item)}' for key, item in value.items())}}}"
    return json.dumps(_json.decoded(value), ensure_ascii=False)


def _element(value: Any) -> str:
    """Returns the expression of a part of a list or a dict. A time keeps its offset there."""
    return literal(_json.plain(value) if isinstance(value, (datetime.datetime, datetime.timedelta)) else value)


def _quoted(text: str) -> str:
    return json.dumps(text, ensure_ascii=False)


def condition(value: Any) -> str:
    """Returns the expression of a condition, which can also be a text in the expression language."""
    if _kind(value) is decimal.Decimal:  # the text "0" is true
        _refuse("a condition", value)
    return _EMBEDDED.sub(r"\1", value) if isinstance(value, str) else literal(value)


def template(value: Any) -> Any:
    """Returns a value as a part of a definition: JSON with expressions in texts."""
    if isinstance(value, Value):
        return f"${{{value._code}}}"
    if isinstance(value, enum.Enum):
        return template(value.value)
    if isinstance(value, str):
        value = re.sub(
            rf"\$+(?={_OPEN})", rf'{_OPEN}{_TEXT}"\g<0>"{_CLOSE}', value
        )  # as text, they would escape the next "${"
        return "".join(f"${{{part}}}" if i % 2 else part.replace("${", "$${") for i, part in enumerate(_pieces(value)))
    if value is None or isinstance(value, (bool, int, float)):
        return value
    if isinstance(value, dict):
        if any(_OPEN in str(key) for key in value):
            raise DefinitionError(
                "the key of a dict cannot be a value that is known only during the run: build the dict in a task"
            )
        return {_json._key(key, "an argument"): template(item) for key, item in value.items()}
    if isinstance(value, (list, tuple, Iterator)):
        return [template(item) for item in value]
    if isinstance(getattr(value, "__self__", None), Value):
        raise DefinitionError(f'{value.__name__} is a method: call it, or select the field with ["{value.__name__}"]')
    if builder and callable(value):
        raise DefinitionError(f"{value!r} is not a value: call the task itself, without .s, and pass its result")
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
