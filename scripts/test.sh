#!/usr/bin/env bash
# Runs "mvn verify": the unit tests, Kafka conformance and a smoke test of each feature. Prints a line per module, what it left
# out and the counts. This needs neither root nor a container engine. Only as root on Debian does it install missing tools.
#
# Usage: test.sh [--checks] [--compatibility] [--system] [--fast] [--keep-going] [--jdk DIR]
#        test.sh (--ci | (--all | --long) [--results FILE]) [--keep-going] [--jdk DIR]
#
#   --checks         also the static checks: format, shellcheck, the Helm chart, Checkstyle, Error Prone and NullAway; compiles again
#   --compatibility  also compare the APIs, flags, config keys, metrics and routes with the released ones
#   --system         also the other tests that start nodes in the test's JVM or take several seconds, and the architecture rules
#   --fast           leave out the multi-process smoke tests
#   --ci             CI's list: the first three options, the classes tagged "ci", four chaos scenarios, the simulator, the examples
#                    and the quickstart. It needs root and a container engine
#   --all            everything: also the other long tests and scenarios, more seeds, the mutants, the web console and the packages
#   --long           only what --all adds to CI's list
#   --results FILE   add each item that passes to FILE, with its commit, also if the run is interrupted. Leave out the items that
#                    FILE has, except those of CI's list
#   --keep-going     run the remaining tests and steps after a failure
#   --jdk DIR        build and test on the JDK (25 or later) in DIR
#
# Exits with 0 when everything holds. Maven's whole output is in target/test.log.
set -euo pipefail
# shellcheck source=scripts/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

checks=false compatibility=false system=false fast=false ci=false all=false long=false keep_going=false results=''
while [ $# -gt 0 ]; do
  case "$1" in
    --checks) checks=true; shift ;;
    --compatibility) compatibility=true; shift ;;
    --system) system=true; shift ;;
    --fast) fast=true; shift ;;
    --ci) ci=true; shift ;;
    --all) ci=true all=true; shift ;;
    --long) ci=true all=true long=true; shift ;;
    --results) results=$(real_path "${2:?--results needs a file}"); shift 2 ;;
    --keep-going) keep_going=true; shift ;;
    --jdk)
      export JAVA_HOME=${2:?--jdk needs a folder}
      [ -x "$JAVA_HOME/bin/javac" ] || die "--jdk $JAVA_HOME: there is no JDK in it"
      shift 2
      ;;
    -h | --help) usage_of "$0"; exit 0 ;;
    *) die "unknown option '$1'; see --help" ;;
  esac
done
$all || [ -z "$results" ] || die "--results needs --all or --long"
if $ci; then
  ! $fast || die "--fast excludes --ci, --all and --long"
  checks=true compatibility=true system=true
  # With this set, a test or check that lacks its tools fails.
  export CI=true
fi

# Three modules run at once, so that the broker does not wait for the quorum's or the client's tests.
selection=(-T 3)
if $all; then selection+=(-Pfull); elif $ci; then selection+=(-Pci); elif $system; then selection+=(-Psystem); fi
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
if $checks || $compatibility; then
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
$ci || say "left out: CI's long tests and chaos scenarios, the simulator, the examples and the quickstart (--ci)"
$all || say "left out: the other long tests and chaos scenarios, the mutants, the web console and the packages (--all)"
! $long || say "left out: CI's list (--ci)"
summary || held=false
$held || die "some checks failed; see $log"
