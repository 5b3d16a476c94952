#!/usr/bin/env bash
# Compiles a release from git history, for the upgrade tests.
#
# Usage: build-release.sh [--image] [COMMIT]
#        build-release.sh --list
#
#   COMMIT    the release (default: the last)
#   --list    print the commits of all releases, oldest first
#   --image   also build its container image, flotilla:release
#
# The result has the libraries that the release's poms name. It is cached in target/releases, and its directory is printed.
set -euo pipefail
# shellcheck source=scripts/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

releases=(c89dc943ae0d0f229878b40fe3aedb92caad2f3a fc2caed7ef73b779c80787a5d3e24b30a91502e3
  4f9dc501f5f01ea2fa1e579d55ef235ec699c9a6 4f48bef238354204347cf9b87d8c0c4b7d2e49ef 6c0e92035318bffd7f3f495eb1f1b7fed1fc9373
  f97fbff7cb10b42f92ddd659b3b7d6f529e3f21e)
release=${releases[-1]}

image=false
for argument in "$@"; do
  case "$argument" in
    --image) image=true ;;
    -h | --help) usage_of "$0"; exit 0 ;;
    --list) printf '%s\n' "${releases[@]}"; exit 0 ;;
    -*) die "unknown option '$argument'; see --help" ;;
    *) release=$(printf '%s\n' "${releases[@]}" | grep "^$argument" | sed -n 1p) || die "'$argument' is not a release; see --list" ;;
  esac
done
old=$FLOTILLA_ROOT/target/releases/${release:0:7}

# Maven generates the stubs and resolves the libraries. One run of javac is faster than Maven's run for each module.
compile() {
  local modules
  cd "$FLOTILLA_ROOT"
  git cat-file -e "$release^{commit}" 2>/dev/null ||
    die "release ${release:0:7} is not in the git history here; use a full clone, or run: git fetch --unshallow"
  mapfile -t modules < <(git ls-tree --name-only "$release" model schema client metadata-quorum broker gateway kafka-protocol mirror server cli)
  ensure_tools
  say "compiling release ${release:0:7}"
  rm -rf "$old"
  mkdir -p "$old"
  git archive "$release" LICENSE '*pom.xml' proto scripts docker "${modules[@]/%//src/main}" | tar -x -C "$old"
  cd "$old"
  "$FLOTILLA_ROOT/mvnw" -q -B -pl cli -am process-classes dependency:copy-dependencies -Dmaven.main.skip \
    -DincludeScope=runtime -DexcludeGroupIds=io.flotilla >maven.log 2>&1 ||
    { cat maven.log && die "cannot get the stubs and libraries of release ${release:0:7}"; }
  mv cli/target/dependency lib.tmp
  find "${modules[@]}" proto/target/generated-sources -name '*.java' >sources
  "$JAVA_HOME/bin/javac" -J-XX:TieredStopAtLevel=1 -J-XX:+UseSerialGC -J-Xms1g --release 17 -encoding UTF-8 -parameters \
    -proc:none -nowarn -d classes -cp 'lib.tmp/*' @sources
  "$JAVA_HOME/bin/jar" -c0f lib.tmp/flotilla-client.jar \
    -C classes io/flotilla/client -C classes io/flotilla/model -C classes io/flotilla/proto
  rm -rf classes/io/flotilla/{client,model,proto}
  "$JAVA_HOME/bin/jar" -c0f lib.tmp/flotilla-server.jar -C classes . -C server/target/classes . -C cli/target/classes .
  rm -rf classes sources proto "${modules[@]}"
  mv lib.tmp lib
}

# Two tests may need the same release at once.
mkdir -p "${old%/*}"
exec 9>"$old.lock"
if command -v flock >/dev/null; then flock 9; fi
if ! [ -d "$old/lib" ]; then compile >&2; fi
if $image; then
  # The release's own base has an older Java, which cannot run the chaos workloads.
  "$FLOTILLA_SCRIPTS/build-image.sh" --base-only >&2
  FLOTILLA_LIB=$old/lib "$old/scripts/build-image.sh" --tag flotilla:release --base "$BASE_IMAGE" >&2
fi
say "$old"
