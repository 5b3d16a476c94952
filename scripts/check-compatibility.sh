#!/usr/bin/env bash
# Checks the schema (buf breaking) and the Java client API (japicmp) against the last release. Run it after a build.
#
# Usage: check-compatibility.sh
#
# The release is compiled from git history on the first run and cached in target/compatibility. Exits with 1 and lists the
# incompatible changes if there are any. Stored data is checked by the process test ReleasedDataTest.
set -euo pipefail
# shellcheck source=scripts/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

japicmp_version=0.27.0 javassist_version=3.30.2-GA

case "${1:-}" in
  '') ;;
  -h | --help) usage_of "$0"; exit 0 ;;
  *) die "unknown option '$1'; see --help" ;;
esac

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

# Not --only-incompatible: it hides source-only breaks, such as a new abstract method, from the exit code too.
check_client() {
  local new classpath=$tools/japicmp-$japicmp_version.jar:$tools/javassist-$javassist_version.jar:$libraries
  new=$(printf '%s\n' "$FLOTILLA_LIB"/flotilla-{client,model,proto}-*.jar | paste -sd: -)
  "$(java_command)" -XX:TieredStopAtLevel=1 -cp "$classpath" japicmp.JApiCmp --old "$old_client" --new "${new//:/;}" \
    --old-classpath "$old_client:$libraries" --new-classpath "$new:$libraries" \
    --include "$(paste -sd';' "$old/api-types")" --only-modified \
    --error-on-binary-incompatibility --error-on-source-incompatibility >"$tools/japicmp.log" 2>&1 ||
    { cat "$tools/japicmp.log" && false; }
}

require_build
ensure_tools
mkdir -p "$tools"
libraries=$(find "$FLOTILLA_LIB/" -name '*.jar' ! -name 'flotilla-*' | paste -sd: -)
old=$("$FLOTILLA_SCRIPTS/build-release.sh")
old_client=$old/lib/flotilla-client.jar
if [ ! -f "$old/api-types" ]; then
  api_types >"$old/api-types.tmp"
  mv "$old/api-types.tmp" "$old/api-types"
fi
[ -f "$buf" ] || maven -Pchecks -pl proto dependency:copy@fetch-buf
chmod +x "$buf"
fetch_jar com.github.siom79.japicmp japicmp "$japicmp_version"
fetch_jar org.javassist javassist "$javassist_version"

failed=''
check_schema || failed='the schema'
check_client || failed="${failed:+$failed and }the client API"
[ -z "$failed" ] || die "$failed failed the check against release ${old##*/}; add to an API, never rename or remove"
say "the schema and $(wc -l <"$old/api-types") types of the client API are compatible with release ${old##*/}"
