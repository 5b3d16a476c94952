# Finds the long items that a change touches, and those that have not passed since. Call these in the root of a git checkout.
# An item is a line "KIND NAME" of .ci/plan. A revision is a commit, or the tree of a snapshot.
# shellcheck shell=bash disable=SC2016  # the single quotes hold awk

# The first is checked in, with lines "COMMIT KIND NAME". test.sh adds lines "TREE KIND NAME COMMIT" to the second.
record=.ci/passed local_record=target/passed.txt

# The time to compile the releases. The first item with the feature "releases" takes that much longer.
releases_seconds=500

# The start of each awk program that reads the tables in .ci. It drops comments, and joins a list that has spaces.
tables='
  /\r./ { print FILENAME ": lines must end with LF or CRLF, not with CR" >"/dev/stderr"; failed = 1; exit 1 }
  FNR == 1 { sub(/^\357\273\277/, "") }
  { sub(/\r$/, ""); sub(/(^|[ \t])#.*/, ""); gsub(/[ \t]*,[ \t]*/, ",") }
  NF == 0 { next }
  function regex(glob,    i, c, depth, result) {
    for (i = 1; i <= length(glob); i++) {
      c = substr(glob, i, 1)
      depth += (c == "{") - (c == "}")
      result = result (c == "*" ? ".*" : c == "{" ? "(" : c == "}" ? ")" : c == "," && depth ? "|" : c ~ /[A-Za-z0-9_\/]/ ? c : "[" c "]")
    }
    return depth ? "" : "^" result "$"
  }'

read_tables() { LC_ALL=C awk "$tables$1" "${@:2}"; }
distinct() { cut -d' ' -f"$1" | sort -u; }
is_known() { git cat-file -e "$1^{tree}" 2>/dev/null; }

# Fails unless each tracked path has a rule, each rule has a path, and the plan and the rules name the same features.
check_features() {
  git -c core.quotePath=false ls-files | read_tables '
    function fail(message) { print message >"/dev/stderr"; failed = 1 }
    function note(list, places,    i, names) { for (i = split(list, names, ","); i; i--) places[names[i]] = FILENAME ":" FNR }
    FILENAME == ".ci/plan" {
      if (NF == 5) note($5, planned)
      else fail(FILENAME ":" FNR ": " $3 " " $4 " needs its features from .ci/features, as in kv,backup, but found: " $0)
      kinds[$3]
    }
    FILENAME == ".ci/features" {
      if (NF != 2 || regex($1) == "") fail(FILENAME ":" FNR ": expected PATTERN FEATURES, but found: " $0)
      else { rule[++rules] = regex($1); line[rules] = FNR; note($2, mapped) }
    }
    FILENAME == ".ci/passed" && (NF != 3 || $1 !~ /^[0-9a-f]+$/) { fail(FILENAME ":" FNR ": expected COMMIT KIND NAME, but found: " $0) }
    FILENAME !~ /^[.]ci/ { paths[$0] }
    END {
      if (failed) exit 1
      for (r = 1; r <= rules; r++) {
        used = 0
        for (path in paths) if (!paths[path] && path ~ rule[r]) used = paths[path] = 1
        if (!used) fail(".ci/features:" line[r] ": this rule applies to no tracked path; correct or remove it")
      }
      for (path in paths) if (!paths[path]) fail(".ci/features: no rule matches " path "; add the line: " path " FEATURES")
      for (name in planned) if (name == "all" || (!(name in mapped) && name != "none"))
        fail(planned[name] ": \"" name "\" is not a feature; use those of .ci/features")
      for (name in mapped) if (!(name in planned) && !(name in kinds) && name != "all" && name != "none")
        fail(mapped[name] ": no item of .ci/plan has the feature \"" name "\"")
      exit failed
    }' .ci/plan .ci/features "$record" -
}

# Prints the tree that committing everything would give. It leaves the index alone.
snapshot() (
  [ -n "$(git status --porcelain --untracked-files=normal)" ] || exec git rev-parse 'HEAD^{tree}'
  real=$(git rev-parse --git-path index) index=$(mktemp)
  trap 'rm -f "$index"' EXIT
  cp -p "$real" "$index"
  GIT_INDEX_FILE=$index git add --all 2>/dev/null || die "git cannot read the work tree; try: git add --all --dry-run"
  GIT_INDEX_FILE=$index git write-tree
)

version_at() { git show "$1:pom.xml" 2>/dev/null | sed -n 's#^  <version>\(.*\)</version>.*#\1#p' || true; }

# changed_paths FROM TO: the paths that differ between two revisions, other than in Flotilla's version.
changed_paths() {
  local old new diff=(git -c core.quotePath=false diff-tree -r --no-renames)
  old=$(version_at "$1") new=$(version_at "$2")
  if [ "$old" = "$new" ] || [ -z "$old" ] || [ -z "$new" ]; then "${diff[@]}" --name-only "$1" "$2"; return; fi
  "${diff[@]}" -p -U0 "$1" "$2" | LC_ALL=C awk -v old="$old" -v new="$new" '
    function spellings(version,    anchor) {
      sub(/-SNAPSHOT/, "", version); anchor = version
      gsub(/[.]/, "", anchor); gsub(/[.]/, "[.]", version)
      return version "(-SNAPSHOT|-dev|[.]dev0)?|#version-" anchor
    }
    function end_hunk() { if (removed != added) differs = 1; removed = added = "" }
    function end_file() { end_hunk(); if (path != "" && (differs || !hunks)) print path; differs = hunks = 0 }
    BEGIN { versions = spellings(old) "|" spellings(new) }
    /^diff --git / { end_file(); path = substr($0, 14, (length($0) - 16) / 2); next }
    /^@@/ { end_hunk(); hunks++; next }
    !hunks { if (/^(old|new|deleted) /) differs = 1; next }
    !differs { gsub(versions, "VERSION"); if (/^-/) removed = removed substr($0, 2) "\n"; else if (/^[+]/) added = added substr($0, 2) "\n" }
    END { end_file() }'
}

# touched FROM TO: prints "RANK KIND NAME" for each item that the difference touches; for every item if git does not know FROM.
# The rank is 0 if the item itself has changed, and else the position of its feature in the rule, or 9 for "all".
# A mutant that has not changed itself ranks 10 lower, because it tests only the tests.
touched() {
  local everything=0
  is_known "$1" || everything=1
  { [ $everything = 1 ] || changed_paths "$1" "$2"; } | read_tables '
    function touch(name, value) { if (!(name in rank) || value < rank[name]) rank[name] = value }
    FILENAME == ".ci/plan" { if ($5 != "none") features[$3 " " $4] = $5 "," $3 ",all"; next }
    FILENAME == ".ci/features" { rule[++rules] = regex($1); list[rules] = $2; next }
    FILENAME != ".ci/plan" {
      item = $0
      if (sub(/.*\/src\/test\/java\/io\/flotilla\//, "class ", item) || sub(/.*\/mutants\//, "mutant ", item)) {
        sub(/[.](java|mutant)$/, "", item); gsub(/\//, ".", item)
      }
      if (item in features) touch(item, 0); else paths[$0]
    }
    END {
      if (everything) touch("all", 9)
      for (r = 1; r <= rules; r++) for (path in paths) if (!paths[path] && path ~ rule[r]) {
        paths[path] = 1
        for (i = split(list[r], names, ","); i; i--) touch(names[i], names[i] == "all" ? 9 : i)
      }
      for (item in features) {
        for (i = split(features[item], names, ","); i; i--) if (names[i] in rank) touch(item, rank[names[i]])
        if (item in rank) print rank[item] + (rank[item] && item ~ /^mutant/ ? 10 : 0), item
      }
    }' everything=$everything .ci/plan .ci/features -
}

# except LINES [FIELD]: copies the input without the items of LINES. In the input, KIND is this field (default 1).
except() {
  LINES_LEFT_OUT=$1 awk -v at="${2:-1}" '
    BEGIN { for (i = split(ENVIRON["LINES_LEFT_OUT"], lines, "\n"); i; i--) if ((n = split(lines[i], f, " ")) > 1) skip[f[n - 1] " " f[n]] }
    NF && !(($at " " $(at + 1)) in skip)'
}

# still_valid REVISION: reads lines "REVISION KIND NAME", and prints the items whose paths are the same in both revisions.
still_valid() {
  local passes tested changed
  passes=$(read_tables '{ print $1, $2, $3 }')
  for tested in $(distinct 1 <<<"$passes"); do
    changed=$(touched "$tested" "$1") || return
    sed -n "s/^$tested //p" <<<"$passes" | except "$changed"
  done
}

# stale REVISION RECORD...: the items that have not passed since the last change to their paths.
stale() {
  local valid
  valid=$(cat "${@:2}" | still_valid "$1") || return
  read_tables '$5 != "none" { print $3, $4 }' .ci/plan | except "$valid"
}

# costs REVISION: prints "SECONDS KIND NAME SHARD FEATURES" in the plan's order, with the seconds of that revision if it has them.
costs() {
  { [ -z "$1" ] || git show "$1:.ci/plan" 2>/dev/null || true; } | read_tables '
    FILENAME != ".ci/plan" { before[$3 " " $4] = $2; next }
    { seconds = ($3 " " $4) in before ? before[$3 " " $4] : $2 }
    { print (seconds + 0 ? seconds : $3 == "mutant" ? 1 : 120), $3, $4, $1, $5 }' - .ci/plan
}

# by_priority COSTS PASSES: sorts lines "RANK KIND NAME" into lines of COSTS. Of equal rank, an item that never passed comes first,
# then the one that passed longest ago, and then the cheapest.
by_priority() {
  local commit
  {
    awk '{ print "cost", $0 }' <<<"$1"
    for commit in $(read_tables '{ print (NF > 3 ? $4 : $1) }' <<<"$2" | sort -u); do
      say "time $commit $(git log -1 --format=%ct "$commit" -- 2>/dev/null)"
    done
    read_tables '{ print "pass", (NF > 3 ? $4 : $1), $2, $3 }' <<<"$2"
    cat
  } | awk -v releases="$releases_seconds" '
    $1 == "cost" { cost[$3 " " $4] = ($2 + ($6 ~ /(^|,)releases(,|$)/) * releases) substr($0, 5); next }
    $1 == "time" { time[$2] = $3; next }
    $1 == "pass" { if (time[$2] + 0 > passed[$3 " " $4]) passed[$3 " " $4] = time[$2] + 0; next }
    NF && (!(($2 " " $3) in rank) || $1 < rank[$2 " " $3]) { rank[$2 " " $3] = $1 }
    END { for (item in rank) print rank[item], passed[item] + 0, cost[item] }' |
    LC_ALL=C sort -k1,1n -k2,2n -k3,3n -k5,6 | cut -d' ' -f4-
}

# fit SECONDS RELEASES_SECONDS [in-order]: copies those lines of costs that fit, and adds the time of the releases where it is due.
# In order, it copies the first line in any case, and stops at the first one that does not fit.
fit() {
  awk -v left="$1" -v releases="$2" -v in_order="${3:-}" '
    !NF || stopped { next }
    { compiles = $5 ~ /(^|,)releases(,|$)/; $1 += compiles * releases }
    $1 <= left || (in_order && !copied) { print; copied = 1; left -= $1; if (compiles) releases = 0; next }
    in_order { stopped = 1 }'
}

# The two read lines of costs.
total_seconds() { awk '{ total += $1 } END { print total + 0 }'; }
item_names() { awk 'NF { print $2, $3 }'; }

# note_passes TREE COMMIT: adds the items of the input to the local record, unless their paths have changed during the run.
note_passes() {
  local valid now
  now=$(snapshot) || return
  valid=$(sed "s/^/$1 /" | still_valid "$now") || return
  touch "$local_record"
  { except "$valid" 2 <"$local_record" && sed -n "s/..*/$1 & $2/p" <<<"$valid"; } >"$local_record.new"
  mv "$local_record.new" "$local_record"
}

# Copies the local record into the checked-in one. A pass counts for a commit that has the tested content in the item's paths:
# the commit that was checked out, or else the current one, because the changes may have been committed or rebased since.
update_record() {
  local commit valid passes='' pending missing
  pending=$(grep -v '^[^ ]* default ' "$local_record" 2>/dev/null) || return 0
  for commit in $(distinct 4 <<<"$pending") HEAD; do
    git merge-base --is-ancestor "$commit" HEAD 2>/dev/null || continue
    valid=$(awk -v commit="$commit" 'commit == "HEAD" || $4 == commit' <<<"$pending" | still_valid "$commit")
    passes+=$(sed -n "s/..*/$(git rev-parse "$commit" | cut -c1-12) &/p" <<<"$valid")$'\n'
    pending=$(except "$valid" 2 <<<"$pending")
  done
  # A pass that still holds is not replaced by an older one.
  valid=$(still_valid HEAD <"$record" | except "$(still_valid HEAD <<<"$passes")")
  passes=$(except "$valid" 2 <<<"$passes")
  {
    grep '^#' "$record" || true
    { read_tables '{ print $1, $2, $3 }' "$record" | except "$passes" 2; say "$passes"; } |
      read_tables 'FILENAME == ".ci/plan" { if ($5 != "none") planned[$3 " " $4]; next } ($2 " " $3) in planned' .ci/plan - | LC_ALL=C sort -k2
  } >"$local_record.new"
  mv "$local_record.new" "$record"
  missing=$(cut -d' ' -f2,3 <<<"$pending")
  [ -z "$missing" ] || say "not recorded, because they passed with changes that are in no commit: ${missing//$'\n'/, }"
}
