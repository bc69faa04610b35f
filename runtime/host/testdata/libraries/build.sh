#!/usr/bin/env bash
# build.sh COMPILER builds the libraries in this folder. COMPILER is the wasm-cc of `windrow module wheel build`.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"
export WASM_STRIP=--strip-all
"$1" -shared libshared.c -o libshared.so
"$1" -shared cases.cpp libshared.so -o cases.so
