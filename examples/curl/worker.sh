#!/usr/bin/env bash
# Prints the jobs of a work queue, until Ctrl-C. Needs jq, and brokers with http.api.enable=true.
set -euo pipefail
IFS=, read -ra brokers <<<"${1:?usage: worker.sh HOST:HTTP_PORT,... QUEUE [GROUP]}"
queue=${2:?missing QUEUE} path=v1/groups/${3:-$2}
# post CALL BODY: tries the brokers in turn, unless the error is not retriable. --max-time detects a dead host.
post() {
  until response=$(curl -sS --fail-with-body --max-time 15 "http://${brokers[0]}/$path/$1" -d "$2"); do
    [[ $? != 22 || -z $response || $response == *'"retriable":true'* ]] || { echo "$response" >&2; return 1; }
    brokers=("${brokers[@]:1}" "${brokers[0]}") && sleep 1
  done
}
while post receive '{"topics": ["'"$queue"'"], "wait_ms": 5000}'; do
  receipt=$(jq -r '.records[].receipt' <<<"$response")
  [ -n "$receipt" ] || continue
  # If the worker dies here, the lock expires and another worker gets the job.
  jq -r '.records[] | "\(.value) attempt \(.delivery_count)"' <<<"$response"
  post acknowledge '{"acknowledgements": [{"receipt": "'"$receipt"'"}]}' || echo "the job may run again" >&2
done
exit 1
