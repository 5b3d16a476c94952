#!/usr/bin/env bash
# Runs Kubernetes in the namespaces that cluster.sh has created, until one of its components exits.
set -euo pipefail
# shellcheck source=testing/kubernetes/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

readonly SERVICE_RANGE=10.178.0.0/24 CONFIG=$HARNESS/config

# Hides the host's sockets, and gives the components writable directories at their default paths.
mount_directories() {
  local resolver
  resolver=$(readlink -m /etc/resolv.conf)
  mkdir lib
  mount -t tmpfs tmpfs /run
  mount -t tmpfs tmpfs /tmp
  mount --bind lib /var/lib
  mount --bind "$LOGS" /var/log
  say "nameserver $NODE_IP" >resolv.conf
  # With systemd-resolved, the file is a link into /run.
  [ -e "$resolver" ] || install -D resolv.conf "$resolver"
  mount --bind resolv.conf "$resolver"
  printf '%s\n' "127.0.0.1 localhost" "$NODE_IP node" >hosts
  mount --bind hosts /etc/hosts
  mount --make-rshared /
}

# Neither the node nor a pod has a default route.
create_network() {
  hostname node
  ip link set lo up
  # Without a fixed address, a bridge takes that of a port, and changes it when that pod is deleted.
  ip link add cni0 address 02:00:00:00:17:01 type bridge
  ip address add $NODE_IP/16 dev cni0
  ip link set cni0 up
  ip route add $SERVICE_RANGE dev cni0
  install -D -t /run/cni.d "$CONFIG/pods.conflist"
}

start_api_server() {
  local token
  token=$(openssl rand -hex 16)
  say "$token,admin,1,system:masters" >tokens.csv
  openssl genrsa -out accounts.key 2048
  kubectl config set-cluster test --server https://$NODE_IP:6443 --certificate-authority "$HOME/certificates/apiserver.crt"
  kubectl config set-credentials admin --token "$token"
  kubectl config set-context test --cluster test --user admin
  kubectl config use-context test
  daemon etcd --data-dir etcd --unsafe-no-fsync
  daemon kube-apiserver --etcd-servers http://127.0.0.1:2379 --cert-dir certificates --advertise-address $NODE_IP \
    --token-auth-file tokens.csv --authorization-mode RBAC --service-account-issuer https://localhost \
    --service-account-key-file accounts.key --service-account-signing-key-file accounts.key \
    --service-cluster-ip-range $SERVICE_RANGE --kubelet-preferred-address-types InternalIP --feature-gates PodTopologyLabelsAdmission=true
  await 180 "the API server" kubectl get --raw /readyz
}

start_components() {
  local access=(--kubeconfig .kube/config)
  daemon kube-controller-manager "${access[@]}" --leader-elect=false --secure-port 0 --flex-volume-plugin-dir /var/lib/flex \
    --service-account-private-key-file accounts.key --root-ca-file certificates/apiserver.crt
  daemon kube-scheduler "${access[@]}" --leader-elect=false --secure-port 0
  daemon kubelet "${access[@]}" --config "$CONFIG/kubelet.yaml" --node-ip $NODE_IP --node-labels topology.kubernetes.io/zone=zone-a
  await 120 "the node" kubectl wait --for condition=Ready node/node
  # The zeros keep it from changing kernel settings, which a user namespace cannot.
  daemon kube-proxy "${access[@]}" --masquerade-all --oom-score-adj 0 --conntrack-max-per-core 0 \
    --conntrack-tcp-timeout-established 0 --conntrack-tcp-timeout-close-wait 0
  daemon coredns -conf "$CONFIG/Corefile"
  await 60 "cluster DNS" getent hosts kubernetes.default.svc.cluster.local
}

# A volume is used only once. Like a new disk, it belongs to root and has a lost+found.
create_volumes() {
  local number
  kubectl create --filename "$CONFIG/storage-class.yaml"
  for number in {1..40}; do
    install -d -m 700 "/var/lib/volumes/$number/lost+found"
    sed "s/NUMBER/$number/" "$CONFIG/volume.yaml"
  done | kubectl create --filename -
}

mount_directories
create_network
daemon containerd --config "$CONFIG/containerd.toml"
start_api_server
start_components
create_volumes
touch ready
wait -n
