#!/usr/bin/env bash
# Shows a cluster's processes, brokers, quorum and under-replicated partitions.
#
# Usage: cluster-status.sh [--dir DIR] [--hosts HOST,... [--user USER] [--identity FILE] [--ssh-option OPTION]...]
#
#   --dir DIR         cluster directory (default run/cluster; with --hosts, flotilla in the user's home)
#   --hosts HOST,...  see start-cluster.sh for this and the ssh options
#
# Exits with 0 if every node is running and every replica is in sync, and with 1 otherwise.
set -euo pipefail
self=${BASH_SOURCE[0]}
while [ -L "$self" ]; do to=$(readlink "$self"); [[ $to == /* ]] || to=$(dirname "$self")/$to; self=$to; done
# shellcheck source=scripts/lib.sh
. "$(dirname "$self")/lib.sh"
# shellcheck source=scripts/lib/hosts.sh
. "$FLOTILLA_SCRIPTS/lib/hosts.sh"
# shellcheck source=scripts/lib/secrets.sh
. "$FLOTILLA_SCRIPTS/lib/secrets.sh"

while [ $# -gt 0 ]; do
  case "$1" in
    -h | --help) usage_of "$0"; exit 0 ;;
    *) cluster_option "$1" "${2:-}"; shift 2 ;;
  esac
done
open_hosts
inspect_hosts
open_secrets

healthy=true running=0
for host in "${unreachable[@]}"; do
  say "$host  not reachable"
  healthy=false
done
for id in $(found_ids); do
  host=${node_at[$id]}
  if [ "${node_state[$id]}" = running ]; then state="running  pid ${node_pid_at[$id]}" running=$((running + 1)); else
    state=down healthy=false
  fi
  if [ "${node_http_at[$id]}" != - ]; then state+="  $scheme://${node_http_at[$id]}/metrics"; fi
  say "$(if $remote; then echo "$host  "; fi)node $id  $state  ${node_roles_at[$id]}  ${node_home[$id]}"
done
[ ${#node_at[@]} -gt 0 ] ||
  die "there is no cluster in $cluster_dir$(if $remote; then echo " on ${hosts[*]}"; fi); $bin_dir/start-cluster.sh starts one"
if $secure; then say "secrets  $secrets"; fi
[ "$running" -gt 0 ] || exit 1

flotilla=$FLOTILLA_SCRIPTS/flotilla endpoints=$(found_endpoints)
[ -n "$endpoints" ] || die "these hosts run no broker; add the broker hosts to see more"
require_secrets
connection=(--bootstrap-server "$endpoints" ${command_config[@]+"${command_config[@]}"})
say ""
"$flotilla" cluster describe "${connection[@]}" || exit 1
say ""
"$flotilla" metadata-quorum describe --status "${connection[@]}" | tee "$work/quorum" || healthy=false
# A voter that lost its directory is not among the nodes above.
live=$(sed -n 's/^LiveVoters://p' "$work/quorum" | tr -c 0-9 ' ')
voters=$(sed -n 's/^CurrentVoters://p' "$work/quorum" | tr -c 0-9 ' ')
for id in $voters; do
  if [ -z "${node_at[$id]:-}" ] && [[ $live != *" $id "* ]]; then
    say "voter $id does not respond, and has no directory here; if it is lost, see replace-node.sh --help"
    healthy=false
  fi
done
for id in $(found_ids); do
  if [ -n "$voters" ] && [[ ${node_roles_at[$id]} == *controller* && $voters != *" $id "* ]]; then
    say "warning: controller $id is not a voter, so it adds no redundancy. To add it:" \
      "$bin_dir/flotilla metadata-quorum add-controller --controller-id $id --endpoint ${node_internal[$id]}"
  fi
done
under=$("$flotilla" topics "${connection[@]}" --describe --under-replicated-partitions)
if [ -n "$under" ]; then
  say ""
  say "under-replicated partitions:"
  say "$under"
  healthy=false
fi
$healthy
