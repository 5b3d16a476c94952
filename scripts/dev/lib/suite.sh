# The steps of test.sh beyond "mvn verify". It reads the options that test.sh has parsed, and needs Linux.
# shellcheck shell=bash disable=SC2034,SC2154

# shellcheck source=scripts/dev/lib/items.sh
. scripts/dev/lib/items.sh
# shellcheck source=scripts/dev/lib/tools.sh
. scripts/dev/lib/tools.sh

checked=target/checked timings=target/test-timings.txt scenario_class='**/ScenarioChaosTest.java'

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
  local scripts=(mvnw scripts/{.,lib,dev,dev/lib}/*.sh scripts/flotilla scripts/kafka/kafka-tool docker/*.sh docker/nc examples/*/*.sh
    .ci/run testing/system-tests/src/test/resources/hosts/*.sh distribution/src/deb/control/p* distribution/helm/flotilla/files/*
    testing/kubernetes/*.sh sdk/*.sh sdk/*/*.sh)
  if ! command -v shellcheck >/dev/null; then
    [ -z "${CI:-}" ] || die "the scripts cannot be checked: shellcheck is missing"
    say "scripts: NOT CHECKED, shellcheck is missing"
    return 0
  fi
  shellcheck --external-sources "${scripts[@]}"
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

check_format() {
  maven -q -T 2 spotless:check || { say "run: mvn spotless:apply" && false; }
}

# The harness is outside the main build. Only a release runs it.
check_kafka_suites() {
  local output=target/kafka-suites.log
  scripts/kafka-suites.sh --build >$output 2>&1 || { tail -n 40 $output && return 1; }
  scripts/dev/check-warnings.sh $output
}

# maven_tests ARGUMENT...: runs Maven with the selection of tests.
maven_tests() { maven "${selection[@]}" "$@"; }

class_files() { sed -n 's#\.#/#g; s#^class \(.*\)#io/flotilla/\1.java#p'; }

# The file replaces Surefire's default, which excludes nested classes.
exclude_passed_classes() {
  { say '**/*$*'; passed_before | class_files; } >target/passed-classes.txt
  selection+=(-Dsurefire.excludesFile="$PWD/target/passed-classes.txt")
}

include_only_long_classes() {
  { say "$scenario_class"; long_classes | class_files; } >target/long-classes.txt
  selection+=(-Dsurefire.includesFile="$PWD/target/long-classes.txt")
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

# Stops at the test phase, which leaves the jars alone: the simulator may be running from them. In that phase a module depends on the
# others' folders instead of their jars, for which the incremental compiler would compile everything again.
test_built_classes() { maven_tests -DskipTests -Dtest.distribution.phase=test -Dmaven.compiler.useIncrementalCompilation=false "$@" test; }

run_container_tests() {
  local scenarios
  scenarios=$(selected_items | sed -n 's/^scenario //p' | paste -sd, -)
  [ -n "$scenarios" ] || say "$scenario_class" >>target/passed-classes.txt
  test_built_classes -pl chaos-tests -am -Pcontainers -Dflotilla.chaos.scenarios="$scenarios"
}

run_other_tests() { test_built_classes -DskipSystemTests=false -DskipProcessTests="$fast"; }

# simulate SEEDS OFFSET: that many plain seeds, and a quarter as many of each feature. Each commit has its own.
simulate() {
  logged scripts/dev/simulate.sh --seeds "$1" --features $(($1 / 4)) --from $(((16#$commit + $2) % 1000000))
}

# ci_step NAME COMMAND...: a step that --long leaves out.
ci_step() { $long || step "$@"; }

# long_step NAME COMMAND...: a step that only --all has.
long_step() {
  if $all && ! grep -qxF "step $1" <(passed_before); then step "$@"; fi
}

build_lane() {
  if $long; then
    step "build and module tests" maven_tests -Dspotless.check.skip=true -DskipSystemTests -DskipProcessTests verify
  else
    step "build, static checks and module tests" build_and_test_modules
  fi
}

# The build is mostly a chain of modules, which leaves a core to these. They run in turn, because apt has a global lock.
tools_lane() {
  step "tools" install_tools
  ci_step "scripts" lint_scripts
  ci_step "portability" logged scripts/dev/check-portability.sh
  ci_step "release script" logged scripts/dev/check-release.sh
  if $ci; then
    step "examples" logged scripts/dev/check-examples.sh
    step "container engine" start_engine
    ci_step "web console lint" logged scripts/dev/check-console.sh --lint
  fi
  # Last, so that the build has usually downloaded what both Maven processes need.
  ci_step "format" check_format
  if $ci; then
    step "Kafka's jars" fetch_peers
    ci_step "harness of Kafka's suites" check_kafka_suites
    step "releases" build_releases
  fi
}

# run_mutants GREP_OPTION: those that name a test (-l), or the others (-L).
run_mutants() {
  # shellcheck disable=SC2046  # a list of names
  logged scripts/dev/mutants.sh $(grep "$1" '^test:' testing/simulator/src/main/mutants/* | xargs basename -s .mutant)
}

tests_lane() {
  together system_lane products_lane
  # Not in idle_lane, because a mutant's test has a deadline.
  long_step "mutants with a test" run_mutants -l
}

system_lane() { if $checks; then step "tests" run_other_tests; fi; }

# These run beside the in-process tests, which mostly wait. Their ports are fixed, and lie below those of FreePorts.
products_lane() {
  long_step "packages" logged scripts/dev/check-packages.sh
  long_step "web console" logged scripts/dev/check-console.sh
}

# These only compute, so they use the CPU time that the tests leave while they wait.
idle_lane() {
  renice -n 19 -p "$BASHPID" >/dev/null
  if $checks; then ci_step "Helm chart" logged scripts/dev/check-chart.sh; fi
  if $compatibility; then ci_step "compatibility with the releases" logged scripts/dev/check-compatibility.sh; fi
  if $ci; then ci_step "simulator" simulate 20 0; fi
  long_step "more seeds" simulate 20 1000
  long_step "simulated mutants" run_mutants -L
}

run_suite() {
  local commit
  if $ci; then commit=$(git rev-parse --short=10 HEAD) || die "--ci and --all need a git checkout"; fi
  if [ -n "$results" ]; then
    [ -z "$(git status --porcelain)" ] || die "--results records the commit that passed, so first commit your changes"
    touch "$results"
    exclude_passed_classes
  fi
  if $long; then include_only_long_classes; fi
  list_classes=$ci
  : >"$timings"
  [ -z "$results" ] || trap 'finish_items "$commit" || true; exit 130' INT TERM
  # Not in tools_lane, because the tests of model need it early in the build.
  command -v sqlite3 >/dev/null || (ensure_debian_packages sqlite3) || say "could not install sqlite3"
  if $checks; then together build_lane tools_lane; else step "build and tests" maven_tests verify; fi
  # The other steps could run on the jars of an earlier build, and their results would be recorded for this commit.
  $held || [ -z "$results" ] || die "the build or a static check failed; see $log"
  # Without this list, no long scenario would count as missing.
  ! $all || scripts/flotilla chaos list >/dev/null || die "the build cannot list the chaos scenarios; see $log"
  # Not beside idle_lane: a low priority does not yield to containers, which are in another cgroup.
  if $ci; then step "container tests" run_container_tests; fi
  together tests_lane idle_lane
  if $ci; then
    # Alone, because it replaces the jars if a source has changed meanwhile.
    ci_step "quickstart" logged scripts/dev/check-quickstart.sh
    trap - INT TERM
    finish_items "$commit" || held=false
  fi
  say "steps (some overlap):"
  cat "$timings"
  printf '%5d s  total\n' "$SECONDS"
  ! $checks || command -v shellcheck >/dev/null || say "left out: shellcheck, which is not installed"
  grep '^left out: ' "$log" || true
}
