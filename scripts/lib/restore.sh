# The steps of start-cluster.sh --restore. Sourced after deploy.sh.
# shellcheck shell=bash disable=SC2034,SC2154  # start-cluster.sh sets what this file reads, and reads what it sets

restore='' fewer_brokers=false restore_options=()

# describe_checkpoint: writes $work/checkpoint. A host reads the bucket, since this machine may lack the credentials or the mount.
describe_checkpoint() {
  local host=${hosts[0]} line id options=()
  id=$(found_ids | sed -n 1p)
  if [ -n "$id" ]; then
    host=${node_at[$id]} options=(--config "${node_home[$id]}/server.properties")
  else
    [[ " ${set_keys[*]:-}" == *' remote.storage.uri='?* || -n ${FLOTILLA_REMOTE_STORAGE_URI:-} ]] ||
      die "--restore needs --set remote.storage.uri=URI"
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
