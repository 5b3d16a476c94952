#!/usr/bin/env bash
# Builds the packages from a clone of the last commit, and uses them as the docs say: the tar.gz as a user without
# privileges, the Maven repository from a plain project and from Spring Boot, and the .deb and --systemd in a container
# that boots systemd.
#
# Usage: check-packages.sh [--dist DIR] [CHECK]...
#
#   --dist DIR  check these packages instead of building them
#   CHECK       tar, spring, deb or chart (default: all)
#
# It needs root on Debian and a container engine, and takes about nine minutes.
set -euo pipefail
# shellcheck source=scripts/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

dist='' checks=()
while [ $# -gt 0 ]; do
  case "$1" in
    --dist) dist=$(realpath "${2:?--dist needs a directory}"); shift 2 ;;
    tar | spring | deb | chart) checks+=("$1"); shift ;;
    -h | --help) usage_of "$0"; exit 0 ;;
    *) die "unknown option '$1'; see --help" ;;
  esac
done
[ ${#checks[@]} -gt 0 ] || checks=(tar spring deb chart)
[ "$(id -u)" = 0 ] || die "run this as root"
ensure_tools

work=$(mktemp -d)
home="$work/a home" container=flotilla-packages-$$ at=(--bootstrap-server 127.0.0.1:11192)
chmod 755 "$work"
clean_up() {
  if [ -d "$home" ]; then unprivileged bin/stop-cluster.sh --kill || true; fi
  docker rm --force "$container" >/dev/null 2>&1 || true
  rm -rf "$work"
}
trap clean_up EXIT

unprivileged() {
  (cd "$home"/flotilla-*/ &&
    setpriv --reuid=nobody --regid=nogroup --clear-groups env -i PATH=/usr/bin:/bin JAVA_HOME="$JAVA_HOME" HOME="$home" FLOTILLA_HEAP=384m "$@")
}

# code_block FILE LANGUAGE: the first such block of a Markdown file.
code_block() { awk -v open="\`\`\`$2" '$0 == open && !seen++ { on = 1; next } /^```/ { on = 0 } on' "$1"; }

check_tar() {
  local file=$work/carried.txt
  [ "$(tar -tzf "$dist"/*.tar.gz | cut -d / -f 1 | sort -u | wc -l)" = 1 ] || die "the tar.gz has several top folders"
  install -d -o nobody "$home"
  # Owned by root, so the package is read-only.
  tar -xzf "$dist"/*.tar.gz -C "$home" --no-same-owner
  unprivileged ls proto/README.md proto/flotilla/v1/stream.proto
  unprivileged bin/flotilla config check config/server.properties
  unprivileged bin/flotilla config check config/kraft/server.properties
  unprivileged bin/start-cluster.sh --base-port 11192 --timeout 180
  cat "$home"/flotilla-*/docs/*/*.md >"$file"
  unprivileged bin/kafka-topics.sh "${at[@]}" --create --topic carried --partitions 1 --replication-factor 3
  unprivileged bin/flotilla console-producer "${at[@]}" --topic carried <"$file"
  unprivileged bin/flotilla console-consumer "${at[@]}" --topic carried --from-beginning --max-messages "$(wc -l <"$file")" \
    --timeout-ms 60000 | cmp - "$file"
  unprivileged bin/cluster-status.sh
  say "ok: the tar.gz carried $(wc -l <"$file") lines on three nodes"
  check_maven_example
  unprivileged bin/stop-cluster.sh
}

# maven PROJECT ARGUMENT...: shares Maven's cache, except for Flotilla's own artifacts.
maven() {
  local repository=$work/repository cache=$HOME/.m2/repository entry
  if [ ! -d "$repository" ]; then
    mkdir -p "$repository/io"
    for entry in "$cache"/* "$cache"/io/*; do
      [[ $entry == "$cache"/io || $entry == "$cache"/io/flotilla ]] || ln -s "$entry" "$repository${entry#"$cache"}"
    done
  fi
  (cd "$1" && MAVEN_OPTS="${MAVEN_OPTS:-} -XX:TieredStopAtLevel=1" "$FLOTILLA_ROOT/mvnw" -B -ntp -q -Dmaven.repo.local="$repository" "${@:2}")
}

check_maven_example() {
  local project=$work/project artifact
  mkdir -p "$project/src/main/java"
  code_block "$FLOTILLA_ROOT/docs/develop/java-client.md" xml | sed "s#/path/to/dist#$dist#" >"$project/pom.xml"
  code_block "$FLOTILLA_ROOT/docs/develop/java-client.md" java | sed 's/:9092/:11192/' >"$project/src/main/java/Example.java"
  maven "$project" compile exec:java | tee "$work/example.log"
  grep -q 'order-17 paid' "$work/example.log" || die "the example of docs/develop/java-client.md did not print its record"
  for artifact in {client,proto,test-kit}'/*/*-'{sources,javadoc}.jar; do
    compgen -G "$dist/maven/io/flotilla/flotilla-$artifact" >/dev/null || die "dist/maven has no flotilla-$artifact"
  done
  say "ok: a separate Maven project ran the client example"
}

# check_boot VERSION [MAVEN_ARGUMENT]...
check_boot() {
  local application=$FLOTILLA_ROOT/testing/system-tests/src/test/clients/spring-boot project=$work/boot-$1 version
  version=$(basename "$dist"/maven/io/flotilla/flotilla-client/*/)
  install -D -t "$project/src/test/java/com/example" "$application"/*.java
  sed "s#@BOOT@#$1#; s#@DIST@#$dist#; s#@FLOTILLA@#$version#" "$application/pom.xml" >"$project/pom.xml"
  if ! maven "$project" -DfailIfNoTests -DargLine=-XX:TieredStopAtLevel=1 "${@:2}" test >"$project/log" 2>&1; then
    cat "$project/log"
    die "the application failed under Spring Boot $1"
  fi
  say "ok: the client and the test kit ran under Spring Boot $1"
}

check_spring() {
  check_boot 3.5.16 # older Netty and kafka-clients
  check_boot 4.2.0  # newer Netty, kafka-clients and gRPC
  check_boot 4.1.0 '-Dtest=OrdersTest#nodeInProcessServesBothClients' # older gRPC and protobuf
}

inside() { docker exec "$container" bash -euo pipefail -c "$1" || die "failed in the container: $1"; }
# The container waits for systemd to be installed, and then becomes it.
await_boot() { inside 'timeout 120 bash -c "until systemctl is-active -q multi-user.target; do sleep 0.2; done 2>/dev/null"'; }

start_container() {
  local base=$BASE_IMAGE
  local apt=(apt-get -qq -y -o Dir::Etc::SourceList="$work/sources.list" -o Dir::Etc::SourceParts=- -o Dir::State::Lists="$work/lists"
    -o Dir::State::status="$work/status" -o Dir::Cache="$work" -o Dir::Cache::archives=debs -o APT::Sandbox::User=root)
  "$FLOTILLA_SCRIPTS/build-image.sh" --base-only
  # The container has no network, so this host downloads what the image lacks.
  mkdir -p "$work"/{debs,lists}/partial
  say "deb $(debian_mirror) $BASE_RELEASE main" >"$work/sources.list"
  docker run --rm --network none "$base" cat /var/lib/dpkg/status >"$work/status"
  "${apt[@]}" update
  "${apt[@]}" --download-only --no-install-recommends install systemd libpam-systemd dbus
  docker run --detach --name "$container" --network none --cap-add SYS_ADMIN --security-opt apparmor=unconfined \
    --cgroupns private --tmpfs /run --env container=docker --stop-signal SIGRTMIN+3 \
    --volume "$work/debs:/debs:ro" --volume "$dist:/dist:ro" "$base" \
    sh -c 'until [ -e /installed ]; do sleep 0.2; done; umount -R /sys/fs/cgroup; exec /lib/systemd/systemd' >/dev/null
  inside 'DEBIAN_FRONTEND=noninteractive DPKG_FORCE=unsafe-io apt-get install -qq -y /debs/*.deb >/dev/null 2>&1; touch /installed'
  await_boot
}

check_deb() {
  local server='--bootstrap-server 127.0.0.1:9092'
  local read="flotilla cluster ready $server --timeout-ms 120000 &&
    flotilla console-consumer $server --topic t --from-beginning --max-messages 1 --timeout-ms 60000 | grep -x hello"
  # shellcheck disable=SC2016  # for the container's shell
  local maps_archive='runuser -u flotilla -- grep -q /usr/lib/flotilla/classes.jsa "/proc/$(systemctl show -p MainPID --value flotilla)/maps"'
  local cluster='runuser -u operator1 -- env HOME=/home/operator1 FLOTILLA_HEAP=256m /usr/lib/flotilla/bin'
  local options="--dir '/home/operator1/a 100% cluster'"
  ensure_engine
  start_container
  inside 'apt-get install -qq -y /dist/*.deb'
  inside 'systemd-analyze verify /lib/systemd/system/flotilla.service 2>&1 | tee /verified; ! [ -s /verified ]'
  inside "systemctl enable --now flotilla; flotilla cluster ready $server --timeout-ms 120000"
  inside "/usr/lib/flotilla/bin/kafka-topics.sh $server --create --topic t; echo hello | flotilla console-producer $server --topic t"
  # shellcheck disable=SC2016  # for the container's shell
  inside '[ "$(stat -c %U "/proc/$(systemctl show -p MainPID --value flotilla)")" = flotilla ]'
  inside "$maps_archive"
  inside "rm /usr/lib/flotilla/classes.jsa; dpkg-trigger --no-await /usr/lib/jvm; dpkg --triggers-only --pending"
  inside "useradd -m operator1; $cluster/start-cluster.sh $options --systemd 2>&1 | grep 'loginctl enable-linger operator1' || [ \${PIPESTATUS[1]} = 0 ]"
  inside "loginctl enable-linger operator1; systemctl start user@\$(id -u operator1)"
  inside "$cluster/start-cluster.sh $options --nodes 1 --base-port 19092 --systemd --timeout 120"

  docker restart --time 60 "$container" >/dev/null
  await_boot
  inside "$read"
  inside "$maps_archive"
  inside 'flotilla cluster ready --bootstrap-server 127.0.0.1:19092 --timeout-ms 120000'
  say "ok: the service and a node of start-cluster.sh --systemd came back after a reboot"
  inside "$cluster/stop-cluster.sh $options --disable; ! ls /home/operator1/.config/systemd/user/*.service 2>/dev/null"

  inside 'apt-get purge -qq -y flotilla'
  inside '! systemctl is-active -q flotilla && ! [ -e /usr/lib/flotilla ] && ! [ -e /etc/flotilla ]'
  inside "apt-get install -qq -y /dist/*.deb; systemctl start flotilla; $read"
  say "ok: the .deb installed, ran and purged, and left its data"
}

check_chart() {
  use_helm || die "checking the chart needs helm or micromamba"
  helm lint --quiet --strict --kube-version 1.30.0 "$dist"/*.tgz
  helm template flotilla --kube-version 1.30.0 "$dist"/*.tgz >"$work/manifests"
  grep -q '^  lib.sh: ' "$work/manifests" || die "the packaged chart lacks its scripts"
  say "ok: Helm rendered the packaged chart"
}

if [ -z "$dist" ]; then
  git clone --quiet "file://$FLOTILLA_ROOT" "$work/clone"
  "$work/clone/scripts/package.sh"
  dist=$work/clone/dist
fi
for check in "${checks[@]}"; do
  case $check in
    tar) check_tar ;;
    spring) check_spring ;;
    deb) check_deb ;;
    chart) check_chart ;;
  esac
done
