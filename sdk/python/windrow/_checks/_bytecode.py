"""Finds the imports in compiled code."""

from __future__ import annotations

import opcode
import re
import types
from collections.abc import Iterator
from typing import Any

_IMPORT, _CONSTANT, _EXTENDED, _NAME, _ATTRIBUTE = (
    opcode.opmap[name] for name in ("IMPORT_NAME", "LOAD_CONST", "EXTENDED_ARG", "LOAD_NAME", "LOAD_ATTR")
)
_SMALL = opcode.opmap.get("LOAD_SMALL_INT")  # since Python 3.14
_JUMPS = {number for name, number in opcode.opmap.items() if re.fullmatch("POP_JUMP_(FORWARD_)?IF_FALSE", name)}


def import_statements(code: types.CodeType) -> Iterator[tuple[int, str, int, tuple[str, ...]]]:
    """Yields for each import the number of its operation, its module, its leading dots, and the names that it takes. The module
    dis is much slower.
    """
    operations, at = code.co_code[::2], -1
    while (at := operations.find(_IMPORT, at + 1)) >= 0:
        level, names = _constants_before(code, at)
        yield at, code.co_names[_argument(code, at)], level, names or ()


def _argument(code: types.CodeType, at: int) -> int:
    """Returns the argument of an operation, which can continue one or more before it."""
    value, shift = code.co_code[2 * at + 1], 8
    while at > 0 and code.co_code[2 * at - 2] == _EXTENDED:
        at -= 1
        value |= code.co_code[2 * at + 1] << shift
        shift += 8
    return value


def _constants_before(code: types.CodeType, at: int) -> list[Any]:
    """Returns the two constants that an import uses: how many packages it goes up, and the names that it needs."""
    found: list[Any] = []
    while len(found) < 2 and at > 0:
        at -= 1
        if code.co_code[2 * at] == _CONSTANT:
            found.insert(0, code.co_consts[_argument(code, at)])
        elif code.co_code[2 * at] == _SMALL:
            found.insert(0, _argument(code, at))
    return found if len(found) == 2 and isinstance(found[0], int) else [0, None]


def for_type_checkers(code: types.CodeType) -> Iterator[tuple[int, int]]:
    """Yields the operations in blocks such as ``if TYPE_CHECKING:``."""
    if "TYPE_CHECKING" not in code.co_names:
        return
    name = code.co_names.index("TYPE_CHECKING")
    for load in (bytes([_NAME, name & 255]), bytes([_ATTRIBUTE, name << 1 & 255])):
        at = -1
        while (at := code.co_code.find(load, at + 1)) >= 0:
            for jump in range(at // 2 + 1, min(at // 2 + 16, len(code.co_code) // 2)) if at % 2 == 0 else ():
                if code.co_code[2 * jump] in _JUMPS:
                    yield jump, jump + 1 + _argument(code, jump)
                    break
