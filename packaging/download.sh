#!/usr/bin/env bash
# download.sh FOLDER NAME==VERSION… downloads source archives of the wheelhouse, and compares their checksums.
# pip builds source packages to read their names and dependencies, for which psycopg would need PostgreSQL's tools.
# So this script replaces their build system by one that only copies this information.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
folder=$(cd "$1" && pwd)
tools=$(mktemp -d)
trap 'rm -r "$tools"' EXIT

mkdir "$tools/setuptools"
touch "$tools/setuptools/__init__.py"
cat >"$tools/information.py" <<'END'
import email, pathlib, shutil

def get_requires_for_build_wheel(config_settings=None):
    return []

def prepare_metadata_for_build_wheel(directory, config_settings=None):
    package = email.message_from_string(pathlib.Path("PKG-INFO").read_text())
    folder = pathlib.Path(directory, f"{package['Name'].replace('-', '_')}-{package['Version']}.dist-info")
    folder.mkdir()
    shutil.copy("PKG-INFO", folder / "METADATA")
    return folder.name

build_wheel = build_sdist = None  # psycopg-c only refers to them
END
echo 'from information import *' >"$tools/setuptools/build_meta.py"

PYTHONPATH=$tools python3 -m pip download --quiet --no-deps --dest "$folder" --no-build-isolation --no-binary :all: "${@:2}"
(cd "$folder" && sha256sum --quiet --ignore-missing -c "$here/../runtime/source/wheel/recipes/sources.sha256")
