# Downloads source archives to $downloads, and unpacks them. build.sh includes this file.

# checksum FILE prints the pinned SHA-256 of an archive, or nothing.
checksum() { awk -v file="$1" '$2 == file { print $1 }' "$recipes/sources.sha256"; }

# unpack FILE FOLDER unpacks a pinned archive.
unpack() {
	[ -f "$downloads/$1" ] || fail "the registry no longer has $1: put it into $downloads, or update the recipe"
	[ "$(checksum "$1")  -" = "$(sha256sum <"$downloads/$1")" ] || fail "$downloads/$1 does not have the pinned checksum: delete it, and try again"
	mkdir -p "$2"
	tar --directory "$2" --strip-components=1 --no-same-owner --extract --file "$downloads/$1"
}

# debian_source FILE FOLDER unpacks an original archive from Debian 14. It does not change the state of this machine's apt.
debian_source() {
	if [ ! -f "$downloads/$1" ]; then
		local state=$cache/apt mirror
		# shellcheck disable=SC2016 # apt replaces the variable
		mirror=${DEBIAN_MIRROR:-$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | sed -n 1p || true)}
		[ -n "$mirror" ] || fail "$1 comes from Debian: install apt and set DEBIAN_MIRROR, or put the file into $downloads"
		mkdir -p "$state"/{lists/partial,parts}
		echo "deb-src [trusted=yes] $mirror forky main" >"$state/sources.list" # unpack checks the archive
		local apt=(apt-get -qq -o "Dir::Etc::sourcelist=$state/sources.list" -o "Dir::Etc::sourceparts=$state/parts" -o "Dir::State::lists=$state/lists"
			-o "Dir::Cache=$state" -o Dir::State::status=/dev/null)
		"${apt[@]}" update
		(cd "$downloads" && "${apt[@]}" source --only-source --download-only --tar-only "${1%%_*}")
	fi
	unpack "$@"
}

# crate_source NAME VERSION FOLDER unpacks a Rust package.
crate_source() {
	if [ ! -f "$downloads/$1-$2.crate" ]; then
		cargo info --quiet "$1@${2%+*}" >/dev/null
		cp "$CARGO_HOME"/registry/cache/*/"$1-$2.crate" "$downloads/"
	fi
	unpack "$1-$2.crate" "$3"
}
