#!/usr/bin/env bash
# Bundles the libraries of JavaScript tasks into dist/, which the programs embed, unless dist/ is up to date.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"
sum=$(find bundle.js patches.js package-lock.json recorded src -type f -print0 | LC_ALL=C sort -z | xargs -0 cksum | cksum)
[ -f dist/.sources ] && [ "$(<dist/.sources)" = "$sum" ] && exit 0
echo "bundling the libraries of JavaScript tasks"
../../../../tools/npm-ci.sh .
node bundle.js
echo "$sum" >dist/.sources
