"""dlopen and dlsym for the libraries of wheels.

The node has compiled each library, and replaced its file by a line with its number, a line of JSON, and its data. Package
runtime/link describes the JSON.
"""

import binascii
import json
import os

import _windrow
import _windrow_system

_PROBED = ("libc", "libdl", "libpthread", "librt")  # packages try these to learn about the system
_LIST = "/app/.windrow/libraries"
"""The node writes the path of each library to a line of this file."""

_loaded = {}
"""The libraries by their paths, in the order in which they were loaded."""


class _Library:
    def __init__(self, path, loading):
        with open(path, "rb") as file:
            number = file.readline(16)
            if not number.strip().isdigit():
                raise ImportError(f"{path} is not a library of the upload for the platform pyemscripten_2026_0")
            description = json.loads(file.readline())
            folders = [folder.replace("$ORIGIN", os.path.dirname(path)) for folder in description["paths"] or ()]
            self.needed = [
                _load(_search(name, folders, path), (*loading, path)) for name in description["needed"] or ()
            ]
            self.functions, self.variables = description["functions"], description["variables"]
            imports = [(symbol, self._resolve(symbol, path)) for symbol in description["imports"] or ()]
            self.address, memory = _windrow.allocate(description["size"], description["alignment"])
            for offset, length in description["data"] or ():
                file.readinto(memory[offset : offset + length])
        for symbol, address in imports:
            entry = address.to_bytes(4, "little") + symbol["name"].encode()
            memory[symbol["offset"] : symbol["offset"] + len(entry)] = entry
        self.first_slot = _windrow.start_library(
            int(number), self.address, binascii.a2b_base64(description["arities"] or "")
        )

    def _resolve(self, symbol, path):
        """Returns the address of a symbol in another library. A missing function only fails when it is called."""
        address = _first(symbol["name"], (*self.needed, *_loaded.values()))
        if not address and symbol["required"]:
            raise ImportError(f"{path}: undefined symbol: {symbol['name']}")
        return address

    def find(self, name):
        """Returns the address or the slot of a symbol in this library or in one that it needs, or 0."""
        if name in self.functions:
            return self.first_slot + self.functions[name]
        if name in self.variables:
            return self.address + self.variables[name]
        return _first(name, self.needed)


def _first(name, libraries):
    return next(filter(None, (library.find(name) for library in libraries)), 0)


def _search(name, folders, user):
    """Returns the path of a library. As on Linux, one that is already loaded under this name is used again."""
    paths = [*_loaded, *(os.path.normpath(os.path.join(folder, name)) for folder in folders)]
    if os.path.exists(_LIST):
        with open(_LIST, encoding="utf-8") as file:
            paths += file.read().splitlines()
    for path in paths:
        if os.path.basename(path) == name and os.path.exists(path):
            return path
    raise ImportError(f"{name}: cannot open shared object file: {user} needs it, but it is not in the upload")


def _load(path, loading=()):
    if path in loading:
        raise ImportError(f"{path} needs itself through {loading[-1]}")
    if path not in _loaded:
        _loaded[path] = _Library(path, loading)
    return _loaded[path]


def _open(path):
    return _load(os.path.abspath(path) if "/" in path else _search(path, (), "the module"))


def dlopen(path, _):
    """Loads a library, and returns 1."""
    try:
        _open(path)
    except (ImportError, OSError):
        name = os.path.basename(path)
        if name.startswith("lib") and name.partition(".")[0] not in _PROBED:
            _windrow_system.on_refusal(
                "package", "ctypes", f"the sandbox has no system library {name}: use a Python package instead"
            )
        raise
    return 1


def dlsym(path, name):
    """Returns the address or the slot of a symbol. Without a path, it looks in the runtime, then in all libraries."""
    address = (
        _open(path).find(name) or _windrow.find_symbol(name)
        if path
        else _windrow.find_symbol(name) or _first(name, _loaded.values())
    )
    if not address:
        raise LookupError(f"undefined symbol: {name}")
    return address
