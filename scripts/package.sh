#!/usr/bin/env bash
# Builds the packages of this checkout into dist/, without running tests.
#
# Usage: package.sh
#
#   dist/flotilla-VERSION.tar.gz    the flotilla command, the cluster scripts, .proto files and docs
#   dist/flotilla_VERSION_all.deb   the same for Debian and Ubuntu, with a systemd unit
#   dist/flotilla-VERSION.tgz       the Helm chart
#   dist/maven/                     a Maven repository with the client, the stubs and the test kit
#   dist/sdk/                       the Python wheel and the npm tarball; see sdk/package.sh
#   dist/SHA256SUMS
#
# Replaces an earlier dist/. Maven's output is in run/package.log.
set -euo pipefail
# shellcheck source=scripts/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

no_options "$@"
ensure_tools
cd "$FLOTILLA_ROOT"
rm -rf dist distribution/target
mkdir -p dist run
say "building the packages, which takes a few minutes"
if ! ./mvnw -B -ntp -T 1C -Pdist -Dmaven.test.skip=true -Dmaven.install.skip=true -pl distribution,test-kit -am deploy >run/package.log 2>&1; then
  grep -m 30 -F '[ERROR]' run/package.log || tail -n 30 run/package.log
  die "the build failed; Maven's output is in run/package.log"
fi
cp distribution/target/*.tar.gz distribution/target/*.deb dist
# A packaged chart is a plain archive, so the build does not need Helm.
version=$(sed -n 's/^version: //p' distribution/helm/flotilla/Chart.yaml)
tar -czf "dist/flotilla-$version.tgz" -C distribution/helm --owner=0 --group=0 --exclude=flotilla/ci flotilla
sdk/package.sh dist/sdk
(cd dist && shopt -s nullglob && sha256sum -- *.tar.gz *.deb *.tgz sdk/* >SHA256SUMS)
du -sh dist/*
