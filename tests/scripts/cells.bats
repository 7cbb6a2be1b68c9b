#!/usr/bin/env bats
# The commands of docs/operators/cells.md on two whole cells, in two journeys whose steps run in order. Needs
# PostgreSQL 18's programs on PATH or in QUEENCELL_PG_PROGRAMS.

load kit
load cells
load quick-java

setup_file() {
  need_jars_built
  BATS_TEST_TMPDIR=$BATS_FILE_TMPDIR open_folder
  export QUEENCELL_AOT=0 PATH=${QUEENCELL_PG_PROGRAMS:+$QUEENCELL_PG_PROGRAMS:}$PATH
  if [[ $(pg_dump --version) != *') 18.'* ]]; then skip 'needs the programs of PostgreSQL 18'; fi
  FIRST_PORTS=$(free_port_base) SECOND_PORTS=$(free_port_base)
  export FOLDER FIRST=$FOLDER/first SECOND=$FOLDER/second CELL_HOME=$FOLDER/first FIRST_PORTS SECOND_PORTS
  export STATE_PG=postgres://queen:secret@127.0.0.1:$((FIRST_PORTS + 10))/postgres
}

teardown_file() { end_cells; }

setup() { declare -gA PORTS=([$FIRST]=$FIRST_PORTS [$SECOND]=$SECOND_PORTS); }

# begin_cells: a new first cell, whose tenant acme has an encrypted queue, and no second one.
begin_cells() {
  end_cells
  copy_home "$FIRST"
  on "$FIRST" './vm-cell.sh up --targets public'
  on "$FIRST" 'tools/tenant.sh create acme --plan bench' | grep -om 1 'qk_[A-Za-z0-9_-]*' >"$FOLDER/key"
  api configure -d '{"queue":"orders","options":{"encryptionEnabled":true}}'
}

end_cells() {
  local CELL_HOME
  for CELL_HOME in "$SECOND" "$FIRST"; do
    if [[ -d $CELL_HOME ]]; then kit down --purge; fi
  done
  if [[ -e $FOLDER/db/postmaster.pid ]]; then unprivileged programs/pg_ctl stop -D db -m immediate; fi
  rm -rf -- "$FIRST" "$SECOND" "$FIRST-backups" "$SECOND-backups"
}

unprivileged() (
  cd "$FOLDER" || exit
  if ((EUID == 0)); then set -- setpriv --reuid nobody --regid "$(id -g nobody)" --clear-groups "$@"; fi
  "$@" 3>&-
)

# start_own_postgres: the server of STATE_PG. It takes the embedded server's programs, since those on PATH may lie in root's home.
start_own_postgres() {
  ln -s "$(setting QUEENCELL_PG_BIN)" "$FOLDER/programs"
  echo secret >"$FOLDER/password"
  unprivileged programs/initdb -D db -U queen -E UTF8 --locale C --auth scram-sha-256 --pwfile password --no-sync
  unprivileged programs/pg_ctl start -D "$FOLDER/db" -l db.log -o "-p $((FIRST_PORTS + 10)) -c unix_socket_directories= -c fsync=off"
}

# on HOME COMMANDS: runs them as the manual's reader does on the machine of that home.
on() {
  local up="vm-cell.sh up --no-build --port-base ${PORTS[$1]} --cap none --cell-cpus 1 --cell-mem 1"
  (cd "$ROOT" && QUEENCELL_HOME=$1 BACKUP=$1-backups ADDRESS=127.0.0.1 LISTEN=127.0.0.1 JOIN=$FOLDER/join.tar \
    bash -euo pipefail -c "${2//vm-cell.sh up/$up}" 3>&-)
}

page() { commands_of cells.md "$1"; }
api() { curl -fsS --noproxy '*' -H 'Host: acme.localhost' -H "Authorization: Bearer $(<"$FOLDER/key")" "$(setting QUEENCELL_PROXY_URL)/api/v1/$1" "${@:2}"; }
push() { api push -d "{\"items\":[{\"queue\":\"orders\",\"payload\":\"$1\"}]}"; }
take() { api 'pop/queue/orders?autoAck=true&batch=10' | jq -r '[.messages[].data] | join(" ")'; }
back_up() { on "$1" "$(commands_of backup.md 'Back up')"; }

# register_as_image: what the image's state container does at each start.
register_as_image() (
  set -a
  # shellcheck source=/dev/null # written by up
  source "$CELL_HOME/cell.env"
  ROOT=$ROOT QUEENCELL_STATE_CELL=$QUEENCELL_CELL_SLUG QUEENCELL_STATE_PORT=$QUEENCELL_PORT_STATE \
    bash -c "$(sed '/^ROOT=/d; /^case /,$d' "$ROOT/packaging/image/entrypoint.sh")
      ROOT=\$QUEENCELL_HOME JAVA=\$QUEENCELL_JDK/bin/java; register"
)

@test "shared state: the first cell's tenant state moves to a server of its own" {
  begin_cells
  start_own_postgres
  push one
  on "$FIRST" "$(page 'Share the tenant state')"
}

@test "shared state: a second cell joins, and tells when its options disagree" {
  on "$FIRST" "$(page 'Add a cell' | sed '/^mkdir/,$d')"
  run on "$SECOND" "$(page 'Add a cell' | sed -n '/^mkdir/,$p')"
  exits 0
  lacks 'did not get the password'
  has "2 proxies share the tenants' limits"
  lacks disagree
  run on "$SECOND" './vm-cell.sh up --targets off'
  has 'they disagree: 1 with --enforce 1 --targets off; 1 with --enforce 1 --targets public'
  [[ $(CELL_HOME=$SECOND api sqs/credentials -X POST) == "$(api sqs/credentials -X POST)" ]]
}

@test "shared state: a cluster moves to it, and it then can't be removed" {
  on "$FIRST" "$(page 'Move a cluster')"
  CELL_HOME=$SECOND push two
  run on "$FIRST" "$(page 'Remove a cell')"
  exits 1
  has 'still has clusters, such as acme'
}

# bats test_tags=breadth
@test "shared state: a drain waits for the cell's backup" {
  # This backup lasts until the drain has waited for it.
  fake pg_dump <<<"if [[ \$* == *queen_proxy* ]]; then touch '$FOLDER/dumping'; until grep -qs waiting '$FOLDER/drain'; do sleep 0.2; done; fi; exec $(command -v pg_dump) \"\$@\""
  back_up "$SECOND" >"$FOLDER/backup" &
  backup=$!
  eventually 60 test -e "$FOLDER/dumping"
  on "$FIRST" "$(page 'Retire a cell')" >"$FOLDER/drain" 2>&1
  wait "$backup"
  run cat "$FOLDER/backup" "$FOLDER/drain"
  lacks 'begins again'
  has 'waiting: cell second is being backed up'
  has '1 of 1: acme is on cell bench'
  has 'back up every cell, and stop this one'
}

# bats test_tags=breadth
@test "shared state: the drained cell is removed and stays removed, and no message is lost" {
  on "$SECOND" './vm-cell.sh down'
  on "$FIRST" "$(page 'Remove a cell')"
  run on "$SECOND" './vm-cell.sh up'
  exits 0
  has 'the cell second was removed'
  CELL_HOME=$SECOND register_as_image
  [[ $(on "$FIRST" 'tools/tenant.sh cells --json' | jq -r '[.cells[].slug] | join(" ")') == bench ]]
  [[ $(take) == 'one two' ]]
}

@test "mere broker: a cluster moves to it with its messages" {
  begin_cells
  mkdir "$SECOND"
  tar -C "$FIRST" -c secrets/{session-secret,sqs-secret,queue-key,operator-password} | tar -C "$SECOND" -x
  on "$SECOND" './vm-cell.sh up --listen-broker 127.0.0.1'
  on "$FIRST" "tools/tenant.sh cell second http://127.0.0.1:$((PORTS[$SECOND] + 3)) --capacity 200 --secret-file $SECOND/secrets/broker-token"
  push old
  back_up "$FIRST"
  on "$FIRST" "$(page 'Move a cluster')"
  [[ $(take) == old ]]
}

# bats test_tags=breadth
@test "mere broker: its refusal of the proxy's token is no fault of the tenant's API key" {
  local register="tools/tenant.sh cell second http://127.0.0.1:$((PORTS[$SECOND] + 3)) --capacity 200 --secret-file"
  on "$FIRST" "$register $FIRST/secrets/broker-token"
  run push refused
  has 503
  on "$FIRST" "$register $SECOND/secrets/broker-token"
  push new
}

# bats test_tags=breadth
@test "mere broker: its backup is recorded, and the cluster is restored from it" {
  back_up "$SECOND"
  on "$FIRST" "$(page "Record a broker's backup")"
  on "$FIRST" 'tools/tenant.sh cells --json' | jq -e '.cells[1].backup_age_seconds >= 0'
  run on "$FIRST" "tools/tenant.sh restore acme '$SECOND-backups'"
  exits 0
  has 'acme-restored holds the backup of acme'
  has '2 messages'
}

# bats test_tags=breadth
@test "mere broker: the cluster is found after the first cell's loss" {
  kit down --purge
  run on "$FIRST" "./vm-cell.sh up --restore '$FIRST-backups' --take-over"
  exits 0
  has 'acme is assigned to cell bench, but has moved to cell second'
  has 'which the tenant state does not know'
  run on "$FIRST" "$(page 'Check the cells after a restore')"
  exits 0
  has 'there are differences'
  has 'cell bench has a stale copy'
  [[ $(take) == new ]]
}
