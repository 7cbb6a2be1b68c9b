#!/usr/bin/env bats
# The tests leave the caller's databases, processes and folders alone. No test here sends a signal that has an effect.
# shellcheck disable=SC2016 # text for other shells: $ is meant literally

load kit

LISTENER=''
setup() { cd "$BATS_TEST_TMPDIR" || return; }
teardown() { if [[ -n $LISTENER ]]; then kill "$LISTENER"; fi; }

# as_first_bats COMMANDS: runs them as a test that its caller starts with plain `bats`.
as_first_bats() {
  mkdir -p tests/scripts
  ln -s "$ROOT/tests/runner" tests/
  printf 'load %q\n%s inner {\n%s\n}\n' "$ROOT/tests/scripts/kit" @test "$1" >tests/scripts/inner.bats
  TEST_ENVIRONMENT_CLEARED='' bats tests/scripts/inner.bats 3>&-
}

# start_listener: sets PORT. Each connection adds a line to the file `connections`.
start_listener() {
  python3 -uc '
import socket
server = socket.create_server(("127.0.0.1", 0))
print(server.getsockname()[1])
while True:
    print(server.accept()[1])' >connections 3>&- &
  LISTENER=$!
  eventually 30 test -s connections
  PORT=$(<connections)
}

@test "a test gets the caller's settings for tests, and none for a cell" {
  QUEENCELL_PG=theirs QUEENCELL_STATE_PG=theirs QUEENCELL_HOME=theirs QUEEN_URL=theirs PGHOST=theirs CELL_HOME=theirs QUEENCELL_PYTHON=mine \
    as_first_bats 'env >inner.env'
  run cat inner.env
  has QUEENCELL_PYTHON=mine
  lacks theirs
}

# bats test_tags=breadth
@test "the cell of check.sh makes no connection to the caller's database or cell" {
  start_listener
  open_folder
  url=postgres://queen:secret@127.0.0.1:$PORT/queen
  env -C "$ROOT" TEST_ENVIRONMENT_CLEARED= "TEST_RUN_FOLDER=$FOLDER" "QUEENCELL_PG=$url" "QUEENCELL_STATE_PG=$url" "QUEENCELL_HOME=$FOLDER/theirs" \
    "QUEEN_URL=http://127.0.0.1:$PORT" bash -c 'source tests/runner/maven.sh && tests/runner/whole-cell.sh' 3>&-
  [[ $(<connections) == "$PORT" && ! -e $FOLDER/theirs ]]
}

@test "no script signals 0, 1 or their groups" {
  run kit_shell 'kill() { echo "${*: -1}"; }; send_signal 0 0 -0 00 1 -1 01 "" - x 2 -2 10 -31'
  [[ ${lines[*]} == '2 -2 10 -31' ]]
}

@test "no test signals 0, 1 or their groups" {
  # shellcheck disable=SC2317 # kill calls it
  recorded_kill() { builtin() { echo "sent $*"; } && kill "$@"; }
  for target in 0 -0 1 -1; do
    run recorded_kill -s CONT -- 12 "$target"
    exits 1
    lacks sent
  done
  run recorded_kill -0 10
  has 'sent kill -0 10'
}

@test "a teardown signals no pid that the caller's environment could supply" {
  # A default, as in ${PID:-}, shows that the file does not always set the variable.
  run awk '/^teardown\(\)/ {on = 1} on && /\$\{[A-Z_]+:-\}/ && !/QUEENCELL_/ {print FILENAME ": " $0} /^(teardown\(\).*)?\}$/ {on = 0}' "$ROOT"/tests/scripts/*.bats
  exits 0
  [[ -z $output ]]
}

@test "a private folder for temporary files stays private" {
  mkdir -m 0700 private
  TMPDIR=$PWD/private as_first_bats 'open_folder && [[ $(stat -c %A "$BATS_RUN_TMPDIR") == *x ]]'
  [[ $(stat -c %a private) == 700 ]]
}
