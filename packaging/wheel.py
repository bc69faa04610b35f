#!/usr/bin/env python3
"""Builds the wheel windrow-tasks for one system: the Python package, both programs and the wheelhouse.

    wheel.py VERSION OS/ARCH PROGRAMS LICENSES OUTPUT

VERSION is that of the Debian package, and the last three are folders. It prints the path of the wheel. The same files and
SOURCE_DATE_EPOCH give the same bytes. It needs Python 3.11. The format is that of
https://packaging.python.org/en/latest/specifications/binary-distribution-format/
"""

import base64
import hashlib
import os
import re
import sys
import time
import tomllib
import zipfile
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
SDK = ROOT / "sdk" / "python"

# The programs are linked statically, so they run with any C library.
PLATFORMS = {
    "linux/amd64": ["manylinux_2_17_x86_64", "musllinux_1_1_x86_64"],
    "linux/arm64": ["manylinux_2_17_aarch64", "musllinux_1_1_aarch64"],
    "darwin/amd64": ["macosx_12_0_x86_64"],
    "darwin/arm64": ["macosx_12_0_arm64"],
}


def python_version(version: str) -> str:
    """Converts a version to the form of PEP 440: 1.2.0~rc.1+3.gabc+dirty becomes 1.2.0rc1+3.gabc.dirty."""
    public, _, local = version.partition("+")
    public = re.sub(r"~(a|b|rc)(?:lpha|eta)?\.?(\d+)$", r"\1\2", public)
    if not re.fullmatch(r"\d+(\.\d+)*((a|b|rc)\d+)?", public):
        sys.exit(f"Python has no form for the version {version}: use a tag such as v1.2.0 or v1.2.0-rc.1")
    parts = [part.lstrip("0") or "0" if part.isdigit() else part for part in re.findall(r"[a-z0-9]+", local.lower())]
    return f"{public}+{'.'.join(parts)}" if parts else public


def metadata(project: dict, version: str) -> str:
    fields = [
        ("Metadata-Version", "2.1"),
        ("Name", project["name"]),
        ("Version", version),
        ("Summary", project["description"]),
        ("License", f"{project['license']}, with parts under the licenses that NOTICE names"),
        ("Keywords", ",".join(project["keywords"])),
        ("Requires-Python", project["requires-python"]),
        ("Description-Content-Type", "text/markdown"),
        *[("Requires-Dist", line) for line in project["dependencies"]],
        *[("Classifier", line) for line in project["classifiers"]],
        *[("Project-URL", f"{name}, {url}") for name, url in project["urls"].items()],
    ]
    return "".join(f"{name}: {value}\n" for name, value in fields) + "\n" + (SDK / project["readme"]).read_text("utf-8")


def entry_points(project: dict) -> str:
    groups = project["entry-points"].items()
    return "".join(
        f"[{group}]\n" + "".join(f"{name} = {value}\n" for name, value in points.items()) for group, points in groups
    )


def files_in(folder: Path, prefix: str, pattern: str = "*") -> dict[str, bytes]:
    found = sorted(file for file in folder.rglob(pattern) if file.is_file())
    return {f"{prefix}/{file.relative_to(folder).as_posix()}": file.read_bytes() for file in found}


def record_line(name: str, content: bytes) -> str:
    digest = base64.urlsafe_b64encode(hashlib.sha256(content).digest()).rstrip(b"=").decode()
    return f"{name},sha256={digest},{len(content)}\n"


def build(version: str, system: str, programs: Path, licenses: Path, output: Path) -> Path:
    project = tomllib.loads((SDK / "pyproject.toml").read_text("utf-8"))["project"]
    version = python_version(version)
    base = f"{project['name'].replace('-', '_')}-{version}"
    info, scripts = f"{base}.dist-info", f"{base}.data/scripts"
    tags = "".join(f"Tag: py3-none-{platform}\n" for platform in PLATFORMS[system])
    files = {
        **files_in(SDK / "windrow", "windrow", "*.py"),
        "windrow/py.typed": b"",
        **{f"{scripts}/{name}": (programs / name).read_bytes() for name in ("windrow", "windrowd")},
        **files_in(
            ROOT / "packaging" / "wheelhouse", f"{base}.data/data/share/windrow/wheelhouse"
        ),  # windrow looks there
        **files_in(licenses, f"{info}/licenses"),
        f"{info}/METADATA": metadata(project, version).encode(),
        f"{info}/WHEEL": f"Wheel-Version: 1.0\nGenerator: windrow\nRoot-Is-Purelib: false\n{tags}".encode(),
        f"{info}/entry_points.txt": entry_points(project).encode(),
    }
    files[f"{info}/RECORD"] = ("".join(record_line(*file) for file in files.items()) + f"{info}/RECORD,,\n").encode()

    wheel = output / f"{base}-py3-none-{'.'.join(PLATFORMS[system])}.whl"
    date = time.gmtime(int(os.environ.get("SOURCE_DATE_EPOCH") or time.time()))[:6]
    with zipfile.ZipFile(wheel, "w") as archive:
        for name, content in files.items():
            entry = zipfile.ZipInfo(name, date)
            entry.external_attr = (0o100755 if name.startswith(scripts) else 0o100644) << 16
            archive.writestr(entry, content, zipfile.ZIP_DEFLATED)
    return wheel


if __name__ == "__main__":
    if len(sys.argv) != 6 or sys.argv[2] not in PLATFORMS:
        sys.exit(f"{__doc__}\nThe systems are {', '.join(PLATFORMS)}.")
    print(build(sys.argv[1], sys.argv[2], *map(Path, sys.argv[3:])))
