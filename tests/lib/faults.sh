# shellcheck shell=bash
# The faults that chaos.sh brings on, each with its end, and what a cell must have for it. They need
# the settings of a running cell.

# The faults of a primary with a standby; see pair.sh.
FAILOVERS=(switchover kill-primary freeze-primary standby-away stale-standby)

# Every fault, in the order of the fixed schedule.
FAULTS=(
  kill-proxy kill-broker kill-state kill-statepg kill-pg
  pause-proxy pause-broker pause-state pause-statepg pause-pg
  kill-backend stop-pg delay stall cut full-disk
  long-pause-broker long-pause-statepg long-pause-pg long-stall long-cut forgotten-transaction
  "${FAILOVERS[@]}"
)

is_failover() { [[ " ${FAILOVERS[*]} " == *" $1 "* ]]; }

# A delay between broker and database that a cell still bears.
FAULT_DELAY_MS=50
FAULT_RELAY_ANSWER_S=30
FAULT_GONE_MS=10000
FAULT_SESSION_MS=$((20000 * PATIENCE))

# A file that takes the rest of the disk.
fault_ballast() { printf '%s/chaos.ballast' "$QUEENCELL_HOME"; }

# fault_missing FAULT: why it can't be brought on here; nothing when it can.
fault_missing() {
  if is_failover "$1" && [[ -z $PAIR ]]; then printf 'there is no standby; --standby brings up a cell on two servers'; fi
  case ${1#long-} in
    *-statepg)
      if [[ ${QUEENCELL_STATEPG_MODE:-} == external ]]; then printf 'this cell does not run that PostgreSQL itself'; fi
      ;;
    *-pg | kill-backend)
      if [[ $QUEENCELL_PG_MODE == external ]]; then printf 'this cell does not run its PostgreSQL itself'; fi
      ;;
    delay | stall | cut)
      if [[ -z ${RELAY_PID:-} ]]; then printf 'there is no relay between broker and PostgreSQL; chaos.sh puts one into a cell that it brings up itself without --standby'; fi
      ;;
    full-disk)
      if [[ -z ${DISK_MOUNTED:-} ]]; then printf 'the home has no disk of its own; chaos.sh mounts one, as root, for a cell that it brings up itself'; fi
      ;;
  esac
}

# unit_pid UNIT: its main process; nothing while it has none.
unit_pid() { "${BACKEND}_pid" "$1"; }

# signal_tree SIGNAL PID: PostgreSQL is many processes, and a pause must hold all of them.
signal_tree() {
  local -a pids
  mapfile -t pids < <(process_tree "$2")
  send_signal "$1" "${pids[@]}"
}

# relay LINE: tells the relay what the way to PostgreSQL is like from now on.
relay() {
  local answer=''
  # shellcheck disable=SC2153 # chaos.sh sets it
  printf '%s\n' "$1" >&"$RELAY_IN" || die 'the relay between broker and PostgreSQL is gone'
  IFS= read -r -t "$FAULT_RELAY_ANSWER_S" -u "$RELAY_OUT" answer || true
  if [[ $answer != "ok $1" ]]; then die "the relay rejected '$1': ${answer:-no response}"; fi
}

# hold_relay LINE NOTE
hold_relay() {
  relay "$1"
  FAULT_HELD=1 FAULT_NOTE=$2
}

# fault_begin FAULT: brings it on; sets FAULT_NOTE, and FAULT_PID where a process is to be
# replaced, and FAULT_HELD for what lasts until fault_end.
fault_begin() {
  local pid signal
  FAULT_NOTE='' FAULT_PID='' FAULT_HELD=''
  if is_failover "$1"; then
    failover_begin "$1"
    return
  fi
  set -- "${1#long-}"
  case $1 in
    kill-backend) kill_a_backend ;;
    kill-* | stop-pg | pause-*)
      pid=$(unit_pid "${1#*-}")
      if [[ -z $pid ]]; then
        FAULT_NOTE='it does not run'
      elif [[ $1 == pause-* ]]; then
        signal_tree STOP "$pid"
        FAULT_HELD=$pid FAULT_NOTE="process $pid and its children are stopped (SIGSTOP)"
      else
        FAULT_PID=$pid FAULT_NOTE="kill -9 of process $pid" signal=KILL
        if [[ $1 == stop-pg ]]; then FAULT_NOTE="immediate stop of process $pid" signal=QUIT; fi
        send_signal "$signal" "$pid"
      fi
      ;;
    delay) hold_relay "delay $FAULT_DELAY_MS" "$FAULT_DELAY_MS ms between broker and PostgreSQL, each way" ;;
    stall) hold_relay stall 'every packet between broker and PostgreSQL is lost' ;;
    cut) hold_relay cut 'connections between broker and PostgreSQL are reset' ;;
    full-disk) fill_disk ;;
    forgotten-transaction) forget_transactions ;;
  esac
}

# fault_end FAULT: takes back what lasts.
fault_end() {
  if is_failover "$1"; then failover_end "$1"; fi
  case ${1#long-} in
    pause-*) signal_tree CONT "$FAULT_HELD" ;;
    delay | stall | cut) relay pass ;;
    full-disk) rm -f -- "$(fault_ballast)" ;;
    forgotten-transaction) end_transactions ;;
  esac
  FAULT_HELD=''
}

# One of the broker's sessions dies as if by a fault of the server; the postmaster then restarts all.
kill_a_backend() {
  local postmaster pid
  postmaster=$(unit_pid pg)
  if [[ -n $postmaster ]]; then
    for pid in $(process_tree "$postmaster"); do
      if { tr '\0' ' ' <"/proc/$pid/cmdline"; } 2>/dev/null | grep -q "^postgres: $QUEENCELL_PG_USER $QUEENCELL_PG_DB "; then
        kill -s KILL "$pid" 2>/dev/null || continue
        FAULT_NOTE="kill -9 of the broker's session in process $pid"
        return 0
      fi
    done
  fi
  FAULT_NOTE='the broker has no session'
}

# forgotten_sql SCHEMA: takes what a dump holds, a snapshot and a reader's lock on every table, and a transaction id too.
forgotten_sql() {
  cat <<SQL
BEGIN ISOLATION LEVEL REPEATABLE READ;
DO \$\$ DECLARE one name; BEGIN
  FOR one IN SELECT tablename FROM pg_tables WHERE schemaname = '$1' LOOP
    BEGIN EXECUTE format('LOCK TABLE $1.%I IN ACCESS SHARE MODE', one); EXCEPTION WHEN undefined_table THEN NULL; END;
  END LOOP;
END \$\$;
SELECT pg_current_xact_id() AS forgotten;
SQL
}

# forget_transactions: one in each database. A session stays idle in its transaction until its input is closed.
forget_transactions() {
  local one key input log
  FAULT_HELD=1 FAULT_INPUTS=() FAULT_NOTE='an idle transaction holds a snapshot and read locks in each database'
  for one in PG:queen STATEPG:queen_proxy; do
    key=${one%:*}
    log=$OUT/forgotten-${key,,}.txt
    : >"$log"
    exec {input}> >(cell_jar sql --jdbc-url "$(pg_get "$key" JDBC_URL)" --user "$(pg_get "$key" USER)" \
      --password-file "$(pg_get "$key" PASSWORD_FILE)" >"$log" 2>&1)
    FAULT_INPUTS+=("$input")
    forgotten_sql "${one#*:}" >&"$input"
    wait_until "$FAULT_SESSION_MS" grep -q '^(1 row)' "$log" || die_with_log "no transaction begins in ${key,,}" "$log" cat
  done
}

end_transactions() {
  local input
  for input in "${FAULT_INPUTS[@]}"; do exec {input}>&-; done
}

# Blocks are reserved, not written: at once, and nothing outside is used for it.
fill_disk() {
  local ballast free
  ballast=$(fault_ballast)
  : >"$ballast"
  # A last few blocks go to the ballast's own map.
  while free=$(df -Pk -- "$QUEENCELL_HOME" | awk 'NR == 2 {print $4}') && ((free > 0)); do
    if ! fallocate -o "$(stat -c %s -- "$ballast")" -l "$((free * 1024))" -- "$ballast" 2>/dev/null; then break; fi
  done
  FAULT_HELD=1 FAULT_NOTE="$(free_space_mb "$QUEENCELL_HOME") MiB are free on the disk of the cell's home"
}
