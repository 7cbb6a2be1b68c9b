#!/usr/bin/env bats
# A whole cell on real processes: looked at, changed, hurt, reset, taken down. Runs as root and as
# anyone else. Needs the jars (`mvn -DskipTests package`); never builds them.
# shellcheck disable=SC2016 # text for other shells: $ is meant literally

load kit
load cells
load quick-java
load sender

# One cell for all tests here that only look at one or change one and back.
setup_file() {
  load kit
  load cells
  need_jars_built
  BATS_TEST_TMPDIR=$BATS_FILE_TMPDIR open_folder
  export FOLDER CELL_HOME="$FOLDER/a cell" BASE
  BASE=$(free_port_base)
  kit up --port-base "$BASE" --cell-cpus 1 --cell-mem 1 >"$BATS_FILE_TMPDIR/up.out" 2>&1 || {
    cat "$BATS_FILE_TMPDIR/up.out" >&2
    return 1
  }
}

teardown_file() {
  load kit
  load cells
  kit down --purge >/dev/null 2>&1 || true
}

# Every home that a test makes of its own is taken down after it.
OWN_HOME=''
teardown() {
  if [[ -n $OWN_HOME && -d $OWN_HOME ]]; then "$ROOT/vm-cell.sh" down --purge --home "$OWN_HOME" >/dev/null 2>&1 || true; fi
}

@test "up prints a line per step with its time, and then a summary" {
  run cat "$BATS_FILE_TMPDIR/up.out"
  for text in 'find a JDK' 'prepare the databases: pg is new, statepg is new' 'start queencell-pg and queencell-statepg' \
    'start queencell-state, and train' 'start queencell-broker' 'register the cell: named bench,' 'start queencell-proxy'; do
    grep -qE "^ +[0-9]+\.[0-9] s  $text" <<<"$output"
  done
  has 'is up and healthy'
  has 'enforce: requests over a limit are refused'
  lacks shared_buffers
  lacks 'NOT WELL'
  lacks 'warm up'
}

@test "status exits 0 and tells caps, processes, ports and settings, for machines too" {
  run kit status
  exits 0
  has "cell $CELL_HOME"
  has 'shared_buffers=256MB'
  run kit status --json
  exits 0
  for text in '"name" : "broker"' '"healthy" : true' '"cpuMicros"' '"memoryBytes"' "\"port\" : $((BASE + 3))" "\"proxyAdmin\" : $((BASE + 5))"; do has "$text"; done
  [[ $(grep -c '"restarts" : 0' <<<"$output") == 5 ]]
}

@test "no process of the cell runs as root, each is in its own group under the one cap" {
  for unit in pg statepg state broker proxy; do
    pid=$(pid_of "$unit")
    [[ $(stat -c %u "/proc/$pid") != 0 ]]
    if [[ $(setting QUEENCELL_CAP) == cgroup ]]; then grep -qE ":/?queencell$BASE/$unit\$" "/proc/$pid/cgroup"; fi
  done
}

@test "the proxy's group has four times the CPU weight of the broker's, and that four times the tenant state's" {
  if [[ $(setting QUEENCELL_CAP) != cgroup ]]; then skip 'needs the backend cgroup'; fi
  weight() { sed -n "s,^$1 \(.*\)/cgroup.procs,\1/cpu.weight \1/cpu.shares,p" "$CELL_HOME/conf/cgroup.join" | xargs cat 2>/dev/null || true; }
  (($(weight proxy) == 4 * $(weight broker) && $(weight broker) == 4 * $(weight state)))
}

@test "the cap bites: a process that joins it and spins is held back" {
  if [[ $EUID != 0 || $(setting QUEENCELL_CAP) != cgroup ]]; then skip 'needs groups that this user may join'; fi
  throttled() { sed -n 's/^nr_throttled //p' "$(sed -n 's/^broker \(.*\/cpu[^ ]*\)\/queencell.*/\1/p' "$CELL_HOME/conf/cgroup.join" | head -n 1)/queencell$BASE/cpu.stat"; }
  before=$(throttled)
  # A cap far below what even a busy machine leaves.
  "$(setting QUEENCELL_JDK)/bin/java" -jar "$CELL_HOME/lib/cell.jar" cgroup caps --name "queencell$BASE" --cpus 0.05 --mem "$(setting QUEENCELL_CELL_MEM)"
  (
    while read -r unit file; do if [[ $unit == broker ]]; then echo "$BASHPID" >"$file"; fi; done <"$CELL_HOME/conf/cgroup.join"
    exec timeout 2 bash -c 'while :; do :; done'
  ) 3>&- || true
  after=$(throttled)
  "$(setting QUEENCELL_JDK)/bin/java" -jar "$CELL_HOME/lib/cell.jar" cgroup caps --name "queencell$BASE" --cpus 1 --mem "$(setting QUEENCELL_CELL_MEM)"
  ((after >= before + 5))
}

@test "the JVMs start from caches that the first up made, which their user can't change" {
  for unit in broker proxy; do
    tr '\0' '\n' <"/proc/$(pid_of "$unit")/cmdline" | grep -q -- '^-XX:AOTCache='
    tr '\0' '\n' <"/proc/$(pid_of "$unit")/cmdline" | grep -qx -- -XX:-AOTAdapterCaching
  done
  for cache in broker proxy; do
    [[ -s "$CELL_HOME/lib/$cache.aot" ]]
    if ((EUID == 0)); then [[ $(stat -c %U:%a "$CELL_HOME/lib/$cache.aot") == root:644 ]]; fi
  done
  run grep -i 'warning.*aot' "$CELL_HOME"/log/{state,broker,proxy}.log
  exits 1
}

@test "everything listens on the loopback address only" {
  if ! command -v ss >/dev/null; then skip 'ss is not installed'; fi
  for ((port = BASE; port < BASE + 5; port++)); do
    run ss -Hltn "sport = :$port"
    [[ -n $output ]]
    [[ $output != *'0.0.0.0:'"$port"* && $output != *"[::]:$port"* && $output != *" *:$port"* ]]
  done
}

@test "secrets are private, and appear in no log, command line or cell.env" {
  [[ $(stat -c %a "$CELL_HOME/secrets") == 700 ]]
  for file in "$CELL_HOME"/secrets/*; do
    [[ $(stat -c %a "$file") == 600 ]]
    secret=$(cat "$file")
    [[ ${#secret} -ge 32 ]]
    run grep -rlF -- "$secret" "$CELL_HOME/log" "$CELL_HOME/cell.env" "$CELL_HOME/conf" "$BATS_FILE_TMPDIR/up.out"
    [[ -z $output ]]
    for unit in pg statepg state broker proxy; do
      [[ $(tr '\0' ' ' <"/proc/$(pid_of "$unit")/cmdline") != *"$secret"* ]]
    done
  done
}

@test "the operator signs in as up says, and finds a queue that was pushed to the broker" {
  proxy=$(setting QUEENCELL_PROXY_URL) cookies=$BATS_TEST_TMPDIR/cookies
  run cat "$BATS_FILE_TMPDIR/up.out"
  has "console     $proxy/console"
  has "sign in     as operator@localhost with the password in $CELL_HOME/secrets/operator-password"
  at_broker /api/v1/push -d '{"items":[{"queue":"first-steps","payload":1}]}'
  curl -fsS -c "$cookies" "$proxy/auth/login" -d email=operator@localhost --data-urlencode "password@$CELL_HOME/secrets/operator-password"
  run curl -fsS -b "$cookies" -H 'x-queen-act-cluster: broker-default' "$proxy/api/v1/resources/queues"
  has '"first-steps"'
  run curl -fsS -b "$cookies" "$proxy/api/cp/history"
  has '"cell":"bench"'
}

@test "up on a cell that is up changes nothing and says so" {
  broker=$(pid_of broker)
  run kit up
  exits 0
  has 'is up already; nothing differs'
  [[ $(pid_of broker) == "$broker" ]]
}

# bats test_tags=breadth
@test "--capacity limits the home's own cell, and restarts nothing" {
  proxy=$(pid_of proxy)
  kit up --capacity 1
  run "$ROOT/tools/tenant.sh" --home "$CELL_HOME" create one-too-many --plan free
  kit up --capacity 1000000
  exits 1
  has 'is full'
  [[ $(pid_of proxy) == "$proxy" ]]
}

@test "the caps change while it runs, no process is restarted, and the kernel has the new ones" {
  if ! capped; then skip 'there is no cap here to change'; fi
  broker=$(pid_of broker) proxy=$(pid_of proxy)
  run kit up --cell-cpus 1.5 --cell-mem 1.25
  exits 0
  has 'change the caps: now 1.5 CPUs and 1.25 GiB'
  has 'heaps, pools and PostgreSQL settings stay those of 1 CPU and 1 GiB'
  run kit status --json
  has '"cpus" : 1.5'
  has '"memoryBytes" : 1342177280'
  [[ $(pid_of broker) == "$broker" && $(pid_of proxy) == "$proxy" ]]
  run kit up --cell-cpus 1 --cell-mem 1
  exits 0
}

# bats test_tags=breadth
@test "caps, --enforce and settings, a wrong one too, restart only what they must, and a tenant that pushes meets no failure" {
  broker=$(pid_of broker) proxy=$(pid_of proxy) state=$(pid_of state)
  begin_sending "$CELL_HOME"
  if capped; then kit up --cell-cpus 1.5; fi
  run kit up --enforce 0
  exits 0
  has 'restart queencell-proxy with --enforce 0'
  has 'shadow: requests over a limit are counted and allowed'
  [[ $(pid_of broker) == "$broker" && $(pid_of proxy) != "$proxy" ]]

  echo QUEEN_PROXY_RECONCILE_MS=soon >"$CELL_HOME/conf/proxy.local.env"
  run kit up --enforce 1
  rm "$CELL_HOME/conf/proxy.local.env"
  exits 1
  has "QUEEN_PROXY_RECONCILE_MS is 'soon'"
  has 'the cell runs with its former settings'
  [[ $(http_get $((BASE + 4)) /healthz) == *'"enforce":false'* ]]

  echo 'work_mem = 5MB' >"$CELL_HOME/conf/pg.local.env"
  run kit up
  exits 0
  has 'restart queencell-pg, queencell-broker, queencell-proxy with conf/pg.local.env'
  has 'shadow: '
  [[ $(kit psql <<<'SHOW work_mem;') == *5MB* && $(pid_of state) == "$state" ]]
  if capped; then kit up --cell-cpus 1; fi
  end_sending

  run kit up --enforce 1
  exits 0
  has 'enforce: requests over a limit are refused'
  # Each proxy has sent its usage at its end.
  run "$ROOT/tools/tenant.sh" --home "$CELL_HOME" usage steady --json
  has "\"msgs\" : $(pushes_sent),"
}

@test "what can't change while it runs is refused, naming the way" {
  run kit up --port-base $((BASE + 100))
  exits 1
  has "can't change its --port-base while it runs"
  has 'vm-cell.sh down --home'
  PGSS=1 run kit up
  exits 1
  has "can't change its PGSS"
  run kit up --pg system
  exits 1
  has "can't change its --pg"
}

@test "a killed process comes back by itself and the restart is counted" {
  broker=$(pid_of broker)
  touch "$CELL_HOME/run/"{broker,proxy}.tmp/left
  kill -KILL "$broker" 2>/dev/null || skip 'this user may not kill it'
  eventually 60 pid_changed broker "$broker"
  eventually 60 all_well
  run kit status --json
  has '"restarts" : 1'
  [[ ! -e $CELL_HOME/run/broker.tmp/left && -e $CELL_HOME/run/proxy.tmp/left ]]
}

# bats test_tags=breadth
@test "a client that connects while the proxy is stopped or killed is answered by the next proxy" {
  for signal in TERM KILL; do
    before=$(pid_of proxy)
    kill -s "$signal" "$before" 2>/dev/null || skip 'this user may not kill it'
    eventually 30 gone "$before"
    run kit_shell "HTTP_TIMEOUT_S=120; http GET $(setting QUEENCELL_PORT_PROXY) /live; echo \$HTTP_STATUS"
    has 200
    eventually 60 all_well
  done
}

# bats test_tags=breadth
@test "a process that fails again and again waits longer each time, and status tells how long and how it ended" {
  local -a waits=()
  # Each look at it kills it anew, until it is met while it waits. A supervisor is frozen meanwhile, since status takes
  # longer than a short wait.
  met_waiting() {
    local supervisor=''
    kill -KILL "$(pid_of proxy 2>/dev/null)" 2>/dev/null || true
    if [[ $(setting QUEENCELL_CAP) != systemd ]]; then
      [[ -s $CELL_HOME/run/proxy.wait && $(<"$CELL_HOME/run/proxy.wait") != "${waits[0]:-}" ]] || return 1
      read -r supervisor _ <"$CELL_HOME/run/proxy.supervisor"
      kill -STOP "$supervisor"
    fi
    told=$(kit status --json | sed -n '/"name" : "proxy"/,/}/p')
    if [[ -n $supervisor ]]; then kill -CONT "$supervisor"; fi
    if [[ $told == *'"state" : "restarting"'* && $told =~ \"waitMs\"\ :\ ([1-9][0-9]*) ]]; then waits+=("${BASH_REMATCH[1]}"); fi
    ((${#waits[@]} > 1 && waits[-1] > waits[0]))
  }
  first=$(pid_of proxy)
  kill -KILL "$first" 2>/dev/null || skip 'this user may not kill it'
  eventually 120 met_waiting
  if [[ $(setting QUEENCELL_CAP) != systemd ]]; then [[ $told == *'"lastExit" : "status 137 after'* ]]; fi
  eventually 60 all_well
  pid_changed proxy "$first"
}

# bats test_tags=breadth
@test "a killed supervisor and its process are started again by up, the others stay" {
  if [[ $(setting QUEENCELL_CAP) == systemd ]]; then skip 'systemd supervises'; fi
  broker=$(pid_of broker) state=$(pid_of state)
  read -r supervisor _ <"$CELL_HOME/run/broker.supervisor"
  kill -KILL "$supervisor" "$broker"
  eventually 5 gone "$broker"
  run kit status
  exits 3
  has 'NOT WELL'
  run kit up
  exits 0
  has 'start queencell-broker, which was down'
  [[ $(pid_of state) == "$state" ]]
  pid_changed broker "$broker"
}

@test "logs shows one log or the end of each" {
  run kit logs broker
  exits 0
  has 'ready on http'
  run kit logs queencell-state
  exits 0
  has 'ready on http'
  run kit logs
  exits 0
  for unit in pg statepg state broker proxy; do has "log/$unit.log"; done
  run kit logs nothing
  exits 1
  has "no unit 'nothing' in this cell; it takes one of pg statepg state broker proxy"
}

@test "psql opens a session on either database, also without a psql on the machine" {
  run kit psql <<<'SELECT current_database();'
  exits 0
  has queencell
  run kit psql statepg <<<'SELECT current_database();'
  exits 0
  has queencell_state
  # A PATH that has everything but psql.
  mkdir "$BATS_TEST_TMPDIR/bin"
  for tool in bash awk cat cut grep head id readlink sed stat tr nproc dirname; do ln -s "$(command -v "$tool")" "$BATS_TEST_TMPDIR/bin/"; done
  PATH=$BATS_TEST_TMPDIR/bin run kit psql <<<'SELECT 40 + 2 AS answer;'
  exits 0
  has 42
}

@test "the cell is registered in state-db under its slug" {
  token=$(cat "$CELL_HOME/secrets/admin-token" 2>/dev/null) || skip 'this user may not read it'
  run http_get $((BASE + 2)) /api/cp/cells "x-queen-cp-token: $token"
  has '"bench"'
  has "http://127.0.0.1:$((BASE + 3))"
}

@test "reset drops the broker's schema, restarts the broker and leaves everything else alone; a dead point's lock does not count" {
  kit psql <<<"CREATE TABLE public.customers (x int); COMMENT ON SCHEMA queen IS 'before';" >/dev/null
  kit psql statepg <<<'CREATE TABLE kept (x int);' >/dev/null
  broker=$(pid_of broker) proxy=$(pid_of proxy)
  # The number of a point that was killed, gone to another program.
  echo $$ >"$CELL_HOME/run/point.lock"
  run "$ROOT/reset-cell-db.sh" --home "$CELL_HOME" --destroy-data 3>&-
  rm -f "$CELL_HOME/run/point.lock"
  exits 0
  grep -qE '^reset in [0-9]+\.[0-9] s$' <<<"$output"
  [[ $(pid_of broker) != "$broker" && $(pid_of proxy) == "$proxy" ]]
  run kit psql <<<"SELECT 'tables ' || count(*) FROM pg_class WHERE relname = 'customers'; SELECT 'is new: ' || (obj_description('queen'::regnamespace) IS NULL);"
  has 'tables 1'
  has 'is new: true'
  run kit psql statepg <<<"SELECT 'tables ' || count(*) FROM pg_class WHERE relname = 'kept';"
  has 'tables 1'
  kit psql statepg <<<'DROP TABLE kept;' >/dev/null
}

@test "reset looks at its rights before it stops anything" {
  # A view of somebody else would go with the tables that it reads.
  kit psql <<<'CREATE VIEW public.report AS SELECT * FROM queen.flyway_schema_history;' >/dev/null
  broker=$(pid_of broker)
  run "$ROOT/reset-cell-db.sh" --home "$CELL_HOME" --destroy-data 3>&-
  exits 1
  has "check privileges in the broker's database: "
  has 'view report'
  [[ $(pid_of broker) == "$broker" ]]
  kit psql <<<'DROP VIEW public.report;' >/dev/null
}

# begin_point: something that looks like a running runpt.sh to this cell.
begin_point() {
  bash -c 'while :; do sleep 0.1; done' runpt.sh 3>&- &
  point=$!
  echo "$point" >"$CELL_HOME/run/point.lock"
}

# bats test_tags=breadth
@test "reset refuses while a measured point runs, unless forced; --with-proxy restarts the proxy too, and waits until both have warmed up" {
  proxy=$(pid_of proxy)
  begin_point
  run "$ROOT/reset-cell-db.sh" --home "$CELL_HOME" 3>&-
  exits 1
  has "a measured point is running (process $point)"
  QUEENCELL_WARM_UP_MS=1000 run "$ROOT/reset-cell-db.sh" --home "$CELL_HOME" --force --destroy-data --with-proxy 3>&-
  kill "$point"
  rm -f "$CELL_HOME/run/point.lock"
  exits 0
  for unit in broker proxy; do grep -qE 'warm-up: [0-9]+ of [0-9]+ rounds' "$CELL_HOME/log/$unit.log"; done
  [[ $(pid_of proxy) != "$proxy" ]]
  eventually 30 all_well
}

# bats test_tags=breadth
@test "down and a changing up refuse while a measured point runs, unless forced" {
  begin_point
  run kit down
  exits 1
  has "a measured point is running (process $point) and its results would be invalid; wait for it or use --force"
  run kit up --enforce 0
  exits 1
  has "a measured point is running (process $point)"
  run kit up
  exits 0
  has 'nothing differs'
  if capped; then
    run kit up --cell-cpus 1.5
    exits 1
    has "a measured point is running (process $point)"
    run kit up --cell-cpus 1.5 --force
    exits 0
    run kit up --cell-cpus 1 --force
    exits 0
  fi
  kill "$point"
  rm -f "$CELL_HOME/run/point.lock"
  all_well
}

# bats test_tags=breadth
@test "a second cell lives beside the first, with an existing server for its messages" {
  OWN_HOME=$FOLDER/second
  # The first cell's server is the second one's existing one.
  password=$(cat "$CELL_HOME/secrets/pg-password" 2>/dev/null) || skip 'this user may not read it'
  kit psql <<<'CREATE DATABASE elsewhere;' >/dev/null
  run own up --port-base $((BASE + 6)) --cell-cpus 1 --cell-mem 1 --pg "postgres://queencell:$password@127.0.0.1:$BASE/elsewhere"
  exits 0
  has 'check the existing PostgreSQL: PostgreSQL 18'
  has 'start queencell-statepg'
  lacks "$password"
  lacks 'start queencell-pg'
  run own status --json
  exits 0
  has '"mode" : "external"'
  all_well
  run own down
  exits 0
  all_well
  run own down --purge
  exits 0
  [[ ! -e $OWN_HOME ]]
  kit psql <<<'DROP DATABASE elsewhere WITH (FORCE);' >/dev/null
}

# bats test_tags=breadth
@test "no command on a copy of the home reaches the original" {
  OWN_HOME=$FOLDER/copy
  mkdir -p "$OWN_HOME"/{pg,statepg}
  touch "$OWN_HOME"/{pg,statepg}/PG_VERSION
  cp -a "$CELL_HOME"/{cell.env,up,conf,secrets,run} "$OWN_HOME"
  cp -al "$CELL_HOME/lib" "$OWN_HOME"
  broker=$(pid_of broker)
  for written_in in "$CELL_HOME" "$OWN_HOME"; do
    for command in reset-cell-db.sh 'vm-cell.sh psql' 'tools/tenant.sh list' 'tools/queue.sh list' 'loader.sh -mode provision'; do
      # shellcheck disable=SC2086 # a command with its words
      QUEENCELL_HOME=$OWN_HOME run "$ROOT"/$command </dev/null
      exits 1
      if [[ $written_in == "$CELL_HOME" ]]; then has 'was copied or moved from'; else has 'another program has its ports'; fi
    done
    run own status
    exits 4
    run own up
    exits 1
    has 'port taken'
    # The second time the copy has been up on the same ports, and the machine has restarted.
    sed -i "s|^QUEENCELL_HOME=.*|QUEENCELL_HOME='$OWN_HOME'|" "$OWN_HOME/cell.env"
  done
  cp -a "$CELL_HOME"/{cell.env,up,conf,run} "$OWN_HOME"
  own down --purge
  [[ $(pid_of broker) == "$broker" ]]
  all_well
}

@test "ports that are taken are named with their holder, and nothing is started" {
  OWN_HOME=$FOLDER/taken
  run own up --port-base "$BASE" --cell-cpus 1 --cell-mem 1
  exits 1
  has "check ports and disk: port taken: $BASE for pg"
  has "$((BASE + 4)) for proxy"
  has -- '--port-base'
  has 'look further: ss -ltnp'
  nothing_runs "$OWN_HOME"
  run own status
  exits 4
}

@test "every file in the home has a listed bound" {
  bounds=$ROOT/tests/end-to-end/src/test/resources/dev/queencell/growth/bounds.md
  # The names in the first column of its table, where NAME is a process, and a folder stands for all in it.
  mapfile -t listed < <(sed -n '/^## Files/,$p' "$bounds" | grep '^|' | cut -d'|' -f2 | grep -o '`[^`]*`' |
    tr -d '`' | sed 's/NAME/@(pg|statepg|state|broker|proxy)/; s|/$|/*|')
  files=$(find "$CELL_HOME" ! -type d -printf '%P\n' 2>/dev/null || true)
  [[ $files == *log/broker.log* ]]
  pattern="@($(IFS='|' && printf '%s' "${listed[*]}"))"
  unlisted=$(while read -r file; do
    # shellcheck disable=SC2053 # a pattern is meant
    [[ $file == $pattern ]] || printf '%s\n' "$file"
  done <<<"$files")
  printf 'not in %s: %s\n' "$bounds" "$unlisted"
  [[ -z $unlisted ]]
}

@test "down ends everything, keeps the data, and a second down has nothing to do" {
  kit psql <<<'CREATE TABLE still_here (x int);' >/dev/null
  run kit down
  exits 0
  for unit in proxy broker state statepg pg; do has "stop queencell-$unit"; done
  [[ $(grep -o 'queencell-[a-z]*' <<<"$output" | paste -sd ' ') == 'queencell-proxy queencell-broker queencell-state queencell-statepg queencell-pg' ]]
  nothing_runs "$CELL_HOME"
  if [[ -d /sys/fs/cgroup ]]; then [[ -z $(find /sys/fs/cgroup -maxdepth 3 -type d -name "queencell$BASE*" 2>/dev/null) ]]; fi
  run kit status
  exits 4
  run kit down
  exits 0
  has 'is down already'
  mv "$CELL_HOME/pg" "$FOLDER/disk"
  run kit up
  mv -T "$FOLDER/disk" "$CELL_HOME/pg"
  exits 1
  has 'is its disk mounted?'
  # The ports, the caps and the data are remembered.
  run kit up
  exits 0
  has "prepare the databases: pg kept its data, statepg kept its data"
  run kit psql <<<'SELECT count(*) AS rows FROM still_here;'
  exits 0
}
