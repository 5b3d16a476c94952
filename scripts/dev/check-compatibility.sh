#!/usr/bin/env bash
# Checks that this build keeps the released schemas, Java, Python and Node APIs, Kafka API versions, commands, scripts, flags,
# config keys, metrics, HTTP routes and chart values. Run it after a build.
#
# Usage: check-compatibility.sh [--record]
#
#   --record   if the check passes, record this build as released
#
# The lists are in testing/system-tests/src/test/resources/released/interfaces. Exits with 1 and prints the incompatible
# changes if there are any. Stored data is checked by the process test ReleasedDataTest.
set -euo pipefail
# shellcheck source=scripts/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

for argument in "$@"; do
  case "$argument" in
    --record) ;;
    *) no_options "$argument" ;;
  esac
done

require_build
ensure_tools
cd "$FLOTILLA_ROOT"
classes=$(mktemp -d) junit=target/compatibility/junit
trap 'rm -rf "$classes"' EXIT

# The distribution holds neither the test kit nor its libraries, which are those of the parent pom.
if ! cmp -s pom.xml "$junit/pom.xml"; then
  rm -rf "$junit"
  ./mvnw -q -B -N dependency:copy-dependencies -DoutputDirectory="$junit" || die "cannot fetch the libraries of the test kit"
  cp pom.xml "$junit"
fi
classpath="$classes:$FLOTILLA_LIB/*:$junit/*"
find test-kit/src/main/java testing/system-tests/src/test/java/io/flotilla/system/interfaces -name '*.java' ! -name '*Test.java' \
  -exec "$JAVA_HOME/bin/javac" -J-XX:TieredStopAtLevel=1 -proc:none -nowarn -d "$classes" \
  -cp "$classpath" {} + || die "cannot compile against $FLOTILLA_LIB; run: scripts/build.sh"
"$(java_command)" -XX:TieredStopAtLevel=1 -cp "$classpath" io.flotilla.system.interfaces.ReleasedInterfaces "$@" ||
  die "the check against the releases failed; to remove a released name, see Compatibility in CONTRIBUTING.md"
