#!/usr/bin/env bash
# Stops the testnet in the directory net. Its chain and home directories remain, and up.sh reuses them.
set -euo pipefail
cd "$(dirname "$0")/.."
bin/allegro testnet down
