#!/usr/bin/env bash
# Generates the Go stubs, and builds the examples into target/go with the libraries of Debian's packages.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

rm -rf target/go/src
mkdir -p target/go/src
protoc -I proto/src/main/proto --go_out=target/go/src --go-grpc_out=target/go/src flotilla/v1/{stream,error,kv,log,record}.proto
export GO111MODULE=off GOPATH=$PWD/target/go:/usr/share/gocode
go build -o target/go/ ./examples/go/...
go vet ./examples/go/...
