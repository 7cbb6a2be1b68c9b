#!/usr/bin/env bats
# tools/capacity.sh and tests/neighbours.sh on one cell with TLS. The limits of latency are wide: what a
# shared machine does to a short point is no matter here.

load kit
load cells
load quick-java

setup_file() {
  BATS_TEST_TMPDIR=$BATS_FILE_TMPDIR open_folder
  need_jars_built
  export FOLDER OWN_HOME=$FOLDER/cell
  copy_home "$OWN_HOME"
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=cell.example -keyout "$FOLDER/key.pem" -out "$FOLDER/cert.pem"
  chmod a+r "$FOLDER"/{key,cert}.pem
  own up --tls-cert "$FOLDER/cert.pem" --tls-key "$FOLDER/key.pem" --cap none --cell-cpus 1 --cell-mem 2 --enforce 1 --targets trusted --port-base "$(free_port_base)"
}

teardown_file() { own down --purge >/dev/null 2>&1 || true; }

@test "a ladder of one step ends in a sentence, a table of costs and a report" {
  run "$ROOT/tools/capacity.sh" --home "$OWN_HOME" --no-build --out "$FOLDER/capacity" --force --tenants 12 \
    --mix silent=25,idle=25,active=50 --seconds 2 --warmup 1 --drain 60 --p99-ms 60000 --price 6 --disk 500 3>&-
  exits 0
  has '12 tenants of the plan free fit for a year through the proxy, 6 of them sending'
  jq -e '.connectionsMax > 100 and .retentionSeconds == 86400 and .freeDiskBytes > 5e11' "$FOLDER/capacity/capacity-setting.json"
  has 'An average tenant costs 0.5 a month.'
  [[ $(jq '.tenants | length' "$FOLDER/capacity/proxy-12.json") == 9 ]]
  jq -e '.tls == "Conscrypt" and .latencyIncludesRamp and .rampMaxLatencyMs > 0' "$FOLDER/capacity/proxy-12.summary.json"
  grep -q 'data-figure="capacity-1"' "$FOLDER/capacity/report.html"
}

@test "a quick search says how many tenants fit, and nothing of their costs" {
  run "$ROOT/tools/capacity.sh" --home "$OWN_HOME" --no-build --out "$FOLDER/quick" --force --quick --tenants 4 \
    --mix active=100 --seconds 2 --warmup 1 --drain 60 --p99-ms 60000 3>&-
  exits 0
  has '4 tenants of the plan free'
  lacks 'for a year'
  [[ $(jq '.tenants | length' "$FOLDER/quick/proxy-4.json") == 4 ]]
}

@test "a neighbour that is refused or reconnects leaves the quiet tenants without an error" {
  run "$ROOT/tests/neighbours.sh" --home "$OWN_HOME" --no-build --out "$FOLDER/neighbours" --seconds 2 --p99-ms 60000 ignores-429 reconnects 3>&-
  exits 0
  has 'VERDICT: PASS'
  jq -e '.kinds[0].worstP99Ms > 0 and .kinds[1].worstNewConnectionMs > 0 and .kinds[1].neighbourAnswers["201"] > 0' "$FOLDER/neighbours/neighbours.json"
  grep -q 'data-figure="neighbours-1"' "$FOLDER/neighbours/report.html"
}

@test "a p99 above the limit fails the run, and an unknown kind is refused" {
  run "$ROOT/tests/neighbours.sh" --home "$OWN_HOME" --no-build --out "$FOLDER/strict" --seconds 1 --p99-ms 1 none 3>&-
  exits 3
  has 'not beside none'
  run "$ROOT/tests/neighbours.sh" --home "$OWN_HOME" --no-build --out "$FOLDER/unknown" noisy 3>&-
  exits 2
  has "'noisy'"
}

@test "a load is received by targets, and hanging targets are called" {
  "$ROOT/loader.sh" --home "$OWN_HOME" -mode provision -tenants 2
  run "$ROOT/loader.sh" --home "$OWN_HOME" -mode cloud -calls-per-tenant 4 -partitions 4 -rate 20 -duration 2 -drain 60 -out "$FOLDER/calls" 3>&-
  exits 0
  has 'VERDICT: PASS'
  run "$ROOT/tests/neighbours.sh" --home "$OWN_HOME" --no-build --out "$FOLDER/hanging" --seconds 4 --p99-ms 60000 hanging-targets 3>&-
  exits 0
  jq -e '.kinds[0].neighbourAnswers["call that hangs"] > 0' "$FOLDER/hanging/neighbours.json"
}

@test "the scratch cell of a live cell gets that cell's certificate" {
  "$ROOT/tools/tenant.sh" --home "$OWN_HOME" create acme
  run kit_shell "series_options ladder '' --no-build --cell-mem 1 --home '$OWN_HOME' --out '$FOLDER/scratch'
    begin_points ladder; echo \"\${UP_OPTIONS[*]}\"" 3>&-
  exits 0
  has "--tls-cert $FOLDER/cert.pem --tls-key $FOLDER/key.pem"
}
