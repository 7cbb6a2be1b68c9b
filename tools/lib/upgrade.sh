# Upgrades a home's data when `up` runs with another release, and implements `vm-cell.sh rollback`. Upgrade.java decides the steps.

declare -gA UPGRADE=()
WAY_BACK_FOLDERS=(pg statepg run spool)

way_back() { printf '%s/before-upgrade' "$QUEENCELL_HOME"; }
way_back_time() { date -u -r "$(way_back)/made" '+%F %T UTC'; }

# is_upgrade: whether the home has the jars of another release, or an upgrade that has not brought its cell up.
is_upgrade() { [[ -f $QUEENCELL_HOME/cell.env && -n $(newer_jars) ]] || { [[ -d $(way_back) ]] && ! cell_runs; }; }
migrates() { [[ -n ${UPGRADE[CHANGES]:-} ]]; }

# plan_upgrade: before anything in the home changes.
plan_upgrade() {
  local one
  local -a words=() data=("$QUEENCELL_HOME"/lib/*.jar)
  for one in pg statepg; do
    if [[ -s $QUEENCELL_HOME/$one/PG_VERSION && ${QUEENCELL_PG_MODE:-} != system && $(pg_get "${one^^}" MODE) != external ]]; then words+=(--embedded "$QUEENCELL_HOME/$one"); fi
  done
  for one in "${WAY_BACK_FOLDERS[@]}" {pg,statepg}/pg_wal; do data+=("$QUEENCELL_HOME/$one/"); done
  rm -rf -- "$(way_back).draft"
  if [[ -z ${OPT_NO_WAY_BACK:-} ]]; then words+=(--copy "$(size_mb "${data[@]}")" "$(free_space_mb "$QUEENCELL_HOME")" "$DISK_FREE_MIN_MB"); fi
  decide UPGRADE upgrade --home "$QUEENCELL_HOME" --broker "$(jar_path broker)" --state "$(jar_path state-db)" "${words[@]}"
  if migrates; then say "${UPGRADE[CHANGES]}" && note_external_data 'an external database is not copied: a rollback needs its own backup'; fi
}

# begin_upgrade: once the cell is stopped.
begin_upgrade() {
  if [[ -n ${UPGRADE[DROPS_COPY]:-} ]]; then remove_mark "$(way_back)"; fi
  if [[ -n ${UPGRADE[COPY_MB]:-} ]]; then step 'copy the data for a rollback' keep_way_back; fi
}

note_external_data() { if [[ ${QUEENCELL_PG_MODE:-}/${QUEENCELL_STATEPG_MODE:-} == *external* ]]; then note "$1"; fi; }

keep_way_back() {
  local one draft
  draft=$(way_back).draft
  tell_progress size_text "$draft" "${UPGRADE[COPY_MB]}"
  mkdir -m 0700 -- "$draft"
  for one in "${WAY_BACK_FOLDERS[@]}"; do
    if [[ -d $QUEENCELL_HOME/$one ]]; then cp -a --reflink=auto -- "$QUEENCELL_HOME/$one/" "$draft/"; fi
    if [[ -L $draft/$one/pg_wal ]]; then cp -a --reflink=auto -- "$QUEENCELL_HOME/$one/pg_wal/." "$draft/$one.wal"; fi
  done
  cp -p -- "$QUEENCELL_HOME/cell.env" "$draft/"
  copy_jars "$QUEENCELL_HOME/lib" "$draft"
  : >"$draft/made"
  sync -f -- "$draft"
  mv -- "$draft" "$(way_back)"
  STEP_NOTE="${UPGRADE[COPY_MB]} MiB in $(way_back)"
}

# copy_jars FROM TO
copy_jars() {
  local jar
  for jar in "$1"/*.jar; do
    if [[ -f $jar ]]; then cp -p --reflink=auto -- "$jar" "$2/"; fi
  done
}

end_upgrade() {
  if [[ -d $(way_back) ]] && of_units all unit_healthy; then step 'remove the rollback copy, since the cell is healthy' remove_mark "$(way_back)"; fi
}

note_failed_upgrade() {
  if [[ -d $(way_back) ]]; then
    note "the upgrade is unfinished; fix the cause and run up again, or return to the data of $(way_back_time) with: $(cell_command rollback)"
  fi
}

cmd_rollback() {
  resolve_home "$OPT_HOME"
  if [[ ! -d $(way_back) ]]; then
    die "$QUEENCELL_HOME has no unfinished upgrade with a copy of the data; an upgrade without a migration needs none. To go back, run the previous release's up; restore a backup only if that refuses the schema"
  fi
  lock_home
  if load_running_cell; then die 'the cell is up; take it down first' "$(cell_command down)"; fi
  refuse_shared_folders
  step "restore the data of $(way_back_time)" restore_way_back
  load_cell_env
  note_external_data 'an external database was not touched: restore it from its own backup only if the previous release refuses its schema'
  say 'now run up with the previous release'
}

# The folders themselves stay, since each may be a disk of its own.
restore_way_back() {
  local one
  : >"$(way_back)/restoring"
  sync -d -- "$(way_back)"
  for one in "${WAY_BACK_FOLDERS[@]}"; do
    if [[ ! -d $(way_back)/$one ]]; then continue; fi
    rm -rf -- "${QUEENCELL_HOME:?}/$one"/*
    tell_progress size_text "$QUEENCELL_HOME/$one/" "$(size_mb "$(way_back)/$one")"
    cp -a --reflink=auto -- "$(way_back)/$one/." "$QUEENCELL_HOME/$one/"
    if [[ -d $(way_back)/$one.wal ]]; then
      empty_folder "$QUEENCELL_HOME/$one/pg_wal"
      cp -a --reflink=auto -- "$(way_back)/$one.wal/." "$QUEENCELL_HOME/$one/pg_wal/"
      sync -f -- "$QUEENCELL_HOME/$one/pg_wal/"
    fi
    sync -f -- "$QUEENCELL_HOME/$one/"
  done
  rm -f -- "$QUEENCELL_HOME"/lib/*.{jar,aot}
  copy_jars "$(way_back)" "$QUEENCELL_HOME/lib"
  cp -p -- "$(way_back)/cell.env" "$QUEENCELL_HOME/"
  end_archive_by_rollback
  remove_mark "$(unfinished_up)"
  sync -f -- "$QUEENCELL_HOME"/{.,lib/}
  remove_mark "$(way_back)"
}

# end_archive_by_rollback: the archive has the WAL of the failed upgrade, which the data no longer has. cell.env is the
# previous release's, so it only gets further lines, which win.
end_archive_by_rollback() {
  local name
  load_cell_env
  if ! is_archiving; then return 0; fi
  printf "QUEENCELL_%s_ARCHIVE=''\n" PG STATEPG >>"$QUEENCELL_HOME/cell.env"
  if ! has_folders_of_original && take_service_user; then
    for name in $(own_servers); do ENDED_FOLDERS+=("$(archive_folder "$name")"); done
    (find_jdk && end_archive_folders "the cell was rolled back to its data of $(way_back_time)") || true
  fi
  note "WAL archiving is off after a rollback; add $(quoted --archive "$QUEENCELL_ARCHIVE") to the next up, and take a backup"
}
