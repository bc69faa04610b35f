#!/usr/bin/env bash
# release.sh builds everything that users install, for Linux and macOS, into bin/release. The
# same commit and the same version of Go create identical files.
#
#   release.sh [OS/ARCH...]           build for these systems, by default for all
#   release.sh -verify [OS/ARCH...]   build again from a fresh clone, and compare
#
# VERSION sets the version. The default is the first section of CHANGELOG.md, or the output of git describe if that
# section is "Unreleased". Needed: Go, Node.js, git, GNU tar, Python 3.11, and pip for the source of psycopg.
#
# For linux/amd64, windrowd contains the machine code of Python and JavaScript, which only such a machine can create.
# PRECOMPILE=0 leaves it out.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

verify=
if [ "${1-}" = -verify ]; then
	verify=1
	shift
	[ -z "$(git status --porcelain)" ] || { echo "commit your changes first: the second build uses only committed files"; exit 1; }
fi
targets=("$@")
[ $# -gt 0 ] || targets=(linux/amd64 linux/arm64 darwin/amd64 darwin/arm64)
out=bin/release
released=$(awk '/^## / { if ($2 ~ /^[0-9]/) print "v" $2; exit }' CHANGELOG.md)
version=${VERSION:-${released:-$(git describe --tags --always --dirty)}}
export CGO_ENABLED=0 LC_ALL=C TZ=UTC
SOURCE_DATE_EPOCH=$(git log -1 --format=%ct)
export SOURCE_DATE_EPOCH
umask 022

# package_version converts the output of git describe to a version that dpkg and Helm can
# compare: v1.2.0-rc.1 becomes 1.2.0~rc.1, and a commit without a tag 0.0.0+DATE.COMMIT.
package_version() {
	case $version in
	v[0-9]*) sed -E 's/^v//; s/-([0-9]+)-g([0-9a-f]+)/+\1.g\2/; s/-dirty$/+dirty/; s/-/~/' <<<"$version" ;;
	*) echo "0.0.0+$(date -d "@$SOURCE_DATE_EPOCH" +%Y%m%d%H%M).${version//-/.}" ;;
	esac
}

# build_programs OS ARCH FOLDER
build_programs() {
	local overlay=
	if [ "$1/$2" = linux/amd64 ] && [ "${PRECOMPILE-}" != 0 ]; then
		packaging/precompile/build.sh
		overlay=bin/precompiled/overlay.json
	fi
	GOOS=$1 GOARCH=$2 go build -trimpath -buildvcs=false -ldflags="-s -w -X main.release=$version" -overlay="$overlay" -o "$3/windrowd" ./cmd/node
	GOOS=$1 GOARCH=$2 go build -trimpath -buildvcs=false -ldflags="-s -w -X main.release=$version" -o "$3/windrow" ./cmd/windrow
}

# windrowd_page writes the manual page of windrowd. Its options come from the table in
# docs/reference/configuration.md.
windrowd_page() {
	cat packaging/debian/windrowd.8
	awk -F ' [|] ' '/^[|] `--/ {
		gsub(/`/, ""); sub(/^[|] /, ""); sub(/ [|]$/, "")
		gsub(/\\/, "\\e"); gsub(/-/, "\\-")
		printf ".TP\n\\fB%s\\fR (default %s)\n%s\n", $1, ($4 == "–" ? "none" : $4), $5
	}' docs/reference/configuration.md
}

# build_texts writes what is the same for all systems: licenses, shell completion and manual
# pages. It also writes the bill of materials.
build_texts() {
	local texts=$out/work/texts host
	host=$(go env GOHOSTOS)/$(go env GOHOSTARCH)
	[ -d "$out/work/$host" ] || PRECOMPILE=0 build_programs "${host%/*}" "${host#*/}" "$out/work/$host"
	mkdir -p "$texts"/{completion,monitoring,man/man1,man/man8,licenses/python}
	"$out/work/$host/windrow" completion bash >"$texts/completion/windrow.bash"
	"$out/work/$host/windrow" completion zsh >"$texts/completion/_windrow"
	"$out/work/$host/windrow" completion fish >"$texts/completion/windrow.fish"
	"$out/work/$host/windrow" man "$texts/man/man1" >/dev/null
	windrowd_page >"$texts/man/man8/windrowd.8"
	cp LICENSE CHANGELOG.md "$texts"
	cp packaging/monitoring/{alerts.yaml,dashboard.json} "$texts/monitoring"
	gzip -9n "$texts"/man/man?/* "$texts/CHANGELOG.md"
	cp runtime/language/python/licenses/* "$texts/licenses/python"
	cp LICENSE NOTICE "$texts/licenses"
	cp api/ui/dist/licenses.txt "$texts/licenses/web-ui.txt"
	cp runtime/language/javascript/LICENSE "$texts/licenses/quickjs.txt"
	cp runtime/language/javascript/platform/dist/licenses.txt "$texts/licenses/javascript.txt"
	cp "$(go env GOROOT)/LICENSE" "$texts/licenses/go.txt"
	local target programs=()
	for target in "${targets[@]}"; do
		programs+=("$out/work/$target/windrowd" "$out/work/$target/windrow")
	done
	go run ./packaging/sbom -version "$version" -o "$out/windrow_$number.sbom.cdx.json" -licenses "$texts/licenses" "${programs[@]}"
}

# pack NAME writes a folder of the work folder to an archive.
pack() {
	tar --create --format=ustar --sort=name --owner=0 --group=0 --numeric-owner --mode=u+rw,go+r,go-w \
		--mtime="@$SOURCE_DATE_EPOCH" -C "$out/work" "$1" | gzip -9n >"$out/$1.tar.gz"
}

# lgpl_source writes the source of the wheels of psycopg with Windrow's changes, as its license demands.
lgpl_source() {
	local name=windrow_${number}_lgpl-source wheel=runtime/source/wheel file package release
	mkdir -p "$out/work/$name"
	for file in packaging/wheelhouse/psycopg*.whl; do
		IFS=- read -r package release _ <<<"${file##*/}"
		packaging/download.sh "$out/work/$name" "$package==$release"
	done
	cp -r NOTICE $wheel/{README.md,recipes,scripts} "$out/work/$name"
	pack "$name"
}

# archive OS ARCH
archive() {
	local name=windrow_${number}_$1_$2
	mkdir -p "$out/work/$name"
	cp -r "$out/work/$1/$2"/* "$out/work/texts"/* packaging/wheelhouse "$out/work/$name"
	pack "$name"
}

# debian_package ARCH
debian_package() {
	make --silent bin/tools/nfpm >/dev/null
	ARCH=$1 PACKAGE_VERSION=$number PROGRAMS=$out/work/linux/$1 TEXTS=$out/work/texts \
		bin/tools/nfpm package --config packaging/debian/nfpm.yaml --packager deb --target "$out/windrow_${number}_$1.deb" >/dev/null
}

# compare builds in a fresh clone in another folder, without the build cache, and compares the
# checksums.
compare() {
	clone=$(mktemp -d) # not local: the trap runs after this function
	trap 'chmod -R u+w "$clone"; rm -rf "$clone"' EXIT
	git clone --quiet . "$clone/windrow"
	echo "building again in a fresh clone"
	(cd "$clone/windrow" && GOCACHE=${VERIFY_GOCACHE:-$clone/cache} make release VERSION="$version" TARGETS="${targets[*]}" >/dev/null)
	diff "$out/SHA256SUMS" "$clone/windrow/$out/SHA256SUMS" || { echo "the second build differs"; exit 1; }
	echo "the second build is identical"
}

number=$(package_version)
runtime/language/python/core/fetch.sh
runtime/language/javascript/platform/build.sh
rm -rf "$out"
mkdir -p "$out/work"
for target in "${targets[@]}"; do
	echo "building $version for $target"
	build_programs "${target%/*}" "${target#*/}" "$out/work/$target"
done
build_texts
lgpl_source
for target in "${targets[@]}"; do
	archive "${target%/*}" "${target#*/}"
	packaging/wheel.py "$number" "$target" "$out/work/$target" "$out/work/texts/licenses" "$out" >/dev/null
	[ "${target%/*}" != linux ] || debian_package "${target#*/}"
done
rm -rf "$out/work"
(cd "$out" && sha256sum -- * >../SHA256SUMS && mv ../SHA256SUMS .)
(cd "$out" && ls -sh1)
[ -z "$verify" ] || compare
