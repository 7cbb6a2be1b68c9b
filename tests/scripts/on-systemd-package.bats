#!/usr/bin/env bats
# The Debian package's cell on a real systemd. QUEENCELL_DEB names the package, which this file installs. The machine
# reboots between the other tests and those tagged rebooted; tools/test-systemd.sh does that.

load kit
load cells
load on-systemd

CELL_HOME=/var/lib/queencell/default
UNIT=queencell@default.service
OUTSIDE='/srv/other disk'

setup_file() {
  if [[ -z ${QUEENCELL_DEB:-} ]]; then return 0; fi
  if [[ ! -d $CELL_HOME ]]; then install_package; fi
  # After the reboot this waits for the start that systemd has begun.
  systemctl start "$UNIT" || { journalctl -b -o cat -u "$UNIT" && false; }
}

setup() { if [[ -z ${QUEENCELL_DEB:-} ]]; then skip 'not a machine for it; tools/test-systemd.sh makes one'; fi; }

# Bats shows this output for a test that failed.
teardown() {
  if [[ -n ${QUEENCELL_DEB:-} ]]; then journalctl -b -n 30 -o cat -u "$UNIT" && tail -n 8 "$CELL_HOME"/log/{pg,broker}.log; fi || true
}

install_package() {
  dpkg --install "$QUEENCELL_DEB"
  printf '%s\n' 'OPTIONS=--cell-cpus 1 --cell-mem 2 --public-url https://queues.example.com --capacity 2' \
    QUEENCELL_AOT=0 QUEENCELL_WARM_UP_MS=0 "QUEENCELL_PATIENCE=${QUEENCELL_PATIENCE:-1}" >/etc/queencell/default.env
  take_no_time_to_optimise
  install -d -o queencell "$OUTSIDE"
  echo "FILE_BUFFER_DIR=$OUTSIDE/spool" >>"$CELL_HOME/conf/broker.local.env"
  echo "QUEEN_PROXY_SPOOL_DIR=$OUTSIDE/usage" >>"$CELL_HOME/conf/proxy.local.env"
  systemctl enable "$UNIT"
}

# broker METHOD PATH [BODY]: prints the response's body.
broker() { kit_shell "http $1 6632 '/api/v1/$2' 'Authorization: Bearer $(<"$CELL_HOME/secrets/broker-token")' '${3:-}'; echo \"\$HTTP_BODY\""; }
push() { broker POST push "{\"items\":[{\"queue\":\"orders\",\"payload\":\"$1\"}]}"; }
is_committed() { [[ $(push "$1") == *'"queued"'* ]]; }
has_files() { compgen -G "$1/*" >/dev/null; }

# signal_and_await SIGNAL UNIT…: each process is replaced, and the cell serves again.
signal_and_await() {
  local name
  local -A before=()
  for name in "${@:2}"; do before[$name]=$(main_pid "$name") && ((before[$name] > 0)); done
  kill -s "$1" "${before[@]}"
  for name in "${@:2}"; do patiently 60 restarted_as_another "$name" "${before[$name]}"; done
  patiently 120 services_answer
}

@test "package: its unit brings up a cell, whose spools lie outside of the home" {
  [[ $(systemctl is-active "$UNIT") == active ]]
  capped_as queencell.slice 100000 2147483648
  broker POST system/maintenance '{"enabled":true}'
  run push 'through the spool'
  has '"buffered"'
  has_files "$OUTSIDE/spool"
  patiently 30 has_files "$OUTSIDE/usage"
  broker POST system/maintenance '{"enabled":false}'
}

@test "package: a next release with other default options asks nothing, and keeps the operator's" {
  cd "$BATS_TEST_TMPDIR"
  cp /etc/queencell/default.env own.env
  dpkg-deb --raw-extract "$QUEENCELL_DEB" next
  find next -name default.env -exec sed -i '1i # Changed.' {} +
  dpkg-deb -Znone --build next next.deb
  dpkg --install next.deb </dev/null
  cmp own.env /etc/queencell/default.env
}

@test "package: both databases come back after SIGTERM, SIGINT, SIGQUIT and SIGKILL" {
  for signal in TERM INT QUIT KILL; do signal_and_await "$signal" pg statepg; done
}

@test "package: a reload with a memory cap below the use kills nothing, and takes a linked pg_wal and an archive" {
  systemctl stop queencell-pg.service
  mv "$CELL_HOME/pg/pg_wal" "$OUTSIDE/wal"
  ln -s "$OUTSIDE/wal" "$CELL_HOME/pg/pg_wal"
  printf '%s\n' 'archive_mode = on' "archive_command = 'cp %p \"$OUTSIDE/archive/%f\"'" >>"$CELL_HOME/statepg/postgresql.auto.conf"
  # Stands for a grown heap: memory of the broker's unit that the kernel can't reclaim.
  perl -e 'open(G, ">", shift) or die; print G $$; close G; fork for 1 .. 3; $held = "x"; $held x= 128 << 20; sleep' \
    "$(of_memory queencell.slice)/queencell-broker.service/cgroup.procs" 3>&- &
  # shellcheck disable=SC2317 # called by name
  uses_a_gib() { (($(event "$(of_memory queencell.slice)/memory.stat" anon) > 1 << 30)); }
  patiently 60 uses_a_gib
  sed -i 's/--cell-mem 2/--cell-mem 1/' /etc/queencell/default.env
  systemctl reload "$UNIT"
  capped_as queencell.slice 100000 1073741824
  [[ $(memory_refusals queencell.slice) == 0 && $(setting QUEENCELL_PLANNED_MEM) == 1 ]]
  [[ $(shown pg ProtectSystem) == strict ]]
  patiently 60 is_committed 'into the linked WAL'
}

@test "package: a failing archiver shows in status, and archives once its folder exists" {
  queencell psql statepg <<<"SELECT pg_logical_emit_message(true, 'a', 'b'), pg_switch_wal();"
  # shellcheck disable=SC2317 # called by name
  warns() { [[ $(queencell status) == *'*** WAL archiving fails'* ]]; }
  patiently 60 warns
  install -d -o queencell "$OUTSIDE/archive"
  patiently 90 has_files "$OUTSIDE/archive"
}

# bats test_tags=rebooted
@test "package: the shutdown stopped the cell in order, and waited for no time-out" {
  run journalctl -b -1 -o cat -u "$UNIT"
  has 'stop queencell-pg'
  has "Stopped $UNIT"
  lacks 'timed out'
  lacks 'Failed with result'
  for name in pg statepg; do [[ $(grep 'database system was' "$CELL_HOME/log/$name.log" | tail -n 1) == *'was shut down at'* ]]; done
}

# bats test_tags=rebooted
@test "package: all services come back after SIGTERM, SIGINT, SIGHUP and SIGKILL" {
  for signal in TERM INT HUP KILL; do signal_and_await "$signal" state broker proxy; done
}

# bats test_tags=rebooted
@test "package: SIGHUP makes a database reload, SIGQUIT makes a service print its threads, and none restarts" {
  for name in pg statepg state broker proxy; do
    pid=$(main_pid "$name") signal=QUIT said='Full thread dump'
    if [[ $name == *pg ]]; then signal=HUP said='received SIGHUP'; fi
    ((pid > 0))
    kill -s "$signal" "$pid"
    patiently 30 grep -q "$said" "$CELL_HOME/log/$name.log"
    [[ $(main_pid "$name") == "$pid" ]]
  done
}

# bats test_tags=rebooted
@test "package: the cell starts with the machine, and has its messages after the reboot and all signals" {
  [[ $(systemctl show --property=WantedBy --value "$UNIT") == multi-user.target ]]
  [[ $(systemctl show --property=NRestarts --value "$UNIT") == 0 ]]
  run broker GET 'pop/queue/orders?batch=100&wait=true'
  has 'through the spool'
  has 'into the linked WAL'
}

# bats test_tags=rebooted
@test "package: the cell enforces limits, guards its broker's port, and has the URL and the capacity of its OPTIONS" {
  run queencell status
  has 'proxy  enforce'
  [[ $(http_get 6632 /api/v1/resources/queues) == 'HTTP/1.1 401'* ]]
  run queencell-tenant create acme --plan free
  exits 0
  has https://queues.example.com
  # The operators' cluster counts too.
  run queencell-tenant create one-too-many --plan free
  has 'is full'
}

# bats test_tags=rebooted
@test "package: a down by hand stops the unit, and a wrong option or setting fails it for good" {
  queencell down
  [[ $(systemctl is-active "$UNIT") == inactive ]]
  cp /etc/queencell/default.env "$BATS_TEST_TMPDIR/"
  for options in '--cell-cpu 1' '--tls-cert /none/cert.pem --tls-key /none/key.pem' '--cell other' '--restore /srv' '--home /'; do
    echo "OPTIONS=$options" >>/etc/queencell/default.env
    run systemctl start "$UNIT"
    [[ $(systemctl is-active "$UNIT") == failed ]]
    # Also resets the count of starts, of which systemd allows five in 10 s.
    systemctl reset-failed "$UNIT"
  done
  cp "$BATS_TEST_TMPDIR/default.env" /etc/queencell/
  echo 'no setting' >"$CELL_HOME/conf/pg.local.env"
  run systemctl start "$UNIT"
  rm "$CELL_HOME/conf/pg.local.env"
  [[ $(systemctl is-active "$UNIT") == failed ]]
  systemctl start "$UNIT"
}

# bats test_tags=rebooted
@test "package: its removal stops the cell and keeps the data" {
  dpkg --purge queen-cell
  no_groups queencell.slice
  nothing_runs "$CELL_HOME"
  [[ -f $CELL_HOME/pg/PG_VERSION ]]
}
