"""Run a WASI command with wasmtime: run_wasmtime.py DIRECTORY MODULE ARGV0 [ARGUMENT ...].

This is `wasmtime run --dir DIRECTORY::/ --dir DIRECTORY::/tmp`. Its makers publish only the library on PyPI.
"""

import sys

import wasmtime

directory, path, *argv = sys.argv[1:]
wasi = wasmtime.WasiConfig()
wasi.argv = argv
wasi.inherit_stdin()
wasi.inherit_stdout()
wasi.inherit_stderr()
wasi.preopen_dir(directory, "/")
wasi.preopen_dir(directory, "/tmp")

config = wasmtime.Config()
config.cache = True
engine = wasmtime.Engine(config)
store = wasmtime.Store(engine)
store.set_wasi(wasi)
linker = wasmtime.Linker(engine)
linker.define_wasi()
instance = linker.instantiate(store, wasmtime.Module.from_file(engine, path))
try:
    instance.exports(store)["_start"](store)
except wasmtime.ExitTrap as exited:
    sys.exit(exited.code)
