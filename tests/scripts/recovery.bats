#!/usr/bin/env bats
# The manual's commands that restore one cluster, replace the secrets, upgrade PostgreSQL and recover to a point in time,
# in this order on one cell. Needs PostgreSQL 18's programs on PATH or in QUEENCELL_PG_PROGRAMS. With an older version's
# in QUEENCELL_OLD_PG_PROGRAMS, the cell begins on that version.

load kit
load cells
load quick-java

setup_file() {
  load kit
  load cells
  need_jars_built
  BATS_TEST_TMPDIR=$BATS_FILE_TMPDIR open_folder
  export FOLDER CELL_HOME="$FOLDER/a cell" QUEENCELL_AOT=0 KEY PATH=${QUEENCELL_PG_PROGRAMS:+$QUEENCELL_PG_PROGRAMS:}$PATH
  local -a options=(--port-base "$(free_port_base)" --cap none --cell-cpus 1 --cell-mem 1)
  if [[ -n ${QUEENCELL_OLD_PG_PROGRAMS:-} ]]; then
    PATH=$QUEENCELL_OLD_PG_PROGRAMS:$PATH QUEENCELL_POSTGRES_FOLDER=/nonexistent kit up "${options[@]}" --pg system
  else
    copy_home "$CELL_HOME"
    kit up "${options[@]}"
  fi
  KEY=$(tenant create acme --plan bench --email ann@acme.test | grep -om 1 'qk_[A-Za-z0-9_-]*')
}

teardown_file() {
  load kit
  load cells
  kit down --purge >/dev/null 2>&1 || true
}

setup() { BACKUP=$FOLDER/backups/$BATS_TEST_NUMBER OWN_HOME=$FOLDER/new; }
teardown() { if [[ -d $OWN_HOME ]]; then own down --purge; fi; }

tenant() { "$ROOT/tools/tenant.sh" --home "$CELL_HOME" "$@" 3>&-; }
api() { curl -sS --noproxy '*' -H "Host: ${CLUSTER:-acme}.localhost" -H "Authorization: Bearer $KEY" "$(setting QUEENCELL_PROXY_URL)/api/v1/$1" "${@:2}"; }
push() { api push -d "{\"items\":[{\"queue\":\"$1\",\"payload\":\"$2\"}]}"; }
take() { api "pop/queue/$1?autoAck=true&batch=${2:-10}" | jq -r '[.messages[].data] | join(" ")'; }
encrypt() { api configure -d "{\"queue\":\"$1\",\"options\":{\"encryptionEnabled\":true}}"; }

# sql STATEMENT [pg|statepg]
sql() {
  local name=${2:-pg}
  PGPASSWORD=$(<"$CELL_HOME/secrets/$name-password") psql -XAt -U queencell -d "$(setting "QUEENCELL_${name^^}_JDBC_URL" | cut -d : -f 2-)" -c "$1"
}

iterations() { sql "SELECT substring(rolpassword FROM '([0-9]+):') FROM pg_authid WHERE rolname = user"; }
need_programs() { if [[ $(pg_verifybackup --version) != *') 18.'* ]]; then skip 'needs the programs of PostgreSQL 18'; fi; }

# await_archive: only the timeout archives the present files, which are far from full.
await_archive() {
  local name
  for name in pg statepg; do eventually 60 test -e "$WAL/$name/$(sql 'SELECT pg_walfile_name(pg_current_wal_lsn() - 1)' "$name")"; done
}

# follow COMMANDS: runs them as the manual's reader does.
follow() { (cd "$ROOT" && QUEENCELL_HOME=$CELL_HOME BACKUP=$BACKUP UNTIL=backup PG=embedded bash -euc "${1//vm-cell.sh up/vm-cell.sh up --no-build}" 3>&-); }

@test "a deleted queue comes back in a new cluster beside its original, whose data stays" {
  need_programs
  encrypt orders
  push orders read && push orders unread
  [[ $(take orders 1) == read ]]
  push jobs bad
  api ack -d "$(api pop/queue/jobs | jq '.messages[0] | {transactionId, partitionId, leaseId, status: "dlq"}')"
  api kv/shop/colour -X PUT -d '{"value":"at backup time","forever":true}'
  api timers -d '{"operations":[{"op":"schedule","queue":"reports","timerKey":"often","cron":"* * * * *","payload":"MQ=="}]}'
  follow "$(commands_of backup.md 'Back up')"
  api resources/queues/orders -X DELETE
  api kv/shop/colour -X PUT -d '{"value":"later","forever":true}'
  # What a run that was killed leaves.
  mkdir -p "$CELL_HOME"/scratch-restore/{secrets,pg/base}
  run kit status
  has "a killed restore has left a scratch cell with all tenants' data in $CELL_HOME/scratch-restore"

  run follow "$(commands_of restore.md 'Restore one cluster')"
  exits 0
  has 'acme-restored holds the backup of acme'
  has '1 dead letter'
  lacks 'register the cell'
  lacks 'restored the cell'
  [[ ! -e $CELL_HOME/scratch-restore ]]
  [[ $(api kv/shop/colour) == *later* && $(api dlq) == *bad* ]]

  CLUSTER=acme-restored KEY=$(grep -om 1 'qk_[A-Za-z0-9_-]*' <<<"$output")
  [[ $(take orders) == unread ]]
  [[ $(api kv/shop/colour) == *'at backup time'* && $(api dlq) == *bad* ]]
  [[ $(push orders new) == *push_blocked* ]]
  [[ $(sql "SELECT count(*) FROM queen.entries WHERE kind = 'schedules' AND attributes::jsonb @> '{\"blocked\":true,\"runs\":0}'") == 1 ]]
  [[ $(tenant members acme-restored) == *ann@acme.test*admin* ]]
}

@test "a deleted tenant comes back with the ages of the backup's time, and its cluster can be deleted" {
  need_programs
  CLUSTER=shop KEY=$(tenant create shop --email bob@shop.test | grep -om 1 'qk_[A-Za-z0-9_-]*')
  push orders one
  kit backup "$BACKUP"
  tenant delete shop --yes
  # No test can wait for a message to grow old, so the backup claims to be an hour later.
  sed -i "s/^AT_SECONDS=.*/AT_SECONDS=$((EPOCHSECONDS + 3600))/" "$BACKUP"/*/backup.env
  run tenant restore shop "$BACKUP" --as shop
  exits 0
  has '1 queue, 1 message, 0 dead letters'
  [[ $(api resources/queues) == *unauthorized* ]]
  KEY=$(tenant key shop | grep -om 1 'qk_[A-Za-z0-9_-]*')
  (($(date -d "$(api pop/queue/orders | jq -r '.messages[0].createdAt')" +%s) < EPOCHSECONDS - 3600))

  run tenant delete-cluster shop
  exits 2
  tenant delete-cluster shop --yes
  [[ $(tenant show shop --json | jq '.clusters | length') == 0 && $(api resources/queues) != *orders* ]]
}

# bats test_tags=breadth
@test "a restore overwrites nothing, and goes on where another was cut off" {
  need_programs
  push kept one
  follow "$(by_hand_backup)"
  other=$(tenant create acme --cluster other --plan bench | grep -om 1 'qk_[A-Za-z0-9_-]*')
  CLUSTER=other KEY=$other push mine stays
  run tenant restore acme "$BACKUP" --as other
  exits 1
  has 'holds data of the cluster already'
  lacks 'scratch cell'
  [[ $(CLUSTER=other KEY=$other take mine) == stays ]]

  other=$(tenant create acme --cluster again --plan bench | grep -om 1 'qk_[A-Za-z0-9_-]*')
  step="/internal/api/moves/%s?move=1&tenant=$(tenant show acme --json | jq -r '.clusters[] | select(.slug == "again") | .broker_tenant_uuid')"
  at_broker "${step/\%s/describe}" -X POST | at_broker "${step/\%s/expect}" --json @-
  tenant restore acme "$BACKUP" --as again
  [[ $(CLUSTER=again KEY=$other take kept) == one ]]
  run tenant restore acme "$BACKUP" --as again
  exits 0
  has 'was restored before'
}

@test "up refuses to go on without a secret that data depends on, and all nine can be replaced" {
  need_programs
  encrypt sealed
  push sealed before
  cp -a "$CELL_HOME/secrets" "$FOLDER/leaked"
  for name in queue-key sqs-secret; do
    rm "$CELL_HOME/secrets/$name"
    run kit up
    exits 1
    has "secrets/$name"
    [[ ! -e $CELL_HOME/secrets/$name ]]
    cp -p "$FOLDER/leaked/$name" "$CELL_HOME/secrets/"
  done
  sign_in() { curl -s --noproxy '*' -o /dev/null -w '%{http_code}' -c "$FOLDER/cookies" "$(setting QUEENCELL_PROXY_URL)/auth/login" -d email=operator@localhost --data-urlencode "password@$1"; }
  session() { curl -s --noproxy '*' -o /dev/null -w '%{http_code}' -b "$FOLDER/cookies" "$(setting QUEENCELL_PROXY_URL)/auth/security"; }
  sign_in "$FOLDER/leaked/operator-password"
  [[ $(session) == 200 ]]

  run follow "$(commands_of trouble.md 'Replace leaked secrets')"
  exits 0
  has 'have changed, so the cell restarts'
  push sealed after
  [[ $(take sealed) == 'before after' ]]
  [[ $(session) == 401 && $(sign_in "$FOLDER/leaked/operator-password") == 401 ]]
  [[ $(http_get "$(setting QUEENCELL_PORT_STATE)" /api/cp/cells "x-queen-cp-token: $(<"$FOLDER/leaked/admin-token")") == *' 401'* ]]
  for name in pg statepg; do
    PGPASSWORD=$(<"$FOLDER/leaked/$name-password") run psql -XU queencell -h 127.0.0.1 -p "$(setting "QUEENCELL_PORT_${name^^}")" -c '' postgres
    has 'password authentication failed'
  done
  [[ $(iterations) == 4096 ]]
}

# bats test_tags=breadth
@test "a password with one SCRAM iteration is hashed again" {
  need_programs
  sql "SET scram_iterations = 1; ALTER ROLE queencell PASSWORD '$(<"$CELL_HOME/secrets/pg-password")'"
  rm "$CELL_HOME/pg/queencell.password"
  [[ $(iterations) == 1 ]]
  kit down
  kit up
  [[ $(iterations) == 4096 ]]
}

# bats test_tags=breadth
@test "a major upgrade of PostgreSQL keeps every message" {
  need_programs
  encrypt carried
  push carried read && push carried unread
  [[ $(take carried 1) == read ]]
  kit up --targets trusted
  follow "$(commands_of upgrading.md 'A major version of PostgreSQL')"
  [[ $(sql 'SHOW server_version') == 18.* && $(setting QUEENCELL_LISTEN) == 127.0.0.1 && $(setting QUEENCELL_TARGETS) == trusted ]]
  [[ $(take carried) == unread ]]
}

# bats test_tags=breadth
@test "a base backup and an archive of the operator's own recover both servers to a point in time" {
  need_programs
  export WAL=$FOLDER/wal
  for name in pg statepg; do
    install -d -m 700 -o "$(setting QUEENCELL_SERVICE_USER)" "$WAL/$name"
    printf 'archive_mode=on\narchive_command="cp %%p %s/%%f"\narchive_timeout=2\n' "$WAL/$name" >>"$CELL_HOME/conf/$name.local.env"
  done
  follow './vm-cell.sh up'
  gone=$(tenant create gone | grep -om 1 'qk_[A-Za-z0-9_-]*')
  push replayed before
  # Before the base backup, whose checkpoint would start the timeout too.
  await_archive
  kill -KILL "$(sql "SELECT pid FROM pg_stat_activity WHERE backend_type = 'walwriter'")"
  eventually 60 grep -q 'not properly shut down' "$CELL_HOME/log/pg.log"
  eventually 60 sql 'CREATE TABLE public.after_the_crash ()'
  await_archive
  eventually 60 all_well
  follow "$(by_hand_backup)"

  push replayed between
  tenant delete gone --yes
  until=$(sql 'SELECT now()')
  push replayed after
  late=$(tenant create late | grep -om 1 'qk_[A-Za-z0-9_-]*')
  await_archive

  # recover WAL SETTING: as the manual of 1.0 had it.
  recover() {
    mkdir -p "$OWN_HOME/conf"
    for name in pg statepg; do printf '%s\n' "restore_command=\"cp $1/$name/%f %p\"" "$2" >"$OWN_HOME/conf/$name.local.env"; done
    own up --port-base "$(free_port_base)" --restore "$BACKUP"
  }
  run recover "$FOLDER/unmounted" ''
  exits 1
  has 'has restored no file from the archive'
  has 'to restore the base backup alone'
  run recover "$WAL" "recovery_target_time='$until'"
  exits 0
  [[ $(grep -cE 'replay the WAL of (state)?pg: .* last replayed commit is of 2[-0-9]+T[:.0-9]+Z$' <<<"$output") == 2 ]]
  CELL_HOME=$OWN_HOME
  [[ $(take replayed) == 'before between' ]]
  [[ $(CLUSTER=gone KEY=$gone api resources/queues) == *'"error"'* && $(CLUSTER=late KEY=$late api resources/queues) == *'"error"'* ]]
  [[ $(sql "SELECT count(*) FROM queen_proxy.tenants WHERE slug IN ('gone', 'late') AND status = 'active'" statepg) == 0 ]]
}
