#!/usr/bin/env bash
# Replaces nodes of a start-cluster.sh cluster that lost their disk or their host. Each gets the package, a configuration and a
# certificate, rejoins the metadata quorum if it was a voter, and fetches its replicas again. Other nodes that are down are started.
# It deletes no data and never creates a cluster. If it is interrupted, run it again.
#
# Usage: replace-node.sh --node ID[@HOST]... [--roles ROLES] [--accept-data-loss] [--timeout SECONDS] [--dir DIR]
#                        [--hosts HOST,... [--install-java] [--user USER] [--identity FILE] [--ssh-option OPTION]...]
#
#   --node ID[@HOST]    a lost node, and its new host if it moves; repeat the option for each
#   --roles ROLES       process.roles of the nodes whose server.properties is lost (default: the roles that they have in the cluster)
#   --accept-data-loss  if half of the voters or more are lost, recover the quorum from the most recent survivor; see "What a
#                       recovery loses" in docs/operate/recovery.md
#   --timeout SECONDS   how long to wait for each step; the last is that every replica is in sync (default 600)
#   --hosts HOST,...    all hosts that the cluster has from now on; see start-cluster.sh for this and the remaining options
#
# FLOTILLA_HEAP and FLOTILLA_OPTS default to those of a running node.
set -euo pipefail
# shellcheck source=scripts/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
# shellcheck source=scripts/lib/hosts.sh
. "$FLOTILLA_SCRIPTS/lib/hosts.sh"
# shellcheck source=scripts/lib/secrets.sh
. "$FLOTILLA_SCRIPTS/lib/secrets.sh"
# shellcheck source=scripts/lib/plan.sh
. "$FLOTILLA_SCRIPTS/lib/plan.sh"
# shellcheck source=scripts/lib/deploy.sh
. "$FLOTILLA_SCRIPTS/lib/deploy.sh"

# By node id: the requested host or -; the Raft endpoint of a voter; the client endpoint and the rack of a registered broker.
declare -A named=() raft_of=() client_of=() rack_of=()
given_roles='' accept_loss=false timeout=600 install_java=false enable_http_api=false stop_seconds=120
while [ $# -gt 0 ]; do
  case "$1" in
    --node)
      [[ ${2:-} =~ ^([1-9][0-9]{0,8})(@(.+))?$ ]] || die "--node ${2:-}: must be a node id, or ID@HOST"
      named[${BASH_REMATCH[1]}]=${BASH_REMATCH[3]:--}
      shift 2
      ;;
    --roles) given_roles=${2:?--roles needs roles}; shift 2 ;;
    --timeout) timeout=${2:?--timeout needs seconds}; shift 2 ;;
    --accept-data-loss) accept_loss=true; shift ;;
    --install-java) install_java=true; shift ;;
    -h | --help) usage_of "$0"; exit 0 ;;
    *) cluster_option "$1" "${2:-}"; shift 2 ;;
  esac
done
[ ${#named[@]} -gt 0 ] || die "--node is required; see --help"
[[ ${given_roles:-broker} =~ ^(broker|controller|broker,controller)$ ]] ||
  die "--roles $given_roles: must be broker, controller or broker,controller"
[[ $timeout =~ ^[1-9][0-9]{0,5}$ ]] || die "--timeout $timeout: must be 1 to 999999 seconds"

refuse() { die "no node was replaced: $*"; }
named_ids() { for_each_line "${!named[@]}" | sort -n; }
# is_lost ID: a named node that runs is from an earlier run of this script, and at most has to be added to the quorum.
is_lost() { [ -n "${named[$1]:-}" ] && [ "${node_state[$1]:-}" != running ]; }
lost_ids() { local id; for id in $(named_ids); do if is_lost "$id"; then echo "$id"; fi; done; }

# retry SECONDS COMMAND...: until it succeeds, with its output in $work/output. Gives up if a node that was started exits.
retry() {
  local deadline=$((SECONDS + $1)) id reported=false
  until "${@:2}" >"$work/output" 2>"$work/errors"; do
    for id in ${launched[@]+"${launched[@]}"}; do
      on_host "${plan_host[$id]}" alive "$id" || [ $? != 1 ] || die "fix the error above, and run this again"
    done
    [ "$SECONDS" -lt "$deadline" ] || die "gave up after $1 s: $(<"$work/errors")"
    $reported || say "retrying after: $(tail -n 1 "$work/errors")"
    reported=true
    sleep 1
  done
}

deploy() {
  $remote || return 0
  { each_host ensure_java "$1" && each_host copy_package "$1"; } || die "fix the error above, and run this again"
  found_package "$1" "$package_name"
}

launch() {
  deploy "${plan_host[$1]}"
  if $has_units; then on_host "${plan_host[$1]}" install_unit "$1" "$launcher"; fi
  on_host "${plan_host[$1]}" start "$1" "$launcher"
  launched+=("$1")
}

launch_survivors() {
  local id
  for id in "${survivors[@]}"; do
    if [ "${node_state[$id]}" = down ] && ! is_lost "$id"; then launch "$id"; fi
  done
}

# ask_cluster: sets raft_of, client_of and rack_of. Fails while a lost broker is not fenced: it may run on another host.
ask_cluster() {
  local id endpoint rack state
  tool metadata-quorum describe --replication --bootstrap-server "$endpoints" >"$work/voters" || return
  tool cluster describe --bootstrap-server "$endpoints" >"$work/brokers" || return
  raft_of=()
  while read -r id endpoint; do raft_of[$id]=$endpoint; done < <(awk 'NR > 1 && $5 != "Observer" { print $1, $2 }' "$work/voters")
  while IFS=$'\t' read -r id endpoint rack state _; do
    client_of[$id]=$endpoint rack_of[$id]=$rack
    if is_lost "$id" && [ "$state" != fenced ]; then
      say "broker $id is still $state at $endpoint; stop it if it runs" >&2
      return 1
    fi
  done < <(broker_rows)
}

broker_rows() { sed -E '1d; s/ {2,}/\t/g' "$work/brokers"; }

# ask_racks: sets rack_of without a quorum, if a running broker still has the metadata.
ask_racks() {
  local id rack
  tool cluster describe --bootstrap-server "$endpoints" >"$work/brokers" 2>"$work/errors" || return 0
  while IFS=$'\t' read -r id _ rack _; do rack_of[$id]=$rack; done < <(broker_rows)
}

# plan_lost_node ID: a node without a server.properties gets the roles, host and ports under which the cluster knows it.
plan_lost_node() {
  local id=$1 roles=broker address='' port=${plan_port[${survivors[0]}]} host
  if [ -n "${raft_of[$id]:-}" ]; then
    roles=controller address=${raft_of[$id]%:*} port=$((${raft_of[$id]##*:} - 2))
    if [ -n "${client_of[$id]:-}" ] || { [ ${#client_of[@]} = 0 ] && [ "$(count_of broker,controller)" -gt 0 ]; }; then
      roles=broker,controller
    fi
  elif [ -n "${client_of[$id]:-}" ]; then
    address=${client_of[$id]%:*} port=${client_of[$id]##*:}
  elif [ ${#client_of[@]} -gt 0 ] && [ -z "$given_roles" ]; then
    refuse "node $id is neither a broker nor a voter of the cluster; check the id, or give its --roles"
  fi
  if [ "${named[$id]}" != - ]; then address=${named[$id]#*@}; elif ! $remote; then address=127.0.0.1; fi
  host=$(host_with_address "$address")
  if [ -z "$host" ] || is_unreachable "$host"; then
    refuse "the host of node $id (${address:-unknown}) is not listed or not reachable; choose one of --hosts with --node $id@HOST"
  fi
  while [[ ,$(each_endpoint '' client), == *",$address:$port,"* ]]; do port=$((port + 10)); done
  plan_node "$id" "$host" "${given_roles:-$roles}" "$port"
}

# new_properties ID: its own keys, then the others of the most similar survivor. A default retention could delete records.
new_properties() {
  local id model=${survivors[0]} shared
  for id in "${survivors[@]}"; do
    if has_role "$id" "${plan_roles[$1]%,*}" && [ "${plan_roles[$model]}" != "${plan_roles[$1]}" ]; then model=$id; fi
  done
  shared=$(on_host "${node_at[$model]}" shared_properties "$model") ||
    refuse "write $(at "${plan_host[$1]}")$(dir_on "${plan_host[$1]}")/node-$1/server.properties yourself, and run this again"
  planned_properties "$1" "$cluster_id"
  if has_role "$1" broker && [ -z "${rack_of[$1]:-}" ]; then
    say "no broker reports the rack of node $1; if it had one, add broker.rack to its server.properties afterwards, and restart it" >&2
  fi
  [ "${rack_of[$1]:--}" = - ] || echo "broker.rack=${rack_of[$1]}"
  printf '%s\n' "${shared//"${node_home[$model]}/"/"$(dir_on "${plan_host[$1]}")/node-$1/"}"
}

# prepare ID: precedes any change of the quorum, so that a second run still finds the node's roles.
prepare() {
  local host=${plan_host[$1]} properties=''
  [ -n "${node_at[$1]:-}" ] || properties=$(new_properties "$1")
  on_host "$host" stop_unit "$1"
  on_host "$host" check "$1" "$properties"
  if $has_units; then on_host "$host" check_systemd; fi
  deploy "$host"
  if needs_keys "$1"; then
    issue_certificates "$1"
    send_keys "$host" "$1"
  fi
  if [ ${#forgotten[@]} -gt 0 ] && ! records_forgotten "$host"; then on_host "$host" forget "${!forgotten[@]}"; fi
  on_host "$host" write "$1" "$properties"
}

# recover_quorum: the surviving voter with the most recent log becomes the only one. The others rejoin like the lost ones.
recover_quorum() {
  local id best listed alive=0 unknown=''
  for id in "${keepers[@]}"; do deploy "${node_at[$id]}"; done
  for id in "${keepers[@]}"; do
    on_host "${node_at[$id]}" stop false "$stop_seconds" "$id" >/dev/null
    node_state[id]=down
    if ! on_host "${node_at[$id]}" recover "$id" "$launcher" >"$work/log.$id"; then
      launch_survivors
      refuse "the metadata of node $id is unreadable; if it is lost too, stop the node, and add --node $id"
    fi
    awk -v id="$id" '{ value[$1] = $2 } END { print int(value["MetadataRevision:"] / 2^32), value["LastTerm:"], value["LastIndex:"], id }' \
      "$work/log.$id" >>"$work/logs"
  done
  best=$(sort -k1,1n -k2,2n -k3,3n "$work/logs" | awk 'END { print $4 }')
  # The Raft log has the last word on who the voters are.
  mapfile -t listed < <(sed -n 's/^CurrentVoters://p' "$work/log.$best" | grep -oE '[[ ][0-9]+' | tr -d '[ ')
  for id in "${listed[@]}"; do
    if [[ " ${keepers[*]} " == *" $id "* ]]; then alive=$((alive + 1)); elif ! is_lost "$id"; then unknown=$id; fi
  done
  if [ -n "$unknown" ]; then
    launch_survivors
    refuse "node $unknown is a voter too; list its host, or if it is lost, add --node $unknown"
  elif [ $((2 * alive)) -le ${#listed[@]} ]; then
    on_host "${node_at[$best]}" recover "$best" "$launcher" --accept-data-loss >/dev/null
    say "recovered the metadata quorum from node $best"
    listed=("$best")
  fi
  for id in "${keepers[@]}"; do
    [[ " ${listed[*]} " != *" $id "* ]] || continue
    on_host "${node_at[$id]}" begin_rejoin "$id" "$requested"
    named[$id]=-
  done
  for id in "${!raft_of[@]}"; do [[ " ${listed[*]} " == *" $id "* ]] || unset "raft_of[$id]"; done
}

require_java
require_build
open_hosts
inspect_hosts
# Only the same command resumes a recovery: the operator may have finished an earlier one by hand.
requested=$(named_ids | paste -sd, -)
if $accept_loss; then
  for id in $(found_ids); do
    pending=$(on_host "${node_at[$id]}" pending_rejoin "$id")
    [ "$pending" != "$requested" ] || named[$id]=${named[$id]:--}
  done
fi
# survivors: the nodes that stay as they are. keepers: those of them that hold the metadata.
survivors=() keepers=() launched=() missing=() endpoints=''
for id in $(found_ids); do
  if is_lost "$id" || [ "${node_metadata[$id]:-}" = lost ]; then continue; fi
  survivors+=("$id")
  if [ "${node_metadata[$id]:-}" = present ]; then keepers+=("$id"); fi
  if [ "${node_client[$id]}" != - ] && [ -z "${named[$id]:-}" ]; then endpoints+=${endpoints:+,}${node_client[$id]}; fi
done
[ ${#keepers[@]} -gt 0 ] ||
  refuse "no other controller in $cluster_dir holds the metadata; list all hosts of the cluster, or see docs/operate/backup.md"
for id in $(named_ids); do
  [ -z "${forgotten[$id]:-}" ] || refuse "node $id has left the cluster; add a node with start-cluster.sh"
  if [ -n "${node_at[$id]:-}" ] && [ "${named[$id]}" != - ] && [ "${named[$id]#*@}" != "$(address_of "${node_at[$id]}")" ]; then
    refuse "node $id is still on ${node_at[$id]}; stop it there, and move ${node_home[$id]} away"
  fi
  is_lost "$id" || say "node $id is running, and keeps its data"
done
open_secrets
require_secrets
plan_found_nodes
record_cluster_id
for voter in $(tr ',' ' ' <<<"${stored_voters:-$plan_voters}"); do
  id=${voter%%@*}
  [ -z "${forgotten[$id]:-}" ] || continue
  raft_of[$id]=${voter#*@}
  [[ " ${keepers[*]} " == *" $id "* ]] || missing+=("$id")
done
plan_voters='' # so that no new node can create a quorum
has_majority=true
if [ ${#missing[@]} -ge ${#keepers[@]} ]; then
  has_majority=false
  for id in "${missing[@]}"; do
    is_lost "$id" || refuse "the quorum has no majority without voter $id; bring its host back, or if it is lost too, add --node $id"
  done
  $accept_loss || refuse "the quorum has no majority without the voters ${missing[*]}. If one can return with its disk, start it." \
    "If you have recovered a voter already, run start-cluster.sh first, so that the brokers learn the new voters." \
    "Otherwise read \"What a recovery loses\" in docs/operate/recovery.md, and add --accept-data-loss"
fi

for id in "${survivors[@]}"; do
  if [ "${node_state[$id]}" = running ]; then running=$id; fi
done
if [ -n "${running:-}" ]; then
  mapfile -t settings < <(on_host "${node_at[$running]}" settings "$running")
  export FLOTILLA_HEAP=${FLOTILLA_HEAP:-${settings[1]:-}} FLOTILLA_OPTS=${FLOTILLA_OPTS:-${settings[2]:-}}
fi
launcher=$FLOTILLA_SCRIPTS/flotilla
if $remote; then
  name_package
  make_package
  launcher=$package_name/scripts/flotilla
fi
if $has_majority; then
  launch_survivors
  [ -z "$endpoints" ] || retry "$timeout" ask_cluster
elif [ -n "$endpoints" ] && [ -n "${running:-}" ]; then
  ask_racks
fi
for id in $(lost_ids); do
  if $has_majority && [ -n "${raft_of[$id]:-}" ] && [ -z "$endpoints" ]; then
    refuse "changing the quorum needs another broker; replace or add one first"
  fi
  [ -n "${node_at[$id]:-}" ] || plan_lost_node "$id"
done
plan_controllers=$(each_endpoint controller internal)
for id in $(lost_ids); do prepare "$id"; done
if ! $has_majority; then
  recover_quorum
  launch_survivors
fi

for id in $(lost_ids); do
  if [ -n "${raft_of[$id]:-}" ]; then
    retry "$timeout" tool metadata-quorum remove-controller --bootstrap-server "$endpoints" --controller-id "$id"
    say "removed voter $id"
  fi
  on_host "${plan_host[$id]}" rejoin "$id" "$plan_controllers"
done
for id in $(lost_ids); do
  launch "$id"
  say "$(at "${plan_host[$id]}")started node $id as ${plan_roles[$id]}"
done
brokers=0
for id in $(for_each_line "${survivors[@]}" "${!named[@]}" | sort -nu); do
  has_role "$id" broker || continue
  brokers=$((brokers + 1))
  endpoints=${endpoints:-${node_client[$id]:-$(endpoint_of "$id" client)}}
done
for id in $(named_ids); do
  if ! has_role "$id" controller; then
    retry "$timeout" tool cluster ready --bootstrap-server "$endpoints" --brokers "$brokers" --timeout-ms 15000
    continue
  fi
  retry "$timeout" tool metadata-quorum add-controller --bootstrap-server "$endpoints" --controller-id "$id" \
    --endpoint "${node_internal[$id]:-$(endpoint_of "$id" internal)}"
  on_host "${plan_host[$id]}" end_rejoin "$id"
  say "node $id is a voter"
  say "its server.properties has a RAFT listener in place of controller.quorum.voters"
done
tool cluster ready --bootstrap-server "$endpoints" --brokers "$brokers" --full-isr --timeout-ms "${timeout}000" ||
  die "the nodes have rejoined, but not every replica is in sync (see above); watch with: $bin_dir/cluster-status.sh$(again)"
say "replaced node $(named_ids | paste -sd' ' -); every replica is in sync"
