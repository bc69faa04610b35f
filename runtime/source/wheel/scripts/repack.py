"""repack.py WHEEL WORK CACHE OUT writes the final form of a wheel to the folder OUT.

It has the files of WORK/licenses and WORK/extra, but no tests. It does not depend on the time or on CACHE, the folder of the build.
"""

import base64
import csv
import hashlib
import io
import pathlib
import re
import sys
import zipfile

PLATFORM = "pyemscripten_2026_0_wasm32"

wheel, work, cache, out = map(pathlib.Path, sys.argv[1:])
with zipfile.ZipFile(wheel) as built:
    files = {
        name: built.read(name)
        for name in built.namelist()
        if not re.search(r"/$|/tests/|\.dist-info/(RECORD|sboms/.*)$", name)
    }
info = next(name.split("/")[0] for name in files if name.endswith(".dist-info/WHEEL"))
for folder, place in (work / "licenses", f"{info}/licenses/linked/"), (work / "extra", ""):
    files |= {place + str(path.relative_to(folder)): path.read_bytes() for path in folder.rglob("*") if path.is_file()}

for name, data in files.items():
    if name.endswith(".so") and not data.startswith(b"\0asm"):
        sys.exit(f"{name} is not WebAssembly: the build system has used another compiler than $CC")
    if b"\0" not in data:
        files[name] = data.replace(bytes(cache), b"/windrow")
    elif bytes(cache) in data:
        print(f"warning: {name} contains the path of the build, so other builds will differ", file=sys.stderr)

package, version, *_, python, abi, platform = wheel.stem.split("-")
tag = f"{python}-{abi}-{'any' if platform == 'any' else PLATFORM}"
if platform != "any":
    files[f"{info}/WHEEL"] = re.sub(rb"(Tag: .*\n)+", f"Tag: {tag}\n".encode(), files[f"{info}/WHEEL"])

names = sorted(files, key=lambda name: (name.startswith(info), name))
record = io.StringIO()
rows = [
    [
        name,
        "sha256=" + base64.urlsafe_b64encode(hashlib.sha256(files[name]).digest()).decode().rstrip("="),
        len(files[name]),
    ]
    for name in names
]
csv.writer(record, lineterminator="\n").writerows([*rows, [f"{info}/RECORD", "", ""]])
files[f"{info}/RECORD"] = record.getvalue().encode()

path = out / f"{package}-{version}-{tag}.whl"
with zipfile.ZipFile(path.with_suffix(".part"), "w") as final:
    for name in [*names, f"{info}/RECORD"]:
        entry = zipfile.ZipInfo(name)
        entry.external_attr = 0o100644 << 16
        final.writestr(entry, files[name], zipfile.ZIP_DEFLATED, 9)
path.with_suffix(".part").replace(path)
