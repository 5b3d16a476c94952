# The steps of test.sh beyond "mvn verify": the static checks, the compatibility check, the mutants and the full suite.
# It reads the options that test.sh has parsed, and needs Linux.
# shellcheck shell=bash disable=SC2016,SC2034,SC2154

# shellcheck source=scripts/lib/features.sh
. scripts/lib/features.sh

checked=target/checked timings=target/test-timings.txt items=target/test-items.txt

# planned KIND: the names of the items of this kind, in all shards.
planned() { read_tables '$3 == kind { print $4 }' kind="$1" .ci/plan; }

# Decides which scenarios, mutants, seeds and checks run.
select_items() {
  console=$full first_seed=1 scenarios='' selected_mutants=()
  if [ -n "$shard" ]; then
    kafka=true first_seed=$(sed -n 's/^seeds from //p' <<<"$plan")
    scenarios=$(sed -n 's/^scenario //p' <<<"$plan" | paste -sd, -)
    mapfile -t selected_mutants < <(sed -n 's/^mutant //p' <<<"$plan")
    grep -qx 'check console' <<<"$plan" || console=false
    if $containers && grep -qx 'check packages' <<<"$plan"; then with_packages=true; fi
  elif $all; then
    kafka=true seeds=${seeds:-240} scenarios=all
    if $containers; then with_packages=true; fi
  fi
  if $all || $mutants; then mapfile -t selected_mutants < <(planned mutant); fi
  [ ${#selected_mutants[@]} = 0 ] || mutants=true
  seeds=${seeds:-20}
}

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
  local scripts=(mvnw scripts/*.sh scripts/lib/*.sh scripts/flotilla scripts/kafka/kafka-tool docker/*.sh docker/nc examples/*/*.sh .ci/run
    testing/system-tests/src/test/resources/hosts/*.sh distribution/src/deb/control/p* distribution/helm/flotilla/files/*
    testing/kubernetes/*.sh sdk/*.sh sdk/*/*.sh)
  if ! command -v shellcheck >/dev/null; then
    [ -z "${CI:-}" ] || die "the scripts cannot be checked: shellcheck is missing"
    say "scripts: NOT CHECKED, shellcheck is missing"
    return 0
  fi
  shellcheck --external-sources "${scripts[@]}"
}

# Prints "SECONDS KIND NAME" for each test class, scenario, mutant and check that ran. A class whose tests were all skipped did not run.
items_run() {
  local report
  for report in {.,testing}/*/target/surefire-reports/TEST-*.xml; do
    if [ -f "$report" ] && [ "$(grep -c '<testcase ' "$report")" -gt "$(count skipped "$report")" ]; then
      say "$(count time "$report") class $(basename "${report#*/TEST-io.flotilla.}" .xml)"
    fi
  done
  other_items_passed
}

# The same for the scenarios, mutants and checks, which report their time only if they pass.
other_items_passed() {
  sed -nE 's/^took +([0-9]+) s: (scenario [a-z0-9-]+)$/\1 \2/p; s/^([a-z0-9-]+) +([0-9]+)[.][0-9] .* CAUGHT .*/\2 mutant \1/p' "$log"
  sed -nE 's/^ *([0-9]+) s  (web )?(console|packages)( and monitoring files)?$/\1 check \3/p' "$timings"
}

# Prints "KIND NAME" for each item of the plan that passed. A class did not if any of its tests was skipped.
items_passed() {
  local class report
  for class in $(planned class); do
    for report in {.,testing}/*/target/surefire-reports/"TEST-io.flotilla.$class.xml"; do
      if grep -qs '<testcase ' "$report" && [ "$(count failures "$report")$(count errors "$report")$(count skipped "$report")" = 000 ]; then
        say "class $class"
      fi
    done
  done
  other_items_passed | cut -d' ' -f2-
  sed -nE 's/^ *[0-9]+ s  (simulation [a-z]+)$/\1/p' "$timings"
  if grep -q ' s  simulator$' "$timings" && [ "$seeds" -ge 20 ]; then planned simulation | sed 's/^/simulation /'; fi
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

report_missing_tools() {
  ! $checks || command -v shellcheck >/dev/null || say "left out: shellcheck, which is not installed"
  ! $full || [ -x target/seaweedfs/bin/weed ] || say "left out: the tests against S3, which need SeaweedFS from conda-forge"
  ! $full || [ -x target/minio/bin/minio ] || say "left out: the tests against MinIO, which need it from conda-forge"
  grep '^left out: ' "$log" || true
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
runs_class() { [[ -z $plan || $plan == *.$1* ]]; }

# fetch_zookeeper_kafka VERSION: into target/kafka/MAJOR.MINOR.
fetch_zookeeper_kafka() {
  ./mvnw -B -ntp -q -Dstyle.color=never -f testing/system-tests/src/test/clients/apache-kafka-zookeeper/pom.xml \
    dependency:copy-dependencies -Dkafka.version="$1" -DoutputDirectory="$PWD/target/kafka/${1%.*}"
}

fetch_flink() {
  ./mvnw -B -ntp -q -Dstyle.color=never -f testing/system-tests/src/test/clients/apache-flink/pom.xml \
    dependency:copy-dependencies -DoutputDirectory="$PWD/target/flink"
}

# unpack_debian FOLDER PACKAGE...: into target/FOLDER. Not installed, because the packages' own scripts would start system services,
# and those of Kerberos would look up a realm in DNS.
unpack_debian() (
  local folder=$1 package
  shift
  [ ! -d "target/$folder" ] || return 0
  rm -rf "target/$folder.tmp" && mkdir -p "target/$folder.tmp" && cd "target/$folder.tmp" && apt-get download -qq "$@" || return
  for package in *.deb; do dpkg-deb -x "$package" . || return; done
  mv "../$folder.tmp" "../$folder"
)

fetch_kdc() { unpack_debian kdc krb5-kdc krb5-admin-server krb5-user; }

fetch_proxies() {
  runs_class LibraryNetworkTest || runs_class LibraryBalancerTest || runs_class LibraryFaultsBehind || return 0
  unpack_debian proxies nginx haproxy liblua5.3-0 libopentracing-c-wrapper0 libopentracing1
}

install_tools() {
  local packages=(shellcheck libc-l10n sqlite3)
  if [ "$(id -u)" = 0 ] && command -v apt-get >/dev/null; then
    # One call, because each one updates the package lists and runs the triggers. The multi-host tests run sshd in network namespaces.
    if $full; then
      packages+=(busybox kcat python3-kafka strace libsasl2-modules-gssapi-mit libkadm5srv-mit12 libss2 libverto-libev1 iproute2 openssh-server)
    fi
    if $containers; then packages+=(curl debootstrap debian-archive-keyring e2fsprogs iptables libfaketime xfsprogs); fi
    (ensure_debian_packages "${packages[@]}") || say "could not install ${packages[*]}"
    if $full; then fetch_kdc || say "could not download the Kerberos KDC"; fi
    if $full; then fetch_proxies || say "could not download nginx and HAProxy"; fi
  fi
  ! $full || fetch_seaweedfs || say "could not install SeaweedFS with micromamba"
  ! $full || fetch_minio || say "could not install MinIO with micromamba"
}

fetch_peers() { fetch_kafka && fetch_other_peers; }

fetch_other_peers() {
  if $kafka && runs_class OldestKafkaMirrorTest; then fetch_zookeeper_kafka 2.1.1 || return; fi
  if $kafka && runs_class KafkaPromotionInventoryTest; then fetch_zookeeper_kafka 2.8.2 || return; fi
  if $kafka && runs_class KafkaSuitesTest; then logged scripts/kafka-suites.sh --build || return; fi
  if $kafka && runs_class FlinkExactlyOnceTest; then fetch_flink; fi
}

# Whether a selected class runs a release.
needs_releases() {
  local name
  while read -r name; do
    ! runs_class "${name##*.}" || return 0
  done < <(awk '!/^#/ && $3 == "class" && $5 ~ /(^|,)releases/ { print $4 }' .ci/plan)
  false
}

# Before the tests: a test compiles the releases that it lacks, but all of them together could exceed its timeout.
build_releases() { scripts/dev/build-release.sh --list | logged xargs -n 1 scripts/dev/build-release.sh; }

start_engine() {
  (ensure_engine) || { say "the container scenarios need a container engine; skip them with --no-containers" && return 1; }
  if runs_class ImageChaosTest || runs_class KafkaImageChaosTest; then
    command -v docker-compose >/dev/null || docker compose version >/dev/null 2>&1 || (ensure_debian_packages docker-compose) || return
  fi
  logged scripts/build-image.sh --base-only
}

check_format() {
  maven -q -T 2 spotless:check || { say "run: mvn spotless:apply" && false; }
}

# maven_tests ARGUMENT...: runs Maven with the selection of tests.
maven_tests() {
  local excluded=$PWD/target/other-shards.txt options=(-Dflotilla.kafka.ecosystem="$kafka")
  if [ -n "$shard" ]; then
    # The file replaces Surefire's default, which excludes nested classes.
    { say '**/*$*'; planned class | grep -vxFf <(sed -n 's/^class //p' <<<"$plan") | sed 's#\.#/#g; s#.*#io/flotilla/&.java#'; } >"$excluded"
    options+=(-Dsurefire.excludesFile="$excluded")
  fi
  maven "${selection[@]}" "${options[@]}" "$@"
}

build_and_test_modules() {
  local status=0
  remove_unchecked_classes
  # The format has its own step, because Maven would check it after the slowest tests.
  maven_tests -Pchecks -Dspotless.check.skip=true -DskipSystemTests -DskipProcessTests verify || status=1
  scripts/dev/check-warnings.sh "$log" || return
  touch "$checked"
  return $status
}

# These two stop at the test phase, which leaves the jars alone: the simulator or the quickstart's cluster may be running from them.
run_container_tests() {
  maven_tests -pl chaos-tests -am -Pcontainers -DskipTests -Dtest.distribution.phase=test \
    -Dflotilla.chaos.minutes="$minutes" ${scenarios:+"-Dflotilla.chaos.scenarios=$scenarios"} test
}

run_other_tests() {
  maven_tests -DskipTests -Dtest.distribution.phase=test -DskipSystemTests=false -DskipProcessTests="$fast" test
}

build_lane() { step "build, static checks and module tests" build_and_test_modules; }

# The build is mostly a chain of modules, which leaves a core to these. They run in turn, because apt has a global lock.
tools_lane() {
  step "tools" install_tools
  step "scripts" lint_scripts
  step "portability" logged scripts/dev/check-portability.sh
  step "release script" logged scripts/dev/check-release.sh
  step "selection of tests" logged scripts/dev/check-selection.sh
  if $full; then step "examples" logged scripts/dev/check-examples.sh; fi
  if $containers; then step "container engine" start_engine; fi
  if $full && ! $console; then step "web console lint" logged scripts/dev/check-console.sh --lint; fi
  # Last, so that the build has usually downloaded what both Maven processes need.
  step "format" check_format
  if $full; then step "Kafka's jars" fetch_peers; fi
  if $full && needs_releases; then step "releases" build_releases; fi
}

tests_lane() {
  if $checks; then step "tests" run_other_tests; fi
  together scripts_lane mutants_lane
}

scripts_lane() {
  if $console; then step "web console and monitoring files" logged scripts/dev/check-console.sh; fi
  if $with_packages; then step "packages" logged scripts/dev/check-packages.sh; fi
}

# Not in idle_lane, because a mutant's test has a deadline.
mutants_lane() {
  if [ ${#selected_mutants[@]} -gt 0 ]; then step "mutants" logged scripts/dev/mutants.sh "${selected_mutants[@]}"; fi
}

# These only compute, so they use the CPU time that the tests leave while they wait.
idle_lane() {
  renice -n 19 -p "$BASHPID" >/dev/null
  if $checks; then step "Helm chart" logged scripts/dev/check-chart.sh; fi
  if $compatibility; then step "compatibility with the releases" logged scripts/dev/check-compatibility.sh; fi
  if $full; then step "simulator" logged scripts/dev/simulate.sh --seeds "$seeds" --features $(((seeds + 3) / 4)) --from "$first_seed"; fi
}

run_suite() {
  local tested='' commit
  if $full && [ -e .git ]; then tested=$(snapshot) commit=$(git rev-parse HEAD); fi
  select_items
  list_classes=$full
  : >"$timings"
  [ -z "$shard" ] || say "$plan"
  # Not in tools_lane, because the tests of model need it early in the build.
  command -v sqlite3 >/dev/null || (ensure_debian_packages sqlite3) || say "could not install sqlite3"
  if $checks; then together build_lane tools_lane; else step "build and tests" maven_tests verify; fi
  # Not beside idle_lane: a low priority does not yield to containers, which are in another cgroup.
  if $containers; then step "container tests" run_container_tests; fi
  together tests_lane idle_lane
  # Alone, because it replaces the jars if a source has changed meanwhile.
  if $all || [ -n "$shard" ]; then step "quickstart" logged scripts/dev/check-quickstart.sh; fi
  items_run >"$items"
  if [ -n "$shard" ]; then step "every item of the shard ran" check_shard_ran; fi
  report_times
  report_missing_tools
  grep '^left out: ' <<<"$plan" || true
  [ -z "$shard" ] || say "left out: the other shards of the long suites"
  if [ -n "$tested" ] && items_passed | note_passes "$tested" "$commit"; then
    say "to record the items that passed, run: scripts/shards.sh record"
  fi
  if $held && [ -n "$shard" ] && [ -z "$whole_shard" ]; then say "once this has passed in CI, run: scripts/shards.sh advance"; fi
}
