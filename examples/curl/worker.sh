#!/usr/bin/env bash
# Prints the jobs of a work queue, until Ctrl-C. Needs jq, and a broker with http.api.enable=true.
set -euo pipefail
broker=${1:?usage: worker.sh HOST:HTTP_PORT QUEUE [GROUP]} queue=${2:?missing QUEUE}
url=http://$broker/v1/groups/${3:-$queue}
# post CALL BODY: retries until the broker responds, or its error is not retriable.
post() {
  until response=$(curl -sS --fail-with-body --max-time 60 "$url/$1" -d "$2"); do
    [[ -z $response || $response == *'"retriable":true'* ]] || { echo "$response" >&2; return 1; }
    sleep 1
  done
}
while post receive '{"topics": ["'"$queue"'"], "wait_ms": 20000}'; do
  receipt=$(jq -r '.records[].receipt' <<<"$response")
  [ -n "$receipt" ] || continue
  # If the worker dies here, the lock expires and another worker gets the job.
  jq -r '.records[] | "\(.value) attempt \(.delivery_count)"' <<<"$response"
  post acknowledge '{"acknowledgements": [{"receipt": "'"$receipt"'"}]}' || echo "the job may run again" >&2
done
exit 1
