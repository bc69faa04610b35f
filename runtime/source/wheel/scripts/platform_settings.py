"""platform_settings.py LIBRARY PYCONFIG SDK describes the interpreter to compilers and build systems.

LIBRARY is its standard library, which has all values of its pyconfig.h. PYCONFIG is that header of another platform, for the names.
"""

import pathlib
import re
import sys
import zipfile

MODULE = "_sysconfigdata__emscripten_wasm32-emscripten.py"

library, pyconfig, sdk = map(pathlib.Path, sys.argv[1:])
scope = {}
exec(zipfile.ZipFile(library).read(MODULE), scope)
values = scope["build_time_vars"] | {"INCLUDEPY": str(sdk / "python")}
(sdk / "settings" / MODULE).write_text(f"build_time_vars = {values!r}\n")

names = sorted(set(re.findall(r"#\s*(?:define|undef) ([A-Z]\w+)", pyconfig.read_text())))
lines = ["#pragma once", "#ifndef _GNU_SOURCE", "#define _GNU_SOURCE 1", "#endif"]
lines += [f"#define {name} {values[name]}" for name in names if type(values.get(name)) is int and values[name]]
(sdk / "python" / "pyconfig.h").write_text("\n".join(lines) + "\n")
