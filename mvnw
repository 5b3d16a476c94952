#!/bin/sh
# Runs Maven with the given arguments: the installed one if it is 3.10 or later, or else a pinned version that it downloads once.
#
# The download needs MVNW_REPOURL, the address of Maven Central or of your mirror of it. It is kept in ~/.m2/wrapper.
set -eu

version=3.10.3
sha512=7d3df2acfb4fd2a6e0e2bd19509e336484cc7c205e6c26bdba4cf5656a6513ee64d97e8de0350eb484b8e905c9b4b0058b9a14086293fed788599b593a3c16ff
# Outside the checkout, because an older Maven cannot read .mvn/maven.config.
if command -v mvn >/dev/null && ! (cd / && mvn -B -v 2>/dev/null) | grep -q 'Apache Maven 3\.[0-9]\.'; then exec mvn "$@"; fi

die() {
  echo "mvnw: $*" >&2
  exit 1
}

cache=${MAVEN_USER_HOME:-$HOME/.m2}/wrapper name=apache-maven-$version
if ! [ -x "$cache/$name/bin/mvn" ]; then
  [ -n "${MVNW_REPOURL:-}" ] || die "Maven 3.10 or later is not installed; install it, or set MVNW_REPOURL to a Maven repository"
  mkdir -p "$cache"
  work=$(mktemp -d "$cache/download.XXXXXX")
  trap 'rm -rf "$work"' EXIT
  url=${MVNW_REPOURL%/}/org/apache/maven/apache-maven/$version/$name-bin.tar.gz
  curl -fsSL -o "$work/maven.tar.gz" "$url" || die "cannot download Maven $version from MVNW_REPOURL"
  if command -v sha512sum >/dev/null; then sum=$(sha512sum <"$work/maven.tar.gz"); else sum=$(shasum -a 512 <"$work/maven.tar.gz"); fi
  [ "${sum%% *}" = "$sha512" ] || die "the Maven $version from MVNW_REPOURL has the wrong checksum"
  tar -xzf "$work/maven.tar.gz" -C "$work"
  # Another mvnw may have finished first.
  [ -d "$cache/$name" ] || mv "$work/$name" "$cache"
  rm -rf "$work"
fi
exec "$cache/$name/bin/mvn" "$@"
