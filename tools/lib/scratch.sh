# Creates a scratch cell: a temporary cell that is measured in place of a live one. Its home is inside the live cell's
# home, and so on the same disk. It has the live cell's caps, --enforce, TLS and plans. The operator's settings are not
# copied, because they name the live cell's spool, WAL archive and mail server.

SCRATCH_HOME=''

# spare_live_cell: when the cell in QUEENCELL_HOME is live, points QUEENCELL_HOME and UP_OPTIONS at a scratch cell.
spare_live_cell() {
  local why base
  why=$(why_live "$QUEENCELL_HOME")
  if [[ -z $why ]]; then return 0; fi
  # No scratch cell has the shape of one with an existing server, or with a second cell.
  if ! load_cell_env || [[ ${QUEENCELL_PG:-$QUEENCELL_PG_MODE} == @(external|*://*) || -n ${OPT_SECOND_CELL:-} ]]; then die_of_live_cell "$why"; fi
  : "${OPT_CELL_CPUS:=$QUEENCELL_CELL_CPUS}" "${OPT_CELL_MEM:=$QUEENCELL_CELL_MEM}"
  if home_is_up && ! has_memory_for "$OPT_CELL_MEM"; then die_of_live_cell "$why, and the free memory is too small for a scratch cell with --cell-mem $OPT_CELL_MEM"; fi
  LIVE_PLANS=$(read_database STATEPG export-plans) || die_of_live_cell "$why"
  base=$OPT_PORT_BASE
  if [[ -z $base || $base == "$QUEENCELL_PORT_BASE" ]]; then base=$(free_ports_from $((${QUEENCELL_PORT_BASE:-$QUEENCELL_PORT_STATE} + ${#PORT_NAMES[@]}))); fi
  UP_OPTIONS=(--cell-cpus "$OPT_CELL_CPUS" --cell-mem "$OPT_CELL_MEM" --cap "${OPT_CAP:-$QUEENCELL_CAP_WANTED}" --port-base "$base"
    --enforce "$QUEENCELL_ENFORCE" --pg "${QUEENCELL_PG:-$QUEENCELL_PG_MODE}" --state-pg embedded)
  if [[ -n ${QUEENCELL_TLS_CERT:-} ]]; then UP_OPTIONS+=(--tls-cert "$QUEENCELL_TLS_CERT" --tls-key "$QUEENCELL_TLS_KEY"); fi
  SCRATCH_HOME=$(mktemp -d -p "$QUEENCELL_HOME" scratch-XXXX)
  QUEENCELL_HOME=$SCRATCH_HOME
  say "$why, and stays as it is"
  say "measuring a scratch cell with its plans and default settings instead; --destroy-data measures the cell itself"
}

# has_memory_for GIB: 0 is the whole machine, which is never free.
has_memory_for() {
  number_in "$1" "$CELL_MEM_MIN" "$CELL_MEM_MAX" && (($(thousandths "$1") > 0)) &&
    [[ $(</proc/meminfo) =~ MemAvailable:\ *([0-9]+) ]] && ((BASH_REMATCH[1] * 1000 / 1048576 >= $(thousandths "$1")))
}

copy_live_plans() {
  local said
  said=$(query_database STATEPG import-plans "SET queencell.plans = '$LIVE_PLANS';" 2>&1) || die "the plans can't be copied: $said"
}

remove_scratch_cell() {
  if [[ -e $SCRATCH_HOME/up ]]; then
    say "the scratch cell is still up; delete it and its test data with: $(cell_command down --purge)"
  else
    rm -rf -- "$SCRATCH_HOME"
  fi
}
