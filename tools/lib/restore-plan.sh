# Reads the restore plan from RestorePlan.java, and writes the PostgreSQL settings that carry it out.

# What RestoreCommand.java has printed.
declare -gA RESTORE=()
# They come after the owner's settings: the log must be readable here, and a server must not be ready before the end.
REPLAY_SETTINGS=(hot_standby=off recovery_target_action=promote log_destination=stderr logging_collector=off log_min_messages=warning
  lc_messages=C timezone=UTC log_timezone=UTC archive_mode=off)
# Targets that the owner's settings have kept from a recovery by hand must not count.
ARCHIVE_REPLAY_SETTINGS=(recovery_target{,_lsn,_name,_xid}'=' recovery_target_inclusive=on recovery_target_timeline=current)

# choose_backup DIR [OPTION…]: sets RESTORE.
choose_backup() {
  decide RESTORE restore --user "$QUEENCELL_SERVICE_USER" --share-seconds "$((3 * SHARE_DEADLINE_S))" ${OPT_FROM_ARCHIVE:+"--from-archive=$OPT_FROM_ARCHIVE"} "$@"
}

# planned NAME KEY: that part of the plan for a server.
planned() { printf '%s' "${RESTORE[${1^^}_$2]:-}"; }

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
