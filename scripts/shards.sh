#!/usr/bin/env bash
# Maintains .ci/plan, which assigns each long test class, chaos scenario, family of seeds, mutant and check to a shard and to features.
#
# Usage: shards.sh check | list [N] | advance | record | stale
#
#   check      fail unless the plan lists every item once and .ci/features has a rule for every path; print the seconds of each shard
#   list       print what CI runs next: items of the features touched since the last advance, and as much of its shard as fits
#   list N     print all of shard N
#   advance    once CI has passed, move .ci/shard on to the rest of the shard, or else to the next shard; both take new simulator seeds
#   record     copy the items that passed here into .ci/passed, and the seconds of the last full run into the plan; this moves no item
#   stale      print the items that have not passed since the last change to their features, by .ci/passed
#
# Outside a git checkout, there are no changes and no record, and CI runs a whole shard.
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
first_seed=100000 seeds_per_shard=200 seeds_per_part=40

# The seconds of the plan that a CI run has besides the items marked "all", and how many of them the touched features can take from
# the shard. With the build and the other steps, a run then takes about 45 minutes.
ci_seconds=1700 touched_seconds=600

in_git=false
if [ -e .git ]; then
  in_git=true
  # shellcheck source=scripts/lib/features.sh
  . scripts/lib/features.sh
fi

# setting KEY: a positive number in .ci/shard.
setting() {
  value_of "$1" "$position" | grep -xE '[1-9][0-9]*' || die "$position needs a line '$1=N', with N from 1"
}

# Prints "KIND NAME" for everything that needs a shard. Reads the sources, because the plan is needed before the build.
all_items() {
  grep -rlE '^ *@Tag\("(slow|process|chaos)"\)' {.,testing}/*/src/test/java |
    sed -E 's#.*/src/test/java/io/flotilla/(.*)\.java#class \1#; s#/#.#g'
  sed -nE 's/^    ([A-Z][A-Z0-9_]+)\(.*/scenario \1/p' chaos-tests/src/main/java/io/flotilla/chaos/scenario/Scenario.java | tr 'A-Z_' 'a-z-'
  grep -shE '^    [A-Z]+[(]' testing/simulator/src/main/java/io/flotilla/sim/run/Family.java |
    sed -E 's/^ *([A-Z]+).*/simulation \1/' | tr '[:upper:]' '[:lower:]' || true
  printf '%s\n' testing/simulator/src/main/mutants/*.mutant | sed -E 's#.*/(.*)\.mutant#mutant \1#'
  printf 'check %s\n' console packages
}

check() {
  local hint=''
  if $in_git; then hint=' FEATURES'; fi
  all_items | awk -v plan="$plan" -v shards="$shards" -v hint="$hint" '
    function fail(message) { print plan message >"/dev/stderr"; failed = 1 }
    FILENAME != plan { exists[$0]; next }
    { sub(/^\357\273\277/, ""); sub(/\r$/, ""); sub(/(^|[ \t])#.*/, "") }
    NF == 0 { next }
    {
      item = $3 " " $4
      if (NF < 4 || $2 !~ /^[0-9]+$/) fail(":" FNR ": expected SHARD SECONDS KIND NAME FEATURES, but found: " $0)
      else if ($1 != "all" && ($1 !~ /^[1-9][0-9]*$/ || $1 > shards)) fail(":" FNR ": shard " $1 " must be all, or 1 to " shards)
      else if (!(item in exists)) fail(":" FNR ": " item " does not exist, or is not long; remove the line")
      else if (item in listed) fail(":" FNR ": " item " is also on line " listed[item] "; remove one of them")
      listed[item] = FNR
      seconds[$1] += $2
    }
    END {
      shortest = 1
      for (shard = 2; shard <= shards; shard++) if (seconds[shard] < seconds[shortest]) shortest = shard
      for (item in exists) if (!(item in listed)) fail(": " item " is in no shard; add the line: " shortest " SECONDS " item hint)
      if (failed) exit 1
      for (shard = 1; shard <= shards; shard++) printf "shard %d: %d s\n", shard, seconds[shard] + seconds["all"]
    }' - "$plan"
  if $in_git; then check_features; fi
}

# Selects the items of the next CI run, as lines of costs. It reads the seconds and the record of the base commit, so that committing
# the results of a local run does not change what CI runs.
select_next_run() {
  local costs now ranked pending reserved
  costs=$(costs "$base")
  now=$(snapshot)
  ranked=$(touched "$base" "$now" | by_priority "$costs" "$(git show "$base:$record" 2>/dev/null)" | awk '$4 != "all"')
  pending=$(awk -v shard="$shard" -v from="$next" '
    $4 == shard { if (($2 " " $3) == from) lines = ""; lines = lines $0 "\n" }
    END { printf "%s", lines }' <<<"$costs")
  reserved=$(total_seconds <<<"$ranked")
  [ "$reserved" -le $touched_seconds ] || reserved=$touched_seconds
  shard_items=$(fit $((ci_seconds - reserved)) "$releases_seconds" in-order <<<"$pending")
  shard_left=$(except "$(item_names <<<"$shard_items")" 2 <<<"$pending")
  ranked=$(except "$(item_names <<<"$shard_items")" 2 <<<"$ranked")
  ! grep -qE '[ ,]releases(,|$)' <<<"$shard_items" || releases_seconds=0
  touched_items=$(fit $((ci_seconds - $(total_seconds <<<"$shard_items"))) "$releases_seconds" <<<"$ranked")
  touched_left=$(except "$(item_names <<<"$touched_items")" 2 <<<"$ranked")
}

size_of() { say "$(grep -c . <<<"$1" || true) items, $(total_seconds <<<"$1") s"; }

# heading SHARD PART
heading() {
  say "shard $1 of $shards"
  say "seeds from $((first_seed + ((rotation - 1) * shards + $1 - 1) * seeds_per_shard + ($2 - 1) * seeds_per_part % seeds_per_shard))"
}

items_of() { tr -d '\r' <"$plan" | awk -v shard="$1" '$1 == shard { print $3, $4 }'; }

list_next_run() {
  $in_git || { list "$shard" && return; }
  check >/dev/null
  select_next_run
  heading "$shard" "$part"
  items_of all
  is_known "$base" || say "every feature counts as touched, because git does not know the base '$base' of $position"
  say "of the features touched since $base: $(size_of "$touched_items")"
  item_names <<<"$touched_items"
  say "part $part of shard $shard: $(size_of "$shard_items")"
  item_names <<<"$shard_items"
  [ -z "$touched_left" ] || say "left out: $(size_of "$touched_left") of the touched features; run: scripts/test.sh --changed --within 0"
  [ -z "$shard_left" ] || say "left out: $(size_of "$shard_left") of shard $shard, which continues in the next run"
}

list() {
  if ! [[ $1 =~ ^[1-9][0-9]?$ ]] || [ "$1" -gt "$shards" ]; then die "shard $1: must be a number, 1 to $shards"; fi
  check >/dev/null
  heading "$1" 1
  items_of all
  items_of "$1"
}

advance() {
  shard_left=''
  check >/dev/null
  if $in_git; then select_next_run; fi
  if [ -z "$shard_left" ]; then rotation=$((rotation + shard / shards)) shard=$((shard % shards + 1)); fi
  {
    printf 'shards=%d\nrotation=%d\nshard=%d\n' "$shards" "$rotation" "$shard"
    [ -z "$shard_left" ] || printf 'part=%d\nnext=%s\n' $((part + 1)) "$(item_names <<<"$shard_left" | sed -n 1p)"
    if $in_git; then say "base=$(git rev-parse HEAD | cut -c1-12)"; fi
  } | tee "$position"
  [ -z "$shard_left" ] || say "shard $shard is not finished: $(size_of "$shard_left") remain, and CI continues with them"
}

list_stale() {
  $in_git || die "the record needs a git checkout"
  check >/dev/null
  stale HEAD "$record"
}

record() {
  local measured=target/test-items.txt updated
  [ -s "$measured" ] || [ -s "${local_record:-}" ] || die "$measured is missing or empty; run scripts/test.sh --shard first"
  check >/dev/null
  if $in_git; then update_record; fi
  [ -s "$measured" ] || return 0
  # The time of ScenarioChaosTest is that of its scenarios, which have their own lines.
  updated=$(awk -v plan="$plan" '
    FILENAME != plan { if ($3 !~ /ScenarioChaosTest$/) seconds[$2 " " $3] = $1; next }
    !/^#/ && ($3 " " $4) in seconds { sub(/^[ \t]*[^ \t]+[ \t]+[0-9]+/, sprintf("%-3s %4d", $1, seconds[$3 " " $4])) }
    { print }' "$measured" "$plan")
  say "$updated" >"$plan"
  check
}

shards=$(setting shards)
rotation=$(setting rotation)
shard=$(setting shard)
[ "$shard" -le "$shards" ] || die "$position: shard=$shard must be at most $shards"
# A shard that did not fit continues with the item "next". The base is the last commit that CI passed.
base=$(value_of base "$position") next=$(value_of next "$position") part=1
[ -z "$(value_of part "$position")" ] || part=$(setting part)
case "$1 $#" in
  'check 1' | 'advance 1' | 'record 1') "$1" ;;
  'list 1') list_next_run ;;
  'list 2') list "$2" ;;
  'stale 1') list_stale ;;
  *) die "unknown command '$*'; see --help" ;;
esac
