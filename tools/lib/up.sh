# `vm-cell.sh up`: from nothing to a running cell, or from a running cell to one with other caps, settings or jars.
# Reads vm-cell.sh's OPT_… variables (empty: not given).

OPERATOR_EMAIL=operator@localhost
DISK_FREE_MIN_MB=512
# A cell on a full disk must start, so that its tenants can delete.
DISK_FREE_AGAIN_MB=32

# What cell.env says of a cell. No secrets: their files are named instead.
CELL_ENV_STATE=(
  CELL_SLUG CELL_CPUS CELL_MEM CAP CAPPED CAP_WANTED CAP_WHY ENFORCE TARGETS PGSS
  PORT_BASE PORT_PG PORT_STATEPG PORT_STATE PORT_BROKER PORT_PROXY PORT_PROXY_ADMIN
  BROKER_URL PROXY_URL STATE_URL ADMIN_TOKEN_FILE BROKER_TOKEN_FILE BROKER_AUTH LISTEN LISTEN_BROKER TLS_CERT TLS_KEY
  PG_MODE PG_BIN PG_HOST PG_DB PG_JDBC_URL PG_USER PG_PASSWORD_FILE
  STATEPG_MODE STATEPG_HOST STATEPG_DB STATEPG_JDBC_URL STATEPG_USER STATEPG_PASSWORD_FILE
  "${PG_PARAMETERS[@]/#/PG_}" "${PG_PARAMETERS[@]/#/STATEPG_}"
  SLICE CGROUP CGROUP_PG CGROUP_STATEPG CGROUP_STATE CGROUP_BROKER CGROUP_PROXY
  OPERATOR OPERATOR_PASSWORD_FILE
  PLANNED_CPUS PLANNED_MEM REHEARSAL
  ARCHIVE ARCHIVE_MOUNT ARCHIVE_CONF_BIRTH PG_ARCHIVE STATEPG_ARCHIVE PG_TOOLS
)
CELL_ENV_KEYS=(HOME "${CELL_ENV_STATE[@]}" JDK SERVICE_USER)

cmd_up() {
  ensure_up
  if [[ -n ${OPT_SOURCE_OF:-} ]]; then return 0; fi
  say ''
  show_summary
}

# show_summary: the caps, the mode and the warnings of the status; all of it, with its exit code, for an unhealthy cell.
show_summary() {
  (show_status --summary) || exit
  say "URL         $(public_url)"
  say_console
  say "next        $(quoted "$QUEENCELL_ROOT/tools/tenant.sh" ${OPT_HOME:+--home "$QUEENCELL_HOME"} create NAME)"
}

say_console() {
  say "console     $(public_url)/console"
  if [[ -n ${QUEENCELL_OPERATOR:-} ]]; then say "sign in     as $QUEENCELL_OPERATOR with the password in $QUEENCELL_OPERATOR_PASSWORD_FILE"; fi
}

ensure_up() {
  check_up_options
  resolve_home "$OPT_HOME"
  take_archive_path ARCHIVE
  check_restore_options
  if is_dev_home; then die "$QUEENCELL_HOME is the home of a cell for development, whose key may be widely known; start it with dev, or choose another --home"; fi
  open_home
  exec {UP_STDERR}>&2
  trap 'exit 130' INT TERM HUP
  trap 'undo_failed_up' EXIT
  start_cell
  trap - EXIT INT TERM HUP
  if [[ -n ${CHECKS_PLACEMENTS:-} ]]; then check_placements; fi
  if [[ -n ${OPT_WARM:-} ]]; then step 'warm up' await_warm_up; fi
  note_logout
}

# open_home: creates and locks QUEENCELL_HOME, and takes what it remembers.
open_home() {
  make_home_folder
  # A new one below a link is known by its own path only once it is there.
  resolve_home "$QUEENCELL_HOME"
  lock_home
  FRESH='' PREPARE_PID='' EARLY_PROXY=''
  load_cell_env || true
}

# start_cell: the caller's EXIT trap stops what a failed start leaves running.
start_cell() {
  if is_package; then
    step 'install the Java runtime of the package' install_runtime
  else
    check_ports_before_build
    provide_toolchain
    step 'find a JDK' find_jdk
    step 'build the jars' need_jars
  fi
  step 'find the services'\'' user' find_account
  adopt_displaced_home
  QUEENCELL_SERVICE_USER=$ACCOUNT
  own_home
  check_account_access
  SAID_STATUS=2 check_settings
  if [[ -d $(unfinished_up) ]]; then step 'stop what an unfinished up had started' stop_cell; fi
  resume_restore
  if [[ -n ${OPT_RESTORE:-} ]]; then plan_restore; fi
  take_role
  check_targets
  refuse_plain_text
  refuse_lost_secrets
  if takes_over && [[ -e $QUEENCELL_HOME/up ]]; then step 'stop the rehearsal' stop_cell; fi
  if [[ -e $QUEENCELL_HOME/up ]] && set_backend && of_units any unit_running; then
    change_running_cell
  else
    if has_folders_of_original; then forget_archive_folders; fi
    if takes_over; then take_over; else take_settings; fi
    if is_rehearsal; then guard_rehearsal; fi
    if [[ -n ${OPT_RESTORE:-} ]]; then restore_cell; else bring_up; fi
  fi
  record_archiving
  end_upgrade
}

check_up_options() {
  OPT_PG=${OPT_PG:-${QUEENCELL_PG:-}} OPT_STATE_PG=${OPT_STATE_PG:-${QUEENCELL_STATE_PG:-}}
  unset QUEENCELL_PG QUEENCELL_STATE_PG
  check_network_options
  check_public_options
  number_in "${OPT_CELL_CPUS:-0}" "$CELL_CPUS_MIN" "$CELL_CPUS_MAX" ||
    wrong_use "--cell-cpus is '$OPT_CELL_CPUS'; it takes a number of CPUs from $CELL_CPUS_MIN to $CELL_CPUS_MAX, fractions allowed, or 0 for no cap"
  take_whole_machine
  number_in "${OPT_CELL_MEM:-0}" "$CELL_MEM_MIN" "$CELL_MEM_MAX" ||
    wrong_use "--cell-mem is '$OPT_CELL_MEM'; it takes GiB from $CELL_MEM_MIN to $CELL_MEM_MAX, fractions allowed, no unit, or 0 for no cap"
  case $OPT_ENFORCE in '' | 0 | 1) ;; *) wrong_use "--enforce is '$OPT_ENFORCE'; it takes 0 (only count requests over a limit) or 1 (refuse them)" ;; esac
  case ${OPT_TARGETS:-} in '' | off | public | trusted) ;; *) wrong_use "--targets is '$OPT_TARGETS'; it takes off, public (for strangers) or trusted (any address)" ;; esac
  case $OPT_CAP in '' | auto | systemd | cgroup | none) ;; *) wrong_use "--cap is '$OPT_CAP'; it takes auto, systemd, cgroup or none" ;; esac
  if [[ -n ${OPT_SOURCE_OF:-} && (-z ${OPT_RESTORE:-} || ! $OPT_SOURCE_OF =~ ^[0-9a-z-]{1,63}(:[0-9a-f-]{36})?$) ]]; then wrong_use '--source-of takes a slug or a UUID, and requires --restore'; fi
  case ${PGSS:-0} in 0 | 1) ;; *) wrong_use "PGSS is '$PGSS'; it takes 0 or 1" ;; esac
  if [[ -n $OPT_PG ]]; then (parse_pg "$OPT_PG") || exit 2; fi
  if [[ -n $OPT_STATE_PG ]]; then (parse_statepg "$OPT_STATE_PG") || exit 2; fi
  if [[ -n $OPT_PORT_BASE ]] && ! { [[ $OPT_PORT_BASE =~ ^[1-9][0-9]{3,4}$ ]] && ((OPT_PORT_BASE >= PORT_BASE_MIN && OPT_PORT_BASE <= PORT_BASE_MAX)); }; then
    wrong_use "--port-base is '$OPT_PORT_BASE'; it takes the first of six ports, from $PORT_BASE_MIN to $PORT_BASE_MAX"
  fi
}

# check_targets: without limits, a stranger could have the cell flood an endpoint.
check_targets() {
  if [[ ${OPT_TARGETS:-${QUEENCELL_TARGETS:-}} == public && ${OPT_ENFORCE:-${QUEENCELL_ENFORCE:-1}} != 1 ]]; then
    wrong_use '--targets public needs --enforce 1'
  fi
}

# refuse_foreign_home: a folder that is something else already would have its files changed by this `up`
# and lose them at a `down --purge`.
refuse_foreign_home() {
  local one
  if [[ -e $QUEENCELL_HOME/cell.env || -e $QUEENCELL_HOME/.lock ]] || is_dev_home; then return 0; fi
  for one in "${PURGED[@]}"; do
    if is_unused "$QUEENCELL_HOME/$one"; then continue; fi
    # A machine that joins a cell, or replaces one, brings these along.
    if [[ $one == secrets && $(ls -A -- "$QUEENCELL_HOME/secrets")$'\n' == +(@($ACCESS_SECRETS|queue-key|sqs-secret)$'\n') ]]; then continue; fi
    # Settings may be there before the first `up`.
    if [[ $one == conf && -z $(find "$QUEENCELL_HOME/conf" -type f ! -name '*.local.env*' 2>/dev/null) ]]; then continue; fi
    die "$QUEENCELL_HOME is not a cell's home and has a '$one' already, which a cell would take for its own; choose another --home"
  done
}

make_home_folder() {
  refuse_foreign_home
  if ! mkdir -p -- "$QUEENCELL_HOME"/{lib,conf,log,run,spool,secrets} 2>/dev/null; then
    die "can't create the home $QUEENCELL_HOME (is its parent yours, and is there free space?)" "$(quoted ls -ld "${QUEENCELL_HOME%/*}")"
  fi
}

own_home() {
  chmod 0755 -- "$QUEENCELL_HOME" "$QUEENCELL_HOME"/{lib,conf,log,run}
  chmod 0700 -- "$QUEENCELL_HOME"/{spool,secrets}
  own "$QUEENCELL_HOME"/{run,spool,secrets}
}

# take_settings: options win over what the home remembers, that over the defaults.
take_settings() {
  QUEENCELL_CELL_CPUS=$(plain_number "${OPT_CELL_CPUS:-${QUEENCELL_CELL_CPUS:-$(default_cpus)}}")
  QUEENCELL_CELL_MEM=$(plain_number "${OPT_CELL_MEM:-${QUEENCELL_CELL_MEM:-$(default_mem)}}")
  QUEENCELL_ENFORCE=${OPT_ENFORCE:-${QUEENCELL_ENFORCE:-1}}
  QUEENCELL_TARGETS=${OPT_TARGETS:-${QUEENCELL_TARGETS:-off}}
  QUEENCELL_CAP_WANTED=${OPT_CAP:-${QUEENCELL_CAP_WANTED:-auto}}
  QUEENCELL_PGSS=${PGSS:-0}
  QUEENCELL_PORT_BASE=${OPT_PORT_BASE:-${QUEENCELL_PORT_BASE:-}}
  QUEENCELL_PG_EXTERNAL_PORT=${QUEENCELL_PORT_PG:-} QUEENCELL_STATEPG_EXTERNAL_PORT=${QUEENCELL_PORT_STATEPG:-}
  set_ports "$QUEENCELL_PORT_BASE"
  QUEENCELL_PG_MODE=${QUEENCELL_PG_MODE:-embedded}
  if [[ -n $OPT_PG ]]; then parse_pg "$OPT_PG"; fi
  if [[ $QUEENCELL_PG_MODE/$QUEENCELL_PGSS == external/1 ]]; then die "PGSS=1 preloads a library, which an existing server can't be made to do; use embedded or system"; fi
  QUEENCELL_STATEPG_MODE=${QUEENCELL_STATEPG_MODE:-embedded}
  if [[ -n ${OPT_STATE_PG:-} ]]; then parse_statepg "$OPT_STATE_PG"; fi
  describe_pg PG
  describe_pg STATEPG
  QUEENCELL_SLICE=queencell$QUEENCELL_PORT_BASE
  take_network
  QUEENCELL_STATE_URL=http://127.0.0.1:$QUEENCELL_PORT_STATE
  QUEENCELL_ADMIN_TOKEN_FILE=$(secret_file admin-token)
  take_archive
}

# bring_up [STOP]: STOP is the function that stops a cell that is up.
# shellcheck disable=SC2120 # change.sh passes it
bring_up() {
  local has_messages=1
  if [[ ! -f $QUEENCELL_HOME/pg/PG_VERSION && $QUEENCELL_PG_MODE != external ]]; then has_messages=''; fi
  # A new tenant state has no tenants, so the proxy may start together with the other services.
  if [[ ! -f $QUEENCELL_HOME/statepg/PG_VERSION && $QUEENCELL_STATEPG_MODE != external ]]; then EARLY_PROXY=1; fi
  check_network
  plan_upgrade
  refuse_missing_data
  "$@"
  begin_upgrade
  begin_start
  prepare_home
  start_databases
  if [[ -n $has_messages ]]; then check_queue_key; fi
  end_start start_services
}

# begin_start: from here on, a failure stops the whole cell.
begin_start() {
  mark_unfinished_up
  FRESH=1
  # Each start of a service empties its own temporary folder; a home may also have one that all shared.
  rm -rf -- "$QUEENCELL_HOME/run/tmp"
  forget_replaced_databases
  step 'check ports and disk' check_room
  step 'copy the jars' install_jars
}

# prepare_home: the secrets, the data directories and the cap.
prepare_home() {
  set_public_url
  make_secrets
  keep_external_password
  : >"$QUEENCELL_HOME/up"
  offer_cap
  step 'find PostgreSQL' begin_prepare
  if [[ $QUEENCELL_PG_MODE == external ]]; then
    step 'check the existing PostgreSQL' await_prepared "$(quoted psql -U "$QUEENCELL_PG_USER" "$(libpq_url PG)")"
  fi
  if [[ $QUEENCELL_STATEPG_MODE == external ]]; then
    step "check the tenant state's PostgreSQL" await_prepared "$(quoted psql -U "$QUEENCELL_STATEPG_USER" "$(libpq_url STATEPG)")"
  fi
  step 'prepare the databases' await_prepared
  step 'apply the cap' take_cap
  exec {PREPARING}<&-
  QUEENCELL_PLANNED_CPUS=$QUEENCELL_CELL_CPUS QUEENCELL_PLANNED_MEM=$QUEENCELL_CELL_MEM
  write_cell_env
}

start_databases() {
  case $QUEENCELL_PG_MODE/$QUEENCELL_STATEPG_MODE in
    external/external) ;;
    external/*) step 'start queencell-statepg' start_all statepg ;;
    */external) step 'start queencell-pg' start_all pg ;;
    *) step 'start queencell-pg and queencell-statepg' start_all pg statepg ;;
  esac
  set_database_passwords
}

# end_start FUNCTION: makes the secrets that depend on the data, and has the function start the services.
end_start() {
  make_queue_key
  make_sqs_secret
  take_shared_token
  keep_applied_secrets
  if [[ $QUEENCELL_PGSS == 1 ]]; then step 'add pg_stat_statements' create_pgss; fi
  "$1"
  remove_mark "$(unfinished_up)"
}

start_services() {
  if [[ -n $DEV ]]; then
    start_dev_services
    return
  fi
  start_state_and_broker
  if [[ -e $(restored_mark) ]] && ! is_rehearsal; then CHECKS_PLACEMENTS=1; fi
  step 'register the cell' register_cell
  if [[ -n ${OPT_CAPACITY:-} ]]; then step 'set the capacity' set_capacity; fi
  step 'create the operator'\''s account' make_operator
  step 'start queencell-proxy' start_proxy
}

# start_proxy: one that began with the other services ends when the tenant state takes very long, and gets a second start.
start_proxy() {
  if [[ ${STARTED_UNITS[-1]} == proxy ]]; then
    if unit_running proxy && (($("${BACKEND}_restarts" proxy) == 0)); then
      await_all proxy
      return
    fi
    withdraw_unit
  fi
  start_all proxy
}

start_state_and_broker() {
  if [[ -z ${SKIPS_TRAINING:-} ]] && aot_wanted; then
    if [[ -z $PORT_HELD ]] && ! migrates; then
      step 'start queencell-state, and train the JVMs for fast starts' train_aot
      step 'start queencell-broker' start_all broker
      return
    fi
    note 'training the JVMs for fast starts would keep the tenants waiting; the next up after a down does it'
  fi
  step 'start queencell-state and queencell-broker' start_side_by_side
}

start_side_by_side() {
  local name
  # One CPU gains nothing, and the tenant state's start would come closer to its deadline.
  if [[ $QUEENCELL_CELL_CPUS == @(0.*|1) ]]; then EARLY_PROXY=''; fi
  for name in state broker ${EARLY_PROXY:+proxy}; do start_unit "$name"; done
  await_all state broker
}

check_room() {
  local free needed=$DISK_FREE_MIN_MB
  need_free_ports
  if [[ -f $QUEENCELL_HOME/pg/PG_VERSION || -f $QUEENCELL_HOME/statepg/PG_VERSION ]]; then needed=$DISK_FREE_AGAIN_MB; fi
  free=$(free_space_mb "$QUEENCELL_HOME")
  if ((free < needed)); then
    die "$free MiB are free where $QUEENCELL_HOME is; a cell needs $needed MiB" "$(quoted df -h "$QUEENCELL_HOME")"
  fi
  STEP_NOTE="$QUEENCELL_PORT_PG $QUEENCELL_PORT_STATEPG $QUEENCELL_PORT_STATE $QUEENCELL_PORT_BROKER $QUEENCELL_PORT_PROXY $QUEENCELL_PORT_PROXY_ADMIN, $((free / 1024)) GiB free"
  if (($(thousandths "$QUEENCELL_CELL_MEM") > $(thousandths "$(machine_mem_gib)"))); then
    note "--cell-mem $QUEENCELL_CELL_MEM is more than this machine's $(machine_mem_gib) GiB; that cap has no effect"
  fi
}

# forget_replaced_databases: after a crash the services still refuse a former primary, unless `up` names another URL.
forget_replaced_databases() {
  local key
  for key in PG STATEPG; do
    if [[ $(setting_of "$(settings_before)" "${key}_JDBC_URL") != "$(pg_get "$key" JDBC_URL)" ]]; then rm -f -- "$QUEENCELL_HOME/run/${key,,}.identity"; fi
  done
}

keep_external_password() {
  local key given
  for key in PG STATEPG; do
    given=${key}_EXTERNAL_PASSWORD
    if [[ -v $given ]]; then printf '%s' "${!given}" | write_secret "$(pg_get "$key" PASSWORD_FILE)"; fi
  done
}

# begin_prepare: starts `cell.jar prepare`, which makes the home ready as cell.env has it, and takes the
# first of its answers.
begin_prepare() {
  if [[ $QUEENCELL_PG_MODE == system ]]; then find_system_postgres; fi
  write_cell_env
  exec {PREPARING}< <(cell_jar prepare --home "$QUEENCELL_HOME" ${DISPOSABLE:+--disposable} 2>"$QUEENCELL_HOME/log/prepare.log")
  PREPARE_PID=$!
  await_prepared "$@"
  QUEENCELL_PG_BIN=$PREPARED
}

# await_prepared [COMMAND TO LOOK FURTHER]: sets PREPARED and STEP_NOTE from the next answer, a line VALUE|NOTE.
await_prepared() {
  local line='' said='' log=$QUEENCELL_HOME/log/prepare.log
  # Java may say something on its own, before an answer or why there will be none.
  while [[ $line != *'|'* ]]; do
    said+=${line:+ $line}
    if ! IFS= read -r line <&"$PREPARING"; then
      line=$(grep -m 1 '^cell\.jar[a-z ]*: ' -- "$log" || tail -n 1 -- "$log")
      line=${line:-${said:- cell.jar ended without a word}} line=${line# }
      die "${line#cell.jar*: }" "${1:-$(quoted cat "$log")}"
    fi
  done
  PREPARED=${line%%'|'*} STEP_NOTE=${line#*'|'}
}

write_cell_env() {
  local key variable
  for key in "${CELL_ENV_KEYS[@]}"; do
    variable=QUEENCELL_$key
    print_setting "$variable" "${!variable:-}"
  done | write_file "$QUEENCELL_HOME/cell.env" 0644
  sync -d -- "$QUEENCELL_HOME/cell.env"
}

# make_operator: the account gets the password that its file holds now. Queues work without the account, so
# a refusal does not end `up`.
make_operator() {
  local file password
  file=$(secret_file operator-password)
  password=$(json_string "$(secret_text "$file")")
  tell_state PUT /api/cp/operators/first "{\"email\":\"$OPERATOR_EMAIL\",\"password\":$password,\"cell\":\"$QUEENCELL_CELL_SLUG\"}"
  if [[ $HTTP_STATUS == 200 && $(json_at /can_login) == false ]]; then
    QUEENCELL_OPERATOR='' QUEENCELL_OPERATOR_PASSWORD_FILE='' STEP_NOTE="$OPERATOR_EMAIL is disabled"
  elif [[ $HTTP_STATUS == 200 ]]; then
    QUEENCELL_OPERATOR=$OPERATOR_EMAIL QUEENCELL_OPERATOR_PASSWORD_FILE=$file STEP_NOTE=$OPERATOR_EMAIL
  elif [[ $HTTP_STATUS == 4* ]]; then
    QUEENCELL_OPERATOR='' QUEENCELL_OPERATOR_PASSWORD_FILE='' STEP_NOTE=refused
    note "$OPERATOR_EMAIL did not get the password in $file: $(state_failure)"
  else
    STEP_NOTE='not confirmed'
    note "$OPERATOR_EMAIL may lack the password in $file until the next down and up: $(state_failure)"
  fi
  write_cell_env
}

# Runs at every exit from `up`: what a failed one started is stopped again, so that nothing is left
# half up. A cell that was up before loses only what this call added, unless its jars were replaced.
undo_failed_up() {
  local status=$? i IFS=$' \t\n'
  # A signal may have come inside of a command that had its own IFS and its errors put away.
  exec 2>&"$UP_STDERR"
  trap - EXIT INT TERM
  trap : USR1
  # After a hang-up nobody reads what is said here.
  trap '' HUP PIPE
  if ((status == 0)); then return 0; fi
  set +e
  end_progress
  SAY_STEP=''
  break_off_training
  if [[ -n $PREPARE_PID ]]; then wait_until "$UNIT_READY_DEADLINE_MS" is_gone "$PREPARE_PID"; fi
  if [[ -z $FRESH ]] && ((${#RESTARTED_UNITS[@]} > 0)); then undo_restart; fi
  if [[ -n $FRESH && -n $PORT_HELD ]]; then stop_unit proxy; fi
  for ((i = ${#STARTED_UNITS[@]} - 1; i >= 0; i--)); do stop_unit "${STARTED_UNITS[i]}"; done
  if [[ -n $FRESH && -e $QUEENCELL_HOME/up ]]; then
    remove_cap
    rm -f -- "$QUEENCELL_HOME/up"
  fi
  if [[ -n $FRESH ]]; then (restore_settings); fi
  if [[ -n $FRESH && -d $(unfinished_restore) ]]; then undo_restore; fi
  if ((${#STARTED_UNITS[@]} > 0)); then note "stopped what this call had started: ${STARTED_UNITS[*]}"; fi
  rm -rf -- "$(way_back).draft"
  if [[ -n $FRESH ]]; then note_failed_upgrade; fi
  exit "$((status == 2 || status == 130 ? status : 1))"
}
