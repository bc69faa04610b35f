#!/usr/bin/env bash
# build.sh builds the components beside it. It needs wasm-tools, and Rust with the target wasm32-wasip2.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"

for src in *.wat; do
	wasm-tools parse "$src" -o "${src%.wat}.wasm"
done

target=$(mktemp -d)
trap 'rm -rf "$target" probe/Cargo.lock' EXIT
RUSTFLAGS="--remap-path-prefix=$(echo "${CARGO_HOME:-$HOME/.cargo}"/registry/src/*)=crates" \
	cargo build --release --target wasm32-wasip2 --manifest-path probe/Cargo.toml --target-dir "$target"
cp "$target/wasm32-wasip2/release/probe.wasm" .

# all-imports.wasm does nothing, but imports every function. The wasip2 crate has the WIT files of WASI.
crates=("${CARGO_HOME:-$HOME/.cargo}"/registry/src/*/wasip2-*)
mkdir "$target/wit"
cp -r "${crates[-1]}/wit/deps" all-imports.wit "$target/wit"
cp ../../../sdk/wit/task.wit "$target/wit/deps"
sed -i "/feature = clocks-timezone/,+1d" "$target/wit/deps/cli.wit" # the crate omits this unstable interface
wasm-tools component embed --dummy "$target/wit" | wasm-tools component new | wasm-tools strip --all -o all-imports.wasm
