#!/usr/bin/env bash
# build.sh COMPILER builds system.so from system/. COMPILER is the wasm-cc of `windrow module wheel build`. system.sum records
# from which sources, so that a test notices if somebody forgets this.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"
export LC_ALL=C
WASM_CFLAGS="-fvisibility=hidden -DNDEBUG -Wall -Werror" WASM_STRIP=--strip-all "$1" -shared system/*.c -o system.so
cat system/* | sha256sum | cut -d' ' -f1 >system.sum
