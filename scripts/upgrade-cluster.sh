#!/usr/bin/env bash
# Upgrades a cluster of start-cluster.sh --hosts to this version, one node at a time. After each restart it waits until every
# replica is in sync. A node that exits or does not catch up gets its previous version back, and the upgrade stops.
# If it is interrupted, run it again: it resumes at the node that it was restarting, and skips those that run this version.
# Every node must run 1.1.0 or later. An older cluster rolls to 1.1.0 first, or stops all nodes and starts this version.
#
# Usage: upgrade-cluster.sh --hosts HOST,HOST,... [--package PATH] [--timeout SECONDS] [--dir DIR] [--install-java]
#                           [--user USER] [--identity FILE] [--ssh-option OPTION]...
#
#   --package PATH     install this tar.gz of package.sh, or its unpacked directory, instead of this version
#   --timeout SECONDS  how long each node may take to restart and catch up (default 600)
#   --hosts HOST,...   see start-cluster.sh for this, --dir, --install-java and the ssh options
#
# Each node keeps its FLOTILLA_HEAP and FLOTILLA_OPTS unless they are set here. Controller-only nodes are checked with curl,
# on their HTTP port. The hosts need flock and Java 25. The feature level is not raised, because that rules out going back
# (docs/operate/upgrading.md).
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

package='' timeout=600 stop_seconds=120 install_java=false
while [ $# -gt 0 ]; do
  case "$1" in
    --package) package=${2:?--package needs a file}; shift 2 ;;
    --timeout) timeout=${2:?--timeout needs seconds}; shift 2 ;;
    --install-java) install_java=true; shift ;;
    -h | --help) usage_of "$0"; exit 0 ;;
    *) cluster_option "$1" "${2:-}"; shift 2 ;;
  esac
done
[[ $timeout =~ ^[1-9][0-9]{0,5}$ ]] || die "--timeout $timeout: must be 1 to 999999 seconds"
$remote || die "--hosts is required; for a local cluster, see \"Rolling restart\" in docs/operate/operations.md"
require_java
require_build
open_hosts
[ -z "$package" ] || use_package "$package"
inspect_hosts
[ ${#unreachable[@]} = 0 ] || die "nothing was changed: cannot reach ${unreachable[*]}"
[ ${#node_at[@]} -gt 0 ] || die "there is no cluster in $cluster_dir on ${hosts[*]}; see --dir"
open_secrets
require_secrets
endpoints=$(found_endpoints)
[ -n "$endpoints" ] || die "these hosts run no broker; list all hosts of the cluster"

controller_ready() {
  local trust=()
  if $secure; then trust=(--cacert "$secrets/ca.pem"); fi
  curl --silent --fail --noproxy '*' --max-time 5 --output /dev/null ${trust[@]+"${trust[@]}"} \
    "$scheme://${node_http_at[$1]}/health/ready"
}

# in_sync ID: waits until the node serves and every replica is in sync. Replaces the shell, so that it can be killed.
in_sync() {
  local bootstrap=${node_client[$1]} deadline=$((SECONDS + timeout))
  if [ "$bootstrap" = - ]; then
    bootstrap=$endpoints
    until controller_ready "$1"; do
      [ "$SECONDS" -lt "$deadline" ] || die "node $1 was not ready within $timeout s"
      sleep 0.5
    done
  fi
  FLOTILLA_OPTS=$(tool_options) exec "$FLOTILLA_SCRIPTS/flotilla" cluster ready --bootstrap-server "$bootstrap" \
    --brokers "$brokers" --full-isr --timeout-ms "${timeout}000" ${command_config[@]+"${command_config[@]}"} >/dev/null
}

# exited ID: an ssh failure (255) proves nothing.
exited() {
  local status=0
  on_host "${node_at[$1]}" alive "$1" || status=$?
  [ "$status" = 1 ]
}

# require_others ID PACKAGE: exits unless all other nodes are up, since stopping this one too could lose the quorum.
require_others() {
  local other
  for other in $(found_ids); do
    [ "$other" != "$1" ] || continue
    if ! on_host "${node_at[$other]}" settings "$other" >/dev/null ||
      { [ "${node_client[$other]}" = - ] && ! controller_ready "$other"; }; then
      die "the upgrade stopped: node $other on ${node_at[$other]} is down or not ready, so node $1 was left running" \
        "$2; upgraded nodes: ${upgraded[*]:-none}"
    fi
  done
}

# restart ID LAUNCHER
restart() {
  FLOTILLA_HEAP=${FLOTILLA_HEAP:-${old_heap[$1]}} FLOTILLA_OPTS=${FLOTILLA_OPTS:-${old_options[$1]}} \
    on_host "${node_at[$1]}" restart "$1" "$2" "$stop_seconds"
}

# caught_up ID: fails as soon as the node exits.
caught_up() {
  local waiter
  (trap - EXIT && in_sync "$1") &
  waiter=$!
  while kill -0 "$waiter" 2>/dev/null; do
    if exited "$1"; then kill "$waiter" 2>/dev/null; break; fi
    sleep 0.5
  done
  wait "$waiter" && ! exited "$1"
}

# upgrade ID: the node's record stays on its host until the node is in sync, with either version.
upgrade() {
  local id=$1 host=${node_at[$1]} started previous=${old_launcher[$1]%/*/flotilla}
  started=$(now_ms)
  if [ "${node_state[$id]}" = running ] && [ -z "${restarted[$id]:-}" ]; then require_others "$id" "${previous##*/}"; fi
  say "node $id on $host: ${previous##*/} -> $package_name"
  on_host "$host" begin_upgrade "$id" "$(for_each_line "${old_launcher[$id]}" "${old_heap[$id]}" "${old_options[$id]}" "$brokers")"
  if { [ -n "${restarted[$id]:-}" ] || restart "$id" "$package_name/scripts/flotilla"; } && caught_up "$id"; then
    on_host "$host" end_upgrade "$id"
    say "node $id is in sync after $(seconds_since "$started") s"
    upgraded+=("$id")
    return 0
  fi
  exited "$id" 2>/dev/null || require_others "$id" "$package_name"
  say "node $id failed; rolling it back to ${previous##*/}"
  # The new settings may be the cause.
  { FLOTILLA_HEAP='' FLOTILLA_OPTS='' restart "$id" "${old_launcher[$id]}" && caught_up "$id"; } ||
    die "node $id did not recover with its previous version either; see ${node_home[$id]} on $host"
  on_host "$host" end_upgrade "$id"
  die "the upgrade stopped: node $id was rolled back and is in sync; upgraded nodes: ${upgraded[*]:-none}"
}

# require_in_sync: sets brokers, the number of those that serve.
require_in_sync() {
  local id voters unchanged="nothing was changed"
  [ ${#upgraded[@]} = 0 ] || unchanged="the upgrade stopped after node ${upgraded[*]}"
  for id in $(found_ids); do
    [ "${node_client[$id]}" != - ] || controller_ready "$id" ||
      die "$unchanged: curl $scheme://${node_http_at[$id]}/health/ready fails for controller $id"
  done
  voters=$(current_voters "$endpoints") || die "$unchanged"
  for id in $voters; do
    [ -n "${node_at[$id]:-}" ] || die "$unchanged: controller $id is on none of these hosts; list all hosts of the cluster"
  done
  brokers=$(tool cluster describe --bootstrap-server "$endpoints" | awk '$4 == "serving"' | wc -l) || die "$unchanged"
  tool cluster ready --bootstrap-server "$endpoints" --brokers "$brokers" --full-isr --timeout-ms "${timeout}000" ||
    die "$unchanged: every replica must be in sync before an upgrade"
}

# require_supported ID: asks the node's package, since the cluster reports neither a controller's version nor a stopped node's.
require_supported() {
  local version jvm=''
  version=$(on_host "${node_at[$1]}" tool "${old_launcher[$1]}" --version) ||
    die "nothing was changed: cannot read the version of node $1 on ${node_at[$1]}"
  predates_1_1 "$version" || return 0
  [ -z "${old_heap[$1]}" ] || jvm+=" FLOTILLA_HEAP=$(quoted "${old_heap[$1]}")"
  [ -z "${old_options[$1]}" ] || jvm+=" FLOTILLA_OPTS=$(quoted "${old_options[$1]}")"
  die "nothing was changed: node $1 on ${node_at[$1]} runs a version before 1.1.0, and a rolling upgrade starts at 1.1.0.
Either roll to 1.1.0 first, and then run this again. In the directory of version 1.1.0:
  $bin_dir/upgrade-cluster.sh$(again) --timeout $timeout
Or stop all nodes and start this version; the cluster is unavailable in between:
  $bin_dir/stop-cluster.sh$(again) &&$jvm $bin_dir/start-cluster.sh$(again) --timeout $timeout
See docs/operate/upgrading.md."
}

# A package that cannot print its version fails on the first node, which is rolled back.
if [ -n "$package" ] && predates_1_1 "$(FLOTILLA_LIB=$package_lib FLOTILLA_OPTS='' "$package_scripts/flotilla" --version 2>/dev/null)"; then
  die "nothing was changed: --package $package is older than 1.1.0; use the upgrade-cluster.sh of version 1.1.0 to install it"
fi
name_package
# By node id; restarted has the nodes that run this package.
old_launcher=() old_heap=() old_options=() restarted=()
interrupted=() pending=() upgraded=()
for id in $(found_ids); do
  host=${node_at[$id]}
  on_host "$host" upgrade_record "$id" >"$work/record" 2>"$work/errors" || die "nothing was changed: $host: $(<"$work/errors")"
  if on_host "$host" settings "$id" >"$work/settings" 2>"$work/errors"; then
    node_state[id]=running
    { read -r "old_launcher[$id]" && read -r "old_heap[$id]" && read -r "old_options[$id]"; } <"$work/settings"
    [[ ${old_launcher[$id]} != */"$package_name"/* ]] || restarted[id]=yes
  elif [ $? = 1 ]; then
    node_state[id]=down
  else
    die "nothing was changed: $(<"$work/errors")"
  fi
  if [ -s "$work/record" ]; then
    { read -r "old_launcher[$id]" && read -r "old_heap[$id]" && read -r "old_options[$id]" && read -r brokers; } <"$work/record"
    interrupted+=("$id")
    continue
  fi
  [ "${node_state[$id]}" = running ] ||
    die "nothing was changed: node $id on $host is down; start it with the start-cluster.sh of the version that it ran"
  [ -n "${old_launcher[$id]}" ] || die "nothing was changed: the package of node $id on $host is gone, so it could not be rolled back"
  [ -n "${restarted[$id]:-}" ] || pending+=("$id")
done

if [ $((${#interrupted[@]} + ${#pending[@]})) -gt 0 ]; then
  each_host ensure_java "${reachable[@]}" || die "no node was restarted"
  for id in "${interrupted[@]}" "${pending[@]}"; do
    require_supported "$id"
    on_host "${node_at[$id]}" check_options "${FLOTILLA_OPTS:-${old_options[$id]}}" ||
      die "no node was restarted: Java on ${node_at[$id]} refuses the options of node $id; set FLOTILLA_OPTS to the others, or to ' '"
  done
  [ ${#interrupted[@]} -gt 0 ] || require_in_sync
  make_package
  each_host copy_package "${reachable[@]}" || die "no node was restarted"
  # The cluster cannot be in sync before these nodes are back.
  for id in "${interrupted[@]}"; do
    say "resuming the interrupted upgrade of node $id"
    upgrade "$id"
  done
  if [ ${#interrupted[@]} -gt 0 ] && [ ${#pending[@]} -gt 0 ]; then require_in_sync; fi
  for id in "${pending[@]}"; do upgrade "$id"; done
  result="upgraded ${#upgraded[@]} of ${#node_at[@]} nodes"
fi
say "${result:-every node already runs $package_name}. To enable the new features, after which there is no way back:"
say "  $bin_dir/flotilla features --bootstrap-server ${endpoints%%,*}$(shell_words ${command_config[@]+"${command_config[@]}"}) --upgrade"
