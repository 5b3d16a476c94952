#!/usr/bin/env bash
# Fuzzes the decoders with Jazzer, looking for unexpected exceptions, hangs, unbounded memory use and results that differ
# on a second read.
#
# Usage: fuzz.sh [TARGET...] [--seconds N]
#
#   TARGET       avro, batch, fields, filter, json, kafka, log, metadata, protobuf or publish (default: all, in sequence)
#   --seconds N  duration per target (default 60)
#
# The corpus is seeded with valid inputs, kept in target/fuzz/TARGET and reused by later runs. On a finding, writes a
# crash-... file and exits with 1; to reproduce it, run `fuzz.sh TARGET` with that file in the corpus directory.
# FuzzTargetsTest runs the same targets on mutated valid inputs in every build. Requires a build, Maven and, on the first
# run, Maven Central.
set -euo pipefail
# shellcheck source=scripts/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

seconds=60 targets=()
while [ $# -gt 0 ]; do
  case "$1" in
    -h | --help) usage_of "$0"; exit 0 ;;
    --seconds) seconds=${2:?--seconds needs a number}; shift 2 ;;
    avro | batch | fields | filter | json | kafka | log | metadata | protobuf | publish) targets+=("$1"); shift ;;
    *) die "unknown target '$1'; expected avro, batch, fields, filter, json, kafka, log, metadata, protobuf or publish" ;;
  esac
done
[ ${#targets[@]} -gt 0 ] || targets=(avro batch fields filter json kafka log metadata protobuf publish)
require_java
require_build
ensure_chaos_build
tests=$FLOTILLA_ROOT/testing/system-tests/target/test-classes
[ -d "$tests/io/flotilla/fuzz" ] || die "no $tests; run mvn package -DskipTests first"

work=$FLOTILLA_ROOT/target/fuzz
version=$(sed -n 's:.*<jazzer.version>\(.*\)</jazzer.version>.*:\1:p' "$FLOTILLA_ROOT/pom.xml")
for artifact in jazzer jazzer-api; do
  [ -f "$work/lib/$artifact-$version.jar" ] || "$FLOTILLA_ROOT/mvnw" -q -f "$FLOTILLA_ROOT/pom.xml" -N \
    dependency:copy -Dartifact="com.code-intelligence:$artifact:$version" -DoutputDirectory="$work/lib"
done

classes="$tests:$FLOTILLA_LIB/*:$FLOTILLA_ROOT/chaos-tests/target/flotilla/lib/*:$work/lib/*"
for target in "${targets[@]}"; do
  package=io.flotilla.fuzz
  [ "$target" != publish ] || package=io.flotilla.gateway.publish
  mkdir -p "$work/$target"
  (
    cd "$work/$target"
    export FLOTILLA_LOG_LEVEL=OFF
    "$(java_command)" -cp "$classes" io.flotilla.fuzz.SeedFiles "$target" .
    "$(java_command)" -Xmx1200m -cp "$classes" \
      com.code_intelligence.jazzer.Jazzer --target_class="$package.${target^}Fuzz" \
      --instrumentation_includes='io.flotilla.**' -max_total_time="$seconds" -print_final_stats=1 .
  )
done
