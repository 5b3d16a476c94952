#!/usr/bin/env bash
# Makes a release in this checkout: sets the version everywhere, records the compatibility baselines, commits both, and builds every
# package of that commit into dist/. It pushes and publishes nothing, and ends by listing what is left to do.
#
# Usage: release.sh [--version-only | --resume] VERSION
#
#   VERSION          MAJOR.MINOR.PATCH for a release; with -SNAPSHOT, only starts the work on that version
#   --version-only   only set the version and commit it, which needs no build
#   --resume         after a fix or an interruption: run CI's list, and of the other tests only those that have not passed
#
# A release needs every newer patch release of a library to be taken or excused (check-patches.sh). It then runs test.sh --all and
# Kafka's suites (kafka-suites.sh), and prints on which commit each test passed. It needs root and all tools of sdk/package.sh.
#
# The checkout must have no uncommitted changes, and changes only once every step has passed. The results of the tests stay in
# run/release-VERSION. After a failure, the work and Maven's logs stay in run/release.
set -euo pipefail
# shellcheck source=scripts/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

new='' version_only=false resume=false
for argument in "$@"; do
  case "$argument" in
    --version-only) version_only=true ;;
    --resume) resume=true ;;
    -h | --help) usage_of "$0"; exit 0 ;;
    -*) die "unknown option '$argument'; see --help" ;;
    *) [ -z "$new" ] || die "give only one version; see --help"; new=$argument ;;
  esac
done

is_snapshot() { [[ $1 == *-SNAPSHOT ]]; }

check_version() {
  local part='(0|[1-9][0-9]*)'
  [ -n "$new" ] || die "give the version; see --help"
  [[ $new =~ ^$part\.$part\.$part(-SNAPSHOT)?$ ]] || die "'$new' is not a version; write MAJOR.MINOR.PATCH, with or without -SNAPSHOT"
  [ "$new" != "$old" ] || return 0
  if [ "$new" = "$old-SNAPSHOT" ] || ! printf '%s\n' "$old_number" "$new_number" | sort -C -t . -k 1,1n -k 2,2n -k 3,3n; then
    die "$new is lower than the current version, $old"
  fi
  is_snapshot "$old" || is_snapshot "$new" || die "$old is a release; first start the next one: release.sh $new-SNAPSHOT"
}

check_checkout() {
  local changes
  [ -e .git ] || die "a release needs a git checkout"
  changes=$(git status --porcelain --untracked-files=normal)
  [ -z "$changes" ] || die "the checkout has uncommitted changes; commit or remove them:"$'\n'"$changes"
  git var GIT_COMMITTER_IDENT >/dev/null 2>&1 || die "git cannot commit; set user.name and user.email with git config"
  if tagged=$(git rev-parse --quiet --verify "refs/tags/v$new_number^{commit}") && [ "$tagged" != "$(git rev-parse HEAD)" ]; then
    die "$new_number is already released, as the tag v$new_number; check that out to build its packages again"
  fi
}

# An item that ran twice counts for the later commit.
report_tests() {
  say "the tests passed, or failed as Kafka's suites list it, on these commits:"
  awk -F '\t' '
    FILENAME ~ /tsv$/ && /^#/ { commit = substr($0, 3); next }
    FILENAME ~ /tsv$/ { passed["kafka-case " $2] = commit; next }
    { passed[substr($0, index($0, " ") + 1)] = substr($0, 1, index($0, " ") - 1) }
    END { for (item in passed) print passed[item], item }' "$results/tests.txt" "$results/kafka-suites.tsv" | sort >"$results/commits.txt"
  cut -d' ' -f1,2 "$results/commits.txt" | uniq -c | awk '{ printf "    %s  %4d %s\n", $2, $1, $3 }'
  say "CI's list ran on $(git rev-parse --short=10 HEAD); $results/commits.txt has the commit of each other item"
}

# discard_if_changed RESULTS COMMIT: unless the checkout is that commit, restores the earlier results, and fails.
discard_if_changed() {
  if [ "$(git rev-parse HEAD && git status --porcelain)" != "$2" ]; then
    rm -rf "$1" && mv "$1.before" "$1"
    die "the checkout changed during the tests, so their results were discarded; repeat the command"
  fi
  rm -rf "$1.before"
}

run_tests() {
  local results=run/release-$new passed=true tested
  tested=$(git rev-parse HEAD)
  $resume || rm -rf "$results"
  mkdir -p "$results"
  rm -rf "$results.before" && cp -R "$results" "$results.before"
  # shellcheck disable=SC2064 # the variables are local
  trap "discard_if_changed $results $tested" EXIT
  # Kafka's suites run in any case, so that one run finds all that needs a fix.
  scripts/test.sh --all --keep-going --results "$results/tests.txt" || passed=false
  # If that build failed, the jars are those of an earlier one.
  scripts/build.sh
  # The suites ignore this line. A result belongs to the commit above it.
  say "# $(git rev-parse --short=10 HEAD)" >>"$results/kafka-suites.tsv"
  scripts/kafka-suites.sh --results "$results/kafka-suites.tsv" || passed=false
  trap - EXIT
  discard_if_changed "$results" "$tested"
  $passed || die "some tests failed; commit a fix, and then run: release.sh --resume $new"
  report_tests
}

# replace PERL PATHSPEC...: edits the tracked files, each as one string.
replace() { git ls-files -z -- "${@:2}" | xargs -0 perl -0777 -pi -e "$1"; }

# Sets the version wherever a build or a reader takes it from. npm and Python have their own ways to write a snapshot.
set_declared_versions() {
  replace "s{<artifactId>flotilla-[a-z-]+</artifactId>\s*<version>\K\Q$old\E(?=<)}{$new}g" '*pom.xml' 'docs/*.md'
  replace "s{^(version|appVersion): \K.*}{$new}mg" distribution/helm/flotilla/Chart.yaml
  replace "s{\"name\": \"flotilla-client\",\s*\"version\": \"\K[^\"]*}{${new/-SNAPSHOT/-dev}}g" '*/package.json' '*/package-lock.json'
  replace "s{^version = \"\K[^\"]*}{${new/-SNAPSHOT/.dev0}}m" sdk/python/pyproject.toml
}

# The manual, comments and messages say "before version X" of the snapshot. If it gets another number, X will never exist.
renumber_snapshot() {
  local files=()
  mapfile -t files < <(git grep -lF -e "$old_number" -e "#version-${old_number//./}" -- '*.md' '*.java' '*.proto')
  replace "s{(?<![\w.])\Q$old_number\E(?![-.]?\w)}{$new_number}g; s{#version-\K${old_number//./}\b}{${new_number//./}}g" "${files[@]}"
}

# Fails if a file still names the snapshot. In poms and lock files, a plain number is the version of a library.
check_nothing_is_left() {
  local number="(^|[^0-9.])${old_number//./\\.}" left
  left=$(
    git grep -nIE "${number}[-.~](SNAPSHOT|dev)" || true
    [ "$old_number" = "$new_number" ] || git grep -nIE "$number([^0-9]|$)" -- ':!*pom.xml' ':!*package-lock.json' ':!.ci' || true
  )
  [ -z "$left" ] || die "these lines name the version; take it from the pom, or add them to release.sh:"$'\n'"$(sort -u <<<"$left")"
}

# Dates the notes of a release, or adds the empty ones of the next.
update_notes() {
  local changelog=CHANGELOG.md upgrading=docs/operate/upgrading.md today
  today=$(date -u +%F)
  if ! is_snapshot "$new"; then
    grep -qx '## Unreleased' $changelog || die "$changelog has no section '## Unreleased'"
    grep -q '^Not released yet\.' $upgrading || die "$upgrading has no section that starts with 'Not released yet.'"
    replace "s{^## \KUnreleased\$}{$new ($today)}m" $changelog
    replace "s{^Not released yet}{Released on $today}m" $upgrading
  elif ! is_snapshot "$old"; then
    replace 's{^(?=## )}{## Unreleased\n\n}m' $changelog
    replace "s{^(?=## Version .*\n\n.*?( Supports .*?\.))}{## Version $new_number\n\nNot released yet.\$1\n\n}m" $upgrading
  fi
}

set_version() {
  set_declared_versions
  if is_snapshot "$old"; then
    [ "$old_number" = "$new_number" ] || renumber_snapshot
    check_nothing_is_left
  fi
  update_notes
}

commit() { git diff --quiet || git commit --quiet --all --message "$1"; }

build_packages() {
  local printed
  # With CI set, a package whose tools are missing is an error.
  CI=true scripts/package.sh
  tar -xzf "dist/flotilla-$new.tar.gz" -C run
  printed=$("run/flotilla-$new/bin/flotilla" --version)
  [ "$printed" = "flotilla $new (commit $(git rev-parse --short=10 HEAD))" ] ||
    die "the tar.gz is not a clean build of the release: its --version prints '$printed'"
}

cd "$FLOTILLA_ROOT"
unset FLOTILLA_LIB
old=$(sed -n 's#^  <version>\(.*\)</version>#\1#p' pom.xml) work=$FLOTILLA_ROOT/run/release
old_number=${old%-SNAPSHOT} new_number=${new%-SNAPSHOT}
check_version
check_checkout
if is_snapshot "$new"; then version_only=true; fi
# The packages of a tagged release can always be built again.
if ! $version_only && { [ -z "$tagged" ] || [ "$new" != "$old" ]; }; then
  scripts/dev/check-patches.sh || die "$new is not ready to be released"
  run_tests
fi

# A second work tree has nothing of an earlier build, and keeps a failure out of the checkout.
rm -rf "$work"
git worktree add --quiet --force --detach "$work" HEAD
cd "$work"
[ "$new" = "$old" ] || set_version
if $version_only; then
  commit "build: set the version to $new"
else
  scripts/build.sh
  scripts/dev/check-compatibility.sh --record
  # Before the packages, which name their commit.
  commit "build: release $new"
  build_packages
fi
release=$(git rev-parse HEAD)

cd "$FLOTILLA_ROOT"
# A later build would put its jars beside those of the old version, and both would be on the class path.
[ "$new" = "$old" ] || rm -rf {.,testing}/*/target/flotilla
git merge --quiet --ff-only "$release" || die "the checkout has changed meanwhile; repeat the command"
$version_only || { rm -rf dist && mv "$work/dist" dist; }
git worktree remove --force "$work"

if $version_only; then
  say "the version is $new, at commit ${release:0:10}; nothing was built"
  exit 0
fi
cat <<END
$new is commit ${release:0:10}, and its packages are in dist/. Nothing was pushed or published. Left to do:

  1. Review the commit, and check the packages as root: scripts/dev/check-packages.sh --dist dist
  2. Tag the commit, and push both: git tag v$new ${release:0:10}
  3. Publish dist/ with its SHA256SUMS, and the image of: docker build --tag flotilla:$new .
  4. Start the next version: scripts/dev/release.sh NEXT-SNAPSHOT
  5. Add the release to the upgrade tests: see "After a release" in CONTRIBUTING.md
END
