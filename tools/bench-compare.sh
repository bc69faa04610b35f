#!/usr/bin/env bash
# bench-compare.sh COMMIT [FLAG …]: builds windrowd from another commit, once, and
# measures it alternately with bin/windrowd. The flags are those of
# test/bench/endtoend.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
if [ -z "${1:-}" ]; then
	echo "usage: make bench-compare BASE=COMMIT [COMPAREFLAGS='-rounds 5 -only idle,drain']" >&2
	exit 2
fi
commit=$(git rev-parse --verify --short=12 "$1^{commit}")
shift
base=$PWD/bin/base/$commit${PRECOMPILE:+-precompile-$PRECOMPILE}/windrowd
if [ ! -x "$base" ]; then
	source=$(mktemp -d)
	trap 'rm -rf "$source"' EXIT
	git archive "$commit" | tar -x -C "$source"
	echo "building windrowd of $commit"
	# Its own Makefile applies its own patches for wazero.
	GOFLAGS='' GOWORK=off make -C "$source" VERSION="$commit" programs
	mkdir -p "$(dirname "$base")"
	mv "$source/bin/windrowd" "$base"
fi
go test ./test/bench/endtoend -count 1 -v -timeout 6h -args -bin "$PWD/bin/windrowd" -base "$base" "$@"
