#!/usr/bin/env bats
# The wait for a slow start. With a deadline of 0, each check of the unit is followed by one reading of its progress.
# shellcheck disable=SC2016 # text for other shells: $ is meant literally

load kit

REPLAY=''
teardown() { if [[ -n $REPLAY ]]; then kill "$REPLAY"; fi; }

# start_with_progress_until CHECKS: a unit that is ready at the 30th check.
start_with_progress_until() {
  run kit_shell "last=$1"'
    UNIT_READY_DEADLINE_MS=0 checks=0
    is_ready() { ((++checks >= 30)); }
    read_progress() { PROGRESS_MARK=$((checks < last ? checks : last)) PROGRESS_TEXT="step $PROGRESS_MARK"; }
    if wait_while_progressing is_ready pg; then echo ready; else echo "gave up at check $checks"; fi'
}

@test "a start outlasts its deadline while it makes progress, and shows the progress" {
  start_with_progress_until 30
  has 'queencell-pg: step 29'
  [[ ${lines[-1]} == ready ]]
}

@test "a start fails one deadline after its last progress" {
  start_with_progress_until 10
  has 'gave up at check 16'
}

@test "a recovery makes progress only while its process works" {
  cd "$BATS_TEST_TMPDIR"
  mkdir pg log
  mkfifo wal
  exec 5<>wal
  (exec -a 'postgres: startup' cat) <&5 >replayed 3>&- &
  REPLAY=$!
  printf '%s\n' "$REPLAY" 2 3 4 5 6 7 starting >pg/postmaster.pid
  echo 'LOG:  redo in progress, current LSN: 0/1' >log/pg.log
  replay() { echo "$1" >&5 && eventually 10 grep -q "$1" replayed && eventually 10 grep -q sleeping "/proc/$REPLAY/status"; }
  progress() { kit_shell 'QUEENCELL_HOME=$PWD ACCOUNT_UID=0 ACCOUNT_GID=0; read_progress pg; echo "$PROGRESS_MARK $PROGRESS_TEXT"'; }
  replay first
  run progress
  has 'recovering: redo in progress, current LSN: 0/1'
  [[ $(progress) == "$output" ]]
  replay second
  [[ $(progress) != "$output" ]]
}
