#!/usr/bin/env bash
# Installs the packages in the package-lock.json of a folder, unless they are already there.
# If that is not possible, it prints the reason and fails.
set -euo pipefail
cd "$1"
command -v npm >/dev/null || { echo "no npm"; exit 1; }
want=$(git hash-object --stdin <package-lock.json)
[ -f node_modules/.lock ] && [ "$(<node_modules/.lock)" = "$want" ] && exit
log=$(mktemp)
trap 'rm -f "$log"' EXIT
if ! npm ci --no-audit --no-fund --fetch-retries=1 --fetch-timeout=20000 >"$log" 2>&1; then
	grep -m 1 'npm error' "$log" || tail -n 1 "$log"
	exit 1
fi
echo "$want" >node_modules/.lock
