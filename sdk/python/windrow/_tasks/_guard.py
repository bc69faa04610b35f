"""Checks the operations in a workflow's function that a Value cannot overload: ``is``, ``isinstance``, ``match``, ``try``,
``with``, calls of libraries, and work on f-strings.

Python would apply them to the placeholder, without an error. So the function and the user's functions that it calls are compiled
again, with calls of this module in those places. A function whose source is missing or has changed runs as it is.

For example, ``rows is None`` becomes ``identical(rows, None, False)``, and ``helper(rows)`` becomes ``guarded(helper)(rows)``. The new
code replaces that of the function until the graph is built, so it also runs if Python or a library calls the function.

``_instrument`` rewrites the code, and refers to the checks in this module by name. They spread as the code runs: ``run`` instruments
the workflow's function, each of its calls goes through ``guarded``, and that instruments the callee before it starts. The code of
libraries is never instrumented, so their arguments are checked instead.

A placeholder has two forms: a Value, and a string that contains one, such as ``f"{day}.csv"``. ``reject_value`` rejects the first,
``reject_template`` the second, and ``require_constant`` both. Each returns its operand, so that it can wrap any expression.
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
from . import _instrument, _steps, _values
from ._context import Context
from ._values import Value

_READ_THE_FRAME = (locals, globals, vars, dir, eval, exec, breakpoint)
"""These functions use the frame of their caller, so they cannot be wrapped."""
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
_NONDETERMINISTIC = frozenset(
    "date.today datetime.today datetime.now datetime.utcnow time time_ns uuid1 uuid4 uuid7 token_hex token_urlsafe now today".split()
)
"""Functions whose result differs from call to call. The graph would keep the one from the upload."""
_MAX_DEPTH = 5
"""How many levels of nested containers are searched for placeholders."""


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


def reject_value(value: Any, what: str) -> Any:
    """Returns an operand, unless it is a Value, whose type is unknown at the upload."""
    if isinstance(value, Value):
        raise _values.refusal(f"apply {what} to this value")
    return value


def matched(subject: Any) -> Any:
    """Returns the subject of ``match``. Patterns can look at all its items and attributes, so none may be a placeholder."""
    waiting, seen = [subject], set()
    while waiting:
        part = require_constant(waiting.pop(), "match")
        if id(part) not in seen and not callable(part) and not isinstance(part, types.ModuleType):
            seen.add(id(part))
            waiting += gc.get_referents(part)
    return subject


def owner(value: Any, attribute: str) -> Any:
    """Returns the object before a dot or a subscript."""
    _add_checks(value)  # the attribute can be a property
    return reject_value(value, attribute) if attribute == "__class__" else reject_template(value, attribute)


def reject_template(value: Any, what: str) -> Any:
    """Returns an operand, unless it is a text or a path with a placeholder."""
    if isinstance(value, Context):
        raise DefinitionError("context belongs to a running task: in the function of a workflow, use workflow.run")
    if _values.has_placeholder(str(value) if isinstance(value, pathlib.PurePath) else value):
        raise _values.refusal(f"apply {what} to a string that contains a result or a parameter")
    return value


def require_constant(value: Any, what: str) -> Any:
    """Returns an operand that is known at the upload."""
    for part in value if isinstance(value, tuple) else [value]:
        if isinstance(reject_template(part, what), Value):
            raise _values.refusal(f"apply {what} to this value")
    return value


def compared(value: Any, what: str) -> Any:
    """Returns an operand of a comparison, unless it is or contains a text with a placeholder."""
    for part in _leaves(value, _MAX_DEPTH):
        reject_template(part, what)
    return value


def equal(a: Any, b: Any, negated: bool) -> Any:
    """Replaces ``a == b``."""
    if not any(isinstance(side, (Value, str)) for side in (a, b)):  # Python would compare their parts
        compared([a, b], "this comparison")
    a, b = (Value(_values.literal(side), True, str) if _values.has_placeholder(side) else side for side in (a, b))
    return a != b if negated else a == b


def tested(value: Any) -> Any:
    """Returns the operand of ``if``, ``while``, ``assert``, ``and``, ``or`` or ``not``."""
    # f"{day}.csv" is always true, but f"{day}" may turn out to be empty.
    return reject_template(value, "a condition") if _values.can_be_empty(value) else value


def modulo(a: Any, b: Any) -> Any:
    """Replaces ``a % b``."""
    pads_string = isinstance(a, str) and re.search(r"%(\(\w+\))?-?[\d.*]+s", a)  # such as %10s or %(name).3s
    return reject_template(a % b, "a width") if pads_string else a % b


class NoSteps:
    """Surrounds a ``try`` or ``with`` statement. It runs during the upload, so it cannot catch or clean up anything in a run."""

    def __init__(self, statement: str, manager: Any = None) -> None:
        self._statement = statement
        self._manager = manager or contextlib.nullcontext()
        self._line = _steps.caller()
        self._builder = _steps.building()

    def __enter__(self) -> Any:
        self._steps_before = len(self._builder.steps)
        return type(self._manager).__enter__(self._manager)

    def __exit__(self, kind: Any, error: Any, trace: Any) -> Any:
        refusal = error and _values.explained(error)
        if isinstance(refusal, DefinitionError):  # the statement could swallow it
            self._builder.fault = self._builder.fault or f"{_traceback.place(trace) or self._line}: {refusal}"
        is_handled = type(self._manager).__exit__(self._manager, kind, error, trace)
        if len(self._builder.steps) > self._steps_before:
            self._builder.fault = self._builder.fault or (
                f"{self._line}: steps cannot be inside `{self._statement}`, because this function only builds a graph. To clean up,"
                ' write cleanup().after(step).set(trigger_rule="all_done"), and to react to a failure, use "one_failed".'
                " Or move the statement into a task or a durable function"
            )
        return is_handled


def entered(manager: Any) -> Any:
    """Returns the context manager of a ``with`` statement. Only those of ``workflow`` can contain steps."""
    require_constant(manager, "with")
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
    """Rejects a field such as ``{:>10}`` for a string with a placeholder, whose final length is unknown."""

    def format_field(self, value: Any, format_spec: str) -> str:
        return format(reject_template(value, "a format") if format_spec else value, format_spec)


def _leaves(value: Any, depth: int) -> Iterator[Any]:
    """Yields the items of nested containers, down to a depth."""
    if depth and type(value) in (list, tuple, set, dict):
        for part in value.values() if isinstance(value, dict) else value:
            yield from _leaves(part, depth - 1)
    else:
        yield value


def guarded(function: Any) -> Any:
    """Returns the callable to use in place of ``function``. It does the same, with the checks."""
    _add_checks(function)
    _reject_unsupported(function)

    # Callables that look at the type, the attributes or the truth of their first argument.
    if function is type or function is isinstance or function is hasattr:
        return _rejecting_value(function, function.__name__)
    if function is getattr:
        return lambda value, name, *default: getattr(owner(value, name), name, *default)
    if function is bool:
        return lambda value=False: bool(tested(value))
    if _is_dispatch_method(function):
        return _rejecting_value(function, "type")

    # Callables that lead to another one, which needs the checks.
    if type(function) is type and function in _CALLING_ITERATORS:
        return lambda *args, **named: function(*map(guarded, args), **{name: guarded(named[name]) for name in named})
    if isinstance(function, functools.partial):
        return functools.partial(guarded(function.func), *function.args, **function.keywords)
    if _is_own(inspect.getattr_static(type(function), "__call__", None)):
        return guarded(function.__call__)
    if isinstance(function, types.MethodType):
        return types.MethodType(guarded(function.__func__), function.__self__)

    if isinstance(function, types.FunctionType):
        return _guarded_python_function(function)
    if isinstance(function, types.BuiltinFunctionType) and function not in _READ_THE_FRAME:
        return _checking_arguments(function)
    return function


def _reject_unsupported(function: Any) -> None:
    """Rejects the functions that a workflow cannot call with any arguments."""
    if (function is eval or function is exec) and _values.builder:
        raise _values.refusal(f"call {function.__name__}()", "write the code in the function itself")
    if function is time.sleep:
        raise DefinitionError('sleep() would run once, at the upload: use first >> workflow.wait("1m") >> second')
    if isinstance(function, (types.MethodType, types.BuiltinFunctionType)):
        # The functions of the module random are methods of one hidden generator.
        generator = getattr(sys.modules.get("random"), "_inst", ...)
        if function.__self__ is generator:
            raise DefinitionError(f"{function.__name__}() would run once, at the upload: call it in a task")


def _rejecting_value(function: Any, what: str) -> Any:
    """Wraps a function whose first argument must not be a Value."""
    return lambda value, *others, **named: function(reject_value(value, what), *others, **named)


def _guarded_python_function(function: Any) -> Any:
    """Implements ``guarded`` for a function of the user, of the SDK or of a library."""
    if inspect.iscoroutinefunction(function) or inspect.isasyncgenfunction(function):
        raise DefinitionError(
            f"{function.__name__} is async, but a workflow only lists its steps: remove async and await,"
            " or write a durable function with @task"
        )
    is_user_code = _traceback.package(function.__code__.co_filename) is None
    if is_user_code:
        for value in _named_values(function):  # it can pass them to a library, as in filter(is_list, rows)
            _add_checks(value)
        return function
    if hasattr(function, "dispatch"):  # functools.singledispatch chooses by the type

        def dispatch(value: Any, *others: Any, **named: Any) -> Any:
            implementation = function.dispatch(type(reject_value(value, "type")))
            return guarded(implementation)(value, *others, **named)

        return dispatch
    if function.__qualname__ == "_Workflows.branch":  # Python evaluates its arguments next
        builder = _steps.building()
        # check_sides uses this count to find the steps that those arguments add.
        builder.branches.append(len(builder.steps))
    is_sdk = (function.__module__ or "").startswith("windrow.")
    # A library's decorator may wrap user code, which can accept placeholders. This exempts wrapped library code too.
    if is_sdk or hasattr(function, "__wrapped__"):
        return function
    return _checking_arguments(function)


def _checking_arguments(function: Any) -> Any:
    """Wraps a function of Python or of a library."""

    def call(*args: Any, **kwargs: Any) -> Any:
        _check_library_call(function, args, kwargs)
        return function(*args, **kwargs)

    return call


def _check_library_call(function: Any, args: tuple[Any, ...], kwargs: dict[str, Any]) -> None:
    """Rejects placeholders in the arguments, unless the function is known to pass them on without looking at them."""
    name = function.__name__
    receiver = getattr(function, "__self__", None)
    if function.__qualname__ in _NONDETERMINISTIC and _values.builder:
        raise DefinitionError(
            f"{name}() would run once, at the upload: call it in a task, or use workflow.run.logical_date or workflow.run.id"
        )
    if name in _COMPARE_ITEMS:
        compared(receiver, name)

    # These three pass values on, with one exception each.
    if name == "format" and isinstance(receiver, str):
        _Formatter().vformat(receiver, args, kwargs)
    if name == "join" and args and isinstance(args[0], Value):  # str.join would hide the refusal of its loop
        raise _values.refusal("apply join to this value", "pass it to a task that builds the string")
    if name == "replace" and args:
        reject_template(args[0], name)
    if name in _PASS_VALUES_ON and function is not format:
        return

    check = reject_template if name in ("format", "len") else require_constant  # a Value implements these two
    depth = 1 if name in ("len", "iter") else _MAX_DEPTH  # these two do not look at the items of a container
    for part in _leaves([*args, *kwargs.values()], depth):
        check(part, name)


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
    names = {
        name
        for codes in _instrument.code_objects(function.__code__).values()
        for code in codes
        for name in code.co_names
    }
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
    members = [member for base in bases for member in vars(base).values()]
    for member in [value, *members]:
        for function in _own_functions(member):
            has_checks = _instrument.GUARD_NAME in function.__code__.co_names
            if not has_checks:
                _recompile(function)


def _recompile(function: types.FunctionType) -> None:
    """Replaces the code of a function, if its source still compiles to that code."""
    file = function.__code__.co_filename
    source = "".join(linecache.getlines(file, function.__globals__))
    if code := _instrument.compile_with_checks(file, source).get(function.__code__):
        function.__globals__[_instrument.GUARD_NAME] = sys.modules[__name__]
        _replaced[-1].setdefault(function, function.__code__)
        function.__code__ = code
