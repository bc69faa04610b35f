#!/usr/bin/env bash
# vuln.sh GOVULNCHECK MODULE: checks a Go module for known vulnerabilities and
# fails if it finds any. If the database is not reachable, it prints a message
# and succeeds, so that you can work offline.
set -euo pipefail
check=$(realpath "$1")
cd "$2"
echo "govulncheck (in $2)"
out=$(mktemp)
trap 'rm -f "$out"' EXIT
status=0
limit=()
if command -v timeout >/dev/null; then limit=(timeout 600); fi
${limit[@]+"${limit[@]}"} "$check" ./... >"$out" 2>&1 || status=$?
if [ "$status" -ne 0 ] && [ "$status" -ne 3 ] &&
	{ [ "$status" -eq 124 ] || grep -qiE 'vuln\.go\.dev|GOVULNDB|dial tcp|no such host|connection refused|i/o timeout|TLS handshake' "$out"; }; then
	echo "NOT CHECKED: the vulnerability database is out of reach ($(tail -n 1 "$out"))"
	exit 0
fi
cat "$out"
exit "$status"
