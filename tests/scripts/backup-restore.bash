# shellcheck shell=bash disable=SC2034,SC2154
# The commands and questions of backup-restore.bats. Loaded after cells.bash.

has_programs() { [[ $(pg_verifybackup --version) == *') 18.'* ]]; }

at_proxy() { curl -sS --noproxy '*' --cacert "$FOLDER/cert.pem" "$(setting QUEENCELL_PROXY_URL)$1" "${@:2}"; }
api() { at_proxy "/api/v1/$1" -H "Host: ${CLUSTER:-acme}.localhost" -H "Authorization: Bearer $KEY" "${@:2}"; }
encrypt() { api configure -d "{\"queue\":\"$1\",\"options\":{\"encryptionEnabled\":true,\"dedupWindowSeconds\":3600}}"; }

# push QUEUE TEXT: the text is also the message's id.
push() { api push --fail-with-body -d "{\"items\":[{\"queue\":\"$1\",\"transactionId\":\"$2\",\"payload\":\"$2\"}]}"; }

# take QUEUE [COUNT]
take() { api "pop/queue/$1?autoAck=true&batch=${2:-10}" | jq -r '[.messages[].data] | join(" ")'; }

# restored COMMAND…: on the cell in OWN_HOME.
restored() { CELL_HOME=$OWN_HOME "$@"; }

# sql STATEMENT [pg|statepg]
sql() {
  local name=${2:-pg}
  PGPASSWORD=$(<"$CELL_HOME/secrets/$name-password") psql -XAt -U queencell -d "$(setting "QUEENCELL_${name^^}_JDBC_URL" | cut -d : -f 2-)" -c "$1"
}

scram_iterations() { sql "SELECT substring(rolpassword FROM '([0-9]+):') FROM pg_authid WHERE rolname = user"; }

# follow COMMANDS: runs them as the manual's reader does.
follow() {
  (cd "$ROOT" && QUEENCELL_HOME=$CELL_HOME BACKUP=$BACKUP UNTIL=backup PG=embedded NEW_HOME=$OWN_HOME PORT_BASE=$(free_port_base) \
    bash -euc "${1//vm-cell.sh up/vm-cell.sh up --no-build --cap none}" 3>&-)
}

rehearse() { follow "$(commands_of restore.md Rehearse)"; }

# archive_command NUMBER WORD…: that one of the three commands at the top of backup.md, with further words.
archive_command() {
  local command
  # shellcheck disable=SC2016 # for the reader's shell
  command=$(commands_of backup.md 'Point-in-time recovery' | sed -n "$1"' { s/#.*//; s|/mnt/share|"$SHARE"|; s/NEW/"$NEW_HOME"/; p }')
  shift
  follow "$command ${*@Q}"
}

switch_archive_on() { archive_command 1 "$@"; }
back_up_to_share() { archive_command 2; }
recover() { archive_command 3 --port-base "$(free_port_base)" "$@"; }

# recover_by_hand ARCHIVE SETTING: from an archive of the operator's own, as the manual of 1.0 had it.
recover_by_hand() {
  local name
  mkdir -p "$OWN_HOME/conf"
  for name in pg statepg; do printf '%s\n' "restore_command=\"cp $1/$name/%f %p\"" "$2" >"$OWN_HOME/conf/$name.local.env"; done
  own up --port-base "$(free_port_base)" --restore "$BACKUP"
}

# archive_folder pg|statepg
archive_folder() { printf '%s/wal/%s' "$SHARE" "$(setting "QUEENCELL_${1^^}_ARCHIVE")"; }
markers() { find "$(archive_folder pg)/markers" -type f -printf '%f\n' | sort; }

# last_wal pg|statepg: the name of the file with the last commit.
last_wal() { sql 'SELECT pg_walfile_name(pg_current_wal_lsn() - 1)' "$1"; }

is_archived() { [[ -e $(archive_folder "$1")/$2.gz || -e $OWN_WAL/$1/$2 ]]; }

# archive_now: ends the present WAL file of each server, and waits until the archive has it.
archive_now() {
  local name file
  for name in pg statepg; do
    sql "SELECT pg_logical_emit_message(true, 'a', 'b')" "$name" >/dev/null
    file=$(sql 'SELECT pg_walfile_name(pg_switch_wal() - 1)' "$name")
    eventually 60 is_archived "$name" "$file"
  done
}

# await_archive_timeout: the present WAL files are far from full, so only the timeout ends them.
await_archive_timeout() {
  local name file
  for name in pg statepg; do
    file=$(last_wal "$name")
    sql "SELECT pg_logical_emit_message(true, 'a', 'b')" "$name"
    eventually 60 is_archived "$name" "$file"
  done
}

# prolong_archive_timeout: a file every two seconds, to be compressed and replayed, would cost the other steps much CPU time.
prolong_archive_timeout() {
  local name
  for name in pg statepg; do
    sql 'ALTER SYSTEM SET archive_timeout = 600' "$name"
    sql 'SELECT pg_reload_conf()' "$name"
  done
}

# copy_backup dumps|by-hand: sets BACKUP to a copy that the step may damage, and MADE to the backup in it.
copy_backup() {
  BACKUP=$FOLDER/$1-$BATS_TEST_NUMBER
  cp -a "$FOLDER/backups/$1" "$BACKUP"
  MADE=$(dirname "$(find "$BACKUP" -name cell.env)")
}

# refuses_cut_short FILE: of the backup in MADE.
refuses_cut_short() {
  cp "$MADE/$1" "$FOLDER/whole" && truncate -s 4000 "$MADE/$1"
  run rehearse
  exits 1
  has "can't be restored"
  cp "$FOLDER/whole" "$MADE/$1"
}

# is_rehearsal_with QUEUE: the last `run` has made a cell with the data from the time of the backup.
is_rehearsal_with() {
  exits 0
  has 'copy the backup: conf/broker.local.env'
  has 'stored messages, 1 dead letter'
  has '--enforce 1, proxy at http://127.0.0.1:'
  has 'a rehearsal, which sends nothing outside its home'
  [[ $(restored api resources/queues/mail/target) == *'"kind":"off"'* ]]
  has '*** WAL archiving of statepg is off since the restore'
  [[ $(restored sql 'SHOW archive_mode' statepg) == off ]]
  [[ -d $OWN_HOME/run/spool && ! -e $OWN_HOME/conf/backup.unit.mark ]]

  run restored push "$1" read
  has '"duplicate"'
  restored push "$1" new
  [[ $(restored take "$1") == 'unread new' ]]
  [[ $(take "$1") == 'unread later' ]]
}
