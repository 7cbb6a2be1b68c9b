# Replays a WAL archive onto the base backups of a restore, one server after the other, before anything connects to them.
#
# PostgreSQL takes every failure of restore_command for the archive's end, and then opens with whatever it has. So a
# server is stopped again after its replay, and the restore goes on only if that replay was sound.

# They come after the owner's settings: the log must be readable here, and a server must not be ready before the end.
REPLAY_SETTINGS=(hot_standby=off recovery_target_action=promote log_destination=stderr logging_collector=off log_min_messages=warning
  lc_messages=C timezone=UTC log_timezone=UTC)

# is_replaying NAME: PostgreSQL removes the file at the end of a recovery.
is_replaying() { [[ -e $QUEENCELL_HOME/$1/recovery.signal ]]; }

# add_replay_settings NAME
add_replay_settings() {
  local one
  for one in "${REPLAY_SETTINGS[@]}"; do append_pg_setting "$1" "${one%%=*}" "${one#*=}"; done
  if is_recovered "$1"; then add_recovery_settings "$1"; fi
}

replay_archives() {
  local name
  local -a gaps=()
  for name in pg statepg; do
    if is_recovered "$name"; then
      step "replay the WAL of $name" recover_server "$name"
    elif is_replaying "$name"; then
      step "replay the WAL of $name" replay_by_own_command "$name"
    fi
  done
  refuse_gaps
  note_archive_limits
}

# replay_by_own_command NAME: with the restore_command of the new home's settings.
replay_by_own_command() {
  run_replay "$1" || die_of_failed_replay "$1"
  if ((REPLAYED_FILES == 0)); then
    die "the server has restored no file from the archive, so all that came after the base backup would be lost. Is the share mounted, is the path in restore_command right, and may the user '$ACCOUNT' read it? Then run up again
  to restore the base backup alone, remove restore_command from $(own_settings "$1"), and run up" "$(cell_command logs "$1")"
  fi
  STEP_NOTE="$REPLAYED_FILES files; $(last_commit_text)"
  reset_replayed_password "$1"
}

die_of_failed_replay() { die_with_log 'the replay has failed' "$(unit_log "$1")" "$(cell_command logs "$1")"; }

last_commit_text() {
  if [[ -n $LAST_COMMIT ]]; then say "the last replayed commit is of $LAST_COMMIT"; else say "no commit is later than the base backup of $BASE_TIME"; fi
}

# run_replay NAME: starts the server, and stops it once it is ready or has failed. Returns whether it has ended its recovery.
run_replay() {
  local log offset=0 ended=''
  log=$(unit_log "$1")
  if [[ -e $log ]]; then offset=$(stat -c %s -- "$log"); fi
  start_unit "$1"
  wait_while_progressing unit_settled "$1" || true
  stop_unit "$1"
  unset 'STARTED_UNITS[-1]'
  read_replay_log < <(tail -c "+$((offset + 1))" -- "$log")
  ! is_replaying "$1"
}

# read_replay_log < LOG: sets REPLAYED_FILES, ENDED_BEFORE_TARGET, BASE_TIME, and LAST_COMMIT to a time or nothing.
read_replay_log() {
  local line
  REPLAYED_FILES=0 BASE_TIME='' LAST_COMMIT='' ENDED_BEFORE_TARGET=''
  while IFS= read -r line; do
    case $line in
      *'restored log file "'????????????????????????'" from archive') REPLAYED_FILES=$((REPLAYED_FILES + 1)) ;;
      *'was interrupted; last known up at '*) line=${line##* up at } line=${line/ /T} BASE_TIME=${BASE_TIME:-${line% UTC}Z} ;;
      *'last completed transaction was at log time '*) line=${line##* log time } line=${line/ /T} LAST_COMMIT=${line%+00}Z ;;
      *'recovery ended before configured recovery target was reached') ENDED_BEFORE_TARGET=1 ;;
    esac
  done
}

# reset_replayed_password NAME: the WAL may have set a password that is newer than the one in the data directory.
reset_replayed_password() {
  local password
  password=$(secret_text "$(secret_file "$1-password")")
  run_single_user "${1^^}" >/dev/null 2>&1 9>&- <<<"ALTER ROLE $PG_ROLE PASSWORD '${password//\'/\'\'}';" || die "can't set the password of $1"
}
