#!/usr/bin/env bash
# Builds what scripts/flotilla runs, without tests or static checks (scripts/test.sh runs those).
#
# Usage: build.sh [--archive] [--chaos] [--bench]
#
#   --archive  also create the class archive, which shortens the startup of nodes and tools
#   --chaos    also build the chaos harness and the simulator
#   --bench    also build the benchmark, and the class archive that its nodes use
#
# Later builds keep these parts up to date, even without their options. Does nothing if no source has changed since the last build.
# Maven's output is in run/build.log.
set -euo pipefail
# shellcheck source=scripts/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

archive=false chaos=false bench=false
for argument in "$@"; do
  case "$argument" in
    --archive) archive=true ;;
    --chaos) chaos=true ;;
    --bench) bench=true archive=true ;;
    -h | --help) usage_of "$0"; exit 0 ;;
    *) die "unknown option '$argument'; see --help" ;;
  esac
done

up_to_date() {
  local module
  [ ! -e "$incomplete" ] || return 1
  for module in "${modules[@]}"; do
    [ -d "$module/$lib" ] || return 1
    [ -z "$(find pom.xml {.,testing}/*/pom.xml ./*/src/main testing/*/src/main -newer "$module/$lib")" ] || return 1
  done
}

# Reduces Maven's output to a line per module, and one every ten seconds while it downloads.
progress() {
  local line step downloads=0 last=$SECONDS module='Building flotilla-([a-z-]+) .*(\[[0-9]+/[0-9]+\])'
  while IFS= read -r line; do
    step=''
    if [[ $line =~ $module ]]; then
      step="${BASH_REMATCH[2]} ${BASH_REMATCH[1]}"
    elif [[ $line == *'Downloaded from'* ]]; then
      downloads=$((downloads + 1))
      [ $((SECONDS - last)) -lt 10 ] || step="$downloads files downloaded"
    fi
    [ -n "$step" ] || continue
    printf '%5d s  %s\n' "$SECONDS" "$step"
    last=$SECONDS
  done
}

compile() {
  local started module
  ensure_tools
  say "building Flotilla (the first build also downloads its dependencies)"
  started=$(now_ms)
  mkdir -p run
  touch "$incomplete"
  if ! ./mvnw -B -T 1C -Dmaven.test.skip=true -pl "$(IFS=,; say "${modules[*]}")" -am package 2>&1 | tee run/build.log | progress; then
    grep -m 30 -F '[ERROR]' run/build.log || tail -n 30 run/build.log
    die "the build failed; Maven's output is in run/build.log"
  fi
  for module in "${modules[@]}"; do touch "$module/$lib"; done
  rm "$incomplete"
  say "built in $(seconds_since "$started") s"
}

cd "$FLOTILLA_ROOT"
lib=target/flotilla/lib incomplete=run/build.incomplete jsa=cli/target/flotilla/classes.jsa modules=(cli)
if $chaos || [ -d chaos-tests/$lib ]; then modules+=(chaos-tests); fi
if $bench || [ -d bench/$lib ]; then modules+=(bench); fi
up_to_date || compile
# The JVM ignores an archive that is older than a jar.
if { $archive || [ -e $jsa ]; } && { ! [ -e $jsa ] || [ -n "$(find cli/$lib -name '*.jar' -newer $jsa)" ]; }; then
  say "creating the class archive"
  # Nodes and tools also start without it, so its failure is an error only if it was asked for.
  FLOTILLA_LIB=$PWD/cli/$lib scripts/archive-classes.sh || ! $archive
fi
