#!/usr/bin/env bash
# Compiles the client to dist/ if its sources have changed. Without npm, it says so and
# goes on, and the tests of the client are skipped.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"
[ -f dist/index.js ] && [ -z "$(find src package-lock.json tsconfig.json -newer dist/index.js)" ] && exit
if ! command -v npm >/dev/null; then
	echo "sdk/javascript/client: not built, because npm is not installed"
	exit
fi
../../../tools/npm-ci.sh .
rm -rf dist
node_modules/.bin/tsc
