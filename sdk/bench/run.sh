#!/usr/bin/env bash
# Compares the Python and Node libraries with Kafka's clients, on a Flotilla node of its own.
# Needs scripts/build.sh and scripts/dev/check-examples.sh.
#
# Usage: run.sh [RECORDS [BYTES [ROUNDS]]]   (default: 300000 records of 100 bytes, 3 rounds; the first warms the node up)
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
records=${1:-300000} bytes=${2:-100} rounds=${3:-3} port=28092 folder=$(mktemp -d)
trap 'scripts/stop-cluster.sh --kill --dir "$folder/cluster" >/dev/null; rm -rf "$folder"' EXIT
scripts/start-cluster.sh --nodes 1 --dir "$folder/cluster" --base-port $port >/dev/null
export PYTHONPATH=sdk/python NODE_PATH=examples/node/node_modules

# measure INTERPRETER PROGRAM CLIENT
measure() {
  scripts/flotilla topics --bootstrap-server 127.0.0.1:$port --create --topic "$3-$round" --partitions 3 >/dev/null
  "$1" "sdk/bench/$2" "$3" 127.0.0.1:$port "$3-$round" "$records" "$bytes"
}

for ((round = 1; round <= rounds; round++)); do
  echo "round $round"
  measure target/python-grpcio/bin/python rates.py flotilla-python
  measure target/python-grpcio/bin/python rates.py kafka-python
  measure target/python-confluent-kafka/bin/python rates.py confluent-kafka
  measure node rates.cjs flotilla-node
  measure node rates.cjs kafkajs
done
