"""Checks the operations in a workflow's function that a Value cannot overload: ``is``, ``isinstance``, ``match``, ``try``,
``with``, calls of libraries, and work on f-strings.

Python would apply them to the placeholder, without an error. So the function and the user's functions that it calls are compiled
again, with calls of this module in those places. A function whose source is missing or has changed runs as it is.

For example, ``rows is None`` becomes ``identical(rows, None, False)``, and ``helper(rows)`` becomes ``guarded(helper)(rows)``. The new
code replaces that of the function until the graph is built, so it also runs if Python or a library calls the function.
"""

from __future__ import annotations

import ast
import contextlib
import enum
import functools
import gc
import inspect
import itertools
import linecache
import pathlib
import re
import string
import sys
import time
import types
from collections.abc import Iterator
from typing import Any

from .. import _traceback
from .._errors import DefinitionError
from .._schema._form import CanvasForm, as_step
from . import _steps, _values
from ._context import Context
from ._values import Value

_GLOBAL = "__windrow_guard__"
_TRY = (ast.Try, getattr(ast, "TryStar", ast.Try))  # Python 3.10 has no except*
_READ_THE_FRAME = (locals, globals, vars, dir, eval, exec, breakpoint)
_CALLING_ITERATORS = (
    map,
    filter,
    itertools.accumulate,
    itertools.dropwhile,
    itertools.filterfalse,
    itertools.groupby,
    itertools.starmap,
    itertools.takewhile,
)
"""These classes pass their items to a function, which needs the checks."""
_PASS_VALUES_ON = frozenset(
    "join format format_map replace substitute dedent cleandoc append extend insert update setdefault setattr cast copy"
    " deepcopy asdict sum reduce print debug info warning".split()
)
"""The functions of Python and of libraries that can receive a value, or an f-string with one, because they do not look at it."""
_COMPARE_ITEMS = frozenset({"count", "index", "remove", "sort"})
"""The methods of a list that look at its items."""
_CHANGING = frozenset(
    "date.today datetime.today datetime.now datetime.utcnow time time_ns uuid1 uuid4 uuid7 token_hex token_urlsafe now today".split()
)


_replaced: list[dict[types.FunctionType, types.CodeType]] = []
"""For each active call of ``run``, the functions that have received checks, with their own code."""


def run(function: Any, params: dict[str, Any]) -> Any:
    """Calls the function of a workflow with the checks."""
    _replaced.append({})
    try:
        return guarded(function)(**params)
    finally:
        for changed, code in _replaced.pop().items():
            changed.__code__ = code


def identical(a: Any, b: Any, negated: bool) -> Any:
    """Replaces ``a is b``. For a parameter, the run can compare it with None, a bool or a member of an enum."""
    value, other = (a, b) if isinstance(a, Value) else (b, a)
    if not isinstance(value, Value):
        return (a is b) != negated
    if _steps.building().steps_in(value._code) or not isinstance(other, (types.NoneType, bool, enum.Enum)):
        raise _values.refusal("apply `is` to this value", "compare it in the run, as in step.when(x != None)")
    return value != other if negated else value == other


def inspected(value: Any, what: str) -> Any:
    """Returns an operand whose type is known at the upload."""
    if isinstance(value, Value):
        raise _values.refusal(f"apply {what} to this value")
    return value


def matched(subject: Any) -> Any:
    """Returns the subject of ``match``. Patterns can look at all its items and attributes, so none may be a placeholder."""
    waiting, seen = [subject], set()
    while waiting:
        part = constant(waiting.pop(), "match")
        if id(part) not in seen and not callable(part) and not isinstance(part, types.ModuleType):
            seen.add(id(part))
            waiting += gc.get_referents(part)
    return subject


def owner(value: Any, attribute: str) -> Any:
    """Returns the object before a dot or a subscript."""
    _add_checks(value)  # the attribute can be a property
    return inspected(value, attribute) if attribute == "__class__" else known(value, attribute)


def known(value: Any, what: str) -> Any:
    """Returns an operand, unless it is a text or a path with a placeholder."""
    if isinstance(value, Context):
        raise DefinitionError("context belongs to a running task: in the function of a workflow, use workflow.run")
    if _values.has_placeholder(str(value) if isinstance(value, pathlib.PurePath) else value):
        raise _values.refusal(f"apply {what} to a string that contains a result or a parameter")
    return value


def constant(value: Any, what: str) -> Any:
    """Returns an operand that is known at the upload."""
    for part in value if isinstance(value, tuple) else [value]:
        if isinstance(known(part, what), Value):
            raise _values.refusal(f"apply {what} to this value")
    return value


def compared(value: Any, what: str) -> Any:
    """Returns an operand of a comparison, unless it is or contains a text with a placeholder."""
    for part in _leaves(value, 5):
        known(part, what)
    return value


def equal(a: Any, b: Any, negated: bool) -> Any:
    """Replaces ``a == b``."""
    if not any(isinstance(side, (Value, str)) for side in (a, b)):  # Python would compare their parts
        compared([a, b], "this comparison")
    a, b = (Value(_values.literal(side), True, str) if _values.has_placeholder(side) else side for side in (a, b))
    return a != b if negated else a == b


def tested(value: Any) -> Any:
    """Returns the operand of ``if``, ``while``, ``assert``, ``and``, ``or`` or ``not``."""
    return known(value, "a condition") if _values.can_be_empty(value) else value


def modulo(a: Any, b: Any) -> Any:
    """Replaces ``a % b``."""
    return known(a % b, "a width") if isinstance(a, str) and re.search(r"%(\(\w+\))?-?[\d.*]+s", a) else a % b


class NoSteps:
    """Surrounds a ``try`` or ``with`` statement. It runs during the upload, so it cannot catch or clean up anything in a run."""

    def __init__(self, statement: str, manager: Any = None) -> None:
        self._statement, self._manager = statement, manager or contextlib.nullcontext()
        self._line, self._builder = _steps.caller(), _steps.building()

    def __enter__(self) -> Any:
        self._before = len(self._builder.steps)
        return type(self._manager).__enter__(self._manager)

    def __exit__(self, kind: Any, error: Any, trace: Any) -> Any:
        if isinstance(refusal := error and _values.explained(error), DefinitionError):  # the statement could swallow it
            self._builder.fault = self._builder.fault or f"{_traceback.place(trace) or self._line}: {refusal}"
        is_handled = type(self._manager).__exit__(self._manager, kind, error, trace)
        if len(self._builder.steps) > self._before:
            self._builder.fault = self._builder.fault or (
                f"{self._line}: steps cannot be inside `{self._statement}`, because this function only builds a graph. To clean up,"
                ' write cleanup().after(step).set(trigger_rule="all_done"), and to react to a failure, use "one_failed".'
                " Or move the statement into a task or a durable function"
            )
        return is_handled


def entered(manager: Any) -> Any:
    """Returns the context manager of a ``with`` statement. Only those of ``workflow`` can contain steps."""
    constant(manager, "with")
    return manager if isinstance(manager, (_steps.Group, _steps.Condition)) else NoSteps("with", manager)


def dropped(value: Any) -> None:
    """Refuses a statement whose value would add its steps only if something consumed it."""
    for part in _leaves(value, 1):
        if isinstance(part, CanvasForm):
            raise DefinitionError(f"this line adds no step: {as_step(part)}")
    if isinstance(value, (map, filter, types.GeneratorType)):
        raise DefinitionError(
            "this line adds no step, because nothing consumes its iterator: pass it to workflow.parallel"
        )


def unused(value: Any) -> None:
    """Refuses a statement that only computes something, although it looks like an action."""
    dropped(value)
    if isinstance(value, Value):
        if not isinstance(value, _steps.Step):
            raise DefinitionError(
                "this line has no effect: order steps with >>, and change one with .after, .when, .set or .named"
            )
    elif isinstance(value, _steps.Condition):
        raise DefinitionError("this line has no effect: write `with` before it, and indent its steps")
    elif hasattr(type(value), "delay"):
        raise DefinitionError(f"{value!r} is not a step: call it")


class _Formatter(string.Formatter):
    def format_field(self, value: Any, format_spec: str) -> str:
        return format(known(value, "a format") if format_spec else value, format_spec)


def _leaves(value: Any, depth: int) -> Iterator[Any]:
    if depth and type(value) in (list, tuple, set, dict):
        for part in value.values() if isinstance(value, dict) else value:
            yield from _leaves(part, depth - 1)
    else:
        yield value


def guarded(function: Any) -> Any:
    """Returns a function that does the same, with the checks."""
    _add_checks(function)
    if function is type or function is isinstance or function is hasattr:
        return lambda value, *others, **named: function(inspected(value, function.__name__), *others, **named)
    if function is getattr:
        return lambda value, name, *default: getattr(owner(value, name), name, *default)
    if function is bool:
        return lambda value=False: bool(tested(value))
    if (function is eval or function is exec) and _values.builder:
        raise _values.refusal(f"call {function.__name__}()", "write the code in the function itself")
    if function is time.sleep:
        raise DefinitionError('sleep() would run once, at the upload: use first >> workflow.wait("1m") >> second')
    if isinstance(function, (types.MethodType, types.BuiltinFunctionType)) and function.__self__ is getattr(
        sys.modules.get("random"), "_inst", ...
    ):
        raise DefinitionError(f"{function.__name__}() would run once, at the upload: call it in a task")
    if type(function) is type and function in _CALLING_ITERATORS:
        return lambda *args, **named: function(*map(guarded, args), **{name: guarded(named[name]) for name in named})
    if _is_dispatch_method(function):
        return lambda value, *others, **named: function(inspected(value, "type"), *others, **named)
    if isinstance(function, functools.partial):
        return functools.partial(guarded(function.func), *function.args, **function.keywords)
    if _is_own(inspect.getattr_static(type(function), "__call__", None)):
        return guarded(function.__call__)
    if isinstance(function, types.MethodType):
        return types.MethodType(guarded(function.__func__), function.__self__)
    if isinstance(function, types.FunctionType):
        package = _traceback.package(function.__code__.co_filename)
        if inspect.iscoroutinefunction(function) or inspect.isasyncgenfunction(function):
            raise DefinitionError(
                f"{function.__name__} is async, but a workflow only lists its steps: remove async and await,"
                " or write a durable function with @task"
            )
        if package is None:
            for value in _named_values(function):  # it can pass them to a library, as in filter(is_list, rows)
                _add_checks(value)
            return function
        if hasattr(function, "dispatch"):  # functools.singledispatch chooses by the type
            return lambda value, *others, **named: guarded(function.dispatch(guarded(type)(value)))(
                value, *others, **named
            )
        if function.__qualname__ == "_Workflows.branch":  # Python evaluates its arguments next
            _steps.building().branches.append(len(_steps.building().steps))
        if (function.__module__ or "").startswith("windrow.") or hasattr(function, "__wrapped__"):
            return function
    elif not isinstance(function, types.BuiltinFunctionType) or function in _READ_THE_FRAME:
        return function

    def call(*args: Any, **kwargs: Any) -> Any:
        name = function.__name__
        if function.__qualname__ in _CHANGING and _values.builder:
            raise DefinitionError(
                f"{name}() would run once, at the upload: call it in a task, or use workflow.run.logical_date or workflow.run.id"
            )
        if name == "format" and isinstance(form := getattr(function, "__self__", None), str):
            _Formatter().vformat(form, args, kwargs)
        if name in _COMPARE_ITEMS:
            compared(getattr(function, "__self__", None), name)
        if name == "join" and args and isinstance(args[0], Value):  # str.join would hide the refusal of its loop
            raise _values.refusal("apply join to this value", "pass it to a task that builds the string")
        if name == "replace" and args:
            known(args[0], name)
        if name not in _PASS_VALUES_ON or function is format:
            check = known if name in ("format", "len") else constant  # a Value implements these two
            for part in _leaves([*args, *kwargs.values()], 1 if name in ("len", "iter") else 5):
                check(part, name)
        return function(*args, **kwargs)

    return call


def _is_dispatch_method(function: Any) -> bool:
    """Reports whether a value is a bound ``functools.singledispatchmethod``, whose class depends on the version of Python."""
    if type(function) is not types.FunctionType and type(function).__module__ != "functools":
        return False
    return type(getattr(getattr(function, "register", None), "__self__", None)) is functools.singledispatchmethod


def _is_own(function: Any) -> bool:
    """Reports whether a value is a function in the user's code."""
    return type(function) is types.FunctionType and _traceback.package(function.__code__.co_filename) is None


def check_defaults(function: Any) -> None:
    """Refuses a default such as ``date.today()``."""
    if code := getattr(function, "__code__", None):
        source = "".join(linecache.getlines(code.co_filename, function.__globals__))
        if call := _changing_defaults(source).get(code.co_firstlineno):
            raise DefinitionError(
                f"{_traceback.position(code.co_filename, call.lineno)}: the default {ast.unparse(call)} would keep its value of the upload:"
                " use workflow.run.logical_date, or the default None and a task"
            )


@functools.lru_cache(16)
def _changing_defaults(source: str) -> dict[int, ast.Call]:
    """Returns such calls by the first line of their function."""
    try:
        functions = [node for node in ast.walk(ast.parse(source)) if isinstance(node, ast.FunctionDef)]
    except SyntaxError:
        return {}
    return {
        min([function.lineno, *(decorator.lineno for decorator in function.decorator_list)]): call
        for function in functions
        for call in ast.walk(function.args)
        if isinstance(call, ast.Call)
        and ast.unparse(call.func).rpartition(".")[2] in ("today", "now", "utcnow", "uuid4")
    }


def _named_values(function: types.FunctionType) -> Iterator[Any]:
    """Yields the global and enclosing values that a function names, also as members of modules."""
    names = {name for codes in _functions(function.__code__).values() for code in codes for name in code.co_names}
    for value in [*map(function.__globals__.get, names), *gc.get_referents(*function.__closure__ or ())]:
        yield from map(vars(value).get, names) if type(value) is types.ModuleType else [value]


def _own_functions(value: Any) -> Iterator[types.FunctionType]:
    """Yields the user's functions behind a function, a decorated function or a property."""
    kind = type(value)  # isinstance would load lazy objects
    if _is_own(value):
        yield value
    elif kind is property:
        yield from filter(_is_own, (value.fget, value.fset))
    elif kind in (functools.cached_property, functools.partial):
        yield from _own_functions(value.func)
    elif kind in (types.FunctionType, functools._lru_cache_wrapper, staticmethod, classmethod):
        yield from _own_functions(getattr(value, "__wrapped__", None))


def _add_checks(value: Any) -> None:
    """Adds the checks to the user's code in a function, a class or an object, until ``run`` returns."""
    if not _replaced:
        return
    kind = value if issubclass(type(value), type) else type(value)
    bases = [base for base in kind.__mro__ if str(base.__module__).partition(".")[0] not in ("builtins", "windrow")]
    for member in [value, *(member for base in bases for member in vars(base).values())]:
        for function in _own_functions(member):
            if _GLOBAL not in function.__code__.co_names:
                _recompile(function)


def _recompile(function: types.FunctionType) -> None:
    file = function.__code__.co_filename
    if code := _compiled(file, "".join(linecache.getlines(file, function.__globals__))).get(function.__code__):
        function.__globals__[_GLOBAL] = sys.modules[__name__]
        _replaced[-1].setdefault(function, function.__code__)
        function.__code__ = code


@functools.lru_cache(16)
def _compiled(file: str, source: str) -> dict[types.CodeType, types.CodeType]:
    """Returns the code with checks for each function of a file, by its code without them."""
    try:
        tree = ast.parse(source)
    except SyntaxError:
        return {}
    before = _functions(compile(tree, file, "exec", dont_inherit=True))
    after = _functions(compile(ast.fix_missing_locations(_Checks().visit(tree)), file, "exec", dont_inherit=True))
    return {
        old: new
        for key, codes in before.items()
        if len(codes) == len(after.get(key, ()))
        for old, new in zip(codes, after[key])
    }


def _functions(module: types.CodeType) -> dict[tuple[str, int], list[types.CodeType]]:
    found: dict[tuple[str, int], list[types.CodeType]] = {}
    codes = [module]
    for code in codes:
        found.setdefault((code.co_name, code.co_firstlineno), []).append(code)
        codes += [inner for inner in code.co_consts if isinstance(inner, types.CodeType)]
    return found


def _call(name: str, first: ast.expr, *others: Any) -> ast.expr:
    function = ast.Attribute(ast.Name(_GLOBAL, ast.Load()), name, ast.Load())
    args = [other if isinstance(other, ast.expr) else ast.Constant(other) for other in others]
    return ast.copy_location(ast.Call(function, [first, *args], []), first)


def _without_steps(body: list[ast.stmt]) -> ast.stmt:
    statement = ast.copy_location(ast.Constant("try"), body[0])
    return ast.copy_location(ast.With([ast.withitem(_call("NoSteps", statement))], body), body[0])


class _Checks(ast.NodeTransformer):
    def visit(self, node: ast.AST) -> Any:
        if isinstance(node, ast.pattern):  # it cannot contain calls
            return node
        match node:  # a function of the user can add steps, whatever it returns
            case ast.Expr(
                ast.BinOp()
                | ast.Compare()
                | ast.Name()
                | ast.Call(ast.Attribute() | ast.Name("chain" | "group" | "chord"))
            ):
                node.value = _call("unused", self.visit(node.value))
                return node
            case ast.Expr(ast.Call() | ast.GeneratorExp() | ast.ListComp() | ast.List() | ast.Tuple()):
                node.value = _call("dropped", self.visit(node.value))
                return node
        match self.generic_visit(node):
            case ast.Compare(left, [ast.Is() | ast.IsNot() as sign], [right]):
                return _call("identical", left, right, isinstance(sign, ast.IsNot))
            case ast.Compare(left, [ast.Eq() | ast.NotEq() as sign], [right]):
                return _call("equal", left, right, isinstance(sign, ast.NotEq))
            case ast.Compare(left, signs, others) as compare:
                check = "compared" if len(signs) == 1 else "constant"
                compare.left, *compare.comparators = (_call(check, side, "this comparison") for side in (left, *others))
            case ast.Call() as call:
                call.func = _call("guarded", call.func)
            case ast.Attribute(value, name) as attribute:
                attribute.value = _call("owner", value, name)
            case ast.Subscript() as subscript:
                subscript.value = _call("owner", subscript.value, "[…]")
            case ast.FormattedValue(value, conversion, form) as field if form or conversion in map(ord, "ra"):
                field.value = _call("known", value, "a format")
            case ast.BinOp(left, ast.Mod(), right):
                return _call("modulo", left, right)
            case ast.If() | ast.IfExp() | ast.While() | ast.Assert() as choice:
                choice.test = _call("tested", choice.test)
            case ast.For() as loop:
                loop.iter = _call("known", loop.iter, "a loop")
            case ast.comprehension() as clause:
                clause.iter = _call("known", clause.iter, "a loop")
                clause.ifs = [_call("tested", test) for test in clause.ifs]
            case ast.BoolOp(_, values):
                values[:-1] = [_call("tested", value) for value in values[:-1]]
            case ast.UnaryOp(ast.Not(), value) as negation:
                negation.operand = _call("tested", value)
            case block if isinstance(block, _TRY):
                block.body = [_without_steps(block.body)]  # sees an error before the handlers do
                return ast.copy_location(_without_steps([block]), block)
            case ast.withitem(manager) as item:
                item.context_expr = _call("entered", manager)
            case ast.Match() as statement:
                statement.subject = _call("matched", statement.subject)
        return node
