#!/usr/bin/env bash
# Runs every test. It builds once, and then runs each module's Java tests, the scripts' tests and the format checks as
# parallel jobs. It installs nothing but a missing JDK or Maven. QUEENCELL_TEST_JOBS=N runs N jobs at once.
#
#   --since REF      run only the tests that the changes since that commit affect; with --list, only list them
#   --gate           skip the tests tagged @Breadth, as .ci/run does
#   --only JOB|JOB…  run only these jobs
#   --no-build       use the last build
set -euo pipefail
cd -- "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/.."
source tests/runner/jobs.sh
source tests/runner/maven.sh
source tests/runner/reach.sh

# The modules whose tests take longest start first. A module that would outlast all others is dealt out to several jobs.
SLOW_MODULES=(tests/end-to-end broker proxy loader state-db lib/http)
declare -A JOBS_OF_MODULE=([broker]=2)
# A changed service has most of a narrowed run's tests.
JOBS_OF_CHANGED_SERVICE=3
# These classes of tests/end-to-end share no cell with the others, and are jobs of their own.
TIDY_CLASSES='/(tidy|growth)/'
CONSOLE_CLASSES=/endtoend/Console

# These start first, since they have many steps in a row, or wait for much of their time.
LONG_SCRIPT_TESTS=(tests/scripts/{backup-restore,libraries,sqs}.bats)

# reached_classes MODULE: without the classes that run alone as a whole.
reached_classes() {
  local class
  for class in $(test_classes "$1" 'Test|IT'); do
    if is_reached "$1/src/test/java/$class" && ! grep -q '^@RunsAlone' "$1/src/test/java/$class"; then printf '%s\n' "$class"; fi
  done
}

conformance_classes() {
  if [[ " ${!REACHED[*]}" == *Conformance* ]]; then test_classes broker 'Conformance[A-Za-z]*IT'; fi
}

# start_reached_scripts FILE…
start_reached_scripts() {
  local file
  for file in "$@"; do
    if is_reached "$file"; then start_script_job "$file"; fi
  done
}

# start_classes_job NAME MODULE < CLASSES
start_classes_job() {
  local -a classes
  mapfile -t classes < <(selecting)
  if ((${#classes[@]} > 0)); then start_java_job "$1" "$2" "${classes[@]}" --exclude-tag alone; fi
}

# start_module_jobs MODULE: its unit and integration tests.
start_module_jobs() {
  local job name=${1##*/} jobs=${JOBS_OF_MODULE[$1]:-1}
  if [[ -n ${CHANGED_SERVICES[$1]:-} ]]; then jobs=$JOBS_OF_CHANGED_SERVICE; fi
  for ((job = 1; job <= jobs; job++)); do
    if ((jobs > 1)); then name=${1##*/}-$job; fi
    start_classes_job "$name" "$1" < <(reached_classes "$1" | grep -vE "$TIDY_CLASSES|$CONSOLE_CLASSES" |
      awk -v job="$job" -v jobs="$jobs" 'NR % jobs == job % jobs')
  done
}

# runs_alone_in_gate SOURCE: whether a paragraph of it has @RunsAlone without @Breadth.
runs_alone_in_gate() { awk -v RS= '/@RunsAlone/ && !/@Breadth/ {found = 1} END {exit !found}' "$1"; }

# run_alone MODULE: its tests with @RunsAlone, one class after the other.
run_alone() {
  local class
  for class in $(alone_classes "$1"); do
    if ! is_reached "$1/src/test/java/$class"; then continue; fi
    if ((!TEST_BREADTH)) && ! runs_alone_in_gate "$1/src/test/java/$class"; then continue; fi
    while places_taken 1; do collect_jobs; done
    start_java_job "alone-$(basename -- "$class" .java)" "$1" "$(selecting <<<"$class")" --include-tag alone
  done
}

reach_all_but_check() {
  local module class
  reach "${TESTS[@]}"
  for module in $(modules_but ''); do
    for class in $(check_classes "$module"); do unset "REACHED[$module/src/test/java/$class]"; done
  done
}

# leave_out_breadth: a file that is breadth as a whole gets no job, which would fail for having no test.
leave_out_breadth() {
  local test
  TEST_BREADTH=0
  while IFS= read -r test; do unset "REACHED[$test]"; done < <(grep -slxE '@Breadth|# bats file_tags=breadth' -- "${TESTS[@]}")
}

refuse_options() { SAID_STATUS=2 die 'it takes --since REF [--list] or --gate, and --only JOB and --no-build'; }

builds=true only='' scope=()
while (($# > 0)); do
  case $1 in
    --no-build) builds=false ;;
    --only) if [[ -n ${2:-} ]]; then only=$2 && shift; else refuse_options; fi ;;
    *) scope+=("$1") ;;
  esac
  shift
done
set -- "${scope[@]}"

list_tests
case $#:${1:-}:${3:-} in
  0::) reach_all_but_check ;;
  1:--gate:)
    reach_all_but_check
    leave_out_breadth
    ;;
  2:--since: | 3:--since:--list)
    reach_since "$2"
    tell_reach
    if (($# == 3 || ${#REACHED[@]} == 0)); then exit 0; fi
    ;;
  *) refuse_options ;;
esac
if [[ -z ${QUEENCELL_TEST_SETUP:-} ]]; then need_programs git python3 jq curl npx bats shellcheck shfmt; fi
if $builds; then build package; else use_jdk; fi
ONLY_JOBS=${only:-$ONLY_JOBS} BEGAN=()

# The checks use the CPUs while the tests wait for the seed's home and class archives. They also fail most often.
if reaches_services; then start_job seed tests/scripts/seed-home.sh "$TEST_RUN_FOLDER/seed"; fi
if is_reached error-prone; then start_idle_job error-prone tests/lint/error-prone.sh "${CHANGED_JAVA[@]}"; fi
start_classes_job tidy tests/end-to-end < <(reached_classes tests/end-to-end | grep -E "$TIDY_CLASSES")
if is_reached spotless; then start_spotless_job "${CHANGED_JAVA[@]}"; fi
if is_reached lint; then start_job lint tests/lint/shell.sh; fi
if is_reached languages; then start_job languages tests/lint/languages.sh; fi
await_job seed
start_reached_scripts "${LONG_SCRIPT_TESTS[@]}"
start_classes_job browser tests/end-to-end < <(reached_classes tests/end-to-end | grep -E "$CONSOLE_CLASSES")
for module in "${SLOW_MODULES[@]}"; do start_module_jobs "$module"; done
if [[ ${1:-} == @(|--gate) ]]; then start_check_jobs; fi
for file in "${SLOW_SCRIPT_TESTS[@]}"; do
  if [[ " ${LONG_SCRIPT_TESTS[*]} " != *" $file "* ]]; then start_reached_scripts "$file"; fi
done
# The conformance tests once more, on a broker that keeps nothing idle in memory.
JAVA_TOOL_OPTIONS="${JAVA_TOOL_OPTIONS:-} -Dqueencell.pageOutAtOnce=true -Dqueencell.unloadAtOnce=true" \
  start_classes_job conformance-unloaded broker < <(conformance_classes)
for module in $(modules_but "${SLOW_MODULES[@]}"); do start_module_jobs "$module"; done
start_reached_scripts "${QUICK_SCRIPT_TESTS[@]}"
for module in $(modules_but ''); do run_alone "$module"; done
if [[ -n $only ]] && ((${#BEGAN[@]} == 0)); then SAID_STATUS=2 die "--only is '$only', and no job has that name"; fi
tell_costs
finish_jobs
