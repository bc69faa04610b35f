"""Compiles a source file with calls of the checks in ``_guard``. For example::

    if rows is None:      if tested(identical(rows, None, False)):
        x = load(a.b)         x = guarded(load)(owner(a, "b").b)

The new code reaches the checks through one global, GUARD_NAME. It evaluates each operand once and in the original order, and keeps
the line numbers, so that errors point to the user's source.
"""

from __future__ import annotations

import ast
import functools
import types
from typing import Any

GUARD_NAME = "__windrow_guard__"
_TRY = (ast.Try, getattr(ast, "TryStar", ast.Try))  # Python 3.10 has no except*


@functools.lru_cache(16)
def compile_with_checks(file: str, source: str) -> dict[types.CodeType, types.CodeType]:
    """Returns the code with checks for each function of a file, by its code without them."""
    try:
        tree = ast.parse(source)
    except SyntaxError:
        return {}
    before = code_objects(compile(tree, file, "exec", dont_inherit=True))
    after = code_objects(compile(ast.fix_missing_locations(_Checks().visit(tree)), file, "exec", dont_inherit=True))
    # The checks change neither names nor lines, so these pair each function with its new code.
    return {
        old: new
        for key, codes in before.items()
        if len(codes) == len(after.get(key, ()))
        for old, new in zip(codes, after[key])
    }


def code_objects(module: types.CodeType) -> dict[tuple[str, int], list[types.CodeType]]:
    """Returns a code object and all nested ones, by name and first line. Several lambdas can share both."""
    found: dict[tuple[str, int], list[types.CodeType]] = {}
    codes = [module]
    for code in codes:
        found.setdefault((code.co_name, code.co_firstlineno), []).append(code)
        codes += [inner for inner in code.co_consts if isinstance(inner, types.CodeType)]
    return found


def _call(name: str, first: ast.expr, *others: Any) -> ast.expr:
    """Returns a call of a check in ``_guard``. Arguments that are not expressions become constants."""
    function = ast.Attribute(ast.Name(GUARD_NAME, ast.Load()), name, ast.Load())
    args = [other if isinstance(other, ast.expr) else ast.Constant(other) for other in others]
    return ast.copy_location(ast.Call(function, [first, *args], []), first)


def _without_steps(body: list[ast.stmt]) -> ast.stmt:
    """Returns ``with NoSteps("try"): body``."""
    statement = ast.copy_location(ast.Constant("try"), body[0])
    return ast.copy_location(ast.With([ast.withitem(_call("NoSteps", statement))], body), body[0])


class _Checks(ast.NodeTransformer):
    """Adds the checks. It visits the children of a node first, so that the added calls are not checked themselves."""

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
                check = "compared" if len(signs) == 1 else "require_constant"
                compare.left, *compare.comparators = (_call(check, side, "this comparison") for side in (left, *others))
            case ast.Call() as call:
                call.func = _call("guarded", call.func)
            case ast.Attribute(value, name) as attribute:
                attribute.value = _call("owner", value, name)
            case ast.Subscript() as subscript:
                subscript.value = _call("owner", subscript.value, "[…]")
            case ast.FormattedValue(value, conversion, form) as field if form or conversion in map(ord, "ra"):
                field.value = _call("reject_template", value, "a format")
            case ast.BinOp(left, ast.Mod(), right):
                return _call("modulo", left, right)
            case ast.If() | ast.IfExp() | ast.While() | ast.Assert() as choice:
                choice.test = _call("tested", choice.test)
            case ast.For() as loop:
                loop.iter = _call("reject_template", loop.iter, "a loop")
            case ast.comprehension() as clause:
                clause.iter = _call("reject_template", clause.iter, "a loop")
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
