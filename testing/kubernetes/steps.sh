#!/usr/bin/env bash
# The steps of scripts/dev/check-kubernetes.sh, which runs this on the node. Usage: steps.sh true|false STEP...
# The first argument is whether to install with TLS.
set -euo pipefail
# shellcheck source=testing/kubernetes/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
# shellcheck source=testing/kubernetes/load.sh
. "$HARNESS/load.sh"
# shellcheck source=testing/kubernetes/tls.sh
. "$HARNESS/tls.sh"

readonly CHART=$FLOTILLA_ROOT/distribution/helm/flotilla NAMESPACE=streams NODES=app.kubernetes.io/component=node
readonly SERVICE=flotilla.$NAMESPACE.svc.cluster.local POD_DOMAIN=flotilla-headless.$NAMESPACE.svc.cluster.local
readonly tls=$1

admin() { kubectl exec flotilla-1 -- /chart/admin "$@"; }
# admin_json FILTER ARGUMENT...
admin_json() { admin "${@:2}" --output json | jq -cr "$1"; }
# nodes FILTER: applies a jq filter to the array of the nodes' pods.
nodes() { kubectl get pods --selector $NODES --output json | jq -cr ".items | $1"; }
voter_pods() { nodes '.[:3][].metadata.uid'; }
active_controller() { admin_json .leaderId metadata-quorum describe --status; }
volume_of() { kubectl get pvc "data-flotilla-$1" --output 'jsonpath={.spec.volumeName}'; }
replicas_on() { metadata "[.topics[].partitions[].replicas[] | select(.id == $1)] | length"; }

# install_release NAME OPTION...
install_release() { helm install "$1" "$CHART" --values "$HARNESS/config/values.yaml" --wait --timeout 5m "${@:2}"; }
upgrade() { quietly helm upgrade flotilla "$CHART" --reuse-values --wait --timeout 10m "$@"; }
delete() { quietly kubectl delete --timeout 3m "$@"; }

# A second cluster would get the same cluster id from the chart, but not the topic's random id.
identity() {
  admin cluster cluster-id && admin_json '.[].id' topics --describe --topic $TOPIC || return
  if $tls; then kubectl get secret flotilla-users --output 'jsonpath={.data}' | sha256sum; fi
}

# await_healthy BROKERS: all pods are ready, none has crashed, and they form the cluster that was installed.
await_healthy() {
  await 300 "$1 ready pods" equals "[$1,$1]" \
    nodes '[., map(select(.status.containerStatuses[0].ready and .metadata.deletionTimestamp == null)) | length]'
  equals 0 nodes 'map(.status.containerStatuses[0].restartCount) | add'
  await 120 "full ISRs" equals "[$1,[3]]" metadata '[(.brokers | length), ([.topics[].partitions[] | .replicas, .isrs | length] | unique)]'
  await 60 "three voters" equals '[1,2,3]' admin_json '.liveVoters | sort' metadata-quorum describe --status
  equals "$(<installed-identity)" identity
}

# The kubelet deletes a pod's log with the pod, which a hard link survives.
keep_pod_logs() {
  mkdir -p "$LOGS/all-pods"
  cp -rlf "$LOGS"/pods/. "$LOGS/all-pods" 2>/dev/null || true
}

use_namespace() {
  kubectl create namespace $NAMESPACE --dry-run=client --output yaml | quietly kubectl apply --filename -
  quietly kubectl label namespace $NAMESPACE pod-security.kubernetes.io/enforce=restricted
  quietly kubectl config set-context --current --namespace $NAMESPACE
}

# One for each layer that checks values: the schema, the templates, and the node's parser in a hook.
refuse_invalid_values() {
  fails "'/replicas': got string, want integer" install_release invalid --set replicas=three
  fails "replicas=2 must be at least controllers=3" install_release invalid --set replicas=2
  fails "did you mean num.partitions" install_release invalid --set 'config.num\.partition=3'
  fails NotFound kubectl get statefulset invalid-flotilla
  quietly helm uninstall invalid
}

install_cluster() {
  stop_load
  quietly helm uninstall flotilla --ignore-not-found
  delete jobs,pods,pvc,secrets --all --now
  rm -f "$PRODUCED" "$CONSUMED"
  if $tls; then
    issue_certificate
    quietly kubectl create --filename "$HARNESS/config/bucket.yaml"
    quietly install_release flotilla --values "$HARNESS/config/tls-values.yaml"
    configure_tls_clients
  else
    quietly install_release flotilla
    : >client.properties
    say "bootstrap.servers=$SERVICE:9092" >kcat.properties
  fi
  quietly admin topics --create --topic $TOPIC --partitions $PARTITIONS
  identity >installed-identity
  await_healthy 3
}

run_helm_test() { prints "first write acknowledged" helm test flotilla --logs; }

roll_out_config() {
  local pods hours=$((1000 + RANDOM))
  pods=$(voter_pods)
  fails "an upgrade cannot change clusterId" upgrade --set clusterId=another
  upgrade --set "config.log\.retention\.hours=$hours"
  quietly kubectl rollout status statefulset/flotilla --timeout 10m
  await_healthy 3
  equals '' comm -12 <(sort <<<"$pods") <(voter_pods | sort)
  prints $((hours * 3600000)) admin configs --describe --all --entity-type topics --entity-name $TOPIC
}

delete_pod() {
  delete pod "flotilla-$(active_controller)"
  await_healthy 3
}

container_of() { nodes ".[$1 - 1].status.containerStatuses[0].containerID" | cut -d / -f 3; }

# evict ID [QUERY]: as kubectl drain does.
evict() {
  jq -n "{apiVersion: \"policy/v1\", kind: \"Eviction\", metadata: {name: \"flotilla-$1\"}}" |
    kubectl create --raw "/api/v1/namespaces/$NAMESPACE/pods/flotilla-$1/eviction${2:-}" --filename -
}

# blackhole add|delete: between node 3 and the other nodes. The kubelet and the guard still reach it.
blackhole() {
  local address pid
  pid=$(ctr --namespace k8s.io tasks list | awk -v id="$(container_of 3)" '$1 == id { print $2 }')
  for address in $(nodes '.[:2][].status.podIP'); do nsenter --target "$pid" --net ip route "$1" blackhole "$address"; done
}

evict_pod() {
  await 120 "an allowed eviction" evict 1 '?dryRun=All'
  blackhole add
  await 120 "a refused eviction" fails "disruption budget" evict 1 '?dryRun=All'
  equals '[true,true,true]' nodes 'map(.status.containerStatuses[0].ready)'
  blackhole delete
  await 180 "the eviction" evict 1
  await_healthy 3
}

# The local volumes have no driver that would grow them, so only their claims change.
grow_volumes() {
  local pods size=$(($(kubectl get pvc data-flotilla-1 --output 'jsonpath={.spec.resources.requests.storage}' | tr -d Gi) + 10))Gi
  pods=$(voter_pods)
  upgrade --set "persistence.size=$size"
  equals "$size $size $size" kubectl get pvc data-flotilla-{1,2,3} --output 'jsonpath={.items[*].spec.resources.requests.storage}'
  equals "$size" kubectl get statefulset flotilla --output 'jsonpath={.spec.volumeClaimTemplates[0].spec.resources.requests.storage}'
  quietly kubectl rollout status statefulset/flotilla --timeout 10m
  await_healthy 3
  equals "$pods" voter_pods
}

delete_volume() {
  local id volume
  id=$(active_controller)
  volume=$(volume_of "$id")
  delete pvc "data-flotilla-$id" --wait=false
  # A node that loses its disk does not shut down in order.
  ctr --namespace k8s.io tasks kill --signal KILL "$(container_of "$id")"
  delete pod "flotilla-$id" --now
  await_healthy 3
  [ "$(volume_of "$id")" != "$volume" ] || die "node $id still has its old volume"
  # Only a voter with the whole metadata log can lead.
  quietly admin metadata-quorum transfer --to "$id"
  equals "$id" active_controller
}

await_fourth_broker() {
  await 300 "replicas on the new broker" equals true metadata 'any(.topics[].partitions[].isrs[]; .id == 4)' -t $TOPIC
  await_healthy 4
  say "  broker 4 has $(replicas_on 4) replicas"
}

check_fourth_broker_removed() {
  equals 0 replicas_on 4
  equals '[1,2,3]' admin_json '[.brokers[].id] | sort' cluster describe
  await_healthy 3
}

scale_up() {
  local pods
  pods=$(voter_pods)
  upgrade --set replicas=4
  await_fourth_broker
  equals "$pods" voter_pods
}

# scale_down [HELM_OPTION]...
scale_down() {
  fails "must be drained" kubectl scale statefulset flotilla --replicas 3
  upgrade --set replicas=3 "$@"
  check_fourth_broker_removed
}

scale_with_kubectl() {
  if $tls; then
    fails "kubectl cannot add" kubectl scale statefulset flotilla --replicas 4
    return
  fi
  quietly kubectl scale statefulset flotilla --replicas 4
  await_fourth_broker
  fails "must be drained" kubectl patch statefulset flotilla --patch '{"spec": {"replicas": 3}}'
  scale_down --force-conflicts
}

# The rollback must drain a broker and replace the other pods at once.
roll_back() {
  local images='map(.spec.containers[0].image) | unique[]'
  quietly ctr --namespace k8s.io images tag --force localhost/flotilla:test localhost/flotilla:next
  upgrade --set image.tag=next,replicas=4
  quietly kubectl rollout status statefulset/flotilla --timeout 10m
  await_fourth_broker
  equals localhost/flotilla:next nodes "$images"
  quietly helm rollback flotilla --wait --timeout 10m
  quietly kubectl rollout status statefulset/flotilla --timeout 10m
  check_fourth_broker_removed
  equals localhost/flotilla:test nodes "$images"
}

restart_all() {
  delete pods --selector $NODES
  await_healthy 3
}

verify() {
  verify_records
  quietly admin topics --verify-replicas --topic $TOPIC
  if $tls; then check_tls_values; fi
}

finish() {
  [ $? = 0 ] || kubectl get pods --output wide || true
  keep_pod_logs
  kubectl events >"$LOGS/events.log" 2>&1 || true
  # Does not wait: with a broken cluster, a client takes minutes to close.
  kill -TERM "${load_pids[@]}" 2>/dev/null || true
}

trap finish EXIT
use_namespace
for step in "${@:2}"; do
  say "$(date +%T) $step"
  case $step in
    invalid-values) refuse_invalid_values ;;
    install) install_cluster ;;
    helm-test) under_load planned run_helm_test ;;
    upgrade) under_load planned roll_out_config ;;
    delete-pod) under_load planned delete_pod ;;
    evict) under_load unplanned evict_pod ;;
    grow-volumes) under_load planned grow_volumes ;;
    delete-volume) under_load unplanned delete_volume ;;
    scale-up) under_load planned scale_up ;;
    scale-down) under_load planned scale_down ;;
    kubectl-scale) under_load planned scale_with_kubectl ;;
    rollback) under_load planned roll_back ;;
    secrets) under_load planned change_secrets ;;
    restart-all) under_load unplanned restart_all ;;
    verify) verify ;;
    *) die "unknown step '$step'" ;;
  esac
  keep_pod_logs
done
stop_load
