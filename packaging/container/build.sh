#!/usr/bin/env bash
# build.sh builds the container image windrow:latest from an archive in bin/release.
#
#   build.sh [ARCH]
#
# ENGINE is docker by default, and can be podman. IMAGE is the name of the image.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

arch=${1:-$(go env GOHOSTARCH)}
archives=(bin/release/windrow_*_linux_"$arch".tar.gz)
[ -f "${archives[0]}" ] || { echo "build.sh: run make release TARGETS=linux/$arch first" >&2; exit 1; }

context=$(mktemp -d)
trap 'rm -rf "$context"' EXIT
mkdir -p "$context"/{data,files/usr/bin,files/usr/share/{doc,windrow},files/etc/ssl/certs}
tar -xzf "${archives[0]}" -C "$context"
release=$(echo "$context"/windrow_*)
mv "$release"/{windrowd,windrow} "$context/files/usr/bin"
mv "$release/licenses" "$context/files/usr/share/doc/windrow"
mv "$release/wheelhouse" "$context/files/usr/share/windrow"
rm -r "$release"
go run ./packaging/container/roots >"$context/files/etc/ssl/certs/ca-certificates.crt"
"${ENGINE:-docker}" build --quiet --platform "linux/$arch" --file packaging/container/Dockerfile --tag "${IMAGE:-windrow:latest}" "$context"
