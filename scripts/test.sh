#!/usr/bin/env bash
# Runs the unit tests, Kafka conformance and a smoke test of each feature, on the build of build.sh or the quickstart. Then prints
# the time of each step, what it left out and one line of counts. This needs neither root nor a container engine. Only as root on
# Debian does it install missing tools.
#
# Usage: test.sh [--checks] [--compatibility] [--system] [--all | --shard [N] [--list] | --fast] [--no-containers] [--minutes M]
#                [--seeds N] [--mutants] [--kafka] [--packages] [--keep-going] [--jdk DIR]
#
# The full suite includes the first three options, and adds the slow tests, all multi-process tests, the examples, the web console, the
# container tests and the simulator. It needs a container engine, and root for the tests with ssh hosts, network faults or disk faults.
#
#   --checks         also the static checks: format, shellcheck, the Helm chart, Checkstyle, Error Prone and NullAway; compiles again
#   --compatibility  also compare the APIs, flags, config keys, metrics and routes with the released ones
#   --system         also the other tests that start nodes in the test's JVM, the long randomized tests, and the architecture rules
#   --all            everything: the full suite with every scenario and mutant, --seeds 240, --kafka, --packages and the quickstart
#   --shard [N]      what CI runs: the essential checks, and shard N of the rest of --all (default: the one in .ci/shard); see shards.sh
#   --share [N]      the former name of --shard; N may be up to 12, and wraps around
#   --list           with --shard, print what the shard holds and run nothing
#   --fast           leave out the multi-process smoke tests; overrides the options that select the full suite
#   --no-containers  the full suite without the image and the chaos scenarios
#   --minutes M      the full suite, with M minutes of faults per selected chaos scenario (default 0.1: one fault)
#   --seeds N        the full suite, with N non-vacuous simulator seeds (default 20), and N/4 for each feature (simulate.sh)
#   --mutants        also check that every known bug is caught (mutants.sh)
#   --kafka          the full suite, with Kafka Streams, Connect, MirrorMaker, Flink and a comparison with a Kafka broker
#   --packages       the full suite, then build the packages from the last commit and install them (check-packages.sh)
#   --keep-going     run the remaining tests and steps after a failure
#   --jdk DIR        build and test on the JDK (17 or later) in DIR
#
# Exits with 0 when everything holds. Maven's whole output is in target/test.log.
set -euo pipefail
# shellcheck source=scripts/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

ci_setting() { read_properties "$FLOTILLA_ROOT/.ci/shard" | sed -n "s/^$1=//p" | grep . || die ".ci/shard has no line '$1=N'"; }

shard='' list=false all=false full=false fast=false containers=true minutes=0.1 seeds='' mutants=false kafka=false with_packages=false
checks=false compatibility=false system=false keep_going=false
while [ $# -gt 0 ]; do
  case "$1" in
    --checks) checks=true; shift ;;
    --compatibility) compatibility=true; shift ;;
    --system) system=true; shift ;;
    --all) all=true full=true; shift ;;
    --shard | --share)
      full=true shard=$(ci_setting shard)
      if [[ ${2:--} != -* ]]; then
        shard=$2
        if [[ $1 == --share && $2 =~ ^([1-9]|1[0-2])$ ]]; then shard=$((($2 - 1) % $(ci_setting shards) + 1)); fi
        shift
      fi
      shift
      ;;
    --keep-going) keep_going=true; shift ;;
    --list) list=true; shift ;;
    --fast) fast=true; shift ;;
    --no-containers) full=true containers=false; shift ;;
    --minutes) full=true minutes=${2:?--minutes needs a number}; shift 2 ;;
    --seeds) full=true seeds=${2:?--seeds needs a number}; shift 2 ;;
    --mutants) mutants=true; shift ;;
    --kafka) full=true kafka=true; shift ;;
    --packages) full=true with_packages=true; shift ;;
    --jdk)
      export JAVA_HOME=${2:?--jdk needs a folder}
      [ -x "$JAVA_HOME/bin/javac" ] || die "--jdk $JAVA_HOME: there is no JDK in it"
      shift 2
      ;;
    -h | --help) usage_of "$0"; exit 0 ;;
    *) die "unknown option '$1'; see --help" ;;
  esac
done

# planned KIND: the names of the items of this kind, in all shards.
planned() { tr -d '\r' <"$FLOTILLA_ROOT/.ci/plan" | awk -v kind="$1" '!/^#/ && $3 == kind { print $4 }'; }

"$FLOTILLA_SCRIPTS/shards.sh" check >/dev/null
if $fast; then all=false full=false shard=''; fi
if $full; then checks=true compatibility=true system=true; else containers=false; fi
console=$full first_seed=1 scenarios='' selected_mutants=()
if [ -n "$shard" ]; then
  ! $all || die "--all and --shard exclude each other"
  plan=$("$FLOTILLA_SCRIPTS/shards.sh" list "$shard")
  if $list; then say "$plan"; exit 0; fi
  kafka=true first_seed=$(sed -n 's/^seeds from //p' <<<"$plan")
  scenarios=$(sed -n 's/^scenario //p' <<<"$plan" | paste -sd, -)
  mapfile -t selected_mutants < <(sed -n 's/^mutant //p' <<<"$plan")
  grep -qx 'check console' <<<"$plan" || console=false
  if $containers && grep -qx 'check packages' <<<"$plan"; then with_packages=true; fi
elif $list; then
  die "--list needs --shard"
elif $all; then
  kafka=true seeds=${seeds:-240} scenarios=all
  if $containers; then with_packages=true; fi
fi
if $all || $mutants; then mapfile -t selected_mutants < <(planned mutant); fi
seeds=${seeds:-20}
[[ $minutes =~ ^[0-9]+(\.[0-9]+)?$ ]] || die "--minutes $minutes: must be a number, 0.1 to 10"
[[ $seeds =~ ^[1-9][0-9]*$ ]] || die "--seeds $seeds: must be a number, 1 or more"

cd "$FLOTILLA_ROOT"
log=target/test.log checked=target/checked timings=target/test-timings.txt items=target/test-items.txt
held=true

# step NAME COMMAND...: runs the command unless an earlier step has failed, and records its time.
step() {
  local name=$1 started=$SECONDS result=''
  shift
  $held || $keep_going || { say "      -  $name: not run" >>"$timings"; return 0; }
  say "$name"
  "$@" || held=false result=': FAILED'
  printf '%5d s  %s\n' $((SECONDS - started)) "$name$result" >>"$timings"
}

# lane FUNCTION: runs a function of steps in a subshell, whose status is whether they held.
lane() { ("$1" && $held); }

# together FIRST SECOND: runs two lanes at once. They form a pipeline, because Ctrl-C would not stop a background job.
together() {
  # Descriptor 3 is closed, or the container engine would inherit it and keep this script's output open after its end.
  { lane "$1" >&3 3>&- | lane "$2" 3>&-; } 3>&1 || held=false
}

logged() { "$@" 2>&1 | tee -a "$log"; }

lint_scripts() {
  local scripts=(scripts/*.sh scripts/lib/*.sh scripts/flotilla scripts/kafka/kafka-tool docker/*.sh examples/*/*.sh .ci/run
    testing/system-tests/src/test/resources/hosts/*.sh distribution/src/deb/control/p* distribution/helm/flotilla/files/*
    testing/kubernetes/*.sh sdk/*.sh sdk/*/*.sh)
  if ! command -v shellcheck >/dev/null; then
    [ -z "${CI:-}" ] || die "the scripts cannot be checked: shellcheck is missing"
    say "scripts: NOT CHECKED, shellcheck is missing"
    return 0
  fi
  shellcheck --external-sources "${scripts[@]}"
}

# maven ARGUMENT...: runs Maven; the whole output goes to the log, modules, test classes and errors to the console.
maven() {
  mvn -B -ntp "$@" 2>&1 | tee -a "$log" | progress
}

# Filters Maven's output down to modules, test classes, errors and the messages of failed tests.
progress() {
  local line failing=false class='Tests run: ([0-9]+),.* Time elapsed: ([0-9.]+ s) -- in (.*)'
  local story='^(scenario|ready|kill|acks|txns|jobs|kv|gap|recovery|fault|leaders|outage|target|errors|usage|clients|bystander|expected|report|anomaly|verdict|kept|took|base:|image:) ?'
  local module='^.INFO. Building (flotilla-[a-z-]+) .*(.[0-9]+/[0-9]+.)$'
  while IFS= read -r line; do
    if [[ $line =~ $module ]]; then
      say "${BASH_REMATCH[2]} ${BASH_REMATCH[1]}"
    elif [[ $line =~ $story ]]; then
      say "    $line"
    elif [[ $line == '[INFO]'* || $line == '[WARNING]'* ]]; then
      failing=false
      if [[ $line =~ $class ]]; then say "    ${BASH_REMATCH[3]}: ${BASH_REMATCH[1]} tests, ${BASH_REMATCH[2]}"; fi
    elif [[ $line == '[ERROR] Failures:'* || $line == '[ERROR] Errors:'* ]]; then
      failing=summarised
    elif [[ $line == '[ERROR]'* && $failing != summarised ]]; then
      failing=true
      say "$line"
      # The rest is boilerplate.
      if [[ $line == *'[Help 1]'* ]]; then failing=summarised; fi
    elif [[ $failing == true && $line != $'\tat '* && -n $line ]]; then
      say "$line"
    fi
  done
}

# count ATTRIBUTE REPORT: a number in the head of a report of surefire.
count() {
  sed -n "/<testsuite /{s/.* $1=\"\([0-9]*\)[.\"].*/\1/p;q}" "$2"
}

# Adds up the reports of all modules; fails when a test failed or when there was none.
summary() {
  local report tests=0 failures=0 errors=0 skipped=0
  for report in {.,testing}/*/target/surefire-reports/TEST-*.xml; do
    [ -f "$report" ] || continue
    tests=$((tests + $(count tests "$report")))
    failures=$((failures + $(count failures "$report")))
    errors=$((errors + $(count errors "$report")))
    skipped=$((skipped + $(count skipped "$report")))
  done
  # A truncated CI log keeps its end.
  grep -E -A3 '^.ERROR.*(<<< (FAILURE|ERROR)!)$' "$log" | awk 'NR <= 40' || true
  say "Tests run: $tests, Failures: $failures, Errors: $errors, Skipped: $skipped"
  [ "$tests" -gt 0 ] && [ "$failures" = 0 ] && [ "$errors" = 0 ]
}

# Prints "SECONDS KIND NAME" for each test class, scenario, mutant and check that ran. A class whose tests were all skipped did not run.
items_run() {
  local report
  for report in {.,testing}/*/target/surefire-reports/TEST-*.xml; do
    if [ -f "$report" ] && [ "$(grep -c '<testcase ' "$report")" -gt "$(count skipped "$report")" ]; then
      say "$(count time "$report") class $(basename "${report#*/TEST-io.flotilla.}" .xml)"
    fi
  done
  sed -nE 's/^took +([0-9]+) s: (scenario [a-z0-9-]+)$/\1 \2/p; s/^([a-z0-9-]+) +([0-9]+)[.][0-9] .* CAUGHT .*/\2 mutant \1/p' "$log"
  sed -nE 's/^ *([0-9]+) s  (web )?(console|packages)( and monitoring files)?$/\1 check \3/p' "$timings"
}

# Fails in CI if an item of the shard did not run, for example because no Maven execution selects its tag.
check_shard_ran() {
  local missing
  missing=$(grep -E '^(class|scenario|mutant|check) ' <<<"$plan" | grep -vxFf <(cut -d' ' -f2- "$items")) || return 0
  say "left out: ${missing//$'\n'/, }"
  [ -z "${CI:-}" ] || ! $containers
}

report_times() {
  say "slowest items:"
  sort -rn "$items" | awk 'NR <= 20 { printf "%5d s  %s %s\n", $1, $2, $3 }'
  say "steps (some overlap):"
  cat "$timings"
  printf '%5d s  total\n' "$SECONDS"
}

report_left_out() {
  $checks || say "left out: static checks (--checks)"
  $compatibility || say "left out: compatibility with the releases (--compatibility)"
  $system || say "left out: the other tests that start nodes, the long randomized tests, and the architecture rules (--system)"
  ! $checks || command -v shellcheck >/dev/null || say "left out: shellcheck, which is not installed"
  if $fast; then say "left out: multi-process smoke tests"; fi
  $full || say "left out: slow tests, the full multi-process suite (with ssh hosts), the examples, the console, the simulator"
  ! $full || [ -x target/seaweedfs/bin/weed ] || say "left out: the tests against S3, which need SeaweedFS from conda-forge"
  ! $full || [ -x target/minio/bin/minio ] || say "left out: the tests against MinIO, which need it from conda-forge"
  $with_packages || say "left out: packages"
  grep '^left out: ' "$log" || true
  $containers || say "left out: container tests"
  [ ${#selected_mutants[@]} -gt 0 ] || say "left out: mutants"
  [ -z "$shard" ] || say "left out: the other shards of the long suites"
  if ! $all || ! $containers; then say "to run everything: scripts/test.sh --all"; fi
}

# Maven skips classes that are up to date, even if they were compiled without Error Prone.
remove_unchecked_classes() {
  local classes
  for classes in {.,testing}/*/target/{classes,test-classes}; do
    [ -d "$classes" ] || continue
    if ! [ -f "$checked" ] || [ -n "$(find "$classes" -name '*.class' -newer "$checked" -print -quit)" ]; then
      rm -rf "$classes"
    fi
  done
}

# runs_class NAME: whether the full suite has this long test class.
runs_class() { [[ -z $shard || $plan == *.$1* ]]; }

# fetch_zookeeper_kafka VERSION: into target/kafka/MAJOR.MINOR.
fetch_zookeeper_kafka() {
  mvn -B -ntp -q -Dstyle.color=never -f testing/system-tests/src/test/clients/apache-kafka-zookeeper/pom.xml \
    dependency:copy-dependencies -Dkafka.version="$1" -DoutputDirectory="$PWD/target/kafka/${1%.*}"
}

fetch_flink() {
  mvn -B -ntp -q -Dstyle.color=never -f testing/system-tests/src/test/clients/apache-flink/pom.xml \
    dependency:copy-dependencies -DoutputDirectory="$PWD/target/flink"
}

# Unpacked, not installed: the packages' own scripts would look up a realm in DNS, and start system services.
fetch_kdc() (
  [ ! -d target/kdc ] || return 0
  rm -rf target/kdc.tmp && mkdir -p target/kdc.tmp && cd target/kdc.tmp &&
    apt-get download -qq krb5-kdc krb5-admin-server krb5-user || return
  for package in *.deb; do dpkg-deb -x "$package" . || return; done
  mv ../kdc.tmp ../kdc
)

install_tools() {
  local packages=(shellcheck libc-l10n)
  if [ "$(id -u)" = 0 ] && command -v apt-get >/dev/null; then
    # One call, because each one updates the package lists and runs the triggers. The multi-host tests run sshd in network namespaces.
    if $full; then
      packages+=(kcat python3-kafka strace libsasl2-modules-gssapi-mit libkadm5srv-mit12 libss2 libverto-libev1 iproute2 openssh-server)
    fi
    if $containers; then packages+=(curl debootstrap debian-archive-keyring e2fsprogs iptables libfaketime xfsprogs); fi
    (ensure_debian_packages "${packages[@]}") || say "could not install ${packages[*]}"
    if $full; then fetch_kdc || say "could not download the Kerberos KDC"; fi
  fi
  ! $full || fetch_seaweedfs || say "could not install SeaweedFS with micromamba"
  ! $full || fetch_minio || say "could not install MinIO with micromamba"
}

fetch_peers() {
  fetch_kafka || return
  if $kafka && runs_class OldestKafkaMirrorTest; then fetch_zookeeper_kafka 2.1.1 || return; fi
  if $kafka && runs_class KafkaPromotionInventoryTest; then fetch_zookeeper_kafka 2.8.2 || return; fi
  if $kafka && runs_class FlinkExactlyOnceTest; then fetch_flink; fi
}

# A test compiles the releases that it lacks, but all of them together could exceed its timeout.
build_releases() { scripts/build-release.sh --list | logged xargs -n 1 scripts/build-release.sh; }

start_engine() {
  (ensure_engine) || { say "the container scenarios need a container engine; skip them with --no-containers" && return 1; }
  if runs_class ImageChaosTest; then
    command -v docker-compose >/dev/null || docker compose version >/dev/null 2>&1 || (ensure_debian_packages docker-compose) || return
  fi
  logged scripts/build-image.sh --base-only
}

check_format() {
  maven -q -T 2 spotless:check || { say "run: mvn spotless:apply" && false; }
}

# maven_tests ARGUMENT...: runs Maven with the selection of tests. Three modules run at once, so that the broker does not wait for
# the quorum's or the client's tests.
maven_tests() {
  local excluded=$PWD/target/other-shards.txt options=(-Dflotilla.kafka.ecosystem="$kafka") tags='chaos,slow,process&!smoke'
  if $fast; then tags+=,process; fi
  if ! $system; then
    tags+=,system
    options+=('-Dtest.system.tags=smoke,unit')
  fi
  $full || options+=(-Dtest.excluded.tags="$tags" -DskipProcessTests)
  if [ -n "$shard" ]; then
    # The file replaces Surefire's default, which excludes nested classes.
    { say '**/*$*'; planned class | grep -vxFf <(sed -n 's/^class //p' <<<"$plan") | sed 's#\.#/#g; s#.*#io/flotilla/&.java#'; } >"$excluded"
    options+=(-Dsurefire.excludesFile="$excluded")
  fi
  # The summary finds the failures in the reports.
  if $keep_going; then options+=(-Dmaven.test.failure.ignore=true); fi
  maven -T 3 "${options[@]}" "$@"
}

build_and_test_modules() {
  local status=0
  remove_unchecked_classes
  # The format has its own step, because Maven would check it after the slowest tests.
  maven_tests -Pchecks -Dspotless.check.skip=true -DskipSystemTests -DskipProcessTests verify || status=1
  scripts/check-warnings.sh "$log" || return
  touch "$checked"
  return $status
}

# These two stop at the test phase, which leaves the jars alone: the simulator or the quickstart's cluster may be running from them.
run_container_tests() {
  maven_tests -pl chaos-tests -am -DskipTests -Dtest.distribution.phase=test -DskipChaosTests=false \
    -Dflotilla.chaos.minutes="$minutes" ${scenarios:+"-Dflotilla.chaos.scenarios=$scenarios"} test
}

run_other_tests() {
  if $checks; then maven_tests -DskipTests -Dtest.distribution.phase=test -DskipSystemTests=false test; else maven_tests test; fi
}

build_lane() { step "build, static checks and module tests" build_and_test_modules; }

# The build is mostly a chain of modules, which leaves a core to these. They run in turn, because apt has a global lock.
tools_lane() {
  step "tools" install_tools
  step "scripts" lint_scripts
  if $full; then step "examples" logged scripts/check-examples.sh; fi
  if $containers; then step "container engine" start_engine; fi
  if $full && ! $console; then step "web console lint" logged scripts/check-console.sh --lint; fi
  # Last, so that the build has usually downloaded what both Maven processes need.
  step "format" check_format
  if $full; then step "Kafka's jars" fetch_peers; fi
  if $full && runs_class ReleasedClientsTest; then step "releases" build_releases; fi
}

tests_lane() {
  step "tests" run_other_tests
  together scripts_lane mutants_lane
}

scripts_lane() {
  if $console; then step "web console and monitoring files" logged scripts/check-console.sh; fi
  if $with_packages; then step "packages" logged scripts/check-packages.sh; fi
}

# Not in idle_lane, because a mutant's test has a deadline.
mutants_lane() {
  if [ ${#selected_mutants[@]} -gt 0 ]; then step "mutants" logged scripts/mutants.sh "${selected_mutants[@]}"; fi
}

# These only compute, so they use the CPU time that the tests leave while they wait.
idle_lane() {
  renice -n 19 -p "$BASHPID" >/dev/null
  if $checks; then step "Helm chart" logged scripts/check-chart.sh; fi
  if $compatibility; then step "compatibility with the releases" logged scripts/check-compatibility.sh; fi
  if $full; then step "simulator" logged scripts/simulate.sh --seeds "$seeds" --features $(((seeds + 3) / 4)) --from "$first_seed"; fi
}

ensure_tools
mkdir -p "${log%/*}"
: >"$log"
: >"$timings"
rm -rf {.,testing}/*/target/surefire-reports
say "JDK $(java_major): $(java_command); the whole output is in $log"
[ -z "$shard" ] || say "$plan"
if $checks; then together build_lane tools_lane; else step "build" logged scripts/build.sh; fi
# Not beside idle_lane: a low priority does not yield to containers, which are in another cgroup.
if $containers; then step "container tests" run_container_tests; fi
together tests_lane idle_lane
# Alone, because it replaces the jars if a source has changed meanwhile.
if $all || [ -n "$shard" ]; then step "quickstart" logged scripts/check-quickstart.sh; fi
items_run >"$items"
if [ -n "$shard" ]; then step "every item of the shard ran" check_shard_ran; fi
report_times
report_left_out
if $held && [ "$shard" = "$(ci_setting shard)" ]; then
  say "once shard $shard has passed in CI, run: scripts/shards.sh advance"
fi
summary || held=false
$held || die "some checks failed; see $log"
