# Which nodes a cluster has, where each is, and what its server.properties says. Sourced after hosts.sh.
# shellcheck shell=bash disable=SC2034,SC2154  # hosts.sh and start-cluster.sh set what this file reads, and read what it sets

# The plan, by node id. plan_port is the node's client port; its internal, Raft and HTTP ports are the next three.
plan_host=() plan_roles=() plan_port=() left_out=()
# added: the nodes that this run adds to an existing cluster. plan_voters and plan_controllers go into the new nodes' files.
plan_ids=() added=() plan_voters='' plan_controllers='' all_hosts_listed=true
# The KEY=VALUE lines of --set, one for each key, and the checkpoint of --restore.
set_keys=() restore=''

# plan_node ID HOST ROLES PORT
plan_node() {
  plan_host[$1]=$2 plan_roles[$1]=$3 plan_port[$1]=$4
  plan_ids=("${!plan_host[@]}")
}

# place_node ROLES: plans a node with the lowest unused id, on the first host with the fewest nodes. It gets
# the host's first free port among base_port, base_port + 10 and so on. The id of a forgotten node is never used again,
# nor is a port at which the nodes still look for a controller.
place_node() {
  local id host=${hosts[0]} other port=$base_port taken=$bootstrap_servers,
  for other in "${hosts[@]:1}"; do if [ "$(count_on "$other")" -lt "$(count_on "$host")" ]; then host=$other; fi; done
  for id in "${plan_ids[@]}"; do
    if [ "${plan_host[$id]}" = "$host" ]; then taken+=$(endpoint_of "$id" internal),; fi
  done
  while [[ $taken == *",$(address_of "$host"):$((port + 1)),"* ]]; do port=$((port + 10)); done
  for ((id = 1; ; id++)); do [ -n "${plan_host[$id]:-}${forgotten[$id]:-}" ] || break; done
  plan_node "$id" "$host" "$1" "$port"
  if [ ${#node_at[@]} -gt 0 ]; then added+=("$id"); fi
}

# place_nodes COUNT ROLES
place_nodes() {
  local i
  for ((i = 0; i < $1; i++)); do place_node "$2"; done
}

# plan_new_cluster: combined nodes, or controllers followed by brokers, round-robin over the hosts.
plan_new_cluster() {
  base_port=${base_port:-9092}
  if [ -z "$nodes$controllers" ]; then
    nodes=$(if $remote; then echo ${#hosts[@]}; else echo 3; fi)
    [ "$nodes" -le 5 ] || die "--hosts names $nodes hosts, and at most 5 nodes can be controllers; add: --controllers 3 --brokers $nodes"
  fi
  [ "${nodes:-0}" -le 5 ] || die "--nodes $nodes: must be 1 to 5 for a new cluster; more brokers: --controllers 3 --brokers $nodes"
  place_nodes "${nodes:-0}" broker,controller
  place_nodes "${controllers:-0}" controller
  place_nodes "${brokers:-0}" broker
  plan_voters=$(each_endpoint controller raft id)
  plan_controllers=$(each_endpoint controller internal)
}

# plan_found_nodes: every node keeps the host, roles and ports of its server.properties. Sets cluster_id.
plan_found_nodes() {
  local id first=''
  for id in $(found_ids); do
    first=${first:-$id}
    [ "${node_cluster[$id]}" = "${node_cluster[$first]}" ] ||
      die "node $first ($(at "${node_at[$first]}")${node_home[$first]}) belongs to cluster ${node_cluster[$first]}, but" \
        "node $id ($(at "${node_at[$id]}")${node_home[$id]}) to ${node_cluster[$id]};" \
        "move the stale one away, or choose another --dir"
    [[ ${node_internal[$id]} =~ :([0-9]+)$ ]] ||
      die "$(at "${node_at[$id]}")${node_home[$id]}/server.properties has no INTERNAL listener; fix it" \
        "($bin_dir/flotilla config check FILE)"
    plan_node "$id" "${node_at[$id]}" "${node_roles_at[$id]}" $((BASH_REMATCH[1] - 1))
    if [ "${node_voters[$id]}" != - ]; then plan_voters=${plan_voters:-${node_voters[$id]}}; fi
  done
  cluster_id=${node_cluster[$first]}
}

# plan_existing_cluster: the nodes that were found, those that are missing, and those to add. Sets base_port.
plan_existing_cluster() {
  local known_port
  plan_found_nodes
  plan_missing_voters
  skip_emptied_voters
  plan_controllers=$(each_endpoint controller internal)
  known_port=$({ for_each_line "${plan_port[@]}"; tr ',' '\n' <<<"$plan_voters" | awk -F: 'NF { print $NF - 2 }'; } | sort -n | sed -n 1p)
  # The nodes on the first ports may have left.
  if [ ${#forgotten[@]} -gt 0 ] && [ "${base_port:-$known_port}" -lt "$known_port" ]; then known_port=$base_port; fi
  [ "${base_port:-$known_port}" = "$known_port" ] ||
    die "the cluster in $cluster_dir uses base port $known_port, not $base_port; omit --base-port, or choose another --dir"
  base_port=$known_port
  # An unreachable host may have nodes with any id.
  if [ ${#unreachable[@]} = 0 ] && $all_hosts_listed; then plan_added_nodes; fi
}

# plan_missing_voters: the current and initial voters that have no directory. They are created only if no node has data yet.
plan_missing_voters() {
  local voter id host address roles=controller
  if [ "$(count_of broker,controller)" -gt 0 ]; then roles=broker,controller; fi
  for voter in ${stored_voters//,/ } ${plan_voters//,/ }; do
    id=${voter%%@*} address=${voter#*@}
    [ -z "${plan_host[$id]:-}${forgotten[$id]:-}" ] || continue
    host=$(host_with_address "${address%:*}")
    plan_node "$id" "${host:-${address%:*}}" "$roles" $((${voter##*:} - 2))
    if [ -z "$host" ]; then
      left_out[id]=yes all_hosts_listed=false
      say "the cluster in $cluster_dir has the voters ${stored_voters:-$plan_voters}, but the host of node $id is not listed; list it." \
        "If it is lost, see replace-node.sh --help. If the node has left the cluster: $bin_dir/stop-cluster.sh$(again) --node $id --forget" >&2
    elif ! is_unreachable "$host" && [[ " ${node_used[*]} ${node_metadata[*]} " =~ \ (yes|present)\  ]]; then
      skip_voter "$id" "its directory $(dir_on "$host")/node-$id is missing"
    fi
  done
}

# skip_emptied_voters: such a node asks only the controllers in its own file, and creates a second quorum if none responds.
skip_emptied_voters() {
  local id
  [[ " ${node_metadata[*]} " == *" present "* ]] || [ ${#unreachable[@]} -gt 0 ] || ! $all_hosts_listed || return 0
  for id in $(found_ids); do
    if [ "${node_metadata[$id]:-}" = lost ]; then skip_voter "$id" "its metadata directory is empty"; fi
  done
}

# skip_voter ID CAUSE
skip_voter() {
  [ -z "$restore" ] || return 0
  left_out[$1]=yes
  say "$(at "${plan_host[$1]}")node $1 is skipped: $2, and a controller without its data could vote twice in a term. Check that" \
    "the disk is mounted. If it is lost, run: $bin_dir/replace-node.sh$(again) --node $1" >&2
}

# plan_added_nodes: the brokers whose directory is missing, then those that the counts ask for.
plan_added_nodes() {
  local id host last=${plan_ids[${#plan_ids[@]} - 1]} missing=0 roles=broker
  [ -n "$(each_endpoint controller internal)" ] || die "there is no controller in $cluster_dir; list all hosts of the cluster"
  for ((id = 1; id < last; id++)); do [ -n "${plan_host[$id]:-}${forgotten[$id]:-}" ] || missing=$((missing + 1)); done
  [ "$missing" -le ${#node_at[@]} ] ||
    die "$cluster_dir has node $last, but lacks $missing nodes before it; list all hosts of the cluster, or move that node away"
  place_nodes "$missing" broker
  if $combined; then roles=broker,controller; fi
  if [ -n "$nodes" ]; then
    [ "$nodes" -ge ${#plan_ids[@]} ] || refuse_counts "--nodes $nodes"
    place_nodes $((nodes - ${#plan_ids[@]})) "$roles"
  elif [ -n "$controllers" ]; then
    if [ "$(count_of broker,controller)" -gt 0 ] || [ "$controllers" -lt "$(count_of controller)" ] ||
      [ "$brokers" -lt "$(count_of broker)" ]; then
      refuse_counts "--controllers $controllers --brokers $brokers"
    fi
    place_nodes $((controllers - $(count_of controller))) controller
    place_nodes $((brokers - $(count_of broker))) broker
  else
    for host in "${hosts[@]}"; do
      if [[ " ${plan_host[*]} " != *" $host "* ]] && ! records_forgotten "$host"; then
        say "$host has no node; to add one, raise the count with --nodes, or with --controllers and --brokers" >&2
      fi
    done
    if [ "$(count_of controller)" = ${#plan_ids[@]} ]; then place_node broker; fi
  fi
  [ $((${#plan_ids[@]} - $(count_of broker))) -le 5 ] || die "nothing was started: at most 5 nodes can be controllers; add brokers instead"
}

refuse_counts() {
  die "$cluster_dir holds the data of a cluster of $(shape_text), which does not match $1; start that one without --nodes," \
    "--controllers and --brokers, $(if $remote; then echo 'or'; else echo 'delete it with --clean, or'; fi) choose another --dir." \
    "To remove a node, see stop-cluster.sh --help"
}

# count_of ROLES: how many planned nodes have exactly these roles.
count_of() { for_each_line "${plan_roles[@]}" | grep -cx "$1" || true; }

# count_on HOST: how many planned nodes it has.
count_on() { for_each_line "${plan_host[@]}" | grep -cxF "$1" || true; }

shape_text() {
  local roles count text=''
  for roles in broker,controller controller broker; do
    count=$(count_of "$roles")
    [ "$count" = 0 ] || text+="${text:+ and }$count ${roles/broker,controller/combined node}s"
  done
  printf '%s' "$text"
}

# planned_on HOST: its nodes, sorted, except those in left_out.
planned_on() {
  local id
  for id in "${plan_ids[@]}"; do
    if [ "${plan_host[$id]}" = "$1" ] && [ -z "${left_out[$id]:-}" ]; then echo "$id"; fi
  done
}

has_role() { [[ ${plan_roles[$1]} == *"$2"* ]]; }

# joins_quorum ID: whether the node is a controller that is not among the initial voters.
joins_quorum() { has_role "$1" controller && [[ ,$plan_voters != *",$1@"* ]]; }

# port_of ID client|internal|raft|http
port_of() {
  case "$2" in
    client) echo "${plan_port[$1]}" ;;
    internal) echo $((plan_port[$1] + 1)) ;;
    raft) echo $((plan_port[$1] + 2)) ;;
    http) echo $((plan_port[$1] + 3)) ;;
  esac
}

# endpoint_of ID client|internal|raft|http
endpoint_of() { printf '%s:%s' "$(address_of "${plan_host[$1]}")" "$(port_of "$1" "$2")"; }

# each_endpoint ROLE KIND [PREFIX]: of all nodes of the role, joined by commas; with PREFIX id, as ID@HOST:PORT.
each_endpoint() {
  local id
  for id in "${plan_ids[@]}"; do
    if has_role "$id" "$1"; then printf '%s%s\n' "${3:+$id@}" "$(endpoint_of "$id" "$2")"; fi
  done | paste -sd, -
}

# listeners_of ID ADDRESS: what the node's roles listen on.
listeners_of() {
  if has_role "$1" broker; then printf 'CLIENT://%s:%s,' "$2" "$(port_of "$1" client)"; fi
  printf 'INTERNAL://%s:%s' "$2" "$(port_of "$1" internal)"
  if joins_quorum "$1"; then printf ',RAFT://%s:%s' "$2" "$(port_of "$1" raft)"; fi
}

# planned_properties ID CLUSTER_ID: a new node's server.properties, without log.dirs, which the host adds. Remote nodes
# listen on all addresses, because a host may resolve its own name to loopback (Debian's 127.0.1.1).
planned_properties() {
  local address
  address=$(address_of "${plan_host[$1]}")
  echo "process.roles=${plan_roles[$1]}"
  echo "node.id=$1"
  echo "cluster.id=$2"
  if $remote; then
    echo "listeners=$(listeners_of "$1" 0.0.0.0)"
    echo "advertised.listeners=$(listeners_of "$1" "$address")"
  else
    echo "listeners=$(listeners_of "$1" "$address")"
  fi
  if has_role "$1" controller && ! joins_quorum "$1"; then echo "controller.quorum.voters=$plan_voters"; fi
  echo "controller.quorum.bootstrap.servers=$plan_controllers"
  if $enable_http_api && has_role "$1" broker; then echo "http.api.enable=true"; fi
}

# add_setting KEY=VALUE
add_setting() {
  [[ $1 =~ ^[a-z][a-z0-9._-]*=[^[:cntrl:]]*$ ]] || die "--set ${1%%=*}: must be KEY=VALUE, on one line"
  if [[ $1 =~ ^((node|broker).id|process.roles|(advertised.)?listeners|(metadata.)?log.dirs?|controller.quorum.(voters|bootstrap.servers))= ]]; then
    die "--set ${1%%=*}: this script sets that key for each node; edit the node's server.properties"
  fi
  put_setting "$1"
}

# put_setting KEY=VALUE: replaces the key's earlier value.
put_setting() {
  local index
  for ((index = 0; index < ${#set_keys[@]}; index++)); do [[ ${set_keys[index]} != "${1%%=*}="* ]] || break; done
  set_keys[index]=$1
}

has_setting() { [[ $'\n'$(for_each_line "${set_keys[@]}") == *$'\n'"$1="* ]]; }
setting() { value_of "$1" "$(for_each_line "${set_keys[@]}")"; }

# apply_settings: after planning. New nodes also get the remote storage of the existing ones.
apply_settings() {
  local line key given
  given=$(setting cluster.id)
  cluster_id=${cluster_id:-$given}
  [ "${given:-$cluster_id}" = "$cluster_id" ] || die "--set cluster.id: the nodes in $cluster_dir have the id $cluster_id"
  for line in "${set_keys[@]}"; do
    key=${line%%=*}
    if [ ${#node_at[@]} -gt 0 ] && [ "$key" != cluster.id ] && [ "${line#*=}" != "$(value_of "$key" "$storage_keys")" ]; then
      say "warning: --set $key does not change existing nodes; edit their server.properties" >&2
    fi
  done
  while IFS='=' read -r key _; do
    has_setting "$key" || put_setting "$key=$(value_of "$key" "$storage_keys")"
  done < <(printf '%s' "$storage_keys")
}

# with_settings: copies properties from standard input, and adds or replaces those of --set.
with_settings() {
  local line
  while read -r line; do has_setting "${line%%=*}" || printf '%s\n' "$line"; done
  for_each_line "${set_keys[@]}" | sort
}

# security_properties ID: what a new node of a secure cluster has in addition.
security_properties() {
  local home
  home=$(dir_on "${plan_host[$1]}")
  home=${home:-$cluster_dir}/node-$1
  echo "listener.security.protocol.map=CLIENT:SASL_SSL,INTERNAL:SSL"
  echo "ssl.client.auth=requested"
  echo "ssl.keystore.type=PEM"
  echo "ssl.keystore.location=$home/node.pem"
  echo "ssl.truststore.type=PEM"
  echo "ssl.truststore.location=$home/ca.pem"
  echo "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer"
  echo "super.users=User:CN=admin"
  if has_role "$1" broker; then echo "http.api.enable=true"; fi
}
