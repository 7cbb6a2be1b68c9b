# Replays WAL onto the base backups of a restore, one server after the other, before anything connects to them. A server is
# stopped again after its replay, and the restore goes on only if Replay.java finds that sound.

# They come after the owner's settings: the log must be readable here, and a server must not be ready before the end.
REPLAY_SETTINGS=(hot_standby=off recovery_target_action=promote log_destination=stderr logging_collector=off log_min_messages=warning
  lc_messages=C timezone=UTC log_timezone=UTC archive_mode=off)
# Targets that the owner's settings have kept from a recovery by hand must not count.
ARCHIVE_REPLAY_SETTINGS=(recovery_target{,_lsn,_name,_xid}'=' recovery_target_inclusive=on recovery_target_timeline=current)

# is_replaying NAME: PostgreSQL removes the file at the end of a recovery.
is_replaying() { [[ -e $QUEENCELL_HOME/$1/recovery.signal ]]; }

wal_requests() { printf '%s/run/%s.requests' "$QUEENCELL_HOME" "$1"; }

# add_replay_settings NAME: for run_replay.
add_replay_settings() {
  local one
  local -a settings=("${REPLAY_SETTINGS[@]}")
  if [[ -n $(planned "$1" ARCHIVE) ]]; then
    settings+=("${ARCHIVE_REPLAY_SETTINGS[@]}" "recovery_target_time=${REPLAY_TARGET/Z/+00}"
      "restore_command=$(wal_command get "$(planned "$1" ARCHIVE)" "$(planned "$1" NEWEST_WAL)" "$SEGMENT_BYTES" "$(wal_requests "$1")" %f %p)")
  fi
  for one in "${settings[@]}"; do append_pg_setting "$1" "${one%%=*}" "${one#*=}"; done
}

replay_archives() {
  local name line gaps=''
  for name in $(own_servers); do
    if is_replaying "$name"; then step "replay the WAL of $name" replay_server "$name"; fi
  done
  if [[ -n $gaps ]]; then
    gaps=$(sort <<<"${gaps%$'\n'}")
    die "${gaps//$'\n'/$'\n  '}
  unless the cell has given that file up, put it back, and run this again; or accept the loss of all that is later with --until ${gaps%% *}"
  fi
  while IFS= read -r line; do if [[ -n $line ]]; then note "$line"; fi; done <<<"${RESTORE[LIMITS]}"
}

# replay_server NAME: adds a gap to replay_archives' `gaps`, as a line that begins with the time reached.
replay_server() {
  local log offset password SEGMENT_BYTES=''
  local -a plan=()
  local -A verdict
  log=$(unit_log "$1") offset=$(stat -c %s -- "$log" 2>/dev/null) || offset=0
  if [[ -n $(planned "$1" ARCHIVE) ]]; then
    SEGMENT_BYTES=$(stat -c %s -- "$QUEENCELL_HOME/$1/pg_wal/$(planned "$1" FIRST_WAL)")
    plan=(--backup "${RESTORE[BACKUP]}" --until "$OPT_UNTIL" --archive "$(planned "$1" ARCHIVE)" --requests "$(wal_requests "$1")")
    plan+=(--newest "$(planned "$1" NEWEST_WAL)" --newest-at "$(planned "$1" NEWEST_AT)")
  fi
  rm -f -- "$(wal_requests "$1")"
  run_replay "$1" "${RESTORE[TARGET]}"
  decide verdict replay "$QUEENCELL_HOME/$1" "${plan[@]}" < <(tail -c "+$((offset + 1))" -- "$log")
  STEP_NOTE=${verdict[TEXT]}
  if [[ ${verdict[OUTCOME]} == GAP ]]; then gaps+=${verdict[GAP]}$'\n' && return; fi
  if [[ ${verdict[OUTCOME]} == AGAIN_WITHOUT_TARGET ]]; then run_replay "$1" ''; fi
  if [[ ${verdict[OUTCOME]} == FAILED ]] || is_replaying "$1"; then die_with_log 'the replay has failed' "$log" "$(cell_command logs "$1")"; fi
  # The WAL may have set a password that is newer than the one in the data directory.
  password=$(secret_text "$(secret_file "$1-password")")
  run_single_user "${1^^}" >/dev/null 2>&1 9>&- <<<"ALTER ROLE $PG_ROLE PASSWORD '${password//\'/\'\'}';" || die "can't set the password of $1"
}

# run_replay NAME TIME: starts the server, and stops it once it is ready or has failed.
run_replay() {
  local REPLAY_TARGET=${2/T/ }
  start_unit "$1"
  wait_while_progressing unit_settled "$1" || true
  withdraw_unit
}
