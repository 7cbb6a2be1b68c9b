#!/usr/bin/env bash
# Loads a cell on three PostgreSQL servers under Patroni, during a planned switchover and a failover.
# shellcheck disable=SC2317 # traps and wait_until call functions by name
# shellcheck source=/dev/null # checked on its own
source "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/../tools/lib/prelude.sh"

# A failover needs a cell that keeps up with the load, not one at its lowest cost.
export QUEENCELL_WARM_UP_MS=${QUEENCELL_WARM_UP_MS:-15000}

DEADLINE_MS=$((120000 * PATIENCE))
SETTLE_S=20

usage() {
  cat <<'END'
Usage: tests/patroni.sh [--rate N] [--seconds S] [--port-base N] [--out DIR]

Starts etcd, three PostgreSQL servers under Patroni with synchronous_mode_strict, and a cell that stores its
messages and tenants there, over verified TLS. While a load runs through the proxy, Patroni performs a planned
switchover. Then the script kills the leader and its Patroni, and the other servers elect a new leader.

The script needs the built jars, and these programs on the PATH: patroni and patronictl with the etcd3 driver,
etcd, openssl, and PostgreSQL 16 or newer with psql and pg_basebackup. If root runs the script, the services'
user must be able to run those programs.

  --rate N       messages/s                 (default 500)
  --seconds S    the length of the load     (default 180)
  --port-base N  use the 14 ports from N    (default 27000)
  --out DIR      for results and logs       (default patroni-UNIXTIME in the current folder)

Exit codes: 0 every verdict is PASS; 1 set-up or a failover failed; 2 invalid options; 3 a verdict is FAIL.

Example: tests/patroni.sh --rate 500
END
}

# serve NAME COMMAND…: a server in the background.
serve() {
  (as_account env -C / HOME="$WORK" "${@:2}" || true) </dev/null >>"$OUT/$1.log" 2>&1 &
  SERVERS[$1]=$!
  disown
}

start_member() {
  write_secret "$WORK/m$1.yml" <<END
scope: queencell
name: m$1
etcd3: {host: "$ETCD"}
restapi:
  listen: 127.0.0.1:$((REST_PORT + $1))
  connect_address: 127.0.0.1:$((REST_PORT + $1))
  authentication: {username: patroni, password: "$PASSWORD"}
watchdog: {mode: "off"}
bootstrap:
  dcs: {synchronous_mode: true, synchronous_mode_strict: true}
  initdb: [{encoding: UTF8}, data-checksums]
postgresql:
  listen: 127.0.0.1:$((PG_PORT + $1))
  connect_address: 127.0.0.1:$((PG_PORT + $1))
  data_dir: $WORK/m$1
  pgpass: $WORK/m$1.pgpass
  basebackup: {checkpoint: fast}
  authentication:
    superuser: {username: postgres, password: "$PASSWORD"}
    replication: {username: replicator, password: "$PASSWORD"}
  pg_hba: [hostssl all all 127.0.0.1/32 scram-sha-256, hostssl replication all 127.0.0.1/32 scram-sha-256]
  parameters: {unix_socket_directories: $WORK, ssl: "on", ssl_cert_file: $WORK/server.crt, ssl_key_file: $WORK/server.key}
END
  serve "m$1" patroni "$WORK/m$1.yml"
}

# find_member primary|sync|async: sets MEMBER to the one that has this role.
find_member() {
  for MEMBER in 0 1 2; do
    if http_ok $((REST_PORT + MEMBER)) "/$1"; then return 0; fi
  done
  sleep 1
  return 1
}

await() { wait_until "$DEADLINE_MS" "$@" || die "waited in vain for $*; the logs are in $OUT"; }

start_cluster() {
  local member peer=http://127.0.0.1:$((OPT_PORT_BASE + 7))
  openssl req -x509 -newkey rsa:2048 -nodes -days 1 -subj /CN=127.0.0.1 -addext subjectAltName=IP:127.0.0.1 \
    -out "$WORK/server.crt" -keyout "$WORK/server.key" 2>"$OUT/openssl.log"
  own "$WORK" "$WORK/server.key"
  serve etcd etcd --data-dir "$WORK/etcd" --listen-client-urls "http://$ETCD" --advertise-client-urls "http://$ETCD" \
    --listen-peer-urls "$peer" --initial-advertise-peer-urls "$peer" --initial-cluster "default=$peer"
  for member in 0 1 2; do start_member "$member"; done
  await find_member sync
  await find_member async
  PGPASSWORD=$PASSWORD psql -qX -v ON_ERROR_STOP=1 "postgres://postgres@$HOSTS/postgres?target_session_attrs=read-write" <<END
CREATE ROLE queen LOGIN PASSWORD '$PASSWORD';
CREATE DATABASE queen OWNER queen;
END
  STEP_NOTE="$(patroni --version), $(postgres --version)"
}

start_cell() {
  local url="postgres://queen:$PASSWORD@$HOSTS/queen?sslmode=verify-full&sslrootcert=$WORK/server.crt"
  {
    QUEENCELL_PG=$url QUEENCELL_STATE_PG=$url "$QUEENCELL_ROOT/vm-cell.sh" up --home "$CELL" --port-base "$OPT_PORT_BASE" --cap none --no-build --warm &&
      "$QUEENCELL_ROOT/loader.sh" --home "$CELL" -mode provision -tenants 3
  } >"$OUT/up.txt" 2>&1 || die "the cell does not come up" "$(quoted cat "$OUT/up.txt")"
  need_running_cell "$CELL"
  find_jdk
}

# followed SWITCHES: whether broker and tenant state write again, after so many promotions.
followed() {
  sleep 0.5
  http_ok "$QUEENCELL_PORT_BROKER" /health && json_lists /primary/switches "$1" &&
    http_ok "$QUEENCELL_PORT_STATE" /healthz && json_lists /primary/switches "$1"
}

switch_in_order() {
  await find_member sync
  patronictl -c "$WORK/m0.yml" switchover --candidate "m$MEMBER" --force >"$OUT/switchover.txt" 2>&1
  await followed 1
}

# signal_server SIGNAL NAME: also the PostgreSQL of a member, which is no child of its Patroni.
signal_server() {
  signal_tree KILL "${SERVERS[$2]}"
  if [[ -e $WORK/$2/postmaster.pid ]]; then signal_tree "$1" "$(head -n 1 -- "$WORK/$2/postmaster.pid")"; fi
  unset "SERVERS[$2]"
}

kill_leader() {
  await find_member primary
  signal_server KILL "m$MEMBER"
  await followed 2
}

clean_up() {
  local name
  trap - EXIT
  send_signal TERM "$WITNESS_PID"
  if [[ -n $LOAD_PID ]]; then signal_tree KILL "$LOAD_PID"; fi
  cp -r -- "$CELL/log" "$OUT" 2>/dev/null || true
  "$QUEENCELL_ROOT/vm-cell.sh" down --purge --force --home "$CELL" >>"$OUT/up.txt" 2>&1 || true
  for name in "${!SERVERS[@]}"; do signal_server QUIT "$name"; done
  rm -rf -- "$WORK"
}

take_options 'rate= seconds= port-base= out=' 0 "$@"
check_whole --rate "${OPT_RATE:=500}" 1 99999
check_whole --seconds "${OPT_SECONDS:=180}" 1 99999
check_whole --port-base "${OPT_PORT_BASE:=27000}" 1024 65000
need_programs patroni patronictl etcd openssl postgres psql pg_basebackup
for ((port = OPT_PORT_BASE; port < OPT_PORT_BASE + 14; port++)); do
  if port_taken "$port"; then die "port $port is taken; choose another --port-base"; fi
done
make_out "${OPT_OUT:-patroni-$EPOCHSECONDS}"
find_account
ETCD=127.0.0.1:$((OPT_PORT_BASE + 6)) PG_PORT=$((OPT_PORT_BASE + 8)) REST_PORT=$((OPT_PORT_BASE + 11))
HOSTS=127.0.0.1:$PG_PORT,127.0.0.1:$((PG_PORT + 1)),127.0.0.1:$((PG_PORT + 2))
WORK=$(mktemp -d) PASSWORD=$(random_secret) LOAD_PID='' WITNESS_PID='' STATUS=0
CELL=$WORK/cell
declare -A SERVERS=()
trap clean_up EXIT
trap 'exit 130' INT TERM HUP

step 'start etcd and three members' start_cluster
step 'bring up the cell' start_cell
LOAD_END=$((SECONDS + OPT_SECONDS))
"$QUEENCELL_ROOT/loader.sh" --home "$CELL" -mode cloud -tenants 3 -rate "$OPT_RATE" -duration "$OPT_SECONDS" -drain 120 \
  -lease-time 10 -report 1 -out "$OUT" -run-id patroni </dev/null >"$OUT/load.txt" 2>&1 &
LOAD_PID=$!
"$QUEENCELL_JDK/bin/java" "${CELL_JVM[@]}" -jar "$(jar_path chaos)" witness --home "$CELL" --out "$OUT" --until-pid "$LOAD_PID" \
  --recovery-ms "$DEADLINE_MS" >"$OUT/witnesses.txt" &
WITNESS_PID=$!
await grep -q 'delivered [1-9]' "$OUT/load.txt"
sleep "$SETTLE_S"
step 'switch in order, until the cell writes again' switch_in_order
await find_member async
sleep "$SETTLE_S"
step 'kill the leader, until the cell writes again' kill_leader
if ((SECONDS > LOAD_END)); then die 'the load ended before the failovers did; give more --seconds'; fi
wait "$LOAD_PID" || STATUS=$?
LOAD_PID=''
grep -E '^(tenant [0-9]+ |errors|offered|VERDICT)' "$OUT/load.txt" || true
wait "$WITNESS_PID" || STATUS=$?
WITNESS_PID=''
cat -- "$OUT/witnesses.txt"
exit "$STATUS"
