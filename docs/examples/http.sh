#!/usr/bin/env bash
# Makes, tracks and verifies a payment over HTTP: docs/tutorial-http.md explains it.
#
#   http.sh URL NETWORK.toml KEYFILE PAYER PAYEE UNITS [NAME]
#
# URL is an aggregator's, NETWORK.toml comes from a trusted source, KEYFILE holds the private
# key of PAYER as 64 hex digits, UNITS are the token's smallest units. `sign` is
# docs/examples/sign and `allegro` the program, both in the PATH. NAME is an unguessable idempotency
# key: running the script again with the same NAME, after a crash for example, does not pay twice.
# The script exits with 0 once the QC is verified locally and the payment is final.
set -euo pipefail
usage() {
  printf '%s\n' 'usage: http.sh URL NETWORK.toml KEYFILE PAYER PAYEE UNITS [NAME]' "UNITS are the token's smallest units, in digits: 1000000 are 1.00 pathUSD" >&2
  exit 2
}
[ $# = 6 ] || [ $# = 7 ] && [[ $6 =~ ^[1-9][0-9]*$ ]] || usage
url=$1 network=$2 key=$3 payer=$4 payee=$5 units=$6
named=(${7:+-H "Idempotency-Key: \"$7\""})
here=$(mktemp -d)
listener=
trap '[ -z "$listener" ] || kill "$listener" || true; rm -r "$here"' EXIT

# ask ARGUMENTS: sends one request and prints the response body, even for an error. The caller
# checks the status.
ask() { curl --silent --show-error --max-time 60 "$@"; }

# Check that the aggregator reaches a quorum before signing anything.
ask --fail --output /dev/null "$url/readyz"

# 1. The aggregator plans the payment. This reserves no funds. The same NAME returns the same payment.
ask --fail-with-body "$url/api/v1/payments/prepare" -H 'Content-Type: application/json' "${named[@]}" \
  -d "{\"from\":\"$payer\",\"to\":\"$payee\",\"amount\":\"$units\",\"asset\":\"pathUSD\",\"parents\":\"auto\"}" -o "$here/plan.json" ||
  { cat "$here/plan.json" >&2; exit 1; }

# 2. The wallet checks the plan and signs it. Keep the body: after a timeout, resend the
#    same bytes and never sign a second payment.
sign -network "$network" -key "$key" -to "$payee" -amount "$units" <"$here/plan.json" >"$here/submit.json"
id=$(jq -r .tx_id "$here/plan.json")

# 3. Subscribe before submitting, so that no event is missed. After a disconnect, pass the last
#    event id as ?since=ID to receive the missed events.
exec {events}< <(exec curl --silent --no-buffer "$url/api/v1/events?types=payment&address=$payee")
listener=$!

# 4. Submit, and wait for the QC. After a retryable error, resend the same bytes.
for attempt in 1 2 3 4 5; do
  status=$(ask "$url/api/v1/submit-raw-tx?wait=certified&timeout_ms=5000" -H 'Content-Type: application/json' \
    -d @"$here/submit.json" -o "$here/answer.json" -w '%{http_code}')
  case $status in
    200) [ "$(jq .qc_formed "$here/answer.json")" = false ] || break ;; # not yet: a validator may be down
    402 | 429 | 503) sleep 1 ;;                                         # may succeed later
    409) [[ $(jq -r .code "$here/answer.json") =~ ^(NONCE_SEQ_TOO_HIGH|MISSING_PARENT_QC)$ ]] || { cat "$here/answer.json" >&2; exit 1; }
         sleep 1 ;;
    *) cat "$here/answer.json" >&2; exit 1 ;;
  esac
  echo "attempt $attempt: $status $(jq -c '{code, qc_formed}' "$here/answer.json")"
done
jq -c '{stage, cert_count, weight, threshold}' "$here/answer.json"

# 5. Trust the QC, not the response: verify its bytes against your own network file.
ask --fail "$url/api/v1/payments/$id/qc" -o "$here/qc.json"
allegro qc verify "$here/qc.json" --network "$network"

# 6. Track the payment until it is final or fails.
stage=$(jq -r .stage "$here/answer.json")
while [ "$stage" != FINALIZED ] && read -r -t 60 -u "$events" field value; do
  [ "$field" = data: ] && [ "$(jq -r .tx_id <<<"$value")" = "$id" ] || continue
  stage=$(jq -r .stage <<<"$value")
  case $stage in
    REJECTED | EXPIRED | FAILED | CONFLICTED) break ;;
  esac
done
ask "$url/api/v1/tx/$id/status" | jq -c '{stage, tempo_tx_hash}'
[ "$stage" = FINALIZED ]
