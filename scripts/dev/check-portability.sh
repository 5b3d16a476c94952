#!/usr/bin/env bash
# Rejects what macOS lacks in the scripts of the quickstart and of a local cluster: bash 4 syntax, /proc, Linux's tools and
# GNU's options. It first checks that each rule rejects its examples.
#
# Usage: check-portability.sh [FILE...]
#
#   FILE...   the scripts to check (default: those of the quickstart and a local cluster, and the files that they source)
#
# A function may use Linux's tools if the comment above it has a line "# Linux only: REASON". Bash 4 syntax has no exception.
# Empty arrays under set -u need no rule, because lib.sh turns that option off in the versions of bash that reject them.
set -euo pipefail
# shellcheck source=scripts/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

case "${1:-}" in
  -h | --help) usage_of "$0"; exit 0 ;;
  -*) die "unknown option '$1'; see --help" ;;
esac

# each_rule FUNCTION: calls FUNCTION KIND NAME PATTERN EXAMPLE... for each rule. PATTERN is an extended regular expression.
# shellcheck disable=SC2016  # the examples are shell code
each_rule() {
  local start='(^|[^-[:alnum:]_.$])' end='([^-[:alnum:]_.=/]|$)' words='( +[^|;&)]*)? +' name='[[:alnum:]_@*]+(\[[^]]*\])?'
  "$1" bash 'builtin or variable' "$start(mapfile|readarray|coproc|compopt)$end|BASHPID|BASHOPTS|SRANDOM|EPOCH(SECONDS|REALTIME)([^:]|$)" \
    'mapfile -t a' 'x | readarray a' 'echo $BASHPID' 'echo "${EPOCHSECONDS}"'
  "$1" bash 'associative array, global or reference' "$start(declare|local|typeset|readonly)( +-[a-zA-Z]+)* +-[a-zA-Z]*[Aglnu]" \
    'declare -A a' 'local -r -n a=b' 'declare -gA a'
  "$1" bash 'case conversion or transformation' "[$][{]!?$name([,^]|@[a-zA-Z][}])" '${a,,}' '${a[1]^}' '${a@Q}'
  "$1" bash 'negative index or length' "[[:alnum:]_]\[ *-[0-9]+ *\]|[$][{]$name:[0-9]*: *-[0-9]" '${a[-1]}' '${a:0:-1}' '${a::-2}'
  "$1" bash operator '&>>|[^|][|]&|;;?&|[{][a-z_]+[}][<>][^ ]|(\[|test) +(! +)?-v ' 'a &>>b' 'a |& b' 'a) b ;;&' 'exec {fd}>a' '[[ -v a ]]'
  "$1" bash 'option of a builtin' \
    "${start}wait +-[nfp]|${start}read$words-[a-z]*([Ni]|t *[0-9]*[.])|shopt.*(globstar|lastpipe|inherit_errexit)|%[(][^)]*[)]T" \
    'wait -n' 'read -r -t 0.5 a' 'read -N 1' 'shopt -s globstar' 'printf "%(%s)T"'
  "$1" bash 'status of read -t' "${start}read$words-[a-z]*t .*(-gt|-ge|>) *12[89]" 'read -r -t 10 a || [ $? -gt 128 ]'
  "$1" bash 'extended pattern' '[=!]= .*[@?+!][(][^)]*[|]' '[[ $a == *@(b|c) ]]'
  "$1" linux 'file system' "$start/(proc|sys)/" 'cat /proc/1/stat' '[ -d "/sys/x" ]'
  "$1" linux tool "$start(setsid|flock|nproc|realpath|sha256sum|md5sum|tac|shuf|stdbuf|getent|ss|stat)$end|${start}timeout +[-0-9\"$]" \
    'setsid a' 'flock 9' 'a=$(nproc)' 'realpath -m a' 'stat -c %s a' 'timeout 300 a' '/usr/bin/flock a'
  "$1" linux 'long option' "$start(head|rm|rmdir|mv|cp|ln|mkdir|mktemp|ls|sed|sort|tail|cut|wc|date|du|xargs)$words--[a-z]" \
    'rm -rf --one-file-system a' 'mv --backup=numbered a b'
  "$1" linux 'GNU option' "$start(readlink$words-[a-z]*[fem]|date$words(-[a-z]*d|[^ ]*%[0-9]*N)|grep$words-[a-zA-Z]*[zP]|sort$words-[a-z]*V)" \
    'readlink -f a' 'date +%s%3N' 'date -u -d x' 'grep -lszx a' 'sort -V'
  "$1" linux 'GNU option' "$start(head +-[nc] *-|sed$words-[a-zA-Z]*[irz]|(mv|cp|ln)$words-[a-z]*[tT]|xargs$words-[a-z]*[rd]|touch$words-d)" \
    'sed -i s/a/b/ c' 'mv -T a b' 'xargs -r rm' 'head -n -1' 'touch -d now a'
  "$1" linux 'GNU find' ' -(f?printf|readable|writable|executable|regextype|xtype)( |$)' 'find . -printf %s' 'find . -readable'
  "$1" linux 'paste without a file' "${start}paste +-s(d([^' ]|'.'))? *([|;)]|$)" 'a | paste -sd,' "\$(a | paste -sd' ')"
  "$1" linux 'GNU sed' "${start}sed( +-[a-zA-Z]+)* +['\"]([^']*(\\\\[xrtsSwWbB+?]|/[a-z][}]|[;{] *[bt] *[a-z]*;)|:[a-z]+;)" \
    "sed 's/\\r//'" "sed -E 's/\\s+//'" "sed '1{/a/d}'" "sed ':a; N'" "sed '/a/ { N; b a; }'"
}

# code KIND FILE: the file, with an empty line for each comment, and for each line of a function that is exempt from KIND.
code() {
  awk -v kind="$1" '
    /^# Linux only: ./ { marked = kind == "linux" }
    /^[ \t]*#/ { print ""; next }
    marked && /^[a-z_]+[(][)] [{]/ { exempt = 1; short = /[}]$/ }
    { marked = 0; sub(/ # .*/, ""); print exempt ? "" : $0 }
    exempt && (short || /^[}]/) { exempt = 0 }' "$2"
}

# check FILE...: prints each violation, and fails if there is one.
check() {
  local files=("$@") file kind index=0 status=0
  for file in "$@"; do
    for kind in bash linux; do code "$kind" "$file" >"$work/$kind.$index"; done
    index=$((index + 1))
  done
  each_rule apply_rule
  return $status
}

apply_rule() {
  local index line
  for index in "${!files[@]}"; do
    while IFS= read -r line; do
      say "${files[index]}:${line%%:*}: $([ "$1" = bash ] && echo 'needs bash 4' || echo 'needs Linux') ($2): ${line#*:}"
      status=1
    done < <(grep -nE -- "$3" "$work/$1.$index")
  done
}

test_rule() {
  local example
  for example in "${@:4}"; do
    grep -qE -- "$3" <<<"$example" || die "the rule '$2' accepts: $example"
  done
}

self_test() {
  local found
  each_rule test_rule
  cat >"$work/example" <<'SCRIPT'
# A comment may name setsid.
# Linux only: an example.
exempt() {
  setsid true
  mapfile lines
}
flock 9
# Linux only: an example.
short() { nproc; }
nproc
SCRIPT
  if found=$(check "$work/example"); then die "a script with violations passes"; fi
  found=$(cut -d: -f2 <<<"${found//"$work"/}" | paste -sd' ' -)
  [ "$found" = '5 7 10' ] || die "expected violations in lines 5 7 10 of the example, but found: $found"
}

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
self_test
if [ $# = 0 ]; then
  cd "$FLOTILLA_ROOT"
  set -- scripts/{flotilla,kafka/kafka-tool} scripts/{lib,build,quickstart,start-cluster,stop-cluster,cluster-status,archive-classes}.sh \
    scripts/lib/{deploy,hosts,node,restore,secrets,systemd}.sh mvnw scripts/{test,dev/lib/maven}.sh
fi
for file in "$@"; do [ -f "$file" ] || die "$file: there is no such file"; done
check "$@" || die "macOS has bash 3.2 and BSD's tools; see --help"
