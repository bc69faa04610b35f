# Runs pip for the Python of the sandbox. The arguments are the project's folder, that version, "wheels" or "sources", and pip's own.
import sys

sys.path[:] = filter(None, sys.path)  # the working directory must not supply modules

import os

from pip._vendor.packaging import markers, tags

folder, version, accepted, *arguments = sys.argv[1:]
release = tuple(map(int, version.split(".")))

# pip evaluates markers for the Python that runs it. These values are those that uv uses for Linux.
environment = dict(
    implementation_name="cpython",
    implementation_version=version,
    os_name="posix",
    platform_machine="x86_64",
    platform_release="",
    platform_system="Linux",
    platform_version="",
    python_full_version=version,
    platform_python_implementation="CPython",
    python_version=version.rpartition(".")[0],
    sys_platform="linux",
)
markers.default_environment = markers._cached_default_environment = environment.copy


def with_older_pythons(python_version=None, abis=None, platforms=None, cpython_tags=tags.cpython_tags, **options):
    """Also accepts wheels for Linux and an older Python, which saves an installation for each old pin."""
    yield from cpython_tags(python_version, abis, platforms, **options)
    linux = [platform for platform in platforms or [] if platform.startswith("manylinux")]
    for minor in range(release[1] - 1, 7, -1) if linux else []:
        yield from cpython_tags((3, minor), [f"cp3{minor}"], linux)


tags.cpython_tags = with_older_pythons

from pip._internal.cli.main import main
from pip._internal.resolution.resolvelib.candidates import RequiresPythonCandidate

# Before version 25, pip compares Requires-Python with its own version.
create = RequiresPythonCandidate.__init__
RequiresPythonCandidate.__init__ = lambda self, py_version_info: create(self, release)


def refuse_builds(event, details):
    """Stops what --only-binary lets through: folders and addresses, also those that other packages need."""
    if event == "subprocess.Popen" and sys.executable in str(details[:2]).replace("\\\\", "\\"):
        sys.exit(
            "ERROR: a dependency is a folder or a source archive, whose code would run on this machine. List it in your requirements"
        )


if accepted == "wheels":
    sys.addaudithook(refuse_builds)
os.chdir(folder)
sys.exit(main(arguments))
