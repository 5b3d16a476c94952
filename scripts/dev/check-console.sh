#!/usr/bin/env bash
# Lints and type-checks the web console and drives it in Chromium, then runs the files in monitoring/ in Prometheus.
#
# Usage: check-console.sh [--lint]
#
#   --lint   only lint and type-check, which needs no build
#
# Run it after a build. It needs Node.js 26 or later, and installs Chromium, protoc and Prometheus as root on Debian.
# Screenshots are in target/console.
set -euo pipefail
# shellcheck source=scripts/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

lint_only=false
if [ "${1:-}" = --lint ]; then lint_only=true; shift; fi
no_options "$@"
command -v npm >/dev/null || die "npm not found; install Node.js 26 or later"

cd "$FLOTILLA_ROOT"
tests=testing/system-tests/src/test/console
npm ci --silent --prefix "$tests"
"$tests/node_modules/.bin/eslint" --config "$tests/eslint.config.js" --max-warnings 0 server/src/main/resources/console "$tests"/*.js
"$tests/node_modules/.bin/tsc" --project "$tests"
if $lint_only; then exit 0; fi

require_build
command -v chromium >/dev/null || ensure_debian_packages chromium
command -v protoc >/dev/null || ensure_debian_packages protobuf-compiler
command -v prometheus >/dev/null || ensure_debian_packages prometheus
# Each file has its own ports, and often waits for a page to poll, so two run at once.
node --test --test-concurrency=2 --test-reporter=spec "$tests"/*.test.js
