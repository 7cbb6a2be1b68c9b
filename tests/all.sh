#!/usr/bin/env bash
# Runs every test: builds once, then runs the Java tests of each module, the tests of the scripts and
# the check of the formatting side by side. Installs only a missing JDK or Maven. QUEENCELL_TEST_JOBS=N runs N jobs at once.
# `--since REF` runs only what the changes since that commit reach; with `--list` it only says what that is.
# `--rest` follows check.sh: it uses that build, and leaves out those tests.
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

# reached_classes MODULE: without the classes that run alone as a whole.
reached_classes() {
  local class
  for class in $(test_classes "$1" 'Test|IT'); do
    if is_reached "$1/src/test/java/$class" && ! grep -q '^@RunsAlone' "$1/src/test/java/$class"; then printf '%s\n' "$class"; fi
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
    if ((${#classes[@]} > 0)); then start_java_job "$name" "$1" "${classes[@]}" --exclude-tag alone; fi
  done
}

# run_alone MODULE: its tests with @RunsAlone, one class after the other.
run_alone() {
  local class
  for class in $(alone_classes "$1"); do
    if ! is_reached "$1/src/test/java/$class"; then continue; fi
    while places_taken 1; do collect_jobs; done
    start_java_job "alone-$(basename -- "$class" .java)" "$1" "$(selecting <<<"$class")" --include-tag alone
  done
}

reach_rest() {
  local module class
  if [[ ! -e $JOB_LOGS/built ]]; then die '--rest needs the build of tests/check.sh; run that first'; fi
  reach "${TESTS[@]}"
  for module in $(modules_but ''); do
    for class in $(check_classes "$module"); do unset "REACHED[$module/src/test/java/$class]"; done
  done
}

list_tests
case $#:${1:-}:${3:-} in
  0::) reach "${TESTS[@]}" ;;
  1:--rest:) reach_rest ;;
  2:--since: | 3:--since:--list)
    reach_since "$2"
    tell_reach
    if (($# == 3 || ${#REACHED[@]} == 0)); then exit 0; fi
    ;;
  *) SAID_STATUS=2 die 'it takes --since REF [--list], --rest, or nothing' ;;
esac
if [[ -z ${QUEENCELL_TEST_SETUP:-} ]]; then need_programs python3 jq curl npx bats shellcheck shfmt; fi
if [[ ${1:-} == --rest ]]; then use_jdk; else build package; fi

# The checks use the CPUs while the tests wait for the seed's home and class archives.
if reaches_services; then start_job seed tests/scripts/seed-home.sh "$TEST_RUN_FOLDER/seed"; fi
if is_reached error-prone; then start_idle_job error-prone tests/lint/error-prone.sh "${CHANGED_JAVA[@]}"; fi
if is_reached spotless; then start_spotless_job "${CHANGED_JAVA[@]}"; fi
if is_reached lint; then start_job lint tests/lint.sh; fi
await_job seed
if (($# == 0)); then start_job whole-cell tests/whole-cell.sh; fi
for module in "${SLOW_MODULES[@]}"; do start_module_jobs "$module"; done
start_reached_scripts "$WAITS_LONGEST"
for file in "${SLOW_SCRIPT_TESTS[@]}"; do
  if [[ $file != "$WAITS_LONGEST" ]]; then start_reached_scripts "$file"; fi
done
for module in $(modules_but "${SLOW_MODULES[@]}"); do start_module_jobs "$module"; done
if is_reached languages; then start_job languages tests/lint/languages.sh; fi
start_reached_scripts "${QUICK_SCRIPT_TESTS[@]}"
for module in $(modules_but ''); do run_alone "$module"; done
finish_jobs
