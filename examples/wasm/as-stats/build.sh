#!/usr/bin/env bash
# build.sh [FILE] builds as-stats.ts. The default file is as-stats.wasm beside
# this script. AssemblyScript must be installed here, with npm ci.
# The same tool versions create identical files.
#
# build.sh -check reports missing tools, and fails if there are any.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
modules=$here/node_modules
version=0.28.20

why=
if ! command -v node >/dev/null; then
	why="node is not installed"
elif [ ! -e "$modules/assemblyscript" ] || [ ! -e "$modules/@assemblyscript/wasi-shim" ]; then
	why="needs AssemblyScript: npm ci --prefix examples/wasm/as-stats"
elif ! grep -q "\"version\": \"$version\"" "$modules/assemblyscript/package.json"; then
	why="AssemblyScript is not version $version"
fi
if [ -n "$why" ]; then
	echo "$why"
	exit 1
fi
if [ "${1:-}" = -check ]; then
	exit 0
fi

out=$(realpath -m "${1:-$here/as-stats.wasm}")
# asc only accepts paths below its folder and looks for the shim there.
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
ln -s "$modules" "$work/node_modules"
cp "$here/as-stats.ts" "$work/"
cd "$work"
node node_modules/assemblyscript/bin/asc.js as-stats.ts --config node_modules/@assemblyscript/wasi-shim/asconfig.json \
	--optimizeLevel 3 --shrinkLevel 1 -o as-stats.wasm
cp as-stats.wasm "$out"
