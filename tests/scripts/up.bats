#!/usr/bin/env bats
# What goes wrong while a cell comes up, and the less usual ways to bring one up, on real processes. The first three
# tests are steps of one new cell; each other has a home of its own. Runs as root and as anyone else. Needs the jars.
# shellcheck disable=SC2016 # text for other shells: $ is meant literally

load kit
load cells
load quick-java

setup_file() {
  load kit
  load cells
  need_jars_built
  BATS_TEST_TMPDIR=$BATS_FILE_TMPDIR open_folder
  export FOLDER BASE CELL_HOME=$FOLDER/first
  BASE=$(free_port_base)
  mkdir -p "$FOLDER/postgresql/18"
  ln -sfn "$(kit_shell 'find_jdk; QUEENCELL_HOME=/nonexistent; cell_jar pg install')" "$FOLDER/postgresql/18/bin"
}

teardown_file() { kit down --purge >/dev/null 2>&1 || true; }

setup() {
  FIRST_UP=(env QUEENCELL_AOT=0 "QUEENCELL_POSTGRES_FOLDER=$FOLDER/postgresql" "$ROOT/vm-cell.sh" up --no-build --home "$CELL_HOME"
    --port-base "$BASE" --cell-cpus 1 --cell-mem 1 --pg system)
}

# Every home that a test makes of its own is taken down after it; an `up` that a failed test left would
# hold it, and its ports.
OWN_HOME='' up=''
teardown() {
  if [[ -n $up ]] && alive "$up"; then
    kill -TERM "$up"
    wait "$up" || true
  fi
  if [[ -n $OWN_HOME && -d $OWN_HOME ]]; then "$ROOT/vm-cell.sh" down --purge --home "$OWN_HOME" >/dev/null 2>&1 || true; fi
}

@test "an interrupted up leaves nothing half up" {
  "${FIRST_UP[@]}" >"$BATS_TEST_TMPDIR/out" 2>&1 3>&- &
  up=$!
  eventually 180 test -s "$CELL_HOME/run/state.pid"
  kill -TERM "$up"
  status=0
  wait "$up" || status=$?
  [[ $status == 130 ]]
  grep -q 'stopped what this call had started' "$BATS_TEST_TMPDIR/out"
  nothing_runs "$CELL_HOME"
  run kit status
  exits 4
}

@test "a service that fails ends the up with its step, its own words and where to look, nothing left" {
  mkdir -p "$CELL_HOME/conf"
  echo 'QUEENCELL_STATE_PORT=none' >"$CELL_HOME/conf/state.local.env"
  run "${FIRST_UP[@]}" 3>&-
  rm "$CELL_HOME/conf/state.local.env"
  exits 1
  has 'vm-cell.sh: start queencell-state and queencell-broker: the process ended (status 1'
  has "QUEENCELL_STATE_PORT is 'none'"
  has "look further: $ROOT/vm-cell.sh logs state --home $CELL_HOME"
  has 'stopped what this call had started: pg statepg state broker'
  nothing_runs "$CELL_HOME"
  run kit status
  exits 4
  run kit logs state
  exits 0
  has "QUEENCELL_STATE_PORT is 'none'"
  run kit logs
  exits 0
}

@test "the same home then comes up: --pg system finds a PostgreSQL of this machine, PGSS=1 preloads its statistics, --cap none is loud" {
  OWN_HOME=$CELL_HOME
  PGSS=1 run "${FIRST_UP[@]}" --cap none 3>&-
  exits 0
  has "find PostgreSQL: PostgreSQL 18 in $FOLDER/postgresql/18/bin"
  has '*** THIS CELL RUNS UNCAPPED (asked for)'
  has '*** UNCAPPED'
  run own psql <<<'SELECT count(*) > 0 AS tracked FROM pg_stat_statements;'
  exits 0
  grep -qE '\bt(rue)?\b' <<<"$output"
  grep -qx "QUEENCELL_CAPPED='false'" "$OWN_HOME/cell.env"
  run own up --cell-cpus 2
  exits 1
  has 'this cell runs without a cap'
  run own down --purge
  exits 0
}

# bats test_tags=breadth
@test "a training run that is broken off leaves neither process nor half a cache" {
  OWN_HOME=$FOLDER/training
  copy_home "$OWN_HOME"
  "$ROOT/vm-cell.sh" up --no-build --home "$OWN_HOME" --port-base "$BASE" --cell-cpus 1 --cell-mem 1 >"$BATS_TEST_TMPDIR/out" 2>&1 3>&- &
  up=$!
  eventually 180 test -s "$OWN_HOME/run/proxy.training"
  kill -TERM "$up"
  status=0
  wait "$up" || status=$?
  [[ $status == 130 ]]
  nothing_runs "$OWN_HOME"
  [[ -z $(find "$OWN_HOME/lib" -name '*.aot*') ]]
}

# bats test_tags=breadth
@test "the next up finishes one that was killed, on a data folder that was there before; an up beside it says who is at it" {
  OWN_HOME=$FOLDER/killed
  mkdir -p "$OWN_HOME/pg/lost+found"
  "$ROOT/vm-cell.sh" up --no-build --home "$OWN_HOME" --port-base "$BASE" --cell-cpus 1 --cell-mem 1 >"$BATS_TEST_TMPDIR/out" 2>&1 3>&- &
  up=$!
  eventually 180 test -s "$OWN_HOME/run/broker.training"
  kill -KILL "$up"
  wait "$up" || true
  eventually 30 flock -n "$OWN_HOME/.lock" true
  : >"$OWN_HOME/.lock"
  own up >"$BATS_TEST_TMPDIR/out" 2>&1 &
  up=$!
  eventually 180 test -s "$OWN_HOME/.lock"
  run own up --port-base "$BASE"
  exits 1
  has 'another command is changing this cell (process '
  wait "$up"
  output=$(<"$BATS_TEST_TMPDIR/out")
  has 'stop what an unfinished up had started'
  has 'register the cell'
  has ":$((BASE + 4))/console"
  # From another folder, with the home in the environment.
  cd /
  QUEENCELL_HOME=$OWN_HOME run "$ROOT/vm-cell.sh" status
  exits 0
  own down
  nothing_runs "$OWN_HOME"
  QUEENCELL_HOME=$OWN_HOME run "$ROOT/vm-cell.sh" down --purge
  exits 0
  [[ ! -e $OWN_HOME ]]
}

@test "--pg system without one says what to install" {
  OWN_HOME=$FOLDER/none
  mkdir -p "$FOLDER/no-postgresql"
  QUEENCELL_POSTGRES_FOLDER=$FOLDER/no-postgresql PATH=/usr/bin:/bin run own up --port-base "$BASE" --pg system
  exits 1
  has '--pg system needs PostgreSQL 16 or newer'
  has 'or use --pg embedded'
}

@test "--pg system refuses a PostgreSQL that is too old and tells which it found" {
  OWN_HOME=$FOLDER/old
  for place in postgresql/15 bin; do
    mkdir -p "$FOLDER/too-old/$place/bin"
    printf '#!/bin/sh\necho "postgres (PostgreSQL) 15.4 (Debian 15.4-1)"\n' >"$FOLDER/too-old/$place/bin/postgres"
    printf '#!/bin/sh\n' >"$FOLDER/too-old/$place/bin/initdb"
    chmod -R a+rx "$FOLDER/too-old"
  done
  QUEENCELL_POSTGRES_FOLDER=$FOLDER/too-old/postgresql PATH=$FOLDER/too-old/bin/bin:/usr/bin:/bin run own up --port-base "$BASE" --pg system
  exits 1
  has '--pg system needs PostgreSQL 16 or newer with postgres and initdb; found only 15; install one'
  nothing_runs "$OWN_HOME"
  run own status
  exits 4
}

@test "--pg system takes the version of the cell's data, and the newest only for a new cell" {
  local places=$FOLDER/versions data=$FOLDER/versions/home/pg major
  for major in 91 92; do
    mkdir -p "$places/$major/bin"
    printf '#!/bin/sh\necho "postgres (PostgreSQL) %s.1"\n' "$major" | tee "$places/$major/bin/initdb" >"$places/$major/bin/postgres"
  done
  mkdir -p "$data"
  chmod -R a+rx "$places"
  find="QUEENCELL_HOME='$places/home' QUEENCELL_PG_MODE=system QUEENCELL_POSTGRES_FOLDER='$places'; find_account; find_system_postgres; echo \"\$QUEENCELL_PG_BIN\""
  [[ $(kit_shell "$find") == "$places/92/bin" ]]
  echo 91 >"$data/PG_VERSION"
  [[ $(kit_shell "$find") == "$places/91/bin" ]]
  echo 90 >"$data/PG_VERSION"
  run kit_shell "$find"
  exits 1
  has 'was created by PostgreSQL 90, which is not installed'
  lacks purge
}

@test "an up that fails is not remembered: the settings are those from before it, or none" {
  OWN_HOME=$FOLDER/forgotten
  run own up --port-base "$BASE" --cell-cpus 1 --cell-mem 1 --pg postgres://u:p@127.0.0.1:1/db
  exits 1
  has "127.0.0.1:1 can't hold the messages"
  [[ ! -e $OWN_HOME/cell.env && ! -e $OWN_HOME/secrets/pg-external-password ]]
  printf '%s\n' "QUEENCELL_CELL_CPUS='1.5'" "QUEENCELL_PORT_BASE='$BASE'" "QUEENCELL_PG_MODE='embedded'" >"$OWN_HOME/cell.env"
  cp -- "$OWN_HOME/cell.env" "$BATS_TEST_TMPDIR/before"
  run own up --cell-cpus 1 --cell-mem 1 --pg postgres://u:p@127.0.0.1:1/db
  exits 1
  cmp "$OWN_HOME/cell.env" "$BATS_TEST_TMPDIR/before"
  [[ ! -e $OWN_HOME/secrets/pg-external-password ]]
}

@test "a full disk is one clear line" {
  if ((EUID != 0)); then skip 'only root can mount a small disk'; fi
  OWN_HOME=$FOLDER/full
  mkdir -p "$OWN_HOME"
  mount -t tmpfs -o size=64m tmpfs "$OWN_HOME"
  run own up --port-base "$BASE" --cell-cpus 1 --cell-mem 1
  umount "$OWN_HOME"
  exits 1
  has 'MiB are free where'
  has 'a cell needs 512 MiB'
}

@test "a parent that can't be written is one clear line" {
  mkdir -p "$BATS_TEST_TMPDIR/file"
  : >"$BATS_TEST_TMPDIR/file/x"
  run "$ROOT/vm-cell.sh" up --no-build --home "$BATS_TEST_TMPDIR/file/x/home"
  exits 1
  has "can't create the home"
}

# bats test_tags=breadth
@test "a new jar or JDK asks for training, which also works for a service that has a cache" {
  mkdir -p "$FOLDER/one-new"/{lib,log,run,conf}
  run kit_shell "QUEENCELL_HOME='$FOLDER/one-new' QUEENCELL_AOT=1"'
    find_jdk; find_account; take_settings; install_jars; own "$QUEENCELL_HOME/run"
    for unit in "${AOT_UNITS[@]}"; do echo former >"$QUEENCELL_HOME/run/$unit.aot" && keep_cache "$unit"; done
    aot_wanted || echo "nothing is new"
    QUEENCELL_JDK=/another aot_wanted && echo "training for another JDK"
    touch -d 2020-01-01 "$QUEENCELL_HOME/lib/broker.jar"
    has_aot_cache broker || echo "training for a touched jar"
    echo former >"$QUEENCELL_HOME/lib/proxy.jar"
    install_jars
    aot_wanted && echo "training after $STEP_NOTE"
    # A program that ends at once trains much faster than a service.
    cp "$QUEENCELL_HOME"/lib/{cell,broker}.jar
    train_unit broker
    wait_until "$AOT_WRITE_DEADLINE_MS" is_gone "${TRAINED_PIDS[0]}"
    keep_cache broker'
  exits 0
  has 'nothing is new'
  has 'training for another JDK'
  has 'training for a touched jar'
  has 'training after 1 of 4 jars copied'
}
