# `tenant.sh restore`: one cluster from a backup, while the cell serves. A scratch cell, of which only the broker and the
# databases run, is restored from the backup. The tenant state's RestoreCommand.java copies the cluster from that broker.

SOURCE_CPUS_DEFAULT=1
SOURCE_MEM_DEFAULT=2

# restore_cluster WORD…: for the cell in QUEENCELL_HOME. tenant.sh sets TENANT_COMMAND.
restore_cluster() {
  local said
  local -a command
  take_options 'until= from-archive= as= tenant= scratch= cell-cpus= cell-mem= without-key secret-file= json' 2 "$@"
  if ((${#WORDS[@]} != 2)); then wrong_use 'restore takes CLUSTER and the folder of a BACKUP'; fi
  if [[ ! ${WORDS[0]} =~ ^[0-9A-Za-z-]{1,63}$ ]]; then die "can't find the cluster ${WORDS[0]}: that is no slug"; fi
  if [[ ! -d ${WORDS[1]} ]]; then die "${WORDS[1]} is no folder of a backup"; fi
  take_archive_path FROM_ARCHIVE
  if [[ ${OPT_UNTIL:-backup} != backup ]] && is_archiving; then flush_archive; fi
  choose_backup "$(realpath -m -- "${WORDS[1]}")" "--until=${OPT_UNTIL:-backup}"
  command=("${TENANT_COMMAND[@]}" restore "${WORDS[0]}" --as "${OPT_AS:-${WORDS[0]}-restored}" --backup "${RESTORE[TEXT]}" ${OPT_JSON:+--json})
  add_given command tenant secret-file
  QUEENCELL_CELL_SECRETS=$(must_query_database STATEPG cell-secrets)
  export QUEENCELL_CELL_SECRETS

  exec 9>>"$(restore_lock)"
  flock -n 9 || die 'another cluster is being restored in this cell; wait for that'
  remove_source "$(scratch_of_restore)"
  said=$("${command[@]}" 9>&-) || exit
  if [[ -n $said ]]; then say "$said" && return; fi

  SOURCE_HOME=$(realpath -m -- "${OPT_SCRATCH:-$QUEENCELL_HOME}")/scratch-restore
  if [[ ! -d ${SOURCE_HOME%/*} ]]; then die "--scratch names ${SOURCE_HOME%/*}, which is no folder"; fi
  printf '%s' "$SOURCE_HOME" | write_file "$(scratch_mark)" 0644
  remove_source "$SOURCE_HOME"
  trap 'end_guarded; remove_source "$SOURCE_HOME"' EXIT
  trap 'exit 130' INT TERM HUP
  note "reading ${RESTORE[TEXT]} in a scratch cell"
  guard_scratch start_source "${WORDS[0],,}$(present_namespace "${WORDS[0],,}")" || exit
  guard_scratch "${command[@]}" --backup-broker "$(setting_of "$SOURCE_HOME" BROKER_URL)" \
    --backup-token-file "$SOURCE_HOME/secrets/broker-token" --description "$SOURCE_HOME/run/cluster.json" || exit
}

# flush_archive: the moment before a mistake is usually in WAL that the servers still write. If the archive stays behind,
# the plan says where it ends.
flush_archive() {
  local name segment
  for name in $(own_servers); do
    segment=$(must_query_database "${name^^}" finish-segment)
    wait_until "$((SHARE_DEADLINE_S * 1000))" test ! -e "$QUEENCELL_HOME/$name/pg_wal/archive_status/$segment.ready" || true
  done
}

# present_namespace CLUSTER: a colon and its namespace at the brokers, if the serving cell has that cluster.
present_namespace() {
  tell_state GET "/api/cp/clusters/$1" ''
  if [[ $HTTP_STATUS == 200 ]]; then printf ':%s' "$(json_at /broker_tenant_uuid)"; fi
}

restore_lock() { printf '%s/conf/restore.unit.lock' "$QUEENCELL_HOME"; }

# Names the home of the last scratch cell, which --scratch may have put anywhere.
scratch_mark() { printf '%s/conf/restore.unit.scratch' "$QUEENCELL_HOME"; }

scratch_of_restore() {
  if [[ -r $(scratch_mark) ]] && ! is_displaced; then cat -- "$(scratch_mark)"; else printf '%s/scratch-restore' "$QUEENCELL_HOME"; fi
}

# left_scratch_cell: the home of a scratch cell that no restore uses; it has all tenants' data, and may still run.
left_scratch_cell() {
  if [[ -d $(scratch_of_restore)/secrets ]] && { [[ ! -e $(restore_lock) ]] || flock -n -s "$(restore_lock)" true; }; then scratch_of_restore; fi
}

# note_left_scratch_cell: for `status`.
note_left_scratch_cell() {
  local left
  left=$(left_scratch_cell)
  if [[ -z $left ]]; then return 0; fi
  printf "*** a killed restore has left a scratch cell with all tenants' data in %s; down or the next restore removes it, or: %s ***\n" \
    "$left" "$(QUEENCELL_HOME=$left cell_command down --purge)"
}

guard_scratch() { guard_disk "${SOURCE_HOME%/*}" 'choose another disk with --scratch' "$@"; }

# start_source CLUSTER[:NAMESPACE]: with the caller's environment, which an installation of PostgreSQL's tools needs.
start_source() {
  pass_environment "${CALLERS[@]}" "PATH=$PATH:$QUEENCELL_PG_BIN" QUEENCELL_PG= QUEENCELL_STATE_PG= QUEENCELL_WARM_UP_MS=0 "QUEENCELL_USER=$QUEENCELL_SERVICE_USER"
  exec "${WITH_ENVIRONMENT[@]}" "$QUEENCELL_ROOT/vm-cell.sh" up --no-build --home "$SOURCE_HOME" --restore "${RESTORE[BACKUP]}" --source-of "$1" \
    --until "${OPT_UNTIL:-backup}" ${OPT_FROM_ARCHIVE:+"--from-archive=$OPT_FROM_ARCHIVE"} ${OPT_WITHOUT_KEY:+--without-key} \
    --cell-cpus "${OPT_CELL_CPUS:-$SOURCE_CPUS_DEFAULT}" --cell-mem "${OPT_CELL_MEM:-$SOURCE_MEM_DEFAULT}" --cap "$QUEENCELL_CAP_WANTED" \
    --port-base "$(free_ports_from $((${QUEENCELL_PORT_BASE:-$QUEENCELL_PORT_STATE} + ${#PORT_NAMES[@]})))" >&2
}

# remove_source HOME: the `up` of a restore that was just killed may still be stopping what it had started.
remove_source() {
  if [[ ! -d $1/secrets ]]; then return 0; fi
  flock -w "$((UNIT_READY_DEADLINE_MS / 1000))" "$1/.lock" true || true
  "$QUEENCELL_ROOT/vm-cell.sh" down --purge --home "$1" >/dev/null 9>&-
}

# keep_only_keys: of the backup's settings, for `up --source-of`.
keep_only_keys() {
  local i keys=''
  if [[ -e $(own_settings broker) ]]; then
    read_settings "$(own_settings broker)"
    for i in "${!SETTING_NAMES[@]}"; do
      if [[ ${SETTING_NAMES[i]} == *@(ENCRYPTION|QUEUE)_KEY* ]]; then keys+=$(print_setting "${SETTING_NAMES[i]}" "${SETTING_VALUES[i]}")$'\n'; fi
    done
  fi
  rm -f -- "$QUEENCELL_HOME"/conf/*.local.env
  write_file "$(own_settings broker)" 0600 <<<"$keys"
  # Nothing is worth recovering, so the WAL stays small.
  printf '%s\n' wal_level=minimal max_wal_senders=0 max_wal_size=64MB min_wal_size=32MB | write_file "$(own_settings pg)" 0600
}

start_source_broker() {
  step 'prepare the cluster for its copy' detach_cluster
  step 'start queencell-broker' start_all broker
}

# detach_cluster: looks the cluster up in the backup, and writes run/cluster.json for RestoreCommand.java. A cell that only
# lends its broker to another cell's tenant state has no record of the cluster, so there the given namespace counts.
detach_cluster() {
  local said at=${RESTORE[AT_SECONDS]} given namespace description found='<<([0-9a-f-]{36}) ([^>]+)>>'
  if [[ -z $at ]]; then die "can't tell when the backup in $OPT_RESTORE was taken"; fi
  given="SET queencell.backup_at = '$at'; SET queencell.cluster = '${OPT_SOURCE_OF%:*}';"
  said=$(query_database STATEPG describe-cluster "$given" 2>&1) || die "$said"
  if [[ $said =~ $found ]]; then
    namespace=${BASH_REMATCH[1]} description=$(base64 --decode <<<"${BASH_REMATCH[2]}")
  elif [[ $OPT_SOURCE_OF == *:* ]]; then
    namespace=${OPT_SOURCE_OF#*:} description=$(json_object "broker_tenant_uuid=$namespace" "backup_at_seconds:=$at")
  else
    die "${RESTORE[TEXT]} has no cluster $OPT_SOURCE_OF; an older backup may have it"
  fi
  write_file "$QUEENCELL_HOME/run/cluster.json" 0600 <<<"$description"
  said=$(query_database PG detach-cluster "SET queencell.tenant = '$namespace';" 2>&1) || die "$said"
  said=$(query_database PG rewind-clock "$given" 2>&1) ||
    note "messages that have expired since the backup won't come back, because its clock can't be set back: ${said%%$'\n'*}"
}
