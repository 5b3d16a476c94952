#!/usr/bin/env bash
# Runs the README's first command and the console tools on the newest installed JDK, in a temporary directory.
#
# Usage: check-quickstart.sh
set -euo pipefail
# shellcheck source=scripts/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

no_options "$@"

cd "$FLOTILLA_ROOT"
ensure_tools
build_major=$(java_major)
for jdk in /usr/lib/jvm/*; do
  if [ -x "$jdk/bin/javac" ] && [ "$(JAVA_HOME=$jdk java_major)" -gt "$(java_major)" ]; then JAVA_HOME=$jdk; fi
done
major=$(java_major)
[ "$major" -gt "$build_major" ] || say "left out: a JDK newer than $major, because none is installed"

folder=$(mktemp -d)
trap 'scripts/stop-cluster.sh --dir "$folder/cluster" --kill; rm -rf "$folder"' EXIT
say "JDK $major: $JAVA_HOME"
scripts/quickstart.sh --dir "$folder/cluster" --base-port 19192

for node in "$folder"/cluster/node-*; do
  stored=$(scripts/flotilla dump-log --output json "$node"/data/quickstart-*/*.log |
    sed -n 's/.*"codec":"\([a-z0-9]*\)".*"encoding":"\([a-z]*\)".*/\1 \2/p' | sort -u)
  [ "$stored" = "zstd kafka" ] || die "expected only zstd batches in Kafka's encoding in $node, but found: $stored"
done
say "every replica holds the producer's zstd batches in Kafka's encoding"

at=(--bootstrap-server 127.0.0.1:19192 --topic smoke)
scripts/flotilla topics "${at[@]}" --create
echo "carried on JDK $major" | scripts/flotilla console-producer "${at[@]}"
scripts/flotilla console-consumer "${at[@]}" --from-beginning --max-messages 1 --timeout-ms 60000 | grep -F "carried on JDK $major"
