#!/usr/bin/env bats
# The measuring tools, as steps in order on one cell. A ladder creates the cell, which then gets TLS, neighbours and a
# customer. The customer's message must survive measurements, a kill of PostgreSQL and a lower memory cap.
# The latency limits are wide, since short runs on a shared machine are noisy.
# shellcheck disable=SC2016 # text for other shells: $ is meant literally

load kit
load cells
load quick-java

setup_file() {
  need_jars_built
  BATS_TEST_TMPDIR=$BATS_FILE_TMPDIR open_folder
  export FOLDER CELL_HOME=$FOLDER/cell QUEENCELL_AOT=0
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=cell.example -keyout "$FOLDER/key.pem" -out "$FOLDER/cert.pem"
  chmod a+r "$FOLDER"/{key,cert}.pem
}

teardown_file() {
  local home
  for home in "$CELL_HOME"/scratch-* "$CELL_HOME"; do "$ROOT/vm-cell.sh" down --purge --force --home "$home" >/dev/null 2>&1 || true; done
}

# neighbours OUT-FOLDER WORD…
neighbours() { "$ROOT/tests/neighbours.sh" --home "$CELL_HOME" --no-build --out "$FOLDER/$1" "${@:2}" 3>&-; }

in_cell() { kit_shell "resolve_home '$CELL_HOME'; load_cell_env; adopt_cell; $1" 3>&-; }
why_live() { in_cell "${1:-:}"'; why_live "$QUEENCELL_HOME"'; }

# The certificate has another name than the proxy's address.
as_customer() { curl -fsSk --noproxy '*' -H "Authorization: Bearer $(<"$BATS_FILE_TMPDIR/key")" "$(setting QUEENCELL_PROXY_URL)/api/v1/$1" "${@:2}"; }

@test "a ladder of two rates leads from no cell to a table, and the cell is down again" {
  run "$ROOT/tools/ceiling.sh" --home "$CELL_HOME" --no-build --cell-cpus 1 --cell-mem 1.25 \
    --port-base "$(free_port_base)" --out "$FOLDER/out" --force --rates 20,40 --seconds 4 --drain 60 --warmup 2 \
    --p99-limit-ms 60000 --refine 0 3>&-
  echo "$output"
  [[ $status == 0 || $status == 3 ]]
  has 'create the tenants that are missing'
  # A stall at the edge of the first step's window ends the climb there.
  if ((status == 0)); then grep -q '^40,rate-40,' "$FOLDER/out/ladder.csv"; else has 'of offered'; fi
  grep -q '"verdict" : "PASS"' "$FOLDER/out/rate-20.summary.json"
  grep -q '"proxyRequestsPerSec" : [1-9]' "$FOLDER/out/rate-20.summary.json"
  [[ $(sed -n 2p "$FOLDER/out/ladder.csv") == 20,rate-20,*,PASS,* ]]
  run kit status
  exits 4
}

@test "the ladder's cell starts again, with TLS and enforced limits" {
  run kit up --port-base "$(free_port_base)" --cell-cpus 1 --cell-mem 1.25 --enforce 1 --targets trusted --tls-cert "$FOLDER/cert.pem" --tls-key "$FOLDER/key.pem"
  exits 0
  has 'URL         https://127.0.0.1:'
}

# bats test_tags=breadth
@test "a capacity run of one step ends in a sentence, a table of costs and a report" {
  run "$ROOT/tools/capacity.sh" --home "$CELL_HOME" --no-build --out "$FOLDER/capacity" --force --tenants 12 \
    --mix silent=25,idle=25,active=50 --seconds 2 --warmup 1 --drain 60 --p99-ms 60000 --price 6 --disk 500 3>&-
  exits 0
  has '12 tenants of the plan free fit for a year through the proxy, 6 of them sending'
  jq -e '.connectionsMax > 100 and .retentionSeconds == 86400 and .freeDiskBytes > 5e11' "$FOLDER/capacity/capacity-setting.json"
  has 'An average tenant costs 0.5 a month.'
  [[ $(jq '.tenants | length' "$FOLDER/capacity/proxy-12.json") == 9 ]]
  jq -e '.tls == "Conscrypt" and .latencyIncludesRamp and .rampMaxLatencyMs > 0' "$FOLDER/capacity/proxy-12.summary.json"
  grep -q 'data-figure="capacity-1"' "$FOLDER/capacity/report.html"
}

# bats test_tags=breadth
@test "a quick search says how many tenants fit, and nothing of their costs" {
  run "$ROOT/tools/capacity.sh" --home "$CELL_HOME" --no-build --out "$FOLDER/quick" --force --quick --tenants 4 \
    --mix active=100 --seconds 2 --warmup 1 --drain 60 --p99-ms 60000 3>&-
  exits 0
  has '4 tenants of the plan free'
  lacks 'for a year'
  [[ $(jq '.tenants | length' "$FOLDER/quick/proxy-4.json") == 4 ]]
}

# bats test_tags=breadth
@test "a neighbour that is refused or reconnects leaves the quiet tenants without an error" {
  run neighbours neighbours --seconds 2 --p99-ms 60000 ignores-429 reconnects
  exits 0
  has 'VERDICT: PASS'
  jq -e '.kinds[0].worstP99Ms > 0 and .kinds[1].worstNewConnectionMs > 0 and .kinds[1].neighbourAnswers["201"] > 0' "$FOLDER/neighbours/neighbours.json"
  grep -q 'data-figure="neighbours-1"' "$FOLDER/neighbours/report.html"
}

# bats test_tags=breadth
@test "a p99 above the limit fails the run, and an unknown kind is refused" {
  run neighbours strict --seconds 1 --p99-ms 1 none
  exits 3
  has 'not beside none'
  run neighbours unknown noisy
  exits 2
  has "'noisy'"
}

# bats test_tags=breadth
@test "a load is received by targets, and hanging targets are called" {
  "$ROOT/loader.sh" --home "$CELL_HOME" -mode provision -tenants 2
  run "$ROOT/loader.sh" --home "$CELL_HOME" -mode cloud -calls-per-tenant 4 -partitions 4 -rate 20 -duration 2 -drain 60 -out "$FOLDER/calls" 3>&-
  exits 0
  has 'VERDICT: PASS'
  run neighbours hanging --seconds 4 --p99-ms 60000 hanging-targets
  exits 0
  jq -e '.kinds[0].neighbourAnswers["call that hangs"] > 0' "$FOLDER/hanging/neighbours.json"
}

# bats test_tags=breadth
@test "of the queues without a tenant, the operator's make a cell live, and the loader's do not" {
  "$ROOT/loader.sh" --home "$CELL_HOME" -mode order -queue any-name -messages 1 -out "$BATS_TEST_TMPDIR"
  run why_live
  [[ $status == 0 && -z $output ]]
  at_broker /api/v1/push -d '{"items":[{"queue":"hello","payload":1}]}'
  run why_live
  has 'no measurement created (broker-default)'
  at_broker /api/v1/resources/queues/hello -X DELETE
}

@test "the loader's tenants leave a cell a bench cell, and a customer makes it live" {
  "$ROOT/loader.sh" --home "$CELL_HOME" -mode provision -tenants 2 -plan free
  run why_live
  [[ $status == 0 && -z $output ]]
  tenant --json create acme --plan free | key_in >"$BATS_FILE_TMPDIR/key"
  eventually 30 as_customer push -d '{"items":[{"queue":"orders","payload":"paid"}]}'
  [[ -z $(why_live OPT_DESTROY_DATA=1) ]]
  run "$ROOT/tests/chaos.sh" --home "$CELL_HOME" --out "$BATS_TEST_TMPDIR/out" --faults kill-broker
  exits 1
  has 'has tenants that no measurement created (acme); --destroy-data'
  run "$ROOT/reset-cell-db.sh" --home "$CELL_HOME" --force 3>&-
  exits 1
  has 'has tenants that no measurement created (acme); '
  [[ $(as_customer resources/queues) == *orders* ]]
}

# bats test_tags=breadth
@test "a series refuses a live cell as its second side, and a live cell's database for a new home" {
  series=("$ROOT/tools/compare.sh" --no-build --home "$BATS_TEST_TMPDIR/new" --out "$BATS_TEST_TMPDIR/out" --port-base "$(free_port_base)")
  url=postgres://queencell:$(<"$CELL_HOME/secrets/pg-password")@127.0.0.1:$(setting QUEENCELL_PORT_PG)/queencell
  for option in "--b-home=$CELL_HOME" "--pg=$url"; do
    run "${series[@]}" "$option"
    exits 1
    has 'has tenants that no measurement created'
    has --destroy-data
    [[ ! -e $BATS_TEST_TMPDIR/new ]]
  done
}

# bats test_tags=breadth
@test "a series gets a scratch cell with the live cell's caps, certificate and plans, and removes it" {
  kit psql statepg <<<"UPDATE queen_proxy.plans SET max_retained_bytes = 7654321 WHERE code = 'free';"
  broker=$(pid_of broker)
  run kit_shell "series_options ladder '' --no-build --home '$CELL_HOME' --out '$BATS_TEST_TMPDIR/out'"'
    begin_points ladder; provide_cell; echo "points in $POINT_HOME, enforce $QUEENCELL_ENFORCE, certificate $QUEENCELL_TLS_CERT, key $QUEENCELL_TLS_KEY"
    "$QUEENCELL_ROOT/vm-cell.sh" psql statepg --home "$POINT_HOME" <<<"SELECT max_retained_bytes FROM queen_proxy.plans;"' 3>&-
  exits 0
  for text in "points in $CELL_HOME/scratch-" '1 CPUs and 1.25 GiB' 'enforce 1' "certificate $FOLDER/cert.pem, key $FOLDER/key.pem" 7654321; do has "$text"; done
  [[ -z $(compgen -G "$CELL_HOME/scratch-*") && $(pid_of broker) == "$broker" ]]
}

# bats test_tags=breadth
@test "a running migration makes progress, and one that waits for a lock does not" {
  session() { kit psql <<<"SET application_name = '$1'; BEGIN; SELECT pg_advisory_xact_lock(56); SELECT pg_sleep(600);"; }
  # shellcheck disable=SC2317 # called by name
  shows() { run in_cell "read_migration_progress PG $1"'; echo "$PROGRESS_MARK $PROGRESS_TEXT"' && [[ $output == *"$2"* ]]; }
  session queencell-migration >/dev/null 2>&1 3>&- &
  eventually 30 shows queencell-migration 'migrating for'
  running=${output%% migrating*}
  session queencell-state-migration >/dev/null 2>&1 3>&- &
  eventually 30 shows queencell-state-migration 'waits for a lock of process'
  shows queencell-state-migration "$output"
  shows queencell-migration 'migrating for'
  lacks "$running"
}

@test "PostgreSQL comes back after a plain kill, although sessions are open" {
  before=$(pid_of pg)
  kill "$before"
  eventually 30 pid_changed pg "$before"
  eventually 60 all_well
}

# bats test_tags=breadth
@test "a memory cap below the planned memory restarts the cell with smaller heaps, behind an open port" {
  if ! capped; then skip 'there is no cap here to change'; fi
  run kit up --cell-mem 1
  exits 0
  has "stop the processes: the tenants' port stays open"
  has '1 CPU and 1 GiB for everything together'
  run kit status
  has shared_buffers=256MB
}

@test "the customer still has its message, and the cell counts as live also while it is down" {
  run as_customer 'pop/queue/orders?batch=200&wait=true'
  has paid
  kit down
  run why_live
  has 'no measurement created (acme)'
  rm "$CELL_HOME/statepg/PG_VERSION"
  run why_live
  has "can't be read"
}
