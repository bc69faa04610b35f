#!/usr/bin/env bash
# Compiles the shell to ../dist/. make runs it when needed. The same version of Go creates the same module.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"
export GOWORK=off
echo "building the shell"
work=../../../bin/shell # relative, because the module contains this path
rm -rf $work
mkdir -p $work

# WASI has no pipes between processes. The interpreter has others for js/wasm, which it can
# also use here.
go mod download mvdan.cc/sh/v3
source=$(go list -m -f '{{.Dir}}' mvdan.cc/sh/v3)
cp -R "$source" $work/sh
chmod -R u+w $work/sh
rm $work/sh/interp/stdin_js.go
sed 's,^//go:build js$,//go:build js || wasip1,' "$source/interp/stdin_js.go" >$work/sh/interp/stdin_memory.go
sed 's,^//go:build !js$,//go:build !js \&\& !wasip1,' "$source/interp/stdin_os.go" >$work/sh/interp/stdin_os.go
cp go.mod go.sum $work/
go mod edit -replace mvdan.cc/sh/v3=$work/sh $work/go.mod

GOOS=wasip1 GOARCH=wasm go build -modfile $work/go.mod -buildmode=c-shared -trimpath -buildvcs=false -ldflags='-s -w' -o $work/bash.wasm .
# Nodes compare this digest for each module that they load, and must not decompress the shell for it.
{ sha256sum $work/bash.wasm 2>/dev/null || shasum -a 256 $work/bash.wasm; } | cut -d ' ' -f 1 | tr -d '\n' >../dist/bash.digest
gzip -n $work/bash.wasm
mv $work/bash.wasm.gz ../dist/
rm -rf $work
