# `vm-cell.sh up --archive DIR`: WAL archiving. Each of the cell's own servers archives into a folder of DIR with a random name.
#
# One folder holds one history of one server. A restored, rolled back or copied server keeps its system identifier, and
# often its timeline, and writes other contents under the same file names. So it forgets its folder, and archives nothing
# until an explicit --archive has created a new one. cell.env has DIR as ARCHIVE, and the names as PG_ARCHIVE and
# STATEPG_ARCHIVE.

ARCHIVE_TIMEOUT_S=60
ARCHIVE_TOOLS=(pg_dump pg_restore pg_waldump pg_verifybackup pg_basebackup)
# A share that does not respond must keep a cell neither from starting nor from giving up its WAL.
SHARE_DEADLINE_S=$((20 * PATIENCE))
# The folders that this command stops archiving into.
ENDED_FOLDERS=()

has_archive_folder() { [[ -n $(pg_get "${1^^}" ARCHIVE) ]]; }
archive_folder() { printf '%s/%s' "$QUEENCELL_ARCHIVE" "$(pg_get "${1^^}" ARCHIVE)"; }
forget_archive_folders() { QUEENCELL_PG_ARCHIVE='' QUEENCELL_STATEPG_ARCHIVE=''; }

# shellcheck disable=SC2046 # names hold no blanks
is_archiving() { any has_archive_folder $(own_servers) && all has_archive_folder $(own_servers); }

# conf_birth: when conf/ was created, or 0 if the file system does not tell. A renamed home keeps that time, and a copy has
# another, even at the same path.
conf_birth() { number_or_zero "$(stat -c %W -- "$QUEENCELL_HOME/conf" 2>/dev/null)"; }

# has_folders_of_original: whether this home is a copy of the one that created its archive folders. The original may be
# on another machine, so without birth times every other path counts as a copy.
has_folders_of_original() {
  if is_copy; then return 0; fi
  if (($(conf_birth) > 0 && ${QUEENCELL_ARCHIVE_CONF_BIRTH:-0} > 0)); then (($(conf_birth) != QUEENCELL_ARCHIVE_CONF_BIRTH)); else is_displaced; fi
}

# decide_on_share ARRAY SUBCOMMAND…: for the commands of cell.jar that reach the archive.
decide_on_share() { decide "$@" --home "$QUEENCELL_HOME" --user "${ACCOUNT:-$QUEENCELL_SERVICE_USER}" --share-seconds "$SHARE_DEADLINE_S"; }

# tell_share SUBCOMMAND…: for those that return only notes.
tell_share() {
  local -A unused
  decide_on_share unused "$@"
}

# take_archive_path OPTION: makes its value an absolute path, which goes between quotes into a setting of PostgreSQL.
take_archive_path() {
  local -n path=OPT_$1
  local option=--${1,,}
  if [[ -z ${path:-} || $1/$path == ARCHIVE/off ]]; then return 0; fi
  path=$(realpath -ms -- "$path")
  if [[ $path =~ $HOME_REFUSED_CHARACTERS ]]; then
    wrong_use "${option/_/-} has one of ' \" \` \$ % : ; | & < > * ? ! \\ [ ] { } or a control character in it; spaces and letters are fine"
  fi
}

# changes_archiving: whether --archive asks for other folders than the servers have.
changes_archiving() {
  local -A folders
  case ${OPT_ARCHIVE:-} in
    '') return 1 ;;
    off) is_archiving ;;
    "${QUEENCELL_ARCHIVE:-}") ! is_archiving || { decide_on_share folders archive deleted && [[ -n ${folders[IS_DELETED]} ]]; } ;;
    *) return 0 ;;
  esac
}

# take_archive: before anything is stopped or started.
# shellcheck disable=SC2046 # names hold no blanks
take_archive() {
  local name
  if ! is_archiving; then forget_archive_folders; fi
  if changes_archiving; then
    for name in $(own_servers); do if has_archive_folder "$name"; then ENDED_FOLDERS+=("$(archive_folder "$name")"); fi; done
    forget_archive_folders
    if [[ $OPT_ARCHIVE != off ]]; then begin_archive; fi
    # Even an `up` that fails may leave a gap in the former folders.
    rm -f -- "$(archive_backup_record)"
  elif is_archiving; then
    need_programs gzip
    tell_share archive check $(own_servers)
  fi
  if [[ ${OPT_ARCHIVE:-} == off ]]; then QUEENCELL_ARCHIVE=''; fi
}

begin_archive() {
  refuse_part_of_cell "$(realpath -m -- "$OPT_ARCHIVE")"
  provide_archive_tools
  step 'create the archive' create_archive_folders
  if is_on_disk_of_cell "$QUEENCELL_ARCHIVE"; then
    note "the archive $QUEENCELL_ARCHIVE is on the cell's own disk, so it can fill that disk, and is lost with it; if a share belongs there, mount it, and run this again"
  fi
}

create_archive_folders() {
  local -A begun
  # shellcheck disable=SC2046 # names hold no blanks
  decide_on_share begun archive begin --in "$OPT_ARCHIVE" $(own_servers)
  QUEENCELL_ARCHIVE=$OPT_ARCHIVE QUEENCELL_ARCHIVE_MOUNT=${begun[MOUNT]} QUEENCELL_ARCHIVE_CONF_BIRTH=$(conf_birth)
  QUEENCELL_PG_ARCHIVE=${begun[PG]} QUEENCELL_STATEPG_ARCHIVE=${begun[STATEPG]} STEP_NOTE="${begun[PG]} ${begun[STATEPG]} in $OPT_ARCHIVE"
}

# provide_archive_tools: remembers where they are, since cron has a short PATH.
provide_archive_tools() {
  local tool major QUEENCELL_CACHE=${QUEENCELL_CACHE:-}
  need_programs tar gzip timeout
  major=$(data_major)
  if [[ -z $major && $QUEENCELL_PG_MODE == system ]]; then find_system_postgres && major=$(pg_major "$QUEENCELL_PG_BIN/postgres"); fi
  if [[ -z $major ]]; then major=$(tools_jar pg major); fi
  choose_tool_cache
  for tool in "${ARCHIVE_TOOLS[@]}"; do
    provide_pg_tool "$tool" "${major##*$'\n'}"
    if [[ $tool == pg_waldump ]]; then QUEENCELL_PG_TOOLS=${PG_TOOL%/*}; fi
  done
}

# wal_command WORD…: a call of archive-wal.sh for a setting of PostgreSQL, which replaces %f and %p.
wal_command() { quoted /bin/bash "$QUEENCELL_HOME/lib/archive-wal.sh" "$@"; }

# add_archive_settings NAME: before the owner's settings, which may have another archive_timeout.
add_archive_settings() {
  append_pg_setting "$1" archive_mode on
  append_pg_setting "$1" archive_command "$(wal_command put "$(archive_folder "$1")" "$1" "$(near_watermark_mb "$QUEENCELL_HOME/$1/pg_wal")" "$SHARE_DEADLINE_S" %p)"
  append_pg_setting "$1" archive_timeout "$ARCHIVE_TIMEOUT_S"
}

# Two files that RecoveryPoint.java compares: what the cell runs with, and what its last base backup has.
archive_record() { printf '%s/conf/archive.unit.json' "$QUEENCELL_HOME"; }
archive_backup_record() { printf '%s/conf/archive.unit.backup.json' "$QUEENCELL_HOME"; }

# recovery_needs DIGEST [FIELD]: the JSON of either file.
recovery_needs() {
  local name folders=''
  for name in $(own_servers); do folders+=${folders:+ }$(pg_get "${name^^}" ARCHIVE); done
  json_object "${2:-}" "folders=$folders" "secrets=$1"
}

# secrets_digest: of the secrets, also those in the owner's settings and in the files that these name. The broker's
# token is no part of a recovery.
secrets_digest() {
  local file i digest
  digest=$({
    secret_sums | grep -v ' broker-token$' || true
    for file in "$QUEENCELL_HOME"/conf/*.local.env; do
      if [[ ! -e $file ]]; then continue; fi
      read_settings "$file"
      for i in "${!SETTING_NAMES[@]}"; do
        if [[ ${SETTING_NAMES[i]} != *_@(KEY|KEYS_FORMER|PASSWORD|SECRET|TOKEN)?(_FILE) ]]; then continue; fi
        say "${SETTING_NAMES[i]}=${SETTING_VALUES[i]}"
        if [[ ${SETTING_NAMES[i]} == *_FILE && -f ${SETTING_VALUES[i]} ]]; then cat -- "${SETTING_VALUES[i]}" 2>/dev/null || true; fi
      done
    done
  } | sha256sum)
  printf '%s' "${digest%% *}"
}

# update_archive_marks: for WalArchive.java, which can ask only a server. Without a base backup, a gap is of former folders.
update_archive_marks() {
  local name
  if [[ -e $(archive_backup_record) ]] && is_archiving; then
    for name in $(own_servers); do write_file "$QUEENCELL_HOME/$name/pg_wal/archive_status/backed-up" 0644 </dev/null; done
  else
    rm -f -- "$QUEENCELL_HOME"/{pg,statepg}/pg_wal/archive_status/{given-up.ready,backed-up}
  fi
}

# end_archive_folders REASON: tells a later recovery that the cell has outlived the ENDED_FOLDERS.
end_archive_folders() {
  if ((${#ENDED_FOLDERS[@]} > 0)); then tell_share archive end --reason "$1" "${ENDED_FOLDERS[@]}"; fi
  ENDED_FOLDERS=()
}

# note_unarchived_wal: after a `down`, whose next step is often a restore elsewhere.
note_unarchived_wal() (if is_archiving; then tell_share archive lacks; fi)
