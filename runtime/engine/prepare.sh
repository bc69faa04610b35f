#!/usr/bin/env bash
# Writes a copy of wazero with our patches to bin/engine/, and the files with which Go uses that copy. make runs it when needed.
# With -testdata, the copy also has the 70 MB that wazero's tests read.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
export GOFLAGS= LC_ALL=C
module=github.com/tetratelabs/wazero
out=bin/engine
patches=("$PWD"/runtime/engine/*.patch)

go mod download $module
read -r version source < <(go list -m -f '{{.Version}} {{.Dir}}' $module)
rm -rf $out
mkdir -p $out/wazero
unused=(--exclude ./site)
[ "${1-}" = -testdata ] || unused+=(--exclude testdata --exclude '*.wasm')
tar -C "$source" "${unused[@]}" -cf - . | tar -C $out/wazero -xf -
chmod -R u+w $out
GIT_DIR=/nonexistent git -C $out/wazero apply "${patches[@]}" # inside a repository, git would skip them

# The version is part of the key of compiled code.
cat >$out/wazero/internal/version/patched.go <<END
package version

func init() { version = "$version+$(cat "${patches[@]}" | cksum | cut -d' ' -f1)" }
END

# An overlay for go.mod leaves the other Go modules of the repository alone. The flag -modfile would not.
cp go.mod $out/go.mod.patched
echo "replace $module => ./$out/wazero" >>$out/go.mod.patched
echo "{\"Replace\": {\"$PWD/go.mod\": \"$PWD/$out/go.mod.patched\"}}" >$out/overlay.json
flag=-overlay=$PWD/$out/overlay.json
[[ $flag != *' '* ]] || flag="'$flag'"
echo "ENGINEFLAGS := $flag" >$out/flags.mk
