#!/usr/bin/env bash
# Builds a fresh clone, starts a cluster and streams a text file through it while a node is killed.
#
# Usage: quickstart.sh [FILE] [--kill leader|controller|both|none] [--producer kafka|flotilla] [--nodes N]
#                      [--dir DIR] [--base-port PORT]
#
#   FILE               text file (default: 50,000 lines of Flotilla's source code)
#   --kill WHAT        node to kill -9 midway: the partition leader (default), the active controller, the node that is
#                      both, or none
#   --producer CLIENT  Kafka's Java producer with zstd (default), or Flotilla's without compression
#   --nodes N          nodes to start if no cluster is running (default 3)
#   --dir DIR          cluster directory (default run/cluster)
#   --base-port PORT   client port of node 1 if no cluster is running (default 9092)
#
# Installs missing prerequisites (Debian, as root) or lists them, builds, starts the cluster, produces every line to a replicated
# topic, kills the node, reads the topic with Flotilla's consumer and with Kafka's, and compares. Fails if a record is lost,
# duplicated or reordered, if the leader epoch did not increase, or if less than 20% of the records were acknowledged after
# the kill. The cluster is left running.
set -euo pipefail
# shellcheck source=scripts/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
# shellcheck source=scripts/lib/hosts.sh
. "$FLOTILLA_SCRIPTS/lib/hosts.sh"

file='' kill=leader producer=kafka start_options=()
while [ $# -gt 0 ]; do
  case "$1" in
    --kill) kill=${2:?--kill needs leader, controller, both or none}; shift 2 ;;
    --producer) producer=${2:?--producer needs kafka or flotilla}; shift 2 ;;
    --nodes) start_options+=(--nodes "${2:?--nodes needs a number}"); shift 2 ;;
    --dir) FLOTILLA_CLUSTER=$(real_path "${2:?--dir needs a directory}"); shift 2 ;;
    --base-port) start_options+=(--base-port "${2:?--base-port needs a port}"); shift 2 ;;
    -h | --help) usage_of "$0"; exit 0 ;;
    -*) die "unknown option '$1'; see --help" ;;
    *) [ -z "$file" ] || die "one FILE only, not '$file' and '$1'"; file=$1; shift ;;
  esac
done
case $kill in leader | controller | both | none) ;; *) die "--kill $kill: must be leader, controller, both or none" ;; esac
case $producer in kafka | flotilla) ;; *) die "--producer $producer: must be kafka or flotilla" ;; esac
[ -z "$file" ] || [ -r "$file" ] || die "cannot read '$file'"

# find_text: writes the default text, and prints its path. It is long enough that several requests are in flight at the kill.
# awk reads to the end where head would leave the writer with a broken pipe.
find_text() {
  local text=$FLOTILLA_ROOT/run/quickstart.txt
  mkdir -p "$FLOTILLA_ROOT/run"
  find "$FLOTILLA_ROOT"/*/src/main -name '*.java' -exec cat {} + | awk 'NR <= 50000' >"$text" && printf '%s' "$text"
}

ensure_tools
"$FLOTILLA_SCRIPTS/build.sh"

"$FLOTILLA_SCRIPTS/start-cluster.sh" --dir "$FLOTILLA_CLUSTER" "${start_options[@]}" | sed '/^Try next/,$d'
open_hosts
inspect_hosts
endpoints=$(found_endpoints)

[ -n "$file" ] || file=$(find_text)

status=0
"$FLOTILLA_SCRIPTS/flotilla" carry-file --bootstrap-server "$endpoints" --file "$file" --kill "$kill" \
  --producer "$producer" --cluster-dir "$FLOTILLA_CLUSTER" || status=$?

if [ "$kill" != none ]; then
  say ""
  say "restarting the killed node"
  # It returns when every replica is back in sync.
  "$FLOTILLA_SCRIPTS/start-cluster.sh" --dir "$FLOTILLA_CLUSTER" | sed '/^Try next/,$d' || status=1
fi
[ $status = 0 ] || die "quickstart FAILED; the servers' logs are $FLOTILLA_CLUSTER/node-*/server.log"

say ""
if [ -n "$console" ]; then say "Web console: http://$console/"; fi
say "The cluster is up. Try next:"
say "  scripts/cluster-status.sh"
say "  scripts/flotilla topics --bootstrap-server ${endpoints%%,*} --describe"
say "  scripts/flotilla console-consumer --bootstrap-server ${endpoints%%,*} --topic TOPIC --from-beginning --max-messages 5"
say "  scripts/quickstart.sh FILE --kill both"
say "  scripts/stop-cluster.sh"
