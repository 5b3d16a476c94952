#!/usr/bin/env bash
# Checks the schema (buf breaking) and the APIs of the Java client and the test kit (japicmp) against every release.
# Run it after a build.
#
# Usage: check-compatibility.sh
#
# A release's APIs are compiled from git history on the first run and cached in target/compatibility. Exits with 1 and lists
# the incompatible changes if there are any. Stored data is checked by the process test ReleasedDataTest.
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
  compare_api "$old_client" "$(printf '%s\n' "$FLOTILLA_LIB"/flotilla-{client,model}-*.jar | paste -sd: -)" \
    "$(paste -sd';' "$old/api-types")" "$libraries"
}

# compile JAR CLASS_PATH SOURCE_PATH FOLDER...: compiles only the sources in the folders, not those that they refer to.
compile() {
  rm -rf "$tools/classes"
  find "${@:4}" -name '*.java' -print0 | xargs -0 "$JAVA_HOME/bin/javac" -J-XX:TieredStopAtLevel=1 -J-XX:+UseSerialGC --release 17 \
    -encoding UTF-8 -proc:none -Xlint:none -nowarn -implicit:none -d "$tools/classes" -cp "$2" -sourcepath "$3" &&
    "$JAVA_HOME/bin/jar" -cf "$1" -C "$tools/classes" .
}

# Only the APIs: the release's stubs and server would take most of the time, and are not compared.
compile_apis() {
  local sources
  require_release "$release"
  rm -rf "$old" && mkdir -p "$old"
  git archive "$release" pom.xml proto '*/src/main/java/*' | tar -x -C "$old"
  maven -f "$old/proto/pom.xml" generate-sources
  sources=$(printf '%s:' "$old"/*/src/main/java)$old/proto/target/generated-sources/protobuf
  compile "$old_client" "$third_party" "$sources" "$old"/{client,model}/src/main/java
  if [ -d "$old/test-kit" ]; then # the first release had none
    compile "$old/test-kit.jar" "$third_party:$test_libraries" "$sources" "$old/test-kit/src/main/java"
  fi
  api_types >"$old/api-types.tmp"
  mv "$old/api-types.tmp" "$old/api-types"
}

check_test_kit() {
  [ ! -d "$old/test-kit" ] ||
    compare_api "$old/test-kit.jar" "$tools/test-kit.jar" io.flotilla.testkit.FlotillaCluster "$old_client:$libraries:$test_libraries"
}

# pom_version NAME: the property NAME.version of the parent pom.
pom_version() { sed -n "s#.*<$1\.version>\(.*\)</.*#\1#p" pom.xml; }

require_build
ensure_tools
mkdir -p "$tools"
third_party=$(find "$FLOTILLA_LIB/" -name '*.jar' ! -name 'flotilla-*' | paste -sd: -)
libraries=$(printf '%s:' "$FLOTILLA_LIB"/flotilla-proto-*.jar)$third_party
[ -f "$buf" ] || maven -Pchecks -pl proto dependency:copy@fetch-buf
chmod +x "$buf"
fetch_jar com.github.siom79.japicmp japicmp "$japicmp_version"
fetch_jar org.javassist javassist "$javassist_version"
fetch_jar org.junit.jupiter junit-jupiter-api "$(pom_version junit)"
fetch_jar org.awaitility awaitility "$(pom_version awaitility)"
fetch_jar org.hamcrest hamcrest "$hamcrest_version"
fetch_jar org.opentest4j opentest4j "$opentest4j_version"
test_libraries=$(printf '%s\n' "$tools"/{junit-jupiter-api,awaitility,hamcrest,opentest4j}-*.jar | paste -sd: -)

# The distribution holds neither the test kit nor JUnit.
compile "$tools/test-kit.jar" "$(printf '%s:' "$FLOTILLA_LIB"/*.jar)$test_libraries" '' test-kit/src/main/java

releases=$("$FLOTILLA_SCRIPTS/build-release.sh" --list)
for release in $releases; do
  old=$tools/api-${release:0:7} old_client=$tools/api-${release:0:7}/client.jar
  [ -f "$old/api-types" ] || compile_apis
  failed=''
  check_schema || failed='the schema'
  check_client || failed="${failed:+$failed and }the client API"
  check_test_kit || failed="${failed:+$failed and }the test kit"
  [ -z "$failed" ] || die "$failed failed the check against release ${release:0:7}; add to an API, never rename or remove"
  say "the schema and $(wc -l <"$old/api-types") types of the client API are compatible with release ${release:0:7}"
done
