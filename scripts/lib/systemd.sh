# Runs a host's nodes as systemd units: system units for root, and user units otherwise. Sourced after node.sh, and sent to
# the hosts with it. A node runs under systemd for as long as its unit file exists.
# shellcheck shell=bash

is_root() { [ "$(id -u)" = 0 ]; }

unit_command() {
  if is_root; then systemctl "$@"; else XDG_RUNTIME_DIR=${XDG_RUNTIME_DIR:-/run/user/$(id -u)} systemctl --user "$@"; fi
}

# unit_name ID: the hash tells apart the clusters of one host.
# Linux only: has_unit does not get here without systemd.
unit_name() { printf 'flotilla-node-%s-%s.service' "$1" "$(sha256sum <<<"$FLOTILLA_CLUSTER" | cut -c 1-8)"; }

unit_file() {
  if is_root; then printf /etc/systemd/system; else printf '%s/.config/systemd/user' "${HOME:-}"; fi
  printf '/%s' "$(unit_name "$1")"
}

has_unit() { command -v systemctl >/dev/null && [ -f "$(unit_file "$1")" ]; }

# unit_word TEXT: quoted as one word of a unit file.
unit_word() { printf '"%s"' "$(tr '\n' ' ' < <(printf '%s' "$1") | sed 's/[\\"]/\\&/g; s/%/%%/g')"; }

# Without lingering, a user's units stop at logout and do not start at boot.
host_check_systemd() {
  local user
  [ -d /run/systemd/system ] || die "--systemd: systemd is not running on this host; omit the option"
  if is_root; then return 0; fi
  user=$(id -un)
  [ -e "/var/lib/systemd/linger/$user" ] || loginctl --no-ask-password enable-linger "$user" 2>/dev/null ||
    die "--systemd: $user may not run services after logout; run as root on that host: loginctl enable-linger $user"
}

# write_unit ID LAUNCHER
write_unit() {
  local home file java variable environment='' target=default.target
  home=$(node_dir "$1") file=$(unit_file "$1") java=$(real_path "$(java_command)")
  if is_root; then target=multi-user.target; fi
  # systemd has only the standard PATH. Leaving /usr/bin/java unresolved lets the host upgrade its JDK.
  [ "$(real_path /usr/bin/java)" = "$java" ] || environment=$(unit_word "JAVA_HOME=${java%/bin/java}")
  for variable in FLOTILLA_HEAP FLOTILLA_OPTS; do
    [ -z "${!variable:-}" ] || environment+=" $(unit_word "$variable=${!variable}")"
  done
  mkdir -p "${file%/*}" || return
  cat >"$file.new" <<UNIT || return
# Rewritten by start-cluster.sh and upgrade-cluster.sh. Add your own settings with: systemctl edit
[Unit]
Description=Flotilla node $1
Wants=network-online.target
After=network-online.target
StartLimitIntervalSec=0

[Service]
Environment=$(unit_word "FLOTILLA_LOG_FILE=$home/server.log") $environment
ExecStart=$(unit_word "$2") server $(unit_word "$home/server.properties" | sed 's/\$/$$/g')
StandardOutput=append:${home//%/%%}/server.out
Restart=on-failure
RestartSec=5
SuccessExitStatus=143
TimeoutStopSec=120
LimitNOFILE=524288

[Install]
WantedBy=$target
UNIT
  mv "$file.new" "$file" && unit_command daemon-reload
}

# host_install_unit ID LAUNCHER: a running node keeps its version and settings, and moves to the unit at its next start.
host_install_unit() {
  local launcher=$2 settings=() line
  [[ $launcher == /* ]] || launcher=$FLOTILLA_CLUSTER/$launcher
  if node_running "$1"; then
    while IFS= read -r line; do settings+=("$line"); done < <(host_settings "$1")
    launcher=${settings[0]:-$launcher}
    FLOTILLA_HEAP=${FLOTILLA_HEAP:-${settings[1]:-}} FLOTILLA_OPTS=${FLOTILLA_OPTS:-${settings[2]:-}}
  fi
  write_unit "$1" "$launcher" && unit_command enable --quiet "$(unit_name "$1")"
}

# start_unit ID LAUNCHER: prints the node's pid.
start_unit() {
  write_unit "$1" "$2" && unit_command restart "$(unit_name "$1")" &&
    unit_command show --property=MainPID --value "$(unit_name "$1")"
}

# host_stop_unit ID: keeps systemd from restarting the node.
host_stop_unit() {
  if has_unit "$1"; then unit_command stop --no-block "$(unit_name "$1")"; fi
}

host_remove_unit() {
  has_unit "$1" || return 0
  unit_command disable --quiet --now "$(unit_name "$1")" && rm "$(unit_file "$1")" && unit_command daemon-reload
}
