#!/usr/bin/env bash
# Benchmarks Flotilla against Apache Kafka on this host, with the same pregenerated records.
#
# Usage: bench.sh list
#        bench.sh table [ROW...] [--output FILE | --update-docs] [--rounds N] [--warm-up S] [--duration S]
#                 [--short] [--baseline DIR] [--flotilla-only] [--batch-size BYTES] [--flame-graph DIR]
#        bench.sh NAME... [OPTION]...
#        bench.sh report FILE [--update PAGE]...
#        bench.sh silent-failover [broker|controller] [--rounds N] [--warm-up S] [--base-port PORT]
#        bench.sh consumer-failover [kill|freeze] [--rounds N] [--warm-up S] [--flotilla-only] [--base-port PORT]
#        bench.sh scale [OPERATION...] [--size N] [--one-size] [--flotilla-only] [--nodes 1|3] [--heap-mib N]
#                 [--timeout S] [--config KEY=VALUE]... [--flame-graph DIR] [--base-port PORT]
#        bench.sh distance [ROW...] [--round-trip-ms MS]
#        bench.sh backlog [--kafka-client] [--nice-consumers] [--backlog-mib N] [--warm-up S] [--base-port PORT]
#        bench.sh mirror [--records N] [--base-port PORT]
#        bench.sh remote [produce|read|recovery]... [--history-mib N] [--base-port PORT]
#        bench.sh queues [PART...] [--output FILE | --update-docs] [--rounds N] [--warm-up S] [--duration S]
#                 [--consumers N] [--prefetch N] [--backlog N] [--flame-graph DIR]
#        bench.sh queue-latency [--delayed N] [--blocked N] [--nodes N] [--warm-up S] [--duration S]
#        bench.sh kv [SERVICE...] [--rounds N] [--warm-up S] [--duration S] [--writers N] [--flame-graph DIR]
#
#   list              list the workloads that NAME selects
#   table             measure and print the table of docs/benchmarks.md, or only some rows (default: 3 rounds of 3 s
#                     after 12 s of warm-up; without --duration, rows of latency and idle* have longer rounds).
#                     They replace their earlier rounds in FILE (default
#                     bench/target/table.jsonl); --update-docs rewrites the checked-in results and pages instead.
#                     Results of another commit or host move to FILE.old. The sustained-* rows need 48 GB of disk.
#                     A failed row does not stop the others. --flotilla-only leaves out Kafka. --short is one round of
#                     4 s after 8 s of warm-up, which shows only large differences
#   report            print a file written by --output as a Markdown table; --update rewrites the figures of a page.
#                     If NAME-repeat.jsonl beside NAME.jsonl holds a second run of the same commit, a result that it
#                     does not repeat is inconclusive
#   silent-failover   freeze a node that leads, follows and coordinates, and print how long producers, stubs,
#                     transactions, queues and locks wait (default: both victims, 4 rounds each, 12 s apart)
#   consumer-failover kill or freeze a broker, a group's coordinator, and one that is also the controller; print the longest
#                     wait of any partition in a group of three stubs, and in one of Kafka (default: both faults, 3 rounds)
#   scale             run operations at --size (default 1000) and ten times that (at most 100000), and Kafka at
#                     --size, beside a bystander. OPERATION is connections, grpc-connections, watchers,
#                     segments, create, fill, metadata, failover, restart, leaders, read, delete-records or retention
#                     (default: all); each also runs those that it needs. --one-size omits the larger size, and --config
#                     sets a key of Flotilla's nodes. Defaults: 3 nodes, 1024 MiB of heap, 120 s for each operation
#   distance          measure one partition's replication and fetches with a round trip of 50 ms and without, beside
#                     plain TCP. Needs root, for a network namespace
#   backlog           measure a quiet topic's write latency, alone and while 16 consumers read a backlog (default
#                     2048 MiB) from its leader. Needs root, for a loop device whose reads a cgroup limits to 125 MiB/s.
#                     --nice-consumers gives the consumers the lowest CPU priority, as if they ran on other hosts
#   mirror            copy a zstd backlog (default 8000000 records) from Kafka with a mirror and with MirrorMaker 2,
#                     compare their rates and total CPU, and time the promotion
#   remote            tier a history (default 1280 MiB) to SeaweedFS, which micromamba installs; measure the produce CPU,
#                     cold reads, and how long it takes to replace a broker and to restore the cluster
#   queues            measure and print the queue table, as "table" does (default FILE: bench/target/queues.jsonl).
#                     PART is flotilla, flotilla-kafka-client, kafka, rabbitmq or heap (default: all). micromamba
#                     installs RabbitMQ in bench/target/rabbitmq; without it, RabbitMQ is skipped. Defaults: 3 rounds
#                     (at most 100) of 3 s (60) after 60 s (300) of warm-up, 6 consumers (100), a prefetch of 500
#                     (2000), and for heap a backlog of 10000000 records (100000 to 1000000000)
#   queue-latency     measure a ready job's latency in a 512 MiB heap: alone, behind 5000000 delayed jobs, and behind
#                     1000000 jobs of a blocked key (default: 3 nodes, 6 s per phase after 40 s of warm-up)
#   kv                measure and print the key-value table. SERVICE is flotilla, etcd or zookeeper (default: all).
#                     Unpacks Debian's etcd, and downloads ZooKeeper, into bench/target/kv
#   --rounds N        rounds per system, run alternately (default 5); the medians are compared
#   --base-port PORT  first of 200 ports used by the nodes (default 29000)
#   --variants LIST   any of synced,replicated,kafka,kafka-fsync (default: all for produce-* and ack-*; synced,kafka
#                     for sustained-*, stub-*, kafka-read-*, kafka-tail-* and kafka-topic-*; otherwise replicated,kafka).
#                     stub-publish-single and -stream also run noop, a service that stores nothing. Kafka cannot run
#                     http-pages and stub-filter-64
#   --baseline DIR    for "table" and NAME: beside synced, measure the nodes of the build whose jars are in DIR, with this
#                     build's launcher and clients
#   --jvm-option=OPT  JVM option for the nodes and clients of both systems; repeatable
#   --flotilla-jvm-option=OPT
#                     JVM option for Flotilla's nodes only, which overrides those of scripts/flotilla; repeatable.
#                     A collector, such as -XX:+UseParallelGC, replaces the launcher's
#   --flotilla-java-home DIR
#                     JDK for Flotilla's nodes only
#   --output FILE     append one JSON object per round
#
# For the workloads that produce or consume for a fixed time:
#   --warm-up S       seconds of load before measuring (default 60, at most 3600)
#   --duration S      seconds to measure (default 20, at most 3600); sustained-* measure at least 30
#   --partitions N    override the partition count (at most 10000)
#   --connections N   producers, each with its own connections (default 1, at most 1000); not for consume-*,
#                     stub-*, http-*, kafka-read-*, kafka-tail-* and kafka-topic-*
#   --rate N          override the records per second of ack-*, kafka-keyed*, *-tail-* and stub-filter-* (at most 1000000)
#   --batch-size N    batch.size of Kafka's unthrottled producer (at most 1000000); "table" otherwise picks the fastest
#   --secure          mutual TLS on every port, and ACLs; needs openssl; not for http-pages
#   --flame-graph DIR write a CPU flame graph per process and round ("table" keeps the last); Maven downloads async-profiler
#
# Prints one line per round, the medians of each variant and, for replicated against kafka,
#   result NAME flotilla=MEDIAN kafka=MEDIAN ratio=R unit=U
# where a ratio above 1 means that Flotilla is better. Maven downloads Kafka's jars to bench/target/kafka.
# Run it on an idle machine. Data goes to bench/target/work. Except in "table" and "queues", each round uses a
# fresh cluster. Set FLOTILLA_LIB to measure the jars of another build.
set -euo pipefail
# shellcheck source=scripts/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

case "${1:-}" in
  '' | -h | --help) usage_of "$0"; exit 0 ;;
esac
ensure_tools
target=$FLOTILLA_ROOT/bench/target
if ! [ -d "$target/flotilla/lib" ] || ! [ -e "$FLOTILLA_ROOT/cli/target/flotilla/classes.jsa" ]; then "$FLOTILLA_SCRIPTS/build.sh" --bench >&2; fi
require_build

own_lib=$FLOTILLA_ROOT/cli/target/flotilla/lib
sources=('*/src/main/*' '*pom.xml' scripts/flotilla)
if [[ " $* " == *" --update-docs "* ]]; then "$FLOTILLA_SCRIPTS/build.sh" --bench >&2; fi

# Prints the last commit that changed the code, so that committing results or pages does not start a new table.
# Jars that may differ from that commit are identified by their checksum instead.
measured_commit() {
  local changed
  if [ "$FLOTILLA_LIB" -ef "$own_lib" ] &&
    changed=$(git -C "$FLOTILLA_ROOT" status --porcelain -- "${sources[@]}" 2>/dev/null) &&
    [ -z "$changed$(find "$FLOTILLA_ROOT"/*/src/main -newer "$own_lib" -print -quit)" ]; then
    git -C "$FLOTILLA_ROOT" log -1 --abbrev=8 --format=%h -- "${sources[@]}"
  else
    say "unknown-$(cat "$FLOTILLA_LIB"/flotilla-*.jar | sha256sum | cut -c1-8)"
  fi
}

launcher=() heap=(-Xmx256m) kafka_version=''
bench() {
  "${launcher[@]}" "$(java_command)" "${heap[@]}" -Dflotilla.bench.commit="$(measured_commit)" -Dflotilla.bench.kafka="$kafka_version" \
    --sun-misc-unsafe-memory-access=allow --enable-native-access=ALL-UNNAMED \
    -cp "$target/flotilla/lib/*:$FLOTILLA_LIB/*" io.flotilla.bench.Main "$@"
}

if [ "$1" = list ] || [ "$1" = report ]; then
  bench "$@"
  exit 0
fi
command -v ss >/dev/null || ensure_debian_packages iproute2 >&2
with_kafka=true
case $1 in backlog | distance | kv | queue-latency | silent-failover) with_kafka=false ;; esac
if [[ $1 =~ ^(scale|consumer-failover)$ && " $* " == *" --flotilla-only "* ]]; then with_kafka=false; fi
kafka=$target/kafka profile=()
[ "$1" != mirror ] || kafka=$target/kafka-mirror profile=(-Pmirror)
if $with_kafka; then
  if ! cmp -s "$FLOTILLA_ROOT/bench/kafka/pom.xml" "$kafka/fetched.xml"; then
    say "fetching Kafka's jars into $kafka"
    rm -rf "${kafka:?}" # the jars of an earlier version would stay on the class path
    "$FLOTILLA_ROOT/mvnw" -B -ntp -q -Dstyle.color=never -f "$FLOTILLA_ROOT/bench/kafka/pom.xml" "${profile[@]}" dependency:copy-dependencies \
      -DoutputDirectory="$kafka/lib"
    cp "$FLOTILLA_ROOT/bench/kafka/log4j2.properties" "$kafka/"
    cp "$FLOTILLA_ROOT/bench/kafka/pom.xml" "$kafka/fetched.xml"
  fi
  kafka_version=$(basename "$kafka"/lib/kafka_*.jar .jar | cut -d- -f2-)
fi
if [[ " $* " == *" --flame-graph"[\ =]* ]]; then
  library=linux-x64/libasyncProfiler.so
  [ "$(uname -m)" != aarch64 ] || library=linux-arm64/libasyncProfiler.so
  if ! [ -f "$target/profiler/$library" ]; then
    say "fetching async-profiler into $target/profiler"
    "$FLOTILLA_ROOT/mvnw" -B -ntp -q -Dstyle.color=never -f "$FLOTILLA_ROOT/bench/kafka/pom.xml" dependency:copy \
      -Dartifact=tools.profiler:async-profiler:4.6 -Dmdep.stripVersion -DoutputDirectory="$target/profiler"
    (cd "$target/profiler" && "$JAVA_HOME/bin/jar" xf async-profiler.jar "$library")
  fi
  set -- "$@" --profiler "$target/profiler/$library"
fi
work=$target/work
[ "$1" != backlog ] || work=$target/slow-disk-$$
paths=(--flotilla-lib "$FLOTILLA_LIB" --bench-lib "$target/flotilla/lib" --kafka "$kafka" --work "$work"
  --launcher "$FLOTILLA_SCRIPTS/flotilla")
certificates=(--certificate-script "$FLOTILLA_SCRIPTS/make-certificate.sh")

# Installs RabbitMQ's server and load generator once; fails if either is unavailable.
install_rabbitmq() {
  local dir=$target/rabbitmq pom=$FLOTILLA_ROOT/bench/rabbitmq/pom.xml
  if ! [ -x "$dir/server/lib/rabbitmq/sbin/rabbitmq-server" ]; then
    command -v micromamba >/dev/null || return 1
    say "installing RabbitMQ into $dir"
    micromamba create -q -y -p "$dir/server" -c conda-forge rabbitmq-server=4.2.5 || return 1
  fi
  if ! [ "$dir/complete" -nt "$pom" ]; then
    say "fetching PerfTest's jars into $dir"
    rm -rf "${dir:?}/lib"
    "$FLOTILLA_ROOT/mvnw" -B -ntp -q -Dstyle.color=never -f "$pom" dependency:copy-dependencies -DoutputDirectory="$dir/lib" || return 1
    touch "$dir/complete"
  fi
}

# Unpacks etcd instead of installing it, because its package would start a service.
install_kv_peers() {
  local dir=$target/kv pom=$FLOTILLA_ROOT/bench/zookeeper/pom.xml
  mkdir -p "$dir"
  if ! [ -x "$dir/etcd" ]; then
    say "unpacking etcd into $dir"
    (cd "$dir" && apt-get -qq download etcd-server && dpkg-deb --extract etcd-server_*.deb package) ||
      die "could not download Debian's etcd-server; run apt-get update, or copy an etcd program to $dir/etcd"
    cp "$dir/package/usr/bin/etcd" "$dir/etcd"
  fi
  if ! [ "$dir/complete" -nt "$pom" ]; then
    say "fetching ZooKeeper's jars into $dir"
    "$FLOTILLA_ROOT/mvnw" -B -ntp -q -Dstyle.color=never -f "$pom" dependency:copy-dependencies -DoutputDirectory="$dir/lib"
    touch "$dir/complete"
  fi
}

# on_slow_disk COMMAND...: mounts a new file system at $work, and runs the command in a cgroup that limits its reads.
on_slow_disk() {
  local rate=$((125 << 20)) limit=io.max key=rbps=
  [ "$(id -u)" = 0 ] || die "backlog needs root, for a loop device and a cgroup"
  cgroup=/sys/fs/cgroup/flotilla-bench-$$
  if [ -d /sys/fs/cgroup/blkio ]; then
    cgroup=/sys/fs/cgroup/blkio/flotilla-bench-$$ limit=blkio.throttle.read_bps_device key=
  fi
  trap remove_slow_disk EXIT
  mkdir "$work" "$cgroup"
  [ -f "$cgroup/$limit" ] || die "$cgroup has no $limit; add io to /sys/fs/cgroup/cgroup.subtree_control"
  mkfs.ext4 -q -m0 "$work.img" 16G >/dev/null
  mount -o loop,noatime,noinit_itable "$work.img" "$work"
  # Otherwise the CPU copies every block through a second page cache, which a real disk does not need.
  losetup --direct-io=on "$(findmnt -no SOURCE "$work")" || say "the loop device does not support direct I/O"
  echo "$(mountpoint -d "$work") $key$rate" >"$cgroup/$limit"
  (echo "$BASHPID" >"$cgroup/cgroup.procs" && "$@")
}

# A failed run leaves its logs on the disk, so their ends are printed first.
remove_slow_disk() {
  tail -n 20 "$work"/*/driver.log "$work"/*/node-*/server.log >&2 2>/dev/null || true
  if mountpoint -q "$work"; then umount --lazy "$work"; fi
  rm -f "$work.img"
  rmdir "$work" "$cgroup"
}

# table table|queues [ARGUMENT]...: measures, then prints the results and updates the pages.
table() {
  local command=$1 output=$target/$1.jsonl options=() pages=() status=0
  shift
  while [ $# -gt 0 ]; do
    case $1 in
      --output) output=${2:?--output needs a file}; shift ;;
      --output=*) output=${1#*=} ;;
      --short) options+=(--rounds=1 --warm-up=8 --duration=4) ;;
      --update-docs)
        output=$FLOTILLA_ROOT/docs/benchmarks/results.jsonl
        [ "$command" = table ] || output=$FLOTILLA_ROOT/docs/benchmarks/$command.jsonl
        pages=(--update="$FLOTILLA_ROOT"/{docs/benchmarks.md,README.md,README.zh-CN.md}) ;;
      -h | --help) usage_of "$0"; return ;;
      *) options+=("$1") ;;
    esac
    shift
  done
  if [ "$command" = table ]; then
    options+=("${certificates[@]}")
  elif install_rabbitmq; then
    options+=(--rabbitmq "$target/rabbitmq")
  fi
  bench "$command" "${options[@]}" --output "$output" "${paths[@]}" || status=$?
  if [ $status -le 1 ] && [ -s "$output" ]; then bench report "$output" "${pages[@]}"; fi
  return $status
}

case $1 in
  table | queues) table "$@" ;;
  backlog) on_slow_disk bench "$@" "${paths[@]}" ;;
  distance)
    [ "$(id -u)" = 0 ] || die "distance needs root, for a network namespace"
    ensure_debian_packages iptables python3 >&2
    launcher=(unshare --net sh -c 'ip link set lo up && exec "$@"' sh)
    heap=(-Xms1g -Xmx1g -XX:+AlwaysPreTouch) # this JVM runs the clients
    bench "$@" --delay-script "$FLOTILLA_ROOT/chaos-tests/src/main/resources/delay-packets.py" "${paths[@]}" ;;
  remote)
    fetch_seaweedfs || die "could not install SeaweedFS with micromamba"
    unset AWS_SESSION_TOKEN
    export AWS_ACCESS_KEY_ID=dummykey AWS_SECRET_ACCESS_KEY=dummysecret AWS_EC2_METADATA_DISABLED=true
    bench "$@" --weed "$FLOTILLA_ROOT/target/seaweedfs/bin/weed" "${paths[@]}" ;;
  kv) install_kv_peers; bench "$@" --peers "$target/kv" "${paths[@]}" ;;
  consumer-failover | mirror | queue-latency | scale | silent-failover) bench "$@" "${paths[@]}" ;;
  *) bench run "$@" "${certificates[@]}" "${paths[@]}" ;;
esac
