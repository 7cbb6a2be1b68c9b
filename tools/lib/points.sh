# shellcheck disable=SC2153,SC2317 # other parts set variables; traps call functions by name
# Shared code of the scripts that run a series of load tests (points): it provides the cell and the tenants, runs the
# points in turn, and keeps the results so far when the series is interrupted.
#
# Each child process gets its own process group, so that Ctrl-C reaches only the script. The script then asks a running
# point to stop and write its partial results, lets any other child finish, and exits.

SECONDS_DEFAULT=45
DRAIN_DEFAULT=45
WARMUP_DEFAULT=20
# How often a point is begun on a machine that others use, and how long apart.
QUIET_TRIES=10
QUIET_PAUSE_S=15

# Set by a script whose cell must enforce limits, and by one that ends with a report.
NEEDS_ENFORCING='' WRITES_REPORT=''
# Set by a script whose series is interrupted at this time, in seconds since the epoch.
SERIES_DEADLINE=''
DEADLINE_SIGNAL_PAUSE_S=3

point_usage() {
  cat <<END
Cell options, as for vm-cell.sh. If the cell is running with these caps (CPU and memory limits), it is measured
unchanged, with its TLS settings. Otherwise the script starts it, and afterwards stops it or restores its caps.
  --cell-cpus N --cell-mem G --cap HOW --pg WHERE --home DIR --port-base N --build|--no-build
  --keep-up           leave the cell running, with the settings of the measurement
  --destroy-data      use the cell even if it has real tenants; by default, the script leaves such a cell
                      alone, and measures a scratch (temporary) cell with the same caps, TLS and plans

Every point (one load test) starts with an EMPTY broker: all its messages are deleted.
  --seconds N         length of a point's load, after the ramp-up       (default $SECONDS_DEFAULT)
  --drain N           seconds to wait for outstanding deliveries        (default $DRAIN_DEFAULT)
  --warmup N          length of the ramp-up, in which the load rises    (default $WARMUP_DEFAULT)
  --force             measure even on a busy machine; the results note that
  --out DIR           output directory                      (default: a new folder in out/)
END
}

POINT_OPTIONS='cell-cpus= cell-mem= cap= pg= home= port-base= build no-build keep-up destroy-data seconds= drain= warmup= force out= resume'

# series_options KIND OPTIONS WORD…: reads the command line of a script that measures several points. OPTIONS
# are those that it has beside the options of a point, as take_options has them. SERIES_DEFAULTS may name
# a function that sets the script's own defaults.
series_options() {
  local kind=$1
  take_options "$POINT_OPTIONS $2" 0 "${@:3}"
  "${SERIES_DEFAULTS:-true}"
  : "${OPT_SECONDS:=$SECONDS_DEFAULT}" "${OPT_DRAIN:=$DRAIN_DEFAULT}" "${OPT_WARMUP:=$WARMUP_DEFAULT}"
  check_whole --seconds "$OPT_SECONDS" 1 86400
  check_whole --drain "$OPT_DRAIN" 0 86400
  check_whole --warmup "$OPT_WARMUP" 0 3600
  take_cell_options
  if [[ -n $OPT_FORCE ]]; then export QUEENCELL_FORCE_POINT=1; fi
  if [[ -n $OPT_RESUME && -z $OPT_OUT ]]; then wrong_use "--resume needs --out, the folder of the $kind"; fi
  refuse_loader_options 'out|run-id|home|rate|rate-events|per-tenant-rate|ramp-sec|duration|drain|target|h|help'
}

# take_cell_options: sets UP_OPTIONS, for the cell that is to be measured.
take_cell_options() {
  take_whole_machine
  UP_OPTIONS=()
  add_given UP_OPTIONS cell-cpus cell-mem cap port-base
  # An address has a password in it, which belongs into no list of processes and no log.
  if [[ -n $OPT_PG ]]; then export QUEENCELL_PG=$OPT_PG; fi
}

# begin_series OPTION…: writes the plan into OUT. What the jar refuses is the caller's mistake.
begin_series() {
  local status=0 reason
  measure_jar "$SERIES_KIND" begin --out "$OUT" --seconds "$OPT_SECONDS" ${OPT_RESUME:+--resume} "$@" 2>"$WORK/error" || status=$?
  if ((status == 0)); then return 0; fi
  discard_out
  reason=$(head -n 1 -- "$WORK/error")
  if ((status == 2)); then wrong_use "${reason#*: }"; else die "$reason"; fi
}

# discard_out: removes a folder that was made for nothing.
discard_out() {
  if [[ -e $OUT/$SERIES_KIND.json ]]; then return 0; fi
  rm -f -- "$POINT_LOG"
  rmdir -- "$OUT" 2>/dev/null || true
}

# finish_series: also at an end that was not planned, what was measured is shown.
finish_series() {
  local status=$? shown=0
  trap - EXIT
  trap '' INT TERM HUP
  set +e
  say ''
  if ((status == 130)) && is_past_deadline; then
    say 'the time is up'
    status=0
  fi
  measure_jar "$SERIES_KIND" show --out "$OUT" || shown=$?
  say "points, $SERIES_KIND.json and $SERIES_KIND.csv: $OUT"
  if [[ -n $WRITES_REPORT ]] && ((shown == 0)); then write_report; fi
  if ((status == 0)); then status=$shown; fi
  end_points "$status"
}

is_past_deadline() { [[ -n $SERIES_DEADLINE ]] && ((EPOCHSECONDS >= SERIES_DEADLINE)); }

# watch_deadline: signals the script again and again, since only the third signal kills a loader that hangs.
watch_deadline() {
  while is_alive $$; do
    if is_past_deadline; then send_signal TERM $$; fi
    sleep "$DEADLINE_SIGNAL_PAUSE_S"
  done
}

write_report() {
  if "$QUEENCELL_ROOT/tools/report.sh" "$OUT" >/dev/null; then say "the report: $OUT/report.html"; fi
}

# begin_points NAME: makes the folder OUT and its log, sets the traps, builds the jars, and chooses the cell.
begin_points() {
  resolve_home "$OPT_HOME"
  # An existing home may be a live cell's, whose scratch cell gets other ports.
  if [[ ! -e $QUEENCELL_HOME/cell.env ]]; then check_ports_before_build; fi
  provide_toolchain
  find_jdk
  make_out "${OPT_OUT:-out/$1-$(date +%Y%m%d-%H%M%S)}"
  POINT_LOG=$OUT/$1.log
  say "$(date -u +%FT%TZ) $SAY_AS begins" >>"$POINT_LOG" || die "can't write $POINT_LOG"
  CHILD='' CHILD_IS_POINT=false INTERRUPTED=false SIGNALS=0 PUT_BACK='' WORK=$(mktemp -d)
  trap end_points EXIT
  trap on_signal INT TERM HUP
  # First, so that the scripts and their jar agree. There may be no home yet for the build's log.
  mkdir -- "$WORK/log"
  QUEENCELL_HOME=$WORK step 'build the jars' need_jars
  spare_live_cell
  POINT_HOME=$QUEENCELL_HOME
}

provide_cell() {
  if cell_is_up; then
    say "measuring the cell in $QUEENCELL_HOME as it is: $(cell_caps_text)"
  else
    step 'bring the cell up' bring_up_cell
  fi
  stop_if_interrupted
}

# run_series KIND NAME: a whole series, from the command line that was read to its table. The script has
# a function for each thing that is its own: `begin` writes the plan, `provision_all` makes the tenants,
# and `measure_next` takes the words with which the conductor names a point. Points run on POINT_HOME.
run_series() {
  local -a next
  SERIES_KIND=$1
  begin_points "$2"
  begin
  trap finish_series EXIT
  if [[ -n $SERIES_DEADLINE ]]; then watch_deadline &>/dev/null & fi
  provide_cell
  provision_all
  start_conductor measure "$SERIES_KIND" conduct --out "$OUT"
  while next_request && ! $INTERRUPTED; do
    if [[ -z $REQUEST ]]; then return 0; fi
    read -r -a next <<<"$REQUEST"
    measure_next "${next[@]}"
  done
  # Ctrl-C reaches the jar, too.
  stop_if_interrupted
  die "the plan in $OUT can't be read"
}

# measure_point RUN-ID RATE LOADER-OPTION…: a step of its own, with what came out.
measure_point() {
  point "$@"
  note_point "$1"
}

# note_point RUN-ID: reports a finished point to the conductor, whose reply becomes the step's note.
note_point() {
  reply measured
  if ! next_request; then
    stop_if_interrupted
    die "the point $1 is not a step of the series" "$(quoted less "$POINT_LOG")"
  fi
  STEP_NOTE=$REQUEST
}

# child COMMAND…: runs it with its output in the log, and sets STATUS.
child() {
  printf '\n$ %s\n' "$(quoted "$@")" >>"$POINT_LOG"
  set -m
  "$@" </dev/null >>"$POINT_LOG" 2>&1 9>&- &
  CHILD=$!
  set +m
  await_status "$CHILD"
  CHILD=''
}

# child_or_die COMMAND…: like child; when it fails, the end of what it printed is the reason.
child_or_die() {
  child "$@"
  if ((STATUS != 0)) && ! $INTERRUPTED; then die_with_log "${1##*/} ended with status $STATUS" "$POINT_LOG" less; fi
}

# Measured points end at the first signal with what they have; the rest at the second.
on_signal() {
  SIGNALLED=true INTERRUPTED=true SIGNALS=$((SIGNALS + 1))
  if [[ -n $CHILD ]] && { $CHILD_IS_POINT || ((SIGNALS > 1)); }; then send_signal TERM "-$CHILD"; fi
}

# end_points [STATUS]
end_points() {
  local status=${1:-$?}
  trap - EXIT
  trap '' INT TERM HUP
  set +e
  SAY_STEP=''
  send_signal TERM "-$CHILD"
  if [[ -n $PUT_BACK && -z $OPT_KEEP_UP ]]; then put_back_cell; fi
  if [[ -n $SCRATCH_HOME ]]; then remove_scratch_cell; fi
  rm -rf -- "$WORK"
  exit "$status"
}

# stop_if_interrupted: the finished points stay.
stop_if_interrupted() { if $INTERRUPTED; then exit 130; fi; }

same_number() { [[ -z $1 ]] || awk -v a="$1" -v b="$2" 'BEGIN {exit !(a + 0 == b + 0)}'; }

# cell_is_up: with the caps asked for, a budget made for them, and limits enforced where that is needed.
cell_is_up() {
  load_running_cell && [[ -z $NEEDS_ENFORCING || $QUEENCELL_ENFORCE == 1 ]] &&
    same_number "$OPT_CELL_CPUS" "$QUEENCELL_CELL_CPUS" && same_number "$OPT_CELL_MEM" "$QUEENCELL_CELL_MEM" &&
    same_number "$QUEENCELL_CELL_CPUS" "$QUEENCELL_PLANNED_CPUS" && same_number "$QUEENCELL_CELL_MEM" "$QUEENCELL_PLANNED_MEM"
}

# cell_caps_text: as the cell's home tells them; 0 is no cap.
cell_caps_text() {
  printf '%s CPUs and %s GiB' "$QUEENCELL_CELL_CPUS" "$QUEENCELL_CELL_MEM"
  if [[ $QUEENCELL_CAPPED != true ]]; then printf ', NOT CAPPED'; fi
}

# bring_up_cell: what ran before with other caps runs again afterwards.
bring_up_cell() {
  PUT_BACK=down
  if load_running_cell; then
    FORMER_CPUS=$QUEENCELL_CELL_CPUS FORMER_MEM=$QUEENCELL_CELL_MEM FORMER_ENFORCE=${QUEENCELL_ENFORCE:-0}
    PUT_BACK=former
    child_or_die "$QUEENCELL_ROOT/vm-cell.sh" down --home "$QUEENCELL_HOME"
  fi
  child_or_die "$QUEENCELL_ROOT/vm-cell.sh" up --no-build --home "$QUEENCELL_HOME" "${UP_OPTIONS[@]}" ${NEEDS_ENFORCING:+--enforce 1}
  need_cell
  if [[ -n $SCRATCH_HOME ]]; then copy_live_plans; fi
  STEP_NOTE="$(cell_caps_text) in $QUEENCELL_HOME"
}

put_back_cell() {
  say "taking the cell in $QUEENCELL_HOME down"
  child "$QUEENCELL_ROOT/vm-cell.sh" down --home "$QUEENCELL_HOME"
  if [[ $PUT_BACK == former ]]; then
    say "bringing it up again with $FORMER_CPUS CPUs and $FORMER_MEM GiB"
    child "$QUEENCELL_ROOT/vm-cell.sh" up --no-build --home "$QUEENCELL_HOME" --cell-cpus "$FORMER_CPUS" --cell-mem "$FORMER_MEM" ${NEEDS_ENFORCING:+--enforce "$FORMER_ENFORCE"}
  fi
  if ((STATUS != 0)); then note "the cell could not be restored to its former state; see $POINT_LOG"; fi
}

# last_option NAME DEFAULT LOADER-OPTION…: what the loader's option NAME is set to; the last one counts.
last_option() {
  local name=$1 value=$2
  shift 2
  while (($# > 0)); do
    case $1 in
      -"$name" | --"$name") value=${2:-} ;;
      -"$name"=* | --"$name"=*) value=${1#*=} ;;
    esac
    shift
  done
  printf '%s' "$value"
}

# tenants_wanted LOADER-OPTION…: how many tenants these options load; those of a file are there.
tenants_wanted() {
  local wanted
  wanted=$(last_option tenants "$SHAPE_TENANTS" "$@")
  if [[ $wanted =~ ^[0-9]{1,6}$ && -z $(last_option tenants-file '' "$@") ]]; then printf '%d' "$wanted"; else printf 0; fi
}

# provision_tenants COUNT [NAME]: a step where any are needed; NAME tells whose they are.
provision_tenants() {
  if (($1 > 0)); then step "create the tenants ${2:+of $2 }that are missing" provision "$1"; fi
}

# provision COUNT [LOADER-OPTION…]
provision() {
  child_or_die "$QUEENCELL_ROOT/loader.sh" --home "$POINT_HOME" -mode provision -tenants "$@"
  STEP_NOTE=$(tail -n 1 -- "$POINT_LOG")
}

# point RUN-ID RATE LOADER-OPTION…: empties the broker, warms up, measures. Sets STATUS to the loader's;
# 130 when it was interrupted.
#
# The broker's warm-up does not know the load's shape, and the loader begins cold; the load's own ramp, which is no
# part of the steady window, warms both. A warm-up by another loader would leave the measuring one cold,
# whose first seconds would be the point's highest percentiles.
point() {
  local run_id=$1 rate=$2 rate_option=-rate
  shift 2
  if [[ $(last_option mode '' "$@") == cm ]]; then rate_option=-rate-events; fi
  empty_broker
  measure_with_ramp "$run_id" "$@" "$rate_option" "$rate"
}

# empty_broker: fails if a tenant has signed up since the series began.
empty_broker() {
  stop_if_interrupted
  child_or_die "$QUEENCELL_ROOT/reset-cell-db.sh" --home "$POINT_HOME" ${OPT_DESTROY_DATA:+--destroy-data}
  stop_if_interrupted
}

# measure_with_ramp RUN-ID LOADER-OPTION…
measure_with_ramp() {
  if ((OPT_WARMUP > 0)); then set -- "$@" -ramp-sec "$OPT_WARMUP"; fi
  measure "$@" -duration "$((OPT_WARMUP + OPT_SECONDS))" -drain "$OPT_DRAIN"
}

# measure RUN-ID LOADER-OPTION…: one point. What never began because others used the machine is begun
# again.
measure() {
  local run_id=$1 tries=0
  shift
  while :; do
    tell_progress loader_progress "$POINT_LOG"
    CHILD_IS_POINT=true
    child "$QUEENCELL_ROOT/runpt.sh" --home "$POINT_HOME" "$OUT" "$run_id" -- "$@"
    CHILD_IS_POINT=false
    stop_if_interrupted
    case $STATUS in
      0 | 3) return 0 ;;
      1) tries=$((tries + 1)) ;;
      *) die_with_log "the point ended with status $STATUS" "$POINT_LOG" less ;;
    esac
    if ((tries >= QUIET_TRIES)) || ! tail -n 8 -- "$POINT_LOG" | grep -q -- --force; then
      die_with_log "the point did not begin" "$POINT_LOG" less
    fi
    sleep "$QUIET_PAUSE_S" &
    wait $! || true
    stop_if_interrupted
  done
}
