#!/usr/bin/env bash
# Watches a long run: runpt.sh measures it, and every few minutes one check looks at what grows. Ends
# the run when something grows for good.
# shellcheck disable=SC2317 # traps call functions by name
# shellcheck source=/dev/null # checked on its own
source "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/lib/prelude.sh"

EVERY_S=300
WARM_UP_CHECKS=6
EVERY_S_MIN=5
EVERY_S_MAX=86400
WARM_UP_CHECKS_MAX=10000
EXIT_TREND=4
# The loader gives its last pushes and its drain their time after a signal.
END_S=600

usage() {
  cat <<'END'
Usage: tools/soak.sh [OPTIONS] OUTDIR RUN-ID -- LOADER-OPTIONS…

Runs `runpt.sh OUTDIR RUN-ID -- LOADER-OPTIONS` and checks the run every few minutes: throughput and
latency, the size of the broker's database and its dead rows, restarts and resident memory of each
process. Prints a row for each check and writes, in addition to the files of runpt.sh:

  RUN-ID.soak.csv       a row for each check
  RUN-ID.soak.json      the trends found, the first and the last check

  --every SECONDS       interval of the checks, 5 to 86400 (default 300)
  --warm-up CHECKS      number of initial checks to ignore, 0 to 10000 (default 6)
  --force               measure even on a busy machine (see runpt.sh -h)
  --home DIR            the cell's home (default $QUEENCELL_HOME, else .cell beside the scripts)

A trend stops the run: a value that rose (throughput: fell) in each third of the time after the warm-up,
significantly and by more than a threshold, or a process that restarts repeatedly.
A trend shows from the ninth check after the warm-up. The warm-up must last until retention removes as much
as arrives, and the broker's cache is full: over an hour for 200 MiB at 100 messages of 500 bytes a second.

Exit codes: 0 passed, 1 no cell or a busy machine, 2 wrong command line, 3 the verdict is FAIL, 4 a trend
stopped the run, 130 interrupted.

Example: tools/soak.sh out night -- -mode cloud -partitions 8 -rate 500 -duration 28800 -report 60
END
}

# check [--last]: one row. False when something grows for good. A check that fails is told and
# does not end the run.
check() {
  local status=0
  # Status 3 is an answer too: something is not well.
  cell_jar status --home "$QUEENCELL_HOME" --json >"$WORK/status.json" 2>"$WORK/status.err" || true
  if [[ ! -s $WORK/status.json ]]; then
    note "no status of the processes: $(tail -n 1 -- "$WORK/status.err")"
    printf '{}' >"$WORK/status.json"
  fi
  measure_jar soak --out "$OUT" --run-id "$RUN_ID" --status "$WORK/status.json" \
    --every "$EVERY_S" --warm-up "$WARM_UP_CHECKS" "$@" || status=$?
  if ((status == EXIT_TREND)); then return 1; fi
  if ((status != 0)); then note 'this check failed; the run continues'; fi
}

# wait_for_end SECONDS: whether the run ended within this time.
wait_for_end() {
  local deadline=$((SECONDS + $1))
  while is_alive "$POINT"; do
    if ((SECONDS >= deadline)); then return 1; fi
    sleep 1
  done
}

pass_on() {
  INTERRUPTED=true
  if [[ -n $POINT ]]; then send_signal TERM "$POINT"; else exit 130; fi
}

clean_up() {
  trap - EXIT
  # Three signals end a point at once; it cleans up behind itself.
  for _ in 1 2 3; do send_signal TERM "$POINT"; done
  rm -rf -- "$WORK"
}

# The loader opens its interval file at the first moment of the load.
load_began() { [[ -e $OUT/$RUN_ID-interval.csv ]]; }

watch_run() {
  # A check before the load would show nothing, and use up the warm-up.
  while is_alive "$POINT" && ! load_began; do sleep 0.2; done
  while ! wait_for_end "$EVERY_S"; do
    if ! check; then
      note 'a sustained trend was found; stopping the run'
      TREND=true
      send_signal TERM "$POINT"
      break
    fi
  done
  wait_for_end "$END_S" || note 'the run did not stop in time'
  STATUS=0
  wait "$POINT" || STATUS=$?
  POINT=''
}

POINT='' WORK='' STATUS='' TREND=false INTERRUPTED=false
take_point_options 'every= warm-up=' "$@"
EVERY_S=${OPT_EVERY:-$EVERY_S} WARM_UP_CHECKS=${OPT_WARM_UP:-$WARM_UP_CHECKS}
check_whole --every "$EVERY_S" "$EVERY_S_MIN" "$EVERY_S_MAX"
check_whole --warm-up "$WARM_UP_CHECKS" 0 "$WARM_UP_CHECKS_MAX"
need_running_cell "$OPT_HOME"
refuse_taken_run_id
find_jdk
WORK=$(mktemp -d)
trap clean_up EXIT
trap pass_on INT TERM HUP
# In a process group of its own: Ctrl-C reaches this script alone, which passes it on.
set -m
"$QUEENCELL_ROOT/runpt.sh" --home "$QUEENCELL_HOME" ${OPT_FORCE:+--force} "$OUT" "$RUN_ID" -- "${AFTER[@]}" \
  </dev/null >"$WORK/said" &
POINT=$!
set +m
watch_run
if load_began; then
  if ! $TREND; then check --last || true; fi
  # The intervals' lines are in RUN-ID.stdout; the end is what is left to say.
  grep -vE '^ +[0-9]+s offered |^config ' -- "$WORK/said" || true
else
  cat -- "$WORK/said"
fi
if $TREND && ! $INTERRUPTED; then exit "$EXIT_TREND"; fi
exit "$STATUS"
