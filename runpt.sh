#!/usr/bin/env bash
# Runs one load test (a point). While the load generator runs, a sampler outside the cell's caps records the
# cell's resource usage. The script then merges both results into one summary.
# shellcheck disable=SC2317 # traps and wait_until call functions by name
# shellcheck source=/dev/null # checked on its own
source "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/tools/lib/prelude.sh"

SAMPLER_READY_MS=$((30000 * PATIENCE))
SAMPLER_STOP_MS=$((30000 * PATIENCE))
# What a point leaves, after its RUN-ID.
POINT_FILES=(
  .stdout .json -interval.csv .hlog .summary.json .sample.json .sampler.log .shape.txt
  .cpu.csv .pg.csv .waits.csv .threads.csv .metrics.csv .statements.csv
)
EXIT_CROSSED=4
# The loader's lines that only RUN-ID.stdout gets: they report nothing, or what the summary's table repeats.
OFF_SCREEN=(
  '^ *[0-9]+s offered 0/s accepted 0/s delivered 0/s shed 0/s open 0 inflight 0 .* errors 0 '
  '^tenant [0-9]+ accepted ([0-9]+) delivered \1( [a-z]+ 0)+ (PASS|UNVERIFIED)$'
  '^(… and [0-9]+ more tenants|offered |end to end |THE LOADER WAS SATURATED|VERDICT: )'
)
RUN_ID_PATTERN='^[A-Za-z0-9][A-Za-z0-9._-]{0,99}$'

usage() {
  cat <<END
Usage: runpt.sh [OPTIONS] OUTDIR RUN-ID -- LOADER-OPTIONS…

Runs one load test (a point) against the running cell. It starts the load generator, loader.sh, with
LOADER-OPTIONS, and samples the cell's resource usage once per second.

  --home DIR          the cell's data directory (default: \$QUEENCELL_HOME, else .cell beside the scripts)
  --shape NAME        use a standard workload, and create its tenants; LOADER-OPTIONS override its options
  --report            also write OUTDIR/report.html, as tools/report.sh does
  --force             measure even on a busy machine

Thresholds (a figure that can't be measured counts as exceeding its threshold):
  --rate-held                    the cell must sustain the requested rate
  --p99-limit-ms MS              the maximum p99 latency; at a fixed rate, 97% of the messages must also arrive
  --growth-limit-mib MIB         the database's maximum growth per hour, measured over the last third of the
                                 load; the load must last at least 120 s, and at least twice the retention
  --memory-growth-limit-mib MIB  the same limit for the broker's memory, excluding the page cache

$(shape_usage)

Files in OUTDIR:
  RUN-ID.summary.json   the results for the time at the full rate, excluding ramp-up and drain
  RUN-ID.json …         the loader's results (see loader.sh -help)
  RUN-ID.stdout         the loader's output
  RUN-ID.shape.txt      the cell's caps, processes and settings, and the load average before and after
  RUN-ID.cpu.csv        CPU, throttling, memory, pressure and I/O of each process and of the whole cell
  RUN-ID.threads.csv    CPU of the services' threads, and of the PostgreSQL backend that writes the commits
  RUN-ID.pg.csv         PostgreSQL's counters
  RUN-ID.waits.csv      the wait events of PostgreSQL's backends
  RUN-ID.metrics.csv    the metrics of the broker and the proxy
  RUN-ID.statements.csv the cost of each SQL statement, if the cell was started with PGSS=1

The script refuses to start if other programs use more than 10% of the machine's CPUs during a two-second
check, or while another point runs on any cell of the machine. With --force or QUEENCELL_FORCE_POINT=1, it
measures anyway, and notes that in the results.

Exit codes: 0 passed, 1 no cell or a busy machine, 2 invalid command line, 3 the verdict is FAIL,
4 a threshold was exceeded, 130 interrupted. If the loader rejects its options or exits before the load,
no files remain and the RUN-ID can be reused.

Example: runpt.sh --shape s1 --p99-limit-ms 250 out s1-2000 -- -rate 2000 -duration 45
END
}

parse_options() {
  local i
  take_options 'home= force shape= report rate-held p99-limit-ms= growth-limit-mib= memory-growth-limit-mib= --' 2 "$@"
  if ((${#WORDS[@]} != 2)); then wrong_use "it takes OUTDIR and RUN-ID, and got ${#WORDS[@]} of them"; fi
  if ((${#AFTER[@]} == 0)); then wrong_use "the loader's options are missing; they come after --"; fi
  OUT=${WORDS[0]} RUN_ID=${WORDS[1]}
  if [[ ${QUEENCELL_FORCE_POINT:-0} != 0 ]]; then OPT_FORCE=1; fi
  if [[ ! $RUN_ID =~ $RUN_ID_PATTERN ]]; then wrong_use "RUN-ID is '$RUN_ID'; it takes up to 100 letters, digits, dots, dashes and underscores, a letter or digit first"; fi
  # The record must lie where the samples lie, and the load must meet the cell that is sampled.
  refuse_loader_options 'out|run-id|home'
  add_given THRESHOLDS p99-limit-ms growth-limit-mib memory-growth-limit-mib
  for ((i = 0; i < ${#THRESHOLDS[@]}; i += 2)); do
    if [[ ${THRESHOLDS[i + 1]} != 0 ]]; then check_decimal "${THRESHOLDS[@]:i:2}"; fi
  done
  if [[ -n $OPT_RATE_HELD ]]; then THRESHOLDS+=(--rate-held); fi
  if [[ -n $OPT_SHAPE ]]; then
    shape "$OPT_SHAPE" || wrong_use "--shape is '$OPT_SHAPE'; it takes s1 to s8"
    AFTER=("${SHAPE_OPTIONS[@]}" "${AFTER[@]}")
  fi
}

provision_shape() {
  local tenants
  tenants=$(tenants_wanted "${AFTER[@]}")
  if ((tenants > 0)); then "$QUEENCELL_ROOT/loader.sh" --home "$QUEENCELL_HOME" -mode provision -tenants "$tenants" || exit; fi
}

# prepare_folder: makes OUT absolute. A run never writes into another one's record.
prepare_folder() {
  local file
  if [[ ! -e $OUT ]]; then MADE_OUT=true; fi
  make_out "$OUT"
  for file in "$OUT/$RUN_ID"{.*,-interval.csv}; do
    if [[ -e $file || -L $file ]]; then wrong_use "there is a record of '$RUN_ID' in $OUT already (${file##*/}); choose another RUN-ID"; fi
  done
}

# take_point: one point at a time on a cell, and none while the cell is being changed. What a
# killed point left behind is taken over.
take_point() {
  local pid lock=$QUEENCELL_HOME/run/point.lock
  lock_home
  pid=$(running_point)
  if [[ -n $pid ]]; then die "another point is running on this cell (process $pid); wait for it" "$(quoted ps -fp "$pid")"; fi
  rm -f -- "$lock"
  if ! (set -C && printf '%s\n' "$$" >"$lock") 2>/dev/null; then die "can't write $lock"; fi
  POINT_LOCK=$lock
  exec 9>&-
}

# check_quiet: a point beside others measures them too. What was seen goes into the record.
check_quiet() {
  local said='' status=0
  said=$(measure_jar quiet --home "$QUEENCELL_HOME" --point-pid "$$" --report "$WORK/neighbours.json" ${OPT_FORCE:+--forced} 2>&1) || status=$?
  case $status in
    0) ;;
    3)
      if [[ -z $OPT_FORCE ]]; then
        die "${said##*$'\n'}; wait for it, or measure anyway with --force, which is noted in the record" "$(quoted top -c)"
      fi
      ;;
    *) note "can't check whether the machine is busy; the run continues: ${said##*$'\n'}" ;;
  esac
}

# start_sampler: a sampler that does not come up is noted; the run continues without it.
start_sampler() {
  local log=$OUT/$RUN_ID.sampler.log
  # Not through measure_jar: the process to be signalled is the sampler itself.
  "$JAVA" "${CELL_JVM[@]}" -jar "$(jar_path measure)" sample --home "$QUEENCELL_HOME" --out "$OUT" --run-id "$RUN_ID" \
    --loader-pid-file "$WORK/loader.pid" --ready-file "$WORK/ready" --neighbours-file "$WORK/neighbours.json" </dev/null >"$log" 2>&1 &
  SAMPLER=$!
  if ! wait_until "$SAMPLER_READY_MS" sampler_settled || [[ ! -e $WORK/ready ]]; then
    note "sampling did not begin; the run continues without it: $(tail -n 1 -- "$log")"
  fi
}

sampler_settled() { [[ -e $WORK/ready ]] || ! is_alive "$SAMPLER"; }
sampler_ended() { ! is_alive "$SAMPLER"; }

stop_sampler() {
  local log=$OUT/$RUN_ID.sampler.log
  if sampler_ended; then
    if [[ -e $WORK/ready ]]; then note "the sampler died during the run: $(tail -n 1 -- "$log")"; fi
  else
    send_signal TERM "$SAMPLER"
    if ! wait_until "$SAMPLER_STOP_MS" sampler_ended; then
      note "the sampler did not stop in time; killing it"
      send_signal KILL "$SAMPLER"
    fi
  fi
  wait "$SAMPLER" 2>/dev/null || true
  SAMPLER=''
  if [[ ! -s $log ]]; then rm -f -- "$log"; fi
}

# show_lines: copies all lines but those of OFF_SCREEN. A package measures without grep.
show_lines() {
  local line pattern
  while IFS= read -r line || [[ -n $line ]]; do
    for pattern in "${OFF_SCREEN[@]}"; do
      if [[ $line =~ $pattern ]]; then continue 2; fi
    done
    printf '%s\n' "$line"
  done
}

# run_loader: sets STATUS. What it prints goes into the record, and most of it to the terminal.
run_loader() {
  local copier
  mkfifo -- "$WORK/output"
  tee -- "$OUT/$RUN_ID.stdout" <"$WORK/output" | show_lines &
  copier=$!
  "$QUEENCELL_ROOT/loader.sh" --home "$QUEENCELL_HOME" "${AFTER[@]}" -out "$OUT" -run-id "$RUN_ID" \
    </dev/null >"$WORK/output" 2>&1 &
  LOADER=$!
  printf '%s\n' "$LOADER" >"$WORK/loader.pid"
  await_status "$LOADER"
  # A loader that does not listen ends by the signal itself.
  if ((SIGNALS > 0 && STATUS > 128)); then STATUS=130; fi
  LOADER=''
  while is_alive "$copier"; do wait "$copier" || true; done
}

# pass_on: the first signals ask the loader to end with a partial record, the third makes it end.
pass_on() {
  SIGNALLED=true
  SIGNALS=$((SIGNALS + 1))
  if [[ -z $LOADER ]]; then
    if [[ -z $STATUS ]]; then exit 130; fi
    return 0
  fi
  if ((SIGNALS < 3)); then send_signal TERM "-$LOADER"; else send_signal KILL "-$LOADER"; fi
}

# never_began: whether the loader ended before it offered any load; it opens its interval file at the
# first moment of it.
never_began() {
  case $STATUS in
    2) return 0 ;;
    0 | 3) return 1 ;;
    *) [[ ! -e $OUT/$RUN_ID.json && ! -e $OUT/$RUN_ID-interval.csv ]] ;;
  esac
}

# leave_nothing: removes what this run wrote, each by its name; other points may lie beside it.
leave_nothing() {
  rm -f -- "${POINT_FILES[@]/#/"$OUT/$RUN_ID"}"
  note "the point never began; nothing of '$RUN_ID' is left in $OUT"
}

# summarise: a point that has passed takes the status of its thresholds, which it can't pass without a summary.
summarise() {
  local status=1
  if [[ -s $OUT/$RUN_ID.json ]]; then
    status=0
    measure_jar summary --out "$OUT" --run-id "$RUN_ID" "${THRESHOLDS[@]}" || status=$?
    if ((status != 0 && status != EXIT_CROSSED)); then note "no summary; the verdict is in $OUT/$RUN_ID.stdout"; fi
  else
    note "the loader left no run record, so there is no summary"
  fi
  if [[ -n $OPT_REPORT ]]; then write_report; fi
  if ((STATUS == 0 && status != 0 && ${#THRESHOLDS[@]} > 0)); then STATUS=$EXIT_CROSSED; fi
}

clean_up() {
  trap - EXIT
  if [[ -n $LOADER ]]; then send_signal KILL "-$LOADER"; fi
  if [[ -n $SAMPLER ]]; then
    send_signal KILL "$SAMPLER"
    wait "$SAMPLER" 2>/dev/null || true
  fi
  # Interrupted before there was a loader.
  if [[ -n $WORK && -z $STATUS ]]; then leave_nothing; fi
  if $MADE_OUT; then rmdir -- "$OUT" 2>/dev/null || true; fi
  rm -rf -- "$POINT_LOCK" "$WORK"
}

POINT_LOCK='' WORK='' SAMPLER='' LOADER='' STATUS='' SIGNALS=0 SIGNALLED=false MADE_OUT=false THRESHOLDS=()
parse_options "$@"
need_running_cell "$OPT_HOME"
find_jdk
need_built measure
prepare_folder
trap clean_up EXIT
trap pass_on INT TERM HUP
take_point
WORK=$(mktemp -d)
await_warm_cell
if [[ -n $OPT_SHAPE ]]; then provision_shape; fi
check_quiet
# Each child in a process group of its own: Ctrl-C reaches this script alone, which passes it on.
set -m
start_sampler
run_loader
stop_sampler
set +m
if never_began; then leave_nothing; else summarise; fi
exit "$STATUS"
