# Replays WAL onto the base backups of a restore, one server after the other, before anything connects to them. A server is
# stopped again after its replay, and the restore goes on only if Replay.java accepts the result.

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
