#!/usr/bin/env bash
# Runs "mvn verify": the unit tests, Kafka conformance and a smoke test of each feature. Prints a line per module, what it left
# out and the counts. This needs neither root nor a container engine. Only as root on Debian does it install missing tools.
#
# Usage: test.sh [--checks] [--compatibility] [--system] [--all | --shard [N] [--list] | --fast] [--no-containers] [--minutes M]
#                [--seeds N] [--mutants] [--kafka] [--packages] [--keep-going] [--jdk DIR]
#        test.sh (--changed [BASE] | --stale) [--within MINUTES] [--list] [--keep-going]
#
# The full suite includes the first three options, and adds the slow tests, all multi-process tests, the examples, the web console, the
# container tests and the simulator. It needs a container engine, and root for the tests with ssh hosts, network faults or disk faults.
#
#   --changed [BASE] also the long items of the features that differ from BASE (default: the last commit that CI passed), within
#                    ten minutes; repeat it to go on with what it left out
#   --stale          also every long item that has not passed since its features changed, which release.sh requires; no time limit
#   --within M       the time limit of these two, in minutes; 0 lifts it, and also installs the tools that the items need
#   --checks         also the static checks: format, shellcheck, the Helm chart, Checkstyle, Error Prone and NullAway; compiles again
#   --compatibility  also compare the APIs, flags, config keys, metrics and routes with the released ones
#   --system         also the other tests that start nodes in the test's JVM or take several seconds, and the architecture rules
#   --all            everything: the full suite with every scenario and mutant, --seeds 240, --kafka, --packages and the quickstart
#   --shard [N]      the essential checks, and shard N of the rest of --all; without N, what CI runs next; see shards.sh
#   --share [N]      the former name of --shard; N may be up to 12, and wraps around
#   --list           with --shard, --changed or --stale, print the items and run nothing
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

ci_setting() { value_of "$1" "$FLOTILLA_ROOT/.ci/shard" | grep . || die ".ci/shard has no line '$1=N'"; }

shard='' list=false all=false full=false fast=false containers=true minutes=0.1 seeds='' mutants=false kafka=false with_packages=false
checks=false compatibility=false system=false keep_going=false jdk='' whole_shard='' plan='' changed='' base='' within=''
while [ $# -gt 0 ]; do
  case "$1" in
    --changed)
      changed=$1
      if [[ ${2:--} != -* ]]; then base=$2; shift; fi
      shift
      ;;
    --stale) changed=$1; shift ;;
    --within) within=${2:?--within needs a number of minutes}; shift 2 ;;
    --checks) checks=true; shift ;;
    --compatibility) compatibility=true; shift ;;
    --system) system=true; shift ;;
    --all) all=true full=true; shift ;;
    --shard | --share)
      full=true shard=$(ci_setting shard)
      if [[ ${2:--} != -* ]]; then
        shard=$2
        if [[ $1 == --share && $2 =~ ^([1-9]|1[0-2])$ ]]; then shard=$((($2 - 1) % $(ci_setting shards) + 1)); fi
        whole_shard=$shard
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
      jdk=${2:?--jdk needs a folder}
      export JAVA_HOME=$jdk
      [ -x "$JAVA_HOME/bin/javac" ] || die "--jdk $JAVA_HOME: there is no JDK in it"
      shift 2
      ;;
    -h | --help) usage_of "$0"; exit 0 ;;
    *) die "unknown option '$1'; see --help" ;;
  esac
done

"$FLOTILLA_SCRIPTS/shards.sh" check >/dev/null
if [ -n "$changed" ]; then
  if $full || $fast || $checks || $compatibility || $system || $mutants; then die "$changed takes no other selection of tests; see --help"; fi
  cd "$FLOTILLA_ROOT"
  # shellcheck source=scripts/lib/changed.sh
  . scripts/lib/changed.sh
  test_changed
  exit 0
fi
[ -z "$within" ] || die "--within needs --changed or --stale"
if $fast; then all=false full=false shard=''; fi
if $full; then checks=true compatibility=true system=true; else containers=false; fi
if [ -n "$shard" ]; then
  ! $all || die "--all and --shard exclude each other"
  plan=$("$FLOTILLA_SCRIPTS/shards.sh" list ${whole_shard:+"$whole_shard"})
  if $list; then say "$plan"; exit 0; fi
elif $list; then
  die "--list needs --shard, --changed or --stale"
fi
[[ $minutes =~ ^[0-9]+(\.[0-9]+)?$ ]] || die "--minutes $minutes: must be a number, 0.1 to 10"
[[ ${seeds:-1} =~ ^[1-9][0-9]*$ ]] || die "--seeds $seeds: must be a number, 1 or more"

# Three modules run at once, so that the broker does not wait for the quorum's or the client's tests.
selection=(-T 3)
if $full; then selection+=(-Pfull); elif $system; then selection+=(-Psystem); fi
if $fast; then selection+=(-DskipProcessTests); fi
# The summary finds the failures in the reports.
if $keep_going; then selection+=(-Dmaven.test.failure.ignore=true); fi

cd "$FLOTILLA_ROOT"
# shellcheck source=scripts/dev/lib/maven.sh
. scripts/dev/lib/maven.sh
ensure_tools
reset_results
say "JDK $(java_major): $(java_command); the whole output is in $log"
held=true
if $checks || $compatibility || $mutants; then
  # shellcheck source=scripts/dev/lib/suite.sh
  . scripts/dev/lib/suite.sh
  run_suite
else
  maven "${selection[@]}" verify || held=false
fi

$checks || say "left out: static checks (--checks)"
$compatibility || say "left out: compatibility with the releases (--compatibility)"
$system || say "left out: the other tests that start nodes or take several seconds, and the architecture rules (--system)"
if $fast; then say "left out: multi-process smoke tests"; fi
$full || say "left out: slow tests, the full multi-process suite (with ssh hosts), the examples, the console, the simulator"
$with_packages || say "left out: packages"
$containers || say "left out: container tests"
$mutants || say "left out: mutants"
if ! $all || ! $containers; then say "to run everything: scripts/test.sh --all"; fi
summary || held=false
$held || die "some checks failed; see $log"
