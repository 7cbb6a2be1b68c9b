#!/usr/bin/env bats
# A cell that has a customer: measuring, a plain kill and a lower memory cap cost it nothing. The tests share one
# cell, and run in order.
# shellcheck disable=SC2016 # text for other shells: $ is meant literally

load kit
load cells
load quick-java

setup_file() {
  need_jars_built
  BATS_TEST_TMPDIR=$BATS_FILE_TMPDIR open_folder
  export CELL_HOME=$FOLDER/live QUEENCELL_AOT=0
  copy_home "$CELL_HOME"
  kit up --port-base "$(free_port_base)" --cell-cpus 1 --cell-mem 1.25 --enforce 1
}

teardown_file() {
  local home
  for home in "$CELL_HOME"/scratch-* "$CELL_HOME"; do "$ROOT/vm-cell.sh" down --purge --force --home "$home" >/dev/null 2>&1 || true; done
}

in_cell() { kit_shell "resolve_home '$CELL_HOME'; load_cell_env; adopt_cell; $1" 3>&-; }
why_live() { in_cell "${1:-:}"'; why_live "$QUEENCELL_HOME"'; }
as_customer() { curl -fsS --noproxy '*' -H "Authorization: Bearer $(<"$BATS_FILE_TMPDIR/key")" "$(setting QUEENCELL_PROXY_URL)/api/v1/$1" "${@:2}"; }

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
  "$ROOT/tools/tenant.sh" --home "$CELL_HOME" --json create acme --plan free | grep -om 1 'qk_[A-Za-z0-9_-]*' >"$BATS_FILE_TMPDIR/key"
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

@test "a series gets a scratch cell with the live cell's caps and plans, and removes it" {
  kit psql statepg <<<"UPDATE queen_proxy.plans SET max_retained_bytes = 7654321 WHERE code = 'free';"
  broker=$(pid_of broker)
  run kit_shell "series_options ladder '' --no-build --home '$CELL_HOME' --out '$BATS_TEST_TMPDIR/out'"'
    begin_points ladder; provide_cell; echo "points in $POINT_HOME, enforce $QUEENCELL_ENFORCE"
    "$QUEENCELL_ROOT/vm-cell.sh" psql statepg --home "$POINT_HOME" <<<"SELECT max_retained_bytes FROM queen_proxy.plans;"' 3>&-
  exits 0
  for text in "points in $CELL_HOME/scratch-" '1 CPUs and 1.25 GiB' 'enforce 1' 7654321; do has "$text"; done
  [[ -z $(compgen -G "$CELL_HOME/scratch-*") && $(pid_of broker) == "$broker" ]]
}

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
