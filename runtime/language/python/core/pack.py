"""Packs the compiled standard library and the time zones. pack.mjs runs it in Pyodide."""

import importlib.util
import io
import marshal
import sys
import tarfile
import zipfile

# They need JavaScript or a terminal, or lib/ has others.
LEFT_OUT = ("_pyodide/", "pyodide/", "__phello__/", "site-packages/", "ssl.py", "_ssl.py", "webbrowser.py", "antigravity.py", "this.py")
UNCHECKED = importlib.util.MAGIC_NUMBER + (1).to_bytes(4, "little") + bytes(8)  # the header of a file without a source (PEP 552)


def add(name, content):
    entry = tarfile.TarInfo(name)
    entry.size = len(content)
    archive.addfile(entry, io.BytesIO(content))


with tarfile.open("/library.tar", "w", format=tarfile.USTAR_FORMAT) as archive:
    library = zipfile.ZipFile(next(path for path in sys.path if path.endswith(".zip")))
    for name in sorted(library.namelist()):
        if name.endswith(".py") and not name.startswith(LEFT_OUT):
            add(f"lib/{name}c", UNCHECKED + marshal.dumps(compile(library.read(name), f"/lib/{name}", "exec", dont_inherit=True)))
    zones = zipfile.ZipFile("/zoneinfo.zip")
    for name in sorted(zones.namelist()):
        if not name.endswith("/"):
            add(f"usr/share/zoneinfo/{name}", zones.read(name))
