# Divides the long suites into shares, of which CI runs one; sourced, never run.
# shellcheck shell=bash

SHARES=12

# Every share has these.
fixed_classes='AuthorizationRulesTest|MixedEncodingsTest|ReleasedDataTest|ScenarioChaosTest' fixed_scenarios='kill-leader|power-loss'

# The share that CI runs, from 1. It is checked in, so that a share that failed runs again until it passes.
current_share() { tr -d '[:space:]' <"$FLOTILLA_ROOT/.ci/share"; }

# The slow, process and container test classes, as paths below src/test/java.
long_classes() {
  grep -rlE '^@Tag\("(slow|process|chaos)"\)' "$FLOTILLA_ROOT"/{.,testing}/*/src/test/java |
    sed 's#.*/src/test/java/##' | LC_ALL=C sort
}

# Read from the source, because the selection is needed before the build. SharesTest compares it with the enum.
all_scenarios() {
  sed -nE 's/^    ([A-Z][A-Z0-9_]+)\(.*/\1/p' "$FLOTILLA_ROOT/chaos-tests/src/main/java/io/flotilla/chaos/scenario/Scenario.java" |
    LC_ALL=C tr 'A-Z_' 'a-z-'
}

all_mutants() {
  find "$FLOTILLA_ROOT/testing/simulator/src/main/mutants" -name '*.mutant' -printf '%f\n' | sed 's/\.mutant$//' | LC_ALL=C sort
}

# take SHARE [FIXED]: of the lines of standard input, those that match FIXED and every SHARES-th of the others.
take() {
  awk -v share="$1" -v shares="$SHARES" -v fixed="(^|/)(${2:-/})([.]java)?$" '$0 ~ fixed || others++ % shares == share - 1'
}

# list_share SHARE: a line "KIND NAME" for everything in the share.
list_share() {
  long_classes | take "$1" "$fixed_classes" | sed 's/^/class /'
  all_scenarios | take "$1" "$fixed_scenarios" | sed 's/^/scenario /'
  all_mutants | take "$1" | sed 's/^/mutant /'
  # The last shares have the fewest classes, scenarios and mutants.
  printf '%s\n' packages console | take $((SHARES + 1 - $1)) | sed 's/^/check /'
}
