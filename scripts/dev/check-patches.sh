#!/usr/bin/env bash
# Lists the newer patch releases of the jars in the distribution, including those that other libraries bring in.
# Fails unless .ci/excused-patches excuses each of them, and if a look-up fails. release.sh runs it.
#
# Usage: check-patches.sh
#
# A patch release has the same major and minor version. Maven asks the repositories of your settings, which takes about a minute.
set -euo pipefail
# shellcheck source=scripts/lib.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib.sh"

no_options "$@"
cd "$FLOTILLA_ROOT"
excuses=.ci/excused-patches work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

plugin=org.codehaus.mojo:versions-maven-plugin:2.26.1

maven() {
  ./mvnw -B -ntp -Dstyle.color=never "$@" >"$work/log" 2>&1 && ! grep -qE 'Could not transfer|failed to transfer' "$work/log" && return
  grep -E '^.(ERROR|WARNING)' "$work/log" | sed -n 1,10p >&2 || true
  die "Maven could not look up the patch releases; check the connection to its repository"
}

# Prints "GROUP:ARTIFACT VERSION" for each library in cli/target/flotilla/lib.
runtime_jars() {
  maven -pl cli -am dependency:collect -DincludeScope=runtime -DoutputFile=target/runtime-jars.txt
  awk '{ n = split($1, part, ":") } n >= 5 && part[1] != "io.flotilla" { print part[1] ":" part[2], part[n - 1] }' cli/target/runtime-jars.txt |
    sort -u
}

# Makes Maven download each jar's list of versions. The repository starts empty, or a failed look-up would find a cached list.
download_versions() {
  {
    say '<project><modelVersion>4.0.0</modelVersion><groupId>x</groupId><artifactId>x</artifactId><version>1</version><dependencies>'
    sed -E 's#(.*):(.*) (.*)#<dependency><groupId>\1</groupId><artifactId>\2</artifactId><version>\3</version></dependency>#' "$work/jars"
    say '</dependencies></project>'
  } >"$work/pom.xml"
  cp -R .mvn "$work"
  maven -f "$work/pom.xml" -Dmaven.repo.local="$work/repository" "$plugin:display-dependency-updates"
}

# Prints "GROUP:ARTIFACT VERSION" with the newest patch release of each jar whose own version is in its list. It reads the lists,
# because the plug-in reports a failed look-up as "no update". A release has the letters of the current one, such as Final or jre.
newest_patches() {
  local name version group versions
  while read -r name version; do
    group=${name%:*}
    versions=$(grep -shoE '<version>[^<]*' "$work/repository/${group//.//}/${name#*:}"/maven-metadata-*.xml | cut -d'>' -f2) || continue
    grep -qxF -- "$version" <<<"$versions" || continue
    awk -v name="$name" -v current="$version" '
      function line(version,    number) { split(version, number, /[^0-9]/); gsub(/[-.0-9]/, "", version); return number[1] "." number[2] version }
      line($0) == line(current) { print name, $0 }' <<<"$versions" | sort -V | tail -n 1
  done <"$work/jars"
}

compare() {
  awk '
    /^#/ || NF == 0 { next }
    function fail(message) { print message; failed = 1 }
    FILENAME == excuses {
      if (NF < 3 || $1 !~ /:/ || $2 !~ /^[0-9]/) fail(excuses ":" FNR ": expected GROUP:ARTIFACT VERSION REASON, but found: " $0)
      gsub(/[.]/, "[.]", $1); gsub(/[*]/, ".*", $1)
      pattern[FNR] = "^" $1 "$"; version[FNR] = $2
      next
    }
    FILENAME ~ /newest$/ { newest[$1] = $2; next }
    !($1 in newest) { fail($1 " " $2 ": the look-up failed, or does not list this version"); next }
    newest[$1] "" != $2 "" {
      excuse = 0
      for (line in pattern) if ($1 ~ pattern[line] && version[line] "" == newest[$1] "") excuse = line
      if (excuse) print $1 " " $2 " -> " newest[$1] ": excused by " excuses ":" excuse
      else fail($1 " " $2 " -> " newest[$1] ": NOT TAKEN")
    }
    END { exit failed }' excuses=$excuses $excuses "$work/newest" "$work/jars"
}

runtime_jars >"$work/jars"
[ -s "$work/jars" ] || die "Maven listed no runtime jars in cli/target/runtime-jars.txt"
download_versions
newest_patches >"$work/newest"
compare || die "take each newer release in pom.xml, or add a line 'GROUP:ARTIFACT VERSION REASON' to $excuses"
say "ok: each of the $(grep -c . "$work/jars") runtime jars is at its newest patch release, or excused"
