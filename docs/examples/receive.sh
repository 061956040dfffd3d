#!/usr/bin/env bash
# Waits over HTTP for a payment, and accepts it once its QC is verified locally: docs/tutorial-http.md
# explains it.
#
#   receive.sh URL NETWORK.toml PAYEE UNITS
#
# URL is an aggregator's, NETWORK.toml comes from a trusted source. The script waits for a new
# pathUSD payment of at least UNITS, the token's smallest units. `allegro` must be in the PATH.
# The script exits with 0 at CERTIFIED, which is enough for a coffee. For a car, wait until your
# own chain node reports the final block.
set -euo pipefail
usage() {
  printf '%s\n' 'usage: receive.sh URL NETWORK.toml PAYEE UNITS' "UNITS are the token's smallest units, in digits: 1000000 are 1.00 pathUSD" >&2
  exit 2
}
[ $# = 4 ] && [[ ${!#} =~ ^[1-9][0-9]*$ ]] || usage
url=$1 network=$2 payee=$3 units=$4
min_settle=$(sed -n 's/^min_settle_seconds = //p' "$network")
[[ $min_settle =~ ^[1-9][0-9]*$ ]] || { echo "$network has no min_settle_seconds: is it a network file?" >&2; exit 2; }
here=$(mktemp -d)
listener=
trap '[ -z "$listener" ] || kill "$listener" || true; rm -r "$here"' EXIT

# ask ARGUMENTS: sends one request, and retries while the aggregator is down or busy.
ask() { curl --silent --show-error --max-time 60 --retry 10 --retry-connrefused "$@"; }

# latest: the ids of the latest payments from and to the payee.
latest() { ask --fail "$url/api/v1/payments?limit=200&address=$payee" | jq -r '.payments[].tx_id'; }

# take ID: verifies the QC instead of trusting the aggregator. It also checks the payee, the
# amount, and that the chain has enough time left to settle the payment.
least_left=$((min_settle / 2))
take() {
  ! grep -qx "$1" <<<"$known" || return 0 # ignore updates of known payments
  [ "$(ask "$url/api/v1/payments/$1/qc" -o "$here/qc.json" -w '%{http_code}')" = 200 ] || return 0 # no QC yet: another event will follow
  allegro qc verify "$here/qc.json" --network "$network" -o json >"$here/verified.json"
  # Amounts may exceed jq's precision, so compare them as strings, by length first.
  if jq -e --arg id "$1" --arg payee "${payee,,}" --arg units "$units" --argjson until $(($(date +%s) + least_left)) '
    .tx_id == $id and (.view.payee | ascii_downcase) == $payee and .symbol == "pathUSD"
    and (.view.amount | [length, .]) >= ($units | [length, .]) and (.view.valid_before | tonumber) >= $until' "$here/verified.json" >/dev/null; then
    jq -r '"CERTIFIED \(.tx_id): \(.view.amount) units from \(.view.payer)"' "$here/verified.json"
    exit
  fi
  jq -r '"not taken: \(.tx_id), \(.view.amount) units of \(.view.asset), good until \(.view.valid_before)"' "$here/verified.json"
  known+=$'\n'$1
}

# take_latest: checks the latest payments, in case their events were missed.
take_latest() {
  local ids id
  ids=$(latest)
  for id in $ids; do take "$id"; done
}

known=$(latest)
echo "waiting for $units units at $payee"
event= last= # id of the last event, with which a reconnect misses nothing
while :; do
  # The stream sends a keep-alive every 15 s.
  exec {events}< <(exec curl --silent --no-buffer --speed-limit 1 --speed-time 40 -H "Last-Event-ID: $last" "$url/api/v1/events?types=payment&address=$payee")
  listener=$!
  while read -r -u "$events" field value; do
    case $field in
      id:)
        # The first stream starts at the newest event, so read earlier payments from the list.
        [ -n "$last" ] || take_latest
        last=$value ;;
      event:) event=$value ;;
      data:)
        # A reset means that events were lost, so read the list again.
        if [ "$event" = reset ]; then take_latest; else id=$(jq -r .tx_id <<<"$value") && take "$id"; fi ;;
    esac
  done
  exec {events}<&-
  listener=
  sleep 1
done
