#!/usr/bin/env bash
# Checks the schema (buf breaking) and the APIs of the Java client and the test kit (japicmp) against every release.
# Run it after a build.
#
# Usage: check-compatibility.sh
#
# A release is compiled from git history on the first run and cached in target/compatibility. Exits with 1 and lists the
# incompatible changes if there are any. Stored data is checked by the process test ReleasedDataTest.
set -euo pipefail
# shellcheck source=scripts/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

japicmp_version=0.27.0 javassist_version=3.30.2-GA hamcrest_version=2.1 opentest4j_version=1.3.0

no_options "$@"

cd "$FLOTILLA_ROOT"
tools=$FLOTILLA_ROOT/target/compatibility
buf=proto/target/tools/buf

# maven ARGUMENT...: silent unless it fails.
maven() {
  mvn -q -B "$@" >"$tools/maven.log" 2>&1 || { cat "$tools/maven.log" >&2 && die "failed: mvn $*"; }
}

# fetch_jar GROUP ARTIFACT VERSION
fetch_jar() {
  [ -f "$tools/$2-$3.jar" ] || maven -N dependency:copy -Dartifact="$1:$2:$3" -DoutputDirectory="$tools"
}

# The public types of io.flotilla.client and, transitively, the model types in their signatures.
api_types() {
  local types previous=''
  types=$("$JAVA_HOME/bin/jar" -tf "$old_client" | grep -x 'io/flotilla/client/[^/]*\.class' | sed 's/\.class$//; s#/#.#g')
  while [ "$types" != "$previous" ]; do
    previous=$types
    types=$(xargs "$JAVA_HOME/bin/javap" -protected -cp "$old_client" <<<"$types" | awk '/^[^ }]/ { shown = /^public/ } shown' |
      grep -oE 'io\.flotilla\.(client|model\.[a-z.]+)\.[A-Z][A-Za-z0-9$]*' | sort -u)
  done
  say "$types"
}

# The rules are in proto/buf.yaml.
check_schema() {
  "$buf" breaking proto --against "$old/proto"
}

# compare_api OLD_JARS NEW_JARS TYPES MORE_JARS: the types are joined by semicolons.
# Not --only-incompatible: it hides source-only breaks, such as a new abstract method, from the exit code too.
compare_api() {
  local classpath=$tools/japicmp-$japicmp_version.jar:$tools/javassist-$javassist_version.jar:$libraries
  "$(java_command)" -XX:TieredStopAtLevel=1 -cp "$classpath" japicmp.JApiCmp --old "${1//:/;}" --new "${2//:/;}" \
    --old-classpath "$1:$4" --new-classpath "$2:$4" --include "$3" --only-modified \
    --error-on-binary-incompatibility --error-on-source-incompatibility >"$tools/japicmp.log" 2>&1 ||
    { cat "$tools/japicmp.log" && false; }
}

check_client() {
  compare_api "$old_client" "$(printf '%s\n' "$FLOTILLA_LIB"/flotilla-{client,model,proto}-*.jar | paste -sd: -)" \
    "$(paste -sd';' "$old/api-types")" "$libraries"
}

# compile_test_kit ROOT LIB JAR: the distribution holds neither the test kit nor JUnit.
compile_test_kit() {
  rm -rf "$tools/classes"
  find "$1/test-kit/src/main/java" -name '*.java' -print0 | xargs -0 "$JAVA_HOME/bin/javac" -J-XX:TieredStopAtLevel=1 \
    --release 17 -encoding UTF-8 -proc:none -Xlint:none -nowarn -d "$tools/classes" -cp "$2/*:$test_libraries" &&
    "$JAVA_HOME/bin/jar" -cf "$3" -C "$tools/classes" .
}

check_test_kit() {
  git cat-file -e "$release:test-kit" 2>/dev/null || return 0 # the first release had none
  git archive "$release" test-kit/src/main | tar -x -C "$old" &&
    compile_test_kit "$old" "$old/lib" "$old/test-kit.jar" &&
    compile_test_kit "$FLOTILLA_ROOT" "$FLOTILLA_LIB" "$tools/test-kit.jar" &&
    compare_api "$old/test-kit.jar" "$tools/test-kit.jar" io.flotilla.testkit.FlotillaCluster "$old_client:$libraries:$test_libraries"
}

# pom_version NAME: the property NAME.version of the parent pom.
pom_version() { sed -n "s#.*<$1\.version>\(.*\)</.*#\1#p" pom.xml; }

require_build
ensure_tools
mkdir -p "$tools"
libraries=$(find "$FLOTILLA_LIB/" -name '*.jar' ! -name 'flotilla-*' | paste -sd: -)
[ -f "$buf" ] || maven -Pchecks -pl proto dependency:copy@fetch-buf
chmod +x "$buf"
fetch_jar com.github.siom79.japicmp japicmp "$japicmp_version"
fetch_jar org.javassist javassist "$javassist_version"
fetch_jar org.junit.jupiter junit-jupiter-api "$(pom_version junit)"
fetch_jar org.awaitility awaitility "$(pom_version awaitility)"
fetch_jar org.hamcrest hamcrest "$hamcrest_version"
fetch_jar org.opentest4j opentest4j "$opentest4j_version"
test_libraries=$(printf '%s\n' "$tools"/{junit-jupiter-api,awaitility,hamcrest,opentest4j}-*.jar | paste -sd: -)

releases=$("$FLOTILLA_SCRIPTS/build-release.sh" --list)
for release in $releases; do
  old=$("$FLOTILLA_SCRIPTS/build-release.sh" "$release")
  old_client=$old/lib/flotilla-client.jar
  if [ ! -f "$old/api-types" ]; then
    api_types >"$old/api-types.tmp"
    mv "$old/api-types.tmp" "$old/api-types"
  fi
  failed=''
  check_schema || failed='the schema'
  check_client || failed="${failed:+$failed and }the client API"
  check_test_kit || failed="${failed:+$failed and }the test kit"
  [ -z "$failed" ] || die "$failed failed the check against release ${old##*/}; add to an API, never rename or remove"
  say "the schema and $(wc -l <"$old/api-types") types of the client API are compatible with release ${old##*/}"
done
