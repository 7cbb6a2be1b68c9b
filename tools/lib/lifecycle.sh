# Starts, pauses and stops the units of units.sh through the backend, and checks their health.

# Those that this command has started, and stops again if it fails.
STARTED_UNITS=()

# unit_healthy NAME: asks the process itself.
unit_healthy() {
  case $1 in
    pg | statepg) postmaster_ready "$1" ;;
    state) http_ok "$QUEENCELL_PORT_STATE" /healthz ;;
    broker) http_ok "$(endpoint "$QUEENCELL_BROKER_URL")" /health ;;
    # The admin port opens last. The tenants' port may speak TLS, and is open also while no proxy runs.
    proxy) http_ok "$QUEENCELL_PORT_PROXY_ADMIN" /healthz ;;
  esac
}

# The postmaster keeps its state in the eighth line of its pid file; pg_ctl reads it the same way.
postmaster_ready() {
  local -a lines=()
  mapfile -t lines 2>/dev/null <"$QUEENCELL_HOME/$1/postmaster.pid" || return 1
  [[ ${#lines[@]} -ge 8 && ${lines[7]} == ready* && -d /proc/${lines[0]} ]]
}

unit_running() { [[ $("${BACKEND}_state" "$1") == running ]]; }
unit_stopped() { [[ $("${BACKEND}_state" "$1") == @(down|failed) ]]; }
unit_paused() { "${BACKEND}_paused" "$1"; }

# pause_unit NAME: ends its process, and leaves its socket open until start_unit or stop_unit. Fails where it can't.
pause_unit() {
  if unit_paused "$1"; then return 0; fi
  build_unit "$1"
  ! unit_stopped "$1" && rm -f -- "$(pause_mark "$1")" && as_account touch -- "$(pause_mark "$1")" && "${BACKEND}_pause" "$1"
}

# start_unit NAME: hands it to the backend. The one place where a process of the cell begins.
start_unit() {
  local log
  log=$(unit_log "$1")
  # The services bound both while they run (LogBound.java); the folder is none of theirs.
  touch -- "$log" "$log.1" && own "$log" "$log.1"
  if [[ $1 == pg || $1 == statepg ]]; then
    clear_stale_pid "$1"
    install_file "$QUEENCELL_ROOT/tools/lib/postmaster.sh" "$QUEENCELL_HOME/lib/postmaster.sh"
    install_file "$QUEENCELL_ROOT/tools/lib/archive-wal.sh" "$QUEENCELL_HOME/lib/archive-wal.sh"
  fi
  build_unit "$1"
  add_settings "$1"
  choose_held_port "$1"
  STARTED_UNITS+=("$1")
  "${BACKEND}_start" "$1" || die_with_log "could not start it$(selinux_hint)" "$log" "$(cell_command logs "$1")"
}

# selinux_hint: the usual policies let systemd neither run programs in a user's folders nor write logs there.
selinux_hint() {
  if [[ $BACKEND == systemd && $(getenforce 2>/dev/null || cat /sys/fs/selinux/enforce 2>/dev/null || true) == @(Enforcing|1) ]]; then
    printf '; SELinux is enforcing, and may deny systemd the files of the home (see ausearch -m avc); --cap cgroup runs the cell without systemd'
  fi
}

# await_unit NAME: until it is well; a process that ends or is started again meanwhile has failed.
await_unit() {
  local how="it was not healthy after $((UNIT_READY_DEADLINE_MS / 1000)) s without progress" ended=''
  if wait_while_progressing unit_settled "$1"; then
    if [[ -z $ended ]]; then return 0; fi
    wait_until $((2000 * PATIENCE)) exit_is_known "$1" || true
    how="the process ended ($("${BACKEND}_exit" "$1"))"
  fi
  die_with_log "$how$(selinux_hint)" "$(unit_log "$1")" "$(cell_command logs "$1")"
}

# A supervisor notes how its process ended a moment after the process is gone.
exit_is_known() { [[ -n $("${BACKEND}_exit" "$1") ]]; }

# unit_settled NAME: whether the unit is well or has ended; an end sets await_unit's `ended`.
unit_settled() {
  if unit_healthy "$1"; then return 0; fi
  if unit_running "$1" && (($("${BACKEND}_restarts" "$1") == 0)); then return 1; fi
  ended=1
}

# start_all NAME…: starts them together, then waits for each.
start_all() {
  local name
  for name in "$@"; do start_unit "$name"; done
  await_all "$@"
}

await_all() {
  local name
  for name in "$@"; do
    await_unit "$name"
    if [[ -z ${AS_BEFORE:-} ]]; then keep_applied_settings "$name"; fi
  done
}

# await_warm_up: broker and proxy serve while they warm up, so one that takes too long fails nothing.
await_warm_up() {
  tell_progress warm_up_progress
  wait_until "$((UNIT_READY_DEADLINE_MS + $(number_or_zero "$(warm_up_ms)")))" is_warm_or_pause || STEP_NOTE='still running'
}

# await_warm_cell: for the measuring tools, whose load would end the warm-up.
await_warm_cell() { [[ $(warm_up_ms) == 0 ]] || is_warm || step "wait for the cell's warm-up" await_warm_up >&2; }

is_warm() { [[ -z $(warm_up_progress) ]]; }

# warm_up_progress: such as "broker 40%, proxy 85%"; nothing in a warm cell.
warm_up_progress() {
  local broker proxy
  broker=$(progress_at broker "$(endpoint "${QUEENCELL_BROKER_URL:-}")" /live)
  proxy=$(progress_at proxy "${QUEENCELL_PORT_PROXY_ADMIN:-}" /healthz)
  printf '%s' "$broker${broker:+${proxy:+, }}$proxy"
}

# progress_at UNIT ENDPOINT PATH: not by json_at, whose JVM would take CPU time from the warm-up.
progress_at() {
  http GET "$2" "$3"
  if [[ $HTTP_BODY =~ \"warmUpPercent\":([0-9]+) ]]; then printf '%s %d%%' "$1" "${BASH_REMATCH[1]}"; fi
}

is_warm_or_pause() {
  if is_warm; then return 0; fi
  sleep 0.4
  return 1
}

stop_unit() {
  build_unit "$1"
  "${BACKEND}_stop" "$1"
}

keep_started_units() { STARTED_UNITS=(); }

# withdraw_unit: stops the unit that this command has started last.
withdraw_unit() {
  stop_unit "${STARTED_UNITS[-1]}"
  unset 'STARTED_UNITS[-1]'
}
