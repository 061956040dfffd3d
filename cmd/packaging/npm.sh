#!/usr/bin/env bash
# Packs the verifier and the wallet of this checkout for npm, and prints the paths of the two files.
# The output is reproducible with the same versions of Node and npm.
#
#   cmd/packaging/npm.sh FOLDER [VERSION]
#
# VERSION defaults to 0.0.0 and may start with v, like a Go version.
set -euo pipefail

out=${1:?usage: npm.sh FOLDER [VERSION]}
version=${2-0.0.0}
[[ $version =~ ^v?[0-9]+\.[0-9]+\.[0-9]+([-+][0-9A-Za-z.+-]+)?$ ]] || { echo "npm.sh: $version is not a version such as 1.2.3" >&2; exit 2; }
mkdir -p "$out"
out=$(cd "$out" && pwd)
cd "$(dirname "$0")/../../aggregator/web"
[ -d node_modules ] || npm ci --include=dev --ignore-scripts --prefer-offline --no-audit --no-fund --loglevel=error >&2
npm run --silent packages -- "$out" "${version#v}"
