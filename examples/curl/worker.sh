#!/usr/bin/env bash
# Prints the jobs of a work queue, until Ctrl-C. Needs jq, and a broker with http.api.enable=true.
set -euo pipefail
broker=${1:?usage: worker.sh HOST:HTTP_PORT QUEUE [GROUP]} queue=${2:?missing QUEUE}
url=http://$broker/v1/groups/${3:-$queue}

while response=$(curl -sS --fail-with-body "$url/receive" -d '{"topics": ["'"$queue"'"], "wait_ms": 20000}'); do
  receipt=$(jq -r '.records[].receipt' <<<"$response")
  [ -n "$receipt" ] || continue

  # If the worker dies here, the lock expires and another worker gets the job.
  jq -r '.records[] | "\(.value) attempt \(.delivery_count)"' <<<"$response"

  result=$(curl -sS --fail-with-body "$url/acknowledge" -d '{"acknowledgements": [{"receipt": "'"$receipt"'"}]}') ||
    echo "the job may run again: $result" >&2
done
echo "$response" >&2
exit 1
