"""Packs the compiled standard library and the time zones. pack.mjs runs it in Pyodide."""

import bisect
import importlib.util
import io
import marshal
import struct
import sys
import tarfile
import zipfile
from datetime import datetime
from zoneinfo import ZoneInfo, _common

# They need JavaScript or a terminal, or lib/ has others.
LEFT_OUT = (
    "_pyodide/",
    "pyodide/",
    "__phello__/",
    "site-packages/",
    "ssl.py",
    "_ssl.py",
    "webbrowser.py",
    "antigravity.py",
    "this.py",
)
UNCHECKED = (
    importlib.util.MAGIC_NUMBER + (1).to_bytes(4, "little") + bytes(8)
)  # the header of a file without a source (PEP 552)
FIRST, LAST = -(2**31), 2**31 - 1  # seconds with 32 bits
STEP = 30 * 86400  # no yearly rule changes the time twice in it


def yearly_changes(file, start):
    """Returns the times after a start at which the rule at the end of a zone's file changes the time, each with its type."""
    zone = ZoneInfo.from_file(io.BytesIO(file))

    def type_at(seconds):
        local = datetime.fromtimestamp(seconds, zone)
        return int(local.utcoffset().total_seconds()), bool(local.dst()), local.tzname()

    for low in range(start, LAST - STEP, STEP):
        if (after := type_at(low + STEP)) != type_at(low):
            yield (
                low + bisect.bisect(range(low, low + STEP), False, key=lambda seconds: type_at(seconds) == after),
                after,
            )


def with_version_1(file):
    """Fills the first block of a zone's file (RFC 9636), as on Linux. Go leaves it empty, and dateutil 2 would take each zone for UTC."""
    indices, times, offsets, dst, names, rule = _common.load_data(io.BytesIO(file))
    types = list(zip(offsets, map(bool, dst), names))
    changes = {max(time, FIRST): types[i] for time, i in zip(times, indices) if time <= LAST}
    if b"," in rule:
        changes.update(yearly_changes(file, times[-1] if times else 0))
    types = list(dict.fromkeys([types[0], *changes.values()]))
    text = "".join(dict.fromkeys(name + "\0" for _, _, name in types))
    block = struct.pack(f">6l{len(changes)}l", 0, 0, 0, len(changes), len(types), len(text), *changes) + bytes(
        map(types.index, changes.values())
    )
    block += b"".join(struct.pack(">l?B", offset, is_dst, text.index(name + "\0")) for offset, is_dst, name in types)
    return file[:20] + block + text.encode() + file[file.index(b"TZif", 4) :]


def add(name, content):
    entry = tarfile.TarInfo(name)
    entry.size = len(content)
    archive.addfile(entry, io.BytesIO(content))


def add_compiled(library, name):
    code = compile(library.read(name), f"/lib/{name}", "exec", dont_inherit=True)
    add(f"lib/{name}c", UNCHECKED + marshal.dumps(code))


with tarfile.open("/library.tar", "w", format=tarfile.USTAR_FORMAT) as archive:
    library = zipfile.ZipFile(next(path for path in sys.path if path.endswith(".zip")))
    for name in sorted(library.namelist()):
        if name.endswith(".py") and not name.startswith(LEFT_OUT):
            add_compiled(library, name)
    # pandas imports this module, which only earlier releases of Pyodide have.
    add_compiled(zipfile.ZipFile("/earlier.zip"), "zoneinfo/_zoneinfo.py")
    zones = zipfile.ZipFile("/zoneinfo.zip")
    for name in sorted(zones.namelist()):
        if not name.endswith("/"):
            add(f"usr/share/zoneinfo/{name}", with_version_1(zones.read(name)))
