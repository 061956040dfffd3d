#!/usr/bin/env bash
# Packs the verifier and the wallet of this checkout for npm, and prints the paths of the two files.
# The same sources give the same bytes with the same Node and npm.
#
#   cmd/packaging/npm.sh FOLDER [VERSION]
#
# VERSION is 0.0.0 by default, and may begin with a v as Go's do.
set -euo pipefail

out=${1:?usage: npm.sh FOLDER [VERSION]}
version=${2-0.0.0}
[[ $version =~ ^v?[0-9]+\.[0-9]+\.[0-9]+([-+][0-9A-Za-z.+-]+)?$ ]] || { echo "npm.sh: version $version: want one like 1.2.3" >&2; exit 2; }
mkdir -p "$out"
out=$(cd "$out" && pwd)
cd "$(dirname "$0")/../../aggregator/web"
[ -d node_modules ] || npm ci --include=dev --ignore-scripts --prefer-offline --no-audit --no-fund --loglevel=error >&2
npm run --silent packages -- "$out" "${version#v}"
