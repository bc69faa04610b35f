#!/usr/bin/env bash
# Writes patched copies of wazero and jsonschema to bin/engine/, and a go.work with which all Go tools use them. make runs it when needed.
# With -testdata, the copy also has the 70 MB that wazero's tests read.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
export GOFLAGS= GOWORK=off LC_ALL=C
module=github.com/tetratelabs/wazero
schemas=github.com/santhosh-tekuri/jsonschema/v6
out=bin/engine
patches=("$PWD"/runtime/engine/*.patch)

unused=(--exclude ./site --exclude './go.work*')
[ "${1-}" = -testdata ] || unused+=(--exclude testdata --exclude '*.wasm')

# copy MODULE FOLDER PATCH… writes a patched copy of a module.
copy() {
	go mod download "$1"
	mkdir -p "$2"
	tar -C "$(go list -m -f '{{.Dir}}' "$1")" "${unused[@]}" -cf - . | tar -C "$2" -xf -
	chmod -R u+w "$2"
	GIT_DIR=/nonexistent git -C "$2" apply "${@:3}" # inside a repository, git would skip them
}

rm -rf $out
copy $module $out/wazero "${patches[@]}"
copy $schemas $out/jsonschema "$PWD/queue/schema/jsonschema.patch"

version=$(go list -m -f '{{.Version}}' $module)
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
replace $schemas => ./$out/jsonschema
END
touch $out/ready.mk
