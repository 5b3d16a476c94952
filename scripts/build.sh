#!/usr/bin/env bash
# Builds what scripts/flotilla runs, without tests or static checks (scripts/test.sh runs those).
#
# Usage: build.sh [--bench]
#
#   --bench   also build the benchmark
#
# Does nothing if no source has changed since the last build. Maven's output is in run/build.log.
set -euo pipefail
# shellcheck source=scripts/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

modules=(cli chaos-tests)
for argument in "$@"; do
  case "$argument" in
    --bench) modules+=(bench) ;;
    -h | --help) usage_of "$0"; exit 0 ;;
    *) die "unknown option '$argument'; see --help" ;;
  esac
done

up_to_date() {
  local lib
  [ ! -e "$incomplete" ] || return 1
  for lib in "${libs[@]}"; do
    [ -d "$lib" ] || return 1
    [ -z "$(find pom.xml {.,testing}/*/pom.xml ./*/src/main testing/*/src/main -newer "$lib" -print -quit)" ] || return 1
  done
}

# Reduces Maven's output to a line per step, and a line whenever ten seconds pass without one.
progress() {
  local line step downloads=0 last=$SECONDS module='Building flotilla-([a-z-]+) .*(\[[0-9]+/[0-9]+\])'
  while IFS= read -r -t 10 line || [ $? -gt 128 ]; do
    step=''
    if [[ $line == *'Downloaded from'* ]]; then downloads=$((downloads + 1)); fi
    if [[ $line =~ $module ]]; then
      step="${BASH_REMATCH[2]} ${BASH_REMATCH[1]}"
    elif [[ $line == *'(class-archive)'* ]]; then
      step='creating the class archive'
    elif [ $((SECONDS - last)) -ge 10 ]; then
      step="still building ($downloads files downloaded)"
    fi
    [ -n "$step" ] || continue
    printf '%5d s  %s\n' "$SECONDS" "$step"
    last=$SECONDS
  done
}

cd "$FLOTILLA_ROOT"
libs=("${modules[@]/%//target/flotilla/lib}") incomplete=run/build.incomplete
if up_to_date; then exit 0; fi
ensure_tools
say "building Flotilla (the first build also downloads its dependencies)"
started=$(now_ms)
mkdir -p run
touch "$incomplete"
if ! mvn -B -T 1C -Dmaven.test.skip=true -pl "$(IFS=,; say "${modules[*]}")" -am package 2>&1 | tee run/build.log | progress; then
  grep -m 30 -F '[ERROR]' run/build.log || tail -n 30 run/build.log
  die "the build failed; Maven's output is in run/build.log"
fi
touch "${libs[@]}"
rm "$incomplete"
say "built in $(seconds_since "$started") s"
