#!/usr/bin/env bash
# Runs every test: builds once, then runs the Java tests of each module, the tests of the scripts and
# the check of the formatting side by side. Installs nothing. QUEENCELL_TEST_JOBS=N runs N jobs at once.
set -euo pipefail
cd -- "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/.."
source tests/jobs.sh

# The modules whose tests take longest start first, and the others after the scripts' tests.
SLOW_MODULES=(broker tests/end-to-end loader proxy state-db http)

# This test restarts a broker under load, within its clients' time-out: it needs the whole machine.
ALONE='CellCrashIT#aRestart*'

# start_java_job NAME MODULE TESTS: Maven finds the other modules' classes only after the phase compile,
# which must write nothing while other jobs read them.
start_java_job() {
  start_job "$1" mvn -B -pl "$2" -am compile surefire:test -Dtest="$3" -Dsurefire.failIfNoSpecifiedTests=false \
    -Dmaven.main.skip -Dmaven.resources.skip -Dmaven.gitcommitid.skip -Dspotless.check.skip
}

# start_module_job MODULE: its unit and integration tests.
start_module_job() {
  local classes
  if [[ ! -d $1/src/test/java ]]; then return 0; fi
  classes=$(find "$1/src/test/java" \( -name '*Test.java' -o -name '*IT.java' \) -printf '%P,')
  if [[ -z $classes ]]; then return 0; fi
  start_java_job "${1##*/}" "$1" "$classes!$ALONE"
}

if (($# > 0)); then
  printf '%s takes no arguments; CONTRIBUTING.md says how to run a part of the tests\n' "$0" >&2
  exit 2
fi
need_programs mvn npx bats shellcheck shfmt
# shellcheck source=/dev/null # checked on its own
JAVA_HOME=$(source tools/lib/jdk.sh && find_jdk javac && printf '%s' "$QUEENCELL_JDK")
export JAVA_HOME

printf 'Building, then %d jobs at once; the logs are in %s\n' "$JOBS_AT_ONCE" "$JOB_LOGS"
# The one test makes Maven fetch its test runner before several jobs ask for it at once.
start_job build mvn -B --fail-at-end -T2 package -Dmaven.compiler.fork=false -Dtest=AwaitTest -Dsurefire.failIfNoSpecifiedTests=false -Dspotless.check.skip
finish_jobs

start_java_job alone tests/end-to-end "$ALONE"
await_jobs 0
for module in "${SLOW_MODULES[@]}"; do start_module_job "$module"; done
# shellcheck disable=SC2119 # no file means all files
start_script_jobs
while read -r module; do
  if [[ " ${SLOW_MODULES[*]} " != *" $module "* ]]; then start_module_job "$module"; fi
done < <(sed -n 's:.*<module>\(.*\)</module>.*:\1:p' pom.xml)
start_job languages tests/lint/languages.sh
start_job spotless mvn -B -q spotless:check
finish_jobs
printf 'all passed in %d s\n' "$SECONDS"
