# `vm-cell.sh up --restore DIR`: creates a cell from a backup, following the plan of RestorePlan.java.
#
# Until the data is complete and verified, the home has the folder unfinished-restore/, and no service has run. The
# folder holds the call's options and the files that were copied to conf/. Any `up` that finds the folder
# restores again from the beginning.
# shellcheck disable=SC2153 # restore-plan.sh sets RESTORE

RESTORE_OPTIONS=(RESTORE UNTIL FROM_ARCHIVE TAKE_OVER ARCHIVE SOURCE_OF WITHOUT_KEY PORT_BASE CELL_CPUS CELL_MEM ENFORCE TARGETS CAP PG STATE_PG
  LISTEN LISTEN_BROKER BROKER_AUTH TLS_CERT TLS_KEY NO_TLS)

unfinished_restore() { printf '%s/unfinished-restore' "$QUEENCELL_HOME"; }

check_restore_options() {
  take_archive_path FROM_ARCHIVE
  if [[ -n ${OPT_RESTORE:-} ]]; then set_option restore "$(realpath -m -- "$OPT_RESTORE")" && return; fi
  if [[ -n ${OPT_UNTIL:-}${OPT_FROM_ARCHIVE:-} && ! -d $(unfinished_restore) ]]; then wrong_use '--until and --from-archive require --restore'; fi
}

# resume_restore: makes this call repeat a restore that was cut off or failed, or go on behind one that has its data.
resume_restore() {
  local i variable
  if [[ ! -d $(unfinished_restore) ]]; then
    if [[ -f $(restored_mark) && "${OPT_RESTORE:-} ${OPT_UNTIL:-}" == "$(<"$(restored_mark)")" ]]; then set_option restore ''; fi
    return 0
  fi
  refuse_shared_folders
  restore_settings
  undo_restore
  unset "${CELL_ENV_STATE[@]/#/QUEENCELL_}"
  if [[ -n ${OPT_RESTORE:-} ]]; then return 0; fi
  read_settings "$(unfinished_restore)/options"
  for i in "${!SETTING_NAMES[@]}"; do
    variable=OPT_${SETTING_NAMES[i]}
    set_option "${SETTING_NAMES[i]}" "${!variable:-${SETTING_VALUES[i]}}"
  done
  note "the restore from $OPT_RESTORE is unfinished, and begins again; the backup is only read; to abandon the restore and delete this home: $(cell_command down --purge)"
}

# plan_restore: a restore never replaces data.
plan_restore() {
  local shares=''
  if [[ $OPT_PG == *://* ]]; then die "--restore fills the cell's own servers; for an existing server, see 'Into your own PostgreSQL' in docs/operators/restore.md"; fi
  if ! all is_unused "$QUEENCELL_HOME"/{cell.env,pg,statepg}; then wrong_use "--restore creates a new cell, and $QUEENCELL_HOME holds one; choose another --home"; fi
  if [[ $OPT_STATE_PG == *://* ]]; then shares=--shares-state; fi
  choose_backup "$OPT_RESTORE" ${OPT_UNTIL:+"--until=$OPT_UNTIL"} $shares
  keep_original
}

# provide_restore_tools: before any data is copied. A system's server brings its own pg_restore.
provide_restore_tools() {
  local name major=''
  choose_tool_cache
  for name in pg statepg; do
    if [[ -n $(planned "$name" ARCHIVE) ]]; then need_programs tar gzip && provide_pg_tool pg_waldump "$(planned "$name" MAJOR)"; fi
    if [[ -n $(planned "$name" BASE) ]]; then provide_pg_tool pg_verifybackup "$(planned "$name" MAJOR)"; fi
    if [[ -n $(planned "$name" DUMP) && -z $major && ${QUEENCELL_PG_MODE:-} != system ]]; then
      major=$(tools_jar pg major)
      provide_pg_tool pg_restore "${major##*$'\n'}"
    fi
  done
}

mark_unfinished_restore() {
  local name variable folder
  folder=$(unfinished_restore)
  if [[ ! -d $folder ]]; then folder+=.draft; fi
  mkdir -p -- "$folder/conf"
  for name in "${RESTORE_OPTIONS[@]}"; do variable=OPT_$name && print_setting "$name" "${!variable:-}"; done | write_file "$folder/options" 0600
  if [[ $folder == *.draft ]]; then mv -- "$folder" "$(unfinished_restore)"; fi
  sync -d -- "$(unfinished_restore)"{/options,} "$QUEENCELL_HOME"
}

# restore_files: secrets, settings and base backups, before the servers are prepared.
restore_files() {
  local name file
  tell_progress size_text "$QUEENCELL_HOME"
  for file in "${RESTORE[BACKUP]}"/secrets/*; do
    if [[ -f $file ]] && restores_secret "${file##*/}"; then write_secret "$(secret_file "${file##*/}")" <"$file"; fi
  done
  for file in "${RESTORE[BACKUP]}"/conf/*; do
    if [[ -f $file && ${file##*/} != @(*.plan.env|*.jvm|*.unit.*|cgroup.join) ]]; then restore_conf "$file"; fi
  done
  if [[ -n ${OPT_SOURCE_OF:-} ]]; then keep_only_keys; fi
  check_settings
  for name in $(own_servers); do
    if [[ -n $(planned "$name" BASE) ]]; then
      restore_base_backup "$name"
    elif has_own_restore_command "$name"; then
      note "conf/$name.local.env has a restore_command, but no WAL is replayed: that needs a base backup, and $name.dump is a dump"
    fi
  done
}

# restores_secret NAME: a backup that was made by hand, or by release 1.0, has more than the keys. A password of PostgreSQL
# belongs to the backup's data; for the rest, a file that the new home has already wins.
# shellcheck disable=SC2053 # a pattern
restores_secret() { [[ $1 != @(broker-token|*-external-password) && ($1 == *pg-password || $1 != $ACCESS_SECRETS || ! -s $(secret_file "$1")) ]]; }

# restore_conf FILE: a file that the new home has already wins. In settings, paths into the former home lead into the new one.
restore_conf() {
  local name=${1##*/} former text folder copy
  copy=$(unfinished_restore)/conf/$name
  if [[ -e $QUEENCELL_HOME/conf/$name ]]; then
    same_file "$1" "$QUEENCELL_HOME/conf/$name" || note "conf/$name of this home stays; the backup has another one"
    return 0
  elif [[ $name == *.local.env ]]; then
    former=$(setting_of "${1%/conf/*}" HOME) text=$(text_of "$1")
    for folder in "${HOME_DATA_FOLDERS[@]}"; do text=${text//"${former:-$QUEENCELL_HOME}/$folder/"/"$QUEENCELL_HOME/$folder/"}; done
    without_own_archiving <<<"$text" | without_retired "conf/$name" | write_file "$copy" 0600
  else
    write_secret "$copy" <"$1"
  fi
  cp -p -- "$copy" "$QUEENCELL_HOME/conf/$name"
  STEP_NOTE+="${STEP_NOTE:+ }conf/$name"
}

# without_own_archiving < SETTINGS: a restored server reuses the names of WAL files, and only the operator can give an
# archive_command of their own a new folder. ArchiveReader.java warns of these comments.
without_own_archiving() {
  local line setting='^[[:blank:]]*(export[[:blank:]]+)?archive_(mode|library|(cleanup_)?command)[[:blank:]=]'
  while IFS= read -r line; do
    if [[ $line =~ $setting ]]; then say "# $line # off since the restore"; else say "$line"; fi
  done
}

# has_own_restore_command NAME: in the new home's own settings, and not in inherited ones.
has_own_restore_command() { [[ ! -e $(unfinished_restore)/conf/$1.local.env && -n $(fact_in "$(own_settings "$1")" restore_command) ]]; }

restore_base_backup() {
  local file text data=$QUEENCELL_HOME/$1 log=$QUEENCELL_HOME/log/restore.log
  provide_pg_tool pg_verifybackup "$(planned "$1" MAJOR)"
  rmdir -- "$data/lost+found" 2>/dev/null || true
  { mkdir -p -- "$data" && copy_base_backup "$1" "$data/" && "$PG_TOOL" --ignore=lost+found "$data"; } >"$log" 2>&1 ||
    die_with_log "the base backup in $(planned "$1" BASE) can't be restored" "$log" less
  chmod -R u+w,go= -- "$data/"
  for file in "$data"/postgresql{,.auto}.conf; do
    if [[ -f $file ]]; then text=$(<"$file") && without_own_archiving <<<"$text" | write_file "$file" 0600; fi
  done
  if [[ -n $(planned "$1" ARCHIVE) ]] || has_own_restore_command "$1"; then (umask 077 && : >"$data/recovery.signal"); fi
  if ((EUID == 0)); then chown -R -- "$ACCOUNT_UID:$ACCOUNT_GID" "$data/"; fi
}

# copy_base_backup NAME FOLDER
copy_base_backup() {
  if [[ -z $(planned "$1" DATA_TAR) ]]; then cp -RL -- "$(planned "$1" BASE)/." "$2"; else
    tar --no-same-owner -C "$2" -xf "$(planned "$1" DATA_TAR)" && tar --no-same-owner -C "$2/pg_wal" -xf "$(planned "$1" WAL_TAR)" &&
      cp -- "$(planned "$1" BASE)/backup_manifest" "$2"
  fi
}

# restore_dumps: into servers that run, before a service has made its schema.
restore_dumps() {
  local name log=$QUEENCELL_HOME/log/restore.log
  for name in $(own_servers); do
    if [[ -z $(planned "$name" DUMP) ]]; then continue; fi
    provide_pg_tool pg_restore "$(data_major)"
    tell_progress size_text "$QUEENCELL_HOME"
    restore_dump "$name" "$(planned "$name" DUMP)" >"$log" 2>&1 9>&- || die_with_log "$(planned "$name" DUMP) can't be restored" "$log" less
    STEP_NOTE+="${STEP_NOTE:+ }$name.dump"
  done
}

# restore_dump NAME FILE: another server's dump may ask for lz4, which the embedded server lacks. Its columns then keep the
# default compression. The embedded server's dump has the column option pg_attver, which servers before 18.7 refuse.
restore_dump() (
  local tables fitted
  local -a restore=("$PG_TOOL" --no-owner --no-privileges) into=(--single-transaction --username "$PG_ROLE" --dbname "$(libpq_url "${1^^}")")
  PGPASSWORD=$(secret_text "$(secret_file "$1-password")") && export PGPASSWORD
  tables=$("${restore[@]}" --section pre-data --file - <"$2") || exit
  fitted=${tables// SET COMPRESSION lz4;/ SET COMPRESSION default;}
  if [[ $QUEENCELL_PG_MODE != embedded ]]; then fitted=${tables//' SET (pg_attver='/' RESET (pg_attver); -- '}; fi
  if [[ $fitted != "$tables" ]]; then
    provide_pg_tool psql "$(data_major)"
    "$PG_TOOL" --no-psqlrc --quiet --set ON_ERROR_STOP=1 "${into[@]}" --file - <<<"$fitted" || exit
    restore+=(--section data --section post-data)
  fi
  "${restore[@]}" "${into[@]}" <"$2"
)

# check_restored: a service would make a missing schema anew, and the cell would be healthy and empty.
check_restored() {
  local said sealed=usual tenants settings=${RESTORE[BACKUP]}/conf/broker.local.env
  said=$(query_database STATEPG count-tenants 2>&1 9>&-) || true
  if [[ ! $said =~ \<\<([0-9]+)\>\> ]]; then die "statepg has no tenant state: the schema queen_proxy or its rows are missing (${said%%$'\n'*})"; fi
  tenants=${BASH_REMATCH[1]}
  if [[ -f $settings && $(text_of "$settings") == *ENCRYPTION_KEY[!S]* ]]; then sealed=anywhere; fi
  if [[ -n ${OPT_WITHOUT_KEY:-} ]]; then sealed=ignored; fi
  said=$(examine_messages "$sealed") || case $? in
    "$LACKS_KEY") die "$said; set their encryption key in the new home's conf/broker.local.env, or accept their loss with --without-key" ;;
    *) die "$said" ;;
  esac
  if [[ -z ${OPT_SOURCE_OF:-} ]]; then STEP_NOTE="$tenants tenants, ${said##*$'\n'}"; fi
}

# end_restore: from here on the data and the settings stay, whatever becomes of this `up`.
end_restore() {
  say "$OPT_RESTORE ${OPT_UNTIL:-}" >"$(restored_mark)"
  keep_settings "$(unfinished_up)"
  sync -f -- "$QUEENCELL_HOME"/{.,pg/}
  if [[ $QUEENCELL_STATEPG_MODE != external ]]; then sync -f -- "$QUEENCELL_HOME/statepg/"; fi
  remove_mark "$(unfinished_restore)"
}

# undo_restore: a later `up` must not serve half a backup. The mark stays.
undo_restore() {
  local one
  for one in pg statepg; do empty_folder "$QUEENCELL_HOME/$one"; done
  rm -f -- "$QUEENCELL_HOME"/{cell.env,run/{pg,statepg}.identity} "$(restored_mark)"
  for one in "$(unfinished_restore)"/conf/*; do
    if same_file "$one" "$QUEENCELL_HOME/conf/${one##*/}"; then rm -f -- "$QUEENCELL_HOME/conf/${one##*/}"; fi
    rm -f -- "$one"
  done
}
