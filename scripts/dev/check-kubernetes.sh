#!/usr/bin/env bash
# Installs the Helm chart on a private one-node Kubernetes, and operates it while Kafka's clients write and read. No acknowledged
# record may be lost, and only the unplanned steps may cause a client error.
#
# Usage: check-kubernetes.sh [--tls] [--keep] [STEP]...
#
#   --tls   with TLS, users, a listener for outside clients, racks and remote storage
#   --keep  leave the cluster running, for further steps or testing/kubernetes/cluster.sh
#
# The steps, by default all:
#   image           build the image from the last build.sh, and load it
#   invalid-values  helm install must fail with the cause
#   install         replaces an earlier release and its data
#   helm-test
#   upgrade         change a server key, which replaces each pod in turn
#   delete-pod      delete the active controller's pod
#   evict           cut a ready node off, which must block evictions until it is in sync again (unplanned)
#   grow-volumes    raise persistence.size, which must replace no pod
#   delete-volume   kill the active controller, and delete its volume (unplanned)
#   scale-up        to four brokers
#   scale-down      back to three
#   kubectl-scale   to four with kubectl, and back with Helm; with --tls, it must be refused
#   rollback        upgrade to four brokers and another tag of the image, then roll back
#   secrets         with --tls: renew the certificate, and add a user
#   restart-all     delete all pods at once (unplanned)
#   verify          read everything back, and compare the replicas
#
# It needs root on Debian, micromamba and a container engine, and takes about 20 minutes. Logs are in target/kubernetes/logs.
set -euo pipefail
# shellcheck source=scripts/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

all=(image invalid-values install helm-test upgrade delete-pod evict grow-volumes delete-volume scale-up scale-down kubectl-scale rollback
  secrets restart-all verify)
tls=false keep=false requested=() steps=()
for argument in "$@"; do
  case $argument in
    --tls) tls=true ;;
    --keep) keep=true ;;
    -h | --help) usage_of "$0"; exit 0 ;;
    *)
      [[ " ${all[*]} " == *" $argument "* ]] || die "unknown option or step '$argument'; see --help"
      requested+=("$argument")
      ;;
  esac
done
$tls || [[ ${requested[*]} != *secrets* ]] || die "the step secrets needs --tls"
[ "$(id -u)" = 0 ] || die "run this as root"
ensure_tools
require_build
cd "$FLOTILLA_ROOT"
[ -d target/kafka/lib ] || fetch_kafka

cluster() { testing/kubernetes/cluster.sh "$@"; }

load_images() {
  local images=(localhost/flotilla:test localhost/flotilla-pause:test)
  scripts/build-image.sh --tag "${images[0]}"
  # Stands in for Kubernetes' pause image.
  tar -C target/kubernetes/debian/usr/bin -c catatonit |
    docker import --change 'ENTRYPOINT ["/catatonit", "-P"]' - "${images[1]}" >/dev/null
  docker save "${images[@]}" | cluster exec ctr --namespace k8s.io images import - >/dev/null
  docker rmi "${images[1]}" >/dev/null
}

$keep || trap 'cluster down' EXIT
cluster running || cluster up
for step in "${requested[@]:-${all[@]}}"; do
  if [ "$step" = image ]; then
    load_images
  elif $tls || [ "$step" != secrets ]; then
    steps+=("$step")
  fi
done
cluster exec testing/kubernetes/steps.sh $tls "${steps[@]}" || die "a step failed; see target/kubernetes/logs"
say "ok: passed in $SECONDS s"
