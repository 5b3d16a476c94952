#!/usr/bin/env bash
# Mutation testing with PIT: makes small changes to the compiled code, one at a time, and lists those that no unit test notices.
#
# Usage: pitest.sh [CLASSES [TESTS]]
#
#   CLASSES  a package, or a class, below io.flotilla, such as broker.coordinator.kv.core. Separate several with commas.
#            Default: all the code that decides about data, which takes over an hour on two cores
#   TESTS    the packages or classes of the tests, in the same module (default: CLASSES)
#
# Tests that are tagged "system" or "slow" do not run. Prints each surviving mutant and the share of killed ones. The report with
# the source lines is target/pitest/CLASSES/index.html. Survivors do not change the exit code, since some change no behaviour.
set -euo pipefail
# shellcheck source=scripts/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

storage=broker.storage
# The arguments of each run when there are none.
decisions=(
  "broker.replication.isr,$storage.truncation"
  "$storage.Truncation,$storage.RetentionPolicy,$storage.ShareRetention,$storage.FinishedOffsets
    $storage.PartitionLogTest,$storage.FailedTruncationTest,$storage.Truncation,$storage.RetentionPolicy,$storage.ShareRetention,$storage.FinishedOffsets,$storage.cleaner.ShareRetentionTest"
  "$storage.trash $storage.trash,$storage.directory.DirectoryTrashTest"
  broker.coordinator.{group,share}.core
  "broker.coordinator.transaction.core broker.coordinator.transaction"
  "broker.coordinator.kv.core broker.coordinator.kv"
  "broker.coordinator.schema.core broker.coordinator.schema"
  "broker.coordinator.manifest.core broker.coordinator.manifest"
  broker.request.security.Authorizer
  model.filter
  model.security
  quorum.command
)

# PIT's patterns for a list of packages and classes. A class's pattern also matches its nested classes and its test.
patterns() { say "io.flotilla.${1//,/*,io.flotilla.}*"; }

# mutate CLASSES [TESTS]
mutate() {
  local module report=$FLOTILLA_ROOT/target/pitest/${1%%,*}
  module=$(find ./*/src/main/java -path "*/io/flotilla/$(tr . / <<<"${1%%,*}")*" | cut -d/ -f2 | sed -n 1p)
  [ -n "$module" ] || die "there is no package or class io.flotilla.${1%%,*}"
  rm -rf "$report"
  mkdir -p "$report"
  ./mvnw -B -ntp -pl "$module" -am test-compile org.pitest:pitest-maven:mutationCoverage -DreportsDirectory="$report" \
    -DtargetClasses="$(patterns "$1")" -DtargetTests="$(patterns "${2:-$1}")" >"$report/maven.log" 2>&1 ||
    { tail -n 30 "$report/maven.log" && die "PIT failed; see $report/maven.log"; }
  [ -s "$report/mutations.csv" ] || die "PIT found nothing to mutate in $1; see $report/maven.log"
  # The columns: file, class, mutator, method, line, result.
  awk -F, -v classes="$1" '
    $6 == "SURVIVED" || $6 == "NO_COVERAGE" { sub(/.*\./, "", $3); print $1 ":" $5, $4, $3, $6; survivors++ }
    END { printf "%s: %d of %d mutants killed (%.1f %%)\n", classes, NR - survivors, NR, 100 * (NR - survivors) / NR }
  ' "$report/mutations.csv"
}

case "${1:-}" in
  -h | --help) usage_of "$0"; exit 0 ;;
  -*) die "unknown option '$1'; see --help" ;;
esac
[ $# -le 2 ] || die "expected at most two arguments, but got $#; separate packages with commas"
require_java
cd "$FLOTILLA_ROOT"
if [ $# -gt 0 ]; then
  mutate "$@"
else
  # shellcheck disable=SC2086  # one or two arguments
  for arguments in "${decisions[@]}"; do mutate $arguments; done
fi
