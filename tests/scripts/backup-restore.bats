#!/usr/bin/env bats
# One cell's journey through the commands of docs/operators/backup.md, docs/operators/restore.md, docs/operators/trouble.md and
# docs/operators/upgrading.md. It begins with `up --archive`, and later gets TLS, addresses, a key and an archive of the
# operator's own. The steps run in order, and those of the gate rely on none that is tagged breadth.
# Needs PostgreSQL 18's programs on PATH or in QUEENCELL_PG_PROGRAMS.
# For `-f 'major upgrade'`, QUEENCELL_OLD_PG_PROGRAMS may name those of an older version, on which the cell then begins.
# shellcheck disable=SC2030,SC2031,SC2034 # a step chooses its cluster, backup and home by variables that the helpers read

load kit
load cells
load quick-java
load backup-restore

setup_file() {
  need_jars_built
  BATS_TEST_TMPDIR=$BATS_FILE_TMPDIR open_folder
  export FOLDER CELL_HOME="$FOLDER/a cell" SHARE="$FOLDER/a share" OWN_WAL=$FOLDER/wal OWN_HOME=$FOLDER/new REHEARSAL=$FOLDER/rehearsal
  export KEY QUEENCELL_AOT=0 PATH=${QUEENCELL_PG_PROGRAMS:+$QUEENCELL_PG_PROGRAMS:}$PATH
  if ! has_programs; then return 0; fi
  openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=cell -addext subjectAltName=IP:127.0.0.2 -keyout "$FOLDER/key.pem" -out "$FOLDER/cert.pem"
  chmod a+r "$FOLDER/key.pem"
  mkdir -p "$CELL_HOME/conf"
  echo archive_timeout=2 | tee "$CELL_HOME"/conf/{pg,statepg}.local.env
  local -a options=(--port-base "$(free_port_base)" --cell-cpus 1 --cell-mem 1 --cell first --enforce 1 --targets trusted)
  if [[ -n ${QUEENCELL_OLD_PG_PROGRAMS:-} ]]; then
    PATH=$QUEENCELL_OLD_PG_PROGRAMS:$PATH QUEENCELL_POSTGRES_FOLDER=/nonexistent switch_archive_on "${options[@]}" --pg system
  else
    switch_archive_on "${options[@]}"
  fi >"$FOLDER/first-up" 2>&1 || { cat "$FOLDER/first-up" && return 1; }
  KEY=$(tenant create acme --plan bench --email ann@acme.test | key_in)
}

teardown_file() {
  for CELL_HOME in "$REHEARSAL" "$CELL_HOME"; do kit down --purge >/dev/null 2>&1 || true; done
}

setup() {
  if ! has_programs; then skip 'needs the programs of PostgreSQL 18'; fi
  BACKUP=$FOLDER/backups/$BATS_TEST_NUMBER
}

teardown() {
  OWN_HOME=$FOLDER/new
  if [[ -d $OWN_HOME ]]; then own down --purge && rm -rf "$OWN_HOME"; fi
}

@test "archive: the timeout ends a WAL file that is far from full" {
  push log before
  await_archive_timeout
  prolong_archive_timeout
}

@test "archive: a recovery needs a first backup, and status then tells how far it would reach" {
  output=$(<"$FOLDER/first-up")
  has "is on the cell's own disk"
  has '*** recovery needs a new backup'
  [[ ! -e $CELL_HOME/pg/pg_wal/archive_status/backed-up ]]
  back_up_to_share 2>"$FOLDER/mail"
  [[ ! -s $FOLDER/mail && -e $CELL_HOME/pg/pg_wal/archive_status/backed-up ]]
  run kit status
  has "kept since the backup $SHARE/backups/2"
  has 'the cell could be recovered up to 2'
}

@test "archive: a recovery has what was pushed after the backup" {
  push recent archived
  archive_now
  recover
  [[ $(restored take recent) == archived ]]
}

# bats test_tags=breadth
@test "archive: a missing share or a damaged file is refused, and the time that the refusal names accepts the loss, also after a move of the archive" {
  push log between
  archive_now
  push log lost
  file=$(archive_folder pg)/$(last_wal pg).gz
  archive_now
  push log after
  archive_now

  mv "$SHARE/wal" "$SHARE/away"
  run recover
  mv "$SHARE/away" "$SHARE/wal"
  exits 1
  has 'Is the share mounted'

  # The archivers go on renaming their unfinished files.
  mkdir "$SHARE/moved"
  env -C "$SHARE/wal" find . ! -name '*.part' -type f -exec cp -a --parents -t ../moved {} +
  truncate -s 100 "${file/\/wal\//\/moved\/}"
  run recover --from-archive "$SHARE/moved"
  exits 1
  has 'is missing or damaged'
  [[ $output =~ --until\ (2[^ ]+) ]]
  own up --until "${BASH_REMATCH[1]}"
  [[ $(restored take log) == 'before between' ]]
}

# bats test_tags=breadth
@test "archive: a second folder of backups keeps its WAL, and a time before a folder's backups is refused" {
  kit backup "$SHARE/weekly" --keep 1
  until=$(sql 'SELECT now()')
  push log weekly
  kit backup "$SHARE/backups" --keep 1
  [[ $(markers | wc -l) == 2 && $(find "$(archive_folder pg)" -maxdepth 1 -name '0*' -printf '%.24f\n' | sort | head -n 1) == $(markers | head -n 1) ]]
  run recover --until "$until"
  exits 1
  has 'has no backup with a base backup that had ended by'
}

# bats test_tags=breadth
@test "archive: one cluster comes back as it was a moment before its queue was deleted, also from the older folder" {
  CLUSTER=mall KEY=$(tenant create mall | key_in)
  push orders early
  until=$(sql 'SELECT now()')
  push orders late
  api resources/queues/orders -fX DELETE
  tenant restore mall "$SHARE/weekly" --until "$until"
  CLUSTER=mall-restored KEY=$(tenant key mall-restored | key_in)
  [[ $(take orders) == early ]]
}

# bats test_tags=breadth
@test "archive: without its share the cell restarts and serves, and a backup has its dumps, deletes nothing and fails" {
  former=$(archive_folder pg)
  mv "$SHARE/wal" "$SHARE/away"
  push log unarchived
  run kit down
  exits 0
  has 'the archive lacks the last WAL files of pg'
  run switch_archive_on
  exits 0
  has 'is the share mounted?'
  [[ ! -e $SHARE/wal ]]
  push log meanwhile
  run kit backup "$SHARE/weekly" --keep 1
  exits 1
  has 'has only the dumps'
  [[ $(find "$SHARE/weekly" -name pg.dump | wc -l) == 2 ]]
  run recover --restore "$SHARE/weekly" --from-archive "$SHARE/away"
  exits 1
  has 'are newer; restore that backup with --until backup'

  mv "$SHARE/away" "$SHARE/wal"
  archive_now
  [[ $(archive_folder pg) == "$former" ]]
}

# bats test_tags=breadth
@test "archive: a restore that would leave out the archive's WAL must say so" {
  run own up --port-base "$(free_port_base)" --restore "$SHARE/weekly"
  exits 2
  has 'add --until latest'
}

# bats test_tags=breadth
@test "archive: a damaged base backup is left out, and failed backups displace no good one" {
  fake pg_basebackup <<<"$(command -v pg_basebackup) \"\$@\" || exit; for one in \"\$@\"; do if [[ \$one == *.base ]]; then truncate -s -9000 \"\$one/base.tar.gz\"; fi; done"
  run kit backup "$SHARE/weekly" --keep 1
  exits 1
  has 'verify the base backup of pg: it is damaged'
  [[ $(find "$SHARE/weekly" -name pg.base | wc -l) == 1 && $(find "$SHARE/weekly" -name pg.dump | wc -l) == 3 ]]
}

# bats test_tags=breadth
@test "archive: WAL that was given up leaves the cell serving and unhealthy, and no replay crosses the gap, until the next backup" {
  archive_now
  # Only the threshold is made up: every disk is nearly full.
  command=$(sql 'SHOW archive_command' | sed -E "s/ pg [0-9]+ / pg $((1 << 40)) /; s/'/''/g")
  sql "ALTER SYSTEM SET archive_command = '$command'"
  sql 'SELECT pg_reload_conf()'
  mv "$SHARE/wal" "$SHARE/away"
  push log given-up
  lost=$(last_wal pg)
  for _ in {1..19}; do sql "SELECT pg_logical_emit_message(true, 'a', 'b'), pg_switch_wal()"; done
  eventually 120 test -e "$CELL_HOME/pg/pg_wal/archive_status/given-up.ready"
  mv "$SHARE/away" "$SHARE/wal"
  sql 'ALTER SYSTEM RESET archive_command'
  sql 'SELECT pg_reload_conf()'
  push log beyond
  archive_now
  [[ ! -e $(archive_folder pg)/$lost.gz ]]

  run kit status
  exits 3
  has 'pg has deleted unarchived WAL'
  kit up
  run recover
  exits 1
  has 'is missing or damaged'

  back_up_to_share
  kit status
}

# bats test_tags=breadth
@test "secrets: up refuses to go on without one that data depends on" {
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
}

# bats test_tags=breadth
@test "secrets: a database's password alone counts as a change since the last backup" {
  digest() { kit_shell "QUEENCELL_HOME='$CELL_HOME'; load_cell_env; secrets_digest"; }
  [[ $(<"$CELL_HOME/conf/archive.unit.backup.json") == *"\"$(digest)\""* ]]
  openssl rand -hex 32 >"$CELL_HOME/secrets/pg-password"
  changed=$(digest)
  cp -p "$FOLDER/leaked/pg-password" "$CELL_HOME/secrets/"
  [[ $changed != "$(digest)" ]]
}

# bats test_tags=breadth
@test "secrets: all nine can be replaced, which asks for a backup" {
  sign_in() { at_proxy /auth/login -o /dev/null -w '%{http_code}' -c "$FOLDER/cookies" -d email=operator@localhost --data-urlencode "password@$1"; }
  session() { at_proxy /auth/security -o /dev/null -w '%{http_code}' -b "$FOLDER/cookies"; }
  sign_in "$FOLDER/leaked/operator-password"
  [[ $(session) == 200 ]]

  run follow "$(commands_of trouble.md 'Replace leaked secrets')"
  exits 0
  has 'have changed, so the cell restarts'
  has 'recovery needs a new backup, since a secret or a key has changed'
  [[ $(session) == 401 && $(sign_in "$FOLDER/leaked/operator-password") == 401 ]]
  [[ $(http_get "$(setting QUEENCELL_PORT_STATE)" /api/cp/cells "x-queen-cp-token: $(<"$FOLDER/leaked/admin-token")") == *' 401'* ]]
  for name in pg statepg; do
    PGPASSWORD=$(<"$FOLDER/leaked/$name-password") run psql -XU queencell -h 127.0.0.1 -p "$(setting "QUEENCELL_PORT_${name^^}")" -c '' postgres
    has 'password authentication failed'
  done
  [[ $(scram_iterations) == 4096 ]]
}

# bats test_tags=breadth
@test "archive: once a missing file is back, a recovery has all that was archived, across changed secrets; after a mistaken take-over, the next is refused" {
  push log missing
  file=$(archive_folder pg)/$(last_wal pg).gz
  archive_now
  push log last
  archive_now
  mv "$file" "$FOLDER/taken"
  run recover
  mv "$FOLDER/taken" "$file"
  exits 1
  has "${file%.gz} is missing or damaged"

  run recover
  exits 0
  [[ $(grep -cE "replay the WAL of (state)?pg: .*; the archive's newest file is of 2[-0-9]+T[:.0-9]+Z$" <<<"$output") == 2 ]]
  [[ $(restored take log 20) == 'before between lost after weekly unarchived meanwhile given-up beyond missing last' ]]
  [[ $(restored sql 'SHOW archive_mode') == on && $(restored archive_folder pg) == "$SHARE"/wal/pg-* ]]
  [[ $(restored archive_folder pg) != "$(archive_folder pg)" ]]

  own backup "$SHARE/backups" --keep 1
  own down --purge
  push log original
  archive_now
  run recover
  exits 1
  has 'may be a rehearsal'
}

# bats test_tags=breadth
@test "secrets: the former key and the new one open a queue's messages" {
  push sealed after
  [[ $(take sealed) == 'before after' ]]
}

@test "archive: an archive_command of the operator's own is refused beside it" {
  echo archive_command=/bin/true >>"$CELL_HOME/conf/pg.local.env"
  run kit up
  sed -i /archive_command/d "$CELL_HOME/conf/pg.local.env"
  exits 1
  has "--archive can't work beside archive_command"
}

# bats test_tags=breadth
@test "archive: a copy of the home, and a rollback, leave the folder" {
  former=$(archive_folder pg)
  kit down
  cp -a "$CELL_HOME" "$OWN_HOME"
  run own up
  has '*** WAL archiving is off'
  [[ $(restored sql 'SHOW archive_mode') == off && ! -e $former/ended ]]
  own down --purge

  install -D -t "$CELL_HOME/before-upgrade" "$CELL_HOME"/{cell.env,lib/*.jar}
  touch "$CELL_HOME/before-upgrade/made"
  run kit rollback
  has 'WAL archiving is off after a rollback'
  [[ $(<"$former/ended") == *'rolled back'* ]]
  switch_archive_on
  [[ $(archive_folder pg) != "$former" ]]
}

# bats test_tags=breadth
@test "archive: switching off and on leaves the folder, which goes with its last backup" {
  former=$(archive_folder pg)
  kit backup "$SHARE/last" --keep 1
  kit up --archive off
  [[ $(sql 'SHOW archive_mode') == off && -d $former ]]
  switch_archive_on
  kit backup "$SHARE/last" --keep 1
  [[ $(markers | wc -l) == 1 && ! -e $former ]]
}

# bats test_tags=breadth
@test "a major upgrade of PostgreSQL keeps every message" {
  encrypt carried
  push carried read
  push carried unread
  [[ $(take carried 1) == read ]]
  follow "$(commands_of upgrading.md 'A major version of PostgreSQL')"
  [[ $(sql 'SHOW server_version') == 18.* && $(setting QUEENCELL_LISTEN) == 127.0.0.1 && $(setting QUEENCELL_TARGETS) == trusted ]]
  [[ $(take carried) == unread ]]
}

@test "a start with TLS, addresses, a key and an archive of the operator's own also hashes a password of one SCRAM iteration again" {
  sql "SET scram_iterations = 1; ALTER ROLE queencell PASSWORD '$(<"$CELL_HOME/secrets/pg-password")'"
  rm "$CELL_HOME/pg/queencell.password"
  [[ $(scram_iterations) == 1 ]]
  kit down
  printf '%s\n' "QUEEN_ENCRYPTION_KEY=$(openssl rand -hex 32)" "FILE_BUFFER_DIR=$FOLDER/spool" >>"$CELL_HOME/conf/broker.local.env"
  echo QUEEN_PROXY_BIND_ADDR=127.0.0.2 >"$CELL_HOME/conf/proxy.local.env"
  for name in pg statepg; do
    install -d -m 700 -o "$(setting QUEENCELL_SERVICE_USER)" "$OWN_WAL/$name"
    printf 'archive_mode=on\narchive_command="cp %%p %s/%%f"\n' "$OWN_WAL/$name" >>"$CELL_HOME/conf/$name.local.env"
  done
  kit up --archive off --listen 127.0.0.2 --listen-broker 127.0.0.3 --tls-cert "$FOLDER/cert.pem" --tls-key "$FOLDER/key.pem"
  [[ $(scram_iterations) == 4096 ]]
}

# Keep this step after the major upgrade, which resets archive_timeout to 2 s, and before the next base backup,
# whose checkpoint would start the timeout and so hide the fault.
# bats test_tags=breadth
@test "own archive: the timeout counts from the start, and after a crash" {
  push replayed before
  await_archive_timeout
  kill -KILL "$(sql "SELECT pid FROM pg_stat_activity WHERE backend_type = 'walwriter'")"
  eventually 60 grep -q 'not properly shut down' "$CELL_HOME/log/pg.log"
  eventually 60 sql 'CREATE TABLE public.after_the_crash ()'
  await_archive_timeout
  prolong_archive_timeout
  eventually 60 all_well
}

@test "backups by the page and by hand are taken for the steps that follow; the page's has the keys, and no other secret" {
  tenant create shop --email bob@shop.test | key_in >"$FOLDER/shop.key"
  tenant create gone | key_in >"$FOLDER/gone.key"
  CLUSTER=shop KEY=$(<"$FOLDER/shop.key") push orders one
  for queue in orders rehearsed dumped copied; do
    encrypt "$queue"
    push "$queue" read
    push "$queue" unread
    [[ $(take "$queue" 1) == read ]]
  done
  push jobs bad
  api ack -d "$(api pop/queue/jobs | jq '.messages[0] | {transactionId, partitionId, leaseId, status: "dlq"}')"
  api kv/shop/colour -X PUT -d '{"value":"at backup time","forever":true}'
  api resources/queues/mail/target -fX PUT -d "{\"url\":\"$(setting QUEENCELL_PROXY_URL)/\",\"secrets\":[\"whsec_$(openssl rand -base64 32)\"]}"
  api timers -d '{"operations":[{"op":"schedule","queue":"reports","timerKey":"often","cron":"* * * * *","payload":"MQ=="}]}'

  BACKUP=$FOLDER/backups/dumps follow "$(commands_of backup.md 'Back up')"
  BACKUP=$FOLDER/backups/by-hand follow "$(<"$ROOT/tests/scripts/by-hand-backup.txt")"
  for queue in rehearsed dumped copied; do push "$queue" later; done
  [[ $(cd "$FOLDER"/backups/dumps/*/secrets && echo *) == 'queue-key sqs-secret' ]]
}

# bats test_tags=breadth
@test "own archive: one that can't be read is refused, and then both servers are recovered to a point in time" {
  BACKUP=$FOLDER/backups/by-hand
  push replayed between
  tenant delete gone --yes
  until=$(sql 'SELECT now()')
  push replayed after
  late=$(tenant create late | key_in)
  archive_now
  run recover_by_hand "$FOLDER/unmounted" ''
  exits 1
  has 'has restored no file from the archive'
  has 'to restore the base backup alone'

  run recover_by_hand "$OWN_WAL" "recovery_target_time='$until'"
  exits 0
  [[ $(grep -cE 'replay the WAL of (state)?pg: .* last replayed commit is of 2[-0-9]+T[:.0-9]+Z$' <<<"$output") == 2 ]]
  CELL_HOME=$OWN_HOME
  [[ $(take replayed) == 'before between' ]]
  [[ $(CLUSTER=gone KEY=$(<"$FOLDER/gone.key") api resources/queues) == *'"error"'* && $(CLUSTER=late KEY=$late api resources/queues) == *'"error"'* ]]
  [[ $(sql "SELECT count(*) FROM queen_proxy.tenants WHERE slug IN ('gone', 'late') AND status = 'active'" statepg) == 0 ]]
}

# bats test_tags=breadth
@test "own archive: a base backup alone is restored into a rehearsal, unless it is cut short" {
  copy_backup by-hand
  refuses_cut_short pg/global/pg_control
  run rehearse
  is_rehearsal_with copied
}

@test "cluster: a deleted queue comes back in a new cluster beside its original, whose data stays" {
  api resources/queues/orders -fX DELETE
  api kv/shop/colour -X PUT -d '{"value":"later","forever":true}'
  # What a run that was killed leaves.
  mkdir -p "$CELL_HOME"/scratch-restore/{secrets,pg/base}
  run kit status
  has "a killed restore has left a scratch cell with all tenants' data in $CELL_HOME/scratch-restore"

  BACKUP=$FOLDER/backups/dumps run follow "$(commands_of restore.md 'Restore one cluster')"
  exits 0
  has 'acme-restored holds the backup of acme'
  has '1 dead letter'
  lacks 'register the cell'
  lacks 'restored the cell'
  [[ ! -e $CELL_HOME/scratch-restore ]]
  [[ $(api kv/shop/colour) == *later* && $(api dlq) == *bad* ]]

  CLUSTER=acme-restored KEY=$(key_in <<<"$output")
  [[ $(take orders) == unread ]]
  [[ $(api kv/shop/colour) == *'at backup time'* && $(api dlq) == *bad* ]]
  [[ $(push orders new) == *push_blocked* ]]
  [[ $(sql "SELECT count(*) FROM queen.entries WHERE kind = 'schedules' AND attributes::jsonb @> '{\"blocked\":true,\"runs\":0}'") == 1 ]]
  [[ $(tenant members acme-restored) == *ann@acme.test*admin* ]]
}

# bats test_tags=breadth
@test "cluster: a deleted tenant comes back with the ages of the backup's time, and its cluster can be deleted" {
  CLUSTER=shop KEY=$(<"$FOLDER/shop.key")
  tenant delete shop --yes
  copy_backup dumps
  # No test can wait for a message to grow old, so the backup claims to be an hour later.
  sed -i "s/^AT_SECONDS=.*/AT_SECONDS=$((EPOCHSECONDS + 3600))/" "$MADE/backup.env"
  run tenant restore shop "$BACKUP" --as shop
  exits 0
  has '1 queue, 1 message, 0 dead letters'
  [[ $(api resources/queues) == *unauthorized* ]]
  KEY=$(tenant key shop | key_in)
  (($(date -d "$(api pop/queue/orders | jq -r '.messages[0].createdAt')" +%s) < EPOCHSECONDS - 3600))

  run tenant delete-cluster shop
  exits 2
  tenant delete-cluster shop --yes
  [[ $(tenant show shop --json | jq '.clusters | length') == 0 && $(api resources/queues) != *orders* ]]
}

# bats test_tags=breadth
@test "cluster: a restore from a base backup overwrites nothing, and goes on where another was cut off" {
  BACKUP=$FOLDER/backups/by-hand
  other=$(tenant create acme --cluster other --plan bench | key_in)
  CLUSTER=other KEY=$other push mine stays
  run tenant restore acme "$BACKUP" --as other
  exits 1
  has 'holds data of the cluster already'
  lacks 'scratch cell'
  [[ $(CLUSTER=other KEY=$other take mine) == stays ]]

  other=$(tenant create acme --cluster again --plan bench | key_in)
  step="/internal/api/moves/%s?move=1&tenant=$(tenant show acme --json | jq -r '.clusters[] | select(.slug == "again") | .broker_tenant_uuid')"
  at_broker "${step/\%s/describe}" -X POST | at_broker "${step/\%s/expect}" --json @-
  tenant restore acme "$BACKUP" --as again
  [[ $(CLUSTER=again KEY=$other take orders) == unread ]]
  run tenant restore acme "$BACKUP" --as again
  exits 0
  has 'was restored before'
}

# bats test_tags=breadth
@test "backup: a failed one leaves nothing; a good one dumps the messages first, is quiet, and prunes only this home's backups" {
  mkdir -p "$BACKUP/2000-03-03T000000Z"
  fake pg_dump <<<"if [[ \$* == *queen_proxy* ]]; then echo 'the connection broke'; exit 1; fi; exec $(command -v pg_dump) \"\$@\""
  run kit backup "$BACKUP" --keep 1
  exits 1
  has 'the connection broke'
  [[ $(ls -A "$BACKUP") == 2000-03-03T000000Z ]]

  rm "$FAKES"/pg_dump{,.calls}
  fake pg_dump <<<"exec $(PATH=${PATH#*:} command -v pg_dump) \"\$@\""
  fake chmod <<<"if [[ \$* == *'$BACKUP'* ]]; then exit 1; fi; exec $(command -v chmod) \"\$@\""
  kit backup "$BACKUP" 2>"$FOLDER/mail"
  [[ ! -s $FOLDER/mail ]]
  [[ $(grep -xE 'queen(_proxy)?' "$FAKES/pg_dump.calls" | paste -sd ' ') == 'queen queen_proxy' ]]
  first=$(dirname "$BACKUP"/*/backup.env)
  [[ $(stat -c %a "$first") == 700 ]]
  grep -Eq "^CELL_ID='[-0-9a-f]{36}'$" "$first/backup.env"

  mkdir "$BACKUP/2001-01-01T000000Z"
  sed "s/^NAME=.*/NAME=2001-01-01T000000Z/; s/^HOME_MARK=.*/HOME_MARK=lost/" "$first/backup.env" >"$BACKUP/2001-01-01T000000Z/backup.env"
  run kit backup "$BACKUP" --keep 1
  exits 0
  has "deleted $first"
  has "other cells and former homes: 1 in $BACKUP, of which the newest is 2001-01-01T000000Z"
  [[ $(find "$BACKUP" -mindepth 1 -maxdepth 1 | wc -l) == 3 ]]
  has_age() { curl -fsS --noproxy '*' "http://127.0.0.1:$(setting QUEENCELL_PORT_PROXY_ADMIN)/metrics/prometheus" | grep '^queencell_backup_age_seconds{of_cell="first"}'; }
  eventually 30 has_age
}

# bats test_tags=breadth
@test "backup: it waits for a move, and begins again after one that comes between its dumps" {
  psql=(psql -XqU queencell -d "$(setting QUEENCELL_STATEPG_JDBC_URL | cut -d : -f 2-)")
  PGPASSWORD=$(<"$CELL_HOME/secrets/statepg-password") && export PGPASSWORD
  # The time of its next attempt keeps the service from taking this move up.
  "${psql[@]}" -c "INSERT INTO queen_proxy.moves (id, cluster_id, slug, tenant_id, broker_tenant_uuid, source, target, max_seconds, drop_ephemeral, next_attempt_at)
    SELECT 1, id, slug, id, id, 'first', 'first', 1, false, 'infinity' FROM queen_proxy.clusters WHERE slug = 'acme'"
  fake sleep <<<"if [[ \$1 == 2 ]]; then PGPASSWORD=$PGPASSWORD ${psql[*]} -c \"UPDATE queen_proxy.moves SET state = 'done'\"; fi; exec /bin/sleep \$1"
  fake pg_dump <<<"if [[ \$* == *queen_proxy* ]]; then ${psql[*]} -c 'UPDATE queen_proxy.moves SET id = 2'; fi; exec $(command -v pg_dump) \"\$@\""
  run kit backup "$BACKUP"
  exits 0
  has 'wait for the move of acme'
  has 'a cluster move began during the backup'
}

@test "backup: work that takes the serving cell's disk is ended with its children" {
  mkdir "$FOLDER/disk"
  # Only the size of the disk is made up: it is full as soon as the work has begun.
  fake stat <<<"if [[ \$* == *'%a * %S'* && -e '$FOLDER/disk/begun' ]]; then echo 1; else exec $(command -v stat) \"\$@\"; fi"
  run kit_shell "QUEENCELL_HOME='$CELL_HOME'; guard_disk '$FOLDER/disk' 'go elsewhere' bash -c 'sleep 600 & echo \$! >\"\$0\"; wait' '$FOLDER/disk/begun'"
  exits 1
  has 'stopped, because the serving cell needs'
  eventually 10 gone "$(<"$FOLDER/disk/begun")"
}

@test "dumps: a rehearsal has the data of the backup's time" {
  BACKUP=$FOLDER/backups/dumps run rehearse
  is_rehearsal_with rehearsed
}

# bats test_tags=breadth
@test "dumps: a restore into one's own PostgreSQL is refused without the keys, and by the page has all as it was" {
  pair=$(api sqs/credentials -X POST)
  copy_backup dumps
  # The first cell's server is the new one's external server.
  sql 'CREATE DATABASE restored'
  url="postgres://queencell:$(<"$CELL_HOME/secrets/pg-password")@127.0.0.1:$(setting QUEENCELL_PORT_PG)/restored"
  export FROM=$MADE QUEENCELL_PG=$url QUEENCELL_STATE_PG=$url
  steps=$(commands_of restore.md 'Into your own PostgreSQL')
  mv "$FROM/pg.dump" "$FOLDER/whole" && head -c -100 "$FOLDER/whole" >"$FROM/pg.dump"
  run follow "$steps"
  [[ $status != 0 && ! -e $OWN_HOME ]]
  mv "$FOLDER/whole" "$FROM/pg.dump"
  # The original still uses its spool.
  sed -i /FILE_BUFFER_DIR/d "$FROM/conf/broker.local.env"
  rm "$FROM/conf/proxy.local.env"

  # A key of its own does not exempt a new home.
  run follow "$(grep -v '^  find' <<<"$steps")"
  steps=$(grep -v '^  load ' <<<"$steps")
  exits 1
  has 'has payloads that no configured key decrypts; copy queue-key and sqs-secret'
  has conf/broker.local.env
  has --without-key

  rm "$OWN_HOME/secrets/sqs-secret"
  run follow "${steps/\{sqs-secret,queue-key\}/queue-key}"
  exits 0
  has 'the database has tenants, and this home has generated a new secrets/sqs-secret'
  cp "$FROM/secrets/sqs-secret" "$OWN_HOME/secrets/"
  own up
  [[ $(restored take dumped) == unread ]]
  [[ $pair == *secret* && $(restored api sqs/credentials -X POST) == "$pair" ]]
  [[ $(kit_shell "QUEENCELL_HOME='$OWN_HOME'; load_cell_env; find_jdk; require_keys_of_former_home; echo \"\$STEP_NOTE\"") == *'another broker serves it' ]]
}

# bats test_tags=breadth
@test "dumps: a rehearsal is refused on a disk that is too small, and stopped and undone on one that it fills" {
  copy_backup dumps
  sed -i "s/^DATABASE_BYTES=.*/DATABASE_BYTES=$((1 << 50))/" "$MADE/backup.env"
  run rehearse
  exits 1
  has 'MiB to a serving cell'

  sed -i "s/^DATABASE_BYTES=.*/DATABASE_BYTES=1/" "$MADE/backup.env"
  fake stat <<<"if [[ \$* == *'%a * %S'* && -s '$FOLDER/loading' ]]; then echo 1; else exec $(command -v stat) \"\$@\"; fi"
  fake pg_restore <<<"if [[ \$1 == --version ]]; then exec $(command -v pg_restore) --version; fi; echo \$\$ >'$FOLDER/loading'; exec sleep 600"
  run rehearse
  exits 1
  has 'restore the dumps: stopped, because the disk is nearly full'
  eventually 10 gone "$(<"$FOLDER/loading")"
  [[ -z $(ls -A "$OWN_HOME/pg") && ! -e $OWN_HOME/up ]]
}

# bats test_tags=breadth
@test "dumps: one that is cut short, or lacks the schema or its key, is refused, and the next up finishes a restore that was killed" {
  OWN_HOME=$REHEARSAL
  mkdir -p "$OWN_HOME/secrets"
  cp "$CELL_HOME/secrets/session-secret" "$OWN_HOME/secrets/"
  copy_backup dumps
  refuses_cut_short statepg.dump

  mv "$MADE/pg.dump" "$FOLDER/whole" && cp "$MADE/statepg.dump" "$MADE/pg.dump"
  run rehearse
  exits 1
  has 'the schema queen or its rows are missing'

  mv "$FOLDER/whole" "$MADE/pg.dump"
  printf 'QUEEN_ENCRYPTION_KEY=%s\n' "$(openssl rand -hex 32)" >"$OWN_HOME/conf/broker.local.env"
  run own up
  exits 1
  has 'has payloads that no configured key decrypts'

  rm "$OWN_HOME/conf/broker.local.env"
  fake pg_restore <<<"if [[ \$1 == --version ]]; then exec $(command -v pg_restore) --version; fi; kill -KILL \"\$(<'$OWN_HOME/.lock')\"; exit 1"
  run own up
  exits 137
  rm "$FAKES/pg_restore"
  eventually 30 flock -n "$OWN_HOME/.lock" true
  run own up
  has 'is unfinished, and begins again'
  is_rehearsal_with dumped
  kept=$(cd "$CELL_HOME/secrets" && for one in *; do if cmp -s "$one" "$OWN_HOME/secrets/$one"; then echo "$one"; fi; done | paste -sd ' ')
  [[ $kept == 'queue-key session-secret sqs-secret' ]]
}

# bats test_tags=breadth
@test "dumps: a rehearsal takes no backup, calls no target, archives nothing, and does not take over beside its original" {
  OWN_HOME=$REHEARSAL
  for words in "backup $FOLDER/none" 'up --targets trusted' "up --archive $FOLDER/none" 'up --take-over'; do
    # shellcheck disable=SC2086 # a list
    run own $words
    [[ $status != 0 && $output == *@(rehearsal|'port taken')* && ! -e $FOLDER/none ]]
  done
  own status --json | jq -e '.rehearsal and .healthy'
}

@test "TLS: status and the proxy's log tell the end of the certificate" {
  run kit status
  has 'certificate valid until 2'
  has 'TLS by BoringSSL'
  grep -q 'is valid until 2' "$CELL_HOME/log/proxy.log"
}

@test "TLS: queue.sh trusts the certificate that it is given, and no unknown one" {
  run "$ROOT/tools/queue.sh" --home "$CELL_HOME" --cluster acme --key-file <(echo "$KEY") --ca-file "$FOLDER/cert.pem" list
  exits 0
  has BACKLOG
  run "$ROOT/tools/queue.sh" --url "$(setting QUEENCELL_PROXY_URL)" --cluster acme --key-file <(echo "$KEY") list
  exits 1
  has 'no response from https://127.0.0.2:'
  has 'with --ca-file'
}

@test "TLS: the session's cookie is Secure under TLS, whatever the client says" {
  run at_proxy /auth/login -i -H 'X-Forwarded-Proto: http' --data-urlencode "email=$(setting QUEENCELL_OPERATOR)" \
    --data-urlencode "password=$(<"$CELL_HOME/secrets/operator-password")"
  has '; Secure'
}

# bats test_tags=breadth
@test "TLS: the loader trusts the home's certificate, and records its machine" {
  "$ROOT/loader.sh" --home "$CELL_HOME" -mode provision -tenants 1
  run "$ROOT/loader.sh" --home "$CELL_HOME" -mode cloud -rate 50 -duration 3 -out "$FOLDER" -run-id tls
  exits 0
  has url=https://127.0.0.2
  grep -q cpuBusyShare "$FOLDER/tls.json"
}

@test "TLS: addresses and certificates that can't work are refused" {
  run own up --listen 127.0.0.1:80
  exits 2
  run own up --listen-broker 0.0.0.0
  exits 2
  run own up --tls-cert "$FOLDER/cert.pem"
  exits 2
  run own up --tls-cert "$FOLDER/cert.pem" --tls-key "$FOLDER/none"
  exits 2
  has "can't read $FOLDER/none"
}

@test "status shows the mode that the proxy is in, whatever up was given" {
  is_shadowed() { [[ $(at_proxy /healthz) == *'"enforce":false'* ]]; }
  tenant enforce off
  eventually 30 is_shadowed
  run kit status
  has 'shadow: requests over a limit are counted and allowed'
}

@test "a restore never replaces a cell, and a running cell keeps its addresses" {
  run kit up --restore "$FOLDER"
  exits 2
  has 'choose another --home'
  run kit up --listen 127.0.0.1
  exits 1
  has "can't change its --listen"
  all_well
}

# bats test_tags=breadth
@test "dumps: a rehearsal takes over once its original has stopped, with that one's addresses" {
  OWN_HOME=$REHEARSAL
  kit down
  run own up --take-over
  exits 0
  has 'kind   live'
  run restored tenant postpone-deletions
  has 'closed tenants with a new date of deletion: 0'
  for name in PROXY_URL BROKER_URL TARGETS; do [[ $(restored setting "QUEENCELL_$name") == "$(setting "QUEENCELL_$name")" ]]; done
  restored push dumped replaced
  [[ $(restored take dumped) == replaced ]]
}

# bats test_tags=breadth
@test "the original starts again without an option, and has its TLS and its addresses" {
  OWN_HOME=$REHEARSAL own down
  kit up
  [[ $(setting QUEENCELL_PROXY_URL) == https://127.0.0.2:* && $(setting QUEENCELL_BROKER_URL) == http://127.0.0.3:* ]]
  at_proxy /healthz -f
  at_broker /health
}
