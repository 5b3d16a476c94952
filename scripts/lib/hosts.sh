# Where the nodes of a cluster are, and how to reach them: this host, or several over ssh. Sourced after lib.sh.
# shellcheck shell=bash disable=SC2034,SC2154  # lib.sh and the planner set what this file reads; others read what it sets

# shellcheck source=scripts/lib/node.sh
. "$FLOTILLA_SCRIPTS/lib/node.sh"
# shellcheck source=scripts/lib/systemd.sh
. "$FLOTILLA_SCRIPTS/lib/systemd.sh"

hosts=(here) remote=false dry_run=false cluster_dir='' cluster_options=() ssh_options=(-o BatchMode=yes -o ConnectTimeout=10)
unreachable=()

# cluster_option OPTION VALUE: the options that start, stop and status share.
cluster_option() {
  [[ $1 =~ ^--(hosts|dir|user|identity|ssh-option)$ ]] || die "unknown option '$1'; see --help"
  [ -n "$2" ] || die "$1 needs a value"
  cluster_options+=("$1" "$2")
  case "$1" in
    --hosts)
      remote=true
      IFS=, read -ra hosts <<<"$2"
      ;;
    --dir) cluster_dir=$2 ;;
    --user) ssh_options+=(-o "User=$2") ;;
    --identity)
      [ -r "$2" ] || die "--identity $2: there is no such file, or it cannot be read"
      ssh_options+=(-i "$2" -o IdentitiesOnly=yes)
      ;;
    --ssh-option) ssh_options+=(-o "$2") ;;
  esac
}

# open_hosts: once, after the options are read. Makes a work folder, and one connection for each host to share.
open_hosts() {
  work=$(mktemp -d "${TMPDIR:-/tmp}/flotilla.XXXXXX")
  trap close_hosts EXIT
  if ! $remote; then
    [ ${#ssh_options[@]} = 4 ] || die "--user, --identity and --ssh-option require --hosts"
    FLOTILLA_CLUSTER=$(real_path "${cluster_dir:-$FLOTILLA_CLUSTER}")
    cluster_dir=$FLOTILLA_CLUSTER
    return 0
  fi
  command -v ssh >/dev/null || die "ssh not found on this host; install it (Debian: apt-get install openssh-client)"
  cluster_dir=${cluster_dir:-flotilla}
  check_hosts
  ssh_options+=(-o ControlMaster=auto -o "ControlPath=$work/ssh-%C" -o ControlPersist=60)
}

check_hosts() {
  local host address seen=,
  [ ${#hosts[@]} -gt 0 ] || die "--hosts: the list is empty"
  for host in "${hosts[@]}"; do
    address=$(address_of "$host")
    [[ $host =~ ^([A-Za-z0-9._-]+@)?[A-Za-z0-9]([A-Za-z0-9._-]*[A-Za-z0-9])?$ ]] ||
      die "--hosts: '$host' is not HOST or USER@HOST (a name or an IPv4 address; give an IPv6 address a name)"
    [[ $seen != *",$address,"* ]] || die "--hosts: $address is listed twice"
    seen+=$address,
    [[ ! $address =~ ^0(\.0\.0\.0)?$ ]] || die "--hosts: other hosts cannot connect to $address; specify a host name"
    if [ ${#hosts[@]} -gt 1 ] && [[ $address =~ ^(localhost|127\..*)$ ]]; then
      die "--hosts: $address is a loopback address; use a name that all hosts can resolve"
    fi
  done
}

close_hosts() {
  local socket
  for socket in "$work"/ssh-*; do
    if [ -S "$socket" ]; then ssh -o "ControlPath=$socket" -O exit flotilla 2>/dev/null || true; fi
  done
  rm -rf "$work"
}

# address_of HOST: the address that its nodes advertise.
address_of() { if $remote; then printf '%s' "${1#*@}"; else printf '127.0.0.1'; fi; }
# index_of HOST: its position in --hosts, by which the arrays with an element per host are indexed.
index_of() {
  local index
  for ((index = 0; index < ${#hosts[@]}; index++)); do [ "${hosts[index]}" != "$1" ] || break; done
  printf '%s' "$index"
}
# dir_on HOST: the cluster's directory there; empty if the host was not inspected.
dir_on() { printf '%s' "${dir_at[$(index_of "$1")]:-}"; }
records_forgotten() { [ -n "${forgotten_at[$(index_of "$1")]:-}" ]; }
# at HOST: the prefix for messages about the host.
at() { if $remote; then printf '%s: ' "$1"; fi; }

quoted() {
  local quote="'" escaped="'\\''"
  escaped=${1//$quote/"$escaped"}
  printf "'%s'" "$escaped"
}

# on_host HOST COMMAND ARGUMENT...: node_command COMMAND in the cluster's folder on that host.
on_host() {
  local host=$1 command=$2 word line=''
  shift 2
  if $dry_run; then
    dry_line "$host" "node.sh $command $cluster_dir" "$@"
    return 0
  fi
  if ! $remote; then
    (node_command "$command" "$cluster_dir" "$@")
    return
  fi
  for word in FLOTILLA_HEAP FLOTILLA_OPTS; do
    [ -z "${!word:-}" ] || line+="$word=$(quoted "${!word}") "
  done
  line+='bash -s --'
  for word in "$command" "$cluster_dir" "$@"; do line+=" $(quoted "$word")"; done
  if [ "${line%% *}" != bash ]; then line="env $line"; fi
  # shellcheck disable=SC2029  # every word of the line is quoted for the other side
  node_program | ssh "${ssh_options[@]}" "$host" "$line"
}

# node_program: also passes the variables that may hold secrets, which ps would show as arguments.
node_program() {
  printf 'set -euo pipefail\n'
  cat "$FLOTILLA_SCRIPTS"/{lib,lib/node,lib/systemd}.sh
  if [ -n "${node_pem:-}" ]; then printf 'node_pem=%q ca_pem=%q\n' "$node_pem" "${ca_pem:-}"; fi
  if [ -n "${node_file:-}" ]; then printf 'node_file=%q\n' "$node_file"; fi
  # shellcheck disable=SC2016  # for the bash that reads it
  printf 'node_command "$@"\n'
}

# dry_line HOST COMMAND ARGUMENT...: prints the command, followed by the content of any file that it would write.
dry_line() {
  local host=$1 line=$2 word text=''
  shift 2
  for word in "$@"; do
    if [[ $word == *$'\n'* ]]; then text=$'\n'$word line+=' PROPERTIES'; else line+=${word:+ $word}; fi
  done
  [[ $line == *" write "* ]] || text=''
  printf '%s$ %s\n' "$host" "${line}${text//$'\n'/$'\n'    }"
}

# each_host FUNCTION HOST...: runs FUNCTION HOST for all hosts in parallel, with output to $work/FUNCTION.HOST. If any
# fails, prints its error, records its status in $failed at its position among the HOSTs, and fails.
each_host() {
  local function=$1 host pids=() index=0
  shift
  failed=()
  if $dry_run; then
    for host in "$@"; do "$function" "$host"; done
    return 0
  fi
  for host in "$@"; do
    "$function" "$host" >"$work/$function.$host" 2>"$work/$function.$host.errors" </dev/null &
    pids+=($!)
  done
  for host in "$@"; do
    wait "${pids[index]}" || failed[index]=$?
    index=$((index + 1))
    sed "s/^/$(at "$host")/" "$work/$function.$host.errors" >&2
  done
  [ ${#failed[@]} = 0 ]
}

# plan STEP NAME=VALUE...: has the planner decide on what the hosts reported. It sets variables, warns, or exits.
plan() {
  script_plan "$@" "work=$work" "hosts=${hosts[*]}" "unreachable=${unreachable[*]:-}" "remote=$remote" "dir=$cluster_dir" \
    "bin=$bin_dir" "options=$(again)" || return
  # shellcheck source=/dev/null
  . "$work/plan"
}

inspect() { on_host "$1" inspect ${probes[@]+"${probes[@]}"}; }

# inspect_hosts: collects the state of every host. Fails if the planner cannot run, after setting what collect_reports does.
# Sets by node id: node_cluster, node_roles_at, node_client, node_internal, node_http_at (- for a missing endpoint), node_log_dir,
# node_metadata_dir, node_metadata (present, lost or empty), keyless, and voter_at, the Raft endpoints of the voters that the files
# know. Sets secure_first_host, which is empty unless a node uses TLS, and console, the HTTP address of a web console, if any.
inspect_hosts() {
  probes=()
  read_hosts && { [ ${#probes[@]} = 0 ] || read_hosts; }
}

read_hosts() {
  node_cluster=() node_roles_at=() node_client=() node_internal=() node_http_at=() node_log_dir=() node_metadata_dir=()
  node_metadata=() keyless=() voter_at=() secure_first_host='' console=''
  collect_reports
  [ ${#node_at[@]} = 0 ] || plan found
}

# collect_reports: fills the arrays reachable and unreachable. Sets by node id: node_at, node_state, node_pid_at, node_home and
# forgotten; by index_of: java_at, dir_at, packages_at and forgotten_at; and has_units.
collect_reports() {
  local host kind rest id
  node_at=() node_state=() node_pid_at=() node_home=() forgotten=() has_units=false
  java_at=() dir_at=() packages_at=() forgotten_at=() reachable=() unreachable=()
  each_host inspect "${hosts[@]}" || true
  if $dry_run; then
    reachable=("${hosts[@]}")
    return 0
  fi
  for host in "${hosts[@]}"; do
    if [ -n "${failed[$(index_of "$host")]:-}" ]; then
      unreachable+=("$host")
      if grep -q 'Host key verification failed' "$work/inspect.$host.errors"; then
        say "$host: accept its key first (ssh $host), or add: --ssh-option StrictHostKeyChecking=accept-new" >&2
      elif grep -q 'Permission denied (' "$work/inspect.$host.errors"; then
        say "$host: authorize your SSH key (ssh-copy-id $host); see --user and --identity" >&2
      fi
      continue
    fi
    reachable+=("$host")
    while read -r kind rest; do
      case $kind in host | package | forgotten | node | unit) "found_$kind" "$host" "$rest" ;; esac
    done <"$work/inspect.$host"
  done
  # A node keeps its directory if its host was unreachable when it was forgotten.
  for id in "${!forgotten[@]}"; do
    if [ "${node_state[$id]:-}" = down ]; then unset "node_at[$id]"; fi
  done
}

found_host() { read -r "java_at[$(index_of "$1")]" "dir_at[$(index_of "$1")]" <<<"$2"; }
found_package() { packages_at[$(index_of "$1")]+=" $2 "; }
found_unit() { has_units=true; }
found_forgotten() { forgotten[10#$2]=yes forgotten_at[$(index_of "$1")]=yes; }
found_node() {
  local id=${2%% *}
  if [ -n "${node_at[$id]:-}" ]; then
    die "node $id is on ${node_at[$id]} and on $1 as well: ${node_home[$id]} and ${2##* };" \
      "they belong to different clusters, or one was moved; move the stale one away, or choose another --dir"
  fi
  node_at[id]=$1
  # shellcheck disable=SC2229  # the names are elements of arrays
  read -r id "node_state[$id]" "node_pid_at[$id]" _ "node_home[$id]" <<<"$2"
}

# found_ids: the ids of the existing nodes, sorted.
found_ids() { for_each_line "${!node_at[@]}"; }
for_each_line() { if [ $# -gt 0 ]; then printf '%s\n' "$@"; fi; }

# found_on HOST: its nodes, in order.
found_on() {
  local id
  for id in $(found_ids); do if [ "${node_at[$id]}" = "$1" ]; then echo "$id"; fi; done
}

# found_endpoints: the client endpoints of the existing brokers, joined by commas.
found_endpoints() {
  local id
  for id in $(found_ids); do if [ "${node_client[$id]}" != - ]; then echo "${node_client[$id]}"; fi; done | paste -sd, -
}

# running_endpoints ID: those of the running brokers, except this node; - for none.
running_endpoints() {
  local id
  for id in $(found_ids); do
    if [ "$id" != "$1" ] && [ "${node_state[$id]}" = running ] && [ "${node_client[$id]}" != - ]; then say "${node_client[$id]}"; fi
  done | paste -sd, -
}

# again: the options with which another script finds the same cluster.
again() { shell_words ${cluster_options[@]+"${cluster_options[@]}"}; }

# shell_words WORD...: each after a space, and quoted where a shell needs it.
shell_words() {
  local word
  for word in "$@"; do
    if [[ $word == *[!A-Za-z0-9@=_.,:/-]* ]]; then word=$(quoted "$word"); fi
    printf ' %s' "$word"
  done
}
