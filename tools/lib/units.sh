# The five processes of a cell: what each runs, with which settings, how it is asked whether it is well
# and how it is stopped.

# In the order of their starts; each needs those before it.
UNITS=(pg statepg state broker proxy)
# Those that this command has started, and stops again if it fails.
STARTED_UNITS=()

UNIT_READY_DEADLINE_MS=$((60000 * PATIENCE))
WARM_UP_MS_DEFAULT=30000
# With TLS there is more to compile, and the first tenants' handshakes leave no CPU for the compilers.
WARM_UP_MS_TLS=90000

# The file that a unit's output goes to; what that held before it was full is beside it, in `.1`.
unit_log() { printf '%s/log/%s.log' "$QUEENCELL_HOME" "$1"; }

# unit_cpu_weight NAME: who runs first while processes compete for a CPU. Every request waits for the proxy and for
# PostgreSQL, so neither should queue behind the broker's compiler or the tenant state's bookkeeping.
unit_cpu_weight() {
  case $1 in
    proxy | pg) printf 400 ;;
    broker) printf 100 ;;
    *) printf 25 ;;
  esac
}

# cell_units: the units that this cell has; an existing server is not ours to run.
cell_units() {
  if [[ $QUEENCELL_PG_MODE != external ]]; then printf 'pg\n'; fi
  if [[ ${QUEENCELL_STATEPG_MODE:-} != external ]]; then printf 'statepg\n'; fi
  printf '%s\n' "${UNITS[@]:2}"
}

# build_unit NAME: sets
#   UNIT_ARGV        the program and its arguments
#   UNIT_ENV         its whole environment, KEY=VALUE
#   UNIT_STOP_STEPS  signals and seconds, see supervise.sh
#   UNIT_SYSTEMD     what systemd must know beyond backend-systemd.sh
build_unit() {
  local name=$1
  UNIT_ENV=("PATH=/usr/local/bin:/usr/bin:/bin" "LANG=C.UTF-8" "HOME=$QUEENCELL_HOME/run" "QUEENCELL_HOME=$QUEENCELL_HOME" "QUEENCELL_UNIT=queencell-$name")
  case $name in
    pg | statepg)
      UNIT_ARGV=(/bin/bash "$QUEENCELL_HOME/lib/postmaster.sh" "$QUEENCELL_HOME/$name" "$QUEENCELL_PG_BIN/postgres" -D "$QUEENCELL_HOME/$name")
      if lacks_cxx; then UNIT_ENV+=("LD_LIBRARY_PATH=$QUEENCELL_JDK/cxx"); fi
      # Fast shutdown, then immediate.
      UNIT_STOP_STEPS="INT:$((20 * PATIENCE)) QUIT:$((5 * PATIENCE)) KILL:5"
      # The children are the postmaster's to end.
      UNIT_SYSTEMD=(KillMode=mixed KillSignal=SIGINT "TimeoutStopSec=$((25 * PATIENCE))")
      ;;
    *)
      build_java_unit "$name"
      UNIT_STOP_STEPS="TERM:$((15 * PATIENCE)) KILL:5"
      # A JVM that ends on SIGTERM says so with 128 + 15.
      UNIT_SYSTEMD=(KillMode=mixed KillSignal=SIGTERM "TimeoutStopSec=$((15 * PATIENCE))" SuccessExitStatus=143)
      ;;
  esac
  # Disposable data needs no checkpoint. After SIGKILL, PostgreSQL would leave its shared memory behind.
  case $DISPOSABLE/$name in
    1/*pg) UNIT_STOP_STEPS="QUIT:$((5 * PATIENCE)) KILL:5" ;;
    1/*) UNIT_STOP_STEPS=KILL:5 ;;
  esac
}

# own_settings NAME: the file that the owner of the home wrote. applied_settings NAME: a private copy of it as the
# unit last started well with; empty when there was no such file.
own_settings() { printf '%s/conf/%s.local.env' "$QUEENCELL_HOME" "$1"; }
applied_settings() { printf '%s/conf/%s.unit.applied' "$QUEENCELL_HOME" "$1"; }

own_settings_text() { if [[ -e $(own_settings "$1") ]]; then cat -- "$(own_settings "$1")"; fi; }
keep_applied_settings() { own_settings_text "$1" | write_file "$(applied_settings "$1")" 0600; }

# add_settings NAME: what the plan gives the unit, and what the owner of the home wrote, which wins over all
# else. For a PostgreSQL server names in small letters are its own settings. A service is told where
# each came from, so that it can name the line of one that it does not know. With AS_BEFORE set, the
# applied settings take the place of the owner's file.
add_settings() {
  local file own i lines=''
  own=$(own_settings "$1")
  if [[ -n ${AS_BEFORE:-} && -e $(applied_settings "$1") ]]; then own=$(applied_settings "$1"); fi
  rm -f -- "$(pg_settings_file "$1")"
  if has_archive_folder "$1"; then add_archive_settings "$1"; fi
  for file in "$QUEENCELL_HOME/conf/$1.plan.env" "$own"; do
    if [[ ! -e $file ]]; then continue; fi
    read_settings "$file"
    for i in "${!SETTING_NAMES[@]}"; do
      if [[ $file == "$own" ]] && skips_setting "${SETTING_NAMES[i]}"; then continue; fi
      if [[ $1 == *pg && ${SETTING_NAMES[i]} == [a-z]* ]]; then
        add_pg_setting "$1" "${SETTING_NAMES[i]}" "${SETTING_VALUES[i]}" || die "$file line ${SETTING_LINES[i]}: $PG_PROBLEM"
      else
        UNIT_ENV+=("${SETTING_NAMES[i]}=${SETTING_VALUES[i]}")
      fi
      if [[ $file == *.local.env ]]; then lines+="${SETTING_NAMES[i]}:${SETTING_LINES[i]} "; fi
    done
  done
  if is_replaying "$1"; then add_replay_settings "$1"; fi
  if is_rehearsal; then confine_unit "$1"; fi
  if [[ -n $lines && $1 != *pg ]]; then UNIT_ENV+=("QUEENCELL_SETTINGS_FILE=$file" "QUEENCELL_SETTINGS_LINES=${lines% }"); fi
}

# check_settings: every file that the owner of the home wrote, before anything is started.
check_settings() {
  local file name
  # Some editors add an ending of their own, which hides the file from this kit.
  for file in "$QUEENCELL_HOME"/conf/*.local.env{,.txt}; do
    if [[ ! -e $file ]]; then continue; fi
    name=${file##*/}
    if [[ " ${UNITS[*]/%/.local.env} " != *" $name "* ]]; then
      die "$file matches no service; expected one of ${UNITS[*]/%/.local.env}"
    fi
    read_settings "$file"
    # A restore copies these files, and must not begin to call targets.
    if [[ " ${SETTING_NAMES[*]} " == *' QUEENCELL_PROXY_TARGETS '* ]]; then die "$file sets QUEENCELL_PROXY_TARGETS; remove that line, and use up --targets"; fi
    retire_settings "$file"
  done
}

# add_database KEY PREFIX: a service's settings for its database; without a value the service's default holds.
add_database() {
  local name variable=QUEENCELL_PORT_$1
  UNIT_ENV+=("$2_PORT=${!variable}" "$2_IDENTITY_FILE=$QUEENCELL_HOME/run/${1,,}.identity")
  for name in HOST USER DB PASSWORD_FILE "${PG_PARAMETERS[@]}"; do
    variable=QUEENCELL_$1_$name
    if [[ -n ${!variable:-} ]]; then UNIT_ENV+=("$2_$name=${!variable}"); fi
  done
}

build_java_unit() {
  local name=$1 jar=$QUEENCELL_HOME/lib/${1/%state/state-db}.jar tmp=$QUEENCELL_HOME/run/$1.tmp logs
  logs=$(unit_log "$1")
  local -a flags=()
  case $name in
    state)
      # PostgreSQL can't bound what it writes there.
      logs+=:$(unit_log statepg):$(unit_log pg)
      add_database STATEPG PXDB
      UNIT_ENV+=(
        "QUEENCELL_STATE_PORT=$QUEENCELL_PORT_STATE" "QUEENCELL_STATE_BIND_ADDR=127.0.0.1"
        "QUEENCELL_ADMIN_TOKEN_FILE=$(secret_file admin-token)" "QUEENCELL_EDGE_TOKEN_FILE=$(secret_file edge-token)"
        "QUEEN_PROXY_JWT_SECRET_FILE=$(secret_file session-secret)" "QUEEN_PROXY_OPERATOR_ENABLED=true"
        "QUEENCELL_SQS_SECRET_FILE=$(secret_file sqs-secret)" "QUEENCELL_PROXY_URL=${QUEENCELL_PROXY_URL:-}"
        "QUEENCELL_STATE_CELL=${QUEENCELL_CELL_SLUG:-}" "QUEENCELL_STATE_CGROUP=${QUEENCELL_CGROUP:-}"
        "QUEENCELL_PROXY_ADMIN_PORT=$QUEENCELL_PORT_PROXY_ADMIN" "QUEENCELL_BROKER_URL=${QUEENCELL_BROKER_URL:-}"
      )
      ;;
    broker)
      add_database PG PG
      UNIT_ENV+=(
        "PORT=$QUEENCELL_PORT_BROKER" "QUEEN_BIND_ADDR=${QUEENCELL_LISTEN_BROKER:-127.0.0.1}" "QUEENCELL_BROKER_URL=$QUEENCELL_BROKER_URL"
        "QUEEN_TENANCY_HEADER=true" "QUEEN_KV_TRUSTED_PROXY=true" "FILE_BUFFER_DIR=$QUEENCELL_HOME/run/spool"
      )
      # An open standby still needs the token at an owner that is not open.
      UNIT_ENV+=("QUEENCELL_$([[ ${QUEENCELL_BROKER_AUTH:-} == 0 ]] && echo SPOOL || echo BROKER)_TOKEN_FILE=$(secret_file broker-token)")
      if [[ $QUEENCELL_PG_MODE != external ]]; then UNIT_ENV+=("QUEENCELL_DATABASE_DIR=$QUEENCELL_HOME/pg"); fi
      if [[ -n $DEV ]]; then UNIT_ENV+=(QUEENCELL_TARGET_BACKOFF=development); fi
      if [[ -s $(secret_file queue-key) ]]; then UNIT_ENV+=("QUEENCELL_QUEUE_KEY_FILE=$(secret_file queue-key)"); fi
      ;;
    proxy)
      if [[ -n ${QUEENCELL_TLS_CERT:-} ]]; then UNIT_ENV+=("QUEEN_PROXY_TLS_CERT=$QUEENCELL_TLS_CERT" "QUEEN_PROXY_TLS_KEY=$QUEENCELL_TLS_KEY"); fi
      UNIT_ENV+=(
        "QUEEN_PROXY_PORT=$QUEENCELL_PORT_PROXY" "QUEEN_PROXY_BIND_ADDR=${QUEENCELL_LISTEN:-127.0.0.1}"
        "QUEENCELL_PROXY_ADMIN_PORT=$QUEENCELL_PORT_PROXY_ADMIN"
        "QUEENCELL_STATE_URL=$QUEENCELL_STATE_URL" "QUEENCELL_EDGE_TOKEN_FILE=$(secret_file edge-token)"
        "QUEEN_PROXY_SPOOL_DIR=$QUEENCELL_HOME/spool/proxy" "QUEEN_PROXY_OPERATOR_ENABLED=true"
        "QUEEN_PROXY_ENFORCE=$([[ $QUEENCELL_ENFORCE == 1 ]] && echo true || echo false)"
      )
      if [[ ${QUEENCELL_TARGETS:-off} != off ]]; then UNIT_ENV+=("QUEENCELL_PROXY_TARGETS=$QUEENCELL_TARGETS"); fi
      ;;
  esac
  UNIT_ENV+=("QUEENCELL_LOG_FILES=$logs")
  if [[ $name != state ]]; then UNIT_ENV+=("QUEENCELL_WARM_UP_MS=$(warm_up_ms)"); fi
  if [[ -r $QUEENCELL_HOME/conf/$name.jvm ]]; then mapfile -t flags <"$QUEENCELL_HOME/conf/$name.jvm"; fi
  # Native libraries are unpacked there, and /tmp may be closed to programs.
  if [[ ! -d $tmp ]]; then mkdir -- "$tmp" && own "$tmp"; fi
  flags+=("-Djava.io.tmpdir=$tmp" "-XX:ErrorFile=$QUEENCELL_HOME/run/$name-crash.log")
  if [[ ${QUEENCELL_AOT:-1} != 0 ]] && has_aot_cache "$name"; then flags+=("${AOT_FLAGS[@]}" "-XX:AOTCache=${jar%.jar}.aot"); fi
  if [[ -n $DEV ]]; then add_dev_flags flags "$name"; fi
  UNIT_ARGV=("$QUEENCELL_JDK/bin/java" "${flags[@]}" -jar "$jar")
}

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

# choose_held_port NAME: sets UNIT_HELD_HOST and UNIT_HELD_PORT to the address that the backend keeps open
# while the unit restarts: that of the proxy's tenants.
choose_held_port() {
  local one
  UNIT_HELD_HOST='' UNIT_HELD_PORT=''
  if [[ $1 != proxy || -n $DEV ]]; then return 0; fi
  for one in "${UNIT_ENV[@]}"; do
    case $one in
      QUEEN_PROXY_BIND_ADDR=*) UNIT_HELD_HOST=${one#*=} ;;
      QUEEN_PROXY_PORT=*) UNIT_HELD_PORT=${one#*=} ;;
    esac
  done
  # The proxy itself refuses other values, and says why.
  if [[ -z $UNIT_HELD_HOST || ! $UNIT_HELD_PORT =~ ^[1-9][0-9]{3,4}$ ]] || ((UNIT_HELD_PORT < 1024 || UNIT_HELD_PORT > 65535)); then UNIT_HELD_PORT=''; fi
}

held_address() (
  build_unit proxy
  add_settings proxy
  choose_held_port proxy
  printf '%s' "${UNIT_HELD_PORT:+$UNIT_HELD_HOST:$UNIT_HELD_PORT}"
)

pause_mark() { printf '%s/run/%s.paused' "$QUEENCELL_HOME" "$1"; }
unit_paused() { [[ -e $(pause_mark "$1") && $("${BACKEND}_state" "$1") == restarting ]]; }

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

number_or_zero() { if [[ $1 =~ ^[0-9]+$ ]]; then printf '%s' "$1"; else printf 0; fi; }

unit_running() { [[ $("${BACKEND}_state" "$1") == running ]]; }
unit_stopped() { [[ $("${BACKEND}_state" "$1") == @(down|failed) ]]; }

# of_units all|any TEST
# shellcheck disable=SC2046 # names hold no blanks
of_units() { "$1" "$2" $(cell_units); }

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

warm_up_ms() {
  local of_tls=${QUEENCELL_TLS_CERT:+$WARM_UP_MS_TLS}
  printf '%s' "${QUEENCELL_WARM_UP_MS:-${of_tls:-$WARM_UP_MS_DEFAULT}}"
}

# await_warm_up: broker and proxy serve while they warm up, so one that takes too long fails nothing.
await_warm_up() { wait_until "$((UNIT_READY_DEADLINE_MS + WARM_UP_MS_TLS))" is_warm_or_pause || STEP_NOTE='still running'; }

# await_warm_cell: for the measuring tools, whose load would end the warm-up.
await_warm_cell() { is_warm || step "wait for the cell's warm-up" await_warm_up >&2; }

is_warm() {
  local of_proxy
  http GET "${QUEENCELL_PORT_PROXY_ADMIN:-}" /healthz
  of_proxy=$HTTP_BODY
  http GET "$(endpoint "${QUEENCELL_BROKER_URL:-}")" /live
  HTTP_BODY+=$of_proxy
  [[ -z $HTTP_BODY || -z $(json_at /warming) ]]
}

# Each look starts a JVM, which takes CPU time from the warm-up.
is_warm_or_pause() {
  if is_warm; then return 0; fi
  sleep 1
  return 1
}

# stop_deadline_ms: the time of all of UNIT_STOP_STEPS.
stop_deadline_ms() {
  local one deadline_ms=1000
  for one in $UNIT_STOP_STEPS; do deadline_ms=$((deadline_ms + ${one#*:} * 1000)); done
  printf '%d' "$deadline_ms"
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
