#!/usr/bin/env bash
# Renews the certificates of a secure cluster's nodes and of its administrator, or replaces its CA. No node restarts. A node's
# certificate keeps its names, and the script checks that each running node serves the new one. If it is interrupted, or a host
# is down, run it again.
#
# Usage: renew-certificates.sh [--replace-ca [--yes]] [--days N] [--timeout SECONDS] [--dir DIR]
#                              [--hosts HOST,... [--user USER] [--identity FILE] [--ssh-option OPTION]...]
#
#   --replace-ca       move the nodes and the client certificates in the secrets folder to a new CA, and stop trusting the old
#                      one. It needs every host. While both CAs are trusted, it asks you to give the clients their new files
#   --yes              do not ask: the clients have their new files, or read them from the secrets folder
#   --days N           validity of the nodes' and the administrator's certificates (default 365)
#   --timeout SECONDS  how long a node may take to serve its new certificate (default 30)
#   --hosts HOST,...   see start-cluster.sh for this, --dir and the ssh options
#
# It needs openssl on this machine, and the cluster's secrets folder with ca.key (docs/operate/security.md).
set -euo pipefail
self=${BASH_SOURCE[0]}
while [ -L "$self" ]; do to=$(readlink "$self"); [[ $to == /* ]] || to=$(dirname "$self")/$to; self=$to; done
# shellcheck source=scripts/lib.sh
. "$(dirname "$self")/lib.sh"
# shellcheck source=scripts/lib/hosts.sh
. "$FLOTILLA_SCRIPTS/lib/hosts.sh"
# shellcheck source=scripts/lib/secrets.sh
. "$FLOTILLA_SCRIPTS/lib/secrets.sh"

replace_ca=false ask=true days=365 timeout=30
while [ $# -gt 0 ]; do
  case "$1" in
    --replace-ca) replace_ca=true; shift ;;
    --yes) ask=false; shift ;;
    --days) days=${2:?--days needs a number}; shift 2 ;;
    --timeout) timeout=${2:?--timeout needs seconds}; shift 2 ;;
    -h | --help) usage_of "$0"; exit 0 ;;
    *) cluster_option "$1" "${2:-}"; shift 2 ;;
  esac
done
[[ $days =~ ^[1-9][0-9]{0,4}$ ]] || die "--days $days: must be 1 to 99999"
[[ $timeout =~ ^[1-9][0-9]{0,5}$ ]] || die "--timeout $timeout: must be 1 to 999999 seconds"
$ask || $replace_ca || die "--yes needs --replace-ca"
command -v openssl >/dev/null || die "openssl not found; install it (Debian: apt-get install openssl)"
require_java
require_build
open_hosts
inspect_hosts
if [ ${#node_at[@]} = 0 ]; then
  [ ${#unreachable[@]} = 0 ] || die "nothing was changed: cannot reach ${unreachable[*]}"
  die "there is no cluster in $cluster_dir$(if $remote; then echo " on ${hosts[*]}"; fi); see --dir"
fi
open_secrets
$secure || die "the cluster in $cluster_dir has no TLS; see \"Securing a running cluster\" in docs/operate/security.md"
require_secrets
plan renew

exec 8<"$secrets/client.properties"
flock -w 5 8 || die "nothing was changed: another renew-certificates.sh is using $secrets"
umask 077
# While the CA is being replaced, $replacing has the folders old and new, each with a CA, and from the moment when all nodes
# trust both, the file trusted.
replacing=$secrets/replacing-ca staging=$secrets/.renewing
rm -rf "$staging"
mkdir "$staging"
trap 'rm -rf "$staging"; close_hosts' EXIT

# put FILE: replaces it atomically with the standard input.
put() { cat >"$staging/put" && sync "$staging/put" && mv -T "$staging/put" "$1" && sync "${1%/*}"; }

# issue CA_DIR NAME OPTION...: replaces NAME.pem in the secrets folder, and leaves NAME.properties as it is.
issue() {
  local folder=$staging/$2
  mkdir -p "$folder" && ln -sf "$1/ca.pem" "$1/ca.key" "$folder" &&
    "$FLOTILLA_SCRIPTS/make-certificate.sh" --secrets "$folder" "${@:3}" >/dev/null &&
    sync "$folder/$2.pem" && mv -T "$folder/$2.pem" "$secrets/$2.pem"
}

fingerprint() { openssl x509 -noout -fingerprint -sha256 2>/dev/null; }
end_of() { openssl x509 -noout -enddate -in "$1" | cut -d = -f 2; }
issued_by() { openssl verify -no_check_time -no-CApath -CAfile "$1" "$2" >/dev/null 2>&1; }

# without CA_FILE: the certificates on the standard input, except that one.
without() {
  awk 'NR == FNR { if (!/^-----/) unwanted = unwanted $0; next }
    { sub(/\r$/, ""); block = block $0 "\n" }
    /^-----BEGIN/ { body = ""; next }
    /^-----END/ { if (body != unwanted) printf "%s", block; block = ""; next }
    { body = body $0 }' "$1" -
}

# Filters for a trust store. They keep the CAs that the operator has added.
keep_trust() { cat; }
trust_both() { cat "$1/ca.pem"; without "$1/ca.pem" | without "$2/ca.pem"; cat "$2/ca.pem"; }
trust_only() { cat "$1/ca.pem"; without "$1/ca.pem" | without "$2/ca.pem"; }

# fetch_stores HOST: copies the certificates of its nodes, without their keys, to $work/ID.node.pem and $work/ID.ca.pem.
fetch_stores() {
  local id file
  for id in $(found_on "$1"); do
    for file in node.pem ca.pem; do on_host "$1" certificates "$id" "$file" >"$work/$id.$file" || return; done
  done
}

# names_of ID: those of its installed certificate and of the one in the secrets folder, and its advertised hosts.
names_of() {
  local file
  {
    printf '%s\n' "${node_internal[$1]%:*}" "${node_client[$1]%:*}" | tr -d '[]'
    for file in "$work/$1.node.pem" "$secrets/node-$1.pem"; do
      [ -s "$file" ] || continue
      openssl x509 -noout -ext subjectAltName -in "$file" | tr , '\n' | sed -nE 's/^ *(DNS|IP Address)://p'
    done
  } | sed 's/^localhost$/127.0.0.1/' | awk '$0 != "" && $0 != "-" && $0 != "0.0.0.0" && !seen[$0]++'
}

# serves ID: whether a port of the node presents the certificate in the secrets folder. A firewall may close some of them.
serves() {
  local endpoint wanted
  wanted=$(fingerprint <"$secrets/node-$1.pem") || return
  for endpoint in "${node_client[$1]}" "${node_http_at[$1]}" "${node_internal[$1]}"; do
    [ "$endpoint" != - ] || continue
    [ "$(timeout 5 openssl s_client -connect "$endpoint" </dev/null 2>/dev/null | fingerprint)" != "$wanted" ] || return 0
  done
  return 1
}

# install_stores HOST: gives its nodes a new certificate from $signer, and the trust store that the filter $trust leaves.
# The trust store is written first, and a node loads both files together, the key store first. So a node that serves
# the new certificate has the new trust store too, which is why every step issues one.
install_stores() {
  local id name options node_pem ca_pem deadline
  for id in $(found_on "$1"); do
    options=()
    while read -r name; do options+=(--alias "$name"); done < <(names_of "$id")
    issue "$signer" "node-$id" --node "$id" --days "$days" --host "${options[@]:1}" || return
    [ -s "$work/$id.ca.pem" ] || cp "$secrets/ca.pem" "$work/$id.ca.pem" || return
    node_pem=$(<"$secrets/node-$id.pem") && ca_pem=$("${trust[@]}" <"$work/$id.ca.pem") && on_host "$1" keys "$id" || return
  done
  deadline=$((SECONDS + timeout))
  for id in $(found_on "$1"); do
    [ "${node_state[$id]}" = running ] || continue
    until serves "$id"; do
      if [ "$SECONDS" -gt "$deadline" ]; then
        say "node $id does not serve its new certificate after $timeout s. Check that this machine reaches its ports," \
          "and look for \"Keeping the earlier TLS certificates\" in ${node_home[$id]}/server.log" >&2
        return 1
      fi
      sleep 0.3
    done
  done
}

# roll CA_DIR FILTER...: install_stores on all reachable hosts.
roll() {
  signer=$1 trust=("${@:2}")
  each_host install_stores "${reachable[@]}" || die "not every node has its new files; fix the errors above, and run this again"
}

# missing_nodes ID...: those of the given nodes, the voters and the nodes with a certificate that are on none of the hosts.
missing_nodes() {
  local id file ids=("$@" "${!voter_at[@]}")
  for file in "$secrets"/node-*.pem; do
    if [[ $file =~ /node-([0-9]{1,9})[.]pem$ ]]; then ids+=("${BASH_REMATCH[1]}"); fi
  done
  for id in "${ids[@]}"; do
    if [ -z "${node_at[$id]:-}${forgotten[$id]:-}" ]; then say "$id"; fi
  done | sort -un | paste -sd' ' -
}

# require_all_nodes OUTCOME ID...
require_all_nodes() {
  local missing
  [ ${#unreachable[@]} = 0 ] || die "$1: cannot reach ${unreachable[*]}; run this again when every host is back"
  missing=$(missing_nodes "${@:2}")
  [ -z "$missing" ] || die "$1: found no directory of node $missing; list all hosts of the cluster. If a node has left it, run:" \
    "$bin_dir/stop-cluster.sh$(again) --node ID --forget"
}

# other_clients CA_FILE: the names of the unexpired client certificates that it has issued, except the administrator's.
other_clients() {
  local file name
  for file in "$secrets"/*.pem; do
    name=$(basename "$file" .pem)
    if [ "$name" != admin ] && issued_by "$1" "$file" && openssl x509 -noout -checkend 0 -in "$file" >/dev/null &&
      [ "$(openssl x509 -noout -subject -nameopt RFC2253 -in "$file")" = "subject=CN=$name" ]; then
      say "$name"
    fi
  done
}

report_nodes() {
  local id state
  for id in $(found_ids); do
    state=serves
    [ "${node_state[$id]}" = running ] || state='is stopped, and will start with'
    say "$(at "${node_at[$id]}")node $id $state its new certificate, valid until $(end_of "$secrets/node-$id.pem")"
  done
  say "the administrator's new certificate is $secrets/admin.pem"
}

renew() {
  local name
  issue "$secrets" admin --client admin --days "$days"
  roll "$secrets" keep_trust
  report_nodes
  for name in $(other_clients "$secrets/ca.pem"); do
    say "not renewed: the client certificate $name.pem, valid until $(end_of "$secrets/$name.pem"); see make-certificate.sh --client"
  done
  openssl x509 -noout -checkend $((days * 86400)) -in "$secrets/ca.pem" >/dev/null ||
    say "warning: the CA expires before these certificates, on $(end_of "$secrets/ca.pem"); replace it with --replace-ca" >&2
  require_all_nodes "not every node was renewed"
}

begin_replacement() {
  local running brokers=()
  running=$(running_endpoints -)
  if [ -n "$running" ]; then
    registered_brokers "$running" >"$work/registered" ||
      die "nothing was changed: cannot list the cluster's brokers; if certificates have expired, first run this without --replace-ca"
    mapfile -t brokers < <(cut -d ' ' -f 1 "$work/registered")
  fi
  require_all_nodes "nothing was changed" "${brokers[@]}"
  mkdir -p "$staging/cas/old"
  cp "$secrets/ca.key" "$staging/cas/old"
  openssl x509 -in "$secrets/ca.pem" -out "$staging/cas/old/ca.pem"
  "$FLOTILLA_SCRIPTS/make-certificate.sh" --secrets "$staging/cas/new" --new-ca --client admin >/dev/null
  rm "$staging/cas/new"/admin.*
  sync "$staging"/cas/*/* "$staging"/cas/* "$staging/cas"
  mv -T "$staging/cas" "$replacing"
  sync "$secrets"
}

# edit_ca FILTER...: applies it to the ca.pem of the secrets folder.
edit_ca() { "$@" <"$secrets/ca.pem" >"$work/ca.pem" && put "$secrets/ca.pem" <"$work/ca.pem"; }

# move_clients: from now on the new CA signs. A client's certificate keeps its end date, rounded up to whole days from now.
move_clients() {
  local name
  edit_ca trust_both "$new" "$old"
  put "$secrets/ca.key" <"$new/ca.key"
  issued_by "$new/ca.pem" "$secrets/admin.pem" || issue "$new" admin --client admin --days "$days"
  for name in $(other_clients "$old/ca.pem"); do
    issue "$new" "$name" --client "$name" --days $((($(date -d "$(end_of "$secrets/$name.pem")" +%s) - $(date +%s)) / 86400 + 1))
  done
}

wait_for_clients() {
  local name answer=''
  say "Before the old CA is removed, every client needs the new ca.pem, and its new certificate if it has one:"
  for name in ca admin $(other_clients "$new/ca.pem"); do say "  $secrets/$name.pem"; done
  if [ -t 0 ]; then read -r -p "Do all clients have their files? [y/N] " answer || true; fi
  [[ $answer =~ ^[yY] ]] || die "the old CA is still trusted; once the clients have their files, run:
  $bin_dir/renew-certificates.sh$(again) --replace-ca --days $days --yes"
}

replace() {
  local old=$replacing/old new=$replacing/new
  if [ -d "$replacing" ]; then require_all_nodes "the old CA is still trusted"; else begin_replacement; fi
  if ! [ -e "$replacing/trusted" ]; then
    edit_ca trust_both "$old" "$new"
    roll "$old" trust_both "$old" "$new"
    put "$replacing/trusted" </dev/null
  fi
  move_clients
  say "all nodes trust the new CA"
  if $ask; then
    wait_for_clients
    # Nodes may have been started or added meanwhile.
    inspect_hosts
    require_all_nodes "the old CA is still trusted"
    each_host fetch_stores "${reachable[@]}" || die "the old CA is still trusted: cannot read the nodes' certificates"
  fi
  roll "$new" trust_both "$new" "$old"
  say "all nodes have a certificate of the new CA"
  roll "$new" trust_only "$new" "$old"
  edit_ca trust_only "$new" "$old"
  report_nodes
  say "replaced the CA. The nodes accept no new connection with a certificate of the old one"
  mv -T "$replacing" "$staging/replaced"
}

if [ -d "$replacing" ]; then
  $replace_ca || die "nothing was changed: the CA is being replaced; to finish that, add --replace-ca"
  cat "$replacing"/{old,new}/ca.pem >"$work/issuers"
else
  for file in ca.key ca.pem; do [ -f "$secrets/$file" ] || die "nothing was changed: $secrets/$file is missing; restore it"; done
  openssl x509 -in "$secrets/ca.pem" -out "$work/issuers"
fi
each_host fetch_stores "${reachable[@]}" || die "nothing was changed: cannot read the nodes' certificates"
for id in $(found_ids); do
  if [ -s "$work/$id.node.pem" ] && ! issued_by "$work/issuers" "$work/$id.node.pem"; then
    die "nothing was changed: the certificate of node $id is not from the CA in $secrets; restore the cluster's current" \
      "secrets folder, or renew the certificate with the CA that issued it"
  fi
done
if $replace_ca; then replace; else renew; fi
