# A cell among other cells of one tenant state: what its start, its backup and its restore must tell the others.

PLACEMENT_CHECK_S=40
PLACEMENT_LINES_MAX=30
# Well below RUNNING_SECONDS in BackupRoutes.java.
BACKUP_REPORT_S=5

# is_removed_cell: whether `tenant.sh cell --remove` has retired this cell.
is_removed_cell() {
  tell_state GET /api/cp/cells ''
  if [[ $HTTP_STATUS != 200 ]]; then die_with_log "$(state_failure)" "$(unit_log state)" "$(cell_command logs state)"; fi
  json_lists /removed "$QUEENCELL_CELL_SLUG"
}

# check_placements: after a restore. The cell serves whatever the check finds, so `up` does not fail for it.
check_placements() {
  local line status=0
  local -a lines=() check=("$QUEENCELL_ROOT/tools/tenant.sh" --home "$QUEENCELL_HOME" cells --check)
  line=$(JAVA_HOME=$QUEENCELL_JDK timeout "$((PLACEMENT_CHECK_S * PATIENCE))" "${check[@]}" 2>/dev/null 9>&-) || status=$?
  if [[ -n $line ]]; then mapfile -t lines <<<"$line"; fi
  for line in "${lines[@]:0:PLACEMENT_LINES_MAX}"; do say "$line"; done
  if ((${#lines[@]} == 0)); then
    note "the cells were not compared with the restored tenant state; run $(quoted "${check[@]}")"
  elif ((status != 0 || ${#lines[@]} > PLACEMENT_LINES_MAX)); then
    note "the cells and the restored tenant state may differ (docs/operators/cells.md); to list all differences: $(quoted "${check[@]}")"
  fi
}

# announce_backup: until this script ends, even by a kill, `tenant.sh drain` begins no move from or to this cell. A backup
# checks for moves itself, so a failed call only risks that it begins again.
announce_backup() {
  local path=/api/cp/cells/$QUEENCELL_CELL_SLUG/backup/running
  tell_state PUT "$path" '{}'
  # Nothing is written to the pipe, so the reader sees its end when this script and its children are gone.
  # shellcheck disable=SC2034 # only kept open
  exec {BACKUP_PIPE}> >(
    exec >/dev/null 2>&1 3>&- 9>&-
    trap - EXIT ERR
    trap '' INT HUP
    while read -r -t "$BACKUP_REPORT_S" || (($? > 128)); do tell_state PUT "$path" '{}'; done
    tell_state DELETE "$path" ''
  )
}
