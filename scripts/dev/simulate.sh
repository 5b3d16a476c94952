#!/usr/bin/env bash
# Runs the production components in a deterministic simulation. Each seed determines the cluster, workload and faults. The
# replication invariants are checked after every event; at the end all faults are healed and the cluster must converge.
#
# Usage: simulate.sh [--seeds N] [--from S] [--minutes M] [--threads T] [--alone] [--upgrades]
#                    [--transactions | --queues | --kv | --jobs | --mirror | --remote | --settings | --schemas | --filters
#                     | --trash | --features N] [--mutant NAME]
#        simulate.sh --seeds 1 --from S --trace [--mutant NAME]
#
#   --seeds N    non-vacuous seeds required (default 240), run after the saved ones; at most 2N + 10 are tried
#   --from S     first seed (default 1); at the end of its million, a run continues at the start of that million
#   --minutes M  start no new seed after M minutes
#   --threads T  seeds to run in parallel (default: one per core)
#   --alone      skip the saved seeds (those that failed before in this checkout)
#   --upgrades   run only the seeds that start at a released feature level and raise it (one in four of every kind)
#   --transactions  skip the seeds without transactional producers
#   --queues     run the seeds with share groups, which are those from 1000000; --from S starts at 1000000 + S
#   --kv         the same for the key-value store, from 2000000
#   --jobs       the same for a queue with retention, purges and redrives, from 3000000
#   --mirror     the same for a mirror of another cluster, from 4000000
#   --remote     the same for tiered topics and checkpoints, from 5000000
#   --settings   the same for nodes whose server.properties differ, from 6000000
#   --schemas    the same for the schema registry, from 7000000
#   --filters    the same for share groups whose filters change, from 8000000
#   --trash      the same for deleted topics and the trash, from 9000000
#   --features N  run plain seeds, whatever S is, and then N of each family from --queues to --trash; a family gets more seeds
#                until each of its rarer paths has been reached
#   --trace      print every event of seed S
#   --mutant N   apply a known bug (see mutants.sh); failing seeds are not saved
#
# Prints activity counts across seeds (minimum, median, maximum), simulated hours and events per second, and for each failing
# seed the violation and how to reproduce it. Failing seeds are saved in target/simulation/corpus.txt.
# A run also fails if a feature of its seeds did nothing, or if a seed that it repeats gives another result.
# Environment: FLOTILLA_SIM_PATCH, a directory of classes that override the build's; JAVA_HOME.
set -euo pipefail
# shellcheck source=scripts/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"
# shellcheck source=scripts/dev/lib/simulator.sh
. "$FLOTILLA_SCRIPTS/dev/lib/simulator.sh"

mutant='' arguments=()
while [ $# -gt 0 ]; do
  case "$1" in
    -h | --help) usage_of "$0"; exit 0 ;;
    --mutant) mutant=${2:?--mutant needs a name; they are in testing/simulator/src/main/mutants}; shift 2 ;;
    *) arguments+=("$1"); shift ;;
  esac
done
require_java
require_build
prepare_simulator
corpus=$FLOTILLA_ROOT/target/simulation/corpus.txt
if [ -n "$mutant" ]; then
  FLOTILLA_SIM_PATCH=$FLOTILLA_ROOT/target/mutants/$mutant corpus=$FLOTILLA_ROOT/target/mutants/$mutant/corpus.txt
  rm -rf "$FLOTILLA_SIM_PATCH"
  "$FLOTILLA_SCRIPTS/dev/mutants.sh" --classes "$FLOTILLA_SIM_PATCH" "$mutant"
fi
classpath=$simulator_classpath
[ -z "${FLOTILLA_SIM_PATCH:-}" ] || classpath="$FLOTILLA_SIM_PATCH:$classpath"
# A seed needs little memory, and its garbage is young, so one collector thread is enough. It must not be the parallel collector:
# that changes Runtime.maxMemory() as it runs, which the nodes register, so that a seed would not repeat.
# It walks over all logs again and again, which is a third faster on huge pages.
# What nodes log is no news here: what counts is checked.
# shellcheck disable=SC2046  # a list of options
exec env FLOTILLA_LOG_LEVEL="${FLOTILLA_LOG_LEVEL:-OFF}" \
  "$(java_command)" -Xms1200m -Xmx1200m -XX:+UseSerialGC -XX:+UseTransparentHugePages \
  $(patience 20) \
  -cp "$classpath" \
  io.flotilla.chaos.Main simulate --corpus "$corpus" "${arguments[@]}"
