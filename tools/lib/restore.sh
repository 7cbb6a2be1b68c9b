# `vm-cell.sh up --restore DIR`: a new cell from a backup as docs/backup.md makes it. For each of the two
# databases DIR has a dump (NAME.dump) or a base backup (NAME/).

# check_restore: a restore never replaces data. The cell takes the name that its clusters know.
check_restore() {
  local name
  if [[ "$OPT_PG $OPT_STATE_PG" == *://* ]]; then die "--restore fills the cell's own servers; restore an existing server with its own tools (docs/backup.md)"; fi
  if any exists "$QUEENCELL_HOME"/{cell.env,pg,statepg}; then
    die "--restore makes a new cell, and $QUEENCELL_HOME holds one; choose another --home"
  fi
  for name in pg statepg; do
    if [[ ! -r $OPT_RESTORE/$name.dump && ! -r $OPT_RESTORE/$name/backup_manifest ]]; then die "$OPT_RESTORE has neither $name.dump nor a whole base backup in $name/"; fi
    if ! command -v "$(restore_program "$name")" >/dev/null; then die "$(restore_program "$name") is missing; docs/backup.md says where to get it"; fi
  done
  for name in cell.env secrets/{pg,statepg}-password; do
    if [[ ! -r $OPT_RESTORE/$name ]]; then die "can't read $OPT_RESTORE/$name, which belongs to a backup"; fi
  done
  QUEENCELL_CELL_SLUG=$(QUEENCELL_HOME=$OPT_RESTORE load_cell_env && printf '%s' "$QUEENCELL_CELL_SLUG")
}

restore_program() { if [[ -e $OPT_RESTORE/$1.dump ]]; then printf pg_restore; else printf pg_verifybackup; fi; }

# restore_files: secrets and base backups, before the servers are prepared.
restore_files() {
  local name log=$QUEENCELL_HOME/log/restore.log
  tell_progress size_text "$QUEENCELL_HOME"
  for name in "${SECRET_NAMES[@]}"; do
    if [[ -e $OPT_RESTORE/secrets/$name ]]; then write_secret "$(secret_file "$name")" <"$OPT_RESTORE/secrets/$name"; fi
  done
  for name in pg statepg; do
    if [[ -e $OPT_RESTORE/$name.dump ]]; then continue; fi
    { cp -RL -- "$OPT_RESTORE/$name" "$QUEENCELL_HOME/$name" && pg_verifybackup "$QUEENCELL_HOME/$name"; } >"$log" 2>&1 ||
      die_with_log "the base backup in $OPT_RESTORE/$name can't be restored" "$log" less
    chmod -R u+w,go= -- "$QUEENCELL_HOME/$name"
    if ((EUID == 0)); then chown -R -- "$ACCOUNT_UID:$ACCOUNT_GID" "$QUEENCELL_HOME/$name"; fi
  done
}

# restore_dumps: into servers that run, before a service has made its schema.
restore_dumps() {
  local name log=$QUEENCELL_HOME/log/restore.log
  tell_progress size_text "$QUEENCELL_HOME"
  for name in pg statepg; do
    if [[ ! -e $OPT_RESTORE/$name.dump ]]; then continue; fi
    PGPASSWORD=$(secret_text "$(secret_file "$name-password")") pg_restore --single-transaction --no-owner --no-privileges \
      --username "$PG_ROLE" --dbname "$(libpq_url "${name^^}")" <"$OPT_RESTORE/$name.dump" >"$log" 2>&1 ||
      die_with_log "$OPT_RESTORE/$name.dump can't be restored" "$log" less
    STEP_NOTE+="${STEP_NOTE:+ }$name.dump"
  done
}

# undo_restore: a later `up` must not serve half a backup.
undo_restore() { rm -rf -- "${QUEENCELL_HOME:?}"/{pg,statepg}; }
