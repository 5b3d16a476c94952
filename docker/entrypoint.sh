#!/usr/bin/env bash
# What a Flotilla container runs.
#
# Usage: entrypoint.sh server            a node, configured by the environment
#        entrypoint.sh healthy           whether the node in this container listens
#        entrypoint.sh COMMAND [OPTION]  the flotilla command, for example topics, server FILE
#
# Every variable FLOTILLA_SOME_KEY becomes the key some.key of server.properties; a key that does not exist stops the node
# and names the nearest one. Left out, they mean:
#   FLOTILLA_NODE_ID                              1
#   FLOTILLA_LISTENERS                            CLIENT://0.0.0.0:9092,INTERNAL://0.0.0.0:9093
#   FLOTILLA_ADVERTISED_LISTENERS                 the ports of the listeners at the container's host name
#   FLOTILLA_HTTP_LISTENER                        0.0.0.0:9095, for metrics and health checks
#   FLOTILLA_LOG_DIRS                             /var/lib/flotilla/data
#   FLOTILLA_CONTROLLER_QUORUM_VOTERS             this node alone; else set these three on every node alike:
#   FLOTILLA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS  this node alone
#   FLOTILLA_CLUSTER_ID                           single-node
# A broker without a vote, and a voter that joins later, have the last two and no voters; a voter that joins also has
# RAFT://0.0.0.0:9094 among its listeners (docs/operate/operations.md).
# No keys: FLOTILLA_HEAP (default 1g), FLOTILLA_OPTS (JVM options), FLOTILLA_LIB, FLOTILLA_LOG_LEVEL, FLOTILLA_LOG_FILE*.
set -euo pipefail

flotilla=/opt/flotilla/scripts/flotilla
properties=${FLOTILLA_PROPERTIES:-/etc/flotilla/server.properties}

# port_of NAME LISTENERS: the port of a listener in NAME://host:port,...
port_of() { sed -n "s|.*, *$1://[^,]*:\([0-9][0-9]*\).*|\1|p" <<<",$2"; }

if [ "${1:-}" = healthy ]; then
  # shellcheck source=scripts/lib.sh
  . "${flotilla%/*}/lib.sh"
  # A JVM for each check would be costly, so only a file in another syntax than KEY=VALUE gets one.
  listeners=$(value_of listeners "$properties")
  [ -n "$(port_of INTERNAL "$listeners")" ] || listeners=$(script_plan property "file=$properties" key=listeners)
  exec 3<>"/dev/tcp/127.0.0.1/$(port_of INTERNAL "$listeners")"
  exit 0
fi
# A container that is started again may have another address.
export FLOTILLA_OPTS="-Dsun.net.inetaddr.ttl=5 ${FLOTILLA_OPTS:-}"
if [ "${1:-}" != server ] || [ $# -gt 1 ]; then
  exec "$flotilla" "$@"
fi

id=${FLOTILLA_NODE_ID:-1}
listeners=${FLOTILLA_LISTENERS:-CLIENT://0.0.0.0:9092,INTERNAL://0.0.0.0:9093}
others=${FLOTILLA_CONTROLLER_QUORUM_VOTERS:-}${FLOTILLA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS:-}
if [ -n "$others" ] && [ -z "${FLOTILLA_CLUSTER_ID:-}" ]; then
  echo "FLOTILLA_CLUSTER_ID is not set: a multi-node cluster requires the same value on every node" >&2
  exit 2
fi
advertised=
for listener in ${listeners//,/ }; do
  advertised+="${advertised:+,}${listener%%://*}://$(hostname):${listener##*:}"
done
: "${FLOTILLA_NODE_ID:=$id}" "${FLOTILLA_LISTENERS:=$listeners}" "${FLOTILLA_ADVERTISED_LISTENERS:=$advertised}"
: "${FLOTILLA_LOG_DIRS:=/var/lib/flotilla/data}" "${FLOTILLA_CLUSTER_ID:=single-node}"
[ -n "$others" ] || FLOTILLA_CONTROLLER_QUORUM_VOTERS=$id@127.0.0.1:9094
: "${FLOTILLA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS:=127.0.0.1:$(port_of INTERNAL "$listeners")}"

# A volume may come with a folder of its own, such as lost+found; a log directory holds nothing foreign.
IFS=, read -ra folders <<<"$FLOTILLA_LOG_DIRS"
mkdir -p "${folders[@]}"
{
  echo "# Written by entrypoint.sh from the environment, at each start."
  for variable in "${!FLOTILLA_@}"; do
    case $variable in
      FLOTILLA_HEAP | FLOTILLA_OPTS | FLOTILLA_LIB | FLOTILLA_*LOG_LEVEL | FLOTILLA_LOG_FILE* | FLOTILLA_PROPERTIES) continue ;;
      # Kubernetes sets these in every container when there is a service named flotilla, or flotilla-something.
      FLOTILLA_*SERVICE_HOST | FLOTILLA_*SERVICE_PORT* | FLOTILLA_*PORT | FLOTILLA_*PORT_[0-9]*) continue ;;
    esac
    value=${!variable}
    case $value in *$'\n'*) echo "$variable contains a line break" >&2; exit 2 ;; esac
    key=${variable#FLOTILLA_}
    key=${key,,}
    echo "${key//_/.}=${value//\\/\\\\}"
  done
} >"$properties"
exec "$flotilla" server "$properties"
