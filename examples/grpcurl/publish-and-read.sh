#!/usr/bin/env bash
# Finds a healthy broker, publishes a record and reads the topic. The schema comes from server reflection.
set -euo pipefail
brokers=${1:?usage: publish-and-read.sh BROKERS TOPIC} topic=${2:?missing TOPIC}

healthy=
for broker in ${brokers//,/ }; do
  if grpcurl -plaintext -max-time 5 "$broker" grpc.health.v1.Health/Check | grep '"SERVING"'; then
    healthy=$broker && break
  fi
done
# Without keepalive, a call to a host that dies waits forever.
call() { grpcurl -plaintext -keepalive-time 10 -d @ "${healthy:?no broker of $brokers is healthy}" "$1"; }

# In protobuf's JSON, bytes are base64. With one record, any error fails the call.
call flotilla.v1.StreamService/Publish <<JSON
{"topic": "$topic", "records": [{"key": "$(printf order-4 | base64)", "value": "$(printf paid | base64)"}]}
JSON

call flotilla.v1.StreamService/Read <<JSON
{"topic": "$topic", "stop_at_end": true}
JSON
