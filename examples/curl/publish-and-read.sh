#!/usr/bin/env bash
# Finds a healthy broker, publishes a record and reads the topic over HTTP. The brokers need http.api.enable=true.
set -euo pipefail
brokers=${1:?usage: publish-and-read.sh HOST:HTTP_PORT,... TOPIC} topic=${2:?missing TOPIC}

# Without --max-time, a call to a dead host waits forever.
healthy=
for broker in ${brokers//,/ }; do
  if curl -sS --fail --max-time 5 -o /dev/null "http://$broker/health/ready"; then healthy=$broker && break; fi
done
url=http://${healthy:?no broker of $brokers is healthy}/v1/topics/$topic/records

# With one record, any error fails the request.
curl -sS --fail-with-body --max-time 40 "$url" -H 'Content-Type: application/json' \
  -d '{"records": [{"key": "order-5", "value": "paid"}]}'

curl -sS --fail-with-body --max-time 40 "$url"
