# shellcheck shell=bash disable=SC2154
# Maven builds once and writes each module's class path; JUnit's console launcher runs the built classes.
# Sourced in the repository's top folder; the functions that start jobs need jobs.sh.

source tests/runner/environment.sh

# Huge pages save compiler and tests about a tenth of their CPU time. A JVM goes without where Linux has none.
HUGE_PAGES='-XX:+UseTransparentHugePages -Xlog:pagesize=off'
CLASS_PATH_FILE=target/test-class-path
# The JVM flags that the pom gives surefire and failsafe.
read -r -a TEST_JVM_FLAGS <<<"$(sed -n 's:.*<test.jvmFlags>\(.*\)</test.jvmFlags>:\1:p' pom.xml) $HUGE_PAGES -ea"
LAUNCHER=(org.junit.platform.console.ConsoleLauncher execute --disable-banner --disable-ansi-colors --details-theme ascii
  --fail-if-no-tests --include-classname '.*')

# The integration tests of check.sh. They need no program but Java.
CHECK_ITS='BrokerConformance|DeliveryModes|Transaction|PostgresStorage|Migrations|ControlPlane|TenantLife|Isolation|ClientAgainstBroker|TableBounds'
# Left to the gate: the repository's lint needs git's index, which a ZIP download lacks, and these simulations are long.
NOT_IN_CHECK='/tidy/|/(Paged[A-Za-z]*|Paging|Unloading|BacklogRanking|ReplayOrder)Test'

# use_jdk: makes `mvn` a Maven that is new enough, on a JDK that is new enough.
use_jdk() {
  # shellcheck source=/dev/null # checked on its own
  source tools/lib/jdk.sh
  find_jdk javac
  find_maven
  if [[ $MVN != "$(command -v mvn)" ]]; then PATH=${MVN%/*}:$PATH; fi
  export JAVA_HOME=$QUEENCELL_JDK MAVEN_OPTS="$HUGE_PAGES ${MAVEN_OPTS:-}"
}

# build PHASE: ends the script after a failure. Error Prone is a job of its own (lint/error-prone.sh).
# QUEENCELL_TEST_SETUP names a program that runs beside the build; .ci/run installs tools with it.
build() {
  rm -f -- "$JOB_LOGS/totals"
  tests/install-toolchain.sh
  use_jdk
  printf 'Building, then %d to %d jobs at once; the logs are in %s\n' "$JOBS_AT_ONCE" "$JOBS_MAX" "$JOB_LOGS"
  start_job build tools/lib/proxied-maven.sh mvn -B --fail-at-end -T2 "$1" dependency:build-classpath -Dmdep.outputFile="$CLASS_PATH_FILE" \
    -DskipTests -Djavac.checks=-proc:none -Dspotless.check.skip
  if [[ -n ${QUEENCELL_TEST_SETUP:-} ]]; then start_job setup "$QUEENCELL_TEST_SETUP"; fi
  # Without a terminal as its output the progress comes as whole lines, which mix with the jobs' lines.
  SAY_STEP=build STEP_BEGAN_MS=$(now_ms) tell_progress maven_progress "$JOB_LOGS/build.log" >/dev/null
  await_job build
  end_progress
  require_jobs
}

# start_spotless_job [FILE…]: checks the formatting of these Java files, or of all.
start_spotless_job() {
  local patterns
  patterns=$(IFS=, && printf '%s' "${*/#/.*/}")
  start_job spotless tools/lib/proxied-maven.sh mvn -B -q spotless:check ${1:+"-DspotlessFiles=$patterns"}
}

# class_path MODULE: that of its tests. Other modules are there as folders, whether or not the build has packed them.
class_path() {
  printf '%s\n' "$PWD/$1/target/test-classes:$PWD/$1/target/classes:$(<"$1/$CLASS_PATH_FILE")" | sed -E 's,/target/[^/:]+\.jar,/target/classes,g'
}

# start_java_job NAME MODULE LAUNCHER-OPTION…: in the module's folder.
# The classes of tests/support also seed the property tests of the modules that do not depend on it.
start_java_job() {
  local -a tags=()
  if ((!TEST_BREADTH)); then tags=(--exclude-tag breadth); fi
  start_job "$1" env -C "$2" "$JAVA_HOME/bin/java" "${TEST_JVM_FLAGS[@]}" -Djava.io.tmpdir="$TMPDIR" -cp "$(class_path "$2"):$PWD/tests/support/target/classes" \
    "${LAUNCHER[@]}" --details testfeed --config "jqwik.database=$TMPDIR/jqwik-$1" --reports-dir "$PWD/$JOB_LOGS/$1" "${tags[@]}" "${@:3}"
}

# selecting < SOURCES: the launcher's options that select these test classes, one a line.
selecting() { sed 's:\.java$::; s:/:.:g; s:^:--select-class=:'; }

# modules_but MODULE…: the folders of all other modules.
modules_but() { sed -n 's:.*<module>\(.*\)</module>.*:\1:p' pom.xml | grep -vxF -f <(printf '%s\n' packaging "$@"); }

# test_classes MODULE ENDING|ENDING…: the sources of its classes whose names end so, one a line.
test_classes() {
  if [[ -d $1/src/test/java ]]; then find "$1/src/test/java" -regextype posix-extended -regex ".*($2)\.java" -printf '%P\n' | sort; fi
}

# alone_classes MODULE: those of its test classes in which a test has @RunsAlone.
alone_classes() { grep -rlsE --include='*.java' '^ *@RunsAlone' "$1/src/test/java" | sed 's:.*/src/test/java/::' | sort || true; }

# quick_classes MODULE [ENDING|ENDING…]: its classes of `check.sh --quick`, and those with these endings.
# The loader's *ModeTest run whole loads in real time.
quick_classes() { test_classes "$1" "Test${2:+|$2}" | grep -v '/loader/.*ModeTest\.java$' | grep -vxF -f <(alone_classes "$1") || true; }

# check_classes MODULE: its classes of check.sh.
check_classes() { quick_classes "$1" "/($CHECK_ITS)IT" | grep -vE "$NOT_IN_CHECK" || true; }

# start_quick_jobs: the tests of `check.sh --quick`, the longest first.
start_quick_jobs() {
  local module
  local -a classes slow=(lib/http broker)
  for module in "${slow[@]}" $(modules_but "${slow[@]}"); do
    mapfile -t classes < <(quick_classes "$module" | selecting)
    if ((${#classes[@]} > 0)); then start_java_job "${module##*/}" "$module" "${classes[@]}"; fi
  done
}

# start_check_jobs: the tests of check.sh, the longest first. With its simulations, the broker's job would outlast all others.
start_check_jobs() {
  local module simulations=/broker/engine/
  local -a classes slow=(broker lib/http proxy)
  start_job whole-cell tests/runner/whole-cell.sh
  mapfile -t classes < <(check_classes broker | grep -F "$simulations" | selecting)
  if ((${#classes[@]} > 0)); then start_java_job check-simulations broker "${classes[@]}"; fi
  for module in "${slow[@]}" $(modules_but "${slow[@]}"); do
    mapfile -t classes < <(check_classes "$module" | grep -vF "$simulations" | selecting)
    if ((${#classes[@]} > 0)); then start_java_job "check-${module##*/}" "$module" "${classes[@]}"; fi
  done
}
