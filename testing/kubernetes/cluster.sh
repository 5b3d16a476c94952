#!/usr/bin/env bash
# Manages the one-node Kubernetes of scripts/dev/check-kubernetes.sh. It needs root on Debian, and micromamba.
#
# Usage: cluster.sh up | down | running | exec COMMAND...
#
#   up       install the missing tools, and start an empty cluster, which stops by itself after two hours
#   down     stop it, and delete everything but target/kubernetes/logs
#   running  exit with 0 if it is up
#   exec     run a command on its node, for example: cluster.sh exec kubectl get pods
#
# The node is an unprivileged uid in its own user, network, mount and pid namespaces, with no interface to the outside.
# It sees this checkout at /mnt.
set -euo pipefail
# shellcheck source=scripts/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../../scripts/lib.sh"

readonly FIRST_UID=200000 HOME_DIR=$FLOTILLA_ROOT/target/kubernetes INSIDE=/mnt/target/kubernetes
readonly ENVIRONMENT=("HOME=$INSIDE/state" "LOGS=$INSIDE/logs" "JAVA_HOME=$(jdk_home)" LC_ALL=C.UTF-8
  "PATH=$INSIDE/conda/bin:$INSIDE/debian/usr/bin:$INSIDE/debian/usr/sbin:/usr/sbin:/usr/bin" AWS_EC2_METADATA_DISABLED=true)

install_tools() {
  local package
  ensure_debian_packages curl iproute2 iptables jq kcat openssl procps
  if ! [ -x conda/bin/kubelet ]; then
    command -v micromamba >/dev/null || die "micromamba not found; it is needed to install Kubernetes from conda-forge"
    micromamba create -q -y -p "$PWD/conda" --override-channels -c conda-forge \
      kubernetes-{server,node,client}=1.34.3 kubernetes-helm=4.2.0 coredns etcd
  fi
  [ ! -d debian ] || return 0
  # Unpacked, not installed: containerd's package would start a service, or replace the container engine's own.
  mkdir -p debian.tmp
  (cd debian.tmp && apt-get update -qq && apt-get download -qq catatonit containerd containernetworking-plugins runc)
  for package in debian.tmp/*.deb; do dpkg-deb -x "$package" debian.tmp; done
  mv debian.tmp debian
}

# The host's id of the node's process 1. The uid guards against a stale pid file.
init_pid() { [ -f node.pid ] && pgrep --parent "$(<node.pid)" --uid $FIRST_UID --exact catatonit; }

up() {
  local pid
  ! init_pid >/dev/null || die "the cluster is already running; stop it with: $0 down"
  umask 022
  install_tools
  rm -rf state logs
  install -d -m 700 -o $FIRST_UID -g $FIRST_UID state logs
  # Root mounts the checkout, whose parent directories may be closed to other users. Each command replaces the one before.
  # shellcheck disable=SC2016  # the inner shells expand these
  setsid unshare --mount sh -c 'mount --bind "$0" /mnt && cd /mnt && exec "$@"' "$FLOTILLA_ROOT" \
    setpriv --reuid $FIRST_UID --regid $FIRST_UID --clear-groups env -i "${ENVIRONMENT[@]}" \
    unshare --user sh -c 'until grep -q . /proc/self/gid_map; do sleep 0.1; done; exec "$@"' - \
    unshare --net --mount --pid --uts --ipc --fork --kill-child --mount-proc \
    catatonit -- timeout 2h testing/kubernetes/node.sh >logs/node.log 2>&1 </dev/null &
  pid=$!
  say $pid >node.pid
  while [ /proc/$pid/ns/user -ef /proc/$$/ns/user ]; do sleep 0.1; done
  say "0 $FIRST_UID 65536" | tee /proc/$pid/{uid,gid}_map >/dev/null || die "cannot create a user namespace: $(<logs/node.log)"
  until [ -e state/ready ]; do
    [ -d /proc/$pid ] || die "the cluster did not start; see $PWD/logs"$'\n'"$(tail -n 5 logs/node.log)"
    sleep 0.5
  done
}

down() {
  local pid
  if pid=$(init_pid); then
    # The kernel ends the namespace's other processes, and with them its mounts and its network.
    kill -KILL "$pid"
    while [ -d "/proc/$pid" ]; do sleep 0.1; done
  fi
  rm -rf state node.pid
}

enter() {
  local pid
  pid=$(init_pid) || die "the cluster is not running; start it with: scripts/dev/check-kubernetes.sh --keep"
  exec nsenter --target "$pid" --user --net --mount --pid --uts --ipc env -i --chdir=/mnt "${ENVIRONMENT[@]}" "$@"
}

case "${1:---help}" in -h | --help) usage_of "$0"; exit 0 ;; esac
[ "$(id -u)" = 0 ] || die "run this as root"
mkdir -p "$HOME_DIR"
cd "$HOME_DIR"
case "$1" in
  up) up ;;
  down) down ;;
  running) init_pid >/dev/null ;;
  exec) enter "${2:?exec needs a command}" "${@:3}" ;;
  *) die "unknown command '$1'; see --help" ;;
esac
