# Functions that every script sources. lib/hosts.sh also sends this file to remote hosts on standard input.
# It stays outside lib/, because released versions of upgrade-cluster.sh deploy only this file and the launcher from a --package.
# It must run on macOS: see check-portability.sh.
# shellcheck shell=bash

# Before 4.4, bash takes an empty array for an unset variable.
[ $((BASH_VERSINFO[0] * 100 + BASH_VERSINFO[1])) -ge 404 ] || set +u

FLOTILLA_SCRIPTS=$(CDPATH='' cd "$(dirname "${BASH_SOURCE[0]:-.}")" && pwd)
FLOTILLA_ROOT=$(dirname "$FLOTILLA_SCRIPTS")
# A package has its jars beside its scripts; in a source tree the build puts them into the distribution.
if [ -z "${FLOTILLA_LIB:-}" ]; then
  FLOTILLA_LIB=$FLOTILLA_ROOT/lib
  [ -d "$FLOTILLA_LIB" ] || FLOTILLA_LIB=$FLOTILLA_ROOT/cli/target/flotilla/lib
fi
# A package may be read-only, and is replaced by the next version, so it keeps clusters and secrets in the user's home.
run_dir=$FLOTILLA_ROOT/run
[ ! -d "$FLOTILLA_ROOT/lib" ] || run_dir=${XDG_STATE_HOME:-${HOME:-}/.local/state}/flotilla
# shellcheck disable=SC2034  # read by the scripts that source this file; bin_dir is for the commands that they suggest
FLOTILLA_CLUSTER=${FLOTILLA_CLUSTER:-$run_dir/cluster} bin_dir=${FLOTILLA_SCRIPTS##*/}

say() { printf '%s\n' "$*"; }
speaker="$(basename "$0"): "
die() {
  printf '%s%s\n' "$speaker" "$*" >&2
  exit 1
}

# usage_of FILE: the comment block at the head of a script is its --help.
usage_of() { awk 'NR == 1 { next } /^#/ { sub(/^# ?/, ""); print; next } { exit }' "$1"; }

# no_options ARGUMENT...: for a script that takes only --help.
no_options() {
  case "${1:-}" in
    '') ;;
    -h | --help) usage_of "$0"; exit 0 ;;
    *) die "unknown option '$1'; see --help" ;;
  esac
}

# real_path PATH: absolute, and with every symbolic link resolved. It need not exist.
real_path() {
  local rest=$1 resolved='' name links=0
  [[ $rest == /* ]] || rest=$(pwd -P)/$rest
  while [ -n "$rest" ]; do
    name=${rest%%/*}
    rest=${rest:${#name}+1}
    if [ "$name" = .. ]; then
      resolved=${resolved%/*}
    elif [ "${name:-.}" = . ]; then
      continue
    elif [ -L "$resolved/$name" ] && [ $((links += 1)) -le 40 ]; then
      rest=$(readlink "$resolved/$name")/$rest
      [[ $rest != /* ]] || resolved=''
    else
      resolved+=/$name
    fi
  done
  printf '%s\n' "${resolved:-/}"
}

# now_ms: since the epoch. Before bash 5, it advances in whole seconds.
now_ms() {
  local micros=${EPOCHREALTIME:-$(date +%s)000000}
  printf '%s\n' $((${micros//[!0-9]/} / 1000))
}
# seconds_since START: since a value of now_ms, with one decimal
seconds_since() { awk -v a="$1" -v b="$(now_ms)" 'BEGIN { printf "%.1f", (b - a) / 1000 }'; }

# patience TIMES: JVM options that raise the C2 compile thresholds TIMES-fold and skip profiling while C2 is busy.
# Otherwise C2 takes a core during startup for methods that run only a few thousand times.
patience() {
  printf '%s ' "-XX:Tier4InvocationThreshold=$((5000 * $1))" "-XX:Tier4MinInvocationThreshold=$((600 * $1))" \
    "-XX:Tier4CompileThreshold=$((15000 * $1))" "-XX:Tier4BackEdgeThreshold=$((40000 * $1))" \
    "-XX:Tier3DelayOn=0" "-XX:Tier3DelayOff=0"
}

# Linux only: nproc, which unlike getconf honours the CPU affinity.
core_count() { nproc 2>/dev/null || getconf _NPROCESSORS_ONLN; }

# trial_disables_c2 NODES: whether a local cluster of this size should run without C2. With fewer than two cores per node,
# compiling slows the first minutes (docs/start/installation.md#jvm-settings). A level set in FLOTILLA_OPTS takes precedence.
trial_disables_c2() {
  [ "$1" -gt 1 ] && [ "$(core_count)" -lt $((2 * $1)) ] && [[ ${FLOTILLA_OPTS:-} != *TieredStopAtLevel* ]]
}

# shared_heap_options NODES: FLOTILLA_OPTS for nodes that share this host, and so the launcher's default heap percentage.
shared_heap_options() {
  if [ "$1" -gt 1 ] && [[ -z ${FLOTILLA_HEAP:-} && "${FLOTILLA_OPTS:-} ${JAVA_TOOL_OPTIONS:-}" != *-XX:MaxRAMPercentage=* ]]; then
    printf '%s ' "-XX:MaxRAMPercentage=$(($1 > 35 ? 1 : 35 / $1))" -XX:ErgoHeapSizeLimit=1g
  fi
  printf '%s' "${FLOTILLA_OPTS:-}"
}

# tool_options: the system properties in FLOTILLA_OPTS, for a tool that runs beside the nodes. JMX and the other options
# may name a node's port or file.
tool_options() {
  local word
  for word in ${FLOTILLA_OPTS:-}; do
    if [[ $word == -D* && $word != -Dcom.sun.management.* ]]; then printf '%s ' "$word"; fi
  done
}

# script_plan STEP NAME=VALUE...: runs the planner (io.flotilla.cli.plan) of this version, since FLOTILLA_LIB may be an older one.
script_plan() {
  local lib
  for lib in "$FLOTILLA_ROOT/lib" "$FLOTILLA_ROOT/cli/target/flotilla/lib" "$FLOTILLA_LIB"; do [ ! -d "$lib" ] || break; done
  FLOTILLA_LIB=$lib FLOTILLA_OPTS='' "$FLOTILLA_SCRIPTS/flotilla" script-plan "$@"
}

# value_of KEY FILE: for the plain KEY=VALUE lines of our own files; empty if it has no such key. Users' files need script_plan.
value_of() { sed -n "s/^$1=//p" "$2" | tr -d '\r' | tail -n 1; }

# java_on_path java|javac: empty if there is none. Those in /usr/bin of macOS are stubs, which exist without a JDK too.
java_on_path() {
  local found
  found=$(command -v "$1") || return 0
  if [ "$found" = "/usr/bin/$1" ] && [ -x /usr/libexec/java_home ]; then
    found=$(/usr/libexec/java_home 2>/dev/null)/bin/$1 || return 0
  fi
  printf '%s' "$found"
}

JAVA_MAJOR_MIN=25
# Debian has it from version 13.
JRE_PACKAGE=openjdk-$JAVA_MAJOR_MIN-jre-headless

java_command() {
  if [ -n "${JAVA_HOME:-}" ] && [ -x "$JAVA_HOME/bin/java" ]; then
    printf '%s' "$JAVA_HOME/bin/java"
  else
    java_on_path java
  fi
}

# java_major [JAVA]: the major version. Read from the release file if there is one, which is faster than starting a JVM.
java_major() {
  local java=${1:-} home version
  [ -n "$java" ] || java=$(java_command)
  [ -n "$java" ] || return 0
  java=$(real_path "$java")
  home=${java%/bin/java}
  if [ -r "$home/release" ]; then version=$(sed -n 's/^JAVA_VERSION="\([0-9]*\).*/\1/p' "$home/release"); fi
  [ -n "${version:-}" ] || version=$("$java" -version 2>&1 | sed -n 's/.* version "\([0-9]*\).*/\1/p' | sed -n 1p)
  printf '%s' "$version"
}

# jdk_home: the home of a JDK 25 or later: JAVA_HOME's, else that of java or javac on the path; nothing when there is none.
# A JRE has java, too, but cannot build.
jdk_home() {
  local java home major
  for java in "${JAVA_HOME:+$JAVA_HOME/bin/java}" "$(java_on_path java)" "$(java_on_path javac)"; do
    [ -n "$java" ] || continue
    home=$(dirname "$(dirname "$(real_path "$java")")")
    [ -x "$home/bin/javac" ] || continue
    major=$(java_major "$home/bin/java")
    if [ "${major:-0}" -ge "$JAVA_MAJOR_MIN" ]; then
      printf '%s' "$home"
      return
    fi
  done
}

# use_utf8_locale: the JVM decodes arguments and file names by the locale, and falls back to ASCII if any category names a
# locale that is not installed. Switches to C.UTF-8 in those cases, and keeps any other character set. On macOS it always uses UTF-8.
use_utf8_locale() {
  [[ $OSTYPE != darwin* ]] || return 0
  case $(locale charmap 2>&1) in
    *ANSI_X3.4* | *ASCII* | *locale*) { export LC_ALL=C.UTF-8; } 2>/dev/null ;;
  esac
}

# require_java: checks the Java version, and sets a locale in which the JVM can handle non-ASCII names.
require_java() {
  local major
  use_utf8_locale
  major=$(java_major)
  [ -n "$major" ] || die "no Java found; install Java $JAVA_MAJOR_MIN or later (Debian 13: apt-get install $JRE_PACKAGE) or set JAVA_HOME"
  [ "$major" -ge "$JAVA_MAJOR_MIN" ] ||
    die "Java $major found at $(java_command); Flotilla needs $JAVA_MAJOR_MIN or later; install it, or set JAVA_HOME"
}

require_build() {
  [ -d "$FLOTILLA_LIB" ] || die "Flotilla is not built ($FLOTILLA_LIB is missing); run: scripts/build.sh"
}

# ensure_chaos_build: the chaos harness and the simulator, which a plain build leaves out.
ensure_chaos_build() {
  [ -d "$FLOTILLA_ROOT/chaos-tests/target/flotilla/lib" ] || "$FLOTILLA_SCRIPTS/build.sh" --chaos >&2
}

# ensure_debian_packages PACKAGE...: installs the missing ones as root on Debian; otherwise fails and names them.
ensure_debian_packages() {
  local missing=() package
  for package in "$@"; do
    dpkg -s "$package" >/dev/null 2>&1 || missing+=("$package")
  done
  [ ${#missing[@]} -gt 0 ] || return 0
  command -v apt-get >/dev/null || die "please install: ${missing[*]}"
  [ "$(id -u)" = 0 ] || die "please install as root: apt-get install ${missing[*]}"
  say "installing ${missing[*]}"
  apt-get -o DPkg::Lock::Timeout=300 update -qq >/dev/null
  DEBIAN_FRONTEND=noninteractive apt-get -o DPkg::Lock::Timeout=300 install -y -qq "${missing[@]}" >/dev/null
}

# The base image of build-image.sh, and its Debian release.
# shellcheck disable=SC2034  # for the scripts that build or use it
BASE_RELEASE=trixie BASE_IMAGE=flotilla-base:trixie-java$JAVA_MAJOR_MIN

# debian_mirror: where apt finds the main archive of this machine's own Debian release.
# Linux only: the base image.
debian_mirror() {
  # shellcheck disable=SC2016  # apt-get fills these in
  apt-get indextargets --format '$(SITE) $(RELEASE) $(COMPONENT)' 'Created-By: Packages' 2>/dev/null |
    awk -v release="$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)" '$2 == release && $3 == "main" { print $1; exit }'
}

# ensure_tools: a JDK 25 or later. mvnw provides Maven.
ensure_tools() {
  local jdk="JDK $JAVA_MAJOR_MIN or later"
  if [ -n "${JAVA_HOME:-}" ] && [ ! -x "$JAVA_HOME/bin/javac" ]; then
    die "JAVA_HOME=$JAVA_HOME has no bin/javac: the build needs a JDK, not a JRE; unset JAVA_HOME or set it to a $jdk"
  fi
  [ -n "$(jdk_home)" ] || (ensure_debian_packages "${JRE_PACKAGE/jre/jdk}") || true
  # Makes Maven and the nodes use this JDK even if the java on the path is a JRE or too old.
  JAVA_HOME=$(jdk_home)
  [ -n "$JAVA_HOME" ] || die "no $jdk found; install one, such as Eclipse Temurin, or set JAVA_HOME"
  export JAVA_HOME
  require_java
}

# class_archive [FILE]: that archive, by default the AOT cache of archive-classes.sh, unless it is truncated, which would crash the JVM.
# Nor if it is older than a jar, since early builds of Java 25 would run the old classes.
class_archive() {
  local archive=${1:-${FLOTILLA_LIB%/lib}/classes.jsa}
  [ -r "$archive" ] && [ -r "$archive.size" ] || return 0
  [ -z "$(find -L "$FLOTILLA_LIB" -name '*.jar' -newer "$archive" 2>/dev/null)" ] || return 0
  find "$archive" -size "$(<"$archive.size")c" 2>/dev/null || true
}

# The nodes of a cluster on this host: a folder node-N each in FLOTILLA_CLUSTER, with server.properties, data, log and pid.
node_dir() { printf '%s/node-%s' "$FLOTILLA_CLUSTER" "$1"; }
node_ids() {
  local dir
  for dir in "$FLOTILLA_CLUSTER"/node-*/; do
    if [ -f "$dir/server.properties" ] && [[ $dir =~ /node-(0|[1-9][0-9]*)/$ ]]; then say "${BASH_REMATCH[1]}"; fi
  done | sort -n
}

# node_pid N: the node's process id, however it was started; empty if it is not running.
# It looks for the arguments "server FILE", because an editor or a config check names the file too.
# Linux only: /proc, which is exact, and is there on a host without ps.
node_pid() {
  local properties
  properties=$(node_dir "$1")/server.properties
  if [ -d /proc/self ]; then server_pid_from_proc "$properties"; else server_pid_from_ps "$properties"; fi
}

# Linux only: see node_pid.
server_pid_from_proc() {
  local process word previous
  for process in /proc/[0-9]*/cmdline; do
    previous=''
    while IFS= read -r -d '' word; do
      if [ "$previous" = server ] && [ "$word" = "$1" ]; then
        printf '%s' "${process//[!0-9]/}"
        return 0
      fi
      previous=$word
    done <"$process" || true # it may have exited
  done
} 2>/dev/null

server_pid_from_ps() {
  ps -A -ww -o pid= -o args= | WORDS=" server $1 " awk '!found && index($0 " ", ENVIRON["WORDS"]) { found = 1; printf "%s", $1 }'
}

node_running() { [ -n "$(node_pid "$1")" ]; }

engine_answers() { docker info >/dev/null 2>&1; }

# ensure_engine: checks that a container engine responds. As root on Debian, installs and starts Docker if necessary.
# Linux only: the container tests.
ensure_engine() {
  local log=/var/log/flotilla-dockerd.log started
  engine_answers && return 0
  if ! command -v dockerd >/dev/null; then
    (ensure_debian_packages docker.io) || die "no container engine: install and start Docker (Debian: apt-get install docker.io)"
  fi
  engine_answers && return 0
  [ "$(id -u)" = 0 ] || die "no container engine is reachable; start it (systemctl start docker), or join the docker group"
  say "starting the container engine"
  if [ -d /run/systemd/system ]; then
    systemctl start docker || die "the container engine failed to start; see: journalctl -u docker"
  else
    # Without an init system the cgroups are not mounted, and the engine does not mount them.
    if ! grep -q ' cgroup2\? ' /proc/mounts && command -v cgroupfs-mount >/dev/null; then cgroupfs-mount; fi
    nohup dockerd >"$log" 2>&1 </dev/null &
    disown
  fi
  started=$(now_ms)
  until engine_answers; do
    if [ $(($(now_ms) - started)) -gt 60000 ]; then
      tail -n 15 "$log" >&2 || true
      die "the container engine is not responding; its output is in $log"
    fi
    sleep 0.2
  done
}

# Kafka's jars, for the tests. Call it in the checkout's root.
fetch_kafka() {
  local maven=(./mvnw -B -ntp -q -Dstyle.color=never -f) poms=testing/system-tests/src/test/clients into=-DoutputDirectory=$PWD/target/kafka
  rm -rf target/kafka/{lib,previous} # the jars of an earlier version would stay on the class path
  "${maven[@]}" "$poms/apache-kafka/pom.xml" dependency:copy-dependencies "$into/lib" &&
    "${maven[@]}" "$poms/apache-kafka-previous/pom.xml" dependency:copy-dependencies -DincludeGroupIds=org.apache.kafka "$into/previous" &&
    "${maven[@]}" "$poms/apache-kafka/pom.xml" dependency:copy -Dartifact=org.apache.kafka:kafka-clients:3.9.1 "$into/old"
}

# The S3 server of the tests and benchmarks, from conda-forge.
fetch_seaweedfs() {
  local prefix=$FLOTILLA_ROOT/target/seaweedfs
  [ -x "$prefix/bin/weed" ] || micromamba create -q -y -p "$prefix" --override-channels -c conda-forge seaweedfs=4.18
}

# A second S3 server for the tests of the store, from conda-forge.
fetch_minio() {
  local prefix=$FLOTILLA_ROOT/target/minio
  [ -x "$prefix/bin/minio" ] ||
    micromamba create -q -y -p "$prefix" --override-channels -c conda-forge minio-server=2025.01.20.14.49.07
}

# Puts conda-forge's Helm first on the PATH, if it can be installed. Fails if there is no helm at all.
use_helm() {
  local prefix=$FLOTILLA_ROOT/target/helm
  if ! [ -x "$prefix/bin/helm" ] && command -v micromamba >/dev/null; then
    micromamba create -q -y -p "$prefix" --override-channels -c conda-forge kubernetes-helm=4.2.0
  fi
  PATH=$prefix/bin:$PATH
  command -v helm >/dev/null
}
