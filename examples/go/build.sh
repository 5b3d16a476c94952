#!/usr/bin/env bash
# Generates the Go stubs, and builds the examples into target/go with the libraries of Debian's packages.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

mkdir -p target/go/src
protoc -I proto/src/main/proto --go_out=target/go/src --go-grpc_out=target/go/src proto/src/main/proto/flotilla/v1/*.proto
export GO111MODULE=off GOPATH=$PWD/target/go:/usr/share/gocode
go build -o target/go/ ./examples/go/...
go vet ./examples/go/...
