#!/usr/bin/env bash
# Runs the README's first command and the console tools in a temporary directory.
# The PATH has BusyBox's tools in place of GNU's, without those that macOS lacks.
#
# Usage: check-quickstart.sh
set -euo pipefail
# shellcheck source=scripts/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

no_options "$@"

cd "$FLOTILLA_ROOT"
ensure_tools
major=$(java_major)

folder=$(mktemp -d)
trap 'scripts/stop-cluster.sh --dir "$folder/cluster" --kill >/dev/null; rm -rf "$folder"' EXIT
say "JDK $major: $JAVA_HOME"
if busybox=$(command -v busybox); then
  mkdir "$folder/bin"
  for tool in $("$busybox" --list | grep -vxE 'flock|realpath|setsid|sha256sum|stat|timeout'); do ln -s "$busybox" "$folder/bin/$tool"; done
  ln -s "$JAVA_HOME/bin/java" "$BASH" "$folder/bin"
  for tool in curl mvn; do
    if found=$(command -v "$tool"); then ln -s "$found" "$folder/bin"; fi
  done
  portable() { PATH=$folder/bin "$@"; }
else
  [ -z "${CI:-}" ] || die "the quickstart cannot be checked: busybox is missing"
  say "left out: the quickstart with BusyBox's tools, which are not installed"
  portable() { "$@"; }
fi
portable scripts/quickstart.sh --dir "$folder/cluster" --base-port 19192

for node in "$folder"/cluster/node-*; do
  stored=$(scripts/flotilla dump-log --output json "$node"/data/quickstart-*/*.log |
    sed -n 's/.*"codec":"\([a-z0-9]*\)".*"encoding":"\([a-z]*\)".*/\1 \2/p' | sort -u)
  [ "$stored" = "zstd kafka" ] || die "expected only zstd batches in Kafka's encoding in $node, but found: $stored"
done
say "every replica holds the producer's zstd batches in Kafka's encoding"

at=(--bootstrap-server 127.0.0.1:19192 --topic smoke)
portable scripts/flotilla topics "${at[@]}" --create
echo "carried on JDK $major" | scripts/flotilla console-producer "${at[@]}"
scripts/flotilla console-consumer "${at[@]}" --from-beginning --max-messages 1 --timeout-ms 60000 | grep -F "carried on JDK $major"
portable scripts/stop-cluster.sh --dir "$folder/cluster" --kill | grep -F 'stopped 3 of 3 nodes'
