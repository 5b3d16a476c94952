#!/usr/bin/env bash
# Creates the class data sharing (CDS) archive next to the build, so that nodes and tools skip class parsing and verification.
#
# Usage: archive-classes.sh
#
# Run by mvn package. Rerun it after moving the build or changing the JVM: an archive that does not match is ignored, and
# startup takes about twice as long. Runs a small cluster on loopback for a few seconds.
# Creating the archive at the first start would slow that start, and -XX:+AutoCreateSharedArchive needs JDK 19.
set -euo pipefail
# shellcheck source=scripts/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

no_options "$@"
require_java
require_build

FLOTILLA_LIB=$(realpath -s "$FLOTILLA_LIB")
archive=${FLOTILLA_LIB%/lib}/classes.jsa
work=$(mktemp -d "$archive.XXXXXX")
trap 'rm -rf "$work"' EXIT
rm -f "$archive" "$archive.size"
cd "$work" # FLOTILLA_OPTS cannot hold a path with spaces
if ! FLOTILLA_OPTS=-XX:ArchiveClassesAtExit=classes.jsa \
  timeout 300 "$FLOTILLA_SCRIPTS/flotilla" rehearse "$work" >"$work/log" 2>&1 || ! [ -s "$work/classes.jsa" ]; then
  grep -v 'warning..cds' "$work/log" | tail -n 20
  die "could not create the class archive; nodes and tools will start without it"
fi
mv "$work/classes.jsa" "$archive"
stat -c %s "$archive" >"$archive.size"
