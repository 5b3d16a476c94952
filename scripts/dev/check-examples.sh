#!/usr/bin/env bash
# Sets up the examples with the commands of examples/README.md, then lints and type-checks them, the libraries in sdk/, and the
# test clients in testing/system-tests/src/test/clients. The system tests run them.
#
# Usage: check-examples.sh
#
# Installs Debian packages (as root only), npm packages, and with micromamba grpcurl, ruff, mypy, grpcio, confluent-kafka and
# aiokafka into target/.
# A step whose tools are missing is reported and skipped, or fails if CI is set.
set -euo pipefail
# shellcheck source=scripts/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

no_options "$@"

cd "$FLOTILLA_ROOT"
clients=testing/system-tests/src/test/clients

# readme_command PREFIX: prints the README's command that starts with PREFIX, on one line.
readme_command() {
  sed -z 's/\\\n//g' examples/README.md | grep -E "^$1( |$)" || die "examples/README.md has no '$1' command"
}

run_readme_command() {
  local command
  command=$(readme_command "$1")
  bash -c "$command" || die "failed: $command"
}

# skip STEP REASON
skip() {
  [ -z "${CI:-}" ] || die "cannot check $1: $2"
  say "left out: $1 ($2)"
}

check_python() {
  local install packages
  install=$(readme_command 'sudo apt-get install')
  read -ra packages <<<"${install#*install}"
  packages+=(protobuf-compiler protobuf-compiler-grpc libprotobuf-dev python3-pip python3-setuptools python3-wheel)
  packages+=(python3-gunicorn python3-gevent)
  if (ensure_debian_packages "${packages[@]}"); then
    check_stubs
    lint_python
  else
    skip "the Python examples" "Debian packages are missing"
  fi
}

check_stubs() {
  if [[ $(protoc --version) != *' 3.21.'* ]]; then
    skip "the generated Python stubs" "they need protoc 3.21"
    return
  fi
  sdk/python/generate.sh target/python-stubs
  diff -rq -x __pycache__ {target/python-stubs,sdk/python}/flotilla/v1 || die "the Python stubs are outdated; run sdk/python/generate.sh"
}

# The linters come from conda-forge because Debian 12 has no type stubs for protobuf.
lint_python() {
  local library=(examples/python/*.py sdk/python/{flotilla,tests}/*.py sdk/bench/*.py)
  local sources=("$clients"/*.py) types=target/python-types linters=$PWD/target/python-linters
  local PATH=$linters/bin:$PATH
  if [ ! -x "$linters/bin/mypy" ]; then
    if ! command -v micromamba >/dev/null; then
      skip "Python lint and types" "micromamba is missing"
      return
    fi
    micromamba create -y -p "$linters" -c conda-forge ruff mypy=2 mypy-protobuf=3.5 types-protobuf >/dev/null
  fi
  ruff check --no-cache --line-length 120 --select E,F,W,B "${library[@]}" "${sources[@]}"
  mypy --config-file sdk/python/pyproject.toml --cache-dir target/mypy/sdk "${library[@]}"
  mkdir -p "$types"
  protoc -I proto/src/main/proto --mypy_out="quiet:$types" --mypy_grpc_out="quiet:$types" \
    proto/src/main/proto/flotilla/v1/*.proto
  MYPYPATH=$types:$clients/typings mypy --config-file "$clients/mypy.ini" "${sources[@]}"
}

check_node() {
  local bin=examples/node/node_modules/.bin
  if ! command -v npm >/dev/null || ! node -e 'process.exit(parseInt(process.versions.node) >= 26 ? 0 : 1)'; then
    skip "the Node examples" "they need npm and Node.js 26 or later"
    return
  fi
  run_readme_command 'npm ci'
  "$bin/eslint" --config examples/node/eslint.config.mjs --max-warnings 0 examples/node/*.{js,mjs} "$clients"/*.cjs sdk/bench/*.cjs
  npm run --silent --prefix sdk/node lint
  npm run --silent --prefix examples/node types
  "$bin/tsc" --project examples/node
}

check_go() {
  local install packages
  install=$(readme_command 'sudo apt install')
  read -ra packages <<<"${install#*recommends}"
  if (ensure_debian_packages "${packages[@]}"); then
    run_readme_command examples/go/build.sh
    [ -z "$(gofmt -l examples/go)" ] || die "run: gofmt -w examples/go"
  else
    skip "the Go examples" "Debian packages are missing"
  fi
}

install_grpcurl() {
  if command -v grpcurl >/dev/null || [ -x target/grpcurl/bin/grpcurl ]; then return; fi
  if command -v micromamba >/dev/null; then
    run_readme_command micromamba >/dev/null
  else
    skip "the grpcurl example" "it needs grpcurl or micromamba"
  fi
}

# Debian 12 has no aiokafka. One environment each, so that neither holds back the other's version.
install_kafka_clients() {
  local package
  for package in python-confluent-kafka aiokafka; do
    [ ! -x "target/$package/bin/python" ] || continue
    if command -v micromamba >/dev/null; then
      micromamba create -y -p "$PWD/target/$package" -c conda-forge "$package" >/dev/null
    else
      skip "$package in KafkaProgramsTest" "micromamba is missing"
    fi
  done
}

# Confluent's serializers and kafkajs's registry client. The Python environment also has protoc.
install_registry_clients() {
  if ! command -v micromamba >/dev/null || ! command -v npm >/dev/null; then
    skip SerializerProgramsTest "it needs micromamba and npm"
    return
  fi
  [ -x target/python-schema-registry/bin/protoc ] ||
    micromamba create -y -p "$PWD/target/python-schema-registry" --override-channels -c conda-forge python=3.12 \
      python-confluent-kafka=2.14.0 fastavro=1.12.1 protobuf=7.35.1 libprotobuf jsonschema=4.26.0 httpx=0.28.1 authlib=1.6.9 \
      googleapis-common-protos cachetools attrs orjson >/dev/null
  [ -d target/node-schema-registry/node_modules/kafkajs ] ||
    npm install --prefix target/node-schema-registry --ignore-scripts --no-audit --no-fund --loglevel error \
      @confluentinc/schemaregistry@1.10.1 @kafkajs/confluent-schema-registry@4.1.0 kafkajs@2.2.4
}

# Debian's grpcio and protobuf are the oldest that the library supports, and these the newest.
install_grpcio() {
  [ ! -x target/python-grpcio/bin/gunicorn ] || return 0
  if command -v micromamba >/dev/null; then
    micromamba create -y -p "$PWD/target/python-grpcio" -c conda-forge grpcio protobuf pip setuptools kafka-python \
      gunicorn gevent >/dev/null
  else
    skip "the Python library with the newest grpcio" "micromamba is missing"
  fi
}

check_python
check_node
check_go
install_grpcio
install_kafka_clients
install_registry_clients
install_grpcurl
command -v curl >/dev/null || (ensure_debian_packages curl) || skip "the curl example" "curl is missing"
command -v sqlite3 >/dev/null || (ensure_debian_packages sqlite3) || skip "the bulk writers" "sqlite3 is missing"
command -v jq >/dev/null || (ensure_debian_packages jq) || skip "the curl worker" "jq is missing"
