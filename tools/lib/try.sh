# `vm-cell.sh try`: starts a cell, creates tenants and runs one load test. It deletes no data, and leaves the cell running.

TRY_TENANTS=4
# One CPU leaves another to the loader, also on a small machine.
TRY_CPUS=1
TRY_MEM=4

cmd_try() {
  local log out run_id SKIPS_TRAINING TRY_CHILD
  : "${OPT_RATE:=1000}" "${OPT_SECONDS:=20}"
  check_whole --rate "$OPT_RATE" 1 1000000
  check_whole --seconds "$OPT_SECONDS" 3 3600
  OPT_RATE=$((10#$OPT_RATE)) OPT_SECONDS=$((10#$OPT_SECONDS))
  CELL_CPUS_DEFAULT=$TRY_CPUS CELL_MEM_DEFAULT=$TRY_MEM
  # The load's own ramp warms the JVMs. With the export, the point does not wait for a cell that is up already either.
  if [[ -z $OPT_WARM ]]; then
    SKIPS_TRAINING=1
    export QUEENCELL_WARM_UP_MS=${QUEENCELL_WARM_UP_MS:-0}
  fi
  ensure_up
  OPT_FORCE='' refuse_during_point
  # runpt.sh takes the home's lock itself.
  exec 9>&-
  log=$QUEENCELL_HOME/log/try.log out=$QUEENCELL_HOME/points/try
  printf -v run_id 'try-%(%Y%m%d-%H%M%S)T' -1
  step "make $TRY_TENANTS tenants" try_script "$log" loader.sh -mode provision -tenants "$TRY_TENANTS"
  step "ramp up, then measure $OPT_RATE messages/s for $OPT_SECONDS s" try_script "$log" runpt.sh --force "$out" "$run_id" -- \
    -mode cloud -tenants "$TRY_TENANTS" -partitions 8 -pop-partitions 8 -rate "$OPT_RATE" -report 2 \
    -ramp-sec "$OPT_SECONDS" -duration "$((2 * OPT_SECONDS))" -drain "$((30 * PATIENCE))"
  say ''
  measure_jar summary --brief --out "$out" --run-id "$run_id"
  say ''
  if ((STATUS != 0)); then say "the cause   $(quoted less "$log")"; fi
  say_console
  say "to stop     $(quoted "$0" down ${OPT_HOME:+--home "$QUEENCELL_HOME"})"
  exit "$STATUS"
}

# try_script LOG SCRIPT ARGUMENT…: sets STATUS to 0, or to 3 for the verdict FAIL; anything else ends `try`.
try_script() {
  tell_progress loader_progress "$1"
  "$QUEENCELL_ROOT/$2" --home "$QUEENCELL_HOME" "${@:3}" >"$1" 2>&1 &
  TRY_CHILD=$!
  trap 'SIGNALLED=true; send_signal TERM "$TRY_CHILD"' INT TERM HUP
  await_status "$TRY_CHILD"
  trap - INT TERM HUP
  case $STATUS in
    0 | 3) ;;
    130 | 143) SAID_STATUS=130 die 'interrupted; the cell stays up' ;;
    *) die_with_log "$2 ended with status $STATUS, and the cell stays up" "$1" less ;;
  esac
}
