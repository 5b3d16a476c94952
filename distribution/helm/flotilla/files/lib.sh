# shellcheck shell=bash
# Shared by the scripts in /chart. The upper-case settings come from templates/_config.tpl, and are empty for false.
set -euo pipefail

chart=${BASH_SOURCE[0]%/*} run=${RUN_DIR:-/run/flotilla}
# shellcheck source=/dev/null
. "$chart/settings"
# A replaced pod has a new address.
dns_options='-Dsun.net.inetaddr.ttl=1 -Dsun.net.inetaddr.negative.ttl=0'

die() { echo "$*" >&2; exit 1; }

host_of() { echo "$NAME-$1.$NAME-headless.$DOMAIN"; }

# configure ID: writes that node's server.properties.
configure() {
  local id=$1 advertised racks host=${EXTERNAL_HOST:-$HOST_IP} port=$EXTERNAL_PORT
  advertised=CLIENT://$(host_of "$id"):9092,INTERNAL://$(host_of "$id"):9093
  if [ "$EXTERNAL_TYPE" = NodePort ]; then port=$((port + id - 1)); fi
  if [[ $host == *:* ]]; then host=[$host]; fi
  if [ -n "$EXTERNAL_TYPE" ]; then advertised+=,EXTERNAL://${host//'{id}'/$id}:$port; fi
  if [ -n "$RACK_FROM_ZONE" ] && [ -z "$ZONE" ]; then
    die "racks.fromZone: the pod has no topology.kubernetes.io/zone label; enable the feature gate PodTopologyLabelsAdmission, or use racks.names"
  fi
  read -ra racks <<<"${RACK_FROM_ZONE:+$ZONE}$RACK_NAMES"
  {
    if [ "$id" -le "$CONTROLLERS" ]; then
      cat "$chart/server.properties"
    else
      grep -Ev '^(controller\.quorum\.(voters|rejoin\.enable)|auto\.balance\.enable)=' "$chart/server.properties"
      echo process.roles=broker
    fi
    echo "node.id=$id"
    echo "advertised.listeners=$advertised"
    if [ ${#racks[@]} -gt 0 ]; then echo "broker.rack=${racks[(id - 1) % ${#racks[@]}]}"; fi
  } >"$run/server.properties"
}

# A key store is one file with a PKCS#8 key. A TLS Secret has two files, and cert-manager's keys are PKCS#1 by default.
write_keystore() {
  local new=$run/node.pem.$BASHPID
  { openssl pkey -in /tls/tls.key && cat /tls/tls.crt; } >"$new" && mv "$new" "$run/node.pem"
}

# client ARGUMENT...: runs a flotilla command against this cluster.
client() {
  local id servers=''
  for ((id = 1; id <= CONTROLLERS; id++)); do servers+=,$(host_of "$id"):9092; done
  FLOTILLA_OPTS=$dns_options flotilla "$@" --bootstrap-server "${servers#,}"
}

# admin ARGUMENT...: the same with the node certificate, which is a super user's.
admin() {
  if [ -n "$TLS" ]; then
    [ -e "$run/node.pem" ] || write_keystore
    [ -e "$run/admin.properties" ] ||
      { echo security.protocol=SSL && grep -E '^ssl\.(key|trust)store\.' "$chart/server.properties"; } >"$run/admin.properties"
    set -- "$@" --command-config "$run/admin.properties"
  fi
  client "$@"
}
