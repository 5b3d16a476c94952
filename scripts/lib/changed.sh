# test.sh --changed and --stale: the default tests, then long items in order of priority, while the time lasts.
# It reads the options that test.sh has parsed.
# shellcheck shell=bash disable=SC2034,SC2154

# shellcheck source=scripts/lib/maven.sh
. scripts/lib/maven.sh
# shellcheck source=scripts/lib/suite.sh
. scripts/lib/suite.sh

# Items of one kind run in batches, and the clock is read between batches. Maven or a JVM takes start_seconds to start one.
# Without a time limit, batches are longer, so that fewer start and Maven can run two classes at once.
batch_seconds=120 unlimited_batch_seconds=900 start_seconds=25

# Prints "RANK KIND NAME" for the items to consider. Those that uncommitted changes touch come first.
candidates() {
  local from=$base
  if [ "$changed" = --stale ]; then touched '' "$tested"; return; fi
  if [ -n "$base" ]; then
    from=$(git merge-base "$base" HEAD 2>/dev/null) || die "--changed $base: must be a commit or branch that shares history with HEAD"
  else
    from=$(value_of base .ci/shard)
    is_known "$from" || say "every feature counts as touched, because git does not know '$from'; try: test.sh --changed HEAD" >&2
  fi
  touched HEAD "$tested"
  touched "$from" "$tested" | awk '{ $1 += 20; print }'
}

# Sets queue to the lines of costs of the candidates that have not passed with this content.
fill_queue() {
  local ranked passes valid
  ranked=$(candidates) || exit
  passes=$(cat "$record" "$local_record")
  valid=$(still_valid "$tested" <<<"$passes")
  queue=$(except "$valid" 2 <<<"$ranked" | by_priority "$(costs '')" "$passes")
}

needs_containers() { awk '$2 == "scenario" || $2 == "check" || $3 ~ /^chaos[.]/'; }
has_containers() { [ "$(id -u)" = 0 ] && engine_answers; }

# What --all installs. An item that lacks its tools is skipped, and reported.
install_everything() {
  local full=true containers=false
  if [ "$(id -u)" = 0 ] && [ -n "$(needs_containers <<<"$queue")" ]; then containers=true; fi
  install_tools
  logged scripts/check-examples.sh || return
  ! $containers || start_engine || true
}

default_tests() {
  local options=()
  if $keep_going; then options=(-Dmaven.test.failure.ignore=true); fi
  maven -T 3 "${options[@]}" verify && summary || return
  if [ "$(snapshot)" = "$tested" ]; then note_passes "$tested" "$commit" <<<'default tests'; fi
}

# run_classes NAME...: the test phase leaves the jars alone.
run_classes() {
  local options=(-Dflotilla.kafka.ecosystem=true -Dflotilla.chaos.scenarios="$scenarios")
  [[ $* != *chaos.* ]] || options+=(-Pcontainers)
  maven "${options[@]}" -Dtest="$(printf 'io.flotilla.%s\n' "$@" | paste -sd, -)" -Dsurefire.failIfNoSpecifiedTests=false \
    -Dtest.distribution.phase=test test
}

fetch_missing_peers() { { [ -d target/kafka/old ] || fetch_kafka; } && fetch_other_peers; }

# run_batch KIND NAME...
run_batch() {
  local name family scenarios=''
  case $1 in
    class)
      plan=$*
      fetch_missing_peers || say "could not download Kafka's jars"
      if needs_releases; then step "releases" build_releases; fi
      step "$(printf '%s\n' "${@:2}" | sed 's/.*[.]//' | paste -sd' ' -)" run_classes "${@:2}"
      ;;
    scenario)
      scenarios=$(printf '%s\n' "${@:2}" | paste -sd, -)
      step "$*" run_classes chaos.scenario.ScenarioChaosTest
      ;;
    mutant) step "$(($# - 1)) mutants" logged scripts/mutants.sh "${@:2}" ;;
    simulation)
      # The seeds that CI runs.
      for name in "${@:2}"; do
        family=(--seeds 20)
        [ "$name" = plain ] || family=(--seeds 5 "--$name")
        step "simulation $name" logged scripts/simulate.sh --from "$first_seed" "${family[@]}"
      done
      ;;
    check) for name in "${@:2}"; do step "$name" logged "scripts/check-$name.sh"; done ;;
  esac
}

# The lines of the queue that fit the time left.
fitting() {
  local left=$((within * 60 - SECONDS - start_seconds)) releases=0 release
  [ "$within" != 0 ] || left=1000000
  # On a slow machine the default tests take all the time, and the command would pass without any test of the touched features.
  if $first_batch && [ "$left" -lt $batch_seconds ]; then left=$batch_seconds; fi
  for release in $(scripts/build-release.sh --list); do
    [ -d "target/releases/${release:0:7}/lib" ] || releases=$releases_seconds
  done
  fit "$left" "$releases" <<<"$queue"
}

run_queue() {
  local batch names passed first_batch=true
  while $held || $keep_going; do
    batch=$(fitting | awk 'NR == 1 { kind = $2 } $2 == kind' | fit $batch_seconds 0 in-order)
    [ -n "$batch" ] || break
    read -ra names <<<"$(awk 'NR == 1 { printf "%s", $2 } { printf " %s", $3 }' <<<"$batch")"
    run_batch "${names[@]}"
    first_batch=false
    queue=$(except "$(item_names <<<"$batch")" 2 <<<"$queue")
    passed=$(items_passed)
    unproven+=$(except "$passed" 2 <<<"$batch")$'\n'
    item_names <<<"$batch" | except "$(item_names <<<"$unproven")" | note_passes "$tested" "$commit"
  done
}

# left_out REASON COSTS
left_out() {
  [ -n "${2//$'\n'/}" ] || return 0
  say "left out, $1 ($(grep -c . <<<"$2") items, $(total_seconds <<<"$2") s):"
  awk 'NF { sub(/.*[.]/, "", $3); names[$2] = names[$2] " " $3 } END { for (kind in names) print kind ":" names[kind] }' <<<"$2" |
    sort | fold -s -w 130 | sed 's/^/    /'
}

test_changed() {
  local command="scripts/test.sh $changed${base:+ $base}" unproven='' unable='' first_seed
  [ -e .git ] || die "$changed needs a git checkout"
  [ -z "$jdk" ] || die "$changed skips what has passed on any JDK; to test on $jdk, run test.sh --jdk without $changed"
  if [ "$changed" = --stale ]; then within=${within:-0}; else within=${within:-10}; fi
  [[ $within =~ ^(0|[1-9][0-9]{0,3})$ ]] || die "--within $within: must be a whole number of minutes, or 0 for no limit"
  [ "$within" != 0 ] || batch_seconds=$unlimited_batch_seconds
  mkdir -p target && touch "$local_record"
  tested=$(snapshot) commit=$(git rev-parse HEAD)
  fill_queue
  if $list; then item_names <<<"$queue"; return; fi

  first_seed=$(scripts/shards.sh list | sed -n 's/^seeds from //p')
  ensure_tools
  reset_results
  : >"$timings"
  held=true kafka=true
  say "JDK $(java_major): $(java_command); the whole output is in $log"
  if ! grep -q "^$tested default tests " "$local_record"; then
    step "default tests" default_tests
  elif [ -n "$queue" ]; then
    step "build; the default tests have passed with this content" maven -T 2 -DskipTests package
  else
    say "the default tests have passed with this content"
  fi
  # The default build has none, and LauncherTest needs it.
  if grep -q ' class ' <<<"$queue"; then step "class archive" logged scripts/archive-classes.sh; fi
  if [ "$within" = 0 ] && [ -n "$queue" ]; then step "tools" install_everything; fi
  if ! has_containers; then
    unable=$(needs_containers <<<"$queue")
    queue=$(except "$(item_names <<<"$unable")" 2 <<<"$queue")
  fi
  list_classes=true
  run_queue

  cat "$timings"
  printf '%5d s  total\n' "$SECONDS"
  say "left out: the static checks, the compatibility check and the other tests that start nodes (--checks --compatibility --system)"
  left_out "because they need root and a running container engine" "$unable"
  if ! $held; then
    left_out "or failed" "$unproven"
    left_out "not started" "$queue"
    die "some checks failed; see $log"
  fi
  left_out "because they skipped tests for lack of root or tools" "$unproven"
  left_out "for lack of time" "$queue"
  [ -z "$queue" ] || [ "$within" = 0 ] || say "to go on for another $within minutes: $command --within $within"
  if [ -n "$queue$unable${unproven//$'\n'/}" ]; then
    say "to run all that was left out${unable:+, as root}: $command --within 0"
  else
    say "every selected long item has passed"
  fi
  [ "$changed" != --stale ] || say "to record the items that passed, run: scripts/shards.sh record"
}
