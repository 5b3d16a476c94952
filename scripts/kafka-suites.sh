#!/usr/bin/env bash
# Runs Kafka's own tests against Flotilla, and prints the results by area. It needs scripts/build.sh, Linux, and root or user namespaces.
# It fails if a case fails that testing/kafka-suites/expected-failures.txt does not list, or if a listed one passes.
#
# Usage: kafka-suites.sh [OPTION...]
#
#   --only REGEX     the cases whose CLASS.METHOD contains a match; by default all, which take up to two hours
#   --workers N      how many cases run at once, from 1 to 16 (default: the number of cores)
#   --results FILE   keep the results there, and repeat only the cases that lack their listed result.
#                    The nodes' logs are beside it
#   --kafka          run against Kafka's own servers, to check a doubtful case
#   --build          only download the jars and build the harness, with the static checks
set -euo pipefail
# shellcheck source=scripts/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

module=$FLOTILLA_ROOT/testing/kafka-suites
target=$module/target
only='' workers=$(core_count) results='' kafka=false run=true profiles=kafka-suites
while [ $# -gt 0 ]; do
  case $1 in
    --only | --workers | --results) [ $# -gt 1 ] || die "$1 needs a value" ;;
  esac
  case $1 in
    --only) only=$2 && shift ;;
    --workers) workers=$2 && shift ;;
    --results) results=$(real_path "$2") && shift ;;
    --kafka) kafka=true ;;
    --build) run=false profiles+=,checks ;;
    -h | --help) usage_of "$0" && exit ;;
    *) die "unknown option '$1'; see --help" ;;
  esac
  shift
done
[[ $workers =~ ^([1-9]|1[0-6])$ ]] || die "--workers is '$workers'; use 1 to 16"
java=("$(java_command)" -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp "$target/classes:$target/lib/*")

rm -rf "${target:?}"/{lib,older,patched}
(cd "$FLOTILLA_ROOT" && ./mvnw -B -ntp -Dstyle.color=never -P"$profiles" -pl testing/kafka-suites spotless:check compile)
"${java[@]}" io.flotilla.kafkasuites.Discovery "$target"
$run || exit 0

require_build
if [ -z "$results" ]; then
  results=$target/results.tsv
  rm -f "$results"*
fi
# In memory if there is room, since the cases mostly wait for fsync otherwise.
memory=$(df -Pk /dev/shm 2>/dev/null | awk 'NR == 2 && $4 > 4e6 { print "/dev/shm" }')
scratch=$(mktemp -d "${memory:-${TMPDIR:-/tmp}}/kafka-suites.XXXXXX")
trap 'rm -rf "$scratch"' EXIT
# Some cases name outside addresses, so all run in a network namespace that has only loopback.
namespace=(unshare --net)
[ "$(id -u)" = 0 ] || namespace+=(--map-root-user)
AWS_EC2_METADATA_DISABLED=true "${namespace[@]}" sh -c 'ip link set lo up && exec "$@"' - "${java[@]}" -Dmodule="$module" \
  -Dlib="$FLOTILLA_LIB" -Dscratch="$scratch" -Dresults="$results" -Donly="$only" -Dworkers="$workers" -Dkafka="$kafka" \
  io.flotilla.kafkasuites.Suites
