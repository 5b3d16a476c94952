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
#                       recovery loses" in docs/operate/recovery.md. Also let a surviving replica lead a partition whose in-sync
#                       replicas were all lost
#   --timeout SECONDS   how long to wait for each step; the last is that every replica is in sync (default 600)
#   --hosts HOST,...    all hosts that the cluster has from now on; see start-cluster.sh for this and the remaining options
#
# FLOTILLA_HEAP and FLOTILLA_OPTS default to those of a running node.
set -euo pipefail
self=${BASH_SOURCE[0]}
while [ -L "$self" ]; do to=$(readlink "$self"); [[ $to == /* ]] || to=$(dirname "$self")/$to; self=$to; done
# shellcheck source=scripts/lib.sh
. "$(dirname "$self")/lib.sh"
# shellcheck source=scripts/lib/hosts.sh
. "$FLOTILLA_SCRIPTS/lib/hosts.sh"
# shellcheck source=scripts/lib/secrets.sh
. "$FLOTILLA_SCRIPTS/lib/secrets.sh"
# shellcheck source=scripts/lib/deploy.sh
. "$FLOTILLA_SCRIPTS/lib/deploy.sh"

# By node id: the requested host or -; the Raft endpoint of a voter.
declare -A named=() raft_of=()
# What the planner sets, by node id. plan_file is that of a new node, or that with which an existing one rejoins, if plan_changes.
plan_host=() plan_roles=() plan_client=() plan_internal=() plan_ports=() plan_file=() plan_changes=()
given_roles='' accept_loss=false timeout=600 install_java=false stop_seconds=120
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
  on_host "${plan_host[$1]}" check "$1" "${node_log_dir[$1]:-}"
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

# ask_cluster: sets raft_of, and writes $work/brokers. Fails while a lost broker is not fenced: it may run on another host.
ask_cluster() {
  local id endpoint state
  tool metadata-quorum describe --replication --bootstrap-server "$endpoints" >"$work/voters" || return
  tool cluster describe --bootstrap-server "$endpoints" >"$work/brokers" || return
  raft_of=()
  while read -r id endpoint; do raft_of[$id]=$endpoint; done < <(awk 'NR > 1 && $5 != "Observer" { print $1, $2 }' "$work/voters")
  while IFS=$'\t' read -r id endpoint _ state _; do
    if is_lost "$id" && [ "$state" != fenced ]; then
      say "broker $id is still $state at $endpoint; stop it if it runs" >&2
      return 1
    fi
  done < <(sed -E '1d; s/ {2,}/\t/g' "$work/brokers")
}

# prepare ID: precedes any change of the quorum, so that a second run still finds the node's roles.
prepare() {
  local host=${plan_host[$1]}
  on_host "$host" stop_unit "$1"
  # shellcheck disable=SC2086  # a list of numbers
  on_host "$host" check "$1" '' ${plan_ports[$1]}
  if $has_units; then on_host "$host" check_systemd; fi
  deploy "$host"
  if needs_keys "$1"; then
    issue_certificates "$1"
    send_keys "$host" "$1"
  fi
  if [ ${#forgotten[@]} -gt 0 ] && ! records_forgotten "$host"; then on_host "$host" forget "${!forgotten[@]}"; fi
  [ -n "${node_at[$1]:-}" ] || on_host "$host" write "$1" "${plan_file[$1]}"
}

rejoin() {
  local node_file=''
  if ${plan_changes[$1]}; then node_file=${plan_file[$1]}; fi
  on_host "${plan_host[$1]}" rejoin "$1" "${node_metadata_dir[$1]:-}"
}

# recover ID [OPTION]: runs metadata-quorum recover for a stopped voter.
recover() { on_host "${node_at[$1]}" tool "$launcher" metadata-quorum recover --metadata-dir "${node_metadata_dir[$1]}" "${@:2}"; }

# recover_quorum: the surviving voter with the most recent log becomes the only one. The others rejoin like the lost ones.
recover_quorum() {
  local id best listed alive=0 unknown=''
  for id in "${keepers[@]}"; do deploy "${node_at[$id]}"; done
  for id in "${keepers[@]}"; do
    on_host "${node_at[$id]}" stop false "$stop_seconds" "$id" >/dev/null
    node_state[id]=down
    if ! recover "$id" >"$work/log.$id"; then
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
    recover "$best" --accept-data-loss >/dev/null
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

# Writes the ids of the serving brokers to $work/serving. Fails unless those of all listed hosts are among them.
all_brokers_serve() {
  local id
  tool cluster describe --bootstrap-server "$endpoints" >"$work/brokers" || return
  sed -E '1d; s/ {2,}/\t/g' "$work/brokers" | awk -F '\t' '$4 == "serving" { print $1 }' >"$work/serving"
  for id in "${survivors[@]}" "${!named[@]}"; do
    [[ ${plan_roles[$id]} != broker* ]] || grep -qx "$id" "$work/serving" || { say "broker $id is not serving yet" >&2 && return 1; }
  done
}

# Runs an unclean election for each offline partition that has both a replaced and a surviving replica, and no broker to wait for.
# A recovery restarts the survivor, which leaves the ISR if it registers before the controller has fenced the lost brokers.
elect_survivors() {
  local batch
  retry "$timeout" tool topics --describe --unavailable-partitions --bootstrap-server "$endpoints"
  awk -v named=",$requested," -v serving=",$(paste -sd, "$work/serving")," '
    $3 == "none" {
      count = split($5, replicas, ","); replaced = 0
      for (i = 1; i <= count; i++) {
        if (!index(serving, "," replicas[i] ",")) next
        if (index(named, "," replicas[i] ",")) replaced++
      }
      if (replaced > 0 && replaced < count) printf "{\"topic\": \"%s\", \"partition\": %d}\n", $1, $2
    }' "$work/output" >"$work/offline"
  [ -s "$work/offline" ] || return 0
  split -l 10000 "$work/offline" "$work/election." # the limit of one request
  for batch in "$work"/election.*; do
    say "{\"partitions\": [$(paste -sd, "$batch")]}" >"$work/partitions.json"
    retry "$timeout" tool leader-election --bootstrap-server "$endpoints" --election-type unclean \
      --path-to-json-file "$work/partitions.json"
    say "an unclean election chose a surviving replica for these partitions; records that it lacks are lost:"
    cat "$work/output"
  done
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
plan nodes
record_cluster_id
for id in "${!voter_at[@]}"; do
  raft_of[$id]=${voter_at[$id]}
  [[ " ${keepers[*]} " == *" $id "* ]] || missing+=("$id")
done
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
  require_recent_peers
  make_package
  launcher=$package_name/scripts/flotilla
fi
: >"$work/brokers"
if $has_majority; then
  launch_survivors
  [ -z "$endpoints" ] || retry "$timeout" ask_cluster
elif [ -n "$endpoints" ] && [ -n "${running:-}" ]; then
  # For the racks: a running broker may still have the metadata.
  tool cluster describe --bootstrap-server "$endpoints" >"$work/brokers" 2>"$work/errors" || true
fi
for id in $(lost_ids); do
  if $has_majority && [ -n "${raft_of[$id]:-}" ] && [ -z "$endpoints" ]; then
    refuse "changing the quorum needs another broker; replace or add one first"
  fi
done
plan replace "lost=$(for id in $(lost_ids); do echo "$id@${named[$id]}"; done)" "survivors=${survivors[*]}" "roles=$given_roles" \
  "voters=$(for id in "${!raft_of[@]}"; do echo "$id@${raft_of[$id]}"; done)" "brokers=$(<"$work/brokers")" "majority=$has_majority"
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
  rejoin "$id"
done
for id in $(lost_ids); do
  launch "$id"
  say "$(at "${plan_host[$id]}")started node $id as ${plan_roles[$id]}"
done
brokers=0
for id in $(for_each_line "${survivors[@]}" "${!named[@]}" | sort -nu); do
  [[ ${plan_roles[$id]} == broker* ]] || continue
  brokers=$((brokers + 1))
  endpoints=${endpoints:-${plan_client[$id]}}
done
for id in $(named_ids); do
  [ "${plan_roles[$id]}" != broker ] || continue
  retry "$timeout" tool metadata-quorum add-controller --bootstrap-server "$endpoints" --controller-id "$id" \
    --endpoint "${plan_internal[$id]}"
  on_host "${plan_host[$id]}" end_rejoin "$id"
  say "node $id is a voter"
  say "its server.properties has a RAFT listener in place of controller.quorum.voters"
done
retry "$timeout" all_brokers_serve
if $accept_loss; then elect_survivors; fi
tool cluster ready --bootstrap-server "$endpoints" --brokers "$brokers" --full-isr --timeout-ms "${timeout}000" ||
  die "the nodes have rejoined, but not every replica is in sync (see above); watch with: $bin_dir/cluster-status.sh$(again)"
say "replaced node $(named_ids | paste -sd' ' -); every replica is in sync"
