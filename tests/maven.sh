# shellcheck shell=bash
# The jobs that run Maven, for all.sh and quick.sh. Sourced after jobs.sh.

# Huge pages save compiler and tests about a tenth of their CPU time. A JVM goes without where Linux has none.
HUGE_PAGES='-XX:+UseTransparentHugePages -Xlog:pagesize=off'

# use_jdk: makes Maven itself run on the JDK that builds, so that it compiles without starting another JVM.
use_jdk() {
  # shellcheck source=/dev/null # checked on its own
  JAVA_HOME=$(source tools/lib/jdk.sh && find_jdk javac && printf '%s' "$QUEENCELL_JDK")
  export JAVA_HOME MAVEN_OPTS="$HUGE_PAGES ${MAVEN_OPTS:-}"
}

# quick.sh compiles without Error Prone, and leaves this file. Maven would take those classes for up to date.
UNCHECKED_CLASSES=target/unchecked-classes

# remove_unchecked_classes: the next build then runs Error Prone on every module.
remove_unchecked_classes() {
  local module
  if [[ ! -e $UNCHECKED_CLASSES ]]; then return 0; fi
  for module in $(modules_but ''); do rm -rf -- "$module"/target/{classes,test-classes}; done
  rm -- "$UNCHECKED_CLASSES"
}

# start_build_job PHASE [OPTION…]: the one test makes Maven fetch its test runner before several jobs ask for it at once.
start_build_job() {
  start_job build mvn -B --fail-at-end -T2 "$@" -Dmaven.compiler.fork=false -Dtest=AwaitTest \
    -Dsurefire.failIfNoSpecifiedTests=false -Dspotless.check.skip
}

# start_java_job NAME MODULE TESTS: Maven finds the other modules' classes only after the phase compile,
# which must write nothing while other jobs read them.
start_java_job() {
  start_job "$1" mvn -B -pl "$2" -am compile surefire:test -Dtest="$3" -Dsurefire.failIfNoSpecifiedTests=false \
    -Dmaven.main.skip -Dmaven.resources.skip -Dmaven.gitcommitid.skip -Dspotless.check.skip \
    -Dtest.hostFlags="$HUGE_PAGES" -Dtest.tmpdir="$TMPDIR" -DtempDir="surefire-$1" -Djqwik.database="$TMPDIR/jqwik-$1"
}

# modules_but MODULE…: the folders of all other modules.
modules_but() { sed -n 's:.*<module>\(.*\)</module>.*:\1:p' pom.xml | grep -vxF -f <(printf '%s\n' "$@"); }

# test_classes MODULE ENDING|ENDING…: the sources of its classes whose names end so, one a line.
test_classes() {
  if [[ -d $1/src/test/java ]]; then find "$1/src/test/java" -regextype posix-extended -regex ".*($2)\.java" -printf '%P\n' | sort; fi
}
