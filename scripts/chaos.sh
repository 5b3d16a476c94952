#!/usr/bin/env bash
# Injects faults into a container cluster under load, and checks for lost, duplicated or reordered records.
#
# Usage: chaos.sh list
#        chaos.sh run NAME... [--seed S] [--minutes M] [--acks all|1] [--keep] [--round-trip-ms MS] [--saturate]
#        chaos.sh run soak [--seed S] [--minutes M] [--leak RESOURCE,...] [--runbooks] [--hold] [--round-trip-ms MS] [--saturate]
#        chaos.sh check HISTORY [--report FILE]
#        chaos.sh clean
#
#   list           list the scenarios
#   run NAME...    build the jars and the image if needed, run the scenarios in order, and print for each: the commit, settings
#                  and load, the stalls of writers and readers, the clients' errors, the anomalies searched for, the verdict;
#                  the name "all" runs every scenario
#     --seed S     seed for fault targets, pauses and load (default: different on each run)
#     --minutes M  duration of fault injection (default 2; 0.1 usually injects one fault); below 1, queues writes fewer jobs,
#                  and the topics for offsets and transactions have 3 partitions, except in kill-coordinator
#     --acks 1     produce with acks=1, which can lose or duplicate records; power-loss-replicated shows a loss reliably
#     --keep       also keep the history of a passing run
#     --round-trip-ms MS  delay the packets between nodes, by half of MS in each direction; needs root
#     --saturate   keep every core busy with a spinning thread
#   run soak       age a cluster, replace every node, then follow the runbooks of docs/operate
#     --minutes M  how long clients run (default 20, at least 3); below 20, the runbooks need --runbooks
#     --leak R,... make a node leak heap, descriptors, threads or files, which must fail the run
#     --hold       leave the cluster running after the verdict, until Ctrl-C
#   check HISTORY  check a recorded history; --report also writes its HTML report
#   clean          remove the containers and loop mounts left by a killed run
#
# Each run but soak, lost-source and lost-cluster writes run/chaos/NAME-SEED/report.html. A failed run also leaves its history
# (JSON Lines, one operation per line) and the node logs there. Network and disk faults need root.
set -euo pipefail
# shellcheck source=scripts/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

# The layout of LoopDisk: a directory per disk, with the file "image" and the mount point "mount".
shopt -s nullglob
disks=(/var/lib/flotilla-chaos/disk-*)

# is_mounted DISK: whether its mount point holds the file system in its own image.
is_mounted() {
  local device
  device=$(mountpoint -d "$1/mount" 2>/dev/null) && [ "$(cat "/sys/dev/block/$device/loop/backing_file" 2>/dev/null)" = "$1/image" ]
}

case "${1:-}" in
  -h | --help | '') usage_of "$0"; exit 0 ;;
  run)
    shift
    require_java
    "$FLOTILLA_SCRIPTS/build.sh" --chaos
    if [ "$(id -u)" = 0 ] && command -v apt-get >/dev/null; then
      (ensure_debian_packages curl e2fsprogs iptables kcat libfaketime openssl python3 xfsprogs) || say "network, disk and clock faults may be unavailable"
    fi
    "$FLOTILLA_SCRIPTS/build-image.sh"
    arguments=" $* "
    case ${arguments// --acks all / } in
      *' rolling-upgrade '* | *' all '*) "$FLOTILLA_SCRIPTS/dev/build-release.sh" --image >/dev/null ;;
    esac
    exec "$FLOTILLA_SCRIPTS/flotilla" chaos run --dir "$FLOTILLA_ROOT/run/chaos" "$@"
    ;;
  list | check) exec "$FLOTILLA_SCRIPTS/flotilla" chaos "$@" ;;
  clean)
    [ ${#disks[@]} -eq 0 ] || [ "$(id -u)" = 0 ] || die "removing ${disks[*]} requires root"
    # Thaw first: a process that is blocked on a frozen file system cannot be killed.
    for disk in "${disks[@]}"; do
      if is_mounted "$disk"; then fsfreeze --unfreeze "$disk/mount" 2>/dev/null || true; fi
    done
    ensure_engine
    mapfile -t left < <(docker ps --all --quiet --filter label=io.flotilla.chaos)
    [ ${#left[@]} -eq 0 ] || docker rm --force --volumes "${left[@]}" >/dev/null
    say "removed ${#left[@]} containers"
    for disk in "${disks[@]}"; do
      if is_mounted "$disk"; then umount "$disk/mount"; fi
      rm -df "$disk/mount" "$disk/image" "$disk"
    done
    [ ${#disks[@]} -eq 0 ] || say "removed ${#disks[@]} loop disks"
    docker network prune --force --filter label=org.testcontainers=true >/dev/null
    ;;
  *) die "unknown command '$1'; see --help" ;;
esac
