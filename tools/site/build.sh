#!/usr/bin/env bash
# build.sh builds the documentation as a website in bin/site. It installs the
# Python packages in bin/site-tools, again after every change of
# requirements.txt.
#
#   build.sh          fails if the packages cannot be installed
#   build.sh -check   only prints a message then, for offline machines
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
cd "$here/../.."
tools=bin/site-tools

# missing prints the reason why the site cannot be built.
missing() {
	echo "docs: NOT BUILT: $1"
	[ "${check-}" ] && exit 0
	exit 1
}

# install installs the pinned packages unless they are already installed.
install() {
	local want log
	want=$(sha256sum "$here/requirements.txt" | cut -d' ' -f1)
	[ -f $tools/.lock ] && [ "$(<$tools/.lock)" = "$want" ] && return
	command -v python3 >/dev/null || missing "there is no python3"
	rm -rf $tools
	log=$(mktemp)
	python3 -m venv $tools >"$log" 2>&1 || missing "python3 -m venv: $(grep -m 1 . "$log") (Debian: apt-get install python3-venv)"
	timeout 180 $tools/bin/pip install --quiet --disable-pip-version-check --retries 1 --timeout 15 \
		--require-hashes --only-binary :all: -r "$here/requirements.txt" >"$log" 2>&1 ||
		missing "mkdocs-material cannot be installed, pip is out of reach or refuses: $(grep -m 1 ERROR "$log" || tail -n 1 "$log")"
	rm -f "$log"
	echo "$want" >$tools/.lock
}

case ${1-} in
-check) check=1 ;;
"") ;;
*)
	echo "usage: build.sh [-check]" >&2
	exit 2
	;;
esac

install
# Do not use --quiet, because --strict would then ignore warnings. The variable
# disables an advertisement of the theme.
log=$(mktemp)
if ! NO_MKDOCS_2_WARNING=true $tools/bin/mkdocs build --clean --config-file "$here/mkdocs.yml" >"$log" 2>&1; then
	grep -v '^INFO' "$log"
	rm -f "$log"
	exit 1
fi
awk '/pages exist in the docs directory, but are not/ { on = 1; next }
	on && /^ *- / { print "docs: in no menu, name it in tools/site/mkdocs.yml: " $2; next }
	{ on = 0 }' "$log"
rm -f "$log"

# The site must not load anything from other hosts, for the privacy of its
# readers.
if grep -rEo --include='*.html' '<(script|img|link|iframe|source)[^>]* (src|href)="?(https?:)?//[^" >]*' bin/site; then
	echo "docs: the site fetches the above from elsewhere"
	exit 1
fi
echo "docs: bin/site/index.html ($(find bin/site -name '*.html' | wc -l) pages, $(du -sh bin/site | cut -f1))"
