#!/usr/bin/env bash
# Fails if javac or Error Prone warned about a line that was written after release 0.3.0. Older lines predate this check.
#
# Usage: check-warnings.sh LOG
#
#   LOG   the output of mvn -B -Pchecks; pom.xml lists the warnings that are turned on
set -euo pipefail
# shellcheck source=scripts/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

baseline=4f9dc501

case "${1:-}" in
  -h | --help) usage_of "$0"; exit 0 ;;
esac
[ -r "${1:-}" ] || die "cannot read '${1:-}'; see --help"
git -C "$FLOTILLA_ROOT" cat-file -e "$baseline^{commit}" 2>/dev/null ||
  die "release $baseline is not in the git history here; use a full clone, or run: git fetch --unshallow"

failed=0
while IFS=$'\t' read -r file line message; do
  [[ $file != */target/generated-sources/* ]] || continue
  # Blame follows renamed files and moved lines, and marks those of the baseline with ^. It fails for an untracked file.
  if [[ $(git -C "$FLOTILLA_ROOT" blame -s -w -C -L "$line,$line" "^$baseline" -- "$file" 2>/dev/null) != ^* ]]; then
    say "${file#"$FLOTILLA_ROOT"/}:$line: $message"
    failed=$((failed + 1))
  fi
done < <(sed -nE 's/^.*\[WARNING\] (.*\.java):\[([0-9]+)[-0-9,]*\] */\1\t\2\t/p' "$1" | sort -u)
[ "$failed" = 0 ] || die "warnings in new code: $failed; fix each, or add @SuppressWarnings and say why"
