# shellcheck shell=bash
# The hook's calls of the Kubernetes API, with the account of templates/resize.yaml.

account=${ACCOUNT_DIR:-/account} namespace=${DOMAIN%%.*}

# kubernetes METHOD PATH [JSON]: sets response. Returns 1 if the object does not exist, and exits on any other failure.
kubernetes() {
  local body=${3:-} host=$KUBERNETES_SERVICE_HOST server=kubernetes.default.svc type=json
  if [ "$1" = PATCH ]; then type=merge-patch+json; fi
  if [[ $host == *:* ]]; then host=[$host]; fi
  # The image has no curl. With HTTP/1.0, the response is not chunked.
  response=$(printf '%s\r\n' "$1 $2 HTTP/1.0" "Host: $server" "Authorization: Bearer $(<"$account/token")" \
    "Content-Type: application/$type" "Content-Length: $((${#body} + 2))" '' "$body" |
    timeout 60 openssl s_client -quiet -verify_quiet -verify_return_error -CAfile "$account/ca.crt" -verify_hostname $server \
      -servername $server -connect "$host:$KUBERNETES_SERVICE_PORT") || true
  case $response in
    HTTP/1.?' 20'*) ;;
    HTTP/1.?' 404'*) return 1 ;;
    *) die "cannot change persistence.size: $1 $2 failed: ${response#*$'\r\n\r\n'}" ;;
  esac
}

# bytes QUANTITY. Kubernetes writes 1.1Gi in thousandths of a byte.
bytes() {
  if [[ $1 == *m ]]; then echo $(((${1%m} + 999) / 1000)); else numfmt --from=auto "${1/k/K}"; fi
}

# grow_claims SIZE: skips the claims that are large enough, so that it can be repeated.
grow_claims() {
  local claim path requested='"requests":\{"storage":"([^"]+)"'
  for claim in $CLAIMS; do
    path=/api/v1/namespaces/$namespace/persistentvolumeclaims/$claim
    kubernetes GET "$path" || continue
    if [[ $response =~ $requested ]] && [ "$(bytes "${BASH_REMATCH[1]}")" -ge "$(bytes "$1")" ]; then continue; fi
    kubernetes PATCH "$path" '{"spec":{"resources":{"requests":{"storage":"'"$1"'"}}}}'
    echo "$claim now requests $1"
  done
}

# Its claim template is immutable. The pods keep running, and the StatefulSet that Helm creates next adopts them.
orphan_pods() {
  local path=/apis/apps/v1/namespaces/$namespace/statefulsets/$NAME
  kubernetes DELETE "$path" '{"kind":"DeleteOptions","apiVersion":"v1","propagationPolicy":"Orphan"}' || return 0
  while kubernetes GET "$path"; do sleep 1; done
}
