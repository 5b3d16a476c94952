#!/usr/bin/env bash
# Checks which items test.sh --changed and CI select, the record of those that passed, and the look-up of patch releases.
#
# Usage: check-selection.sh
#
# It runs the real scripts in a small checkout, with stand-ins for Maven and for the scripts that run tests.
set -euo pipefail
# shellcheck source=scripts/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

no_options "$@"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
log=$work/log tests=broker/src/test/java/io/flotilla
mkdir -p "$work/a copy"/{.ci,scripts/lib}
cd "$FLOTILLA_ROOT"
cp --parents .ci/run scripts/{lib,test,shards,check-patches}.sh scripts/lib/{maven,suite,features,changed}.sh "$work/a copy"
cd "$work/a copy"
unset CI
export GIT_CONFIG_GLOBAL=/dev/null GIT_CONFIG_NOSYSTEM=1
git init --quiet
git config user.name test
git config user.email test@localhost

save() { git add --all && git commit --quiet --allow-empty --message change; }
write() { mkdir -p "$(dirname "$1")" && say "${2:-change}" >>"$1"; }
undo() { git reset --quiet --hard "${1:-HEAD}" && git clean --quiet -fd; }
stand_in() { { say '#!/usr/bin/env bash' && cat; } >"$1" && chmod +x "$1"; }
fail() { die "line ${BASH_LINENO[-3]}: $1; the output was:"$'\n'"$(cat "$log")"; }
passes() { "$@" >"$log" 2>&1 || fail "$* failed"; }
says() { grep -qF -- "$1" "$log" || fail "expected '$1'"; }
refuses() { ! "${@:2}" >"$log" 2>&1 || fail "${*:2} did not fail"; says "$1"; }

# lists NAMES COMMAND...: it prints exactly these items, in this order.
lists() {
  passes "${@:2}"
  [ "$(sed -nE 's/^(class|scenario|simulation|mutant|check) (.*[.])?//p' "$log" | paste -sd' ' -)" = "$1" ] || fail "expected '$1'"
}

create_checkout() {
  local name
  for name in kv/{Short,Long} storage/{Huge,Large} queues/{Queue,Upgrade}; do write "$tests/$name.java" '@Tag("slow")'; done
  write testing/simulator/src/test/java/Test.java
  write testing/simulator/src/main/mutants/lose-key.mutant
  write testing/simulator/src/main/java/io/flotilla/sim/run/Family.java '    KV(1),'
  write chaos-tests/src/main/java/io/flotilla/chaos/scenario/Scenario.java '    KILL('
  for name in kv storage queues; do write "broker/$name/Code.java"; done
  write pom.xml '  <version>70.0.0-SNAPSHOT</version>'
  write .gitignore target/
  touch .ci/{passed,excused-patches} README.md
  cat >.ci/plan <<'PLAN'
all   5 scenario kill storage
all  20 simulation kv kv
1   100 class kv.Short kv
1   900 class storage.Huge storage
1   400 class storage.Large storage
1     3 mutant lose-key kv
2   490 class kv.Long kv
2   200 class queues.Queue queues
2    10 class queues.Upgrade queues,releases
2   700 check console web
2   700 check packages web
PLAN
  cat >.ci/features <<'RULES'
{*.md,.ci/*,.gitignore,mvnw}  none
pom.xml                       all
broker/kv/*                   kv
broker/queues/*               queues,kv
broker/storage/*              storage,all
scripts/build-release.sh      releases
{scripts,chaos-tests}/*       web
{broker,testing}/*            none
RULES
}

# FAIL and SKIP name a class that does so. A batch of classes takes SLOW seconds by the clock. USER_ID is what "id -u" prints.
create_stand_ins() {
  local name
  cat >>scripts/lib.sh <<'SCRIPT'
id() { echo "${USER_ID:-0}"; }
for name in ensure_tools ensure_engine ensure_debian_packages engine_answers fetch_kafka java_major; do eval "$name() { :; }"; done
SCRIPT
  cat >>scripts/lib/suite.sh <<'SCRIPT'
for name in install_tools lint_scripts start_engine; do eval "$name() { :; }"; done
fetch_other_peers() { SECONDS=$((SECONDS + ${SLOW:-0})); }
SCRIPT
  for name in simulate check-{portability,release,selection,examples,console,packages,warnings,chart,compatibility,quickstart}; do
    stand_in "scripts/$name.sh" </dev/null
  done
  stand_in scripts/build-release.sh <<<'echo 0123456789'
  stand_in scripts/archive-classes.sh <<<true
  stand_in scripts/mutants.sh <<<'printf "%s 1.0 rule CAUGHT by a test\n" "$@"'
  stand_in mvnw <<'SCRIPT'
for argument; do
  value=${argument#*=}
  case $argument in
    verify) classes+=' unit.Default' ;;
    -Dtest=*) classes=${value//io.flotilla./} ;;
    -Dsurefire.excludesFile=*) classes=$(awk '$3 == "class" { print $4 }' .ci/plan | grep -vxFf <(cut -d/ -f3- "$value" | sed 's/.java//' | tr / .)) ;;
    -Dflotilla.chaos.scenarios=?*) echo "took 7 s: scenario $value" ;;
    dependency:collect) mkdir -p cli/target && echo "   org.a:lib:jar:linux:1.2.9.Final:runtime" >cli/target/runtime-jars.txt ;;
    -Dmaven.repo.local=*)
      mkdir -p "$value/org/a/lib" && printf '<version>%s</version>\n' $VERSIONS >"$value/org/a/lib/maven-metadata-central.xml" ;;
  esac
done
mkdir -p broker/target/surefire-reports
for class in ${classes//,/ }; do
  failures=0 skipped=0
  case $class in "$FAIL") failures=1 status=1 ;; "$SKIP") skipped=1 ;; esac
  printf '<testsuite time="1.0" tests="2" errors="0" skipped="%s" failures="%s">\n<testcase />\n<testcase />\n' $skipped $failures \
    >"broker/target/surefire-reports/TEST-io.flotilla.$class.xml"
done
exit "${status:-0}"
SCRIPT
}

check_tables() {
  write new/file && git add new
  refuses 'no rule matches new/file' scripts/shards.sh check
  undo
  sed -i 's/Short kv/Short kvv/' .ci/plan
  refuses '.ci/plan:3: "kvv" is not a feature' scripts/shards.sh check
  sed -i 's/ kvv//' .ci/plan
  refuses '.ci/plan:3: class kv.Short needs its features' scripts/shards.sh check
  undo
}

check_priority() {
  local list=(scripts/test.sh --changed --list)
  write README.md
  lists '' "${list[@]}"
  write $tests/storage/Large.java
  lists Large "${list[@]}"
  write broker/queues/New.java
  lists 'Large Queue Upgrade kv Short Long lose-key' "${list[@]}"
  save && write broker/kv/Code.java
  lists 'kv Short Long lose-key Large Queue Upgrade' "${list[@]}"
  lists 'kv Short Long lose-key' scripts/test.sh --changed HEAD --list
  refuses 'must be a commit' scripts/test.sh --changed unknown
  undo "$start"
}

check_changed() {
  write broker/kv/Code.java
  FAIL=unit.Default refuses 'not started (4 items' scripts/test.sh --changed
  FAIL=kv.Short refuses 'class: Short' scripts/test.sh --changed
  FAIL=kv.Short refuses 'or failed (1 items' env SECONDS=700 scripts/test.sh --changed # the default tests took all the time
  SKIP=kv.Short SLOW=200 passes scripts/test.sh --changed
  says 'skipped tests for lack of root or tools (1 items'
  says 'for lack of time (1 items, 490 s)'
  lists 'Short Long' scripts/test.sh --changed --list
  passes scripts/test.sh --changed
  says 'the default tests have passed'
  says 'every selected long item has passed'
}

check_record() {
  local others='kill Huge Large Queue Upgrade console packages'
  passes scripts/shards.sh record
  says 'not recorded'
  [ ! -s .ci/passed ] || fail "a run with uncommitted changes was recorded"
  save && passes scripts/shards.sh record && save
  lists "$others" scripts/shards.sh stale
  sed -i 's/70.0.0-SNAPSHOT/71.0.0/' pom.xml && write README.md && save
  lists "$others" scripts/shards.sh stale
  USER_ID=1000 passes scripts/test.sh --stale
  says 'need root and a running container engine (3 items'
  passes scripts/test.sh --stale
  passes scripts/shards.sh record && save
  lists '' scripts/shards.sh stale
  sed -i 's/^[0-9a-f]* \(check console\)/0123456789ab \1/' .ci/passed
  write broker/kv/Code.java && save
  lists 'kv Short lose-key Long console' scripts/shards.sh stale
  undo HEAD~
  sed -i 's/71.0.0/72.0.0/' pom.xml && write pom.xml && save
  lists 'kill kv Short Huge Large lose-key Long Queue Upgrade console packages' scripts/shards.sh stale
  undo "$start"
}

check_ci() {
  rm -rf target
  lists 'kill kv Short Huge Large lose-key' .ci/run --list
  write pom.xml && save
  lists 'kill kv Queue Large lose-key Short Huge' .ci/run --list
  passes .ci/run
  says 'of shard 1, which continues in the next run'
  passes scripts/shards.sh record && save
  lists 'Long Upgrade console packages' scripts/shards.sh stale
  lists 'kill kv Queue Large lose-key Short Huge' .ci/run --list
  passes scripts/shards.sh advance && save
  says 'shard 1 is not finished'
  lists 'kill kv Large lose-key' .ci/run --list
  passes scripts/shards.sh advance
  says shard=2
  sed -i 's/^base=.*/base=0123456789ab/' .ci/shard
  passes .ci/run --list
  says 'every feature counts as touched'
}

check_patches() {
  VERSIONS='1.2.8.Final 1.2.9.Final 1.2.10.CR1 1.3.0.Final' passes scripts/check-patches.sh
  VERSIONS='' refuses 'the look-up failed' scripts/check-patches.sh
  export VERSIONS='1.2.10.Final 1.2.9.Final'
  refuses 'org.a:lib 1.2.9.Final -> 1.2.10.Final: NOT TAKEN' scripts/check-patches.sh
  say 'org.a:* 1.2.10.Final' >.ci/excused-patches
  refuses 'expected GROUP:ARTIFACT VERSION REASON' scripts/check-patches.sh
  say 'org.a:* 1.2.10.Final It needs Java 21.' >.ci/excused-patches
  passes scripts/check-patches.sh
  VERSIONS+=' 1.2.11.Final' refuses 'NOT TAKEN' scripts/check-patches.sh
}

create_checkout
create_stand_ins
save
printf 'shards=2\nrotation=1\nshard=1\nbase=%s\n' "$(git rev-parse HEAD)" >.ci/shard
save
start=$(git rev-parse HEAD)
check_tables
check_priority
check_changed
check_record
check_ci
check_patches
say "ok: the selection of long items, their record and the look-up of patch releases"
