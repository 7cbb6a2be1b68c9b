# `vm-cell.sh up --restore DIR --until TIME|latest`: replays the archive of `up --archive` onto a backup's base backups.
#
# The end of a replay is fixed before it begins: the newest file that the archive has on the backup's timeline. A replay is
# sound if it stops at TIME, or has asked for the file after that one. Any other has met a missing or damaged file.

# By server: the archive folder, its newest file, and that file's time in microseconds.
declare -gA RECOVERED_FROM=() NEWEST_WAL=() NEWEST_WAL_AT=()
REPLAY_TARGET=''

now_micros() { printf '%s' "${EPOCHREALTIME/[.,]/}"; }

# time_text MICROSECONDS: in RFC 3339, as --until takes it.
time_text() { printf '%s.%06dZ' "$(date -u -d "@$(($1 / 1000000))" +%Y-%m-%dT%H:%M:%S)" "$(($1 % 1000000))"; }

# micros_of TIME: for RFC 3339 and PostgreSQL's form. Fails for a time without a zone, which could be hours off.
micros_of() {
  local form='^([0-9]{4}-[0-9]{2}-[0-9]{2})[Tt ]([0-9]{2}:[0-9]{2}(:[0-9]{2})?)(\.([0-9]+))? ?([Zz]|UTC|([-+])([01][0-9])(:?([0-5][0-9]))?)$'
  local seconds fraction offset
  [[ $1 =~ $form ]] || return 1
  fraction=${BASH_REMATCH[5]}000000 offset=$((10#${BASH_REMATCH[8]:-0} * 3600 + 10#${BASH_REMATCH[10]:-0} * 60))
  if [[ ${BASH_REMATCH[7]} == - ]]; then offset=$((-offset)); fi
  seconds=$(date -u -d "${BASH_REMATCH[1]} ${BASH_REMATCH[2]}" +%s 2>/dev/null) && ((seconds > offset)) || return 1
  printf '%d' "$(((seconds - offset) * 1000000 + 10#${fraction:0:6}))"
}

check_recovery_options() {
  local micros
  take_archive_path ARCHIVE
  take_archive_path FROM_ARCHIVE
  if [[ -n ${OPT_SOURCE_OF:-} && -n ${OPT_UNTIL:-}${OPT_ARCHIVE:-} ]]; then wrong_use '--source-of takes neither --until nor --archive'; fi
  if [[ -n ${OPT_UNTIL:-}${OPT_FROM_ARCHIVE:-} && -z ${OPT_RESTORE:-} && ! -d $(unfinished_restore) ]]; then wrong_use '--until and --from-archive require --restore'; fi
  if [[ ${OPT_UNTIL:-latest} == latest ]]; then return 0; fi
  micros=$(micros_of "$OPT_UNTIL") || wrong_use "--until is '$OPT_UNTIL'; it takes latest, or a time with its zone, such as 2027-01-02T14:30:00Z or '2027-01-02 15:30:00+01'"
  OPT_UNTIL=$(time_text "$micros")
}

# is_by_until MICROSECONDS: whether that is no later than --until.
is_by_until() { [[ $OPT_UNTIL == latest ]] || (($1 <= $(micros_of "$OPT_UNTIL"))); }

# can_replay_from BACKUP
can_replay_from() {
  local ended
  ended=$(micros_of "$(backup_fact "$1" BASE_ENDED)") && is_by_until "$ended"
}

is_recovered() { [[ -n ${RECOVERED_FROM[$1]:-} ]]; }

# find_newest_wal BACKUP NAME: sets WAL_FOLDER, and WAL_FILE and WAL_AT for its newest file on the backup's timeline. Fails
# if the services' user finds none.
find_newest_wal() {
  local first found
  WAL_FOLDER=$(backup_archive_folder "$1" "$2" "${OPT_FROM_ARCHIVE:-}") first=$(backup_fact "$1" "${2^^}_FIRST_WAL")
  [[ -n $WAL_FOLDER ]] || return 1
  first=${first:-????????}
  # shellcheck disable=SC2016 # expanded by the shell of the services' user
  found=$(as_account timeout -s KILL "$((6 * SHARE_DEADLINE_S))" bash -c 'cd -- "$0" && files=($1) && date -r "${files[-1]}" "+${files[-1]} %s%N"' \
    "$WAL_FOLDER" "${first:0:8}????????[0-9A-F]??????[0-9A-F]" 2>/dev/null 9>&-) || return 1
  WAL_FILE=${found% *} WAL_AT=$((${found#* } / 1000))
}

# archive_end BACKUP: the time of the newest file of both servers, in microseconds; 0 without one.
archive_end() {
  local name end=0
  for name in pg statepg; do
    if find_newest_wal "$1" "$name" && ((WAL_AT > end)); then end=$WAL_AT; fi
  done
  printf '%s' "$end"
}

# choose_restored_backup: turns OPT_RESTORE, which may be a folder of backups, into one backup.
choose_restored_backup() {
  local folder i
  folder=$(realpath -m -- "$OPT_RESTORE")
  OPT_RESTORE=$(chosen_backup "$folder")
  if [[ $OPT_RESTORE == "$folder" || -n ${OPT_SOURCE_OF:-} ]]; then return 0; fi
  list_backups "$folder"
  if [[ -n ${OPT_UNTIL:-} ]]; then
    for ((i = ${#LISTED[@]} - 1; i >= 0; i--)); do if can_replay_from "${LISTED[i]}"; then break; fi; done
    if ((i < 0)); then die "$folder has no backup with a base backup that had ended by --until $OPT_UNTIL; only a cell with up --archive takes those, and --restore alone restores the newest dumps"; fi
    OPT_RESTORE=${LISTED[i]}
    refuse_newer_dumps "${LISTED[@]:i+1}"
  fi
  check_rival_homes
}

# refuse_newer_dumps LATER-BACKUP…: a replay must not bring back less than a restore of the dumps would.
refuse_newer_dumps() {
  local one at end newer=''
  if (($# == 0)); then return 0; fi
  end=$(archive_end "$OPT_RESTORE")
  for one in "$@"; do
    at=$(($(backup_time "$one") * 1000000))
    if ((end > 0 && at > end)) && is_by_until "$at"; then newer=$one; fi
  done
  if [[ -z $newer ]]; then return 0; fi
  die "the archive of $OPT_RESTORE ends at $(time_text "$end"), and the dumps of $newer are newer; restore that backup without --until, or name the older one to replay its archive"
}

# check_rival_homes: the newest backup may be a rehearsal's. Then an earlier home of the cell has archived while that one existed.
check_rival_homes() {
  local one mark born end problem
  local -A newest=()
  mark=$(backup_fact "$OPT_RESTORE" HOME_MARK) born=$(backup_fact "$OPT_RESTORE" HOME_BORN_SECONDS)
  if [[ -z $born ]]; then return 0; fi
  for one in "${LISTED[@]}"; do
    if [[ $one == "$OPT_RESTORE" ]]; then break; fi
    newest["of $(backup_fact "$one" HOME_MARK)"]=$one
  done
  unset 'newest["of $mark"]'
  for one in "${newest[@]}"; do
    # A younger home is the rehearsal itself.
    if (($(number_or_zero "$(backup_fact "$one" HOME_BORN_SECONDS)") > born)); then continue; fi
    end=$(archive_end "$one")
    if ((end < born * 1000000)); then continue; fi
    problem="the home of $one has archived until $(time_text "$end"), when the home of $OPT_RESTORE existed already, so that one may be a rehearsal"
    if [[ -n ${OPT_UNTIL:-} ]]; then die "$problem; name the backup that you want. The newest of each:$(newest_backups)"; fi
    note "$problem"
  done
}

# check_recovery: before anything is copied. Sets RECOVERED_FROM for the servers that are replayed.
check_recovery() {
  local name last ended
  if [[ -n ${OPT_SOURCE_OF:-} ]]; then return 0; fi
  if [[ -n $(backup_fact "$OPT_RESTORE" ARCHIVE) ]]; then QUEENCELL_ARCHIVE=${OPT_FROM_ARCHIVE:-$(backup_fact "$OPT_RESTORE" ARCHIVE)}; fi
  if [[ -z ${OPT_UNTIL:-} ]]; then note_unreplayed_wal && return; fi
  ended=$(backup_fact "$OPT_RESTORE" BASE_ENDED)
  if [[ -z $ended ]]; then die "--until needs a base backup by vm-cell.sh backup of a cell with up --archive, and $OPT_RESTORE has none; for one of your own, see 'Recover to a point in time' in docs/operators/backup.md"; fi
  can_replay_from "$OPT_RESTORE" || die "$OPT_RESTORE ended at $ended, after --until $OPT_UNTIL; give --restore an older backup, or the folder of backups"
  need_programs tar
  for name in pg statepg; do
    last=$(backup_fact "$OPT_RESTORE" "${name^^}_LAST_WAL")
    if [[ -z $last ]]; then
      note "*** $name was an external server, which has no archive: it returns to its dump of $(time_text $(($(backup_time "$OPT_RESTORE") * 1000000))) ***"
      continue
    fi
    if ! find_newest_wal "$OPT_RESTORE" "$name" || [[ $WAL_FILE < $last ]]; then
      die "the archive $WAL_FOLDER can't be read, or lacks this backup's WAL. Is the share mounted, and may the user '$ACCOUNT' read it? If the archive has moved, name it with --from-archive DIR
  without --until, --restore restores the backup's dumps, and all that came after them is lost"
    fi
    RECOVERED_FROM[$name]=$WAL_FOLDER NEWEST_WAL[$name]=$WAL_FILE NEWEST_WAL_AT[$name]=$WAL_AT
  done
}

# note_unreplayed_wal: for a restore of the dumps.
note_unreplayed_wal() {
  local name last more=''
  if [[ -z $(backup_fact "$OPT_RESTORE" ARCHIVE) ]]; then return 0; fi
  for name in pg statepg; do
    if ! find_newest_wal "$OPT_RESTORE" "$name"; then
      if [[ -n $WAL_FOLDER ]]; then note "this restores only the dumps; the archive $WAL_FOLDER may have more, but can't be read" && return; fi
      continue
    fi
    last=$(backup_fact "$OPT_RESTORE" "${name^^}_LAST_WAL")
    if [[ $WAL_FILE > $last ]] && ((WAL_AT > $(backup_time "$OPT_RESTORE") * 1000000)); then more=1; fi
  done
  if [[ -n $more ]]; then
    note "*** this restores only the dumps, and the archive has more, until $(time_text "$(archive_end "$OPT_RESTORE")"); to get that, restore into a new home with --until latest ***"
  fi
}

# unpack_base_backup NAME FOLDER: with its manifest, for pg_verifybackup.
unpack_base_backup() {
  local from=$OPT_RESTORE/$1.base
  tar --no-same-owner -C "$2/" -xf "$from/base.tar" && tar --no-same-owner -C "$2/pg_wal" -xf "$from/pg_wal.tar" && cp -- "$from/backup_manifest" "$2/"
}

wal_requests() { printf '%s/run/%s.requests' "$QUEENCELL_HOME" "$1"; }

# add_recovery_settings NAME: targets that the owner's settings have kept from a recovery by hand must not count.
add_recovery_settings() {
  local one target=${REPLAY_TARGET/T/ }
  append_pg_setting "$1" restore_command "$(wal_command get "${RECOVERED_FROM[$1]}" "${NEWEST_WAL[$1]}" "$SEGMENT_BYTES" "$(wal_requests "$1")" %f %p)"
  for one in recovery_target{,_lsn,_name,_xid}; do append_pg_setting "$1" "$one" ''; done
  append_pg_setting "$1" recovery_target_time "${target/Z/+00}"
  append_pg_setting "$1" recovery_target_inclusive on
  append_pg_setting "$1" recovery_target_timeline current
  append_pg_setting "$1" archive_mode off
}

# recover_server NAME: a replay that has run out too early is added to replay_archives' `gaps`.
recover_server() {
  local stopped_at_target='' reached committed
  SEGMENT_BYTES=$(stat -c %s -- "$QUEENCELL_HOME/$1/pg_wal/$(backup_fact "$OPT_RESTORE" "${1^^}_FIRST_WAL")")
  REPLAY_TARGET=${OPT_UNTIL#latest}
  rm -f -- "$(wal_requests "$1")"
  if run_replay "$1"; then stopped_at_target=$REPLAY_TARGET; elif [[ -z $ENDED_BEFORE_TARGET ]]; then die_of_failed_replay "$1"; fi
  STEP_NOTE="$(last_commit_text); the archive's newest file is of $(time_text "${NEWEST_WAL_AT[$1]}")"
  if [[ -z $stopped_at_target ]] && ran_out_early "$1"; then
    # The backup's end, if that is later: an earlier --until would not take this backup.
    reached=$(micros_of "$(backup_fact "$OPT_RESTORE" BASE_ENDED)")
    if committed=$(micros_of "$LAST_COMMIT") && ((committed > reached)); then reached=$committed; fi
    if [[ $OPT_UNTIL == latest ]] || (($(micros_of "$OPT_UNTIL") > reached)); then
      gaps[reached]+="${gaps[reached]:+; }the replay of $1 has reached $(time_text "$reached"), and ran out at ${RECOVERED_FROM[$1]}/$LAST_REQUEST, which $(wal_problem "$1")"
      return 0
    fi
  fi
  # PostgreSQL refuses a target after which nothing was committed. Without one, it ends at the same place.
  if is_replaying "$1"; then REPLAY_TARGET='' && { run_replay "$1" || die_of_failed_replay "$1"; }; fi
  reset_replayed_password "$1"
}

# ran_out_early NAME: sets LAST_REQUEST to the furthest file that the server has asked for.
ran_out_early() {
  LAST_REQUEST=$(sort -- "$(wal_requests "$1")" | tail -n 1)
  [[ ! $LAST_REQUEST > ${NEWEST_WAL[$1]} ]]
}

wal_problem() {
  local problem='is missing'
  if on_share test -e "${RECOVERED_FROM[$1]}/$LAST_REQUEST"; then problem="is damaged or can't be read"; fi
  say "$problem, although the archive goes on until $(time_text "${NEWEST_WAL_AT[$1]}")"
}

# refuse_gaps: replay_archives' `gaps` is indexed by the time reached.
refuse_gaps() {
  local text
  local -a times=("${!gaps[@]}")
  if ((${#times[@]} == 0)); then return 0; fi
  printf -v text '%s\n  ' "${gaps[@]}"
  die "${text}put that file back, and run up again; or accept the loss of all that is later with: $(cell_command up --until "$(time_text "${times[0]}")")"
}

# note_archive_limits: what the archive knows, and a sound replay does not show.
note_archive_limits() {
  local folder=${RECOVERED_FROM[pg]:-${RECOVERED_FROM[statepg]:-}} ended markers end
  local -a newest=()
  if [[ -z $folder ]]; then return 0; fi
  end=$(archive_end "$OPT_RESTORE")
  if is_by_until "$end"; then
    if ended=$(on_share cat -- "$folder/ended" 2>/dev/null); then
      note "*** the cell has outlived this archive: $ended; what it stored later is only in later backups ***"
    elif [[ $OPT_UNTIL != latest ]]; then
      note "the archive ends at $(time_text "$end"), before --until; anything that the cell stored later is lost"
    fi
  fi
  markers=$(markers_of "$folder") || return 0
  mapfile -t newest < <(on_share cat -- "$folder/markers/${markers##*$'\n'}" 2>/dev/null)
  if [[ -n ${newest[1]:-} && ${newest[1]} != "$(backup_fact "$OPT_RESTORE" SECRETS_DIGEST)" ]]; then
    note "this cell gets the keys of $OPT_RESTORE, and a key or a secret has changed before the newest backup: ${newest[0]}"
  fi
}
