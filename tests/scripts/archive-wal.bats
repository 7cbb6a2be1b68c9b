#!/usr/bin/env bats
# archive-wal.sh on a data directory without a server.

load kit

NEARLY_FULL=$((1 << 40))

setup() {
  open_folder
  ARCHIVE=$FOLDER/archive MARKS=$FOLDER/pg/pg_wal/archive_status
  mkdir -p "$ARCHIVE" "$MARKS" "$FOLDER"/{lib,run,jdk/bin}
  cp "$ROOT/tools/lib/archive-wal.sh" "$FOLDER/lib/"
  ln -s /bin/true "$FOLDER/jdk/bin/java"
  printf '%s\n' "QUEENCELL_JDK='$FOLDER/jdk'" QUEENCELL_PG_{JDBC_URL,USER,PASSWORD_FILE}= >"$FOLDER/cell.env"
  cd "$FOLDER/pg" || return
}

name() { printf '00000001%016X' "$1"; }

# finish FIRST LAST: segments of 4 MiB that wait for the archiver.
finish() {
  local number
  for number in $(seq "$1" "$2"); do
    echo "$number" >"pg_wal/$(name "$number")"
    truncate -s 4M "pg_wal/$(name "$number")"
    touch -d "@$number" "$MARKS/$(name "$number").ready"
  done
}

# put NUMBER [KEPT-MIB [SECONDS]]
put() { bash "$FOLDER/lib/archive-wal.sh" put "$ARCHIVE" pg "${2:-0}" "${3:-600}" "pg_wal/$(name "$1")"; }
get() { bash "$FOLDER/lib/archive-wal.sh" get "$ARCHIVE" "$(name 9)" 4194304 "$FOLDER/requests" "$(name "$1")" "$FOLDER/got"; }

@test "a segment is compressed, and comes back only whole, as does an uncompressed one" {
  finish 1 2
  put 1
  (($(stat -c %s "$ARCHIVE/$(name 1).gz") < 65536))
  cp "pg_wal/$(name 2)" "$ARCHIVE/"
  for number in 1 2; do
    get "$number"
    cmp "$FOLDER/got" "pg_wal/$(name "$number")"
    truncate -s -4 "$ARCHIVE/$(name "$number")"*
    run get "$number"
    exits 1
  done
}

@test "a segment may be archived twice, but not with another content" {
  finish 1 2
  cp "pg_wal/$(name 2)" "$ARCHIVE/"
  put 1
  for number in 1 2; do
    put "$number"
    echo other 1<>"pg_wal/$(name "$number")"
    run put "$number"
    exits 1
    has 'has another content'
  done
  [[ ! -e $ARCHIVE/$(name 2).gz ]]
}

# hold_share: a flush on the share lasts until the file `released` is there, and leaves its process id in `flushing`.
hold_share() {
  fake sync <<<"if [[ \$* == *.gz.part ]]; then echo \$\$ >'$FOLDER/flushing'; until [[ -e '$FOLDER/released' ]]; do sleep 0.1; done; fi"
}

teardown() { touch "$FOLDER/released"; }

@test "a slow copy goes on through the looks at the disk, and a full disk keeps 64 MiB of waiting WAL" {
  finish 1 16
  hold_share
  fake basename <<<"exec $(command -v basename) \"\$@\""
  put 1 "$NEARLY_FULL" 0.1 3>&- &
  has_looked() { [[ -s $FOLDER/flushing ]] && (($(grep -c ready "$FAKES/basename.calls") > 3)); }
  eventually 30 has_looked
  touch "$FOLDER/released"
  wait "$!"
  get 1
  cmp "$FOLDER/got" "pg_wal/$(name 1)"
  [[ ! -e $MARKS/given-up.ready ]]
}

@test "a copy ends with its server, whether that is shut down or has crashed" {
  finish 1 1
  hold_share
  env --default-signal=QUIT bash "$FOLDER/lib/archive-wal.sh" put "$ARCHIVE" pg 0 0.1 "pg_wal/$(name 1)" 3>&- &
  eventually 30 test -s "$FOLDER/flushing"
  kill -s QUIT "$!"
  eventually 30 gone "$(<"$FOLDER/flushing")"

  bash -c 'echo $$' >postmaster.pid
  run put 1 0 0.1
  exits 1
  has 'the server is gone'
}

@test "waiting WAL is given up only on a disk that is nearly full, also while the share hangs" {
  finish 1 17
  put 17
  rm "$FOLDER/run/pg.archived" "$MARKS/$(name 17).ready"
  hold_share
  put 1 "$NEARLY_FULL" 0.1 3>&- &
  eventually 30 test -s "$FOLDER/flushing"
  [[ ! -e $MARKS/given-up.ready ]]
  finish 17 17
  wait "$!"
  eventually 30 gone "$(<"$FOLDER/flushing")"
  [[ $(cd "$MARKS" && echo *.ready) == "$(name 1).ready given-up.ready" && $(<"$MARKS/given-up.ready") == "$(name 17)" ]]
  rm "$MARKS/$(name 1).ready"
  finish 18 34
  # The note of a base backup at the head of the queue does not hold it up.
  bash "$FOLDER/lib/archive-wal.sh" put "$ARCHIVE" pg "$NEARLY_FULL" 1 "pg_wal/$(name 17).00000028.backup"
  [[ $(<"$MARKS/given-up.ready") == "$(name 34)" && $(stat -c %Y "$MARKS/given-up.ready") == 1 && ! -e $FOLDER/run/pg.archived ]]
}

@test "a segment that can't be flushed is not archived" {
  finish 1 1
  fake sync <<<'exit 1'
  run put 1
  exits 1
  [[ ! -e $ARCHIVE/$(name 1).gz ]]
}

@test "every sync has -d or -f, without which that of uutils flushes the whole machine and reports no failure" {
  run git -C "$ROOT" grep -nE '(^ *|(&&|then|;) )sync( +(-- |")|$)' -- '*.sh' '*/src/main/*.java'
  exits 1
}
