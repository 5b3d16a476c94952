# Manages the nodes of one host; sourced, never run. hosts.sh calls it directly for a local cluster. For a remote host it
# pipes lib.sh and this file to bash over ssh, so nothing is installed there.
# shellcheck shell=bash

# node_command COMMAND DIR [ARGUMENT...]: DIR is the cluster's directory on this host, relative to the home directory
# unless it is absolute. Run it in a subshell.
node_command() {
  local command=$1
  # The caller prefixes errors with the host name.
  # shellcheck disable=SC2034  # die reads it
  speaker=''
  FLOTILLA_CLUSTER=$(real_path "$2")
  shift 2
  "host_$command" "$@"
}

# host_inspect [ID:DIRECTORY...]: prints the host's state, one item per line. It reads no properties, since the host may have no
# Java: the planner does, and asks again with the directories that a file names, if they are not the default ones.
#   host JAVA DIR                JAVA is - or its major version
#   package NAME
#   forgotten ID
#   node ID STATE PID USED DIR   STATE is running or down, USED is yes or no. The remaining items are about the last node
#   file HEX                     its server.properties
#   unit                         it has a systemd unit
#   restoring CHECKPOINT         until all nodes are restored
#   probed DIRECTORY
#   path PATH                    a file of interest that exists
#   voters TIME ID@INTERNAL,...  a copy of the voters that the broker has stored
host_inspect() {
  local id state pid used java home path
  java=$(java_major)
  say "host ${java:--} $FLOTILLA_CLUSTER"
  for path in "$FLOTILLA_CLUSTER"/flotilla-*/; do
    if [ -d "$path" ]; then say "package $(basename "$path")"; fi
  done
  for path in "$FLOTILLA_CLUSTER"/forgotten-node-*; do
    if [[ $path =~ -node-([0-9]{1,9})$ ]]; then say "forgotten ${BASH_REMATCH[1]}"; fi
  done
  for id in $(node_ids); do
    home=$(node_dir "$id") pid=$(node_pid "$id") state=running used=no
    [ -n "$pid" ] || state=down
    [ -z "$(ls -A "$home/data" 2>/dev/null)" ] || used=yes
    say "node $id $state ${pid:--} $used $home"
    say "file $(od -An -v -tx1 "$home/server.properties" | tr -d ' \n')"
    if has_unit "$id"; then say unit; fi
    if [ -f "$home/restoring" ]; then say "restoring $(<"$home/restoring")"; fi
    for path in "$id:$home" "$id:$home/data" "$id:$home/data/__metadata" "$@"; do
      if [ "${path%%:*}" = "$id" ]; then probe "${path#*:}"; fi
    done
  done
}

probe() {
  local name
  say "probed $1"
  for name in server.log node.pem meta.properties raft; do
    if [ -e "$1/$name" ]; then say "path $1/$name"; fi
  done
  if [ -f "$1/voters" ]; then say "voters $(date -r "$1/voters" +%s) $(paste -sd, "$1/voters")"; fi
}

# host_rejoin ID METADATA_DIR: makes a stopped node, which is not a voter, join the quorum. The variable node_file, unless it is
# empty, is its new file. Its previous file and metadata move to a folder replaced-*. The file changes first: an initial voter
# without metadata creates a quorum.
# Linux only: replace-node.sh.
host_rejoin() {
  local home kept
  home=$(node_dir "$1")
  if node_running "$1"; then die "node $1 is running; stop it, and run this again"; fi
  [ -n "${node_file:-}" ] || [ -d "$2" ] || return 0
  kept=$(mktemp -d "$home/replaced-XXXXXX")
  cp -p "$home/server.properties" "$kept"
  [ -z "${node_file:-}" ] || write_private "$home/server.properties" "$node_file"
  sync "$home/server.properties" "$home"
  if [ -d "$2" ]; then find "$2/" -mindepth 1 -maxdepth 1 \( -name raft -o -name meta.properties \) -exec mv -t "$kept" {} +; fi
  say "the previous configuration and metadata of node $1 are in $kept"
}

# host_begin_rejoin ID LOST: records that the recovery from the loss of these nodes has left this survivor out of the quorum.
# host_pending_rejoin ID prints LOST, until host_end_rejoin ID.
host_begin_rejoin() { write_private "$(node_dir "$1")/rejoining" "$2" && sync "$(node_dir "$1")/rejoining" "$(node_dir "$1")"; }
host_pending_rejoin() { if [ -f "$(node_dir "$1")/rejoining" ]; then cat "$(node_dir "$1")/rejoining"; fi; }
host_end_rejoin() { rm -f "$(node_dir "$1")/rejoining"; }

# host_tool LAUNCHER ARGUMENT...: runs a flotilla command, without the nodes' JVM options.
host_tool() {
  local launcher=$1
  [[ $launcher == /* ]] || launcher=$FLOTILLA_CLUSTER/$launcher
  FLOTILLA_OPTS='' "$launcher" "${@:2}" </dev/null
}

# host_begin_restore ID CHECKPOINT: keeps start-cluster.sh from starting the node empty, until host_end_restore ID.
host_begin_restore() { mkdir -p "$(node_dir "$1")" && write_private "$(node_dir "$1")/restoring" "$2"; }
host_end_restore() { rm -f "$(node_dir "$1")/restoring"; }

# host_forget ID...: records that these stopped nodes have left the cluster. The record is a directory, which takes the
# node's files if they are on this host.
host_forget() {
  local id record
  for id in "$@"; do
    record=$FLOTILLA_CLUSTER/forgotten-node-$id
    mkdir -p "$record" || return
    [ -d "$(node_dir "$id")" ] || continue
    if [ -e "$record/node-$id" ]; then mv "$record/node-$id" "$(mktemp -d "$record/earlier-XXXXXX")" || return; fi
    mv "$(node_dir "$id")" "$record" || return
  done
}

# host_check ID LOG_DIR PORT...: reports why the node cannot start. LOG_DIR is the first of an existing node's log.dirs.
host_check() {
  local problems
  problems=$(writable_folder; taken_ports "$1" "${@:3}")
  [ -z "$problems" ] || die "$problems"
  node_running "$1" || require_own_data "$1" "$2"
}

writable_folder() {
  local folder=$FLOTILLA_CLUSTER
  while ! [ -e "$folder" ]; do folder=$(dirname "$folder"); done
  [ -d "$folder" ] && [ -w "$folder" ] ||
    printf '%s cannot be written by %s; choose another --dir, or another user\n' "$folder" "$(id -un)"
}

taken_ports() {
  local id=$1 port
  if node_running "$id"; then return 0; fi
  for port in "${@:2}"; do
    if listened_on "$port"; then
      printf 'port %s, which node %s needs, is in use; stop the process using it (lsof -i :%s) or choose another --base-port\n' \
        "$port" "$id" "$port"
    fi
  done
}

# listened_on PORT: whether any socket on this host listens on the port; 0A is the kernel's LISTEN state.
# Linux only: /proc, because many hosts have no netstat.
listened_on() {
  if ! [ -r /proc/net/tcp ]; then
    netstat -an | awk -v port="[.:]$1\$" '$6 == "LISTEN" && $4 ~ port { found = 1 } END { exit !found }'
    return
  fi
  { cat /proc/net/tcp /proc/net/tcp6 2>/dev/null || true; } |
    awk -v port="$(printf ':%04X' "$1")" '$4 == "0A" && substr($2, length($2) - 4) == port { found = 1 } END { exit !found }'
}

host_install_java() {
  local major
  (ensure_debian_packages "$JRE_PACKAGE" >&2) ||
    die "cannot install $JRE_PACKAGE, which Debian has from version 13; install another Java $JAVA_MAJOR_MIN, such as Eclipse Temurin"
  major=$(java_major)
  [ "${major:-0}" -ge "$JAVA_MAJOR_MIN" ] ||
    die "$JRE_PACKAGE is installed, but $(java_command) is Java $major; correct JAVA_HOME, or run: update-alternatives --config java"
}

# host_check_options OPTIONS: fails if this host's Java refuses one. It leaves out those that would take the node's ports, files or memory.
host_check_options() {
  local word options=() output
  for word in $1; do
    case $word in
      -XX:*Size=* | -XX:*=*=*) ;; # sub-options, as those of a flight recording, can write files
      -XX:[+-]* | -XX:*=[0-9] | -XX:*=[0-9]*[0-9] | -Djava.security.manager*) options+=("$word") ;;
    esac
  done
  [ ${#options[@]} -gt 0 ] || return 0
  output=$("$(java_command)" -Xmx32m -XX:+UnlockExperimentalVMOptions "${options[@]}" -version 2>&1) || die "$output"
}

# host_unpack NAME SHA256: verifies NAME.tar in the cluster's directory, and unpacks it to NAME.
# Linux only: --hosts.
host_unpack() {
  local name=$1 sha256=$2
  cd "$FLOTILLA_CLUSTER" || exit
  if ! sha256sum --check --status <<<"$sha256  $name.tar"; then
    rm -f "$name.tar"
    die "$FLOTILLA_CLUSTER/$name.tar was corrupted in transfer; is the disk full (df $FLOTILLA_CLUSTER)? try again"
  fi
  rm -rf ".$name.new"
  mkdir ".$name.new"
  tar -xf "$name.tar" -C ".$name.new"
  mv ".$name.new" "$name"
  rm -f "$name.tar"
}

# host_keys ID: writes the variables node_pem and ca_pem to the node's folder. As arguments, ps would show them.
# renew-certificates.sh relies on the order of the writes.
# Linux only: --secure.
host_keys() {
  local home
  home=$(node_dir "$1")
  mkdir -p "$home" || return
  write_private "$home/ca.pem" "${ca_pem:?}" && write_private "$home/node.pem" "${node_pem:?}" &&
    sync "$home/ca.pem" "$home/node.pem" "$home"
}

# host_certificates ID FILE: the certificates in a file of the node's folder, without its key. Empty if there is no such file.
host_certificates() {
  if [ -e "$(node_dir "$1")/$2" ]; then sed -n '/^-----BEGIN CERTIFICATE/,/^-----END CERTIFICATE/p' "$(node_dir "$1")/$2"; fi
}

# write_private FILE TEXT: atomically, with mode 600.
write_private() {
  local new
  new=$(mktemp "$1.XXXXXX") && printf '%s\n' "$2" >"$new" && mv "$new" "$1"
}

# host_write ID PROPERTIES: writes server.properties, unless the node has one.
host_write() {
  local home
  home=$(node_dir "$1")
  if [ -f "$home/server.properties" ]; then return 0; fi
  mkdir -p "$home/data" || return
  {
    echo "# Written once by start-cluster.sh; edit freely. 'flotilla config keys' lists what can be set."
    printf '%s\n' "$2"
    printf 'log.dirs=%s\n' "$home/data"
  } >"$home/server.properties.new" &&
    mv "$home/server.properties.new" "$home/server.properties"
}

# host_start ID LAUNCHER: LAUNCHER is the flotilla command, absolute or relative to the cluster's directory.
# The node is then no longer that of an interrupted upgrade.
host_start() { start_node "$@" && host_end_upgrade "$1"; }

start_node() {
  local home launcher=$2
  home=$(node_dir "$1")
  if node_running "$1"; then
    node_pid "$1" >"$home/pid" # systemd may have restarted it
    return 0
  fi
  [[ $launcher == /* ]] || launcher=$FLOTILLA_CLUSTER/$launcher
  link_launcher "$launcher"
  # The node rotates server.log; server.out has what the launcher and the JVM print, since the previous start.
  if [ -s "$home/server.out" ]; then mv -f "$home/server.out" "$home/server.out.1"; fi
  if has_unit "$1"; then
    start_unit "$1" "$launcher" >"$home/pid"
  else
    # Nodes that share a host cannot share the ports in Kafka's variables.
    JMX_PORT='' KAFKA_JMX_OPTS='' KAFKA_OPTS='' FLOTILLA_LOG_FILE=$home/server.log \
      detach "$launcher" server "$home/server.properties" >>"$home/server.out" 2>&1 </dev/null || return
    echo $! >"$home/pid"
  fi
}

# require_own_data ID LOG_DIR: log.dirs is absolute, so a copied node would run on the original's data, and a moved one on none.
require_own_data() {
  local home data
  home=$(node_dir "$1") data=$2
  if [[ $data != */node-$1/data ]] || [ "$data" -ef "$home/data" ] || [ -z "$(ls -A "$home/data" 2>/dev/null)" ]; then return 0; fi
  if [ -f "${data%/data}/server.properties" ] || ! [ -e "$data" ]; then
    die "node $1 was copied or moved, and its log.dirs still names $data; in $home/server.properties, set log.dirs=$home/data" \
      "and correct any other path"
  fi
}

# detach COMMAND...: runs it in the background, out of reach of the terminal's signals.
# Linux only: setsid. Elsewhere, job control gives the command its own process group.
detach() {
  local session=()
  if command -v setsid >/dev/null; then session=(setsid); else set -m; fi
  (trap '' HUP && exec "${session[@]}" "$@") &
  set +m
}

# link_launcher LAUNCHER: a deployed package's name changes, so the commands that work on a node's files get bin/flotilla.
link_launcher() {
  local link=$FLOTILLA_CLUSTER/bin/flotilla
  if [[ $1 == "$FLOTILLA_CLUSTER"/flotilla-* ]] && { [ -L "$link" ] || ! [ -e "$link" ]; }; then
    { mkdir -p "${link%/*}" && ln -sfn "$1" "$link"; } || true # a node must start on a full disk too
  fi
}

# host_settings ID: the launcher, FLOTILLA_HEAP and FLOTILLA_OPTS of a running node, a line each. The launcher's line is
# empty unless the node runs from a package that is still there.
# Linux only: --systemd, replace-node.sh and upgrade-cluster.sh.
host_settings() {
  local pid root launcher='' name
  pid=$(node_pid "$1")
  [ -n "$pid" ] || die "node $1 is not running"
  root=$(tr '\0' '\n' <"/proc/$pid/cmdline" | sed -n 's#/lib/\*$##p')
  for name in scripts bin; do
    if [ -n "$root" ] && [ -x "$root/$name/flotilla" ]; then launcher=$root/$name/flotilla; fi
  done
  printf '%s\n' "$launcher"
  for name in FLOTILLA_HEAP FLOTILLA_OPTS; do
    printf '%s\n' "$(tr '\0\n' '\n ' <"/proc/$pid/environ" | sed -n "s/^$name=//p")"
  done
}

# host_begin_upgrade ID TEXT: records what upgrade-cluster.sh needs to resume, until host_end_upgrade ID.
host_begin_upgrade() { write_private "$(node_dir "$1")/upgrading" "$2" && sync "$(node_dir "$1")/upgrading" "$(node_dir "$1")"; }
host_end_upgrade() { rm -f "$(node_dir "$1")/upgrading"; }

# host_upgrade_record ID: prints the record, once the host_restart of an interrupted run has ended. An upgrade calls it for
# every node before it changes anything.
# Linux only: upgrade-cluster.sh.
host_upgrade_record() {
  command -v flock >/dev/null || die "flock not found; install it (Debian: apt-get install util-linux)"
  if [ -f "$(node_dir "$1")/upgrading" ]; then flock "$(node_dir "$1")" cat "$(node_dir "$1")/upgrading"; fi
}

# host_restart ID LAUNCHER SECONDS: one command, so that the node starts even if the caller is interrupted.
# Linux only: upgrade-cluster.sh.
host_restart() {
  trap '' HUP PIPE
  exec 9<"$(node_dir "$1")"
  flock 9
  host_stop false "$3" "$1" >/dev/null || ! node_running "$1" || return
  trap - PIPE
  start_node "$1" "$2" 9<&- || return
  flock -u 9
}

# host_alive ID...: if a node has exited, prints the end of its log and fails.
host_alive() {
  local id pid file ended=''
  for id in "$@"; do
    # Until the launcher runs, the process does not look like the node yet.
    pid=$(cat "$(node_dir "$id")/pid" 2>/dev/null || true)
    if [[ $pid == [1-9]* ]] && kill -0 "$pid" 2>/dev/null; then continue; fi
    ended+="node $id exited"$'\n'
    for file in "$(node_dir "$id")"/server.{log,out}; do
      if [ -s "$file" ]; then ended+="last lines of $file:"$'\n'"$(tail -n 15 "$file")"$'\n'; fi
    done
  done
  [ -z "$ended" ] || die "$ended"
}

# host_stop KILL SECONDS ID...: KILL is true or false. Kills a node that does not exit within SECONDS. Prints the stopped
# nodes, and fails if one is still running.
host_stop() {
  local signal=TERM seconds=$2 id pid stopping=() deadline status=0
  if $1; then signal=KILL; fi
  shift 2
  for id in "$@"; do
    pid=$(node_pid "$id")
    [ -n "$pid" ] || continue
    if kill -"$signal" "$pid" || ! node_running "$id"; then
      stopping+=("$id")
    else
      printf 'node %s runs as %s, and %s may not stop it\n' "$id" "$(ps -o user= -p "$pid" 2>/dev/null || echo another user)" \
        "$(id -un)" >&2
      status=1
    fi
  done
  for id in "$@"; do host_stop_unit "$id"; done
  deadline=$(($(now_ms) + seconds * 1000))
  for id in ${stopping[@]+"${stopping[@]}"}; do
    if ! ends_by "$deadline" "$id"; then
      printf 'node %s did not stop within %s s and was killed\n' "$id" "$seconds" >&2
      pid=$(node_pid "$id")
      [ -z "$pid" ] || kill -KILL "$pid" || true
      if ! ends_by $(($(now_ms) + 10000)) "$id"; then
        printf 'node %s is still running 10 s after kill -9; check dmesg for a hung disk\n' "$id" >&2
        status=1
        continue
      fi
    fi
    rm -f "$(node_dir "$id")/pid"
    printf '%s\n' "$id"
  done
  return $status
}

# host_stop_moved KILL SECONDS DISABLE [ID]: as host_stop, for the nodes whose directory was moved or deleted while they ran. The
# cluster's directory may be the old or the new one. DISABLE is true or false, and removes their units.
host_stop_moved() {
  local id file former='' left=() arrived=() status=0
  for id in $(started_node_ids); do
    if [ "${4:-$id}" != "$id" ]; then
      continue
    elif ! [ -e "$(node_dir "$id")/server.properties" ]; then
      left+=("$id")
    elif file=$(former_properties "$id"); then
      arrived+=("$id") former=${file%/node-*}
    fi
  done
  [ ${#left[@]} = 0 ] || stop_and_disable "$1" "$2" "$3" "${left[@]}" || status=1
  [ ${#arrived[@]} = 0 ] || FLOTILLA_CLUSTER=$former stop_and_disable "$1" "$2" "$3" "${arrived[@]}" || status=1
  return $status
}

# stop_and_disable KILL SECONDS DISABLE ID...
stop_and_disable() {
  local id
  host_stop "$1" "$2" "${@:4}" || return
  if $3; then for id in "${@:4}"; do host_remove_unit "$id" || return; done; fi
}

# former_properties ID: the path with which the process in the node's pid file was started. Fails unless the node was moved from
# there: a copy has the same pid file, but its original still exists.
# Linux only: see node_pid.
former_properties() {
  local home pid words file pattern=" server (/.*/node-$1/server[.]properties) *\$"
  home=$(node_dir "$1")
  pid=$(cat "$home/pid") || return
  if [ -d /proc/self ]; then words=$(LC_ALL=C tr '\0' ' ' <"/proc/$pid/cmdline"); else words=$(ps -ww -o args= -p "$pid"); fi
  [[ $words =~ $pattern ]] || return
  file=${BASH_REMATCH[1]}
  [ "$file" != "$home/server.properties" ] || return
  if [ -e "$file" ] && ! [ "$file" -ef "$home/server.properties" ]; then return 1; fi
  printf '%s' "$file"
} 2>/dev/null

# started_node_ids: the ids in the paths node-ID/server.properties that any process names, whatever its cluster.
# Linux only: see node_pid.
started_node_ids() {
  if [ -d /proc/self ]; then cat /proc/[0-9]*/cmdline 2>/dev/null || true; else ps -A -ww -o args=; fi |
    LC_ALL=C tr '\0' '\n' | LC_ALL=C tr ' ' '\n' | LC_ALL=C sed -nE 's#.*/node-([0-9]+)/server[.]properties$#\1#p' | sort -un
}

# ends_by MS ID: waits for the node to exit, until now_ms reaches MS.
ends_by() {
  while node_running "$2"; do
    [ "$(now_ms)" -lt "$1" ] || return 1
    sleep 0.1
  done
}
