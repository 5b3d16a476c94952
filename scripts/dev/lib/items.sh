# The items of test.sh --ci and --all: which of them run, and which passed. It reads the options that test.sh has parsed.
# An item is "class NAME" for a long test class, "scenario NAME" for a chaos scenario, or "step NAME".
# shellcheck shell=bash disable=SC2154

ci_scenarios=(kill-leader kill-controller power-loss random-mix)
long_steps=('more seeds' 'simulated mutants' 'mutants with a test' 'web console' packages)

# classes_tagged REGEX: as items, without the prefix io.flotilla.
classes_tagged() {
  grep -rlE "^@Tag\(\"($1)\"\)" {.,testing}/*/src/test/java | sed 's#.*/io/flotilla/#class #; s#\.java$##; s#/#.#g' | sort
}

ci_items() {
  classes_tagged ci
  printf 'scenario %s\n' "${ci_scenarios[@]}"
}

long_classes() { classes_tagged 'slow|process|chaos' | grep -vxFf <(ci_items); }

# It needs the build, which names the scenarios.
long_items() {
  long_classes
  scripts/flotilla chaos list | awk '{ print "scenario", $1 }' | grep -vxFf <(ci_items)
  printf 'step %s\n' "${long_steps[@]}"
}

# The items that --results leaves out. Its file has lines "COMMIT ITEM".
passed_before() {
  [ ! -f "$results" ] || cut -d' ' -f2- "$results" | grep -vxFf <(ci_items) || true
}

selected_items() {
  $long || ci_items
  if $all; then long_items | grep -vxFf <(passed_before) || true; fi
}

# Prints "SECONDS ITEM" for all that passed in this run. A class did not if any of its tests was skipped.
passed_items() {
  reports | awk '$3 > 0 && $4 + $5 + $6 == 0 { sub(/^io[.]flotilla[.]/, ""); print $2, "class", $1 }'
  sed -nE 's/^took +([0-9]+) s: (scenario [a-z0-9-]+)$/\1 \2/p' "$log"
  sed -nE '/: FAILED$/d; s/^ *([0-9]+) s  /\1 step /p' "$timings"
}

# finish_items COMMIT: prints the slowest items, and records those that passed. Fails if a selected one did not, for example because
# a tool is missing, or because no Maven execution selects its tag.
finish_items() {
  local selected passed missing
  selected=$(selected_items) || return
  passed=$(passed_items | SELECTED=$selected awk '
    BEGIN { split(ENVIRON["SELECTED"], names, "\n"); for (i in names) wanted[names[i]] }
    substr($0, length($1) + 2) in wanted' | sort -rn | tee target/test-items.txt)
  say "slowest items (all are in target/test-items.txt):"
  awk '!/ScenarioChaosTest$/ && ++n <= 10 { seconds = $1; $1 = ""; printf "%5d s %s\n", seconds, $0 }' <<<"$passed"
  [ -z "$results" ] || sed -nE "s/^[0-9]+ /$1 /p" <<<"$passed" >>"$results"
  missing=$(grep -vxFf <(cut -d' ' -f2- <<<"$passed") <<<"$selected") || return 0
  say "failed, skipped or not run:"
  say "    ${missing//$'\n'/$'\n'    }"
  false
}
