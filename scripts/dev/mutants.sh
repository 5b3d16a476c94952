#!/usr/bin/env bash
# Checks that each mutant (a known bug) is caught: by an assertion or an Invariant in the test that it names, or else by an invariant
# of the simulator. The test or seed must pass without the mutant. Another exception, a logged error or a timeout is no catch.
#
# Usage: mutants.sh [NAME...] [--simulate] [--seeds N] [--from S] [--threads T] [--minutes M [--least L]]
#
#   NAME...      mutants to run (default: all of testing/simulator/src/main/mutants)
#   --simulate   use the simulator also for the mutants that name a test; some need hundreds of seeds
#   --seeds N    a mutant not caught within N seeds has escaped (default 240); implies --simulate
#   --from S     first seed (default 1); implies --simulate
#   --threads T  mutants to run in parallel (default: one per processor)
#   --minutes M  start no test or seed after M minutes; some mutants may stay undecided, but --least (15) must be caught
#
# Prints for each mutant its seconds, the rule that it violates, and the test, or the invariant and seed, that caught it.
# Exits with 1 if a mutant escaped or too few were caught in time. To trace one: simulate.sh --mutant NAME --seeds 1 --from S --trace
set -euo pipefail
# shellcheck source=scripts/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"
# shellcheck source=scripts/dev/lib/simulator.sh
. "$FLOTILLA_SCRIPTS/dev/lib/simulator.sh"

case "${1:-}" in
  -h | --help) usage_of "$0"; exit 0 ;;
esac
require_build
test_lib=$FLOTILLA_ROOT/testing/simulator/target/flotilla/lib
prepare_simulator
# shellcheck disable=SC2046  # a list of options
exec env FLOTILLA_LOG_LEVEL="${FLOTILLA_LOG_LEVEL:-OFF}" \
  "$(java_command)" -Xms1500m -Xmx1500m -XX:ReservedCodeCacheSize=768m -XX:+UseSerialGC \
  -XX:+UseTransparentHugePages -XX:+EnableDynamicAgentLoading -Djdk.attach.allowAttachSelf=true \
  $(patience 20) \
  -cp "$simulator_classpath:$test_lib/*" \
  io.flotilla.chaos.Main mutants --sources "$FLOTILLA_ROOT" "$@"
