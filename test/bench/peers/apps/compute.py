"""compute.py MODULE ARGUMENT… runs a WASI command on wasmtime, and prints its output and its CPU time as JSON."""

import json
import sys
import tempfile
import time
from pathlib import Path

import wasmtime

engine = wasmtime.Engine()
compiled = Path(sys.argv[1]).with_suffix(".cwasm")
if not compiled.exists():
    compiled.write_bytes(wasmtime.Module.from_file(engine, sys.argv[1]).serialize())
module = wasmtime.Module.deserialize_file(engine, str(compiled))
linker = wasmtime.Linker(engine)
linker.define_wasi()

with tempfile.NamedTemporaryFile("r") as stdout:
    wasi = wasmtime.WasiConfig()
    wasi.argv = sys.argv[1:]
    wasi.stdout_file = stdout.name
    store = wasmtime.Store(engine)
    store.set_wasi(wasi)
    began = time.thread_time()
    try:
        linker.instantiate(store, module).exports(store)["_start"](store)
    except wasmtime.ExitTrap as trap:
        if trap.code != 0:
            raise
    seconds = time.thread_time() - began
    print(json.dumps({"result": int(stdout.read()), "usage": {"cpu_ms": seconds * 1000}}))
