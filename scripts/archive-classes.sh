#!/usr/bin/env bash
# Creates the class archive, an AOT cache, next to the build, so that nodes and tools skip parsing, verifying and linking classes.
#
# Usage: archive-classes.sh
#
# Run by build.sh --archive, the Debian package and the image. Rerun it after moving the build or changing the JVM: an archive that does not match is ignored, and
# startup takes about twice as long. Runs a small cluster on loopback for a few seconds.
# Creating the archive at the first start would slow that start. Without it, the launcher creates a smaller one for tools only.
set -euo pipefail
self=${BASH_SOURCE[0]}
while [ -L "$self" ]; do to=$(readlink "$self"); [[ $to == /* ]] || to=$(dirname "$self")/$to; self=$to; done
# shellcheck source=scripts/lib.sh
. "$(dirname "$self")/lib.sh"

no_options "$@"
require_java
require_build

FLOTILLA_LIB=$(CDPATH='' cd "$FLOTILLA_LIB" && pwd)
archive=${FLOTILLA_LIB%/lib}/classes.jsa
work=$(mktemp -d "$archive.XXXXXX")
rehearsal=''
trap '[ -z "$rehearsal" ] || kill -KILL "$rehearsal"; rm -rf "$work"' EXIT
rm -f "$archive" "$archive.size"
cd "$work" # FLOTILLA_OPTS cannot hold a path with spaces
# A variable such as FLOTILLA_LOG_DIRS would point the training run at a real node's data.
export -n "${!FLOTILLA_@}"
# Only a node parses a Logback file, and needs the classes for that.
FLOTILLA_LIB=$FLOTILLA_LIB FLOTILLA_OPTS="-XX:AOTCacheOutput=classes.jsa -Dlogback.configurationFile=logback-server.xml" \
  "$FLOTILLA_SCRIPTS/flotilla" rehearse "$work" >"$work/log" 2>&1 &
rehearsal=$!
while kill -0 "$rehearsal" 2>/dev/null; do
  [ "$SECONDS" -lt 300 ] || kill -KILL "$rehearsal" || true
  sleep 0.1
done
status=0
wait "$rehearsal" || status=$?
rehearsal=''
if [ "$status" != 0 ] || ! [ -s "$work/classes.jsa" ]; then
  grep -Ev 'warning *..(cds|aot)' "$work/log" | tail -n 20
  die "could not create the class archive; nodes and tools will start without it"
fi
mv "$work/classes.jsa" "$archive"
wc -c <"$archive" | tr -d ' ' >"$archive.size"
