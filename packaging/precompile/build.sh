#!/usr/bin/env bash
# build.sh compiles Python and JavaScript for linux/amd64. With -overlay=bin/precompiled/overlay.json, go build then
# embeds their machine code in windrowd.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

# The engine compiles for the machine that it runs on. All machines that pass this test get the same code.
if [ "$(uname -sm)" != "Linux x86_64" ] || ! grep -qw bmi2 /proc/cpuinfo || [ "$(ulimit -v)" != unlimited ]; then
	echo "precompiling needs Linux on an amd64 processor with BMI2, and no ulimit -v." >&2
	echo "Pass PRECOMPILE=0 to build without it: each node then compiles Python and JavaScript at its first start." >&2
	exit 1
fi
echo "precompiling Python and JavaScript"
out=bin/precompiled
mkdir -p $out
go run ./packaging/precompile >$out/code.zip
echo "{\"Replace\": {\"cmd/node/precompiled.zip\": \"$out/code.zip\"}}" >$out/overlay.json
