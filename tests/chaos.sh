#!/usr/bin/env bash
# Runs a verified load while it injects one fault after another, and ends with the loader's verdict.
# chaos.jar controls the run; this script starts and signals processes on its behalf.
# shellcheck disable=SC2153,SC2317 # parts set variables; traps and serve_requests call functions by name
# shellcheck source=/dev/null # checked on its own
source "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/../tools/lib/prelude.sh"
# shellcheck source=/dev/null # checked on its own
source "$QUEENCELL_ROOT/tests/lib/faults.sh"
# shellcheck source=/dev/null # checked on its own
source "$QUEENCELL_ROOT/tests/lib/pair.sh"

# Faults need a cell that keeps up with the load, not one at its lowest cost.
export QUEENCELL_WARM_UP_MS=${QUEENCELL_WARM_UP_MS:-15000}

SLOT_S_DEFAULT=30
HOLD_S_DEFAULT=5
LONG_S_DEFAULT=70
RECOVERY_S_DEFAULT=120
DISK_MIB=3072
# The relay, or the two servers of --standby.
RELAY_PORT_OFFSET=6
RUN_ID=chaos
# The loads run while the conductor locks this file in --out (ScriptStage.java).
LOAD_LOCK=load.lock
JAR_MODULES+=(chaos)

usage() {
  cat <<'MESSAGE'
Usage: tests/chaos.sh [--home DIR] [--out DIR] [OPTIONS]

Loads a cell, injects faults and verifies every message. The faults are kill -9 and pauses of every
process, crashes of PostgreSQL, a slow, stalled or reset connection between broker and PostgreSQL, a full
disk, and a transaction left open. After each fault the script waits until the cell is healthy and delivers
again, and prints the recovery time. Finally it prints verdicts for the loader, for consumers that don't
retry, and for a queue that is read only at the end.

  --cell-cpus N, --cell-mem G, --cap HOW, --port-base N
                   start a new cell for this run, as vm-cell.sh up does, and remove it afterwards;
                   without any of these options, the script uses the running cell in --home
  --destroy-data   use the running cell even if it has real tenants, which is refused by default
  --standby HOW    start a new cell on a primary and a standby, whose replication is sync or async;
                   the faults are then failovers, unless --faults names others
  --home DIR       the cell's data directory (default $QUEENCELL_HOME, else .cell; temporary for a new cell)
  --out DIR        the folder for the results (default chaos-UNIXTIME in the current folder)
  --modes LIST     the loader's modes that run concurrently: cloud (through the proxy), order and app
                   (directly to the broker)                                    (default cloud,order)
  --rate N         messages/s of cloud and app                                          (default 50)
  --faults LIST    inject only these faults; --list names all
  --minutes N      inject random faults for N minutes, instead of each once in a fixed order
  --seed N         seed of the random faults                        (default: random, and printed)
  --slot S         seconds of load per fault, in the fixed order                        (default 30)
  --hold S         how long a pause, cut, stall, delay or full disk lasts                (default 5)
  --long S         how long the faults long-*, forgotten-transaction and freeze-primary
                   last; standby-away lasts twice as long                               (default 70)
  --recovery S     maximum wait until the cell is healthy                              (default 120)
  --no-build       as for vm-cell.sh up
  --list           list the faults
  -h, --help       print this help

Faults
  kill-UNIT, pause-UNIT  kill -9 or SIGSTOP of that process
  kill-backend           kill -9 of the broker's session in PostgreSQL, which then restarts all sessions
  stop-pg                an immediate stop of PostgreSQL
  delay, stall, cut      the connection from broker to PostgreSQL is slow, silent or reset (new cell only)
  full-disk              a file fills the whole disk (new cell only; needs root and a loop device)
  long-*                 a pause, stall or cut that outlasts the request timeouts
  forgotten-transaction  an idle transaction in each database holds a snapshot and read locks, as a dump
                         does; messages must be delivered before it ends
With --standby, the script is the failover manager, and restores replication after each fault:
  switchover             the primary shuts down cleanly, and the standby is promoted
  kill-primary           kill -9 of the primary; the standby is promoted after --hold
  freeze-primary         the standby is promoted, and the frozen primary resumes after --long
  standby-away           the standby is stopped
  stale-standby          the standby is stopped for --hold, the primary killed, and the standby promoted;
                         with async this loses commits, and the exit code is 3

The folder --out gets events.csv, events.json, and the files that runpt.sh writes for the RUN-ID chaos.
Exit codes: 0 no message lost and the cell recovered from every fault; 1 set-up failed, the cell did not
recover, or the time ran out before every fault of the fixed order had run; 2 invalid options; 3 a verdict is FAIL;
130 interrupted.

Example: tests/chaos.sh --cell-cpus 1 --cell-mem 4
MESSAGE
}

parse_options() {
  local one name
  local -a modes
  take_options 'home= out= modes= rate= faults= minutes= seed= slot= hold= long= standby= recovery= cell-cpus= cell-mem= cap= port-base= destroy-data no-build list' 0 "$@"
  if [[ -n $OPT_LIST ]]; then
    printf '%s\n' "${FAULTS[@]}"
    exit 0
  fi
  : "${OPT_MODES:=cloud,order}" "${OPT_RATE:=50}" "${OPT_SLOT:=$SLOT_S_DEFAULT}" "${OPT_HOLD:=$HOLD_S_DEFAULT}" "${OPT_LONG:=$LONG_S_DEFAULT}" "${OPT_RECOVERY:=$RECOVERY_S_DEFAULT}"
  CELL_OPTIONS=()
  add_given CELL_OPTIONS cell-cpus cell-mem cap port-base
  OWN_CELL=${CELL_OPTIONS[*]}$OPT_STANDBY
  for name in rate minutes slot hold long recovery; do
    one=OPT_${name^^}
    if [[ -n ${!one} ]]; then check_whole "--$name" "${!one}" 1 99999; fi
  done
  if [[ -n $OPT_SEED ]]; then check_whole --seed "$OPT_SEED" 0 99999; fi
  if [[ -n $OPT_SEED && -z $OPT_MINUTES ]]; then wrong_use "--seed requires --minutes; the fixed order has nothing random"; fi
  if [[ -n $OPT_PORT_BASE && ! $OPT_PORT_BASE =~ ^[1-9][0-9]{3,4}$ ]]; then wrong_use "--port-base is '$OPT_PORT_BASE'; it takes a port"; fi
  IFS=, read -r -a modes <<<"$OPT_MODES"
  for one in "${modes[@]}"; do
    case $one in cloud | order | app) ;; *) wrong_use "--modes has '$one'; it takes cloud, order and app, separated by commas" ;; esac
  done
  case $OPT_STANDBY in
    '') WANTED=("${FAULTS[@]}") ;;
    sync | async) WANTED=("${FAILOVERS[@]}") ;;
    *) wrong_use "--standby is '$OPT_STANDBY'; it takes sync or async" ;;
  esac
  if [[ -n $OPT_FAULTS ]]; then IFS=, read -r -a WANTED <<<"$OPT_FAULTS"; fi
  for one in "${WANTED[@]}"; do
    if [[ " ${FAULTS[*]} " != *" $one "* ]]; then wrong_use "--faults has '$one'; it takes ${FAULTS[*]}, separated by commas"; fi
  done
}

prepare_out() {
  make_out "${OPT_OUT:-chaos-$EPOCHSECONDS}"
  if compgen -G "$OUT/${RUN_ID}[.-]*" >/dev/null || [[ -e $OUT/events.csv ]]; then wrong_use "there is a record of '$RUN_ID' in $OUT already; use another --out"; fi
  # A set-up that fails leaves a record without events.
  printf 'epochMs,fault,event,ms,note\n' >"$OUT/events.csv"
  printf '[]\n' >"$OUT/events.json"
}

# bring_up_own_cell: with a relay on the way to PostgreSQL or on two servers, and its home on a disk of its own.
bring_up_own_cell() {
  local home=$OPT_HOME
  unset QUEENCELL_PG QUEENCELL_STATE_PG
  if [[ -z $home ]]; then
    MADE_HOME=$(mktemp -d)
    chmod 0755 -- "$MADE_HOME"
    home=$MADE_HOME/cell
  fi
  resolve_home "$home"
  if [[ -e $QUEENCELL_HOME/cell.env ]]; then die "there is a cell in $QUEENCELL_HOME already; use another --home, or omit --cell-cpus, --cell-mem, --cap and --port-base to test that cell"; fi
  if ! is_unused "$QUEENCELL_HOME" || [[ -e $QUEENCELL_HOME.img ]]; then die "$QUEENCELL_HOME or $QUEENCELL_HOME.img is there already; a cell for this run takes a new --home"; fi
  if [[ -z $OPT_PORT_BASE ]]; then find_port_base; elif [[ -z $OPT_STANDBY ]]; then check_ports_before_build; fi
  mkdir -p -- "$QUEENCELL_HOME"
  MADE_CELL=1
  provide_toolchain
  find_jdk
  mount_disk
  mkdir -p -- "$QUEENCELL_HOME"/{log,conf}
  chmod 0755 -- "$QUEENCELL_HOME" "$QUEENCELL_HOME"/{log,conf}
  : >"$QUEENCELL_HOME/.lock"
  step 'build the jars' need_jars
  if [[ -n $OPT_STANDBY ]]; then
    find_account
    step "start a primary and its standby ($OPT_STANDBY)" pair_up "$((OPT_PORT_BASE + RELAY_PORT_OFFSET))" "$OPT_STANDBY"
    local -x QUEENCELL_PG=$PAIR_URL QUEENCELL_STATE_PG=$PAIR_URL
  else
    start_relay "$((OPT_PORT_BASE + RELAY_PORT_OFFSET))" "127.0.0.1:$OPT_PORT_BASE"
    printf 'PG_PORT=%d\n' "$((OPT_PORT_BASE + RELAY_PORT_OFFSET))" >"$QUEENCELL_HOME/conf/broker.local.env"
  fi
  say "bringing up a cell in $QUEENCELL_HOME"
  "$QUEENCELL_ROOT/vm-cell.sh" up --home "$QUEENCELL_HOME" --no-build "${CELL_OPTIONS[@]}" </dev/null >"$OUT/up.txt" 2>&1 ||
    die_with_log 'the cell does not come up' "$OUT/up.txt" cat
}

find_port_base() {
  # shellcheck disable=SC2046 # a list of numbers
  while [[ -z $OPT_PORT_BASE ]] || any port_taken $(seq "$OPT_PORT_BASE" $((OPT_PORT_BASE + RELAY_PORT_OFFSET + 1))); do
    OPT_PORT_BASE=$((20000 + RANDOM % 10000))
  done
  CELL_OPTIONS+=(--port-base "$OPT_PORT_BASE")
}

# mount_disk: a file system in a file, so that full is full. Without the right to mount one the fault
# is left out, with its reason.
mount_disk() {
  local image=$QUEENCELL_HOME.img
  if ((EUID != 0)) || [[ " ${WANTED[*]} " != *' full-disk '* ]]; then return 0; fi
  if truncate -s "${DISK_MIB}M" "$image" && mkfs.ext4 -q -m 0 "$image" >/dev/null 2>&1 && mount -o loop,nodev,nosuid "$image" "$QUEENCELL_HOME" 2>/dev/null; then
    DISK_MOUNTED=1
  else
    rm -f -- "$image"
  fi
}

# start_relay PORT HOST:PORT
start_relay() {
  local answer=''
  coproc CHAOS_RELAY { exec "$JAVA" "${CELL_JVM[@]}" -jar "$(jar_path chaos)" relay --listen "$1" --to "$2" 2>"$OUT/relay.log"; }
  RELAY_PID=$CHAOS_RELAY_PID RELAY_OUT=${CHAOS_RELAY[0]} RELAY_IN=${CHAOS_RELAY[1]}
  IFS= read -r -t 60 -u "$RELAY_OUT" answer || true
  if [[ $answer != 'ok pass' ]]; then die_with_log "the relay does not come up" "$OUT/relay.log" cat; fi
}

# serve_requests: starts the conductor, and calls on_WORD for each of its requests (ScriptStage.java).
serve_requests() {
  local -a options=(--home "$QUEENCELL_HOME" --out "$OUT" --began-ms "$BEGAN_MS" --patience "$PATIENCE")
  options+=(--faults "$(IFS=, && printf '%s' "${WANTED[*]}")")
  add_given options modes rate minutes seed slot hold long recovery
  start_conductor chaos conduct "${options[@]}"
  while next_request; do
    # Java may say something on its own.
    if declare -F "on_${REQUEST%% *}" >/dev/null; then "on_${REQUEST%% *}" "${REQUEST#* }"; else say "$REQUEST"; fi
  done
  KEEP_LOGS=1
  die 'chaos.jar ended before the run did'
}

on_say() { say "$1"; }
on_missing() { reply "$(fault_missing "$1")"; }
on_die() { die "$1"; }
on_die_of() { die_with_log "${1#* }" "$OUT/${1%% *}-run.txt" cat; }

on_begin() {
  FAULT=$1
  fault_begin "$1"
  reply "${FAULT_HELD:+held} $FAULT_NOTE"
}

on_end() {
  fault_end "$1"
  reply
}

# on_restart FAULT: the supervisor of an older release does not restart a server that was told to stop.
on_restart() {
  if [[ -n $FAULT_PID ]]; then wait_until $((OPT_RECOVERY * 1000)) is_gone "$FAULT_PID" || true; fi
  if [[ $1 == stop-pg ]] && unit_stopped pg; then
    "$QUEENCELL_ROOT/vm-cell.sh" up --home "$QUEENCELL_HOME" --no-build --force </dev/null >>"$OUT/up.txt" 2>&1 || true
    reply started
  else
    reply
  fi
}

on_provision() {
  "$QUEENCELL_ROOT/loader.sh" --home "$QUEENCELL_HOME" -mode provision -tenants "$1" </dev/null >"$OUT/tenants.txt" 2>&1 ||
    die_with_log 'no tenants' "$OUT/tenants.txt" cat
  reply
}

# on_load 'RUN-ID LOADER-OPTION…': the first load runs under runpt.sh, which samples the cell; the others beside it.
on_load() {
  local id=${1%% *}
  local -a load
  read -r -a load <<<"${1#* }"
  load+=(-while-locked "$OUT/$LOAD_LOCK")
  set -m
  if [[ $id == "$RUN_ID" ]]; then
    "$QUEENCELL_ROOT/runpt.sh" --home "$QUEENCELL_HOME" --force "$OUT" "$id" -- "${load[@]}" </dev/null >"$OUT/$id-run.txt" 2>&1 &
  else
    "$QUEENCELL_ROOT/loader.sh" --home "$QUEENCELL_HOME" "${load[@]}" -out "$OUT" -run-id "$id" </dev/null >"$OUT/$id-run.txt" 2>&1 &
  fi
  set +m
  LOAD_PIDS[$id]=$!
  reply "$!"
}

on_await() {
  local status=0
  wait "${LOAD_PIDS[$1]}" || status=$?
  reply "$status"
}

on_exit() {
  if (($1 != 0)); then KEEP_LOGS=1; fi
  exit "$1"
}

clean_up() {
  local pid
  trap - EXIT
  # Before the conductor's end releases the lock, so that the loads' records say that they are partial.
  for pid in "${LOAD_PIDS[@]}"; do
    if is_alive "$pid"; then send_signal TERM "-$pid"; fi
  done
  stop_conductor
  if [[ -n ${FAULT_HELD:-} ]] && ! is_failover "$FAULT"; then fault_end "$FAULT" || true; fi
  for pid in "${LOAD_PIDS[@]}"; do wait "$pid" 2>/dev/null || true; done
  rm -f -- "$OUT/$LOAD_LOCK"
  if [[ -n $MADE_CELL ]]; then remove_own_cell; fi
  pair_down
  send_signal TERM "$RELAY_PID"
}

remove_own_cell() {
  if [[ -e $QUEENCELL_HOME/cell.env ]]; then
    if [[ -n $KEEP_LOGS ]]; then cp -r -- "$QUEENCELL_HOME/log" "$OUT/log" || true; fi
    "$QUEENCELL_ROOT/vm-cell.sh" down --purge --home "$QUEENCELL_HOME" --force </dev/null >>"$OUT/up.txt" 2>&1 ||
      note "the cell in $QUEENCELL_HOME does not go down; see $OUT/up.txt"
  fi
  if [[ -n $DISK_MOUNTED ]]; then umount -- "$QUEENCELL_HOME" || note "$QUEENCELL_HOME stays mounted"; fi
  rm -rf -- "${QUEENCELL_HOME:?}"/{log,conf,.lock}
  rm -f -- "$QUEENCELL_HOME.img"
  rmdir -- "$QUEENCELL_HOME" ${MADE_HOME:+"$MADE_HOME"} 2>/dev/null || true
}

RELAY_PID='' DISK_MOUNTED='' MADE_CELL='' MADE_HOME='' FAULT='' KEEP_LOGS=''
declare -A LOAD_PIDS=()
parse_options "$@"
if [[ -z $OWN_CELL ]]; then
  need_running_cell "$OPT_HOME"
  find_jdk
  why=$(QUEENCELL_PG='' why_live "$QUEENCELL_HOME")
  if [[ -n $why ]]; then
    die "$why; --destroy-data injects the faults anyway" "$(quoted "$0" --cell-cpus "$QUEENCELL_CELL_CPUS" --cell-mem "$QUEENCELL_CELL_MEM") uses a scratch cell"
  fi
fi
prepare_out
trap clean_up EXIT
trap 'exit 130' INT TERM HUP
BEGAN_MS=$(now_ms)
if [[ -n $OWN_CELL ]]; then bring_up_own_cell; fi
need_running_cell "$QUEENCELL_HOME"
adopt_cell
need_built measure
need_built chaos
await_warm_cell
serve_requests
