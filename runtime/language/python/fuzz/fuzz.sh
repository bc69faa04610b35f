#!/usr/bin/env bash
# fuzz.sh [SECONDS] tests files in memory and tar archives with random input, for a
# minute by default. It needs Debian's clang-19 and libclang-rt-19-dev.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir "$work/corpus" "$work/files"
echo "print(1)" >"$work/files/job.py"
mkdir "$work/files/$(printf 'x%.0s' {1..90})"
echo 1 >"$work/files/$(printf 'x%.0s' {1..90})/$(printf 'y%.0s' {1..90})"
for format in gnu pax ustar; do
	{ printf '\2'; tar -C "$work/files" --format=$format -c .; } >"$work/corpus/$format"
done
clang-19 -g -O1 -fsanitize=fuzzer,address,undefined -fno-sanitize-recover=all -o "$work/fuzz" fuzz.c ../system/tree.c ../system/archive.c
"$work/fuzz" -max_total_time="${1:-60}" -max_len=16384 -print_final_stats=1 "$work/corpus"
