# `vm-cell.sh backup DIR`: dumps the two databases of a running cell into a draft in DIR, and adds base backups if the cell
# has an archive. BackupCommand.java names the draft, and prunes.
#
# Only problems go to standard error, so a cron line that discards standard output sends no mail after a success.

BACKUPS_KEPT_MAX=100000
BACKUP_TRIES=3
MOVE_WAIT_S=3600

cmd_backup() {
  local with_base='' BACKUPS BACKUP_ORIGIN BACKUP_AT DATABASE_BYTES DRAFT_SECRETS LAST_MOVE
  local -A DATABASE_FACTS
  local -A pruned made
  if ((${#WORDS[@]} != 1)); then wrong_use 'backup takes the folder for the backups'; fi
  if [[ -n $OPT_KEEP ]]; then check_whole --keep "$OPT_KEEP" 1 "$BACKUPS_KEPT_MAX"; fi
  need_running_cell "$OPT_HOME"
  if is_rehearsal; then die "this cell is a rehearsal, and a restore could mistake its backup for production's; to replace the original cell, run up --take-over first"; fi
  if [[ ! -r $QUEENCELL_ADMIN_TOKEN_FILE ]]; then die "can't read the cell's secrets; run this as the user who started the cell"; fi
  if [[ ! -t 2 ]]; then PROGRESS_IS_OFF=1; fi
  find_jdk
  open_backups "${WORDS[0]}"
  announce_backup
  trap 'end_progress; end_guarded; rm -rf -- "$DRAFT"' EXIT
  trap 'exit 130' INT TERM HUP
  # First too, since a share that is full has no room for the new backup.
  prune_backups
  write_draft_between_moves
  if ! is_archiving; then
    if [[ -n ${QUEENCELL_ARCHIVE:-} ]]; then note "WAL archiving is off, so this backup has only dumps; switch it on with: $(cell_command up --archive "$QUEENCELL_ARCHIVE")"; fi
  elif [[ -z ${pruned[IS_AWAY]:-} ]] && (take_base_backups); then
    with_base=--with-base
  fi
  step 'complete the backup' decide_in_backups made publish --at "$BACKUP_AT" --database-bytes "$DATABASE_BYTES" --secrets "$DRAFT_SECRETS" $with_base
  tell_state PUT "/api/cp/cells/$QUEENCELL_CELL_SLUG/backup" "$(json_object "backup_at_seconds:=$BACKUP_AT")"
  if [[ $HTTP_STATUS != 200 ]]; then note "the backup is complete, but status and the metrics don't know of it: $(state_failure)"; fi
  if is_archiving; then
    if [[ -z ${made[HAS_BASE]} ]]; then die "${made[FOLDER]} has only the dumps, so it can't be used for point-in-time recovery (--until)"; fi
    write_file "$(archive_backup_record)" 0644 <<<"$(recovery_needs "$DRAFT_SECRETS")"
    update_archive_marks
  fi
  prune_backups --made "${made[FOLDER]}"
  say "backed up the cell $QUEENCELL_CELL_SLUG to ${made[FOLDER]} ($(size_text "${made[FOLDER]}"))"
}

# decide_in_backups ARRAY STEP OPTION…: the JVM keeps the lock, since it would outlive a script that is killed.
decide_in_backups() { decide_on_share "$1" backup "${@:2}" --draft "$DRAFT" "${BACKUP_ORIGIN[@]}" 8>&9; }

# prune_backups OPTION…: fills cmd_backup's `pruned`.
prune_backups() {
  if [[ -z $OPT_KEEP ]] && ! is_archiving; then return 0; fi
  decide_in_backups pruned prune ${OPT_KEEP:+--keep "$OPT_KEEP"} "$@"
  if [[ -n ${pruned[REPORT]:-} ]]; then say "${pruned[REPORT]}"; fi
}

# open_backups DIR: sets BACKUPS, BACKUP_ORIGIN, DRAFT, LAST_MOVE and DATABASE_FACTS. Each home has one draft, so the next
# backup removes that of a killed one.
open_backups() {
  local mark id born answers
  BACKUPS=$(realpath -m -- "$1")
  refuse_part_of_cell "$BACKUPS"
  if ! (umask 077 && mkdir -p -- "$BACKUPS") 2>/dev/null || [[ ! -w $BACKUPS ]]; then die "can't write in $BACKUPS"; fi
  need_programs flock
  exec 9>>"$QUEENCELL_HOME/conf/backup.unit.lock"
  flock -n 9 || die 'another backup of this cell is running; wait for that'
  if [[ ! -s $(home_mark_file) ]]; then
    random_secret | write_file "$(home_mark_file)" 0644
    sync -d -- "$(home_mark_file)" "$QUEENCELL_HOME/conf"
  fi
  # Without a birth time from the file system, the age of a secret serves; it is never greater than the home's.
  born=$(stat -c %W -- "$QUEENCELL_HOME/.lock" 2>/dev/null) || true
  if [[ $born != [1-9]* ]]; then born=$(stat -L -c %Y -- "$(secret_file admin-token)"); fi
  answers=$(must_query_database STATEPG cell-id,last-move,database-facts)
  IFS=, read -r id LAST_MOVE 'DATABASE_FACTS[STATEPG]' <<<"$answers"
  DATABASE_FACTS[PG]=$(must_query_database PG database-facts)
  mark=$(secret_text "$(home_mark_file)")
  BACKUP_ORIGIN=("--cell-id=$id" "--home-mark=$mark" "--home-born=$born") DRAFT=$BACKUPS/.unfinished-${mark:0:16}
}

read_last_move() { LAST_MOVE=$(must_query_database STATEPG last-move) || exit 1; }
is_moving() { [[ $LAST_MOVE == *' '* ]]; }

await_moves() {
  local deadline=$((SECONDS + MOVE_WAIT_S))
  while read_last_move && is_moving; do
    if ((SECONDS > deadline)); then die "the cluster ${LAST_MOVE#* } is still moving after $MOVE_WAIT_S s"; fi
    sleep 2
  done
}

# write_draft_between_moves: a cluster that moves between the two dumps may be in neither cell's backup.
write_draft_between_moves() {
  local tries=0 before
  write_draft
  while before=$LAST_MOVE && read_last_move && [[ $LAST_MOVE != "$before" ]]; do
    if ((++tries == BACKUP_TRIES)); then die "clusters have moved during each of $BACKUP_TRIES attempts; run this again when the moves are done"; fi
    say 'a cluster move began during the backup, so the backup begins again'
    write_draft
  done
}

write_draft() {
  local key facts
  local -A tool=()
  DATABASE_BYTES=0
  rm -rf -- "$DRAFT"
  for key in PG STATEPG; do
    facts=${DATABASE_FACTS[$key]}
    provide_pg_tool pg_dump "${facts% *}"
    tool[$key]=$PG_TOOL DATABASE_BYTES=$((DATABASE_BYTES + ${facts#* }))
  done
  if is_moving; then step "wait for the move of ${LAST_MOVE#* }" await_moves; fi
  BACKUP_AT=$EPOCHSECONDS
  make_private_draft
  copy_settings
  DRAFT_SECRETS=$(if is_archiving; then secrets_digest; fi)
  # The messages come first, so that the tenant state knows every cluster that has some.
  step 'dump the messages' copy_database PG pg.dump "${tool[PG]}" --format custom --schema queen --file
  step 'dump the tenant state' copy_database STATEPG statepg.dump "${tool[STATEPG]}" --format custom --schema queen_proxy --file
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
    if [[ -L $one && ! -e $one ]]; then die "$one is a link to $(readlink -- "$one"), which does not exist; fix or remove the link"; fi
    if [[ -e $one && $one != "$QUEENCELL_HOME"/@(secrets/$ACCESS_SECRETS|conf/*.unit.*) ]]; then files+=("${one#"$QUEENCELL_HOME"/}"); fi
  done
  (umask 077 && mkdir -- "$DRAFT"/{secrets,conf})
  for one in "${files[@]}"; do
    said=$(umask 077 && cp -RL -- "$QUEENCELL_HOME/$one" "$DRAFT/$one" 2>&1) || die "can't copy the keys and settings: $said"
  done
}

# take_base_backups: for a subshell whose status is tested, so every failure is checked here.
take_base_backups() {
  local name
  for name in $(own_servers); do
    provide_pg_tool pg_basebackup "$(data_major)"
    step "take a base backup of $name" copy_database "${name^^}" "$name.base" "$PG_TOOL" --checkpoint fast --wal-method stream --format tar --compress 1 --pgdata
    step "verify the base backup of $name" verify_base_backup "$DRAFT/$name.base"
  done
}

# verify_base_backup FOLDER: pg_verifybackup reads tar files from version 18 on, but not their WAL. gzip checks the rest.
verify_base_backup() {
  local log=$QUEENCELL_HOME/log/backup.log
  provide_pg_tool pg_verifybackup "$(data_major)"
  if (($(data_major) >= 18)); then
    "$PG_TOOL" --no-parse-wal "$1" && gzip -t "$1/pg_wal.tar.gz"
  else
    gzip -t "$1"/*.tar.gz
  fi >"$log" 2>&1 9>&- || die_with_log 'it is damaged' "$log" less
}

# copy_database KEY NAME PROGRAM OPTION…: into that file or folder of the draft, whose path follows the last option.
copy_database() {
  local log=$QUEENCELL_HOME/log/backup.log
  tell_progress size_text "$DRAFT/$2"
  guard_disk "$BACKUPS" 'choose another disk, or delete older backups' exec_pg_client "$1" "$log" "${@:3}" "$DRAFT/$2" ||
    die_with_log "${3##*/} has failed ($(free_space_text "$BACKUPS"))" "$log" less
  STEP_NOTE=$(size_text "$DRAFT/$2")
}

# exec_pg_client KEY LOG PROGRAM OPTION…
exec_pg_client() {
  PGPASSWORD=$(secret_text "$(pg_get "$1" PASSWORD_FILE)") exec "${@:3}" --no-password --username "$(pg_get "$1" USER)" --dbname "$(libpq_url "$1")" >"$2" 2>&1
}
