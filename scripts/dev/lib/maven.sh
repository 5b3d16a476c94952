# Runs Maven for test.sh, and adds up the results. Call these in the checkout's root.
# shellcheck shell=bash

log=target/test.log
# A module of the full suite runs for many minutes, so that suite also prints a line per test class.
list_classes=false

reset_results() {
  mkdir -p "${log%/*}"
  : >"$log"
  rm -rf {.,testing}/*/target/surefire-reports
}

# maven ARGUMENT...: runs Maven; its whole output goes to the log.
maven() { ./mvnw -B -ntp "$@" 2>&1 | tee -a "$log" | progress; }

# Filters Maven's output down to a line per module, errors and the messages of failed tests. It also keeps the chaos scenarios' reports.
progress() {
  local line failing=false class='Tests run: ([0-9]+),.* Time elapsed: ([0-9.]+ s) -- in (.*)'
  local story='^(scenario|ready|kill|acks|txns|jobs|kv|build|settings|host|stalls|searched|unsearched|recovery|fault|leaders|outage|target|errors|usage|clients|bystander|expected|report|anomaly|verdict|kept|took|base:|image:) ?'
  local module='^.INFO. Building (flotilla-[a-z-]+) .*(\[[0-9]+/[0-9]+])$'
  while IFS= read -r line; do
    if [[ $line =~ $module ]]; then
      say "${BASH_REMATCH[2]} ${BASH_REMATCH[1]}"
    elif [[ $line =~ $story ]]; then
      say "    $line"
    elif [[ $line == '[INFO]'* || $line == '[WARNING]'* ]]; then
      failing=false
      if $list_classes && [[ $line =~ $class ]]; then say "    ${BASH_REMATCH[3]}: ${BASH_REMATCH[1]} tests, ${BASH_REMATCH[2]}"; fi
    elif [[ $line == '[ERROR] Failures:'* || $line == '[ERROR] Errors:'* ]]; then
      failing=summarised
    elif [[ $line == '[ERROR]'* && $failing != summarised ]]; then
      failing=true
      say "$line"
      # The rest is boilerplate.
      if [[ $line == *'[Help 1]'* ]]; then failing=summarised; fi
    elif [[ $failing == true && $line != $'\tat '* && -n $line ]]; then
      say "$line"
    fi
  done
}

# Prints "CLASS SECONDS TESTS FAILURES ERRORS SKIPPED" for each report of Surefire.
reports() {
  { grep -shm 1 '<testsuite ' {.,testing}/*/target/surefire-reports/TEST-*.xml || true; } | awk '
    function value(name,    rest) { rest = substr($0, index($0, " " name "=") + length(name) + 3); return substr(rest, 1, index(rest, "\"") - 1) }
    { print value("name"), int(value("time")), value("tests"), value("failures"), value("errors"), value("skipped") }'
}

# Adds up the reports of all modules; fails when a test failed or when there was none.
summary() {
  local tests failures errors skipped
  read -r tests failures errors skipped <<<"$(reports | awk '{ t += $3; f += $4; e += $5; s += $6 } END { print t + 0, f + 0, e + 0, s + 0 }')"
  # A truncated CI log keeps its end.
  grep -E -A3 '^.ERROR.*(<<< (FAILURE|ERROR)!)$' "$log" | awk 'NR <= 40' || true
  say "Tests run: $tests, Failures: $failures, Errors: $errors, Skipped: $skipped"
  [ "$tests" -gt 0 ] && [ "$failures" = 0 ] && [ "$errors" = 0 ]
}
