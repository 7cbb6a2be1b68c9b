# shellcheck shell=bash
# Runs test jobs side by side, for all.sh and check.sh. Each job has its own log. A job that fails
# stops no other, and the output ends with every failure. Sourced in the repository's top folder.

# shellcheck source=/dev/null # checked on its own
source "${BASH_SOURCE[0]%/*}/../../tools/lib/linux.sh"

# Tests wait for much of their time. While the CPUs idle, further jobs start, up to JOBS_MAX. A job takes about 1 GiB.
JOBS_AT_ONCE=${QUEENCELL_TEST_JOBS:-$(($(nproc) < 5 ? $(nproc) + 1 : 6))}
JOBS_MAX=${QUEENCELL_TEST_JOBS:-$(($(nproc) < 3 ? 2 * $(nproc) + 2 : 6))}
IDLE_WINDOW_S=3
IDLE_PERCENT_MIN=10
# What the temporary files of all running jobs may take.
TEMPORARY_GIB=6
JOB_DEADLINE=90m
JOB_LOGS=target/test-logs
FAILURE_LINES_MAX=150
# Only the jobs whose whole names match this regular expression start.
ONLY_JOBS='.*'
# 0 leaves out the tests with the tag `breadth`, and tells the others to try fewer seeds and variants.
export TEST_BREADTH=1

if ! [[ $JOBS_AT_ONCE =~ ^[1-9][0-9]?$ ]]; then
  printf "%s: QUEENCELL_TEST_JOBS is '%s'; it takes a whole number from 1 to 99\n" "$0" "$JOBS_AT_ONCE" >&2
  exit 2
fi

if ! [[ ${QUEENCELL_TEST_SEED:-} =~ ^[0-9]{0,18}$ ]]; then
  printf "%s: QUEENCELL_TEST_SEED is '%s'; it takes a whole number of up to 18 digits\n" "$0" "$QUEENCELL_TEST_SEED" >&2
  exit 2
fi

# The names of the running jobs and their first seconds, by process number.
RUNNING=() BEGAN=()
# The running jobs that start_idle_job started, by process number.
IDLE_JOBS=()
FAILED=()
# The CPU seconds and the name of each job that has ended.
COSTS=()
TESTS_PASSED=0 TESTS_FAILED=0 TESTS_SKIPPED=0 CPU_S=0

# memory_has_room: whether /dev/shm can hold the temporary files beside the jobs, and runs programs.
memory_has_room() {
  local free_kib available_kib
  [[ -d /dev/shm && -w /dev/shm && -z ${TMPDIR:-} ]] && ! grep -q ' /dev/shm .*noexec' /proc/mounts || return 1
  free_kib=$(df -Pk /dev/shm | awk 'NR == 2 {print $4}')
  available_kib=$(awk '$1 == "MemAvailable:" {print $2}' /proc/meminfo)
  ((free_kib >> 20 >= TEMPORARY_GIB && available_kib >> 20 >= TEMPORARY_GIB + JOBS_MAX))
}

export QUEENCELL_PATIENCE=${QUEENCELL_PATIENCE:-3}
# The jobs' temporary files, and what the bats files share: their JDK, and the ports that are given out.
if memory_has_room; then TMPDIR=/dev/shm; fi
TEST_RUN_FOLDER=$(mktemp -d -p "${TMPDIR:-/tmp}" tests.XXXXXX)
chmod 1777 -- "$TEST_RUN_FOLDER"
export TEST_RUN_FOLDER TMPDIR=$TEST_RUN_FOLDER
# Without cached bytecode, each of the tests' many Python programs compiles its libraries anew.
export PYTHONPYCACHEPREFIX=$TEST_RUN_FOLDER/bytecode
unset PYTHONDONTWRITEBYTECODE
mkdir -p -- "$JOB_LOGS"

# Waiting for a line that never comes starts no process, as thousands of calls of sleep would.
exec {SILENT_PIPE}<> <(:)

# Jobs get the signal of Ctrl-C, after which bats still takes its cells down.
stop_jobs() {
  if ((${#RUNNING[@]} > 0)); then kill -INT "${!RUNNING[@]}" 2>/dev/null || true; fi
  wait
  rm -rf -- "$TEST_RUN_FOLDER"
}
trap stop_jobs EXIT
trap 'exit 130' INT TERM HUP

# shellcheck source=/dev/null # checked on its own
source "${BASH_SOURCE[0]%/*}/../../tools/lib/say.sh"

is_wanted() { [[ $1 =~ ^($ONLY_JOBS)$ ]]; }

# start_job NAME COMMAND…: waits for a free place first. Linux shares the CPUs out by session, so a
# session for each job keeps a test with many threads from starving the others.
start_job() {
  local -a cpu_timer=()
  if ! is_wanted "$1"; then return 0; fi
  if command -v python3 >/dev/null; then cpu_timer=(tests/runner/cpu-time.py "$TEST_RUN_FOLDER/$1.cpu"); fi
  await_place
  setsid env --default-signal=INT,QUIT PYTHONCOERCECLOCALE=0 timeout --verbose --signal INT --kill-after 2m "$JOB_DEADLINE" \
    "${cpu_timer[@]}" "${@:2}" >"$JOB_LOGS/$1.log" 2>&1 </dev/null {SILENT_PIPE}<&- &
  RUNNING[$!]=$1 BEGAN[$!]=$SECONDS
}

# start_idle_job NAME COMMAND…: a job without time-outs of its own, which gets the CPU time that the others leave and
# takes none of their places. Where Linux shares by session, the session's priority counts, and not the process's.
start_idle_job() {
  if ! is_wanted "$1"; then return 0; fi
  JOB_DEADLINE=3h start_job "$1" nice -n 19 sh -c 'echo 19 2>/dev/null >/proc/self/autogroup; exec "$@"' sh "${@:2}"
  IDLE_JOBS[$!]=$1
}

places_taken() { ((${#RUNNING[@]} - ${#IDLE_JOBS[@]} >= $1)); }

# await_place: returns when fewer than JOBS_AT_ONCE jobs run, or fewer than JOBS_MAX on CPUs that idle.
await_place() {
  local idle total idle_before total_before since=$SECONDS
  read -r idle_before total_before < <(cpu_ticks)
  while places_taken "$JOBS_AT_ONCE"; do
    collect_jobs
    if ((SECONDS - since < IDLE_WINDOW_S)); then continue; fi
    read -r idle total < <(cpu_ticks)
    if ! places_taken "$JOBS_MAX" && ((100 * (idle - idle_before) >= IDLE_PERCENT_MIN * (total - total_before))); then return 0; fi
    idle_before=$idle total_before=$total since=$SECONDS
  done
}

# cpu_ticks: the idle time and the whole time of all CPUs so far. Time at a low priority counts as idle, unless this run has one.
cpu_ticks() {
  awk -v niceness="$(nice)" '$1 == "cpu" {printf "%.0f %.0f\n", $5 + $6 + (niceness > 0 ? 0 : $3), $2 + $3 + $4 + $5 + $6 + $7 + $8 + $9}' /proc/stat
}

await_jobs() { while ((${#RUNNING[@]} > 0)); do collect_jobs; done; }

# await_job NAME
await_job() { while [[ " ${RUNNING[*]} " == *" $1 "* ]]; do collect_jobs; done; }

# collect_jobs: waits a moment, and prints a line for each job that has ended.
collect_jobs() {
  local pid status
  read -r -t 0.3 -u "$SILENT_PIPE" || true
  for pid in "${!RUNNING[@]}"; do
    if kill -0 "$pid" 2>/dev/null; then continue; fi
    wait "$pid" && status=0 || status=$?
    tell_job "${RUNNING[pid]}" "$status" $((SECONDS - BEGAN[pid]))
    unset 'RUNNING[pid]' 'IDLE_JOBS[pid]'
  done
}

# tell_job NAME STATUS SECONDS: a job that fails without a failed test, such as a linter, counts as one failure.
tell_job() {
  local passed failed skipped cpu_s='' tests='' result=passed
  read -r passed failed skipped < <(counts "$JOB_LOGS/$1.log")
  if [[ -s $TEST_RUN_FOLDER/$1.cpu ]]; then cpu_s=$(<"$TEST_RUN_FOLDER/$1.cpu") COSTS+=("$cpu_s $1"); fi
  if ((passed + failed + skipped > 0)); then printf -v tests '%4d tests' $((passed + failed + skipped)); fi
  if ((skipped > 0)); then tests+=", $skipped skipped"; fi
  if (($2 != 0 && failed == 0)); then failed=1; fi
  if ((failed > 0)); then result=FAILED FAILED+=("$1"); fi
  printf '%s %5d s %11s  %-26s%s\n' "$result" "$3" "${cpu_s:+$cpu_s s CPU}" "$1" "$tests"
  ((TESTS_PASSED += passed, TESTS_FAILED += failed, TESTS_SKIPPED += skipped, CPU_S += cpu_s)) || true
}

# counts LOG: the tests that passed, failed and were skipped, as JUnit's launcher or bats tells them. A JVM that
# ends before its tests do counts as a failure, whatever its status.
counts() {
  awk '/^\[ +[0-9]+ tests successful +\]$/ {passed += $2}
    /^\[ +[0-9]+ (tests|containers) failed +\]$/ {failed += $2}
    /^\[ +[0-9]+ tests (skipped|aborted) +\]$/ {skipped += $2}
    /^ok [0-9]+ / {if (/ # skip/) skipped++; else passed++}
    /^not ok [0-9]+ / {failed++}
    / :: STARTED$/ {unfinished = 1}
    /^Test run finished/ {unfinished = 0}
    END {print passed + 0, failed + unfinished, skipped + 0}' "$1"
}

# failures LOG: the launcher's failed tests with their stack traces; of another log, all but passed tests and Maven's
# remarks. A warning of the compiler begins with a path, and stays.
failures() {
  if grep -aq ' :: FAILED$' "$1"; then
    awk '!/^\t/ {failed = / :: FAILED$/} failed && !/^\t+at (org\.junit|net\.jqwik|java\.base)/' "$1"
  else
    sed '/^ok [0-9]/d; / :: SUCCESSFUL$/d; /^\[INFO\]/d; /^\[WARNING\] [^/]/d' "$1"
  fi
}

# tell_costs: waits for all jobs, and lists their CPU time, the dearest first.
tell_costs() {
  await_jobs
  if ((CPU_S == 0)); then return 0; fi
  printf '\n=== CPU time of each job\n'
  printf '%s\n' "${COSTS[@]}" | sort -k 1,1nr -k 2 | awk -v all="$CPU_S" '{printf "%6d s %3.0f%%  %s\n", $1, 100 * $1 / all, $2}'
}

# finish_jobs: waits for all jobs, tells every failure and the sum, and ends the script.
finish_jobs() {
  local name cpu=''
  await_jobs
  if ((CPU_S > 0)); then cpu=", $CPU_S s CPU"; fi
  for name in "${FAILED[@]}"; do
    printf '\n=== %s failed; the whole log is %s\n' "$name" "$JOB_LOGS/$name.log"
    failures "$JOB_LOGS/$name.log" | abridge
  done
  printf '\n%d s%s, %d tests skipped%s\n' "$SECONDS" "$cpu" "$TESTS_SKIPPED" "${FAILED[*]:+; FAILED: ${FAILED[*]}}"
  printf '%d passed, %d failed\n' "$TESTS_PASSED" "$TESTS_FAILED"
  # .ci/run adds the unexpected skips to these totals.
  say "$TESTS_PASSED $TESTS_FAILED ${FAILED[*]}" >"$JOB_LOGS/totals"
  exit $((${#FAILED[@]} > 0))
}

# require_jobs: waits for all jobs, and ends the script after a failure.
require_jobs() {
  await_jobs
  if ((${#FAILED[@]} > 0)); then finish_jobs; fi
}

# abridge: keeps the first and the last lines of each failure.
abridge() {
  awk -v half=$((FAILURE_LINES_MAX / 2)) '
    function flush(i) {
      for (i = 1; i <= n; i++) if (i <= half || i > n - half) print line[i]; else if (i == half + 1) print "…"
      n = 0
    }
    /^(not ok |\[ERROR\] )| :: FAILED$/ {flush()}
    {line[++n] = substr($0, 1, 1000)}
    END {flush()}'
}

# The .bats files that start JVMs take long, and start before the others.
STARTS_JVMS='load (cells|quick-java)'
mapfile -t SLOW_SCRIPT_TESTS < <(grep -rlxE --include='*.bats' "$STARTS_JVMS" tests | sort)
mapfile -t QUICK_SCRIPT_TESTS < <(grep -rLxE --include='*.bats' "$STARTS_JVMS" tests | sort)

# start_script_job FILE
start_script_job() {
  local -a tags=()
  if ((!TEST_BREADTH)); then tags=(--filter-tags '!breadth'); fi
  start_job "${1##*/}" bats --tap --timing "${tags[@]}" "$1"
}
