#!/usr/bin/env bash
# Maintains .ci/plan, which assigns each long test class, chaos scenario, mutant and check to a shard. CI runs one shard.
#
# Usage: shards.sh check | list [N] | advance | record
#
#   check      fail unless the plan lists every item exactly once, and print the seconds of each shard
#   list [N]   print what shard N runs (default: the one in .ci/shard)
#   advance    move .ci/shard to the next shard; after the last one, a new rotation starts, with new simulator seeds
#   record     copy the seconds of the last run of test.sh into the plan; this moves no item
set -euo pipefail
# shellcheck source=scripts/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

case "${1:-}" in
  -h | --help | '') usage_of "$0"; exit 0 ;;
esac
cd "$FLOTILLA_ROOT"
export LC_ALL=C
plan=.ci/plan position=.ci/shard

# Each run of a shard has its own range of seeds. The seeds below first_seed are left for runs by hand.
first_seed=100000 seeds_per_shard=200

# setting KEY: a positive number in .ci/shard.
setting() {
  read_properties "$position" | sed -n "s/^$1=//p" | grep -xE '[1-9][0-9]*' || die "$position needs a line '$1=N', with N from 1"
}

# Prints "KIND NAME" for everything that needs a shard. Reads the sources, because the plan is needed before the build.
all_items() {
  grep -rlE '^ *@Tag\("(slow|process|chaos)"\)' {.,testing}/*/src/test/java |
    sed -E 's#.*/src/test/java/io/flotilla/(.*)\.java#class \1#; s#/#.#g'
  sed -nE 's/^    ([A-Z][A-Z0-9_]+)\(.*/scenario \1/p' chaos-tests/src/main/java/io/flotilla/chaos/scenario/Scenario.java | tr 'A-Z_' 'a-z-'
  printf '%s\n' testing/simulator/src/main/mutants/*.mutant | sed -E 's#.*/(.*)\.mutant#mutant \1#'
  printf 'check %s\n' console packages
}

check() {
  all_items | awk -v plan="$plan" -v shards="$shards" '
    function fail(message) { print plan message >"/dev/stderr"; failed = 1 }
    FILENAME != plan { exists[$0]; next }
    { sub(/\r$/, "") }
    /^#/ || NF == 0 { next }
    {
      item = $3 " " $4
      if (NF != 4 || $2 !~ /^[0-9]+$/) fail(":" FNR ": expected SHARD SECONDS KIND NAME, but found: " $0)
      else if ($1 != "all" && ($1 !~ /^[1-9][0-9]*$/ || $1 > shards)) fail(":" FNR ": shard " $1 " must be all, or 1 to " shards)
      else if (!(item in exists)) fail(":" FNR ": " item " does not exist, or is not long; remove the line")
      else if (item in listed) fail(":" FNR ": " item " is also on line " listed[item] "; remove one of them")
      listed[item] = FNR
      seconds[$1] += $2
    }
    END {
      shortest = 1
      for (shard = 2; shard <= shards; shard++) if (seconds[shard] < seconds[shortest]) shortest = shard
      for (item in exists) if (!(item in listed)) fail(": " item " is in no shard; add the line: " shortest " SECONDS " item)
      if (failed) exit 1
      for (shard = 1; shard <= shards; shard++) printf "shard %d: %d s\n", shard, seconds[shard] + seconds["all"]
    }' - "$plan"
}

list() {
  if ! [[ $1 =~ ^[1-9][0-9]?$ ]] || [ "$1" -gt "$shards" ]; then die "shard $1: must be a number, 1 to $shards"; fi
  check >/dev/null
  say "shard $1 of $shards"
  say "seeds from $((first_seed + ((rotation - 1) * shards + $1 - 1) * seeds_per_shard))"
  tr -d '\r' <"$plan" | awk -v shard="$1" '$1 == shard || $1 == "all" { print $3, $4 }'
}

advance() {
  printf 'shards=%d\nrotation=%d\nshard=%d\n' "$shards" $((rotation + shard / shards)) $((shard % shards + 1)) | tee "$position"
}

record() {
  local measured=target/test-items.txt updated
  [ -s "$measured" ] || die "$measured is missing or empty; run scripts/test.sh --shard first"
  # The time of ScenarioChaosTest is that of its scenarios, which have their own lines.
  updated=$(awk -v plan="$plan" '
    FILENAME != plan { if ($3 !~ /ScenarioChaosTest$/) seconds[$2 " " $3] = $1; next }
    !/^#/ && ($3 " " $4) in seconds { $0 = sprintf("%-3s %4d %s %s", $1, seconds[$3 " " $4], $3, $4) }
    { print }' "$measured" "$plan")
  say "$updated" >"$plan"
  check
}

shards=$(setting shards)
rotation=$(setting rotation)
shard=$(setting shard)
case "$1 $#" in
  'check 1' | 'advance 1' | 'record 1') "$1" ;;
  'list 1' | 'list 2') list "${2:-$shard}" ;;
  *) die "unknown command '$*'; see --help" ;;
esac
