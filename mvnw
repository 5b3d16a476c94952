#!/bin/sh
# Runs Maven with the given arguments: the installed one, or else a pinned version that it downloads once.
#
# The download needs MVNW_REPOURL, the address of Maven Central or of your mirror of it. It is kept in ~/.m2/wrapper.
set -eu

version=3.9.16
sha512=831a8591fe20c8243b1dbe7d71e3244f31d1665b0804b2e825e38cbbe5ce0cafb8338851f90780735568773e0a6cd07bbec107cda0b896b008b861075358b6f6
if command -v mvn >/dev/null; then exec mvn "$@"; fi

die() {
  echo "mvnw: $*" >&2
  exit 1
}

cache=${MAVEN_USER_HOME:-$HOME/.m2}/wrapper name=apache-maven-$version
if ! [ -x "$cache/$name/bin/mvn" ]; then
  [ -n "${MVNW_REPOURL:-}" ] || die "Maven is not installed; install 3.8.7 or later, or set MVNW_REPOURL to a Maven repository"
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
