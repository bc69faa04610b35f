#!/usr/bin/env bash
# run.sh tests the web UI in a headless Chromium with the node in bin/. If the
# browser or npm is missing, it prints a message and succeeds. With
# WINDROW_IMAGES=1, it only takes the screenshots in docs/images.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

browser() {
	for b in chromium chromium-browser google-chrome; do
		command -v "$b" && return
	done
	return 1
}

node --test test/plan.test.mjs

if ! CHROMIUM=$(browser); then
	echo "NOT CHECKED: no chromium for the page's tests (Debian: apt-get install chromium)"
	exit 0
fi
export CHROMIUM
if ! command -v npm >/dev/null; then
	echo "NOT CHECKED: no npm for the page's tests (Debian: apt-get install npm)"
	exit 0
fi
./build.sh -modules
if [ -n "${WINDROW_IMAGES-}" ]; then
	exec node --test test/images.mjs
fi
./build.sh
exec node --test-timeout=600000 --test-concurrency=1 --test $(ls test/*.test.mjs | grep -v plan.test)
