# Detects a home that was copied or moved. A copy has the original's process ids, ports and secrets, so a command that
# trusted them would act on the original cell.

refuse_shared_folders() {
  local one
  if ! is_copy; then return 0; fi
  for one in "${HOME_DATA_FOLDERS[@]}" {pg,statepg}/pg_wal; do
    if [[ $QUEENCELL_HOME/$one -ef $HOME_WRITTEN_IN/$one ]]; then
      die "$QUEENCELL_HOME is a copy of $HOME_WRITTEN_IN and shares $one with it; copy that link's target too"
    fi
  done
}

# refuse_shared_database KEY OPTION GIVEN
refuse_shared_database() {
  if is_copy && [[ $(pg_get "$1" MODE) == external && -z $3 ]]; then
    die "$QUEENCELL_HOME is a copy of $HOME_WRITTEN_IN and would use that cell's database at $(pg_get "$1" HOST); name the copy's database with $2"
  fi
}

# adopt_displaced_home: the first `up` in a new place forgets the processes of the former place.
adopt_displaced_home() {
  local name
  if ! is_displaced || home_is_up; then return 0; fi
  refuse_shared_folders
  refuse_shared_database PG --pg "$OPT_PG"
  refuse_shared_database STATEPG --state-pg "${OPT_STATE_PG:-}"
  note "this home was copied or moved from $HOME_WRITTEN_IN"
  for name in "${UNITS[@]}"; do rm -f -- "$QUEENCELL_HOME/run/$name".{supervisor,started,pid,training,exit,wait,identity}; done
  rm -f -- "$QUEENCELL_HOME"/{up,run/point.lock} "$(cgroup_join_list)"
  if ! is_copy; then return 0; fi
  # The original's broker is none of the copy's, and the proxy must not remember it.
  QUEENCELL_BROKER_URL=''
  rm -f -- "$QUEENCELL_HOME"/spool/proxy/directory.snapshot
  # Nor are the original's backups the copy's to delete.
  rm -f -- "$(home_mark_file)"
  if [[ ${OPT_STATE_PG:-embedded} == embedded ]]; then OPT_REPLACE_BROKERS=1; fi
}
