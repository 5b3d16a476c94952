#!/usr/bin/env bash
# Builds the Python wheel and the npm tarball.
#
# Usage: package.sh DIRECTORY
#
# The wheel needs python3 with pip, setuptools 66 and wheel, and the tarball needs npm. One whose tools are missing is
# reported and left out, or fails if CI is set.
set -euo pipefail
# shellcheck source=scripts/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../scripts/lib.sh"

case "${1:-}" in
  -h | --help) usage_of "$0"; exit 0 ;;
  '' | -*) die "give the directory for the packages; see --help" ;;
esac
mkdir -p "$1"
output=$(cd "$1" && pwd) work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

left_out() {
  [ -z "${CI:-}" ] || die "cannot build $1"
  say "left out: $1"
}

build_wheel() {
  local python probe='import setuptools, pip; major = int(setuptools.__version__.split(".")[0])
assert major > 70 or major >= 66 and __import__("wheel")'
  for python in python3 /usr/bin/python3; do
    if "$python" -c "$probe" 2>/dev/null; then
      "$python" -m pip wheel --quiet --no-index --no-deps --no-build-isolation --wheel-dir "$output" "$work/sdk/python"
      return
    fi
  done
  left_out "the Python wheel, which needs python3 with pip, setuptools 66 and wheel"
}

build_tarball() {
  if command -v npm >/dev/null; then
    (cd "$work/sdk/node" && npm ci --loglevel=error && npm run --silent build && npm pack --silent --pack-destination "$output")
  else
    left_out "the npm tarball, which needs npm"
  fi
}

# A copy, so that nothing of an earlier build is packaged.
tar -cf - -C "$FLOTILLA_ROOT" --exclude=node_modules --exclude=build --exclude='*.egg-info' sdk proto/src | tar -xf - -C "$work"
cp "$FLOTILLA_ROOT/LICENSE" "$work/sdk/python"
cp "$FLOTILLA_ROOT/LICENSE" "$work/sdk/node"
build_wheel
build_tarball
