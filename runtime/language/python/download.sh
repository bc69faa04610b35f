#!/usr/bin/env bash
# download.sh FOLDER [PATTERN] downloads the Python packages that sources.sha256 and data/sources.sha256 list,
# or only those whose files match a pattern.
# pip builds source packages to read their names and dependencies, which takes ten minutes for numpy.
# So this script replaces their build systems by one that only copies this information.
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
for module in maturin mesonpy setuptools/build_meta; do
	echo 'from information import *' >"$tools/$module.py"
done

wheels=() archives=()
while read -r _ file; do
	# shellcheck disable=SC2053 # the right side is a pattern
	[[ $file == ${2:-*} ]] || continue
	case $file in
	*.deb | *.orig.tar.*) ;; # of Debian
	*.whl)
		IFS=- read -r name version _ <<<"$file"
		wheels+=("$name==$version")
		;;
	*)
		file=${file%.tar.gz}
		archives+=("${file%-*}==${file##*-}")
		;;
	esac
done < <(cat "$here"/sources.sha256 "$here"/data/sources.sha256)
python3 -m pip download --quiet --no-deps --dest "$folder" --platform any --only-binary :all: "${wheels[@]}"
PYTHONPATH=$tools python3 -m pip download --quiet --no-deps --dest "$folder" --no-build-isolation --no-binary :all: "${archives[@]}"
(cd "$folder" && cat "$here"/sources.sha256 "$here"/data/sources.sha256 | sha256sum --quiet --ignore-missing -c)
