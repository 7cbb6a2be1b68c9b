# shellcheck shell=bash disable=SC2154
# Maven builds once and writes each module's class path; JUnit's console launcher runs the built classes.
# For all.sh and quick.sh, sourced after jobs.sh.

# Huge pages save compiler and tests about a tenth of their CPU time. A JVM goes without where Linux has none.
HUGE_PAGES='-XX:+UseTransparentHugePages -Xlog:pagesize=off'
CLASS_PATH_FILE=target/test-class-path

# use_jdk: makes Maven itself run on the JDK that builds, so that it compiles without starting another JVM.
use_jdk() {
  # shellcheck source=/dev/null # checked on its own
  JAVA_HOME=$(source tools/lib/jdk.sh && find_jdk javac && printf '%s' "$QUEENCELL_JDK")
  export JAVA_HOME MAVEN_OPTS="$HUGE_PAGES ${MAVEN_OPTS:-}"
}

# start_build_job PHASE: without Error Prone, which is a job of its own (lint/error-prone.sh).
start_build_job() {
  start_job build mvn -B --fail-at-end -T2 "$1" dependency:build-classpath -Dmdep.outputFile="$CLASS_PATH_FILE" \
    -DskipTests -Dmaven.compiler.fork=false -Djavac.checks=-proc:none -Dspotless.check.skip
}

# start_spotless_job [FILE…]: checks the formatting of these Java files, or of all.
start_spotless_job() {
  local patterns
  patterns=$(IFS=, && printf '%s' "${*/#/.*/}")
  start_job spotless mvn -B -q spotless:check ${1:+"-DspotlessFiles=$patterns"}
}

# class_path MODULE: that of its tests. Other modules are there as folders, whether or not the build has packed them.
class_path() {
  printf '%s\n' "$PWD/$1/target/test-classes:$PWD/$1/target/classes:$(<"$1/$CLASS_PATH_FILE")" | sed -E 's,/target/[^/:]+\.jar,/target/classes,g'
}

# start_java_job NAME MODULE LAUNCHER-OPTION…: in the module's folder, with the JVM flags that the pom gives surefire and failsafe.
start_java_job() {
  local -a flags
  read -r -a flags <<<"$(sed -n 's:.*<test.jvmFlags>\(.*\)</test.jvmFlags>:\1:p' pom.xml) $HUGE_PAGES"
  start_job "$1" env -C "$2" "$JAVA_HOME/bin/java" "${flags[@]}" -ea -Djava.io.tmpdir="$TMPDIR" -cp "$(class_path "$2")" \
    org.junit.platform.console.ConsoleLauncher execute --disable-banner --disable-ansi-colors --details testfeed --details-theme ascii \
    --fail-if-no-tests --include-classname '.*' --config "jqwik.database=$TMPDIR/jqwik-$1" --reports-dir "$PWD/$JOB_LOGS/$1" "${@:3}"
}

# selecting < SOURCES: the launcher's options that select these test classes, one a line.
selecting() { sed 's:\.java$::; s:/:.:g; s:^:--select-class=:'; }

# modules_but MODULE…: the folders of all other modules.
modules_but() { sed -n 's:.*<module>\(.*\)</module>.*:\1:p' pom.xml | grep -vxF -f <(printf '%s\n' packaging "$@"); }

# test_classes MODULE ENDING|ENDING…: the sources of its classes whose names end so, one a line.
test_classes() {
  if [[ -d $1/src/test/java ]]; then find "$1/src/test/java" -regextype posix-extended -regex ".*($2)\.java" -printf '%P\n' | sort; fi
}
