# Installs and downloads what the tests need. It reads the options that test.sh has parsed.
# shellcheck shell=bash disable=SC2154

# unpack_debian FOLDER PACKAGE...: into target/FOLDER. Not installed, because the packages' own scripts would start system services,
# and those of Kerberos would look up a realm in DNS.
unpack_debian() (
  local folder=$1 package
  shift
  [ ! -d "target/$folder" ] || return 0
  rm -rf "target/$folder.tmp" && mkdir -p "target/$folder.tmp" && cd "target/$folder.tmp" && apt-get download -qq "$@" || return
  for package in *.deb; do dpkg-deb -x "$package" . || return; done
  mv "../$folder.tmp" "../$folder"
)

install_tools() {
  local packages=(shellcheck libc-l10n sqlite3)
  # One call, because each one updates the package lists and runs the triggers. The multi-host tests run sshd in network namespaces.
  if $ci; then
    packages+=(busybox kcat python3-kafka strace libsasl2-modules-gssapi-mit libkadm5srv-mit12 libss2 libverto-libev1 iproute2 openssh-server
      curl debootstrap debian-archive-keyring e2fsprogs iptables libfaketime xfsprogs)
  fi
  (ensure_debian_packages "${packages[@]}") || say "could not install ${packages[*]}"
  ! $ci || fetch_seaweedfs || say "could not install SeaweedFS with micromamba"
  $all || return 0
  fetch_minio || say "could not install MinIO with micromamba"
  unpack_debian kdc krb5-kdc krb5-admin-server krb5-user || say "could not download the Kerberos KDC"
  unpack_debian proxies nginx haproxy liblua5.3-0 libopentracing-c-wrapper0 libopentracing1 || say "could not download nginx and HAProxy"
}

# fetch_jars PROJECT FOLDER [OPTION...]: the libraries of a project in testing/system-tests/src/test/clients, into target/FOLDER.
fetch_jars() {
  ./mvnw -B -ntp -q -Dstyle.color=never -f "testing/system-tests/src/test/clients/$1/pom.xml" dependency:copy-dependencies \
    -DoutputDirectory="$PWD/target/$2" "${@:3}"
}

fetch_peers() {
  fetch_kafka || return
  $all || return 0
  fetch_jars apache-kafka-zookeeper kafka/2.1 -Dkafka.version=2.1.1 &&
    fetch_jars apache-kafka-zookeeper kafka/2.8 -Dkafka.version=2.8.2 &&
    fetch_jars apache-flink flink &&
    fetch_jars confluent confluent &&
    # Confluent does not publish its Avro converter on Maven Central, but this jar contains it.
    ./mvnw -B -ntp -q -Dstyle.color=never -N dependency:copy -Dartifact=com.snowflake:snowflake-kafka-connector:2.5.0 -Dmdep.stripVersion \
      -DoutputDirectory="$PWD/target/converter"
}

# Before the tests: a test compiles the releases that it lacks, but all of them together could exceed its timeout.
build_releases() {
  if $all; then scripts/dev/build-release.sh --list | logged xargs -n 1 scripts/dev/build-release.sh; else logged scripts/dev/build-release.sh; fi
}

start_engine() {
  (ensure_engine) || return
  if $all; then
    command -v docker-compose >/dev/null || docker compose version >/dev/null 2>&1 || (ensure_debian_packages docker-compose) || return
  fi
  logged scripts/build-image.sh --base-only
}
