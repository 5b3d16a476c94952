# A secure cluster's secrets folder, which stays on this machine: the CA, the certificates it issued, and client.properties
# for the tools. Sourced after hosts.sh.
# shellcheck shell=bash disable=SC2034,SC2154  # hosts.sh and the planner set what this file reads; others read what it sets

secure=false scheme=http command_config=()

# secrets_of HOST: the folder of the cluster whose first host this is. The hash tells a/b from a_b.
# Linux only: the hash, for --hosts.
secrets_of() {
  local dir=${cluster_dir%/}
  if ! $remote; then
    printf '%s/secrets' "$cluster_dir"
    return 0
  fi
  printf '%s/secrets/%s-%s-%s' "$run_dir" "$(address_of "$1")" "${dir//[!A-Za-z0-9._-]/_}" \
    "$(sha256sum <<<"$dir" | cut -c 1-8)"
}

# open_secrets: after inspect_hosts. A cluster that is secure stays so. Sets secure, secrets, scheme and command_config.
open_secrets() {
  local record
  secrets=$(secrets_of "${hosts[0]}")
  if [ -n "$secure_first_host" ]; then
    secure=true
    # --hosts may name only some of the hosts.
    if ! [ -d "$secrets" ] && [ -d "$(secrets_of "$secure_first_host")" ]; then secrets=$(secrets_of "$secure_first_host"); fi
    # The first host may have been replaced since.
    for record in "$run_dir"/secrets/*/cluster-*; do
      if [ -f "$record" ] && [[ " ${node_cluster[*]} " == *" ${record##*/cluster-} "* ]]; then secrets=${record%/*}; fi
    done
  elif $secure && [ ${#node_at[@]} -gt 0 ]; then
    die "--secure: the cluster in $cluster_dir was created without it; see \"Securing a running cluster\" in docs/operate/security.md"
  fi
  if $secure; then scheme=https command_config=(--command-config "$secrets/client.properties"); fi
}

# tool COMMAND ARGUMENT...: runs a flotilla command as the administrator.
tool() { FLOTILLA_OPTS=$(tool_options) "$FLOTILLA_SCRIPTS/flotilla" "$@" ${command_config[@]+"${command_config[@]}"}; }

# registered_brokers ENDPOINTS: the id and client endpoint of each registered broker, a line each.
registered_brokers() { tool cluster describe --bootstrap-server "$1" | awk 'NR > 1 { print $1, $2 }'; }

# current_voters ENDPOINTS: their ids, between spaces.
current_voters() { tool metadata-quorum describe --status --bootstrap-server "$1" | sed -n 's/^CurrentVoters://p' | tr -c 0-9 ' '; }

require_secrets() {
  local missing=$secrets/client.properties
  if [ -z "$secure_first_host" ] || [ -f "$missing" ]; then return 0; fi
  [ -d "$secrets" ] || missing="its secrets folder $secrets"
  die "the cluster in $cluster_dir is secure, but $missing is missing; restore it from a backup, or copy it from the" \
    "machine that created the cluster (docs/operate/security.md)"
}

certificate() {
  local command=("$FLOTILLA_SCRIPTS/make-certificate.sh" --secrets "$secrets" "$@")
  if $dry_run; then say "here$ ${command[*]}"; else "${command[@]}" >/dev/null; fi
}

needs_keys() { $secure && { [ -z "${node_at[$1]:-}" ] || [ -n "${keyless[$1]:-}" ]; }; }

# record_cluster_id: lets open_secrets find the folder without the cluster's first host.
record_cluster_id() { if $secure && $remote && ! $dry_run && [ -w "$secrets" ]; then touch "$secrets/cluster-$cluster_id"; fi; }

# issue_certificates ID...: for those of the nodes that have none, and for the administrator of a new cluster.
issue_certificates() {
  local id
  if [ ${#node_at[@]} = 0 ]; then
    # The folder has a CA if a first start was interrupted, or if these hosts have had a cluster before.
    if [ -e "$secrets/ca.pem" ] || [ -e "$secrets/ca.key" ]; then certificate --client admin; else certificate --client admin --new-ca; fi
    if $dry_run; then say "here$ mv $secrets/admin.properties $secrets/client.properties"; else
      mv "$secrets/admin.properties" "$secrets/client.properties"
    fi
  fi
  for id in "$@"; do
    needs_keys "$id" || continue
    if [ ${#node_at[@]} -gt 0 ] && ! [ -f "$secrets/ca.key" ]; then
      die "$secrets/ca.key is missing, and is needed to issue the certificate of the new node $id; restore it"
    fi
    certificate --node "$id" --host "$(address_of "${plan_host[$id]}")"
  done
  record_cluster_id
}

# send_keys HOST ID: node_program passes the two variables through ssh's standard input.
send_keys() {
  local node_pem='' ca_pem=''
  if ! $dry_run; then node_pem=$(cat "$secrets/node-$2.pem") && ca_pem=$(cat "$secrets/ca.pem") || return; fi
  on_host "$1" keys "$2"
}
