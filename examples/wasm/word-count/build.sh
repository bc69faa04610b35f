#!/usr/bin/env bash
# build.sh [FILE] builds word-count.c. The default file is word-count.wasm
# beside this script. The same tool versions create identical files.
#
# build.sh -check reports missing tools, and fails if there are any.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)

# The toolchain is the same as for the test guests.
if ! why=$("$here/../../../test/guests/build.sh" -check); then
	echo "needs a C compiler: apt-get install clang lld wasi-libc libclang-rt-14-dev-wasm32 rustc libstd-rust-dev-wasm32 wabt ($why)"
	exit 1
fi
if [ "${1:-}" = -check ]; then
	exit 0
fi

out=$(realpath -m "${1:-$here/word-count.wasm}")
# A relative name keeps the folders of this machine out of the module.
cd "$here"
object=$(mktemp)
trap 'rm -f "$object"' EXIT
clang --target=wasm32-wasi --sysroot=/usr -Os -Wall -Wextra -Werror -c -o "$object" word-count.c
# With -O, linking would also run wasm-opt if it is installed.
clang --target=wasm32-wasi --sysroot=/usr -s -o "$out" "$object"
chmod 644 "$out"
