#!/usr/bin/env bash
# Builds the Flotilla container image without using an image registry.
#
# Usage: build-image.sh [--tag IMAGE] [--base IMAGE] [--base-only] [--fresh-base] [--cds | --no-cds]
#        build-image.sh --context DIR
#
#   --tag IMAGE    image tag (default flotilla:latest)
#   --base IMAGE   use this base image instead of building one; it needs bash, useradd and Java 25 or later
#   --base-only    build only the base image
#   --fresh-base   rebuild the base image even if it exists
#   --cds          add the class archive, an AOT cache (140 MB), so that containers start faster; this is the default
#   --no-cds       leave the archive out, for a smaller image and a faster build
#   --context DIR  only copy the files of the image into the new directory DIR, for the Dockerfile in the root
#
# The base image is a minimal Debian 13 with a Java runtime, built by debootstrap from this machine's apt mirror. Building it
# requires root and takes a minute or two. The container engine caches it as flotilla-base.
set -euo pipefail
# shellcheck source=scripts/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

tag=flotilla:latest base='' base_only=false fresh_base=false cds=true context=''
while [ $# -gt 0 ]; do
  case "$1" in
    --tag) tag=${2:?--tag needs a name}; shift 2 ;;
    --base) base=${2:?--base needs an image}; shift 2 ;;
    --base-only) base_only=true; shift ;;
    --fresh-base) fresh_base=true; shift ;;
    --cds) cds=true; shift ;;
    --no-cds) cds=false; shift ;;
    --context) context=${2:?--context needs a directory}; shift 2 ;;
    -h | --help) usage_of "$0"; exit 0 ;;
    *) die "unknown option '$1'; see --help" ;;
  esac
done

folder=$(mktemp -d)
trap 'rm -rf --one-file-system "$folder"' EXIT

has_image() { docker image inspect "$1" >/dev/null 2>&1; }
megabytes() { docker image inspect --format '{{.Size}}' "$1" | awk '{ printf "%.0f MB", $1 / 1e6 }'; }

# make_base IMAGE
make_base() {
  local root=$folder/root started mirror
  local otherwise="or specify an image with Java $JAVA_MAJOR_MIN: build-image.sh --base IMAGE"
  grep -qsx ID=debian /etc/os-release || die "building a base image requires Debian; specify an existing one: build-image.sh --base IMAGE"
  [ "$(id -u)" = 0 ] || die "building a base image requires root; run as root $otherwise"
  ensure_debian_packages debootstrap debian-archive-keyring
  mirror=$(debian_mirror)
  [ -n "$mirror" ] || die "apt has no source for this machine's Debian; add one $otherwise"
  started=$(now_ms)
  say "base: Debian $BASE_RELEASE with a Java runtime, by debootstrap"
  if ! DPKG_FORCE=unsafe-io debootstrap --variant=minbase --include="$JRE_PACKAGE" "$BASE_RELEASE" "$root" "$mirror" >"$folder/log" 2>&1; then
    tail -n 20 "$folder/log" >&2
    die "debootstrap failed; fix the error above $otherwise"
  fi
  # Remove files that a node does not need, but keep the licences.
  find "$root"/usr/share/doc -type f -not -name copyright -delete
  rm -rf "$root"/var/cache/apt/* "$root"/var/lib/apt/lists/* "$root"/usr/share/man/* "$root"/usr/share/locale/* \
    "$root"/var/log/* "$root"/usr/lib/jvm/*/lib/server/classes*_coh.jsa
  say "base: Debian $(du -sm --exclude="$root/usr/lib/jvm" "$root" | cut -f1) MB, Java runtime $(du -sm "$root/usr/lib/jvm" | cut -f1) MB"
  tar -C "$root" --one-file-system -c . | docker import --change 'ENV LANG=C.UTF-8' - "$1" >/dev/null
  say "base: $1 built in $(seconds_since "$started") s"
}

# make_context DIR: the folders that the Dockerfiles copy.
make_context() {
  local jar tool
  mkdir -p "$1/libraries" "$1/jars" "$1/scripts"
  for jar in "$FLOTILLA_LIB"/*.jar; do
    case $(basename "$jar") in
      flotilla-*) cp -L "$jar" "$1/jars" ;;
      *) cp -Lp "$jar" "$1/libraries" ;;
    esac
  done
  cp "$FLOTILLA_SCRIPTS"/{flotilla,lib.sh,archive-classes.sh} "$FLOTILLA_ROOT"/docker/{entrypoint.sh,nc} "$1/scripts"
  cp -RP "$FLOTILLA_SCRIPTS/kafka" "$FLOTILLA_ROOT/docker/Dockerfile" "$1"
  # Confluent's image has the tools without the suffix.
  for tool in "$1"/kafka/*.sh; do ln -s kafka-tool "${tool%.sh}"; done
  chmod -R a+rX "$1"
}

if [ -n "$context" ]; then
  require_build
  [ ! -e "$context" ] || die "--context $context exists; name a new directory"
  make_context "$context"
  exit 0
fi

ensure_engine
if [ -z "$base" ]; then
  # The lock keeps concurrent runs from building the same base image twice.
  exec 9>"${TMPDIR:-/tmp}/flotilla-base.lock"
  flock 9
  base=$BASE_IMAGE
  if $fresh_base || ! has_image "$base"; then make_base "$base"; fi
  exec 9>&-
else
  major=$(docker run --rm --network none --entrypoint java "$base" -version 2>&1 | sed -n 's/.* version "\([0-9]*\).*/\1/p') || true
  [ "${major:-0}" -ge "$JAVA_MAJOR_MIN" ] || die "--base $base: its Java is ${major:-missing}; use an image with Java $JAVA_MAJOR_MIN or later"
fi
$base_only && exit 0

require_build
started=$(now_ms)
make_context "$folder/context"
before=$(docker image inspect --format '{{.Id}}' "$tag" 2>/dev/null || true)
# Without the buildx plugin only the classic builder is there.
if docker buildx version >/dev/null 2>&1; then builder=1; else builder=0; fi
if ! DOCKER_BUILDKIT=$builder docker build --network none --build-arg "BASE=$base" --build-arg "CDS=$cds" \
  --tag "$tag" "$folder/context" >"$folder/log" 2>&1; then
  tail -n 20 "$folder/log" >&2
  die "docker build failed"
fi
if [ -n "$before" ] && [ "$before" != "$(docker image inspect --format '{{.Id}}' "$tag")" ]; then
  # The engine keeps the previous image if it has another tag or is in use.
  docker rmi "$before" >/dev/null 2>&1 || true
fi
say "image: $tag, $(megabytes "$tag") on a base of $(megabytes "$base"), in $(seconds_since "$started") s"
