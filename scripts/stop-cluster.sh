#!/usr/bin/env bash
# Stops a cluster's brokers, then its controllers. Each node transfers leadership before it exits.
#
# Usage: stop-cluster.sh [--dir DIR] [--node N] [--timeout SECONDS] [--kill] [--disable] [--dry-run]
#                        [--hosts HOST,... [--user USER] [--identity FILE] [--ssh-option OPTION]...]
#
#   --dir DIR          cluster directory (default run/cluster; with --hosts, flotilla in the user's home)
#   --node N           stop only this node. For a rolling restart, stop each node in turn and run start-cluster.sh, which
#                      waits until all replicas are back in sync
#   --timeout SECONDS  shutdown time allowed before a node is killed (default 30)
#   --kill             kill -9 immediately, to simulate a crash
#   --disable          also remove the units of start-cluster.sh --systemd; otherwise the nodes start again at boot
#   --dry-run          print the commands without running them
#   --hosts HOST,...   see start-cluster.sh for this and the ssh options; a single host may be given
set -euo pipefail
# shellcheck source=scripts/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
# shellcheck source=scripts/lib/hosts.sh
. "$FLOTILLA_SCRIPTS/lib/hosts.sh"

only='' timeout=30 kill=false disable=false
while [ $# -gt 0 ]; do
  case "$1" in
    --node) only=${2:?--node needs a number}; shift 2 ;;
    --timeout) timeout=${2:?--timeout needs seconds}; shift 2 ;;
    --kill) kill=true; shift ;;
    --disable) disable=true; shift ;;
    --dry-run) dry_run=true; shift ;;
    -h | --help) usage_of "$0"; exit 0 ;;
    *) cluster_option "$1" "${2:-}"; shift 2 ;;
  esac
done
[[ $timeout =~ ^[0-9]+$ ]] || die "--timeout $timeout: must be a number of seconds"
open_hosts
inspect_hosts

# stop: stops the host's nodes that are listed in $leaving.
stop() {
  local id here=()
  for id in $(found_on "$1"); do if [[ " $leaving " == *" $id "* ]]; then here+=("$id"); fi; done
  [ ${#here[@]} = 0 ] || on_host "$1" stop "$kill" "$timeout" "${here[@]}"
}

# running ROLES: the selected nodes that are running and have exactly these roles.
running() {
  local id
  for id in $(found_ids); do
    if [ "${node_state[$id]}" = running ] && [ "${node_roles_at[$id]}" = "$1" ]; then
      if [ -z "$only" ] || [ "$only" = "$id" ]; then echo "$id"; fi
    fi
  done | paste -sd' ' -
}

if $dry_run; then
  for host in "${hosts[@]}"; do on_host "$host" stop "$kill" "$timeout" "${only:-(every node that runs there)}"; done
  exit 0
fi
if [ -n "$only" ] && [ -z "${node_at[$only]:-}" ]; then
  die "there is no node $only in $cluster_dir$(if $remote; then echo " on ${reachable[*]}"; fi)"
fi

started=$(now_ms) stopped=0 held=true
# Brokers stop first, because a controlled shutdown needs a controller.
for leaving in "$(running broker)" "$(running broker,controller)" "$(running controller)"; do
  [ -n "$leaving" ] || continue
  each_host stop "${reachable[@]}" || held=false
  for host in "${reachable[@]}"; do stopped=$((stopped + $(wc -l <"$work/stop.$host"))); done
done
# A unit may be waiting to restart a node that is down.
stop_units() {
  local id
  for id in $(found_on "$1"); do
    [ -z "$only" ] || [ "$only" = "$id" ] || continue
    if $disable; then
      on_host "$1" remove_unit "$id" || return
    elif [ "${node_state[$id]}" = down ]; then
      on_host "$1" stop_unit "$id" || return
    fi
  done
}
each_host stop_units ${reachable[@]+"${reachable[@]}"} || held=false
if [ "$stopped" = 0 ]; then
  say "no node of $cluster_dir is running"
else
  say "stopped $stopped of ${#node_at[@]} nodes in $(seconds_since "$started") s"
fi
[ ${#unreachable[@]} = 0 ] || die "skipped unreachable hosts: ${!unreachable[*]}"
$held
