#!/usr/bin/env bats
# runpt.sh with a load generator that the test writes: the scripts and the sampler are the real ones,
# in a copy of the repository's scripts beside which the loader's place can be taken.

load kit
load quick-java

setup() {
  RUNPT_ROOT=$BATS_TEST_TMPDIR/root
  CELL=$BATS_TEST_TMPDIR/home
  RECORD=$BATS_TEST_TMPDIR/out
  mkdir -p -- "$RUNPT_ROOT/tools" "$CELL/run" "$CELL/lib"
  cp -r -- "$ROOT/tools/lib" "$RUNPT_ROOT/tools/lib"
  cp -- "$ROOT/runpt.sh" "$RUNPT_ROOT/runpt.sh"
  cp -- "$ROOT/tools/report.sh" "$RUNPT_ROOT/tools/report.sh"
  if [[ ! -f $ROOT/tools/measure/target/measure.jar ]]; then skip 'tools/measure/target/measure.jar is not built'; fi
  mkdir -p -- "$RUNPT_ROOT/tools/measure/target"
  ln -s -- "$ROOT/tools/measure/target/measure.jar" "$RUNPT_ROOT/tools/measure/target/measure.jar"
  # Nothing listens on port 1: the sampler has a machine to look at and no database.
  cat >"$CELL/cell.env" <<'END'
QUEENCELL_CAP='none'
QUEENCELL_CAPPED='false'
QUEENCELL_PG_JDBC_URL='jdbc:postgresql://127.0.0.1:1/queencell'
QUEENCELL_PG_USER='queencell'
QUEENCELL_PG_PASSWORD_FILE=''
END
  : >"$CELL/up"
}

POINT=''
teardown() {
  if [[ -z $POINT ]]; then return 0; fi
  # The third signal ends a loader that does not listen.
  for _ in 1 2 3; do
    kill -TERM "$POINT" 2>/dev/null || return 0
    eventually 1 gone "$POINT" 2>/dev/null || true
  done
  eventually 40 gone "$POINT"
}

# loader < TEXT: what loader.sh does; its arguments are in $RECORD-arguments.
loader() {
  {
    printf '#!/usr/bin/env bash\nprintf "%%s\\n" "$@" >%q\n' "$RECORD-arguments"
    cat
  } >"$RUNPT_ROOT/loader.sh"
  chmod 0755 -- "$RUNPT_ROOT/loader.sh"
}

# record_line [EXTRA]: a line for a loader that leaves a run record.
record_line() {
  printf 'printf %%s %q >%q\n' \
    "{\"runId\":\"p1\",\"verdict\":\"PASS\",\"offeredPerSec\":10,\"deliveredPerSec\":10,\"latencyMs\":{\"p50\":1.5}${1:-}}" \
    "$RECORD/p1.json"
}

runpt() { run "$RUNPT_ROOT/runpt.sh" --home "$CELL" "$@"; }

wrong() {
  runpt "$@"
  exits 2
  [[ ${lines[0]} == 'runpt.sh: '* ]]
}

summary() { tr -d ' \n' <"$RECORD/p1.summary.json"; }

@test "it explains itself with -h, with one example" {
  run "$ROOT/runpt.sh" -h
  exits 0
  [[ ${lines[0]} == 'Usage: runpt.sh'* ]]
  [[ $(grep -c '^Example: ' <<<"$output") == 1 ]]
}

# bats test_tags=breadth
@test "the load begins only after the cell's warm-up, whose progress is shown; a bound of 0 waits for none" {
  cd "$BATS_TEST_TMPDIR"
  echo '{"warming":true,"warmUpPercent":40}' >live
  timeout 600 python3 -u -m http.server --bind 127.0.0.1 0 >served 2>requests 3>&- &
  POINT=$!
  eventually 20 grep -q port served
  echo "QUEENCELL_BROKER_URL='http://127.0.0.1:$(awk '{print $6}' served)'" >>"$CELL/cell.env"
  loader <<<'cat live; exit 2'
  QUEENCELL_WARM_UP_MS=0 runpt "$RECORD" p1 -- -mode max
  has '"warming":true'
  sed -i 's/^PROGRESS_LINE_EVERY_S=.*/PROGRESS_LINE_EVERY_S=1/' "$RUNPT_ROOT/tools/lib/progress.sh"
  (eventually 60 grep -qs "wait for the cell's warm-up: broker 40%" said && echo 'is warm' >live) 3>&- &
  QUEENCELL_WARM_UP_MS='' "$RUNPT_ROOT/runpt.sh" --home "$CELL" "$RECORD" p1 -- -mode max >said 2>&1 || true
  grep -q 'is warm' said
}

@test "a wrong command line ends with 2 and says what is accepted" {
  wrong
  has 'it takes OUTDIR and RUN-ID, and got 0 of them'
  wrong "$RECORD" -- -mode max
  has 'got 1 of them'
  wrong "$RECORD" p1
  has "the loader's options are missing; they come after --"
  wrong "$RECORD" p1 --
  has "the loader's options are missing"
  wrong "$RECORD" p1 -mode max
  has "no option '-mode'; the loader's options come after --"
  wrong "$RECORD" p1 p2 -- -mode max
  has "unexpected argument 'p2'"
  for id in ../p1 .p1 -p1 'p 1' 'p/1' "$(printf 'p%.0s' {1..101})"; do
    wrong "$RECORD" "$id" -- -mode max
  done
}

# bats test_tags=breadth
@test "a crossed threshold ends a point that passed with 4, and a shape brings its options and tenants" {
  loader <<END
if [[ \$* == *provision* ]]; then exec echo "made \${*: -1} tenants"; fi
$(record_line ',"latencyMs":{"p99":30}')
END
  runpt --force --shape s2 --p99-limit-ms 20 --report "$RECORD" p1 -- -tenants 2
  exits 4
  has 'made 2 tenants'
  has 'CROSSED: p99 is 30.0 ms, and the limit is 20'
  grep -q 'THRESHOLD CROSSED' "$RECORD/report.html"
  [[ $(paste -sd' ' "$RECORD-arguments") == *'-target broker -tenants 2 -out'* ]]
  wrong --growth-limit-mib much "$RECORD" p2 -- -mode max
  wrong --shape s9 "$RECORD" p2 -- -rate 1
}

@test "what runpt.sh gives to the loader can't be given again" {
  for option in -out --out=/x -run-id=p2 --run-id -home; do
    wrong "$RECORD" p1 -- -mode max "$option" x
    has 'is set by runpt.sh'
  done
}

@test "without a cell, and with one that is down, it ends with 1" {
  rm -- "$CELL/up"
  runpt "$RECORD" p1 -- -mode max
  exits 1
  has "the cell in $CELL is down"
  rm -- "$CELL/cell.env"
  runpt "$RECORD" p1 -- -mode max
  exits 1
  has "no cell in $CELL"
  [[ ! -e $RECORD ]]
}

@test "the loader's status is the script's, and its options arrive with the place of the record" {
  for status_wanted in 0 3; do
    rm -rf -- "$RECORD"
    loader <<<"echo so it went; exit $status_wanted"
    runpt "$RECORD" p1 -- -mode cloud -note 'two words'
    exits "$status_wanted"
    has 'so it went'
    has 'the loader left no run record'
    [[ $(<"$RECORD/p1.stdout") == 'so it went' ]]
    [[ $(<"$RECORD-arguments") == "--home"$'\n'"$CELL"$'\n-mode\ncloud\n-note\ntwo words\n-out\n'"$RECORD"$'\n-run-id\np1' ]]
    [[ ! -e $CELL/run/point.lock ]]
  done
}

# bats test_tags=breadth
@test "a point that never began leaves nothing, keeps its message and status, and can be taken again" {
  # Exit status 2: the loader refused its options. Status 1: it ended before the load.
  for status_wanted in 2 1; do
    rm -rf -- "$RECORD"
    loader <<<"echo 'no such rate'; exit $status_wanted"
    runpt "$RECORD" p1 -- -mode cloud -rate abc
    exits "$status_wanted"
    has 'no such rate'
    has "the point never began; nothing of 'p1' is left"
    [[ ! -e $RECORD ]]
    # A folder and another point's files that were there stay.
    mkdir -- "$RECORD"
    : >"$RECORD/p1-b.cpu.csv"
    runpt "$RECORD" p1 -- -mode cloud -rate abc
    exits "$status_wanted"
    [[ $(ls -- "$RECORD") == p1-b.cpu.csv ]]
  done
  loader < <(record_line)
  runpt "$RECORD" p1 -- -mode cloud -rate 10
  exits 0
  [[ -e $RECORD/p1.summary.json ]]
}

# bats test_tags=breadth
@test "a load that was broken off without a record keeps what there is" {
  mkdir -- "$RECORD"
  loader <<<"printf 'seconds\\n' >'$RECORD/p1-interval.csv'; exit 1"
  runpt "$RECORD" p1 -- -mode cloud
  exits 1
  has 'the loader left no run record'
  [[ -e $RECORD/p1.stdout && -e $RECORD/p1-interval.csv ]]
}

@test "a run leaves every file and a summary, and prints it" {
  loader < <(
    record_line
    echo "until ((\$(grep -c ,loader,proc, '$RECORD/p1.cpu.csv') >= 2 || SECONDS > 60)); do sleep 0.2; done"
  )
  runpt "$RECORD" p1 -- -mode max
  exits 0
  has 'p1  PASS'
  has 'offered 10.0/s'
  for file in stdout shape.txt cpu.csv pg.csv waits.csv threads.csv metrics.csv sample.json summary.json json; do
    [[ -e $RECORD/p1.$file ]] || {
      echo "no $file"
      return 1
    }
  done
  [[ $(grep -c ',loader,proc,' "$RECORD/p1.cpu.csv") -ge 2 ]]
  [[ $(summary) == *'"capped":false'* ]]
  # There is no database behind the URL: said, and nothing else lost by it.
  [[ $(<"$RECORD/p1.sample.json") == *'database'*'refused'* ]]
}

# bats test_tags=breadth
@test "the screen gets only what the table does not tell, and the file all that the loader printed" {
  local counts='duplicate 0 extra 0 cross 0 order 0 refused 0 failed 0 shed 0 PASS'
  local -a kept=(
    '     5s offered 10/s accepted 10/s delivered 10/s shed 0/s open 0 inflight 0 push-p99 1.0ms e2e-p99 2.0ms errors 0 | loader'
    '    10s offered 0/s accepted 0/s delivered 0/s shed 0/s open 7 inflight 0 push-p99 0.0ms e2e-p99 0.0ms errors 0 | loader'
    "tenant 1 accepted 50 delivered 43 missing 0 backlog 7 $counts"
    "tenant 2 accepted 50 delivered 50 missing 0 backlog 0 ${counts/refused 0/refused 10} (enforced)"
    'tenant 3 accepted 50 delivered 5 refused 0 failed 0 shed 0 UNVERIFIED'
    'ack                 ms: mean 1.00'
  ) dropped=(
    '    11s offered 0/s accepted 0/s delivered 0/s shed 0/s open 0 inflight 0 push-p99 0.0ms e2e-p99 0.0ms errors 0 | loader'
    "tenant 0 accepted 50 delivered 50 missing 0 backlog 0 $counts"
    'offered 10.0/s achieved 10.0/s delivered 10.0/s over 5.0 s, shed 0'
    'end to end          ms: mean 1.50'
    'VERDICT: PASS; rate held'
  )
  printf '%s\n' "${kept[@]}" "${dropped[@]}" >"$BATS_TEST_TMPDIR/printed"
  loader <<<"$(record_line); cat '$BATS_TEST_TMPDIR/printed'"
  runpt "$RECORD" p1 -- -mode cloud
  exits 0
  for line in "${kept[@]}"; do has "$line"; done
  for line in "${dropped[@]}"; do lacks "$line"; done
  cmp -- "$BATS_TEST_TMPDIR/printed" "$RECORD/p1.stdout"
}

@test "a record is never written over" {
  mkdir -- "$RECORD"
  : >"$RECORD/p1.cpu.csv"
  wrong "$RECORD" p1 -- -mode max
  has "there is a record of 'p1'"
}

# start_point: a point in the background whose loader runs until $BATS_TEST_TMPDIR/end is there.
start_point() {
  # A background command of a script starts with SIGINT ignored; one at a terminal does not.
  env --default-signal=INT "$RUNPT_ROOT/runpt.sh" --home "$CELL" "$RECORD" p1 -- -mode max >"$BATS_TEST_TMPDIR/said" 2>&1 3>&- &
  POINT=$!
  eventually 120 test -s "$RECORD/p1.stdout"
}

# bats test_tags=breadth
@test "one point at a time; what a killed one left is taken over" {
  loader <<<"echo runs; until [[ -e $BATS_TEST_TMPDIR/end ]]; do sleep 0.05; done"
  start_point
  [[ $(<"$CELL/run/point.lock") == "$POINT" ]]
  runpt "$RECORD" p2 -- -mode max
  exits 1
  has "another point is running on this cell (process $POINT)"
  : >"$BATS_TEST_TMPDIR/end"
  wait "$POINT"
  [[ ! -e $CELL/run/point.lock ]]
  for left_behind in 999999999 "$BASHPID" '' nonsense; do
    printf '%s\n' "$left_behind" >"$CELL/run/point.lock"
    rm -rf -- "$RECORD"
    runpt "$RECORD" p1 -- -mode max
    exits 0
  done
}

# bats test_tags=breadth
@test "Ctrl-C lets the loader finish its partial record, and leaves what there is" {
  loader < <(
    printf 'trap %q TERM\necho runs\n' "$(record_line ',"partial":true'); exit 130"
    echo 'while :; do sleep 0.05; done'
  )
  start_point
  kill -INT "$POINT"
  status=0
  wait "$POINT" || status=$?
  output=$(<"$BATS_TEST_TMPDIR/said")
  exits 130
  has 'the run was cut short'
  [[ $(summary) == *'"partial":true'* ]]
  [[ $(<"$RECORD/p1.sample.json") == *'"endedEpochMs" : 1'* ]]
  [[ ! -e $CELL/run/point.lock ]]
}

# bats test_tags=breadth
@test "Ctrl-C before the loader listens is an interruption, too" {
  loader <<<'echo runs; while :; do sleep 0.05; done'
  start_point
  kill -INT "$POINT"
  status=0
  wait "$POINT" || status=$?
  output=$(<"$BATS_TEST_TMPDIR/said")
  exits 130
  has 'the point never began'
}

# bats test_tags=breadth
@test "a sampler that dies in the middle is told and does not end the run" {
  loader < <(
    record_line
    echo "echo runs; until [[ -e $BATS_TEST_TMPDIR/end ]]; do sleep 0.05; done; exit 3"
  )
  start_point
  sampler=$(pgrep -f -- "sample --home $CELL ")
  kill -KILL "$sampler"
  eventually 10 gone "$sampler"
  : >"$BATS_TEST_TMPDIR/end"
  status=0
  wait "$POINT" || status=$?
  output=$(<"$BATS_TEST_TMPDIR/said")
  exits 3
  has 'the sampler died during the run'
  [[ -e $RECORD/p1.summary.json ]]
}

# bats test_tags=breadth
@test "a script that is killed takes its sampler along" {
  loader <<<"echo runs; until [[ -e $BATS_TEST_TMPDIR/end ]]; do sleep 0.05; done"
  start_point
  sampler=$(pgrep -f -- "sample --home $CELL ")
  kill -KILL "$POINT"
  eventually 20 gone "$sampler"
  : >"$BATS_TEST_TMPDIR/end"
}

# bats test_tags=breadth
@test "beside busy processes it refuses; with --force the record says so" {
  loader < <(record_line)
  # One hog takes a CPU; a tenth of a larger machine takes more of them.
  hogs=()
  for ((i = 0; i * 10 <= $(nproc); i++)); do
    bash -c 'while :; do :; done' queencell-hog 3>&- &
    hogs+=($!)
  done
  QUEENCELL_FORCE_POINT=0 runpt "$RECORD" p1 -- -mode max
  refusal_status=$status refusal=$output
  QUEENCELL_FORCE_POINT=0 runpt --force "$RECORD" p1 -- -mode max
  kill -KILL "${hogs[@]}"
  exits 0
  [[ $(grep -ciE 'busy|quiet|other programs' <<<"$output") == 1 ]]
  has 'DOUBTFUL: busy machine; '
  [[ $(summary) == *'"quiet":false,"forced":true'* ]]
  grep -q '^neighbours before: .*the machine is not quiet enough' "$RECORD/p1.shape.txt"
  status=$refusal_status output=$refusal
  exits 1
  has 'the machine is not quiet enough to measure: others use '
  has 'or measure anyway with --force'
  has "nothing of 'p1' is left"
}

# bats test_tags=breadth
@test "beside a point of another cell it refuses" {
  loader <<<"echo runs; until [[ -e $BATS_TEST_TMPDIR/end ]]; do sleep 0.05; done"
  start_point
  cp -r -- "$CELL" "$CELL-b"
  rm -- "$CELL-b/run/point.lock"
  QUEENCELL_FORCE_POINT=0 run "$RUNPT_ROOT/runpt.sh" --home "$CELL-b" "$RECORD-b" p2 -- -mode max
  exits 1
  has 'another point runs on this machine and would disturb this one'
  has "process $POINT"
  [[ ! -e $RECORD-b ]]
  : >"$BATS_TEST_TMPDIR/end"
  wait "$POINT"
}

# bats test_tags=breadth
@test "a sampler that can't start is told and does not end the run" {
  rm -- "$RUNPT_ROOT/tools/measure/target/measure.jar"
  : >"$RUNPT_ROOT/tools/measure/target/measure.jar"
  loader <<<'exit 0'
  runpt "$RECORD" p1 -- -mode max
  exits 0
  has 'sampling did not begin'
}

@test "without the jar that measures there is no point, but what builds it" {
  rm -- "$RUNPT_ROOT/tools/measure/target/measure.jar"
  loader <<<'exit 0'
  runpt "$RECORD" p1 -- -mode max
  exits 1
  has 'tools/measure/target/measure.jar is not built'
  has '-pl :measure -am package'
  [[ ! -e $RECORD ]]
}
