#!/usr/bin/env bash
# Lints and renders the Helm chart, gives each rendered configuration to the node's parser, and checks that invalid values
# fail with their cause. It needs a build, but no Kubernetes. Helm comes from conda-forge, or without micromamba from the PATH.
#
# Usage: check-chart.sh
set -euo pipefail
# shellcheck source=scripts/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

no_options "$@"
if ! use_helm; then
  [ -z "${CI:-}" ] || die "the chart cannot be checked: helm is missing"
  say "left out: the Helm chart, which needs helm or micromamba"
  exit 0
fi
require_build
chart=$FLOTILLA_ROOT/distribution/helm/flotilla work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
cp "$chart"/files/* .
export PATH=$FLOTILLA_SCRIPTS:$PATH RUN_DIR=$work/run
mkdir run

# render OPTION...: writes the manifests, and the files that a pod would mount.
render() {
  local file
  helm template "${release:-flotilla}" "$chart" --namespace test --kube-version 1.30.0 "$@" >manifests || return
  for file in server.properties settings; do
    awk -v key="  $file: |" '$0 == key { on = 1; next } on && !sub(/^    /, "") { exit } on' manifests >"$file"
  done
}

# accepted OPTION...: leaves the last node that it checked in run/server.properties.
accepted() {
  helm lint --quiet --strict --kube-version 1.30.0 "$chart" "$@"
  render "$@"
  ./hook check "$(sed -n 's/^  replicas: \([0-9]\)/\1/p' manifests)" | tee output
  ! grep -q warning output || die "the node warns about the configuration of: $*"
}

# contains FILE TEXT...
contains() {
  local text
  for text in "${@:2}"; do grep -qF -e "$text" "$1" || die "expected '$text' in: $(<"$1")"; done
}

# fails CAUSE COMMAND...
fails() {
  ! "${@:2}" >output 2>&1 || die "expected a failure of: ${*:2}"
  contains output "$1"
}

pod_template() { render --show-only templates/statefulset.yaml "$@" && sed -n '/^  template:/,$p' manifests; }

accepted
version=$(sed -n 's#^  <version>\(.*\)</version>#\1#p' "$FLOTILLA_ROOT/pom.xml")
contains "$chart/Chart.yaml" "version: $version" "appVersion: $version"
contains settings "HEAP='1075m'"
# Installed releases depend on this exact text.
contains manifests 'identity: "clusterId=6ef7b54c0d125659e20426 controllers=3 clusterDomain=cluster.local"'
accepted --values "$chart/ci/single-values.yaml"
contains run/server.properties EXTERNAL://127.0.0.1:30092 broker.rack=unknown
accepted --values "$chart/ci/tls-values.yaml"
contains run/server.properties CLIENT:SSL,INTERNAL:SSL cluster.id=restored
accepted --values "$chart/ci/full-values.yaml"
# shellcheck disable=SC2016  # these must stay text
{
  contains run/server.properties process.roles=broker broker.rack=b EXTERNAL://broker-5.example.com:9192 EXTERNAL:SASL_SSL \
    log.retention.ms=604800000 ratio=0.25 topics.enable=false 'RULE:^CN=(\\w+)$/$1/,DEFAULT'
  bash -c '. ./settings && echo "$JVM_OPTIONS"' >output
  contains output "-Dtext='\$(false)'"
}

template=$(pod_template)
[ "$template" = "$(pod_template --set replicas=4)" ] || die "scaling would restart the pods"
[ "$template" != "$(pod_template --set 'config.num\.partitions=3')" ] || die "a config change would not restart the pods"
release=$(printf 'r%052d' 0) render --values "$chart/ci/full-values.yaml"
! grep -E '^  name: "?[a-z0-9-]{64}' manifests || die "a long release name gives names that are too long"

while IFS='|' read -r values cause; do
  fails "$cause" render --values - <<<"{$values}"
done <<'EOF'
replica: 4|replica
replicas: three|replicas
replicas: 2|must be at least controllers=3
controllers: 2|controllers
controllers: 1|needs replicas=1
clusterId: a b|clusterId
fullnameOverride: 1st|cannot name a Service
image: {repository: "flotilla:latest"}|repository
persistence: {size: 20GB}|size
resources: {limits: {memory: null}}|memory
resources: {limits: {memory: 512Mi}}|must be at least 768Mi
heapPercent: 75|heapPercent
config: {listeners: x}|the chart sets listeners
config: {log: {retention: 1}}|escape a key's dots
config: {log.retention.ms: 9223372036854775807}|put it in quotes
config: {num.partitions: "1\nnode.id=7"}|line break
auth: {enabled: true}|needs tls.existingSecret
auth: {existingSecret: users}|needs auth.enabled
external: {enabled: true}|external.host must be set
external: {enabled: true, host: example.com}|must contain {id}
racks: {fromZone: true, names: [a]}|exclude each other
remoteStorage: {uri: bucket}|uri
remoteStorage: {uri: "file:///bucket"}|needs a shared volume
restore: {checkpoint: latest}|need remoteStorage.uri
podLabels: {app.kubernetes.io/name: x}|selects its pods by
EOF
render --set 'config.num\.partition=3'
FIXED=a fails "did you mean num.partitions" ./hook prepare 3
FIXED=a INSTALLED_FIXED=b fails "cannot change 'b' to 'a'" ./hook prepare 3
say "ok: the chart renders valid configurations, and refuses invalid values"
