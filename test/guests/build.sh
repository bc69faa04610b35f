#!/usr/bin/env bash
# build.sh [FOLDER] builds all guests of src/ in a folder. The default is wasm/
# beside this script. The same tool versions create identical files.
#
# build.sh -check reports missing tools, and fails if there are any.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)

# The PATH may contain another version.
rustc=/usr/bin/rustc

# missing prints the name of the first missing tool. Another version of clang
# counts as missing, because it creates different files.
missing() {
	for tool in clang wasm-ld wat2wasm; do
		command -v "$tool" >/dev/null || { echo "$tool is not installed"; return; }
	done
	[ -e /usr/lib/wasm32-wasi/libc.a ] || { echo "wasi-libc is not installed"; return; }
	[ -e /usr/lib/llvm-14/lib/clang/14.0.6/lib/wasi/libclang_rt.builtins-wasm32.a ] ||
		{ echo "libclang-rt-14-dev-wasm32 is not installed"; return; }
	[[ $(clang --version) == "Debian clang version 14."* ]] || { echo "clang is not Debian's version 14"; return; }
	[[ $($rustc --version 2>/dev/null) == "rustc 1.63."* ]] || { echo "Debian's rustc 1.63 is not installed"; return; }
	[ -d /usr/lib/rustlib/wasm32-wasi ] || echo "libstd-rust-dev-wasm32 is not installed"
}

why=$(missing)
if [ -n "$why" ]; then
	echo "$why"
	exit 1
fi
if [ "${1:-}" = -check ]; then
	exit 0
fi

out=${1:-$here/wasm}
mkdir -p "$out"
out=$(cd "$out" && pwd)
# Relative names keep the folders of this machine out of the modules.
cd "$here/src"
object=$(mktemp)
trap 'rm -f "$object"' EXIT
for src in *.c; do
	clang --target=wasm32-wasi --sysroot=/usr -Os -Wall -Wextra -Werror -c -o "$object" "$src"
	# With -O, linking would also run wasm-opt if it is installed.
	model=command
	if grep -q windrow_run "$src"; then model=reactor; fi
	clang --target=wasm32-wasi --sysroot=/usr -mexec-model=$model -s -Wl,-z,stack-size=16384 -o "$out/${src%.c}.wasm" "$object"
done
for src in *.rs; do
	$rustc --target wasm32-wasi --crate-type cdylib -C opt-level=s -C lto -C panic=abort -C strip=symbols -C linker=wasm-ld \
		-o "$out/${src%.rs}.wasm" "$src"
done
for src in *.wat; do
	wat2wasm -o "$out/${src%.wat}.wasm" "$src"
done
chmod 644 "$out"/*.wasm
