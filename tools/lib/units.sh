# Defines the five processes of a cell: each one's command, settings and stop signals.

UNIT_READY_DEADLINE_MS=$((60000 * PATIENCE))
WARM_UP_MS_DEFAULT=180000
# The owner's settings that say where a service listens, connects or writes. They are the original's, so a rehearsal skips them.
PLACE_SETTINGS='@(*PORT|*BIND_ADDR|*_DIR|QUEEN*_URL|PG_*|PXDB_*|QUEEN_PROXY_@(TLS_*|COOKIE_DOMAIN)|QUEENCELL_@(LOG_FILES|STATE_CELL))'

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

own_settings_text() { if [[ -e $(own_settings "$1") ]]; then cat -- "$(own_settings "$1")"; fi; }
keep_applied_settings() { own_settings_text "$1" | write_file "$(applied_settings "$1")" 0600; }

# add_settings NAME: what the plan gives the unit, and what the owner of the home wrote, which wins over all
# else. For a PostgreSQL server names in small letters are its own settings. A service is told where
# each came from, so that it can name the line of one that it does not know. With AS_BEFORE set, the
# applied settings take the place of the owner's file.
add_settings() {
  local file own i lines='' PG_PROBLEM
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

# skips_setting NAME: of the owner's.
# shellcheck disable=SC2053 # a pattern
skips_setting() { is_rehearsal && [[ $1 == $PLACE_SETTINGS ]]; }

# confine_unit NAME: for a rehearsal. A server's command line wins even over ALTER SYSTEM.
confine_unit() {
  case $1 in
    *pg) UNIT_ARGV+=(-c archive_mode=off -c "listen_addresses=$LOOPBACK" -c "port=$(pg_get PORT "${1^^}")" -c logging_collector=off -c synchronous_standby_names=) ;;
    state) UNIT_ENV+=(QUEENCELL_REHEARSAL=1 "QUEEN_PROXY_PUBLIC_URL=$QUEENCELL_PROXY_URL") ;;
    *) UNIT_ENV+=(QUEENCELL_REHEARSAL=1) ;;
  esac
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

warm_up_ms() { printf '%s' "${QUEENCELL_WARM_UP_MS:-$WARM_UP_MS_DEFAULT}"; }

# stop_deadline_ms: the time of all of UNIT_STOP_STEPS.
stop_deadline_ms() {
  local one deadline_ms=1000
  for one in $UNIT_STOP_STEPS; do deadline_ms=$((deadline_ms + ${one#*:} * 1000)); done
  printf '%d' "$deadline_ms"
}
