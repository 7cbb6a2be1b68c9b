# `vm-cell.sh up` takes one of three paths: a new or changed cell, a restore, or an upgrade. start.sh has their common steps.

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
  local CHECKS_PLACEMENTS=''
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
  if [[ -n $CHECKS_PLACEMENTS ]]; then check_placements; fi
  if [[ -n ${OPT_WARM:-} ]]; then step 'warm up' await_warm_up; fi
  note_logout
}

# open_home: creates and locks QUEENCELL_HOME, and takes what it remembers.
open_home() {
  make_home_folder
  # A new one below a link is known by its own path only once it is there.
  resolve_home "$QUEENCELL_HOME"
  lock_home
  FRESH='' PREPARE_PID=''
  load_cell_env || true
}

# start_cell: the caller's EXIT trap stops what a failed start leaves running.
start_cell() {
  provide_programs
  take_home
  take_request
  if [[ -n ${OPT_RESTORE:-} ]]; then
    take_start_settings
    restore_cell
  elif is_upgrade; then
    upgrade_cell
  else
    start_or_change_cell
  fi
  record_archiving
  end_upgrade
}

# start_or_change_cell: a cell that runs restarts only for what can't change in place.
start_or_change_cell() {
  local restart_reason=''
  if ! cell_runs; then
    take_start_settings
    bring_up
    return
  fi
  change_running_cell
  if [[ -z $restart_reason ]]; then return 0; fi
  announce_restart "$restart_reason"
  bring_up stop_all_units 'stop the processes'
}

# bring_up [STOP…]: STOP is the call that stops a cell that runs, once nothing is refused.
bring_up() {
  check_network
  refuse_missing_data
  "$@"
  start_on_own_data
}

restore_cell() {
  provide_restore_tools
  mark_unfinished_restore
  check_network
  begin_start
  step 'copy the backup' restore_files
  prepare_home
  replay_archives
  start_databases
  step 'restore the dumps' restore_dumps
  step 'check what was restored' check_restored
  end_restore
  if [[ -n ${OPT_SOURCE_OF:-} ]]; then
    end_start start_source_broker
    return
  fi
  say "restored the cell $QUEENCELL_CELL_SLUG from ${RESTORE[TEXT]}: $(caps_asked), --enforce $QUEENCELL_ENFORCE, proxy at $QUEENCELL_PROXY_URL"
  end_start start_services
}

upgrade_cell() {
  local -a stop=()
  if cell_runs; then
    begin_change
    announce_restart "the jars of $(newer_jars)differ from those that run"
    stop=(stop_all_units 'stop the former release')
  else
    take_start_settings
  fi
  check_network
  plan_upgrade
  refuse_missing_data
  "${stop[@]}"
  begin_upgrade
  start_on_own_data
}

provide_programs() {
  if is_package; then
    step 'install the Java runtime of the package' install_runtime
  else
    check_ports_before_build
    provide_toolchain
    step 'find a JDK' find_jdk
    step 'build the jars' need_jars
  fi
}

# take_home: hands it to the services' user, and clears away what an unfinished command has left.
take_home() {
  step 'find the services'\'' user' find_account
  adopt_displaced_home
  QUEENCELL_SERVICE_USER=$ACCOUNT
  own_home
  check_account_access
  SAID_STATUS=2 check_settings
  if [[ -d $(unfinished_up) ]]; then step 'stop what an unfinished up had started' stop_cell; fi
  resume_restore
}

# take_request: checks the options against what the home, or the backup, remembers.
take_request() {
  if [[ -n ${OPT_RESTORE:-} ]]; then plan_restore; fi
  take_role
  check_targets
  refuse_plain_text
  refuse_lost_secrets
  if takes_over && [[ -e $QUEENCELL_HOME/up ]]; then step 'stop the rehearsal' stop_cell; fi
}

# take_start_settings: for a cell that does not run.
take_start_settings() {
  if has_folders_of_original; then forget_archive_folders; fi
  if takes_over; then take_over; else take_settings; fi
  if is_rehearsal; then guard_rehearsal; fi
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
    die "$QUEENCELL_HOME is not a cell's home, and already contains '$one', a name that the cell uses itself; choose another --home"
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
