# shellcheck shell=bash
# Runs test jobs side by side, for all.sh and run.sh. Each job writes to its own log. A job that fails
# stops no other, and the output ends with every failure. Sourced in the repository's top folder.

# Tests wait about a third of their time. A job takes up to 2 GiB.
JOBS_AT_ONCE=${QUEENCELL_TEST_JOBS:-$(($(nproc) < 5 ? $(nproc) + 1 : 6))}
JOB_DEADLINE=60m
JOB_LOGS=target/test-logs
FAILURE_LINES_MAX=150

if ! [[ $JOBS_AT_ONCE =~ ^[1-9][0-9]?$ ]]; then
  printf "%s: QUEENCELL_TEST_JOBS is '%s'; it takes a whole number from 1 to 99\n" "$0" "$JOBS_AT_ONCE" >&2
  exit 2
fi

# The names of the running jobs and their first seconds, by process number.
RUNNING=() BEGAN=()
FAILED=()

export QUEENCELL_PATIENCE=${QUEENCELL_PATIENCE:-3}
# free_port_base in scripts/cells.bash notes here which ports it has given out.
TAKEN_PORTS=$(mktemp -d)
export TAKEN_PORTS
mkdir -p -- "$JOB_LOGS"

# Jobs get the signal of Ctrl-C, after which bats still takes its cells down.
stop_jobs() {
  if ((${#RUNNING[@]} > 0)); then kill -INT "${!RUNNING[@]}" 2>/dev/null || true; fi
  wait
  rm -rf -- "$TAKEN_PORTS"
}
trap stop_jobs EXIT
trap 'exit 130' INT TERM HUP

# shellcheck source=/dev/null # checked on its own
source "${BASH_SOURCE[0]%/*}/../tools/lib/say.sh"

# start_job NAME COMMAND…: waits for a free place first. Linux shares the CPUs out by session, so a
# session for each job keeps a test with many threads from starving the others.
start_job() {
  await_jobs $((JOBS_AT_ONCE - 1))
  setsid env --default-signal=INT,QUIT timeout --verbose --signal INT --kill-after 2m "$JOB_DEADLINE" "${@:2}" >"$JOB_LOGS/$1.log" 2>&1 </dev/null &
  RUNNING[$!]=$1 BEGAN[$!]=$SECONDS
}

# await_jobs COUNT: waits until at most so many jobs run, and prints a line for each that has ended.
await_jobs() {
  local pid name result
  while ((${#RUNNING[@]} > $1)); do
    sleep 0.3
    for pid in "${!RUNNING[@]}"; do
      if kill -0 "$pid" 2>/dev/null; then continue; fi
      name=${RUNNING[pid]} result=passed
      if ! wait "$pid"; then result=FAILED FAILED+=("$name"); fi
      printf '%s %5d s  %-26s%s\n' "$result" $((SECONDS - BEGAN[pid])) "$name" "$(counts "$JOB_LOGS/$name.log")"
      unset 'RUNNING[pid]'
    done
  done
}

# counts LOG: how many tests Maven or bats ran.
counts() {
  awk '/Tests run: .*Skipped: [0-9]+$/ {tests = $4 + 0; skipped = $NF}
    /^(not )?ok [0-9]+ / {tests++; skipped += / # skip/}
    END {if (tests) printf "%4d tests%s", tests, skipped ? ", " skipped " skipped" : ""}' "$1"
}

# failures LOG: Maven's list of failed tests; without that list, all but passed tests and Maven's
# remarks. A warning of the compiler begins with a path, and stays.
failures() {
  if grep -aq '^\[ERROR\] Tests run: .*[0-9]$' "$1"; then
    sed -n '/^\[INFO\] Results:/,/-> \[Help 1\]/{/^\[INFO\]/!p}' "$1"
  else
    sed '/^ok [0-9]/d; /^\[INFO\]/d; /^\[WARNING\] [^/]/d' "$1"
  fi
}

# finish_jobs: waits for all jobs; after a failure, ends the script with status 1.
finish_jobs() {
  local name
  await_jobs 0
  if ((${#FAILED[@]} == 0)); then return 0; fi
  for name in "${FAILED[@]}"; do
    printf '\n=== %s failed; the whole log is %s\n' "$name" "$JOB_LOGS/$name.log"
    failures "$JOB_LOGS/$name.log" | abridge
  done
  printf '\nFAILED after %d s: %s\n' "$SECONDS" "${FAILED[*]}"
  exit 1
}

# abridge: keeps the first and the last lines of each failure.
abridge() {
  awk -v half=$((FAILURE_LINES_MAX / 2)) '
    function flush(i) {
      for (i = 1; i <= n; i++) if (i <= half || i > n - half) print line[i]; else if (i == half + 1) print "…"
      n = 0
    }
    /^(not ok |\[ERROR\] )/ {flush()}
    {line[++n] = substr($0, 1, 1000)}
    END {flush()}'
}

# start_script_jobs [FILE…]: a job for each .bats file, and the lint. Without FILE all files run, first
# those that bring up cells, which take longest.
start_script_jobs() {
  local file
  local -a files=("$@")
  if (($# == 0)); then
    mapfile -t files < <(grep -rlx --include='*.bats' 'load cells' tests | sort && grep -rLx --include='*.bats' 'load cells' tests | sort)
  fi
  for file in "${files[@]}"; do start_job "${file##*/}" bats --tap --timing "$file"; done
  start_job lint tests/lint.sh
}
