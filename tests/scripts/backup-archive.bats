#!/usr/bin/env bats
# The three commands at the top of docs/operators/backup.md, and what can go wrong with them, in this order on one cell.
# Needs PostgreSQL 18's programs on PATH or in QUEENCELL_PG_PROGRAMS.

load kit
load cells
load quick-java

setup_file() {
  load kit
  load cells
  need_jars_built
  BATS_TEST_TMPDIR=$BATS_FILE_TMPDIR open_folder
  export FOLDER CELL_HOME="$FOLDER/a cell" SHARE="$FOLDER/a share" QUEENCELL_AOT=0 PATH=${QUEENCELL_PG_PROGRAMS:+$QUEENCELL_PG_PROGRAMS:}$PATH
  if [[ $(pg_verifybackup --version) != *') 18.'* ]]; then skip 'needs the programs of PostgreSQL 18'; fi
  copy_home "$CELL_HOME"
  mkdir "$CELL_HOME/conf"
  echo archive_timeout=2 | tee "$CELL_HOME"/conf/{pg,statepg}.local.env
  follow 1 --port-base "$(free_port_base)" --cap none --cell-cpus 1 --cell-mem 1 >"$FOLDER/first-up" 2>&1
}

teardown_file() {
  load kit
  load cells
  kit down --purge >/dev/null 2>&1 || true
}

setup() { OWN_HOME=$FOLDER/new; }
teardown() { if [[ -d $OWN_HOME ]]; then own down --purge; fi; }

# follow NUMBER WORD…: runs that one of the page's three commands, with further words.
follow() {
  local command
  command=$(commands_of backup.md 'Lose at most a minute' | sed -n "$1 { s/#.*//; s/ up / up --no-build /; s|/mnt/share|\"\$SHARE\"|; s/NEW/\"\$OWN_HOME\"/; p }")
  (cd "$ROOT" && QUEENCELL_HOME=$CELL_HOME OWN_HOME=${OWN_HOME:-} bash -euc "$command \"\$@\"" bash "${@:2}" 3>&-)
}

recover() { follow 3 --port-base "$(free_port_base)" "$@"; }
broker() { at_broker "/api/v1/$1" "${@:2}"; }
push() { broker push -d "{\"items\":[{\"queue\":\"q$BATS_TEST_NUMBER\",\"payload\":\"$1\"}]}"; }
recovered() { CELL_HOME=$OWN_HOME broker "pop/queue/q$BATS_TEST_NUMBER?autoAck=true&batch=10" | jq -r '[.messages[].data] | join(" ")'; }
folder() { printf '%s/wal/%s' "$SHARE" "$(setting "QUEENCELL_${1^^}_ARCHIVE")"; }
markers() { find "$(folder pg)/markers" -type f | wc -l; }
sql() { PGPASSWORD=$(<"$CELL_HOME/secrets/pg-password") psql -XAt -U queencell -d "$(setting QUEENCELL_PG_JDBC_URL | cut -d : -f 2-)" -c "$1"; }

# archived: waits for the file with the last commit, which only the timeout finishes, and prints its path.
archived() {
  local file
  file=$(folder pg)/$(sql 'SELECT pg_walfile_name(pg_current_wal_lsn() - 1)').gz
  sql "SELECT pg_logical_emit_message(true, 'a', 'b')" >/dev/null
  eventually 60 test -e "$file" && printf '%s' "$file"
}

@test "a recovery has all that was archived, and refuses a missing share or file" {
  output=$(<"$FOLDER/first-up")
  has "is on the cell's own disk"
  has '*** recovery needs a new backup'
  push before
  [[ ! -e $CELL_HOME/pg/pg_wal/archive_status/backed-up ]]
  follow 2 2>"$FOLDER/mail"
  [[ ! -s $FOLDER/mail && -e $CELL_HOME/pg/pg_wal/archive_status/backed-up ]]
  run kit status
  has "kept since the backup $SHARE/backups/2"
  has 'the cell could be recovered up to 2'
  push between && archived
  push lost
  file=$(archived)
  push after && archived

  mv "$SHARE/wal" "$SHARE/moved"
  run recover
  mv "$SHARE/moved" "$SHARE/wal"
  exits 1
  has 'Is the share mounted'

  mv "$file" "$FOLDER/taken"
  run recover
  mv "$FOLDER/taken" "$file"
  exits 1
  has "${file%.gz} is missing or damaged"

  run recover
  exits 0
  [[ $(grep -cE "replay the WAL of (state)?pg: .*; the archive's newest file is of 2[-0-9]+T[:.0-9]+Z$" <<<"$output") == 2 ]]
  [[ $(recovered) == 'before between lost after' ]]
  [[ $(CELL_HOME=$OWN_HOME sql 'SHOW archive_mode') == on && $(CELL_HOME=$OWN_HOME folder pg) == "$SHARE"/wal/pg-* ]]
  [[ $(CELL_HOME=$OWN_HOME folder pg) != "$(folder pg)" ]]
}

@test "one cluster comes back as it was a moment before its queue was deleted" {
  tenant() { "$ROOT/tools/tenant.sh" --home "$CELL_HOME" "$@" 3>&-; }
  api() { curl -fsS --noproxy '*' -H "Host: $1.localhost" -H "Authorization: Bearer $key" "$(setting QUEENCELL_PROXY_URL)/api/v1/$2" "${@:3}"; }
  follow 2
  key=$(tenant create shop | grep -om 1 'qk_[A-Za-z0-9_-]*')
  api shop push -d '{"items":[{"queue":"orders","payload":"after the backup"}]}'
  until=$(sql 'SELECT now()')
  api shop resources/queues/orders -X DELETE
  run tenant restore shop "$SHARE/backups" --until "$until"
  exits 0
  key=$(tenant key shop-restored | grep -om 1 'qk_[A-Za-z0-9_-]*')
  [[ $(api shop-restored 'pop/queue/orders?batch=200') == *'after the backup'* ]]
}

@test "the time that a refusal names accepts the loss, also from an archive that has moved" {
  follow 2
  push kept && archived
  push lost
  file=$(archived)
  push after && archived
  # The archivers go on renaming their unfinished files.
  mkdir "$SHARE/moved"
  env -C "$SHARE/wal" find . ! -name '*.part' -type f -exec cp -a --parents -t ../moved {} +
  truncate -s 100 "${file/\/wal\//\/moved\/}"
  run recover --from-archive "$SHARE/moved"
  exits 1
  has 'is missing or damaged'
  [[ $output =~ --until\ (2[^ ]+) ]]
  own up --until "${BASH_REMATCH[1]}"
  [[ $(recovered) == kept ]]
}

# bats test_tags=breadth
@test "a time takes the backup before it, and a second folder of backups keeps its WAL" {
  kit backup "$SHARE/weekly" --keep 1
  push early
  until=$(sql 'SELECT now()')
  push late
  kit backup "$SHARE/backups" --keep 1
  [[ $(markers) == 2 && $(find "$(folder pg)" -maxdepth 1 -name '0*' -printf '%.24f\n' | sort | head -n 1) == $(find "$(folder pg)/markers" -type f -printf '%f\n' | sort | head -n 1) ]]
  run recover --until "$until"
  exits 1
  has 'has no backup with a base backup that had ended by'
  recover --restore "$SHARE/weekly" --until "$until"
  [[ $(recovered) == early ]]
}

# bats test_tags=breadth
@test "without its share the cell restarts and serves, and a backup has its dumps, deletes nothing and fails" {
  kit backup "$SHARE/outage" --keep 1
  former=$(folder pg)
  mv "$SHARE/wal" "$SHARE/away"
  push unarchived
  run kit down
  exits 0
  has 'the archive lacks the last WAL files of pg'
  run follow 1
  exits 0
  has 'is the share mounted?'
  [[ ! -e $SHARE/wal ]]
  push meanwhile
  run kit backup "$SHARE/outage" --keep 1
  exits 1
  has 'has only the dumps'
  [[ $(find "$SHARE/outage" -name pg.dump | wc -l) == 2 ]]
  run recover --restore "$SHARE/outage" --from-archive "$SHARE/away"
  exits 1
  has 'are newer; restore that backup with --until backup'

  mv "$SHARE/away" "$SHARE/wal"
  archived
  [[ $(folder pg) == "$former" ]]
  run own up --port-base "$(free_port_base)" --restore "$SHARE/outage"
  exits 2
  has 'add --until latest'
}

# bats test_tags=breadth
@test "WAL that was given up leaves the cell serving and unhealthy, and no replay crosses the gap, until the next backup" {
  follow 2
  push kept && archived
  # Only the threshold is made up: every disk is nearly full.
  command=$(sql 'SHOW archive_command' | sed -E "s/ pg [0-9]+ / pg $((1 << 40)) /; s/'/''/g")
  sql "ALTER SYSTEM SET archive_command = '$command'" && sql 'SELECT pg_reload_conf()'
  mv "$SHARE/wal" "$SHARE/away"
  push lost
  lost=$CELL_HOME/pg/pg_wal/$(sql 'SELECT pg_walfile_name(pg_current_wal_lsn() - 1)')
  for _ in {1..19}; do sql "SELECT pg_logical_emit_message(true, 'a', 'b'), pg_switch_wal()"; done
  eventually 120 test -e "$CELL_HOME/pg/pg_wal/archive_status/given-up.ready"
  mv "$SHARE/away" "$SHARE/wal"
  sql 'ALTER SYSTEM RESET archive_command' && sql 'SELECT pg_reload_conf()'
  push after && archived
  [[ ! -e $(folder pg)/${lost##*/}.gz ]]

  run kit status
  exits 3
  has 'pg has given up WAL'
  kit up
  run recover
  exits 1
  has 'is missing or damaged'

  follow 2
  kit status
  recover
  [[ $(recovered) == 'kept lost after' ]]
}

# bats test_tags=breadth
@test "a base backup that is damaged is left out, and no older backup gives way to the dumps" {
  kit backup "$SHARE/damaged" --keep 1
  fake pg_basebackup <<<"$(command -v pg_basebackup) \"\$@\" || exit; for one in \"\$@\"; do if [[ \$one == *.base ]]; then truncate -s -9000 \"\$one/base.tar.gz\"; fi; done"
  for _ in 1 2; do
    run kit backup "$SHARE/damaged" --keep 1
    exits 1
    has 'verify the base backup of pg: it is damaged'
  done
  [[ $(find "$SHARE/damaged" -name pg.base | wc -l) == 1 && $(find "$SHARE/damaged" -name pg.dump | wc -l) == 3 ]]
}

# bats test_tags=breadth
@test "a changed secret asks for a backup, and an older backup recovers across it" {
  kit backup "$SHARE/backups" --keep 1
  openssl rand -hex 32 >"$CELL_HOME/secrets/pg-password"
  run kit up
  has 'recovery needs a new backup, since a secret or a key has changed'
  push later && archived
  recover
  [[ $(recovered) == later && $(CELL_HOME=$OWN_HOME folder pg) != "$(folder pg)" ]]

  # That cell has taken over by mistake, and it backs up beside production.
  own backup "$SHARE/backups" --keep 1
  own down --purge
  push last && archived
  run recover
  exits 1
  has 'may be a rehearsal'
}

# bats test_tags=breadth
@test "a rollback, a copy, and switching off and on leave the folder, which goes with its last backup" {
  echo 'archive_command=/bin/true' >>"$CELL_HOME/conf/pg.local.env"
  run kit up
  exits 1
  has "--archive can't work beside archive_command"
  sed -i /archive_command/d "$CELL_HOME/conf/pg.local.env"

  former=$(folder pg)
  kit down
  cp -a "$CELL_HOME" "$OWN_HOME"
  run own up
  has '*** WAL archiving is off'
  [[ $(CELL_HOME=$OWN_HOME sql 'SHOW archive_mode') == off && ! -e $former/ended ]]
  own down --purge

  install -D -t "$CELL_HOME/before-upgrade" "$CELL_HOME"/{cell.env,lib/*.jar}
  touch "$CELL_HOME/before-upgrade/made"
  run kit rollback
  has 'WAL archiving is off after a rollback'
  [[ $(<"$former/ended") == *'rolled back'* ]]
  follow 1
  [[ $(folder pg) != "$former" ]]

  former=$(folder pg)
  kit backup "$SHARE/last" --keep 1
  kit up --archive off
  [[ $(sql 'SHOW archive_mode') == off && -d $former ]]
  follow 1
  kit backup "$SHARE/last" --keep 1
  [[ $(markers) == 1 && ! -e $former ]]
}
