#!/usr/bin/env bats
# A real cell meets a later release: these scripts and jars with one more migration. The tests are steps of one cell.

load kit
load cells
load quick-java
load sender

# later SQL: makes that release in LATER.
later() {
  local module migration=dev/queencell/state/schema/V999__later_format.sql
  mkdir -p "$LATER/${migration%/*}"
  (cd "$ROOT" && cp -R --parents vm-cell.sh tools/*.sh tools/lib "$LATER/")
  for module in cell state-db broker proxy loader tools/measure; do
    install -D -m 0644 "$ROOT/$module/target/${module##*/}.jar" "$LATER/$module/target/${module##*/}.jar"
  done
  echo "$1" >"$LATER/$migration"
  (cd "$LATER" && zip -q state-db/target/state-db.jar "$migration")
}

stored() { (cd "$OWN_HOME" && find pg pg/pg_wal/ statepg lib/*.jar -type f -exec cksum {} + | sort); }

setup_file() {
  need_jars_built
  BATS_TEST_TMPDIR=$BATS_FILE_TMPDIR open_folder
  export FOLDER OWN_HOME="$FOLDER/my cell" LATER=$FOLDER/later
  copy_home "$OWN_HOME"
  mv "$OWN_HOME/pg/pg_wal" "$FOLDER/wal"
  ln -s "$FOLDER/wal" "$OWN_HOME/pg/pg_wal"
  own up --port-base "$(free_port_base)" --cell-cpus 1 --cell-mem 1
  CELL_HOME=$OWN_HOME at_broker /api/v1/push -d '{"items":[{"queue":"q","payload":"from before"}]}'
  own down
  stored >"$FOLDER/before"
}

teardown_file() { own down --purge >/dev/null 2>&1 || true; }

@test "a failed upgrade names its migration, and the former release then refuses" {
  later 'SELECT 1 / 0;'
  ROOT=$LATER run own up
  exits 1
  has 'upgrade of the tenant state from '
  has ': V999 (later format)'
  has 'the upgrade is unfinished'
  run own up
  exits 1
  has 'or undo its unfinished upgrade with: '
}

@test "a rollback brings back every byte of the data and the jars, also of a linked pg_wal" {
  own rollback
  stored | diff "$FOLDER/before" -
}

@test "a good upgrade keeps the messages, and neither it nor a refused downgrade fails a push" {
  later 'CREATE TABLE public.later (n int);'
  own up
  begin_sending "$OWN_HOME"
  ROOT=$LATER run own up
  exits 0
  has 'copy the data for a rollback: '
  [[ $(own psql statepg <<<"SELECT 'rows ' || count(*) FROM public.later;") == *'rows 0'* ]]
  run own up
  exits 1
  has 'is newer than this release'
  end_sending
  CELL_HOME=$OWN_HOME run at_broker '/api/v1/pop/queue/q?batch=200'
  has 'from before'
}

@test "a finished upgrade has no rollback, and the former release leaves the home as it is" {
  own down
  run own rollback
  exits 1
  has 'has no unfinished upgrade'
  has "run the previous release's up; restore a backup only if"
  run own up
  exits 1
  [[ ${lines[-1]} == *'is newer than this release'*'lacks migration V999 (later format) of the tenant state'* ]]
  cmp "$LATER/state-db/target/state-db.jar" "$OWN_HOME/lib/state-db.jar"
}

@test "without room for the copy, and after an interrupted rollback, up changes nothing" {
  OWN_HOME=$FOLDER/full
  mkdir -p "$OWN_HOME/pg"
  touch "$OWN_HOME/cell.env"
  fake df <<<'echo "/dev/x 9 9 1024 1% /"'
  run own up
  exits 1
  has '1 MiB are free; free some space, or upgrade with --no-way-back'
  install -D /dev/null "$OWN_HOME/before-upgrade/restoring"
  run own up
  exits 1
  has 'a rollback was interrupted'
  [[ ! -e $OWN_HOME/lib/broker.jar ]]
}
