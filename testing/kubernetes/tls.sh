# The Secrets and the checks of the run with config/tls-values.yaml.
# shellcheck shell=bash

# apply_secret NAME OPTION...
apply_secret() { kubectl create secret generic "$@" --dry-run=client --output yaml | quietly kubectl apply --filename -; }

password_of() { kubectl get secret flotilla-users --output "jsonpath={.data.$1}" | base64 -d; }

# The key is PKCS#1, as cert-manager's are by default.
issue_certificate() {
  [ -f ca.crt ] || quietly openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=ca -keyout ca.key -out ca.crt
  quietly openssl genrsa -traditional -out tls.key 2048
  quietly openssl req -x509 -CA ca.crt -CAkey ca.key -key tls.key -out tls.crt -subj /OU=flotilla-node/CN=flotilla \
    -addext basicConstraints=CA:FALSE -addext extendedKeyUsage=serverAuth,clientAuth \
    -addext "subjectAltName=DNS:*.$POD_DOMAIN,DNS:$SERVICE,DNS:node"
  apply_secret flotilla-tls --from-file tls.crt --from-file tls.key --from-file ca.crt
}

# The Java clients use the Service, and kcat the listener for outside clients.
configure_tls_clients() {
  local password common=(security.protocol=SASL_SSL sasl.mechanism=SCRAM-SHA-512)
  password=$(password_of admin)
  printf '%s\n' "${common[@]}" ssl.truststore.type=PEM ssl.truststore.location=ca.crt \
    "sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username=admin password=\"$password\";" \
    >client.properties
  printf '%s\n' "${common[@]}" ssl.ca.location=ca.crt sasl.username=admin "sasl.password=$password" \
    bootstrap.servers=node:30092,node:30093,node:30094 >kcat.properties
}

# kcat_as USER PASSWORD OPTION...
kcat_as() { timeout 60 kcat -F <(cat kcat.properties; printf '%s\n' "sasl.username=$1" "sasl.password=$2") "${@:3}"; }

served_serial() { openssl s_client -connect "flotilla-$1.$POD_DOMAIN:9092" </dev/null 2>/dev/null | openssl x509 -noout -serial; }

# Renews the certificate, and replaces the generated users with a Secret that adds one.
change_secrets() {
  local id pods password='a "quoted" \ password' read=(-C -t "$TOPIC" -p 0 -o beginning -c 1 -f 'offset %o')
  pods=$(voter_pods)
  issue_certificate
  apply_secret passwords --from-literal "admin=$(password_of admin)" --from-literal "alice=$password"
  upgrade --set auth.existingSecret=passwords
  fails "authentication error" kcat_as alice wrong -L
  fails "authorization failed" kcat_as alice "$password" "${read[@]}"
  quietly admin acls --add --allow-principal User:alice --operation Read --topic "$TOPIC"
  await 30 "the ACL" prints "offset 0" kcat_as alice "$password" "${read[@]}"
  quietly admin acls --remove --force --allow-principal User:alice --operation Read --topic "$TOPIC"
  for id in 1 2 3; do await 180 "the new certificate" equals "$(openssl x509 -in tls.crt -noout -serial)" served_serial $id; done
  equals "$pods" voter_pods
}

check_tls_values() {
  local scrape=(curl --silent --show-error --fail --max-time 30 --cacert ca.crt "https://$SERVICE:9095/metrics")
  equals '["node:30092","node:30093","node:30094"]' metadata '[.brokers[].name] | sort'
  equals '["zone-a"]' admin_json '[.brokers[].rack] | unique' cluster describe
  fails 401 "${scrape[@]}"
  prints flotilla_remote_ready "${scrape[@]}" --user "prometheus:$(password_of prometheus)"
  await 180 "a checkpoint" kubectl exec flotilla-1 -- flotilla backup verify --config /run/flotilla/server.properties --checkpoint latest
}
