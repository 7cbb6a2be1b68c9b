# shellcheck shell=bash
# Two PostgreSQL servers of the kit, a primary and its standby, for runs with a failover. These functions
# do a failover manager's part.
#
# The servers are 0 and 1, in PAIR/0 and PAIR/1; PAIR_PRIMARY and PAIR_STANDBY say which is which now.

PAIR_DEADLINE_S=$((60 * PATIENCE))
PAIR=''

# pair_up FIRST-OF-TWO-PORTS sync|async: sets PAIR_URL, the database of a role without superuser rights.
pair_up() {
  local password
  PAIR_PORT=$1 PAIR_PRIMARY=0 PAIR_STANDBY=1
  PAIR_BIN=$(cell_jar pg install)
  PAIR=$(mktemp -d)
  own "$PAIR"
  password=$(random_secret)
  write_secret "$PAIR/password" <<<"$password"
  write_secret "$PAIR/pgpass" <<<"*:*:*:postgres:$password"
  pair_run initdb -D "$PAIR/0" -U postgres --pwfile "$PAIR/password" -A scram-sha-256 -E UTF8 --locale C
  pair_run postgres --single -D "$PAIR/0" -c exit_on_error=on postgres <<END
CREATE ROLE $PG_ROLE LOGIN PASSWORD '$password'
CREATE DATABASE $PG_DATABASE OWNER $PG_ROLE
END
  printf '%s\n' "listen_addresses = '127.0.0.1'" "unix_socket_directories = ''" 'wal_keep_size = 1GB' >>"$PAIR/0/postgresql.conf"
  pair_replication "$2"
  pair_start 0
  pair_new_standby
  PAIR_URL=postgres://$PG_ROLE:$password@127.0.0.1:$1,127.0.0.1:$(($1 + 1))/$PG_DATABASE
}

# pair_run PROGRAM ARGUMENT…: one of PostgreSQL's programs.
pair_run() {
  (cd / && as_account "$PAIR_BIN/$1" "${@:2}") >>"$PAIR/programs.log" 2>&1 || die "$1 failed: $(tail -q -n 3 -- "$PAIR"/*.log)"
}

# pair_ctl SERVER ARGUMENT…
pair_ctl() { pair_run pg_ctl -D "$PAIR/$1" -t "$PAIR_DEADLINE_S" "${@:2}"; }

pair_pid() { head -n 1 -- "$PAIR/$1/postmaster.pid"; }

# pair_replication sync|async: holds from the primary's next start or reload, and after every failover.
pair_replication() {
  local names=''
  if [[ $1 == sync ]]; then names='*'; fi
  printf "synchronous_standby_names = '%s'\n" "$names" >>"$PAIR/$PAIR_PRIMARY/postgresql.conf"
}

pair_start() {
  printf '%s\n' "port = $((PAIR_PORT + $1))" \
    "primary_conninfo = 'host=127.0.0.1 port=$((PAIR_PORT + 1 - $1)) user=postgres passfile=''$PAIR/pgpass'''" >>"$PAIR/$1/postgresql.conf"
  rm -f -- "$PAIR/$1.log"
  pair_ctl "$1" -l "$PAIR/$1.log" start
}

# pair_freeze SERVER: the postmaster first, which could start another child.
pair_freeze() {
  send_signal STOP "$(pair_pid "$1")"
  signal_tree STOP "$(pair_pid "$1")"
}

pair_wake() { signal_tree CONT "$(pair_pid "$1")"; }

# pair_kill SERVER: all its processes at once, as when its machine is lost.
pair_kill() {
  local pid
  pid=$(pair_pid "$1")
  pair_freeze "$1"
  signal_tree KILL "$pid"
  wait_until "$FAULT_GONE_MS" is_gone "$pid" || true
  rm -f -- "$PAIR/$1/postmaster.pid"
}

pair_promote() {
  pair_ctl "$PAIR_STANDBY" promote
  PAIR_PRIMARY=$PAIR_STANDBY PAIR_STANDBY=$((1 - PAIR_STANDBY))
}

# pair_follow: starts the standby on the data that it has, and waits until it streams.
pair_follow() {
  as_account touch -- "$PAIR/$PAIR_STANDBY/standby.signal"
  pair_start "$PAIR_STANDBY"
  wait_until $((PAIR_DEADLINE_S * 1000)) grep -q 'started streaming WAL' "$PAIR/$PAIR_STANDBY.log" ||
    die "the standby is not replicating: $(tail -n 3 -- "$PAIR/$PAIR_STANDBY.log")"
}

# pair_new_standby: the kit has no pg_basebackup. The files of a frozen server are as good as after a crash.
pair_new_standby() {
  rm -rf -- "${PAIR:?}/$PAIR_STANDBY"
  pair_freeze "$PAIR_PRIMARY"
  as_account cp -a -- "$PAIR/$PAIR_PRIMARY" "$PAIR/copy"
  pair_wake "$PAIR_PRIMARY"
  rm -- "$PAIR/copy/postmaster.pid"
  mv -- "$PAIR/copy" "$PAIR/$PAIR_STANDBY"
  pair_follow
}

pair_down() {
  local server
  if [[ -z $PAIR ]]; then return 0; fi
  for server in 0 1; do
    if [[ -e $PAIR/$server/postmaster.pid ]]; then (pair_wake "$server" && pair_ctl "$server" -m immediate stop) || true; fi
  done
  rm -rf -- "$PAIR"
}

# failover_begin FAULT, failover_end FAULT: as fault_begin and fault_end. Each end leaves a primary with a standby.
failover_begin() {
  FAULT_HELD=1
  case $1 in
    switchover)
      pair_ctl "$PAIR_PRIMARY" -m fast stop
      pair_promote
      pair_follow
      FAULT_HELD='' FAULT_NOTE='primary and standby have swapped roles in a planned switchover'
      ;;
    kill-primary)
      pair_kill "$PAIR_PRIMARY"
      FAULT_NOTE='kill -9 of the primary; then the standby is promoted'
      ;;
    freeze-primary)
      pair_freeze "$PAIR_PRIMARY"
      pair_promote
      FAULT_NOTE='the primary is frozen and the standby is promoted; then the former primary wakes'
      ;;
    standby-away | stale-standby)
      pair_ctl "$PAIR_STANDBY" -m fast stop
      FAULT_NOTE='the standby is stopped'
      if [[ $1 == stale-standby ]]; then FAULT_NOTE+='; then the primary is killed and that standby is promoted'; fi
      ;;
  esac
}

failover_end() {
  case $1 in
    standby-away)
      pair_follow
      return
      ;;
    kill-primary) pair_promote ;;
    freeze-primary)
      # For a while both servers are primaries.
      pair_wake "$PAIR_STANDBY"
      sleep "$OPT_HOLD"
      pair_ctl "$PAIR_STANDBY" -m immediate stop
      ;;
    stale-standby)
      pair_kill "$PAIR_PRIMARY"
      pair_start "$PAIR_STANDBY"
      pair_promote
      ;;
  esac
  pair_new_standby
}
