#!/usr/bin/env bash
# Builds the web UI from src/ into dist/, which the node embeds.
#
#   build.sh           build, unless dist/ is up to date
#   build.sh -modules  only install the packages that the build and the browser tests need
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"

# sources prints a checksum of all inputs of the build.
sources() {
	find index.html package.json package-lock.json svelte.config.js vite.config.js public src -type f -print0 |
		LC_ALL=C sort -z | xargs -0 cksum | cksum
}

# check_node fails for versions of Node.js that Vite does not support: those that cannot require() an ES module.
check_node() {
	node -e 'process.exit(process.features.require_module ? 0 : 1)' && return
	echo "The web UI needs Node.js 20.19, 22.12 or newer: install one of these. Debian 12 only has version 18." >&2
	exit 1
}

modules() { ../../tools/npm-ci.sh .; }

case ${1-} in
-modules)
	modules
	;;
"")
	sum=$(sources)
	[ -f dist/.sources ] && [ "$(<dist/.sources)" = "$sum" ] && exit 0
	echo "building the web UI"
	check_node
	modules
	new=$(mktemp -d)
	trap 'rm -rf "$new"' EXIT
	NODE_ENV=production node_modules/.bin/vite build --outDir "$new" --emptyOutDir --logLevel error
	find dist -type f ! -name README.md -delete
	cp "$new"/* dist/
	echo "$sum" >dist/.sources
	;;
*)
	echo "usage: build.sh [-modules]" >&2
	exit 2
	;;
esac
