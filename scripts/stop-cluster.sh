#!/usr/bin/env bash
# Stops a cluster's brokers, then its controllers. Each node transfers leadership before it exits.
# Nodes whose directory was moved or deleted while they ran are stopped first, all at once.
#
# Usage: stop-cluster.sh [--dir DIR] [--node N [--forget]] [--timeout SECONDS] [--kill] [--disable] [--dry-run]
#                        [--keep-quorum] [--yes] [--hosts HOST,... [--user USER] [--identity FILE] [--ssh-option OPTION]...]
#
#   --dir DIR          cluster directory (default run/cluster; with --hosts, flotilla in the user's home)
#   --node N           stop only this node. For a rolling restart, stop each node in turn and run start-cluster.sh, which
#                      waits until all replicas are back in sync
#   --keep-quorum      refuse if the metadata quorum would lose its majority, or a partition its leader or min.insync.replicas.
#                      By default, the script warns of that when it stops only a part of the cluster, and on a terminal asks first
#   --yes              do not ask. With --keep-quorum, only warn of partitions that have too few replicas to stay available
#   --forget           after flotilla brokers --decommission N, or remove-controller for a dedicated controller: the scripts no
#                      longer expect the node. Its files move to DIR/forgotten-node-N. List all hosts; its own may be gone
#   --timeout SECONDS  shutdown time allowed before a node is killed (default 30)
#   --kill             kill -9 immediately, to simulate a crash
#   --disable          also remove the units of start-cluster.sh --systemd; otherwise the nodes start again at boot
#   --dry-run          print the commands without running them; it neither looks for the nodes nor checks the cluster
#   --hosts HOST,...   see start-cluster.sh for this and the ssh options; a single host may be given
set -euo pipefail
self=${BASH_SOURCE[0]}
while [ -L "$self" ]; do to=$(readlink "$self"); [[ $to == /* ]] || to=$(dirname "$self")/$to; self=$to; done
# shellcheck source=scripts/lib.sh
. "$(dirname "$self")/lib.sh"
# shellcheck source=scripts/lib/hosts.sh
. "$FLOTILLA_SCRIPTS/lib/hosts.sh"
# shellcheck source=scripts/lib/secrets.sh
. "$FLOTILLA_SCRIPTS/lib/secrets.sh"

only='' forget=false timeout=30 kill=false disable=false keep_quorum=false ask=true inspected=true
while [ $# -gt 0 ]; do
  case "$1" in
    --node)
      [ -z "$only" ] || say "warning: --node takes one node; stopping node ${2:-}, and not node $only" >&2
      only=${2:?--node needs a number}
      shift 2
      ;;
    --timeout) timeout=${2:?--timeout needs seconds}; shift 2 ;;
    --kill) kill=true; shift ;;
    --disable) disable=true; shift ;;
    --forget) forget=true disable=true; shift ;;
    --keep-quorum) keep_quorum=true; shift ;;
    --yes) ask=false; shift ;;
    --dry-run) dry_run=true; shift ;;
    -h | --help) usage_of "$0"; exit 0 ;;
    *) cluster_option "$1" "${2:-}"; shift 2 ;;
  esac
done
[[ $timeout =~ ^[0-9]+$ ]] || die "--timeout $timeout: must be a number of seconds"
[[ ${only:-0} =~ ^(0|[1-9][0-9]*)$ ]] || die "--node $only: must be one node id, such as 2; run the script once for each node"
if $forget && ! [[ $only =~ ^[1-9][0-9]{0,8}$ ]]; then die "--forget needs --node with the node's id"; fi
open_hosts
if ! inspect_hosts; then
  # Nodes must stop without Java or a build too.
  if $forget || $keep_quorum; then die "nothing was stopped: the nodes' files cannot be read (see above)"; fi
  say "warning: the nodes' files cannot be read (see above), so the nodes stop in any order, and nothing is checked" >&2
  inspected=false
  for id in $(found_ids); do node_roles_at[id]=broker; done
fi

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

# quorum_loss VOTERS LIVE: says so if the nodes to stop leave no majority. Both are ids between spaces. A voter that is down, or
# whose host may be an unreachable one, is not live.
quorum_loss() {
  local id count=0 remaining=0 leaving=''
  for id in $1; do
    count=$((count + 1))
    if [ "${node_state[$id]:-}" = running ] && [ "${only:-$id}" = "$id" ]; then
      leaving+=" $id"
    elif [[ $2 == *" $id "* ]] && [ "${node_state[$id]:-}" != down ]; then
      if [ -n "${node_at[$id]:-}" ] || { $remote && [ ${#unreachable[@]} = 0 ]; }; then remaining=$((remaining + 1)); fi
    fi
  done
  if [ -n "$leaving" ] && [ $((2 * remaining)) -le "$count" ]; then
    say "without node$leaving, $remaining of $count voters remain, so the metadata quorum has no majority: no partition can get a new" \
      "leader, and no topic can change, until voters return"
  fi
}

# guard_quorum: decides by the nodes' files and processes. --keep-quorum also asks the cluster, since a process may hang.
guard_quorum() {
  local loss status voters live
  voters=" $(for_each_line "${!voter_at[@]}" | tr '\n' ' ')"
  loss=$(quorum_loss "$voters" "$voters")
  if $keep_quorum && [ -z "$loss" ] && [ -n "$(running controller)$(running broker,controller)" ]; then
    [ -n "$(running_endpoints -)" ] || die "nothing was stopped: --keep-quorum needs a running broker to ask; list all hosts"
    open_secrets
    require_secrets
    status=$(tool metadata-quorum describe --status --bootstrap-server "$(running_endpoints -)") ||
      die "nothing was stopped: the quorum does not respond; see $bin_dir/cluster-status.sh$(again)"
    voters=$(sed -n 's/^CurrentVoters://p' <<<"$status" | tr -c 0-9 ' ') live=$(sed -n 's/^LiveVoters://p' <<<"$status" | tr -c 0-9 ' ')
    loss=$(quorum_loss "$voters" "$live")
  fi
  [ -n "$loss" ] || return 0
  if $keep_quorum; then die "nothing was stopped: $loss. Start the other voters first, or omit --keep-quorum"; fi
  confirm "$loss"
}

# guard_partitions: asks the cluster, and first the brokers that stay. For the exit codes, see StopImpactCommand.
guard_partitions() {
  local brokers endpoints loss status=0 timeout_ms=10000
  read -ra brokers <<<"$(running broker) $(running broker,controller)"
  [ ${#brokers[@]} -gt 0 ] || return 0
  endpoints=$(running_endpoints "$only")
  [ -z "$only" ] || endpoints+=${endpoints:+,}${node_client[$only]}
  open_secrets
  if $keep_quorum; then timeout_ms=60000; fi
  loss=$(tool cluster stop-impact --bootstrap-server "$endpoints" --timeout-ms "$timeout_ms" \
    --brokers "$(for_each_line "${brokers[@]}" | paste -sd, -)") || status=$?
  loss="without node ${brokers[*]}, $loss"
  case $status in
    0) return 0 ;;
    3) ! $keep_quorum || die "nothing was stopped: $loss. Run $bin_dir/start-cluster.sh$(again), which waits until all replicas are in sync" ;;
    4)
      if $keep_quorum && $ask; then
        die "nothing was stopped: $loss. Add replicas ($bin_dir/flotilla topics --alter --replication-factor), or add --yes to accept that"
      fi
      ;;
    *)
      ! $keep_quorum || die "nothing was stopped: the partitions cannot be checked (see above); omit --keep-quorum to stop anyway"
      say "warning: the partitions were not checked (see above)" >&2
      return 0
      ;;
  esac
  confirm "$loss"
}

# confirm WARNING
confirm() {
  local answer
  warned=true
  say "warning: $1" >&2
  if $ask && [ -t 0 ] && [ -t 2 ]; then
    read -r -p "Stop anyway? [y/N] " answer || true
    [[ $answer == [yY]* ]] || die "nothing was stopped"
  fi
}

# guard: checks nothing if the whole cluster is to stop. Without a quorum, the warning covers all partitions.
guard() {
  local id partial=$keep_quorum warned=false
  [ -z "$only" ] || partial=true
  for id in "${!voter_at[@]}"; do [ -n "${node_at[$id]:-}" ] || partial=true; done
  if $partial && $inspected; then
    guard_quorum
    $warned || guard_partitions
  fi
}

# require_removed: exits unless the running cluster confirms that the node is neither a broker nor a voter.
require_removed() {
  local endpoints registered voters connection
  endpoints=$(running_endpoints "$only")
  [ -n "$endpoints" ] || die "nothing was changed: --forget needs another running broker; start the cluster, and list all its hosts"
  open_secrets
  require_secrets
  registered=$(registered_brokers "$endpoints") || die "nothing was changed"
  voters=$(current_voters "$endpoints") || die "nothing was changed"
  connection="--bootstrap-server ${endpoints%%,*}$(shell_words ${command_config[@]+"${command_config[@]}"})"
  if grep -q "^$only " <<<"$registered"; then
    die "nothing was changed: broker $only is still registered; first run: $bin_dir/flotilla brokers $connection --decommission $only"
  elif [[ $voters == *" $only "* ]]; then
    die "nothing was changed: node $only is still a voter; first run:" \
      "$bin_dir/flotilla metadata-quorum remove-controller $connection --controller-id $only"
  fi
}

# Every host of the cluster records it, because the node's own host may leave the list.
forget_node() { if [ -n "$(found_on "$1")" ]; then on_host "$1" forget "$only"; fi; }

stop_moved() { on_host "$1" stop_moved "$kill" "$timeout" "$disable" "$only"; }

if $dry_run; then
  for host in "${hosts[@]}"; do
    stop_moved "$host"
    on_host "$host" stop "$kill" "$timeout" "${only:-(every node that runs there)}"
    if $forget; then on_host "$host" forget "$only"; fi
  done
  [ -z "$only" ] || say "the dry run has not checked that node $only exists, or that it is safe to stop" >&2
  exit 0
fi
if $forget; then require_removed; else guard; fi

started=$(now_ms) stopped=0 any_moved=false held=true
each_host stop_moved ${reachable[@]+"${reachable[@]}"} || held=false
for host in ${reachable[@]+"${reachable[@]}"}; do
  while read -r id; do
    any_moved=true
    say "$(at "$host")stopped node $id, which was moved or deleted while it ran"
  done <"$work/stop_moved.$host"
done
if [ -n "$only" ] && ! grep -qxF -- "$only" <<<"$(found_ids)" && ! $forget && ! $any_moved && $held; then
  die "there is no node $only in $cluster_dir$(if $remote; then echo " on ${reachable[*]}"; fi)"
fi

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
if $forget; then
  if ! $held || ! each_host forget_node "${reachable[@]}"; then die "node $only was not forgotten; fix the errors above and run this again"; fi
  say "forgot node $only$(if [ -n "${node_at[$only]:-}" ]; then
    echo "; its files are in $(at "${node_at[$only]}")$(dir_on "${node_at[$only]}")/forgotten-node-$only/node-$only, which you may delete"
  fi)"
  exit 0
elif [ "$stopped" != 0 ]; then
  say "stopped $stopped of ${#node_at[@]} nodes in $(seconds_since "$started") s"
elif ! $any_moved && $held; then
  say "no node of $cluster_dir is running"
  # Not an error, because a script may stop a cluster before its first start.
  if [ -z "$(found_ids)" ] && [ ${#unreachable[@]} = 0 ]; then say "warning: there is no cluster in $cluster_dir; check --dir" >&2; fi
fi
[ ${#unreachable[@]} = 0 ] || die "skipped unreachable hosts: ${unreachable[*]}"
$held
