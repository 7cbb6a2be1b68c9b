# `tenant.sh restore`: one cluster from a backup, while the cell serves. A scratch cell is restored from the backup, and
# RestoreCommand.java copies the cluster from its broker. Only that broker and its databases run there: a tenant-state
# service would mail the real tenants, and continue the backup's deletions and moves at the real brokers.

SOURCE_CPUS_DEFAULT=1
SOURCE_MEM_DEFAULT=2
# Indexes and WAL make a restored dump larger than its file.
RESTORED_SIZE_FACTOR=3

# restore_cluster WORD…: for the cell in QUEENCELL_HOME. tenant.sh sets TENANT_COMMAND.
restore_cluster() {
  local namespace
  local -a options=()
  take_options 'as= scratch= cell-cpus= cell-mem= without-key secret-file= json' 2 "$@"
  if ((${#WORDS[@]} != 2)); then wrong_use 'restore takes CLUSTER and the folder of a BACKUP'; fi
  : "${OPT_AS:=${WORDS[0]}-restored}"
  tell_state GET "/api/cp/clusters/$(percent_encoded "${WORDS[0]}")" ''
  if [[ ! $HTTP_BODY =~ \"broker_tenant_uuid\":\"([0-9a-f-]+)\" ]]; then die "can't find the cluster ${WORDS[0]}: $(state_failure)"; fi
  namespace=${BASH_REMATCH[1]}
  if [[ ! -d ${WORDS[1]} ]]; then die "${WORDS[1]} is no folder of a backup"; fi

  SCRATCH_HOME=$(realpath -m -- "${OPT_SCRATCH:-$QUEENCELL_HOME}")/scratch-restore
  exec 9>>"$QUEENCELL_HOME/conf/restore.unit.lock"
  flock -n 9 || die 'another cluster is being restored in this cell; wait for that'
  remove_source
  trap remove_source EXIT
  trap 'exit 130' INT TERM HUP
  start_source "${WORDS[1]}" "$namespace"
  add_given options as secret-file
  "${TENANT_COMMAND[@]}" restore "${WORDS[0]}" --backup-broker "$(setting_of "$SCRATCH_HOME" BROKER_URL)" "${options[@]}" ${OPT_JSON:+--json} || exit
}

# start_source BACKUP NAMESPACE
start_source() {
  local free needed
  free=$(free_space_mb "${SCRATCH_HOME%/*}") needed=$(($(size_mb "$1") * RESTORED_SIZE_FACTOR + DISK_FREE_MIN_MB))
  if ((free < needed)); then die "the scratch cell needs about $needed MiB, and $free MiB are free in ${SCRATCH_HOME%/*}; choose another disk with --scratch"; fi
  PATH=$PATH:$QUEENCELL_PG_BIN QUEENCELL_PG='' QUEENCELL_STATE_PG='' QUEENCELL_WARM_UP_MS=0 QUEENCELL_USER=$QUEENCELL_SERVICE_USER \
    "$QUEENCELL_ROOT/vm-cell.sh" up --no-build --home "$SCRATCH_HOME" --restore "$1" --source-of "$2" ${OPT_WITHOUT_KEY:+--without-key} \
    --cell-cpus "${OPT_CELL_CPUS:-$SOURCE_CPUS_DEFAULT}" --cell-mem "${OPT_CELL_MEM:-$SOURCE_MEM_DEFAULT}" --cap "$QUEENCELL_CAP_WANTED" \
    --port-base "$(free_ports_from $((${QUEENCELL_PORT_BASE:-$QUEENCELL_PORT_STATE} + ${#PORT_NAMES[@]})))" \
    --listen "$LOOPBACK" --listen-broker "$LOOPBACK" --no-tls >&2 9>&- || exit
}

remove_source() {
  if [[ -d $SCRATCH_HOME/secrets ]]; then "$QUEENCELL_ROOT/vm-cell.sh" down --purge --home "$SCRATCH_HOME" >/dev/null 9>&-; fi
}

# keep_only_keys: of the backup's settings, for `up --source-of`. The others name the live cell's spool and WAL archive.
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
}

detach_cluster() {
  local said
  said=$(query_database PG detach-cluster "SET queencell.tenant = '$OPT_SOURCE_OF';" 2>&1) || die "$said"
}
