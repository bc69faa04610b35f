#!/usr/bin/env bash
# Fetches Python's interpreter, whose version and checksum package-lock.json has, and packs it into dist/. The programs embed
# that folder. It does nothing if dist/ is up to date.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"
sum=$(cat package-lock.json pack.mjs pack.py "$(go env GOROOT)/lib/time/zoneinfo.zip" | cksum)
[ -f dist/.sources ] && [ "$(<dist/.sources)" = "$sum" ] && exit
echo "fetching Python's interpreter, once"
../../../../tools/npm-ci.sh .
node pack.mjs
echo "$sum" >dist/.sources
