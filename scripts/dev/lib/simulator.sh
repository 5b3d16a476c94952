# Shared by the scripts that run the simulator.
# shellcheck shell=bash

# Sets JAVA_HOME to a JDK, and simulator_classpath. Compiles the mirror's load and source if they are out of date: they are
# test code, which build.sh skips, because the simulator's main classes may not import Kafka's.
prepare_simulator() {
  local tests=$FLOTILLA_ROOT/testing/simulator/src/test classes=$FLOTILLA_ROOT/testing/simulator/target/mirror-classes
  local harness=$FLOTILLA_ROOT/chaos-tests/target/flotilla/lib sources=("$tests"/java/io/flotilla/sim/{mirror,source}/*.java)
  ensure_chaos_build
  JAVA_HOME=$(jdk_home)
  [ -n "$JAVA_HOME" ] || die "the simulator requires a JDK $JAVA_MAJOR_MIN or later; no javac found"
  export JAVA_HOME
  simulator_classpath="$FLOTILLA_LIB/*:$harness/*:$classes"
  mkdir -p "$classes"
  {
    # test.sh runs two of them at once.
    ! command -v flock >/dev/null || flock 9
    if ! [ -e "$classes/compiled" ] || [ -n "$(find "${sources[@]}" "$FLOTILLA_LIB" "$harness" -newer "$classes/compiled")" ]; then
      "$JAVA_HOME/bin/javac" -J-XX:TieredStopAtLevel=1 -proc:none -cp "$simulator_classpath" -d "$classes" "${sources[@]}"
      cp -R "$tests/resources/META-INF" "$classes"
      touch "$classes/compiled"
    fi
  } 9>"$classes/lock"
}
