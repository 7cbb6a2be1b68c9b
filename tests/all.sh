#!/usr/bin/env bash
# Runs every test: builds once, then runs the Java tests of each module, the tests of the scripts and
# the check of the formatting side by side. Installs nothing. QUEENCELL_TEST_JOBS=N runs N jobs at once.
# QUEENCELL_TEST_SETUP names a program that runs beside the build; .ci/run installs tools with it.
set -euo pipefail
cd -- "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/.."
source tests/jobs.sh
source tests/maven.sh

# The modules whose tests take longest start first. A module that would outlast all others is dealt out to several jobs.
SLOW_MODULES=(broker tests/end-to-end proxy loader state-db http)
declare -A JOBS_OF_MODULE=([broker]=2)

# A service writes its class archive when it stops, so a short file with a whole cell starts before all other jobs.
LEAVES_ARCHIVES=tests/scripts/queue.bats
WAITS_LONGEST=tests/scripts/sqs.bats

# This test restarts a broker under load, within its clients' time-out: it needs the whole machine.
ALONE='CellCrashIT#aRestart*'

# start_module_jobs MODULE: its unit and integration tests.
start_module_jobs() {
  local classes job name=${1##*/} jobs=${JOBS_OF_MODULE[$1]:-1}
  for ((job = 1; job <= jobs; job++)); do
    classes=$(test_classes "$1" 'Test|IT' | awk -v job="$job" -v jobs="$jobs" 'NR % jobs == job % jobs' | paste -sd ,)
    if ((jobs > 1)); then name=${1##*/}-$job; fi
    if [[ -n $classes ]]; then start_java_job "$name" "$1" "$classes,!$ALONE"; fi
  done
}

if (($# > 0)); then
  printf '%s takes no arguments; CONTRIBUTING.md says how to run a part of the tests\n' "$0" >&2
  exit 2
fi
need_programs mvn
if [[ -z ${QUEENCELL_TEST_SETUP:-} ]]; then need_programs npx bats shellcheck shfmt; fi
use_jdk

printf 'Building, then %d to %d jobs at once; the logs are in %s\n' "$JOBS_AT_ONCE" "$JOBS_MAX" "$JOB_LOGS"
remove_unchecked_classes
start_build_job package
if [[ -n ${QUEENCELL_TEST_SETUP:-} ]]; then start_job setup "$QUEENCELL_TEST_SETUP"; fi
finish_jobs
# Makes the JDK of the scripts' tests, whose jars and class archives the Java tests use too.
(ROOT=$PWD && source tests/scripts/quick-java.bash)

start_java_job alone tests/end-to-end "$ALONE"
await_jobs
start_script_jobs "$LEAVES_ARCHIVES"
for module in "${SLOW_MODULES[@]}"; do start_module_jobs "$module"; done
start_script_jobs "$WAITS_LONGEST"
for file in "${SLOW_SCRIPT_TESTS[@]}"; do
  if [[ $file != @("$LEAVES_ARCHIVES"|"$WAITS_LONGEST") ]]; then start_script_jobs "$file"; fi
done
for module in $(modules_but "${SLOW_MODULES[@]}"); do start_module_jobs "$module"; done
start_job lint tests/lint.sh
start_job languages tests/lint/languages.sh
start_job spotless mvn -B -q spotless:check
start_script_jobs "${QUICK_SCRIPT_TESTS[@]}"
finish_jobs
printf 'all passed in %d s\n' "$SECONDS"
