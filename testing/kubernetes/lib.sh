# Shared by the scripts that run on the node of cluster.sh, which sets HOME and LOGS for them.
# shellcheck shell=bash
# shellcheck source=scripts/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../../scripts/lib.sh"

[ "$HOME" = /mnt/target/kubernetes/state ] || die "this runs only on the test cluster's node; use scripts/dev/check-kubernetes.sh"
cd "$HOME" || exit

# shellcheck disable=SC2034  # read by the scripts that source this file
readonly NODE_IP=10.177.0.1 HARNESS=$FLOTILLA_ROOT/testing/kubernetes

# await SECONDS WHAT COMMAND...: repeats the command until it succeeds, or fails with its last output.
await() {
  local deadline=$((SECONDS + $1)) output
  until output=$("${@:3}" 2>&1); do
    [ $SECONDS -lt $deadline ] || die "timed out after $1 s waiting for $2"$'\n'"$output"
    sleep 1
  done
}

# daemon COMMAND...: starts it in the background, with a log of its name.
daemon() { "$@" >>"$LOGS/${1##*/}.log" 2>&1 </dev/null & }

# equals EXPECTED COMMAND...: the command succeeds, and prints exactly that.
equals() {
  local output
  output=$("${@:2}") || die "failed: ${*:2}"
  [ "$output" = "$1" ] || die "${*:2}: expected '$1', but got '$output'"
}

# prints TEXT COMMAND...: the command succeeds, and its output contains the text.
prints() {
  local output
  output=$("${@:2}") || die "failed: ${*:2}"$'\n'"$output"
  [[ $output == *"$1"* ]] || die "${*:2}: expected '$1' in: $output"
}

# fails CAUSE COMMAND...: the command fails, and names the cause.
fails() {
  local output
  ! output=$("${@:2}" 2>&1) || die "expected a failure of: ${*:2}"
  [[ $output == *"$1"* ]] || die "${*:2}: expected '$1' in: $output"
}

# quietly COMMAND...: prints its output only if it fails.
quietly() {
  local output
  output=$("$@" 2>&1) || die "failed: $*"$'\n'"$output"
}
