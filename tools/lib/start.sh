# The steps that start a stopped cell, in order. All paths of `up` share them.

# start_on_own_data: with the data that the home has, or with new databases.
start_on_own_data() {
  local has_messages=1 early_proxy=''
  if [[ ! -f $QUEENCELL_HOME/pg/PG_VERSION && $QUEENCELL_PG_MODE != external ]]; then has_messages=''; fi
  # A new tenant state has no tenants, so the proxy may start together with the other services.
  if [[ ! -f $QUEENCELL_HOME/statepg/PG_VERSION && $QUEENCELL_STATEPG_MODE != external ]]; then early_proxy=1; fi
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

# prepare_home: the secrets, the data directories and the cap.
prepare_home() {
  local PREPARING PREPARED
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

# take_cap: who carries it, as `cell.jar prepare` found it.
take_cap() {
  local offered=$QUEENCELL_CAP name group
  await_prepared
  QUEENCELL_CAP=$PREPARED QUEENCELL_CAP_WHY=$STEP_NOTE
  if [[ $offered == systemd && $QUEENCELL_CAP != systemd ]]; then systemd_remove; fi
  case $QUEENCELL_CAP in
    cgroup) QUEENCELL_CGROUP=$QUEENCELL_SLICE ;;
    none) QUEENCELL_CGROUP='' ;;
  esac
  # The names that the kernel's groups have below the root of the hierarchy; the samplers read them.
  for name in "${UNITS[@]}"; do
    group=$name
    if [[ $QUEENCELL_CAP == systemd ]]; then group=$(systemd_unit "$name"); fi
    printf -v "QUEENCELL_CGROUP_${name^^}" '%s' "${QUEENCELL_CGROUP:+$QUEENCELL_CGROUP/$group}"
  done
  set_backend
  note_capped
  STEP_NOTE="$(caps_asked), by $QUEENCELL_CAP"
  if [[ $QUEENCELL_CAP == none ]]; then
    STEP_NOTE=none
    if [[ -z $DEV ]]; then note "*** THIS CELL RUNS UNCAPPED ($QUEENCELL_CAP_WHY): measurements on it are not limited by a cap ***"; fi
  fi
}

start_databases() {
  local servers
  servers=$(own_servers)
  # shellcheck disable=SC2086 # names hold no blanks
  if [[ -n $servers ]]; then step "start queencell-${servers/$'\n'/ and queencell-}" start_all $servers; fi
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

start_state_and_broker() {
  if [[ -z ${SKIPS_TRAINING:-} ]] && aot_wanted; then
    if [[ -z $PORT_HELD ]] && ! migrates; then
      step 'start queencell-state, and train the JVMs for fast starts' train_aot
      step 'start queencell-broker' start_all broker
      return
    fi
    note 'the JVMs were not trained for fast starts, since tenants would have to wait; the next up after a down trains them'
  fi
  step 'start queencell-state and queencell-broker' start_side_by_side
}

start_side_by_side() {
  local name
  # One CPU gains nothing, and the tenant state's start would come closer to its deadline.
  if [[ $QUEENCELL_CELL_CPUS == @(0.*|1) ]]; then early_proxy=''; fi
  for name in state broker ${early_proxy:+proxy}; do start_unit "$name"; done
  await_all state broker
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

# record_archiving: at the end of an `up`.
record_archiving() {
  local name timeout
  local -a timeouts=()
  end_archive_folders 'up --archive switched it off, or to a new folder'
  update_archive_marks
  if [[ -z ${QUEENCELL_ARCHIVE:-} ]]; then rm -f -- "$(archive_record)" && return; fi
  for name in $(own_servers); do
    if ! has_archive_folder "$name"; then continue; fi
    timeout=$(build_unit "$name" && as_account env "${UNIT_ENV[@]}" "$QUEENCELL_PG_BIN/postgres" -D "$QUEENCELL_HOME/$name" -c "config_file=$(pg_settings_file "$name")" -C archive_timeout 2>/dev/null) || true
    timeouts+=("$name:=$(number_or_zero "$timeout")")
  done
  write_file "$(archive_record)" 0644 <<<"$(recovery_needs "$(secrets_digest)" "timeout_seconds:=$(json_object "${timeouts[@]}")")"
}
