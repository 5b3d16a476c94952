#!/usr/bin/env bash
# Generates flotilla/v1 again. The stubs are checked in, so that pip needs no protoc.
# Use protoc 3.21, as in Debian 12: the code of a later one would not load with protobuf 4.21.
#
# Usage: generate.sh [OUTPUT-DIRECTORY]
set -euo pipefail
here=$(dirname "${BASH_SOURCE[0]}")
output=${1:-$here} protos=$here/../../proto/src/main/proto

rm -rf "$output/flotilla/v1"
mkdir -p "$output/flotilla/v1"
touch "$output/flotilla/v1/__init__.py"
protoc -I "$protos" --python_out="$output" --pyi_out="$output" "$protos"/flotilla/v1/*.proto
for file in "$protos"/flotilla/v1/*.proto; do
  if grep -q '^service ' "$file"; then
    protoc -I "$protos" --grpc_out="$output" --plugin=protoc-gen-grpc="$(command -v grpc_python_plugin)" "$file"
  fi
done
