# The steps of start-cluster.sh --restore. Sourced after plan.sh and deploy.sh.
# shellcheck shell=bash disable=SC2034,SC2154  # start-cluster.sh sets what this file reads, and reads what it sets

fewer_brokers=false restore_options=()

# describe_checkpoint: writes $work/checkpoint. A host reads the bucket, since this machine may lack the credentials or the mount.
describe_checkpoint() {
  local host=${hosts[0]} line id options=()
  id=$(found_ids | sed -n 1p)
  if [ -n "$id" ]; then
    host=${node_at[$id]} options=(--config "${node_home[$id]}/server.properties")
  else
    [ -n "$(setting remote.storage.uri)${FLOTILLA_REMOTE_STORAGE_URI:-}" ] || die "--restore needs --set remote.storage.uri=URI"
    for line in "${set_keys[@]}"; do options+=(--override "$line"); done
  fi
  if $remote; then
    make_package
    { each_host ensure_java "$host" && each_host copy_package "$host"; } || die "nothing was restored"
    found_package "$host" "$package_name"
  fi
  on_host "$host" tool "$launcher" backup list --checkpoint "$restore" ${options[@]+"${options[@]}"} >"$work/checkpoint" ||
    die "nothing was restored"
}

# choose_checkpoint: replaces the selector by an id, since the latest checkpoint can change while the nodes are restored.
choose_checkpoint() {
  local chosen
  chosen=$(sed -n 's/^Checkpoint: *//p' "$work/checkpoint")
  if [[ $restore != */* && $restoring == */* && $restoring != "${chosen%% *}" ]]; then
    die "nothing was restored: $restore is now checkpoint $chosen, but the restore of $restoring did not complete. Continue it" \
      "with --restore $restoring, or move the node directories away"
  fi
  # backup restore refuses a partial checkpoint unless the operator has given its id.
  [[ $chosen == *'(partial)' ]] || restore=${chosen%% *}
  if grep -q '^Secure: *yes' "$work/checkpoint" && ! $secure && [ ${#node_at[@]} = 0 ] &&
    [[ " ${restore_options[*]:-} " != *' --insecure '* ]] &&
    ! has_setting listener.security.protocol.map && ! has_setting authorizer.class.name; then
    die "nothing was restored: the saved cluster was secure, and this one would be open; add --secure, or accept that with --insecure"
  fi
}

# plan_restored_cluster: every broker of the checkpoint gets a node, unless --fewer-brokers is given.
# Nodes that still have their server.properties keep it.
plan_restored_cluster() {
  local id saved
  [ ${#unreachable[@]} = 0 ] || die "nothing was restored: every host must be reachable"
  for id in $(found_ids); do
    if [ "${node_state[$id]}" = running ] || { [ -z "$restoring" ] && [[ "${node_used[$id]} ${node_metadata[$id]:-}" =~ yes|present ]]; }; then
      die "nothing was restored: $(at "${node_at[$id]}")${node_home[$id]} has data; stop the cluster and move its data away," \
        "or choose another --dir. To start it as it is, omit --restore"
    fi
  done
  describe_checkpoint
  choose_checkpoint
  cluster_id=$(sed -n 's/^Cluster: *//p' "$work/checkpoint") saved=$(sed -n 's/^Brokers: *//p' "$work/checkpoint")
  $fewer_brokers || [[ " $saved" =~ ^(\ [1-9][0-9]?)+$ ]] ||
    die "the checkpoint has the brokers $saved, not all from 1 to 99; use flotilla backup restore"
  if [ ${#node_at[@]} -gt 0 ]; then
    plan_existing_cluster
    $all_hosts_listed || die "nothing was restored: to change the hosts, move the node directories away"
  elif [ -n "$nodes$controllers" ]; then
    plan_new_cluster
  elif $fewer_brokers; then
    die "--fewer-brokers needs --nodes, or --controllers and --brokers"
  fi
  if $fewer_brokers; then
    restore_options+=(--brokers "$(for id in "${plan_ids[@]}"; do if has_role "$id" broker; then echo "$id"; fi; done | paste -sd, -)")
  else
    plan_saved_brokers "$saved"
  fi
  added=() plan_voters=${plan_voters:-$(each_endpoint controller raft id)} plan_controllers=$(each_endpoint controller internal)
  for id in $(found_ids); do
    if has_role "$id" controller && [ "${node_voters[$id]}" != "$plan_voters" ]; then
      die "nothing was restored: node $id lacks controller.quorum.voters=$plan_voters; move the node directories away"
    fi
  done
}

# plan_saved_brokers IDS: adds those that the plan lacks. In an empty plan, the nodes up to 3 are controllers.
plan_saved_brokers() {
  local id roles
  base_port=${base_port:-9092}
  for ((id = 1; id <= ${1##* }; id++)); do
    roles=''
    if [[ " $1 " == *" $id "* ]]; then roles=broker; fi
    if [ -z "$plan_voters" ] && [ "$id" -le 3 ]; then roles+=${roles:+,}controller; fi
    if [ -n "${plan_host[$id]:-}${forgotten[$id]:-}" ]; then
      [[ $roles != broker* || ${plan_roles[$id]:-} == broker* ]] ||
        die "nothing was restored: the checkpoint has the brokers $1, but node $id would not be one; omit the counts, and use an empty --dir," \
          "or add --fewer-brokers"
    elif [ -n "$roles" ]; then
      place_node "$roles"
    else
      forgotten[id]=yes
    fi
  done
}

# restore_host HOST: also copies each line to descriptor 3 at once, because a restore can take hours.
restore_host() {
  local id line
  for id in $(planned_on "$1"); do
    on_host "$1" tool "$launcher" backup restore --config "$(dir_on "$1")/node-$id/server.properties" --checkpoint "$restore" \
      ${restore_options[@]+"${restore_options[@]}"} 2>&1 | while IFS= read -r line; do
      printf '%s\n' "$line"
      printf '  node %s: %s\n' "$id" "$line" >&3
    done || return
  done
}

end_restore() {
  local id
  for id in $(planned_on "$1"); do on_host "$1" end_restore "$id" || return; done
}

restore_nodes() {
  local checkpoint generation
  say "restoring cluster $cluster_id"
  each_host restore_host "${down_hosts[@]}" 3>&1 || die "nothing was started; fix the errors above and run this again"
  checkpoint=$(sed -n 's/^[A-Za-z]* the restore of checkpoint \([^,]*\),.*/\1/p' "$work"/restore_host.* | sort -u)
  generation=$(sed -n 's/^Restored node .* in generation \([0-9]*\).*/\1/p' "$work"/restore_host.* | sort -u | paste -sd' ' -)
  [[ $generation != *' '* ]] || die "nothing was started: the nodes are in the generations $generation; empty them, and run this again"
  each_host end_restore "${down_hosts[@]}" || die "nothing was started; run this again"
  say "restored checkpoint $checkpoint in generation $generation; nothing expires until: flotilla backup adopt"
}
