#!/usr/bin/env bash
# Issues a TLS certificate (EC P-256) for a client or a node, and prints the path of the PEM file with its key and
# certificate. An existing file is replaced, which rotates the certificate; the old one stays valid until it expires.
#
# Usage: make-certificate.sh --secrets DIR (--client NAME | --node ID --host HOST [--alias HOST]...) [--days N] [--new-ca]
#
#   --secrets DIR  directory of the certificate authority (ca.key, ca.pem), which is created if there is none. For a cluster,
#                  the folder that start-cluster.sh prints as "secrets"
#   --client NAME  write DIR/NAME.pem for the principal User:CN=NAME, and DIR/NAME.properties for --command-config
#   --node ID      write DIR/node-ID.pem; to use it, copy it to node.pem in the node's directory
#   --host HOST    the name or IP address at which clients and other nodes reach the node
#   --alias HOST   a further name or IP address of the node, such as that of a load balancer
#   --days N       validity in days (default 365); a negative number gives an expired certificate
#   --new-ca       create a CA, and fail if DIR has one. A local cluster's default folder needs it if a cluster of --hosts has a
#                  CA on this machine
#
# To renew all certificates of a cluster, or to replace its CA, see renew-certificates.sh.
set -euo pipefail
self=${BASH_SOURCE[0]}
while [ -L "$self" ]; do to=$(readlink "$self"); [[ $to == /* ]] || to=$(dirname "$self")/$to; self=$to; done
# shellcheck source=scripts/lib.sh
. "$(dirname "$self")/lib.sh"

# subject_name OPTION HOST
subject_name() {
  if [ "$2" = 127.0.0.1 ] || [ "$2" = localhost ]; then
    printf IP:127.0.0.1,DNS:localhost
  elif [[ $2 =~ ^([0-9]+(\.[0-9]+){3}|[0-9A-Fa-f:]*:[0-9A-Fa-f:.]*)$ ]]; then
    printf IP:%s "$2"
  elif [[ $2 =~ ^[A-Za-z0-9]([A-Za-z0-9._-]*[A-Za-z0-9])?$ ]]; then
    printf DNS:%s "$2"
  else
    die "$1 $2: must be a host name or an IP address"
  fi
}

secrets='' client='' node='' host='' aliases=() days=365 new_ca=false
while [ $# -gt 0 ]; do
  case "$1" in
    --secrets) secrets=${2:?--secrets needs a directory}; shift 2 ;;
    --client) client=${2:?--client needs a name}; shift 2 ;;
    --node) node=${2:?--node needs a number}; shift 2 ;;
    --host) host=${2:?--host needs a name or an address}; shift 2 ;;
    --alias) aliases+=("${2:?--alias needs a name or an address}"); shift 2 ;;
    --days) days=${2:?--days needs a number}; shift 2 ;;
    --new-ca) new_ca=true; shift ;;
    -h | --help) usage_of "$0"; exit 0 ;;
    *) die "unknown option '$1'; see --help" ;;
  esac
done
[ -n "$secrets" ] || die "--secrets DIR is required; see --help"
[[ $days =~ ^-?[1-9][0-9]{0,4}$ ]] || die "--days $days: must be a number of days, other than 0 and of at most 5 digits"
if [ -n "$client" ] && [ -z "$node$host${aliases[*]}" ]; then
  [[ $client =~ ^[A-Za-z0-9][A-Za-z0-9._@-]{0,63}$ ]] ||
    die "--client $client: must be at most 64 letters, digits and . _ @ -, and begin with a letter or digit"
  [[ ! ${client,,} =~ ^(ca|client|node-[0-9]+)$ ]] || die "--client $client: reserved for the cluster's files; choose another name"
  name=$client subject=/CN=$client extensions=extendedKeyUsage=clientAuth
elif [ -z "$client" ] && [ -n "$node" ] && [ -n "$host" ]; then
  [[ $node =~ ^(0|[1-9][0-9]{0,9})$ ]] || die "--node $node: must be a node id"
  names=$(subject_name --host "$host")
  for alias in "${aliases[@]}"; do names+=,$(subject_name --alias "$alias"); done
  name=node-$node subject=/OU=flotilla-node/CN=node-$node
  extensions=extendedKeyUsage=serverAuth,clientAuth$'\n'subjectAltName=$names
else
  die "specify either --client NAME, or --node ID and --host HOST; see --help"
fi
command -v openssl >/dev/null || die "openssl not found; install it (Debian: apt-get install openssl)"

secrets=$(realpath -m -- "$secrets")
# The manual's examples name this folder, but a cluster of --hosts keeps its CA elsewhere.
if ! $new_ca && [[ $secrets == */cluster/secrets ]] && ! [ -e "$secrets/ca.pem" ] && ! [ -e "$secrets/ca.key" ]; then
  others=''
  for file in "$run_dir"/secrets/*/ca.pem; do
    if [ -f "$file" ]; then others+=$'\n'"  --secrets ${file%/*}"; fi
  done
  [ -z "$others" ] || die "$secrets has no CA, and no running cluster would trust a new one. To create one anyway, add --new-ca." \
    "For a cluster of --hosts, use its folder:$others"
fi
mkdir -p "$(dirname "$secrets")"
umask 077
mkdir -p "$secrets"
# Concurrent runs must not each create a CA.
exec 9<"$secrets"
flock 9
if $new_ca && { [ -e "$secrets/ca.pem" ] || [ -e "$secrets/ca.key" ]; }; then
  die "--new-ca: $secrets already has a CA. To sign with it, omit the option; for another CA, choose another folder." \
    "To replace the CA of a cluster, run: $bin_dir/renew-certificates.sh --replace-ca"
fi
work=$(mktemp -d "$secrets/.new.XXXXXX")
trap 'rm -rf "$work"' EXIT
cd "$work"

run_openssl() { openssl "$@" 2>errors || die "openssl $1 failed: $(<errors)"; }

# issue NAME SUBJECT DAYS EXTENSIONS SIGNER_OPTION...: writes NAME.key and NAME.crt. Validity begins a day early, so that a
# host whose clock is behind accepts it; before OpenSSL 3.4, only "openssl ca" can set that date.
issue() {
  : >index
  printf '%s\n' '[ca]' default_ca=own '[own]' database=index serial=serial new_certs_dir=. default_md=sha256 policy=policy \
    x509_extensions=extensions '[policy]' organizationalUnitName=optional commonName=supplied \
    '[req]' distinguished_name=policy '[extensions]' subjectKeyIdentifier=hash authorityKeyIdentifier=keyid "$4" >config
  run_openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out "$1.key"
  run_openssl req -new -config config -key "$1.key" -subj "$2" -out request
  run_openssl ca -batch -notext -rand_serial -config config -in request -out "$1.crt" "${@:5}" \
    -startdate "$(date -u -d "$(($3 < 0 ? $3 - 1 : -1)) days" +%Y%m%d%H%M%SZ)" -enddate "$(date -u -d "$3 days" +%Y%m%d%H%M%SZ)"
}

if ! [ -e ../ca.pem ] && ! [ -e ../ca.key ]; then
  chmod 700 "$secrets"
  issue ca "/CN=Flotilla CA $(openssl rand -hex 4)" 3653 \
    $'basicConstraints=critical,CA:TRUE,pathlen:0\nkeyUsage=critical,keyCertSign,cRLSign' -selfsign -keyfile ca.key
  mv ca.key ../ca.key
  mv ca.crt ../ca.pem
  $new_ca || say "warning: created a new CA in $secrets; a running cluster does not trust it, so to renew a certificate, check --secrets" >&2
fi
for file in ca.key ca.pem; do
  [ -f "../$file" ] || die "$secrets/$file is missing; restore it, because a new CA would not be trusted by the cluster"
done

issue leaf "$subject" "$days" $'basicConstraints=critical,CA:FALSE\nkeyUsage=critical,digitalSignature\n'"$extensions" \
  -cert ../ca.pem -keyfile ../ca.key
cat leaf.key leaf.crt >leaf.pem
mv -T leaf.pem "../$name.pem"
if [ -n "$client" ]; then
  escaped=${secrets//\\/\\\\}
  printf '%s\n' security.protocol=SSL ssl.truststore.type=PEM "ssl.truststore.location=$escaped/ca.pem" \
    ssl.keystore.type=PEM "ssl.keystore.location=$escaped/$name.pem" >properties
  mv -T properties "../$name.properties"
fi
say "$secrets/$name.pem"
