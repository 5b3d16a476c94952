#!/usr/bin/env bash
# Checks release.sh on a copy of the files that name the version. Fails if release.sh would leave one of them out.
#
# Usage: check-release.sh
#
# Takes seconds, because the copy has stand-ins for the scripts that run Maven and the tests.
set -euo pipefail
# shellcheck source=scripts/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

no_options "$@"
cd "$FLOTILLA_ROOT"
[ -e .git ] || { say "left out: the check of release.sh, which needs a git checkout" && exit 0; }
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
log=$work/log baseline=testing/system-tests/src/test/resources/released/interfaces/scripts.txt

# Only the files that name the version or that release.sh needs, committed or not.
number=$(sed -n 's#^  <version>\([0-9.]*\).*#\1#p' pom.xml)
mkdir "$work/a copy"
git grep --untracked -lIF "$number" | sort -u - <(printf '%s\n' .gitignore .mvn/* CHANGELOG.md scripts/{lib,dev/release,dev/check-patches}.sh $baseline) |
  tar -cf - -T - | tar -xf - -C "$work/a copy"
cd "$work/a copy"
export GIT_CONFIG_GLOBAL=/dev/null GIT_CONFIG_NOSYSTEM=1
git init --quiet
git config user.name test
git config user.email test@localhost
git config gc.auto 0

save() { git add --all && git commit --quiet --message "$1"; }
stand_in() { { say '#!/usr/bin/env bash' && cat; } >"scripts/$1" && chmod +x "scripts/$1"; }
release() { scripts/dev/release.sh "$@" >"$log" 2>&1 || die "release.sh $* failed: $(cat "$log")"; }
has() { grep -qF -- "$2" "$1" || die "$1 lacks '$2'"; }

# refused MESSAGE ARGUMENT...: release.sh fails with this message, and leaves the checkout as it was.
refused() {
  local before
  before=$(git rev-parse HEAD && git status --porcelain)
  ! scripts/dev/release.sh "${@:2}" >"$log" 2>&1 || die "release.sh ${*:2} did not fail with '$1'"
  grep -qF -- "$1" "$log" || die "release.sh ${*:2} did not fail with '$1', but: $(cat "$log")"
  [ "$(git rev-parse HEAD && git status --porcelain)" = "$before" ] || die "release.sh ${*:2} failed, but changed the checkout"
}

# has_versions MAVEN NPM PYTHON
has_versions() {
  local file
  for file in $(git grep -l '<artifactId>flotilla-parent<' -- '*pom.xml') docs/develop/{java-client,test-kit}.md; do
    has "$file" "<version>$1</version>"
  done
  has distribution/helm/flotilla/Chart.yaml "appVersion: $1"
  for file in sdk/node/package{,-lock}.json examples/node/package-lock.json; do has "$file" "\"version\": \"$2\""; done
  has sdk/python/pyproject.toml "version = \"$3\""
}

stand_in build.sh <<<'! printenv BUILD'
cat >mvnw <<'END'
#!/usr/bin/env bash
for argument; do
  case $argument in
    dependency:collect) mkdir -p cli/target && echo '   org.a:lib:jar:linux:1.2.9.Final:runtime' >cli/target/runtime-jars.txt ;;
    -Dmaven.repo.local=*)
      mkdir -p "${argument#*=}/org/a/lib"
      printf '<version>%s</version>\n' $VERSIONS >"${argument#*=}/org/a/lib/maven-metadata-central.xml" ;;
  esac
done
END
chmod +x mvnw
export VERSIONS='1.2.9.Final 1.2.10.Final 1.2.11.CR1 1.3.0.Final'
mkdir -p .ci
printf '%s\n' '# A comment.' 'org.a:* 1.2.10.Final It needs Java 29.' >.ci/excused-patches
stand_in test.sh <<'END'
[ "$1 $2 $3" = '--all --keep-going --results' ] || exit 2
for item in ${PASS:-}; do echo "$(git rev-parse --short=10 HEAD) class $item"; done >>"$4"
[ -z "${COMMIT:-}" ] || git commit --quiet --allow-empty --message "$COMMIT"
! printenv TESTS
END
stand_in kafka-suites.sh <<'END'
printf 'PASSED\t%s\n' ${CASES:-FetchTest} >>"$2"
! printenv SUITES
END
stand_in dev/check-compatibility.sh <<<"grep -qx recorded $baseline || echo recorded >>$baseline"
stand_in package.sh <<'END'
[ -z "${FAIL:-}" ] || { echo "$FAIL" && exit 1; }
name=flotilla-$(sed -n 's/^version: //p' distribution/helm/flotilla/Chart.yaml)
mkdir -p dist run "target/$name/bin"
echo "echo '${name/-/ } (commit $(git describe --always --dirty --abbrev=10 '--exclude=*'))'" >"target/$name/bin/flotilla"
chmod +x "target/$name/bin/flotilla"
tar -czf "dist/$name.tar.gz" -C target "$name"
END
save copy

planned=90.0.0 version=100.0.0 next=100.1.0
TESTS=failing VERSIONS='' release "$planned-SNAPSHOT"
refused "is not a version" "v$version"
refused "is lower than" 9.0.0
say "image: flotilla:$planned" >new.yaml
refused "uncommitted changes" "$version"
save "name the version in a new file"
refused "new.yaml:1:" --version-only "$version"
git reset --quiet --hard HEAD~
FAIL=interrupted refused interrupted "$version"
VERSIONS+=' 1.2.11.Final' refused 'org.a:lib 1.2.9.Final -> 1.2.11.Final: NOT TAKEN' "$version"
VERSIONS='' refused 'the look-up failed' "$version"
say 'org.a:* 1.2.10.Final' >.ci/excused-patches
save "give no reason"
refused 'expected GROUP:ARTIFACT VERSION REASON' "$version"
git reset --quiet --hard HEAD~
BUILD='compilation failed' refused 'compilation failed' "$version"
[ ! -s "run/release-$version/kafka-suites.tsv" ] || die "release.sh ran Kafka's suites on the jars of an earlier build"
! COMMIT=untested scripts/dev/release.sh "$version" >"$log" 2>&1 || die "release.sh released a commit that was made during the tests"
has "$log" 'the checkout changed during the tests'
! COMMIT=broken BUILD=failed scripts/dev/release.sh "$version" >"$log" 2>&1 || die "release.sh ignored a failed build"
has "$log" 'the checkout changed during the tests'
SUITES='FAILED FetchRequestTest' PASS=Forgotten refused 'FAILED FetchRequestTest' "$version"
TESTS='FAILED KvLogTest' PASS='A B' CASES='C D' refused "release.sh --resume $version" "$version"
first=$(git rev-parse --short=10 HEAD)
! COMMIT=fix TESTS=failing PASS=Stale CASES=Stale scripts/dev/release.sh --resume "$version" >"$log" 2>&1 || die "release.sh ignored a failure"
second=$(git rev-parse --short=10 HEAD)

mkdir -p cli/target/flotilla/lib
PASS='B KvLogTest' CASES=D release --resume "$version"
printf '%s\n' "$first "{'class A','kafka-case C'} "$second "{'class B','class KvLogTest','kafka-case D'} | sort |
  diff - "run/release-$version/commits.txt" || die "release.sh --resume reported the wrong commits"
has "$log" "$second     2 class"
has_versions "$version" "$version" "$version"
has CHANGELOG.md "## $version ("
has docs/operate/upgrading.md "## Version $version"
has $baseline recorded
[ -f "dist/flotilla-$version.tar.gz" ] || die "the packages are not in dist/"
[ ! -e cli/target/flotilla/lib ] || die "the jars of the old version are still there"
git tag "v$version"
TESTS=failing VERSIONS='' release "$version"
[ "$(git describe --tags --dirty)" = "v$version" ] || die "repeating the release changed the checkout"
refused "is lower than" "$version-SNAPSHOT"
refused "first start the next one" "$next"
git commit --quiet --allow-empty --message later
refused "already released" "$version"

release "$next-SNAPSHOT"
has_versions "$next-SNAPSHOT" "$next-dev" "$next.dev0"
TESTS=failing VERSIONS='' release --version-only "$next"
for number in "$version" "$next"; do
  has CHANGELOG.md "## $number ("
  has docs/operate/upgrading.md "## Version $number"
done
say "ok: release.sh sets every version, refuses what it should, and can be repeated"
