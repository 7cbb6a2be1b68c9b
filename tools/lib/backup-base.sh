# What `vm-cell.sh backup` adds for a cell with `up --archive`: a base backup of each own server, a marker in its archive
# folder, and the pruning of that folder.
#
# NAME.base/ has pg_basebackup's tar files, since a share may refuse the chmod of a plain copy. A marker is the file
# markers/FIRST-WAL-FILE, which names its backup. Folders of backups know nothing of each other, so only the markers tell
# which WAL is still needed. The lock of the home's backups keeps a pruning from running beside a base backup.

ARCHIVER_IDLE_MAX_S=$((90 * PATIENCE))

now_micros() { printf '%s' "${EPOCHREALTIME/[.,]/}"; }

# time_text MICROSECONDS: in RFC 3339, as --until takes it.
time_text() { printf '%s.%06dZ' "$(date -u -d "@$(($1 / 1000000))" +%Y-%m-%dT%H:%M:%S)" "$(($1 % 1000000))"; }

# base_facts: a file in the draft with the base backups' lines for backup.env. It exists only once all of them are complete.
base_facts() { printf '%s/base.env' "$DRAFT"; }

# take_base_backups: for a subshell whose status is tested, so every failure is checked here.
take_base_backups() {
  local name major facts=''
  take_service_user || die "the archive belongs to '$QUEENCELL_SERVICE_USER'; run this as that user or as root"
  major=$(data_major)
  provide_pg_tool pg_basebackup "$major"
  for name in $(own_servers); do
    on_share test -d "$(archive_folder "$name")" || die "the archive $(archive_folder "$name") is missing; is its share mounted?"
    step "take a base backup of $name" take_base_backup "$name"
  done
  facts=$(print_setting BASE_ENDED "$(time_text "$(now_micros)")" && print_setting BASE_MAJOR "$major")
  for name in $(own_servers); do step "wait for the archiver of $name" await_archiver "$name"; done
  say "$facts" >"$(base_facts)"
}

take_base_backup() {
  local log=$QUEENCELL_HOME/log/backup.log
  tell_progress size_text "$DRAFT/$1.base"
  guard_disk "$BACKUPS" 'choose another disk, or delete older backups' run_pg_basebackup "${1^^}" "$DRAFT/$1.base" "$log" ||
    die_with_log "pg_basebackup has failed ($(free_space_text "$BACKUPS"))" "$log" less
  STEP_NOTE=$(size_text "$DRAFT/$1.base")
}

# run_pg_basebackup KEY FOLDER LOG
run_pg_basebackup() {
  PGPASSWORD=$(secret_text "$(pg_get "$1" PASSWORD_FILE)") exec "$PG_TOOL" --no-password --username "$PG_ROLE" --dbname "$(libpq_url "$1")" \
    --checkpoint fast --wal-method stream --format tar --pgdata "$2" >"$3" 2>&1
}

# await_archiver NAME: until the archive has the base backup's WAL, which proves that the two fit. Adds to `facts`.
await_archiver() {
  local first last='' progress='' now
  [[ $(tar -xOf "$DRAFT/$1.base/base.tar" backup_label) =~ \(file\ ([0-9A-F]{24})\) ]] || die "the base backup has no backup_label"
  first=${BASH_REMATCH[1]}
  until wait_until $((ARCHIVER_IDLE_MAX_S * 1000)) has_archived_backup "$1"; do
    now=$(stat -c %y -- "$QUEENCELL_HOME/run/$1.archived" 2>/dev/null)
    if [[ $now == "$progress" ]]; then die "the server does not archive its WAL" "$(cell_command logs "$1")"; fi
    progress=$now
  done
  facts+=$'\n'$(print_setting "${1^^}_FIRST_WAL" "$first" && print_setting "${1^^}_LAST_WAL" "$last")
}

# has_archived_backup NAME: sets await_archiver's `last` from the history file that PostgreSQL archives for each base backup.
has_archived_backup() {
  local folder waiting=$QUEENCELL_HOME/$1/pg_wal/archive_status
  folder=$(archive_folder "$1")
  # shellcheck disable=SC2016 # expanded by the shell of the services' user
  [[ $(on_share bash -c 'cat -- "$0"*.backup' "$folder/$first" 2>/dev/null) =~ STOP\ WAL\ LOCATION:[^\(]*\(file\ ([0-9A-F]{24})\) ]] || return 1
  last=${BASH_REMATCH[1]}
  [[ ! -e $waiting/$last.ready ]] && on_share test -e "$folder/$last"
}

# archive_facts: the lines for backup.env.
archive_facts() {
  local name
  print_setting ARCHIVE "$QUEENCELL_ARCHIVE"
  for name in $(own_servers); do print_setting "${name^^}_ARCHIVE" "$(pg_get "${name^^}" ARCHIVE)"; done
  print_setting SECRETS_DIGEST "$DRAFT_SECRETS"
  if [[ -e $(base_facts) ]]; then cat -- "$(base_facts)"; fi
}

# place_markers: for the backup MADE, before it gets that name. Leaves all markers or none.
place_markers() {
  local name marker
  local -a placed=()
  for name in $(own_servers); do
    marker=$(archive_folder "$name")/markers/$(fact_in "$(base_facts)" "${name^^}_FIRST_WAL")
    placed+=("$marker")
    # shellcheck disable=SC2016 # expanded by the shell of the services' user
    if ! on_share bash -c 'cat >"$0" && sync -- "$0" "${0%/*}"' "$marker" <<<"$MADE"$'\n'"$DRAFT_SECRETS"; then
      on_share rm -f -- "${placed[@]}" || true
      return 1
    fi
  done
}

drop_base_backups() { rm -rf -- "$DRAFT"/{pg,statepg}.base "$(base_facts)"; }

# backup_archive_folder BACKUP NAME [ARCHIVE]: the folder into which that server archived then; nothing if it had none.
backup_archive_folder() {
  local folder
  folder=$(backup_fact "$1" "${2^^}_ARCHIVE")
  if [[ $folder =~ ^$2-[0-9a-f]{16}$ ]]; then printf '%s/%s' "${3:-$(backup_fact "$1" ARCHIVE)}" "$folder"; fi
}

# markers_of FOLDER: their names, oldest first. Fails if they can't be listed.
markers_of() {
  local names one
  names=$(on_share ls -- "$1/markers" 2>/dev/null) || return 1
  for one in $names; do if [[ $one =~ ^[0-9A-F]{24}$ ]]; then say "$one"; fi; done
}

# release_wal FOLDER: for a backup that --keep is deleting. If that is only a copy, the marker stays for the original.
release_wal() {
  local name folder marker marked
  for name in pg statepg; do
    folder=$(backup_archive_folder "$1" "$name") marker=$(backup_fact "$1" "${name^^}_FIRST_WAL")
    if [[ -z $folder || -z $marker ]] || ! take_service_user; then continue; fi
    marked=$(on_share head -n 1 -- "$folder/markers/$marker" 2>/dev/null) || continue
    if [[ -e $marked ]]; then continue; fi
    on_share rm -f -- "$folder/markers/$marker"
    if [[ ${folder##*/} != "$(pg_get "${name^^}" ARCHIVE)" ]]; then prune_former_folder "$folder"; fi
  done
}

# prune_former_folder FOLDER: one that this home has stopped archiving into goes with its last marker.
prune_former_folder() {
  local markers
  if markers=$(markers_of "$1") && [[ -z $markers ]] && on_share test -e "$1/ended"; then
    as_account rm -rf -- "$1"
    say "deleted the former archive $1"
  fi
}

prune_archive() {
  local name folder markers
  local -a cleanup
  provide_pg_tool pg_archivecleanup "$(data_major)"
  cleanup=("$PG_TOOL")
  if (($(pg_major "$PG_TOOL") >= 17)); then cleanup+=(--clean-backup-history); fi
  # The program may lie where only root can reach it.
  if as_account test -x "$PG_TOOL"; then cleanup=(as_account "${cleanup[@]}"); fi
  for name in $(own_servers); do
    folder=$(archive_folder "$name")
    if ! markers=$(markers_of "$folder") || [[ -z $markers ]] || ! "${cleanup[@]}" "$folder" "${markers%%$'\n'*}"; then
      die "the backup $MADE is complete, but the archive $folder can't be pruned"
    fi
  done
}
