# `vm-cell.sh up` on a cell that is up: changes only what differs, and says what.

change_running_cell() {
  local changed=''
  refuse_what_needs_a_restart
  start_what_is_down
  change_caps
  change_enforcement
  if [[ -n $(newer_jars) ]]; then
    note "the jars of $(newer_jars)were built since this cell came up; to run them: down, then up"
  fi
  note_changed_settings
  if [[ -z $changed ]]; then say "the cell in $QUEENCELL_HOME is up already; nothing differs"; fi
}

# is_change GIVEN RUNNING: an option that was not given changes nothing.
is_change() { [[ -n $1 && $1 != "$2" ]]; }

refuse_what_needs_a_restart() {
  local differs=''
  if [[ -n $OPT_NO_TLS && -n ${QUEENCELL_TLS_CERT:-} ]]; then differs=TLS; fi
  if is_change "$OPT_CELL" "${QUEENCELL_CELL_SLUG:-}"; then differs=--cell; fi
  if is_change "$OPT_TLS_KEY" "${QUEENCELL_TLS_KEY:-}"; then differs=--tls-key; fi
  if is_change "$OPT_TLS_CERT" "${QUEENCELL_TLS_CERT:-}"; then differs=--tls-cert; fi
  if is_change "$OPT_LISTEN_BROKER" "${QUEENCELL_LISTEN_BROKER:-$LOOPBACK}"; then differs=--listen-broker; fi
  if is_change "$OPT_LISTEN" "${QUEENCELL_LISTEN:-$LOOPBACK}"; then differs=--listen; fi
  if is_change "$OPT_PORT_BASE" "${QUEENCELL_PORT_BASE:-}"; then differs=--port-base; fi
  if [[ -n $OPT_CAP && $OPT_CAP != "$QUEENCELL_CAP_WANTED" && $OPT_CAP != "$QUEENCELL_CAP" ]]; then differs=--cap; fi
  if [[ -n $OPT_PG ]] && ! same_pg PG "$OPT_PG"; then differs=--pg; fi
  if [[ -n $OPT_STATE_PG ]] && ! same_pg STATEPG "$OPT_STATE_PG"; then differs=--state-pg; fi
  if [[ -n ${PGSS:-} && $PGSS != "$QUEENCELL_PGSS" ]]; then differs=PGSS; fi
  if [[ -n $differs ]]; then
    die "the cell in $QUEENCELL_HOME is up and can't change its $differs while it runs; take it down first (its data stays)" \
      "$(cell_command down)"
  fi
}

# same_pg KEY OPTION: whether the option means the server that this cell already uses.
same_pg() (
  mode=$(pg_get "$1" MODE) url=$(pg_get "$1" JDBC_URL)
  "parse_${1,,}" "$2"
  describe_pg "$1"
  [[ $(pg_get "$1" MODE) == "${mode:-embedded}" && $(pg_get "$1" JDBC_URL) == "$url" ]]
)

# note_changed_settings: files that the owner of the home wrote since the cell came up.
note_changed_settings() {
  local name
  for name in $(cell_units); do
    if [[ $QUEENCELL_HOME/conf/$name.local.env -nt $QUEENCELL_HOME/up ]]; then
      note "conf/$name.local.env was written since this cell came up; to have it in force: down, then up"
    fi
  done
}

start_what_is_down() {
  local name
  for name in $(cell_units); do
    if ! unit_stopped "$name"; then continue; fi
    refuse_during_point
    step "start queencell-$name, which was down" start_all "$name"
    changed=1
  done
}

change_caps() {
  local cpus mem
  cpus=$(plain_number "${OPT_CELL_CPUS:-$QUEENCELL_CELL_CPUS}") mem=$(plain_number "${OPT_CELL_MEM:-$QUEENCELL_CELL_MEM}")
  if [[ $cpus == "$QUEENCELL_CELL_CPUS" && $mem == "$QUEENCELL_CELL_MEM" ]]; then return 0; fi
  if [[ $QUEENCELL_CAP == none ]]; then die "this cell runs without a cap (${QUEENCELL_CAP_WHY}); --cell-cpus and --cell-mem change nothing here"; fi
  refuse_during_point
  QUEENCELL_CELL_CPUS=$cpus QUEENCELL_CELL_MEM=$mem
  step 'change the caps' apply_caps
  write_cell_env
  changed=1
  if [[ $cpus != "$QUEENCELL_PLANNED_CPUS" || $mem != "$QUEENCELL_PLANNED_MEM" ]]; then
    note "heaps, pools and PostgreSQL settings stay those of $(caps_text "$QUEENCELL_PLANNED_CPUS" "$QUEENCELL_PLANNED_MEM") until the next down and up"
  fi
}

change_enforcement() {
  if [[ -z $OPT_ENFORCE || $OPT_ENFORCE == "$QUEENCELL_ENFORCE" ]]; then return 0; fi
  refuse_during_point
  QUEENCELL_ENFORCE=$OPT_ENFORCE
  step "restart queencell-proxy with --enforce $OPT_ENFORCE" restart_unit proxy
  write_cell_env
  changed=1
}

restart_unit() {
  stop_unit "$1"
  start_all "$1"
}
