"""backend.py FUNCTION ARGUMENT... calls the build system of the package in the working directory, as PEP 517 describes."""

import importlib
import pathlib
import sys
import tomllib

file = pathlib.Path("pyproject.toml")
project = tomllib.loads(file.read_text()) if file.exists() else {}
system = project.get("build-system", {})


def backend():
    sys.path[:1] = [str(pathlib.Path(folder).resolve()) for folder in system.get("backend-path", [])]
    module, _, name = system.get("build-backend", "setuptools.build_meta:__legacy__").partition(":")
    found = importlib.import_module(module)
    return getattr(found, name) if name else found


def requires(out):
    pathlib.Path(out).write_text("\n".join(system.get("requires", ["setuptools"])))


def more_requires(out):
    pathlib.Path(out).write_text("\n".join(getattr(backend(), "get_requires_for_build_wheel", list)()))


def cargo_manifest():
    named = project.get("tool", {}).get("maturin", {}).get("manifest-path")
    print(
        pathlib.Path(
            named or min(pathlib.Path().rglob("Cargo.toml"), key=lambda path: (len(path.parts), path))
        ).resolve()
    )


def build(out, *settings):
    """Builds the wheel. Settings have the form NAME=VALUE, and those with the same name become a list."""
    lists = {}
    for name, _, value in (setting.partition("=") for setting in settings):
        lists.setdefault(name, []).append(value)
    backend().build_wheel(out, {name: values if len(values) > 1 else values[0] for name, values in lists.items()})


globals()[sys.argv[1]](*sys.argv[2:])
