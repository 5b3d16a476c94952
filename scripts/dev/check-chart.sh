#!/usr/bin/env bash
# Lints and renders the Helm chart, gives each rendered configuration to the node's parser, and checks that invalid values
# fail with their cause. The chart's scripts run against canned responses.
# It needs a build, but no Kubernetes. Helm comes from conda-forge, or without micromamba from the PATH.
#
# Usage: check-chart.sh
set -euo pipefail
# shellcheck source=scripts/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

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
# Stands in for the certificates of a pod, whose dates the hook checks.
make-certificate.sh --secrets secrets --node 1 --host localhost --new-ca >/dev/null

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
  sed -i "s#=/run/flotilla/node.pem#=$work/secrets/node-1.pem#; s#=/tls/ca.crt#=$work/secrets/ca.pem#" server.properties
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

# Before 1.34, only readiness delays the next pod. The policy is immutable, and a cold start needs it.
render --show-only templates/statefulset.yaml
contains manifests 'podManagementPolicy: Parallel'
sed -n '/readinessProbe:/,/lifecycle:/p' manifests >probe
contains probe /health/caught-up 'initialDelaySeconds: 30'

! grep 'image.tag=latest' "$FLOTILLA_ROOT"/README*.md || die "helm upgrade never replaces an image whose tag stays the same"

# Every connection of the scripts goes through timeout. This one logs the request, and takes the next line of responses.
mkdir stubs
cat >stubs/timeout <<'EOF'
#!/bin/sh
if [ "$2" = openssl ]; then grep -E '^(GET|PATCH|DELETE|\{)' | tr -d '\r' | paste -s -d ' ' - >>requests; fi
head -n 1 responses && sed -i.old 1d responses
EOF
cat >stubs/getent <<'EOF'
#!/bin/sh
[ "$1" = ahosts ] && printf '127.0.0.%s STREAM\n' 1 2
EOF
ln -s "$(type -P true)" stubs/flotilla
chmod +x stubs/{timeout,getent}
echo test >token
export PATH=$work/stubs:$PATH ACCOUNT_DIR=$work KUBERNETES_SERVICE_HOST=127.0.0.1 KUBERNETES_SERVICE_PORT=0
respond() { : >requests && printf 'HTTP/1.0 %s\n' "$@" >responses; }

# The value is null after --reuse-values from 0.4.0.
render --set podDisruptionBudget.guard=null
! grep -q "component: guard" manifests || die "a release that reuses the values of 0.4.0 got a guard"
render
contains manifests 'values: [node, guard]' 'app.kubernetes.io/component: guard' 'command: [/chart/node, guard]'
respond '200 safe to stop' '503 not safe to stop: waiting does not help'
./node guard
for cause in 'wait for the replicas' 'would be up and in sync' 'no active controller'; do
  grep -qF "$cause" "$FLOTILLA_ROOT"/server/src/main/java/io/flotilla/server/health/Stop*.java || die "a node no longer reports '$cause'"
  respond '200 safe to stop' "503 not safe to stop: $cause"
  fails "$cause" ./node guard
done
respond '200 safe to stop'
fails '127.0.0.2 does not answer' ./node guard

# resize FROM: runs the rendered hook over a release of that size.
resize() {
  local fixed
  fixed=$(sed -n 's/^  fixed: "\(.*\)"/\1/p' manifests)
  CLAIMS=$(sed -n 's/.*name: CLAIMS, value: "\(.*\)"}/\1/p' manifests) FIXED=$fixed INSTALLED_FIXED=${fixed/20Gi/$1} \
    INSTALLED_REPLICAS=3 ./hook prepare 3
}
render
! grep 'kind: Role' manifests || die "an ordinary upgrade would need the right to create a Role"
fails 'also set persistence.resize=true' resize 20G
render --set persistence.resize=true
fails 'cannot shrink to 20Gi' resize 1Ti
respond '200 "requests":{"storage":"9Gi"}' '403 must support resize'
fails 'must support resize' resize 9Gi
! grep DELETE requests || die "the StatefulSet was deleted although its claims cannot grow"
# The second claim was grown by hand, and the third does not exist.
respond '200 "requests":{"storage":"9Gi"}' 200 '200 "requests":{"storage":"1Ti"}' 404 200 404
resize 9Gi
[ "$(cut -d ' ' -f 1 requests | xargs)" = 'GET PATCH GET GET DELETE GET' ] || die "unexpected requests: $(<requests)"
contains requests 'data-flotilla-1 HTTP/1.0 {"spec":{"resources":{"requests":{"storage":"20Gi"}}}}' '"propagationPolicy":"Orphan"'
say "ok: the chart renders valid configurations, and refuses invalid values"
