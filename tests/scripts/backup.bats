#!/usr/bin/env bats
# The commands of docs/operators/backup.md and restore.md, read from those pages, on a cell that listens with TLS on addresses of its
# own. Needs the jars, and for the backups PostgreSQL 18's programs on PATH or in QUEENCELL_PG_PROGRAMS.

load kit
load cells
load quick-java

setup_file() {
  load kit
  load cells
  need_jars_built
  BATS_TEST_TMPDIR=$BATS_FILE_TMPDIR open_folder
  export FOLDER CELL_HOME="$FOLDER/a cell" QUEENCELL_AOT=0 KEY PATH=${QUEENCELL_PG_PROGRAMS:+$QUEENCELL_PG_PROGRAMS:}$PATH
  openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=cell -addext subjectAltName=IP:127.0.0.2 -keyout "$FOLDER/key.pem" -out "$FOLDER/cert.pem"
  chmod a+r "$FOLDER/key.pem"
  mkdir -p "$CELL_HOME/conf"
  printf '%s\n' "QUEEN_ENCRYPTION_KEY=$(openssl rand -hex 32)" "FILE_BUFFER_DIR=$FOLDER/spool" >"$CELL_HOME/conf/broker.local.env"
  echo QUEEN_PROXY_BIND_ADDR=127.0.0.2 >"$CELL_HOME/conf/proxy.local.env"
  printf '%s\n' archive_mode=on archive_command=/bin/true >"$CELL_HOME/conf/statepg.local.env"
  kit up --enforce 1 --targets trusted --port-base "$(free_port_base)" --cap none --cell first --listen 127.0.0.2 --listen-broker 127.0.0.3 \
    --tls-cert "$FOLDER/cert.pem" --tls-key "$FOLDER/key.pem"
  KEY=$("$ROOT/tools/tenant.sh" --home "$CELL_HOME" create acme --plan bench | grep -o 'qk_.*')
}

teardown_file() {
  load kit
  load cells
  kit down --purge >/dev/null 2>&1 || true
}

setup() { OWN_HOME=$FOLDER/new-$BATS_TEST_NUMBER BACKUP=$FOLDER/backups-$BATS_TEST_NUMBER/today; }
teardown() { own down --purge >/dev/null 2>&1 || true; }

at_proxy() { curl -sS --noproxy '*' --cacert "$FOLDER/cert.pem" "$(setting QUEENCELL_PROXY_URL)$1" "${@:2}"; }
acme() { at_proxy "/api/v1/$1" -H 'Host: acme.localhost' -H "Authorization: Bearer $KEY" "${@:2}"; }
push() { acme push -d "{\"items\":[{\"queue\":\"q$BATS_TEST_NUMBER\",\"transactionId\":\"$1\",\"payload\":\"$1\"}]}"; }
take() { acme "pop/queue/q$BATS_TEST_NUMBER?autoAck=true&batch=$1" | grep -o '"data":"[a-z]*' | cut -d '"' -f 4 | paste -sd ' '; }

# follow COMMANDS: runs them as the manual's reader does.
follow() {
  (cd "$ROOT" && QUEENCELL_HOME=$CELL_HOME BACKUP=$BACKUP UNTIL=backup NEW_HOME=$OWN_HOME PORT_BASE=$(free_port_base) \
    bash -euc "${1/vm-cell.sh up/vm-cell.sh up --no-build --cap none}" 3>&-)
}

# page HEADING…: runs the commands below these headings.
page() { follow "$(commands_of backup.md "$@")"; }

rehearse() { follow "$(commands_of restore.md Rehearse)"; }

need_programs() { if [[ $(pg_verifybackup --version) != *') 18.'* ]]; then skip 'needs the programs of PostgreSQL 18'; fi; }

# back_up COMMANDS FILE: makes a backup with them, sets MADE to it, and sees it refused while FILE is cut short.
back_up() {
  need_programs
  acme configure -d "{\"queue\":\"q$BATS_TEST_NUMBER\",\"options\":{\"dedupWindowSeconds\":3600,\"encryptionEnabled\":true}}"
  acme resources/queues/mail/target -fX PUT -d "{\"url\":\"$(setting QUEENCELL_PROXY_URL)/\",\"secrets\":[\"whsec_$(openssl rand -base64 32)\"]}"
  push read && push unread
  [[ $(take 1) == read ]]
  follow "$1"
  MADE=$(dirname "$(find "$BACKUP" -name cell.env)")
  push later

  cp "$MADE/$2" "$FOLDER/whole" && truncate -s 4000 "$MADE/$2"
  run rehearse
  exits 1
  has "can't be restored"
  cp "$FOLDER/whole" "$MADE/$2"
}

# is_restored: the last `run` has made a cell with the data from the time of the backup.
is_restored() {
  exits 0
  has 'copy the backup: conf/broker.local.env'
  has 'stored messages, 0 dead letters'
  has '--enforce 1, proxy at http://127.0.0.1:'
  has 'a rehearsal, which sends nothing outside its home'
  [[ $(CELL_HOME=$OWN_HOME acme resources/queues/mail/target) == *'"kind":"off"'* ]]
  has '*** WAL archiving of statepg is off since the restore'
  [[ $(own psql statepg <<<"SELECT 'mode ' || current_setting('archive_mode');") == *'mode off'* ]]
  [[ -d $OWN_HOME/run/spool && ! -e $OWN_HOME/conf/backup.unit.mark ]]

  CELL_HOME=$OWN_HOME run push read
  has '"duplicate"'
  CELL_HOME=$OWN_HOME push new
  [[ $(CELL_HOME=$OWN_HOME take 10) == 'unread new' ]]
  [[ $(take 10) == 'unread later' ]]
}

@test "a dump is restored into a rehearsal, which takes over only once its original has stopped" {
  mkdir -p "$OWN_HOME/secrets"
  cp "$CELL_HOME/secrets/session-secret" "$OWN_HOME/secrets/"
  back_up "$(commands_of backup.md 'Back up')" statepg.dump
  [[ $(cd "$MADE/secrets" && echo *) == 'queue-key sqs-secret' ]]
  run rehearse
  is_restored
  kept=$(cd "$CELL_HOME/secrets" && for one in *; do if cmp -s "$one" "$OWN_HOME/secrets/$one"; then echo "$one"; fi; done | paste -sd ' ')
  [[ $kept == 'queue-key session-secret sqs-secret' ]]

  for words in "backup $FOLDER/none" 'up --targets trusted' "up --archive $FOLDER/none" 'up --take-over'; do
    # shellcheck disable=SC2086 # a list
    run own $words
    [[ $status != 0 && $output == *@(rehearsal|'port taken')* && ! -e $FOLDER/none ]]
  done
  own status --json | jq -e '.rehearsal and .healthy'

  kit down
  run own up --take-over
  exits 0
  has 'kind   live'
  run "$ROOT/tools/tenant.sh" --home "$OWN_HOME" postpone-deletions
  has 'closed tenants with a new date of deletion: 0'
  for name in PROXY_URL BROKER_URL TARGETS; do [[ $(CELL_HOME=$OWN_HOME setting "QUEENCELL_$name") == "$(setting "QUEENCELL_$name")" ]]; done
  CELL_HOME=$OWN_HOME push replaced
  [[ $(CELL_HOME=$OWN_HOME take 10) == replaced ]]
  own down
  kit up
}

@test "a failed backup leaves nothing; a good one dumps the messages first, is quiet, and prunes only this home's backups" {
  need_programs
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
@test "a restore into one's own PostgreSQL is refused without the keys, and by the page has all as it was" {
  need_programs
  acme configure -d "{\"queue\":\"q$BATS_TEST_NUMBER\",\"options\":{\"encryptionEnabled\":true}}"
  push sealed
  pair=$(acme sqs/credentials -X POST)
  page 'Back up'
  FROM=$(dirname "$BACKUP"/*/cell.env)
  # The first cell's server is the new one's external server.
  kit psql <<<'CREATE DATABASE restored;'
  url="postgres://queencell:$(<"$CELL_HOME/secrets/pg-password")@127.0.0.1:$(setting QUEENCELL_PORT_PG)/restored"
  export FROM QUEENCELL_PG=$url QUEENCELL_STATE_PG=$url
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
  [[ $(CELL_HOME=$OWN_HOME take 10) == sealed ]]
  [[ $pair == *secret* && $(CELL_HOME=$OWN_HOME acme sqs/credentials -X POST) == "$pair" ]]
  [[ $(kit_shell "QUEENCELL_HOME='$OWN_HOME'; load_cell_env; find_jdk; require_keys_of_former_home; echo \"\$STEP_NOTE\"") == *'another broker serves it' ]]
}

# bats test_tags=breadth
@test "a backup waits for a move, and begins again after one that comes between its dumps" {
  need_programs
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
  has 'a move has begun during the backup'
}

@test "work that takes the serving cell's disk is ended with its children" {
  mkdir "$FOLDER/disk"
  # Only the size of the disk is made up: it is full as soon as the work has begun.
  fake stat <<<"if [[ \$* == *'%a * %S'* && -e '$FOLDER/disk/begun' ]]; then echo 1; else exec $(command -v stat) \"\$@\"; fi"
  run kit_shell "QUEENCELL_HOME='$CELL_HOME'; guard_disk '$FOLDER/disk' 'go elsewhere' bash -c 'sleep 600 & echo \$! >\"\$0\"; wait' '$FOLDER/disk/begun'"
  exits 1
  has 'stopped, because the serving cell needs'
  eventually 10 gone "$(<"$FOLDER/disk/begun")"
}

@test "a rehearsal is refused on a disk that is too small, and stopped and undone on one that it fills" {
  need_programs
  page 'Back up'
  sed -i "s/^DATABASE_BYTES=.*/DATABASE_BYTES=$((1 << 50))/" "$BACKUP"/*/backup.env
  run rehearse
  exits 1
  has 'MiB to a serving cell'

  sed -i "s/^DATABASE_BYTES=.*/DATABASE_BYTES=1/" "$BACKUP"/*/backup.env
  fake stat <<<"if [[ \$* == *'%a * %S'* && -s '$FOLDER/loading' ]]; then echo 1; else exec $(command -v stat) \"\$@\"; fi"
  fake pg_restore <<<"if [[ \$1 == --version ]]; then exec $(command -v pg_restore) --version; fi; echo \$\$ >'$FOLDER/loading'; exec sleep 600"
  run rehearse
  exits 1
  has 'restore the dumps: stopped, because the disk is nearly full'
  eventually 10 gone "$(<"$FOLDER/loading")"
  [[ -z $(ls -A "$OWN_HOME/pg") && ! -e $OWN_HOME/up ]]
}

# bats test_tags=breadth
@test "a base backup is restored into a new cell" {
  back_up "$(by_hand_backup)" pg/global/pg_control
  run rehearse
  is_restored
}

# bats test_tags=breadth
@test "a dump without the schema or the key is refused, and a restore that was cut off is finished by the next up" {
  back_up "$(commands_of backup.md 'Back up')" statepg.dump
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
  is_restored
}

@test "status and the proxy's log tell the end of the certificate" {
  run kit status
  has 'certificate valid until 2'
  has 'TLS by BoringSSL'
  grep -q 'is valid until 2' "$CELL_HOME/log/proxy.log"
}

@test "status shows the mode that the proxy is in, whatever up was given" {
  is_shadowed() { [[ $(at_proxy /healthz) == *'"enforce":false'* ]]; }
  "$ROOT/tools/tenant.sh" --home "$CELL_HOME" enforce off
  eventually 30 is_shadowed
  run kit status
  has 'shadow: requests over a limit are counted and allowed'
}

@test "queue.sh trusts the certificate that it is given, and no unknown one" {
  run "$ROOT/tools/queue.sh" --home "$CELL_HOME" --cluster acme --key-file <(echo "$KEY") --ca-file "$FOLDER/cert.pem" list
  exits 0
  has BACKLOG
  run "$ROOT/tools/queue.sh" --url "$(setting QUEENCELL_PROXY_URL)" --cluster acme --key-file <(echo "$KEY") list
  exits 1
  has 'no response from https://127.0.0.2:'
  has 'with --ca-file'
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

@test "addresses and certificates that can't work are refused" {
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

@test "the session's cookie is Secure under TLS, whatever the client says" {
  run at_proxy /auth/login -i -H 'X-Forwarded-Proto: http' --data-urlencode "email=$(setting QUEENCELL_OPERATOR)" \
    --data-urlencode "password@$CELL_HOME/secrets/operator-password"
  has '; Secure'
}

# bats test_tags=breadth
@test "the loader trusts the home's certificate, and records its machine" {
  "$ROOT/loader.sh" --home "$CELL_HOME" -mode provision -tenants 1
  run "$ROOT/loader.sh" --home "$CELL_HOME" -mode cloud -rate 50 -duration 3 -out "$FOLDER" -run-id tls
  exits 0
  has url=https://127.0.0.2
  grep -q cpuBusyShare "$FOLDER/tls.json"
}
