#!/usr/bin/env bash
# Runs every test: builds once, then runs the Java tests of each module, the tests of the scripts and
# the check of the formatting side by side. Installs nothing. QUEENCELL_TEST_JOBS=N runs N jobs at once.
# `--since REF` runs only what the changes since that commit reach; with `--list` it only says what that is.
# QUEENCELL_TEST_SETUP names a program that runs beside the build; .ci/run installs tools with it.
set -euo pipefail
cd -- "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/.."
source tests/jobs.sh
source tests/maven.sh
source tests/reach.sh

# The modules whose tests take longest start first. A module that would outlast all others is dealt out to several jobs.
SLOW_MODULES=(broker tests/end-to-end proxy loader state-db http)
declare -A JOBS_OF_MODULE=([broker]=2)
# A changed service has most of a narrowed run's tests.
JOBS_OF_CHANGED_SERVICE=3

WAITS_LONGEST=tests/scripts/sqs.bats

# This test restarts a broker under load, within its clients' time-out: it needs the whole machine.
ALONE='.*CellCrashIT#aRestart.*'
ALONE_SOURCE=tests/end-to-end/src/test/java/dev/queencell/endtoend/CellCrashIT.java

# reached_classes MODULE
reached_classes() {
  local class
  for class in $(test_classes "$1" 'Test|IT'); do
    if is_reached "$1/src/test/java/$class"; then printf '%s\n' "$class"; fi
  done
}

# start_reached_scripts FILE…
start_reached_scripts() {
  local file
  for file in "$@"; do
    if is_reached "$file"; then start_script_jobs "$file"; fi
  done
}

# start_module_jobs MODULE: its unit and integration tests.
start_module_jobs() {
  local -a classes
  local job name=${1##*/} jobs=${JOBS_OF_MODULE[$1]:-1}
  if [[ -n ${CHANGED_SERVICES[$1]:-} ]]; then jobs=$JOBS_OF_CHANGED_SERVICE; fi
  for ((job = 1; job <= jobs; job++)); do
    mapfile -t classes < <(reached_classes "$1" | awk -v job="$job" -v jobs="$jobs" 'NR % jobs == job % jobs' | selecting)
    if ((jobs > 1)); then name=${1##*/}-$job; fi
    if ((${#classes[@]} > 0)); then start_java_job "$name" "$1" "${classes[@]}" --exclude-methodname "$ALONE"; fi
  done
}

list_tests
case $#:${1:-}:${3:-} in
  0::) reach "${TESTS[@]}" ;;
  2:--since: | 3:--since:--list)
    reach_since "$2"
    tell_reach
    if (($# == 3 || ${#REACHED[@]} == 0)); then exit 0; fi
    ;;
  *) SAID_STATUS=2 die 'it takes --since REF [--list], or nothing' ;;
esac
need_programs mvn python3
if [[ -z ${QUEENCELL_TEST_SETUP:-} ]]; then need_programs jq curl npx bats shellcheck shfmt; fi
use_jdk

printf 'Building, then %d to %d jobs at once; the logs are in %s\n' "$JOBS_AT_ONCE" "$JOBS_MAX" "$JOB_LOGS"
start_build_job package
if [[ -n ${QUEENCELL_TEST_SETUP:-} ]]; then start_job setup "$QUEENCELL_TEST_SETUP"; fi
require_jobs

# The checks use the CPUs while the tests wait for the seed's home and class archives.
if reaches_services; then start_job seed tests/scripts/seed-home.sh "$TEST_RUN_FOLDER/seed"; fi
if is_reached error-prone; then start_job error-prone tests/lint/error-prone.sh "${CHANGED_JAVA[@]}"; fi
if is_reached spotless; then start_spotless_job "${CHANGED_JAVA[@]}"; fi
await_job seed
for module in "${SLOW_MODULES[@]}"; do start_module_jobs "$module"; done
start_reached_scripts "$WAITS_LONGEST"
for file in "${SLOW_SCRIPT_TESTS[@]}"; do
  if [[ $file != "$WAITS_LONGEST" ]]; then start_reached_scripts "$file"; fi
done
for module in $(modules_but "${SLOW_MODULES[@]}"); do start_module_jobs "$module"; done
if is_reached lint; then start_job lint tests/lint.sh; fi
if is_reached languages; then start_job languages tests/lint/languages.sh; fi
start_reached_scripts "${QUICK_SCRIPT_TESTS[@]}"
await_jobs
if is_reached "$ALONE_SOURCE"; then start_java_job alone tests/end-to-end "$(selecting <<<"${ALONE_SOURCE#*/java/}")" --include-methodname "$ALONE"; fi
finish_jobs
