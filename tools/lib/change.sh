# `vm-cell.sh up` on a running cell: applies only the changes, and prints them.
#
# Whenever a process must restart, the proxy stops first and starts last, and its port stays open. So no request reaches a
# stopped service: clients wait in the kernel's accept queue. Two proxies never run at once, because only one process may
# own the usage spool and the saved directory.

declare -gA DATABASE_USER=([pg]=broker [statepg]=state)
RESTARTED_UNITS=()

# begin_change: before anything stops, so that a refusal leaves the cell running with its key.
begin_change() {
  refuse_what_needs_a_restart
  if [[ -n $(newer_jars) && $(cell_jar --version 2>/dev/null) == *' 0.'* ]]; then
    die "the cell in $QUEENCELL_HOME runs a release before 1.0, which must stop before its upgrade; take it down first (its data stays)" \
      "$(cell_command down)"
  fi
  set_public_url
  if was_applied queue-key; then check_queue_key; fi
}

# change_running_cell: sets the caller's restart_reason if the rest needs a restart of the whole cell.
change_running_cell() {
  local changed=''
  begin_change
  # A tenant state that is away must not keep a process from being started again.
  (take_shared_token) 2>/dev/null || true
  if [[ -n $(changed_secrets) ]]; then
    restart_reason="the secrets $(changed_secrets)have changed, so the cell restarts"
  elif changes_archiving; then
    restart_reason='the archiving changes, so the cell restarts'
  fi
  if [[ -n $restart_reason ]]; then return 0; fi
  take_archive
  if [[ ${OPT_ARCHIVE:-} == off ]]; then write_cell_env; fi
  start_what_is_down
  if needs_smaller_plan; then
    # First, because a wrong setting is undone there and leaves the cell running.
    change_settings
    restart_reason="heaps and buffers are too large for $OPT_CELL_MEM GiB, so the cell restarts with smaller ones"
    return
  fi
  change_caps
  change_settings
  if [[ -n ${OPT_CAPACITY:-} ]]; then
    step 'set the capacity' set_capacity
  elif [[ -z $changed ]]; then
    say "the cell in $QUEENCELL_HOME is up already; nothing differs"
  fi
}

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
  mode=$(pg_get "$1" MODE) url=$(pg_get "$1" JDBC_URL) password=$1_EXTERNAL_PASSWORD
  "parse_${1,,}" "$2"
  describe_pg "$1"
  if [[ -v $password && ${!password} != "$(secret_text "$(pg_get "$1" PASSWORD_FILE)" 2>/dev/null)" ]]; then
    note "the URL has another password than the running cell, which keeps using the old one; to change it, run down first"
  fi
  [[ $(pg_get "$1" MODE) == "${mode:-embedded}" && $(pg_get "$1" JDBC_URL) == "$url" ]]
)

has_new_settings() { [[ ! -e $(applied_settings "$1") || $(own_settings_text "$1" | cksum) != "$(cksum <"$(applied_settings "$1")")" ]]; }

start_what_is_down() {
  local name
  for name in $(cell_units); do
    if ! unit_stopped "$name" && ! unit_paused "$name"; then continue; fi
    refuse_during_point
    step "start queencell-$name, which was down" start_all "$name"
    changed=1
  done
}

# needs_smaller_plan: whether --cell-mem lowers the cap below the memory that heaps and buffers were sized for.
# The kernel would then kill a process, at once or when the heaps have grown.
needs_smaller_plan() {
  [[ $QUEENCELL_CAP != none && -n $OPT_CELL_MEM ]] && all exceeds_asked_memory "$QUEENCELL_CELL_MEM" "$QUEENCELL_PLANNED_MEM"
}

# exceeds_asked_memory GIB: 0 is no cap.
exceeds_asked_memory() {
  local asked gib=$1
  asked=$(thousandths "$OPT_CELL_MEM")
  if [[ $gib == 0 ]]; then gib=$(machine_mem_gib); fi
  ((asked > 0 && $(thousandths "$gib") > asked))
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

# change_settings: restarts the units with new settings, and those that need them.
change_settings() {
  local name why='' wanted=' ' names had_jwts=''
  if checks_jwts "$(applied_settings broker)"; then had_jwts=1; fi
  for name in $(cell_units); do
    if has_new_settings "$name"; then why+="${why:+, }conf/$name.local.env" wanted+="$name ${DATABASE_USER[$name]:-} "; fi
  done
  if is_change "$OPT_ENFORCE" "$QUEENCELL_ENFORCE"; then why+="${why:+, }--enforce $OPT_ENFORCE" QUEENCELL_ENFORCE=$OPT_ENFORCE; fi
  if is_change "${OPT_TARGETS:-}" "${QUEENCELL_TARGETS:-off}"; then why+="${why:+, }--targets $OPT_TARGETS" QUEENCELL_TARGETS=$OPT_TARGETS; fi
  if is_change "$OPT_BROKER_AUTH" "${QUEENCELL_BROKER_AUTH:-}"; then
    why+="${why:+, }--broker-auth $OPT_BROKER_AUTH" wanted+='broker ' QUEENCELL_BROKER_AUTH=$OPT_BROKER_AUTH
  fi
  if [[ -z $why ]]; then return 0; fi
  refuse_during_point
  for name in $(cell_units); do
    if [[ $name == proxy || $wanted == *" $name "* ]]; then RESTARTED_UNITS+=("$name"); fi
  done
  printf -v names ', queencell-%s' "${RESTARTED_UNITS[@]}"
  step "restart ${names#, } with $why" restart_units
  write_cell_env
  keep_started_units
  RESTARTED_UNITS=() changed=1
  if [[ -n $had_jwts ]] && ! checks_jwts; then step "register the broker's token" register_cell; fi
}

# announce_restart WHY: takes the settings too. A restart is as `down` and `up`, but for the tenants' port, so new caps
# apply while the cell is stopped.
announce_restart() {
  refuse_during_point
  say "$1"
  PGSS=$QUEENCELL_PGSS take_settings
}

# stop_all_units STEP-TITLE
stop_all_units() {
  mapfile -t RESTARTED_UNITS < <(cell_units)
  step "$1" stop_restarted_units
}

# stop_restarted_units: sets PORT_HELD when the tenants' port stays open.
stop_restarted_units() {
  local i address
  address=$(held_address) PORT_HELD=''
  if [[ -n $address && $address == "$(AS_BEFORE=1 held_address)" ]] && pause_unit proxy; then
    PORT_HELD=1 STEP_NOTE="the tenants' port stays open"
  else
    STEP_NOTE="the tenants' port could not stay open"
    stop_unit proxy
  fi
  for ((i = ${#RESTARTED_UNITS[@]} - 2; i >= 0; i--)); do stop_unit "${RESTARTED_UNITS[i]}"; done
}

restart_units() {
  local name
  stop_restarted_units
  for name in "${RESTARTED_UNITS[@]}"; do start_all "$name"; done
}

# undo_restart: a mistake in a setting leaves the cell running as before.
undo_restart() {
  keep_started_units
  if (load_cell_env && AS_BEFORE=1 restart_units); then
    note 'the cell runs with its former settings'
  elif unit_paused proxy; then
    # Nobody would answer those who wait.
    stop_unit proxy
  fi
}
