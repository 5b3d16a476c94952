#!/usr/bin/env bash
# Starts a Flotilla cluster: three combined nodes (broker and controller) on this host by default, or on several hosts over
# ssh. A new cluster is verified by producing a record to a temporary topic. Rerunning it starts the nodes that are down, each
# from its own server.properties. With a higher count, or without counts and with a new host, it then adds nodes, which needs
# feature level 17; the others keep running.
# For a node that lost its disk or its host, see replace-node.sh.
# Reported times are measured from the start of this script.
#
# Usage: start-cluster.sh [--nodes N | --controllers N --brokers N] [--base-port PORT] [--timeout SECONDS] [--dry-run]
#                         [--combined] [--dir DIR] [--secure] [--systemd] [--clean] [--set KEY=VALUE]...
#                         [--restore CHECKPOINT [--fewer-brokers] [--read-only] [--skip-corrupt] [--insecure]]
#        start-cluster.sh --hosts HOST,HOST,... [the options above but --clean] [--install-java]
#                         [--user USER] [--identity FILE] [--ssh-option OPTION]...
#
#   --nodes N            number of nodes (default 3, or one per host). A new cluster has 1 to 5 combined nodes; nodes that
#                        are added later, up to 99 in all, are only brokers
#   --combined           make the added nodes controllers too; the script prints the commands that add them to the quorum
#   --controllers N      number of dedicated controllers, with ids 1 to N (1 to 5; typically 3 or 5)
#   --brokers N          number of dedicated brokers, numbered after the controllers
#   --base-port PORT     client port of each host's first node (default 9092), plus 10 for each further node; the
#                        internal, Raft and HTTP ports follow it
#   --timeout SECONDS    how long to wait for the cluster to be ready (default 60)
#   --dry-run            print the commands and files for a new cluster, without running or writing them
#   --dir DIR            directory for configuration, data and logs (default run/cluster); with --hosts, a directory on
#                        each host (default flotilla in the user's home), where the package is also installed
#   --secure             create the cluster with TLS, authentication and ACLs (docs/operate/security.md); needs openssl. The CA and
#                        the administrator's credentials go to DIR/secrets; with --hosts, to run/secrets on this machine
#   --systemd            run the nodes as systemd units, which restart after a crash and a reboot; user units unless root
#   --clean              first delete the data and secrets of a stopped cluster in DIR; local clusters only
#   --set KEY=VALUE      add a line to each new node's server.properties, such as remote.storage.uri=s3://bucket/prefix. Added
#                        nodes get the cluster's settings and its remote storage without it
#   --restore CHECKPOINT fill empty nodes from remote storage (docs/operate/backup.md): latest, an id or a time. The cluster id
#                        and, without counts, the brokers are the checkpoint's, and up to three nodes are controllers
#   --fewer-brokers      with --restore and counts: start only those nodes, and move all replicas to them
#   --read-only          with --restore: neither the restore nor the cluster writes to the bucket
#   --skip-corrupt       with --restore: restore what is intact, and list what is lost
#   --insecure           with --restore: let a secure cluster start without --secure
#   --hosts HOST,...     HOST or USER@HOST, resolvable by all hosts and clients; nodes are placed round-robin
#   --install-java       install Java 25 if it is missing (Debian 13, as root)
#   --user, --identity   passed as ssh -l and ssh -i
#   --ssh-option OPTION  passed as ssh -o, for example StrictHostKeyChecking=accept-new
#
# Each host needs sshd with passwordless login, bash and Java 25 or later, and must reach the other hosts on the node ports.
# Run from a package, the scripts use ~/.local/state/flotilla in place of run.
# FLOTILLA_HEAP and FLOTILLA_OPTS (JVM options) are passed to the nodes. Local nodes that share fewer than two cores each
# run without the C2 compiler unless FLOTILLA_OPTS sets -XX:TieredStopAtLevel.
set -euo pipefail
self=${BASH_SOURCE[0]}
while [ -L "$self" ]; do to=$(readlink "$self"); [[ $to == /* ]] || to=$(dirname "$self")/$to; self=$to; done
# shellcheck source=scripts/lib.sh
. "$(dirname "$self")/lib.sh"
started=$(now_ms)
# shellcheck source=scripts/lib/hosts.sh
. "$FLOTILLA_SCRIPTS/lib/hosts.sh"
# shellcheck source=scripts/lib/secrets.sh
. "$FLOTILLA_SCRIPTS/lib/secrets.sh"
# shellcheck source=scripts/lib/deploy.sh
. "$FLOTILLA_SCRIPTS/lib/deploy.sh"
# shellcheck source=scripts/lib/restore.sh
. "$FLOTILLA_SCRIPTS/lib/restore.sh"

# add_setting KEY=VALUE: replaces the key's earlier value.
add_setting() {
  local index
  [[ $1 =~ ^[a-z][a-z0-9._-]*=[^[:cntrl:]]*$ ]] || die "--set ${1%%=*}: must be KEY=VALUE, on one line"
  if [[ $1 =~ ^((node|broker).id|process.roles|(advertised.)?listeners|(metadata.)?log.dirs?|controller.quorum.(voters|bootstrap.servers))= ]]; then
    die "--set ${1%%=*}: this script sets that key for each node; edit the node's server.properties"
  fi
  for ((index = 0; index < ${#set_keys[@]}; index++)); do [[ ${set_keys[index]} != "${1%%=*}="* ]] || break; done
  set_keys[index]=$1
}

arguments=("$@") set_keys=()
nodes='' controllers='' brokers='' base_port='' clean=false timeout=60 install_java=false systemd=false combined=false
while [ $# -gt 0 ]; do
  case "$1" in
    --nodes) nodes=${2:?--nodes needs a number}; shift 2 ;;
    --controllers) controllers=${2:?--controllers needs a number}; shift 2 ;;
    --brokers) brokers=${2:?--brokers needs a number}; shift 2 ;;
    --base-port) base_port=${2:?--base-port needs a port}; shift 2 ;;
    --timeout) timeout=${2:?--timeout needs seconds}; shift 2 ;;
    --set) add_setting "${2:?--set needs KEY=VALUE}"; shift 2 ;;
    --restore) restore=${2:?--restore needs latest, an id or a time}; shift 2 ;;
    --fewer-brokers) fewer_brokers=true; shift ;;
    --read-only | --skip-corrupt | --insecure) restore_options+=("$1"); shift ;;
    --combined) combined=true; shift ;;
    --secure) secure=true; shift ;;
    --systemd) systemd=true; shift ;;
    --clean) clean=true; shift ;;
    --dry-run) dry_run=true; shift ;;
    --install-java) install_java=true; shift ;;
    -h | --help) usage_of "$0"; exit 0 ;;
    *) cluster_option "$1" "${2:-}"; shift 2 ;;
  esac
done
[[ ${nodes:-3} =~ ^[1-9][0-9]?$ ]] || die "--nodes $nodes: must be 1 to 5 for a new cluster, and at most 99 later"
if $combined && [ -n "$controllers" ]; then die "--combined adds combined nodes; omit it with --controllers and --brokers"; fi
[ -z "$controllers$brokers" ] || [ -z "$nodes" ] || die "--nodes starts combined nodes; omit it with --controllers and --brokers"
[ "${controllers:+given}" = "${brokers:+given}" ] || die "--controllers and --brokers must be used together"
[[ ${controllers:-3} =~ ^[1-5]$ ]] || die "--controllers $controllers: must be 1 to 5; 3 or 5 is typical"
[[ ${brokers:-1} =~ ^[1-9][0-9]?$ ]] || die "--brokers $brokers: must be 1 to 99"
if ! [[ ${base_port:-9092} =~ ^[0-9]{4,5}$ ]] || [ "${base_port:-9092}" -lt 1024 ] || [ "${base_port:-9092}" -gt 64000 ]; then
  die "--base-port $base_port: must be 1024 to 64000"
fi
[[ $timeout =~ ^[0-9]+$ ]] || die "--timeout $timeout: must be a number of seconds"
if [ -n "$restore" ] && { $clean || $dry_run; }; then die "--restore cannot be used with --clean or --dry-run"; fi
if [ -z "$restore" ] && { $fewer_brokers || [ ${#restore_options[@]} -gt 0 ]; }; then die "${restore_options[0]:---fewer-brokers} needs --restore"; fi
require_java
require_build
open_hosts
if $remote && $clean; then
  die "--clean works on this host only; on the others, stop the cluster and delete the node directories manually"
fi

# delete_tree DIR: fails at a file system that is mounted inside, and leaves its files alone. Of a link, it deletes only the link.
delete_tree() {
  if [ -L "$1" ] || ! [ -d "$1" ]; then
    rm -f "$1"
  else
    find "$1" -xdev ! -type d -exec rm -f {} + && find "$1" -xdev -depth -type d -exec rmdir {} +
  fi
}

if $dry_run && $remote; then
  say "HOST$ node.sh ARGUMENTS stands for: ssh ${ssh_options[*]} HOST bash -s -- ARGUMENTS, which reads scripts/lib.sh"
  say "and scripts/lib/node.sh. No host was contacted; a real run skips the steps that are already done."
fi
inspect_hosts
if $clean && { [ $((${#node_at[@]} + ${#forgotten[@]})) -gt 0 ] || [ -f "$cluster_dir/secrets/ca.pem" ]; }; then
  for id in $(found_ids); do
    [ "${node_state[$id]}" = down ] || die "node $id of $cluster_dir is running; stop it first: $bin_dir/stop-cluster.sh$(again)"
  done
  for id in $(found_ids); do
    if $dry_run; then say "rm -rf ${node_home[$id]}"; else
      on_host here remove_unit "$id"
      delete_tree "${node_home[$id]:?}"
    fi
  done
  for id in "${!forgotten[@]}"; do delete_tree "$cluster_dir/forgotten-node-$id"; done
  if [ -f "$cluster_dir/secrets/ca.pem" ]; then
    if $dry_run; then say "rm -rf $cluster_dir/secrets"; else delete_tree "$cluster_dir/secrets"; fi
  fi
  # Keep the directory if it holds files that the cluster did not create.
  if ! $dry_run; then rmdir "$cluster_dir" 2>/dev/null || true; fi
  inspect_hosts
fi
open_secrets
require_secrets
launcher=$FLOTILLA_SCRIPTS/flotilla
if $remote; then
  name_package
  launcher=$package_name/scripts/flotilla
fi
checkpoint=''
if [ -n "$restore" ]; then
  plan check-restore
  describe_checkpoint
  checkpoint=$(<"$work/checkpoint")
fi
# What the planner sets. By node id; only a new node has a file:
plan_host=() plan_client=() plan_internal=() plan_ports=() plan_file=()
# Node ids: those on reachable hosts that may run, those of them to start, the new ones, those that join the quorum, the skipped ones.
active=() down=() added=() joining=() left_out=()
down_hosts=() cluster_id='' endpoints='' serving=0 shape='' http=- api=- new_api=false adds_broker=false settings_level=0
add_later=false
plan start "nodes=$nodes" "controllers=$controllers" "brokers=$brokers" "base-port=$base_port" "combined=$combined" "secure=$secure" \
  "dry-run=$dry_run" "restore=$restore" "fewer-brokers=$fewer_brokers" "restore-options=${restore_options[*]:-}" \
  "checkpoint=$checkpoint" ${set_keys[@]+"${set_keys[@]/#/set=}"}
if [ ${#added[@]} -gt 0 ] && $has_units; then systemd=true; fi

# nodes_on HOST ID...: those of the nodes that are there.
nodes_on() { local id; for id in "${@:2}"; do if [ "${plan_host[$id]}" = "$1" ]; then echo "$id"; fi; done; }
planned_on() { nodes_on "$1" "${active[@]}"; }
down_on() { nodes_on "$1" "${down[@]}"; }

check() {
  local id sound=true
  for id in $(planned_on "$1"); do
    # shellcheck disable=SC2086  # a list of numbers
    on_host "$1" check "$id" "${node_log_dir[$id]:-}" ${plan_ports[$id]} || sound=false
  done
  if $systemd; then on_host "$1" check_systemd || sound=false; fi
  $sound
}

# require_unused_ids: exits if an added node would take the id of a broker on a host that is not listed.
require_unused_ids() {
  local id endpoint
  registered_brokers "$(running_endpoints -)" >"$work/registered" || die "no node was added: cannot list the cluster's brokers"
  while read -r id endpoint; do
    if [[ " ${added[*]} " == *" $id "* ]] && [ "$endpoint" != "${plan_client[$id]}" ]; then
      die "no node was added: broker $id is registered at $endpoint; list its host, or run: flotilla brokers --decommission $id"
    fi
  done <"$work/registered"
}

# require_stored_settings: exits unless the quorum holds the cluster's settings, which the file of an added node omits.
require_stored_settings() {
  local running level
  running=$(running_endpoints -)
  level=$(tool features --describe --bootstrap-server "$running" | awk 'NR == 2 { print $4 }') ||
    die "no node was added: cannot read the cluster's feature level"
  [ "${level:-0}" -lt "$settings_level" ] || return 0
  die "no node was added: the cluster is at feature level $level, and an added node gets its settings only from level $settings_level." \
    "Raise the level (docs/operate/upgrading.md), and run this again:
  $bin_dir/flotilla features --bootstrap-server ${running%%,*}$(shell_words ${command_config[@]+"${command_config[@]}"}) --upgrade
That needs every node. If one is lost, first replace it, which works at any level:
  $bin_dir/replace-node.sh$(again) --node ID"
}

install_units() {
  local id
  for id in $(planned_on "$1"); do on_host "$1" install_unit "$id" "$launcher" || return; done
}

start() {
  local id
  for id in $(down_on "$1"); do on_host "$1" start "$id" "$launcher" || return; done
}

write() {
  local id
  if [ ${#forgotten[@]} -gt 0 ] && ! records_forgotten "$1"; then on_host "$1" forget "${!forgotten[@]}" || return; fi
  for id in $(down_on "$1"); do
    if needs_keys "$id"; then send_keys "$1" "$id" || return; fi
    if [ -n "$restore" ]; then on_host "$1" begin_restore "$id" "$restore" || return; fi
    if [ -n "${plan_file[$id]:-}" ]; then on_host "$1" write "$id" "${plan_file[$id]}" || return; fi
  done
}

alive() {
  # shellcheck disable=SC2046  # a list of numbers
  on_host "$1" alive $(down_on "$1")
}

# watch WAITER: kills the process WAITER if a started node exits. An unreachable host does not count as an exit.
watch() {
  while sleep 0.5; do
    each_host alive ${down_hosts[@]+"${down_hosts[@]}"} && continue
    if [[ " ${failed[*]} " == *" 1 "* ]]; then kill "$1" && exit; fi
  done
}

wait_ready() {
  local command waiter watcher status=0
  command=("$FLOTILLA_SCRIPTS/flotilla" cluster ready --bootstrap-server "$endpoints" --brokers "$serving"
    --started-at-ms "$started" --timeout-ms "${timeout}000" ${command_config[@]+"${command_config[@]}"})
  if [ ${#node_at[@]} = 0 ] && [ -z "$restore" ]; then
    command+=(--first-write)
  elif [ ${#down[@]} -gt 0 ] && [ ${#unreachable[@]} = 0 ] && [ ${#left_out[@]} = 0 ]; then
    # In a rolling restart, the next node must not be stopped before this one has caught up.
    command+=(--full-isr)
  fi
  if $dry_run; then
    say "here$ ${command[*]}"
    return 0
  fi
  FLOTILLA_OPTS=$(tool_options) "${command[@]}" &
  waiter=$!
  watch "$waiter" &
  watcher=$!
  disown "$watcher" # or bash 3.2 reports that it was killed
  wait "$waiter" || status=$?
  kill "$watcher" 2>/dev/null || true
  case $status in
    0) ;;
    143) die "the cluster did not start; to stop the nodes that are running: $bin_dir/stop-cluster.sh$(again)" ;;
    *) die "the cluster is not ready (see above); its nodes were not stopped; see their logs:" \
      "$(if $remote; then echo "$cluster_dir/node-N/server.log on each host"; else echo "$cluster_dir/node-*/server.log"; fi)" ;;
  esac
}

# report_drift: the findings of flotilla cluster health about settings, each a paragraph.
report_drift() {
  { tool cluster health --bootstrap-server "$endpoints" 2>/dev/null || true; } |
    awk -v RS= '/^[a-z]+: [^\n]*(unlike the cluster|less safe than the files|the files disagree)/ { sub(/^[a-z]+/, "warning"); print }' >&2
}

each_host check "${reachable[@]}" || die "nothing was started"
if $remote && [ ${#down[@]} -gt 0 ]; then require_recent_peers; fi
if [ ${#added[@]} -gt 0 ] && [ -n "$(running_endpoints -)" ]; then
  require_unused_ids
  require_stored_settings
fi
if [ ${#down[@]} -gt 0 ]; then
  if $secure; then
    issue_certificates "${down[@]}"
  elif $remote && ! $dry_run && [ ${#node_at[@]} = 0 ]; then
    say "warning: without --secure, traffic is not encrypted and anyone who can reach the ports has full access" >&2
  fi
  if $remote; then
    each_host ensure_java "${down_hosts[@]}" || die "nothing was started"
    if $dry_run; then package_sha256=SHA256; else make_package; fi
    each_host copy_package "${down_hosts[@]}" || die "nothing was started"
  fi
  each_host write "${down_hosts[@]}" || die "nothing was started"
  if [ -n "$restore" ]; then restore_nodes; fi
  if ! $remote && trial_disables_c2 ${#plan_host[@]}; then
    export FLOTILLA_OPTS="-XX:TieredStopAtLevel=1 ${FLOTILLA_OPTS:-}"
    say "disabling the C2 compiler: ${#plan_host[@]} nodes share $(core_count) core(s);" \
      "for sustained load, set FLOTILLA_OPTS=-XX:TieredStopAtLevel=4"
  fi
fi
if $systemd; then each_host install_units "${reachable[@]}" || die "nothing was started"; fi
if ! $remote; then
  FLOTILLA_OPTS=$(shared_heap_options ${#plan_host[@]})
  export FLOTILLA_OPTS
fi
each_host start ${down_hosts[@]+"${down_hosts[@]}"} || die "not every node was started; fix the errors above and run this again"
wait_ready
if $dry_run; then
  ! $add_later || say "once these nodes run, the new ones are added; repeat --dry-run then to see those steps"
  exit 0
fi
if $add_later; then
  say "the existing nodes are running; adding the new ones"
  close_hosts
  exec "$BASH" "$0" ${arguments[@]+"${arguments[@]}"}
fi

if [ ${#down[@]} = 0 ]; then
  say "all nodes of $shape $(if [ ${#unreachable[@]} -gt 0 ]; then echo "on reachable hosts "; fi)are already running"
else
  say "cluster of $shape ready after $(seconds_since "$started") s"
fi
say "  endpoints  $endpoints"
if [ "$http" != - ]; then say "  metrics    $scheme://$http/metrics (likewise on each node); /health/ready reports readiness"; fi
api=$scheme://$api
if $new_api || [ -n "$console" ]; then say "  console    ${console:+$scheme://}${console:-$api}/"; fi
if $systemd; then say "  systemd    units flotilla-node-*, started at boot; stop-cluster.sh --disable removes them"; fi
for host in "${reachable[@]}"; do
  ids=$(planned_on "$host" | paste -sd' ' -)
  if $remote && [ -n "$ids" ]; then say "  $host  node $ids  $(dir_on "$host") (package, configuration, data and logs)"; fi
done
if ! $remote; then say "  folder     $cluster_dir (configuration, data and logs, one directory per node)"; fi
if $secure; then say "  secrets    $secrets (the CA and the administrator's credentials; keep a backup)"; fi
if [ ${#node_at[@]} -gt 0 ]; then report_drift; fi
if [ ${#unreachable[@]} -gt 0 ]; then
  die "skipped unreachable hosts: ${unreachable[*]}; run this again when they are back"
fi
if [ ${#left_out[@]} -gt 0 ]; then die "skipped (see above): node ${left_out[*]}"; fi
connection="--bootstrap-server ${endpoints%%,*}$(shell_words ${command_config[@]+"${command_config[@]}"})" curl=curl
if [ ${#added[@]} -gt 0 ]; then
  say "added node ${added[*]}. Next:"
  for id in "${joining[@]}"; do
    say "  $bin_dir/flotilla metadata-quorum add-controller $connection --controller-id $id --endpoint ${plan_internal[$id]}"
  done
  if $adds_broker; then say "  $bin_dir/flotilla brokers $connection --rebalance"; fi
  exit 0
fi
if $secure; then curl+=$(shell_words --cacert "$secrets/ca.pem" --cert "$secrets/admin.pem"); fi
say "Try next:"
say "  $bin_dir/flotilla topics $connection --create --topic greetings --partitions 3"
say "  echo hello | $bin_dir/flotilla console-producer $connection --topic greetings"
say "  $bin_dir/flotilla console-consumer $connection --topic greetings --from-beginning --max-messages 1"
if $new_api; then
  say "  $curl $api/v1/topics/greetings/records -d '{\"records\":[{\"value\":\"hello\"}]}'"
fi
say "  $bin_dir/cluster-status.sh$(again)        $bin_dir/stop-cluster.sh$(again)"
