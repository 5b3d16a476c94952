#!/usr/bin/env bash
# What a Flotilla container runs.
#
# Usage: entrypoint.sh server            a node, configured by the environment
#        entrypoint.sh healthy           whether the node in this container listens
#        entrypoint.sh COMMAND [OPTION]  the flotilla command, for example topics, server FILE
#        entrypoint.sh PROGRAM [WORD]    any other program, for example sh -c SCRIPT
#        run [VARIABLE=VALUE]...         a node, through the links /etc/kafka/docker/run and /etc/confluent/docker/run
#
# With KAFKA_LISTENERS, KAFKA_ADVERTISED_LISTENERS, KAFKA_PROCESS_ROLES or /mnt/shared/config/server.properties, the node is
# configured as in Kafka's images (docs/start/kafka-containers.md). The rest of this comment is about a node without them.
#
# Every variable FLOTILLA_SOME_KEY becomes the key some.key of server.properties; a key that does not exist stops the node
# and names the nearest one. Left out, they mean:
#   FLOTILLA_NODE_ID                              1
#   FLOTILLA_LISTENERS                            CLIENT://0.0.0.0:9092,INTERNAL://0.0.0.0:9093
#   FLOTILLA_ADVERTISED_LISTENERS                 the ports of the listeners at the container's host name
#   FLOTILLA_HTTP_LISTENER                        0.0.0.0:9095, for metrics and health checks
#   FLOTILLA_SCHEMA_REGISTRY_LISTENER             0.0.0.0:8081, unless a listener is secured or FLOTILLA_HTTP_LISTENER is set
#   FLOTILLA_LOG_DIRS                             /var/lib/flotilla/data, or a volume at one of Kafka's paths
#   FLOTILLA_CONTROLLER_QUORUM_VOTERS             this node alone; else set these three on every node alike:
#   FLOTILLA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS  this node alone
#   FLOTILLA_CLUSTER_ID                           single-node
# A broker without a vote, and a voter that joins later, have the last two and no voters; a voter that joins also has
# RAFT://0.0.0.0:9094 among its listeners (docs/operate/operations.md).
# No keys: FLOTILLA_HEAP, FLOTILLA_OPTS (JVM options), FLOTILLA_LIB, FLOTILLA_LOG_LEVEL, FLOTILLA_LOG_FILE*.
set -euo pipefail

flotilla=$(dirname "$(readlink -f "$0")")/flotilla
properties=${FLOTILLA_PROPERTIES:-/etc/flotilla/server.properties}
# A node with Kafka's variables writes HOST/PORT of its INTERNAL listener there, once it is ready.
ready_file=/tmp/flotilla-ready

# port_of NAME LISTENERS: the port of a listener in NAME://host:port,...
port_of() { sed -n "s|.*, *$1://[^,]*:\([0-9][0-9]*\).*|\1|p" <<<",$2"; }

# Bitnami's and ZooKeeper's variables count too, so that the node refuses them instead of ignoring them.
configured_for_kafka() {
  [ -n "${KAFKA_LISTENERS:-}${KAFKA_ADVERTISED_LISTENERS:-}${KAFKA_PROCESS_ROLES:-}${KAFKA_ZOOKEEPER_CONNECT:-}" ] ||
    [ -n "${KAFKA_CFG_LISTENERS:-}${KAFKA_CFG_ADVERTISED_LISTENERS:-}${KAFKA_CFG_PROCESS_ROLES:-}${KAFKA_CFG_ZOOKEEPER_CONNECT:-}" ] ||
    [ -e /mnt/shared/config/server.properties ]
}

# Turns the variables of Kafka's images for the JVM and the log into the launcher's.
export_launcher_variables() {
  local level=${KAFKA_LOG4J_ROOT_LOGLEVEL:-INFO} remote=-Dcom.sun.management.jmxremote host
  level=${level^^}
  export FLOTILLA_LOG_LEVEL=${FLOTILLA_LOG_LEVEL:-${level/FATAL/ERROR}}
  # Kafka's script passes EXTRA_ARGS to the JVM, except for its own options.
  KAFKA_OPTS+=" $(sed -E 's/(^| )-(name +[^ ]+|loggc)//g' <<<"${EXTRA_ARGS:-}")"
  if [ -n "${KAFKA_JMX_PORT:-}" ]; then
    host=${KAFKA_JMX_HOSTNAME:-$(hostname -i 2>/dev/null || hostname)}
    export JMX_PORT=$KAFKA_JMX_PORT
    export KAFKA_JMX_OPTS="-Djava.rmi.server.hostname=${host%% *} ${KAFKA_JMX_OPTS:-$remote.authenticate=false $remote.ssl=false}"
  fi
}

# Whether the schema registry gets Confluent's port by default. It must not be a way around a login, or a node's chosen addresses.
opens_registry() {
  local listeners=${FLOTILLA_LISTENERS:-${KAFKA_LISTENERS:-${KAFKA_ADVERTISED_LISTENERS:-CLIENT://:9092,INTERNAL://:9093}}} listener name
  local protocols=,${FLOTILLA_LISTENER_SECURITY_PROTOCOL_MAP:-},${KAFKA_LISTENER_SECURITY_PROTOCOL_MAP:-}
  protocols=${protocols//[[:space:]]/}
  [ -z "${FLOTILLA_HTTP_LISTENER:-}${KAFKA_HTTP_LISTENER:-}${KAFKA_SCHEMA_REGISTRY_LISTENER:-}" ] || return 1
  ! [ -e /mnt/shared/config/server.properties ] || return 1
  ! [[ ${FLOTILLA_LISTENERS:-${KAFKA_LISTENERS:-}} =~ ^([^,]*://(localhost|[1-9][0-9.]+|\[[0:]*[^]0:][^]]*\]):[^,]*,?)+$ ]] || return 1
  for listener in ${listeners//,/ } HTTP://; do
    name=${listener%%://*}
    [[ ${name^^} != @(SSL|SASL_*) && ${protocols^^} != *",${name^^}:S"* && $listener != *:@(8081|7081) ]] || return 1
  done
}

if [ "${0##*/}" = run ]; then
  for assignment in "$@"; do export "${assignment?}"; done
  set -- server
fi
if [ "${1:-}" = healthy ] && [ -s "$ready_file" ]; then
  exec 3<>"/dev/tcp/$(<"$ready_file")"
  exit 0
elif [ "${1:-}" = healthy ] && configured_for_kafka && ! [ -e "$properties" ]; then
  echo "the node is not ready yet" >&2
  exit 1
elif [ "${1:-}" = healthy ]; then
  # shellcheck source=scripts/lib.sh
  . "${flotilla%/*}/lib.sh"
  # A JVM for each check would be costly, so only a file in another syntax than KEY=VALUE gets one.
  listeners=$(value_of listeners "$properties")
  [ -n "$(port_of INTERNAL "$listeners")" ] || listeners=$(script_plan property "file=$properties" key=listeners)
  exec 3<>"/dev/tcp/127.0.0.1/$(port_of INTERNAL "$listeners")"
  exit 0
fi
# users is both a program and a flotilla command. The flotilla command reports a mistyped name.
if [ "${1:-users}" != users ] && [ "$1" != server ] && type -P -- "$1" >/dev/null; then
  exec "$@"
fi
# A container that is started again may have another address.
export FLOTILLA_OPTS="-Dsun.net.inetaddr.ttl=5 ${FLOTILLA_OPTS:-}"
if [ "${1:-}" != server ] || [ $# -gt 1 ]; then
  exec "$flotilla" "$@"
fi
export KAFKA_OPTS="${KAFKA_HEAP_OPTS:-} ${KAFKA_JVM_PERFORMANCE_OPTS:-} ${KAFKA_GC_LOG_OPTS:-} ${KAFKA_OPTS:-}"
if opens_registry; then export FLOTILLA_SCHEMA_REGISTRY_LISTENER=${FLOTILLA_SCHEMA_REGISTRY_LISTENER:-0.0.0.0:8081}; fi
if configured_for_kafka; then
  rm -f "$ready_file"
  export_launcher_variables
  exec "$flotilla" server --kafka-variables
fi
if [ -n "${STORAGE_FORMAT_ARGS:-}" ]; then
  echo "STORAGE_FORMAT_ARGS needs Kafka's other variables, such as KAFKA_LISTENERS; see docs/start/kafka-containers.md" >&2
  exit 2
fi
for variable in "${!KAFKA_@}"; do
  case $variable in
    KAFKA_OPTS | KAFKA_HEAP_OPTS | KAFKA_JVM_PERFORMANCE_OPTS | KAFKA_GC_LOG_OPTS | KAFKA_JMX_OPTS) ;;
    KAFKA_*SERVICE_HOST | KAFKA_*SERVICE_PORT* | KAFKA_*PORT | KAFKA_*PORT_[0-9]*) ;;
    *) echo "warning: ignoring $variable: Kafka's variables need KAFKA_LISTENERS; see docs/start/kafka-containers.md" >&2 ;;
  esac
done

# A compose file for Kafka's image may have a volume, and no variables. A directory that holds a node comes first.
volumes=() nodes=()
for folder in /var/lib/kafka/data /tmp/kafka-logs /tmp/kraft-combined-logs /var/lib/flotilla/kafka; do
  if [ -e "$folder/meta.properties" ] || [ -e "$folder/__metadata" ]; then nodes+=("$folder"); fi
  if grep -qsE " ($folder|${folder%/data}) " /proc/self/mountinfo; then volumes+=("$folder"); fi
done
if [ -z "${FLOTILLA_LOG_DIRS:-}" ] && ! [ -e /var/lib/flotilla/data ]; then
  if [ ${#nodes[@]} -gt 1 ]; then
    echo "${nodes[0]} and ${nodes[1]} both hold a node's data; set FLOTILLA_LOG_DIRS to one of them" >&2
    exit 2
  fi
  FLOTILLA_LOG_DIRS=${nodes[0]:-${volumes[0]:-/var/lib/flotilla/data}}
  if ! mkdir -p "$FLOTILLA_LOG_DIRS" || ! [ -w "$FLOTILLA_LOG_DIRS" ]; then
    echo "$FLOTILLA_LOG_DIRS is not writable; give it to user $UID with chown, or set FLOTILLA_LOG_DIRS" >&2
    exit 2
  fi
fi
for folder in "${volumes[@]}"; do
  [[ ${FLOTILLA_LOG_DIRS:-} == *"${folder%/data}"* ]] ||
    echo "warning: the volume at $folder is not used; to keep the data in it, set FLOTILLA_LOG_DIRS" >&2
done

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
