# `vm-cell.sh down`: stops the processes in reverse order, and removes the files that only a running cell needs.

cmd_down() {
  local name
  resolve_home "$OPT_HOME"
  if [[ ! -d $QUEENCELL_HOME ]]; then
    say "no cell in $QUEENCELL_HOME"
    return 0
  fi
  if ! [[ -f $QUEENCELL_HOME/cell.env || -d $QUEENCELL_HOME/secrets ]]; then die "$QUEENCELL_HOME is not a cell's home; nothing in it is touched"; fi
  lock_home
  if [[ -e $QUEENCELL_HOME/up || -n $OPT_PURGE ]]; then refuse_during_point; fi
  if load_running_cell; then
    adopt_cell
    stop_left_training
    for name in $(cell_units | tac); do step "stop queencell-$name" stop_unit_noting "$name"; done
    remove_cap
    rm -f -- "$QUEENCELL_HOME/up"
    note_unarchived_wal || true
  else
    say "the cell in $QUEENCELL_HOME is down already"
  fi
  if [[ -n $(left_scratch_cell) ]]; then step 'remove the scratch cell of a killed restore' remove_source "$(scratch_of_restore)"; fi
  # Whoever takes a cell down may restore its databases.
  if ! is_copy; then rm -f -- "$QUEENCELL_HOME"/run/{pg,statepg}.identity; fi
  systemd_stop_package_unit
  if [[ -n $OPT_PURGE ]]; then step 'remove the data' purge_home; fi
}

# stop_cell: whatever runs of it.
stop_cell() {
  local name
  if [[ ! -f $QUEENCELL_HOME/cell.env || ! -e $QUEENCELL_HOME/up ]]; then return 0; fi
  stop_left_training
  set_backend
  for name in $(cell_units | tac); do stop_unit "$name"; done
  remove_cap
  rm -f -- "$QUEENCELL_HOME/up"
}

stop_unit_noting() {
  if [[ $("${BACKEND}_state" "$1") == down ]]; then STEP_NOTE='was down'; fi
  stop_unit "$1"
  if unit_running "$1"; then die "the process does not stop" "$(cell_command logs "$1")"; fi
}

purge_home() {
  local one
  remove_source "$(scratch_of_restore)"
  for one in "${PURGED[@]/#/"${QUEENCELL_HOME:?}"/}"; do
    # A mount point is emptied, and stays.
    if ! rm -rf -- "$one" 2>/dev/null && ! is_unused "$one"; then rm -rf -- "$one"; fi
  done
  if ! rmdir -- "$QUEENCELL_HOME" 2>/dev/null; then STEP_NOTE="other files in $QUEENCELL_HOME stay"; fi
  if [[ ${QUEENCELL_PG_MODE:-} == external ]]; then STEP_NOTE+="${STEP_NOTE:+; }the messages in $QUEENCELL_PG_DB at $QUEENCELL_PG_HOST stay"; fi
  if [[ ${QUEENCELL_STATEPG_MODE:-} == external ]]; then STEP_NOTE+="${STEP_NOTE:+; }the tenants in $QUEENCELL_STATEPG_DB at $QUEENCELL_STATEPG_HOST stay"; fi
}
