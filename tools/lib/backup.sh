# `vm-cell.sh backup DIR`: dumps the two databases of a running cell into a new folder of DIR, which restore.sh reads.
# For a cell with an archive, backup-base.sh adds base backups.
#
# A backup is written under a hidden name, and renamed once it is whole and on disk. Its backup.env tells when it began,
# how large the databases were, and where it comes from (backup-folder.sh). Only trouble goes to standard error,
# so a cron line that discards standard output sends no mail after a success.

BACKUPS_KEPT_MAX=100000
BACKUP_TRIES=3
MOVE_WAIT_S=3600

cmd_backup() {
  local tries=0
  if ((${#WORDS[@]} != 1)); then wrong_use 'backup takes the folder for the backups'; fi
  if [[ -n $OPT_KEEP ]]; then check_whole --keep "$OPT_KEEP" 1 "$BACKUPS_KEPT_MAX"; fi
  need_running_cell "$OPT_HOME"
  if is_rehearsal; then die "this cell is a rehearsal, whose backup a restore could take for production's; if it replaces its original, run up --take-over first"; fi
  if [[ ! -r $QUEENCELL_ADMIN_TOKEN_FILE ]]; then die "can't read the cell's secrets; run this as the user who started the cell"; fi
  if [[ ! -t 2 ]]; then PROGRESS_IS_OFF=1; fi
  find_jdk
  open_backups "${WORDS[0]}"
  CELL_ID=$(must_query_database STATEPG cell-id)
  announce_backup
  trap 'end_progress; end_guarded; rm -rf -- "$DRAFT"' EXIT
  trap 'exit 130' INT TERM HUP
  write_draft
  # A cluster that moves between the two dumps may be in neither cell's backup.
  while [[ $(must_query_database STATEPG last-move) != "$LAST_MOVE" ]]; do
    if ((++tries == BACKUP_TRIES)); then die "clusters have moved during each of $BACKUP_TRIES attempts; run this again when the moves are done"; fi
    say 'a move has begun during the backup, which begins again'
    write_draft
  done
  if is_archiving; then
    take_service_user || true
    (take_base_backups) || drop_base_backups
  elif [[ -n ${QUEENCELL_ARCHIVE:-} ]]; then
    note "WAL archiving is off, so this backup has only dumps; switch it on with: $(cell_command up --archive "$QUEENCELL_ARCHIVE")"
  fi
  publish_draft
  tell_state PUT "/api/cp/cells/$QUEENCELL_CELL_SLUG/backup" "{\"backup_at_seconds\":$BACKUP_AT}"
  if [[ $HTTP_STATUS != 200 ]]; then note "the backup is complete, but status and the metrics don't know of it: $(state_failure)"; fi
  if is_archiving; then
    if [[ -z $(backup_fact "$MADE" BASE_ENDED) ]]; then die "$MADE has only the dumps, and can't serve --until; nothing was deleted"; fi
    write_file "$(archive_backup_record)" 0644 <<<"{$(recovery_needs "$DRAFT_SECRETS")}"
  fi
  if [[ -n $OPT_KEEP ]]; then delete_old_backups "$MADE"; fi
  if is_archiving; then prune_archive; fi
  say "backed up the cell $QUEENCELL_CELL_SLUG to $MADE ($(size_text "$MADE"))"
}

# open_backups DIR: sets BACKUPS, HOME_MARK and DRAFT. Each home has one draft, so the next backup removes that of a killed one.
open_backups() {
  BACKUPS=$(realpath -m -- "$1")
  refuse_part_of_cell "$BACKUPS"
  if ! (umask 077 && mkdir -p -- "$BACKUPS") 2>/dev/null || [[ ! -w $BACKUPS ]]; then die "can't write in $BACKUPS"; fi
  need_programs flock
  exec 9>>"$QUEENCELL_HOME/conf/backup.unit.lock"
  flock -n 9 || die 'another backup of this cell is running; wait for that'
  if [[ ! -s $(home_mark_file) ]]; then
    random_secret | write_file "$(home_mark_file)" 0644
    sync -- "$(home_mark_file)" "$QUEENCELL_HOME/conf"
  fi
  HOME_MARK=$(secret_text "$(home_mark_file)")
  DRAFT=$BACKUPS/.unfinished-${HOME_MARK:0:16}
}

# refuse_part_of_cell FOLDER: `down --purge` would delete it.
refuse_part_of_cell() {
  local one
  for one in "${PURGED[@]}"; do
    if [[ $1/ == "$QUEENCELL_HOME/$one"/* ]]; then die "$1 is a part of the cell; choose a folder outside of its home"; fi
  done
}

# has_no_move: sets LAST_MOVE.
has_no_move() {
  LAST_MOVE=$(must_query_database STATEPG last-move) || exit 1
  [[ $LAST_MOVE != *' '* ]]
}

await_moves() {
  local deadline=$((SECONDS + MOVE_WAIT_S))
  until has_no_move; do
    if ((SECONDS > deadline)); then die "the cluster ${LAST_MOVE#* } is still moving after $MOVE_WAIT_S s"; fi
    sleep 2
  done
}

write_draft() {
  local key facts
  local -A tool=()
  DATABASE_BYTES=0
  rm -rf -- "$DRAFT"
  for key in PG STATEPG; do
    facts=$(must_query_database "$key" database-facts)
    provide_pg_tool pg_dump "${facts% *}"
    tool[$key]=$PG_TOOL DATABASE_BYTES=$((DATABASE_BYTES + ${facts#* }))
  done
  if ! has_no_move; then step "wait for the move of ${LAST_MOVE#* }" await_moves; fi
  BACKUP_AT=$EPOCHSECONDS
  make_private_draft
  copy_settings
  if is_archiving; then DRAFT_SECRETS=$(secrets_digest); fi
  # The messages come first, so that the tenant state knows every cluster that has some.
  step 'dump the messages' dump_database PG queen "${tool[PG]}"
  step 'dump the tenant state' dump_database STATEPG queen_proxy "${tool[STATEPG]}"
}

is_private() { [[ $(stat -L -c %a -- "$1") == *00 ]]; }

# make_private_draft: a share may give every folder the mode of its mount, and refuse chmod or ignore it.
make_private_draft() {
  local exposed="other users may read the cell's secrets in $BACKUPS" advice='mount the share with a private mode, such as dir_mode=0700'
  (umask 077 && mkdir -- "$DRAFT")
  if any is_private "$DRAFT" "$BACKUPS"; then return 0; fi
  chmod 0700 -- "$DRAFT" 2>/dev/null || die "no backup was taken, because $exposed, whose file system refuses chmod; $advice"
  if ! is_private "$DRAFT"; then note "$exposed, whose file system ignores chmod; $advice"; fi
}

# copy_settings: with the files that links lead to. One that is missing may be a key, so the backup would not be whole.
# What opens the running cell is never written there, and neither are the kit's own files, which have checksums of it.
copy_settings() {
  local one said
  local -a files=(cell.env)
  for one in "$QUEENCELL_HOME"/{secrets,conf}/{*,.[!.]*}; do
    if [[ -L $one && ! -e $one ]]; then die "$one is a link to $(readlink -- "$one"), which does not exist; mend or remove the link"; fi
    if [[ -e $one && $one != "$QUEENCELL_HOME"/@(secrets/$ACCESS_SECRETS|conf/*.unit.*) ]]; then files+=("${one#"$QUEENCELL_HOME"/}"); fi
  done
  (umask 077 && mkdir -- "$DRAFT"/{secrets,conf})
  for one in "${files[@]}"; do
    said=$(umask 077 && cp -RL -- "$QUEENCELL_HOME/$one" "$DRAFT/$one" 2>&1) || die "can't copy the keys and settings: $said"
  done
}

# publish_draft: sets MADE. Another cell's backup may have begun in the same second.
publish_draft() {
  local seconds=$BACKUP_AT
  while MADE=$BACKUPS/$(backup_name "$seconds") && [[ -e $MADE ]]; do seconds=$((seconds + 1)); done
  if [[ -e $(base_facts) ]]; then
    # First, so that a kill hardly ever leaves a marker without its backup.
    sync -f -- "$DRAFT"
    place_markers || { note "can't leave a marker in $QUEENCELL_ARCHIVE" && drop_base_backups; }
  fi
  {
    print_setting NAME "${MADE##*/}"
    print_setting OWNER "$(backup_owner)"
    print_setting CELL_ID "$CELL_ID"
    print_setting HOME_MARK "$HOME_MARK"
    print_setting HOME_BORN_SECONDS "$(home_birth)"
    print_setting AT_SECONDS "$BACKUP_AT"
    print_setting DATABASE_BYTES "$DATABASE_BYTES"
    if is_archiving; then archive_facts; fi
  } | (umask 077 && cat >"$DRAFT/backup.env") || die "can't write in $BACKUPS ($(free_space_text "$BACKUPS"))"
  rm -f -- "$(base_facts)"
  sync -f -- "$DRAFT"
  mv -T -- "$DRAFT" "$MADE"
  sync -- "$BACKUPS"
}

# dump_database KEY SCHEMA PROGRAM
dump_database() {
  local file=$DRAFT/${1,,}.dump log=$QUEENCELL_HOME/log/backup.log
  tell_progress size_text "$file"
  guard_disk "$BACKUPS" 'choose another disk, or delete older backups' run_pg_dump "$@" "$file" "$log" ||
    die_with_log "pg_dump has failed ($(free_space_text "$BACKUPS"))" "$log" less
  STEP_NOTE=$(size_text "$file")
}

# run_pg_dump KEY SCHEMA PROGRAM FILE LOG
run_pg_dump() {
  PGPASSWORD=$(secret_text "$(pg_get "$1" PASSWORD_FILE)") exec "$3" --no-password --username "$(pg_get "$1" USER)" --dbname "$(libpq_url "$1")" \
    --format custom --schema "$2" --file "$4" >"$5" 2>&1
}
