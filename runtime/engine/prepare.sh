#!/usr/bin/env bash
# Writes a copy of wazero with our patches to bin/engine/, and a go.work with which all Go tools use that copy. make runs it when needed.
# With -testdata, the copy also has the 70 MB that wazero's tests read.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
export GOFLAGS= GOWORK=off LC_ALL=C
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

cat >go.work <<END
// make writes this file, so that editors and Go's commands use wazero with our patches.
go $(go list -m -f '{{.GoVersion}}')

use (
	.
	./runtime/builtin/bash
	./sdk
)

replace $module => ./$out/wazero
END
touch $out/ready.mk
