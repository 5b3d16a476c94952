# The package that the cluster scripts copy to hosts: jars and launcher in one tar file. Sourced after hosts.sh.
# shellcheck shell=bash disable=SC2034,SC2154  # hosts.sh sets what this file reads; others read what it sets

package_lib=$FLOTILLA_LIB package_scripts=$FLOTILLA_SCRIPTS

# use_package PATH: deploys a tar.gz of package.sh, or an unpacked one, instead of this build.
use_package() {
  local root=$1
  if ! [ -d "$1" ]; then
    root=$work/package
    mkdir "$root"
    tar -xf "$1" -C "$root" --strip-components=1 || die "--package $1: not a readable tar file"
  fi
  root=$(real_path "$root")
  package_lib=$root/lib package_scripts=$root/bin
  [ -d "$package_scripts" ] || package_scripts=$root/scripts
  if ! [ -d "$package_lib" ] || ! [ -f "$package_scripts/flotilla" ]; then
    die "--package $1: it has no lib and bin/flotilla; use a tar.gz built by package.sh"
  fi
}

# name_package: sets package_name, flotilla-VERSION-CONTENT; the same content has the same name.
# Linux only: --hosts.
name_package() {
  local version content
  version=$(find -L "$package_lib" -name 'flotilla-cli-*.jar' -print -quit | sed 's/.*flotilla-cli-//; s/\.jar$//')
  content=$(cd "$package_lib" && sha256sum -- *.jar "$package_scripts/flotilla" "$package_scripts/lib.sh" |
    sed 's# .*/# #' | sha256sum | cut -c 1-12)
  package_name=flotilla-${version:-development}-$content
  package_file=$run_dir/packages/$package_name.tar
}

# predates_1_1 TEXT: whether this is what flotilla --version printed before 1.1.0.
predates_1_1() { grep -Eq '^flotilla (0|1\.0)\.' <<<"$1"; }

# require_recent_peers: exits if a running node is older than 1.1.0.
# Linux only: --hosts.
require_recent_peers() {
  local id running version
  for id in $(found_ids); do
    [ "${node_state[$id]}" = running ] || continue
    running=$(on_host "${node_at[$id]}" settings "$id" | sed -n 1p) ||
      die "nothing was started: cannot inspect node $id on ${node_at[$id]}; run this again"
    [ -n "$running" ] || say "warning: node $id runs from no installed package, so its version is unknown; it must be 1.1.0 or later" >&2
    if [ -z "$running" ] || [[ $running == */"$package_name"/* ]]; then continue; fi
    version=$(on_host "${node_at[$id]}" tool "$running" --version) ||
      die "nothing was started: cannot read the version of node $id on ${node_at[$id]}"
    if predates_1_1 "$version"; then
      die "nothing was started: node $id on ${node_at[$id]} runs a version before 1.1.0, and this version must not run beside it." \
        "Use the scripts of the cluster's version, or upgrade as docs/operate/upgrading.md says"
    fi
  done
}

# prune_packages: keeps the two newest, and those that a host has, because a rollback needs them. Removes what a killed run left.
prune_packages() {
  local file
  # shellcheck disable=SC2012  # name_package chose the names
  { ls -t "$run_dir"/packages/flotilla-*.tar 2>/dev/null || true; } | sed 1,2d | while IFS= read -r file; do
    [[ ${packages_at[*]:-} == *" $(basename "$file" .tar) "* ]] || rm -f "$file"
  done
  find "$run_dir/packages" -maxdepth 1 -name 'stage.*' -mmin +60 -exec rm -rf {} +
}

# make_package: writes package_file unless it is there; sets package_sha256.
# Linux only: --hosts.
make_package() {
  local stage
  if ! [ -f "$package_file" ]; then
    mkdir -p "$(dirname "$package_file")"
    prune_packages
    stage=$(mktemp -d "$(dirname "$package_file")/stage.XXXXXX")
    mkdir "$stage/lib" "$stage/scripts"
    cp -L "$package_lib"/*.jar "$stage/lib"
    cp "$package_scripts/flotilla" "$package_scripts/lib.sh" "$stage/scripts"
    cp "$FLOTILLA_ROOT/LICENSE" "$stage"
    # Jars are compressed already. Fixed times and owners make the archive reproducible.
    tar -cf "$stage.tar" --sort=name --mtime=@0 --owner=0 --group=0 --numeric-owner --mode=go=rX,u+rw -C "$stage" .
    mv "$stage.tar" "$package_file"
    rm -rf "$stage"
  fi
  package_sha256=$(sha256sum "$package_file" | cut -d ' ' -f 1)
}

# ensure_java HOST
ensure_java() {
  local major=${java_at[$(index_of "$1")]:--}
  if ! $dry_run && [ "$major" != - ] && [ "$major" -ge "$JAVA_MAJOR_MIN" ]; then return 0; fi
  if $install_java; then
    on_host "$1" install_java
  elif ! $dry_run; then
    [ "$major" = - ] && major='no Java' || major="only Java $major"
    die "found $major; install $JAVA_MAJOR_MIN or later (Debian 13: apt-get install $JRE_PACKAGE), or add --install-java"
  fi
}

# copy_package HOST: puts the package into the cluster's folder there, unless it has it.
copy_package() {
  local folder
  [[ ${packages_at[$(index_of "$1")]:-} != *" $package_name "* ]] || return 0
  folder=$(quoted "$cluster_dir")
  if $dry_run; then
    printf '%s$ mkdir -p %s && cat >%s/%s.tar    <%s\n' "$1" "$cluster_dir" "$cluster_dir" "$package_name" "$package_file"
  else
    # shellcheck disable=SC2029  # the folder is quoted for the other side
    ssh "${ssh_options[@]}" "$1" "mkdir -p $folder && cat >$folder/$package_name.tar" <"$package_file" || return
  fi
  on_host "$1" unpack "$package_name" "$package_sha256"
}
