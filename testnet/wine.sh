#!/usr/bin/env bash
# Tests the Windows client and library under Wine, against a testnet of Linux processes.
# docs/windows.md describes the limits of this test. It needs the Debian packages wine, wine64 and jq, and for
# Wine 8 gcc-mingw-w64-x86-64. ALLEGRO is the path of a Linux binary; if it is unset, one is built.
set -euo pipefail
cd "$(dirname "$0")/.."
for tool in wine wineserver jq; do
  command -v $tool >/dev/null || { echo "wine.sh: $tool is missing: install the Debian packages wine, wine64 and jq" >&2; exit 1; }
done
work=$(mktemp -d)
linux=$(realpath "${ALLEGRO:-$work/allegro}")
unset "${!ALLEGRO@}" # never use the user's own home directory or testnet
export WINEPREFIX=$work/wine WINEDEBUG=-all WINEDLLOVERRIDES='mscoree,mshtml,winemenubuilder.exe=' LC_ALL=C.UTF-8
end() {
  local code=$?
  wineserver -k || true # stops this prefix's server, if it is running
  [ ! -e "$work/net" ] || "$linux" testnet --dir "$work/net" down >/dev/null
  if [ $code = 0 ]; then rm -rf "$work"; else echo "FAILED: the logs are in $work" >&2; fi
}
trap end EXIT

step() { echo "=== $*"; }
for_windows() { CGO_ENABLED=0 GOOS=windows GOARCH=amd64 go "$1" -trimpath -ldflags='-s -w' "${@:2}"; }
win() { wine "$@" </dev/null 2> >(cat >&2) | cat; } # Go cannot write to every kind of file that Wine passes to it
allegro() { win allegro.exe "$@"; }
alice() { "$linux" testnet exec alice -- "$@"; }
refused() { # refused CODE TEXT ARGUMENT...
  local output code=0
  output=$(allegro "${@:3}" 2>&1) || code=$?
  echo "$output"
  [[ $code = "$1" && $output = *"$2"* ]] || { echo "exit code $code: want $1 and \"$2\"" >&2; return 1; }
}
eventually() {
  local deadline=$((SECONDS + 180))
  until "$@" >last.log 2>&1; do
    [ $SECONDS -lt $deadline ] || { cat last.log; return 1; }
    sleep 1
  done
}
start() {
  wine allegro.exe client run </dev/null > >(cat >>client.log) 2>&1 &
  peer=$!
  eventually allegro wait --for quorum
}

step "build"
[ "$(dirname "$linux")" != "$(realpath "$work")" ] || go build -o "$linux" ./cmd/allegro
for_windows build -o "$work/" ./cmd/allegro ./docs/examples/wallet
for_windows test -vet=off -c -o "$work/private.exe" ./internal/private
for_windows test -vet=off -c -o "$work/command.exe" client/webhook/command_windows_test.go
cd "$work"

step "Wine"
mkdir "$WINEPREFIX"
wineserver -p
wine wineboot --init >wine.log 2>&1
random=$WINEPREFIX/drive_c/windows/system32/bcryptprimitives.dll # Go takes random bytes from it
[ -e "$random" ] || x86_64-w64-mingw32-gcc -shared -o "$random" -x c - -ladvapi32 <<'C'
#include <windows.h>
#include <ntsecapi.h>
__declspec(dllexport) BOOL WINAPI ProcessPrng(PBYTE data, SIZE_T size) { return RtlGenRandom(data, size); }
C

step "access control lists and jobs"
win private.exe -test.v -test.timeout 3m
win command.exe -test.v -test.timeout 3m

step "commands that require Unix"
for words in "testnet up" bench "demo --processes" "demo --chain anvil" "devchain --tempo tempo"; do
  # shellcheck disable=SC2086 # split into words
  refused 2 "requires Unix" $words
done

step "init, in the default home"
"$linux" testnet init --clients alice --aggregators 0 --block-time 1s >/dev/null
chain=$("$linux" testnet up -o json | jq -er '.processes[] | select(.role == "chain").address')
allegro init --role client --network net/network.toml --chain "$chain" --listen /ip4/127.0.0.1/tcp/0 --light-kdf
home=$(echo "$WINEPREFIX"/drive_c/users/*/AppData/Local/allegro/default)
printf '@echo %%ALLEGRO_TX_ID%% >>orders.txt\r\n' >order.cmd
allegro config set delivery.command '.\order.cmd'

step "a key that others can read"
chmod o+r "$home/keys/p2p.key"
refused 2 "is open to Everyone" config validate
chmod o-r "$home/keys/p2p.key"

step "run"
start
refused 9 "is in use" client run

step "be paid"
uri=$(allegro request --amount 3 --note INV-1 -o json | jq -er .uri)
alice pay "$uri" --wait finalized --timeout 3m -o json >received.json
received=$(jq -er .tx_id received.json)
payer=$(jq -er .from received.json)
eventually grep "$received" orders.txt

step "pay"
paid=$(allegro pay --to "$payer" --amount 1 --timeout 3m -o json | jq -er .tx_id)

step "kill and start again"
kill -KILL $peer
wait $peer || true
start
allegro orders export | grep "$received"
allegro qc get "$paid" --out qc.json
allegro qc verify --network net/network.toml qc.json
{ allegro doctor || true; } | tee doctor.log # its verdict depends on this machine
grep -q "accessible only to their owner" doctor.log

step "Ctrl-C"
kill -INT $peer
wait $peer
[ ! -e "$home/run/api.json" ]

step "a program that uses the library, and a command that starts the peer"
win wallet.exe "C:${home#*/drive_c}" pay "$payer" 0.5 INV-2
allegro balance | grep -F 1.50
echo PASS
