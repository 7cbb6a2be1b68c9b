# `vm-cell.sh up --restore DIR`: a new cell from a backup, made by backup.sh or by hand. For each of the two
# databases DIR has a dump (NAME.dump) or a base backup (NAME/). With --until, recover.sh takes NAME.base/ instead.
#
# Until the data is whole and checked, the home has the folder unfinished-restore/, and no service has run. The
# folder holds the call's options and the files that were copied to conf/. Any `up` that finds the folder
# restores again from the beginning.

RESTORE_OPTIONS=(RESTORE UNTIL FROM_ARCHIVE ARCHIVE SOURCE_OF WITHOUT_KEY PORT_BASE CELL_CPUS CELL_MEM ENFORCE TARGETS CAP PG LISTEN LISTEN_BROKER BROKER_AUTH TLS_CERT TLS_KEY NO_TLS)
# What a cell takes from the backup's cell.env, unless an option says otherwise.
RESTORED_SETTINGS=(CELL_SLUG CELL_CPUS CELL_MEM ENFORCE CAP_WANTED PORT_BASE LISTEN LISTEN_BROKER BROKER_AUTH TLS_CERT TLS_KEY)

unfinished_restore() { printf '%s/unfinished-restore' "$QUEENCELL_HOME"; }

# Names the backup from the end of the restore until the tenant state knows the cell's new broker.
restored_mark() { printf '%s/run/restored' "$QUEENCELL_HOME"; }
restored_text() { say "${OPT_RESTORE:-}${OPT_UNTIL:+ until $OPT_UNTIL}"; }

# restores_dump NAME: whether that server is filled from its dump, and not from a base backup.
restores_dump() { [[ -e $OPT_RESTORE/$1.dump ]] && ! is_recovered "$1"; }

# base_major NAME: the version of PostgreSQL that its base backup needs.
base_major() { if is_recovered "$1"; then backup_fact "$OPT_RESTORE" BASE_MAJOR; else cat -- "$OPT_RESTORE/$1/PG_VERSION"; fi; }

# resume_restore: makes this call repeat a restore that was cut off or failed.
resume_restore() {
  local i variable
  if [[ -n ${OPT_RESTORE:-} ]]; then choose_restored_backup; fi
  if [[ -f $(restored_mark) && ! -d $(unfinished_restore) && $(restored_text) == "$(<"$(restored_mark)")" ]]; then OPT_RESTORE=''; fi
  if [[ ! -d $(unfinished_restore) ]]; then return 0; fi
  refuse_shared_folders
  restore_settings
  undo_restore
  unset "${CELL_ENV_STATE[@]/#/QUEENCELL_}"
  if [[ -n ${OPT_RESTORE:-} ]]; then return 0; fi
  read_settings "$(unfinished_restore)/options"
  for i in "${!SETTING_NAMES[@]}"; do
    variable=OPT_${SETTING_NAMES[i]}
    if [[ -z ${!variable:-} ]]; then printf -v "$variable" '%s' "${SETTING_VALUES[i]}"; fi
  done
  note "the restore from $OPT_RESTORE is unfinished, and begins again; the backup is only read; to abandon the restore and delete this home: $(cell_command down --purge)"
}

# check_restore: a restore never replaces data.
check_restore() {
  local name
  if [[ "$OPT_PG $OPT_STATE_PG" == *://* ]]; then die "--restore fills the cell's own servers; for an existing server, see 'Restore into your own PostgreSQL' in docs/operators/backup.md"; fi
  if ! all is_unused "$QUEENCELL_HOME"/{cell.env,pg,statepg}; then
    wrong_use "--restore creates a new cell, and $QUEENCELL_HOME holds one; choose another --home"
  fi
  for name in pg statepg; do
    if [[ ! -r $OPT_RESTORE/$name.dump && ! -r $OPT_RESTORE/$name/backup_manifest ]]; then die "$OPT_RESTORE has neither $name.dump nor a whole base backup in $name/"; fi
  done
  for name in cell.env secrets; do
    if [[ ! -r $OPT_RESTORE/$name ]]; then die "can't read $OPT_RESTORE/$name, which belongs to a backup"; fi
  done
  for name in "${RESTORED_SETTINGS[@]}"; do printf -v "QUEENCELL_$name" '%s' "$(setting_of "$OPT_RESTORE" "$name")"; done
  if [[ $(setting_of "$OPT_RESTORE" PG_MODE) == system ]]; then QUEENCELL_PG_MODE=system; fi
  check_recovery
  provide_restore_tools
  if [[ -z ${OPT_TARGETS:-}${OPT_SOURCE_OF:-} && $(setting_of "$OPT_RESTORE" TARGETS) == @(public|trusted) ]]; then
    note "the backup's cell called targets, and this one does not, so that a trial sends no old jobs; if it replaces that cell, run $(cell_command up --targets "$(setting_of "$OPT_RESTORE" TARGETS)")"
  fi
  if [[ -z ${OPT_SOURCE_OF:-} && $(setting_of "$OPT_RESTORE" STATEPG_MODE) == external ]]; then
    note "the backup's cell shared an external tenant state, and this one gets a private copy; to share it again, run down, and up --state-pg URL"
  fi
}

# provide_restore_tools: before any data is copied. A system's server brings its own pg_restore.
provide_restore_tools() {
  local name major=''
  choose_tool_cache
  for name in pg statepg; do
    if ! restores_dump "$name"; then
      if is_recovered "$name"; then provide_pg_tool pg_waldump "$(base_major "$name")"; fi
      provide_pg_tool pg_verifybackup "$(base_major "$name")"
    elif [[ -z $major && ${OPT_PG:-${QUEENCELL_PG_MODE:-}} != system ]]; then
      major=$(tools_jar pg major)
      provide_pg_tool pg_restore "${major##*$'\n'}"
    fi
  done
}

restore_cell() {
  mark_unfinished_restore
  check_network
  begin_start
  step 'copy the backup' restore_files
  prepare_home
  replay_archives
  start_databases
  step 'restore the dumps' restore_dumps
  step 'check what was restored' check_restored
  end_restore
  if [[ -n ${OPT_SOURCE_OF:-} ]]; then end_start start_source_broker; else end_start start_services; fi
}

mark_unfinished_restore() {
  local name variable folder
  folder=$(unfinished_restore)
  if [[ ! -d $folder ]]; then folder+=.draft; fi
  mkdir -p -- "$folder/conf"
  for name in "${RESTORE_OPTIONS[@]}"; do
    variable=OPT_$name
    print_setting "$name" "${!variable:-}"
  done | write_file "$folder/options" 0600
  if [[ $folder == *.draft ]]; then mv -- "$folder" "$(unfinished_restore)"; fi
  sync -- "$(unfinished_restore)"{/options,} "$QUEENCELL_HOME"
}

# restore_files: secrets, settings and base backups, before the servers are prepared.
restore_files() {
  local name file
  tell_progress size_text "$QUEENCELL_HOME"
  for file in "$OPT_RESTORE"/secrets/*; do
    if [[ -f $file ]] && restores_secret "${file##*/}"; then write_secret "$(secret_file "${file##*/}")" <"$file"; fi
  done
  for file in "$OPT_RESTORE"/conf/*; do
    if [[ -f $file && ${file##*/} != @(*.plan.env|*.jvm|*.unit.*|cgroup.join) ]]; then restore_conf "$file"; fi
  done
  if [[ -n ${OPT_SOURCE_OF:-} ]]; then keep_only_keys; fi
  check_settings
  for name in pg statepg; do
    if ! restores_dump "$name"; then
      restore_base_backup "$name"
    elif replays_archive "$name"; then
      note "conf/$name.local.env has a restore_command, but no WAL is replayed: that needs a base backup, and $name.dump is a dump"
    fi
  done
}

# restores_secret NAME: a backup that was made by hand, or by release 1.0, has more than the keys. A password of PostgreSQL
# belongs to the backup's data; for the rest, a file that the new home has already wins.
restores_secret() {
  case $1 in
    broker-token | *-external-password) return 1 ;;
    pg-password | statepg-password) return 0 ;;
  esac
  # shellcheck disable=SC2053 # a pattern
  [[ $1 != $ACCESS_SECRETS || ! -s $(secret_file "$1") ]]
}

restore_base_backup() {
  local file text data=$QUEENCELL_HOME/$1 from=$OPT_RESTORE/$1 log=$QUEENCELL_HOME/log/restore.log
  local -a copy=(cp -RL -- "$from/." "$data/")
  if is_recovered "$1"; then from+=.base copy=(unpack_base_backup "$1" "$data"); fi
  provide_pg_tool pg_verifybackup "$(base_major "$1")"
  rmdir -- "$data/lost+found" 2>/dev/null || true
  { mkdir -p -- "$data" && "${copy[@]}" && "$PG_TOOL" --ignore=lost+found "$data"; } >"$log" 2>&1 ||
    die_with_log "the base backup in $from can't be restored" "$log" less
  chmod -R u+w,go= -- "$data/"
  for file in postgresql{,.auto}.conf; do
    if [[ ! -f $data/$file ]]; then continue; fi
    text=$(without_archiving "$1/$file" <"$data/$file")
    write_file "$data/$file" 0600 <<<"$text"
  done
  if is_recovered "$1" || replays_archive "$1"; then (umask 077 && : >"$data/recovery.signal"); fi
  if ((EUID == 0)); then chown -R -- "$ACCOUNT_UID:$ACCOUNT_GID" "$data/"; fi
}

# replays_archive NAME: whether the new home's own settings, and not inherited ones, tell that server where its WAL archive is.
replays_archive() {
  [[ -e $(own_settings "$1") && ! -e $(unfinished_restore)/conf/$1.local.env ]] || return 1
  read_settings "$(own_settings "$1")"
  [[ " ${SETTING_NAMES[*]} " == *' restore_command '* ]]
}

# restore_conf FILE: a file that the new home has already wins. In settings, paths into the former home
# become paths into the new one.
restore_conf() {
  local name=${1##*/} former text folder copy
  copy=$(unfinished_restore)/conf/$name
  if [[ -e $QUEENCELL_HOME/conf/$name ]]; then
    if ! same_file "$1" "$QUEENCELL_HOME/conf/$name"; then note "conf/$name of this home stays; the backup has another one"; fi
    return 0
  fi
  if [[ $name == *.local.env ]]; then
    former=$(setting_of "$OPT_RESTORE" HOME) text=$(text_of "$1")
    for folder in "${HOME_DATA_FOLDERS[@]}"; do text=${text//"${former:-$QUEENCELL_HOME}/$folder/"/"$QUEENCELL_HOME/$folder/"}; done
    without_foreign_spools "$name" <<<"$text" | without_archiving "conf/$name" | without_retired "conf/$name" | write_file "$copy" 0600
  else
    write_secret "$copy" <"$1"
  fi
  cp -p -- "$copy" "$QUEENCELL_HOME/conf/$name"
  STEP_NOTE+="${STEP_NOTE:+ }conf/$name"
}

# without_foreign_spools NAME < SETTINGS: turns a spool outside of the new home into a comment. The backup's cell may still
# use that spool, and a second reader would take its pushes or its usage records away.
without_foreign_spools() {
  local line value spool='^[[:blank:]]*(export[[:blank:]]+)?(FILE_BUFFER_DIR|QUEEN_PROXY_SPOOL_DIR)[[:blank:]]*=(.*)$'
  while IFS= read -r line; do
    if [[ $line =~ $spool ]] && read_value "${BASH_REMATCH[3]}" spool && [[ $value == /* && $(realpath -ms -- "$value") != "$QUEENCELL_HOME"/* ]]; then
      if [[ -z ${OPT_SOURCE_OF:-} ]]; then note "this cell keeps its spool in its home, since the backup's cell may still use $value; if it replaces that cell, uncomment that line of conf/$1, and run up"; fi
      line="# $line"
    fi
    printf '%s\n' "$line"
  done
}

# without_archiving FILE < SETTINGS: turns PostgreSQL's archive settings into comments, which ArchiveStatus.java looks for.
# A restored server reuses the names of WAL files, so in the archive of the backup's cell it would meet a taken one.
without_archiving() {
  local line found='' setting='^[[:blank:]]*(export[[:blank:]]+)?archive_[a-z_]+[[:blank:]=]'
  while IFS= read -r line || [[ -n $line ]]; do
    if [[ $line =~ $setting ]]; then found=1 line="# $line # off since the restore"; fi
    printf '%s\n' "$line"
  done
  if [[ -n $found && -z ${OPT_SOURCE_OF:-} ]]; then note "WAL archiving is off: the archive settings of $1 are commented out, since that archive belongs to the backup's cell"; fi
}

# restore_dumps: into servers that run, before a service has made its schema.
restore_dumps() {
  local name log=$QUEENCELL_HOME/log/restore.log
  for name in pg statepg; do
    if ! restores_dump "$name"; then continue; fi
    provide_pg_tool pg_restore "$(data_major)"
    tell_progress size_text "$QUEENCELL_HOME"
    restore_dump "$name" >"$log" 2>&1 9>&- ||
      die_with_log "$OPT_RESTORE/$name.dump can't be restored" "$log" less
    STEP_NOTE+="${STEP_NOTE:+ }$name.dump"
  done
}

# restore_dump NAME: another server's dump may ask for lz4, which the embedded server lacks. Its columns then keep the
# default compression. The embedded server's dump has the column option pg_attver, which servers before 18.7 refuse.
restore_dump() (
  local tables fitted
  local -a restore=("$PG_TOOL" --no-owner --no-privileges) into=(--single-transaction --username "$PG_ROLE" --dbname "$(libpq_url "${1^^}")")
  PGPASSWORD=$(secret_text "$(secret_file "$1-password")")
  export PGPASSWORD
  tables=$("${restore[@]}" --section pre-data --file - <"$OPT_RESTORE/$1.dump") || exit
  fitted=${tables// SET COMPRESSION lz4;/ SET COMPRESSION default;}
  if [[ $QUEENCELL_PG_MODE != embedded ]]; then fitted=${tables//' SET (pg_attver='/' RESET (pg_attver); -- '}; fi
  if [[ $fitted != "$tables" ]]; then
    provide_pg_tool psql "$(data_major)"
    "$PG_TOOL" --no-psqlrc --quiet --set ON_ERROR_STOP=1 "${into[@]}" --file - <<<"$fitted" || exit
    restore+=(--section data --section post-data)
  fi
  "${restore[@]}" "${into[@]}" <"$OPT_RESTORE/$1.dump"
)

# check_restored: a service would make a missing schema anew, and the cell would be healthy and empty.
check_restored() {
  local said sealed=usual tenants
  said=$(cell_jar sql --jdbc-url "$QUEENCELL_STATEPG_JDBC_URL" --user "$QUEENCELL_STATEPG_USER" --password-file "$QUEENCELL_STATEPG_PASSWORD_FILE" \
    "SELECT 'tenants=' || (SELECT count(*) FROM queen_proxy.tenants) FROM queen_proxy.flyway_schema_history LIMIT 1" 2>&1) || true
  if [[ ! $said =~ tenants=([0-9]+) ]]; then die "the backup of statepg has no tenant state: the schema queen_proxy or its rows are missing (${said%%$'\n'*})"; fi
  tenants=${BASH_REMATCH[1]}
  if [[ -n ${OPT_WITHOUT_KEY:-} ]]; then
    sealed=ignored
  elif [[ -f $OPT_RESTORE/conf/broker.local.env && $(text_of "$OPT_RESTORE/conf/broker.local.env") == *ENCRYPTION_KEY[!S]* ]]; then
    sealed=anywhere
  fi
  said=$(examine_messages "$sealed") || case $? in
    "$LACKS_KEY") die "$said; set their encryption key in the new home's conf/broker.local.env, or accept their loss with --without-key" ;;
    *) die "$said" ;;
  esac
  if [[ -z ${OPT_SOURCE_OF:-} ]]; then STEP_NOTE="$tenants tenants, ${said##*$'\n'}"; fi
}

# end_restore: from here on the data stays, whatever becomes of this `up`.
end_restore() {
  restored_text >"$(restored_mark)"
  cp -p -- "$QUEENCELL_HOME/cell.env" "$(unfinished_up)/"
  sync -f -- "$QUEENCELL_HOME"/{.,pg/,statepg/}
  remove_mark "$(unfinished_restore)"
  if [[ -n ${OPT_SOURCE_OF:-} ]]; then return 0; fi
  say "restored the cell $QUEENCELL_CELL_SLUG from $(restored_text): $(caps_asked), --enforce $QUEENCELL_ENFORCE, proxy at $QUEENCELL_PROXY_URL"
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
