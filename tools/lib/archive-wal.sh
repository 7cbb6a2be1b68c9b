#!/usr/bin/env bash
# The archive_command and the restore_command of a cell with `up --archive`. PostgreSQL runs it as the services' user, in the
# data directory. ArchiveFolder.java describes the folder.
#
#   archive-wal.sh put FOLDER SERVER KEPT-MIB SECONDS PATH
#   archive-wal.sh get FOLDER NEWEST BYTES REQUESTS NAME PATH
set -euo pipefail

CELL_HOME=${0%/lib/*}
MARKS=pg_wal/archive_status
UNARCHIVED_MAX_MB=64
# As in BackupCommand.java.
COPY_DEADLINE_S=600

is_segment() { [[ $1 =~ ^[0-9A-F]{24}$ ]]; }
fail() { printf '%s\n' "$1" >&2 && exit 1; }

# is_long_queue MARK…
is_long_queue() { [[ -e $1 ]] && (($# * $(stat -c %s -- "pg_wal/$(basename -- "$1" .ready)") >> 20 > UNARCHIVED_MAX_MB)); }

# put: gives up all waiting WAL before it takes the last KEPT-MIB of the disk, which it decides every SECONDS while the share is
# slow or hangs. run/SERVER.archived gets the time of the last write to the newest archived segment.
put() {
  local stamp=$CELL_HOME/run/$2.archived file=$5 postmaster copier
  postmaster=$(head -n 1 postmaster.pid 2>/dev/null) || true
  give_up_if_full "$2" "$3" "$file"
  exec {copier}< <(exec timeout -s KILL "$COPY_DEADLINE_S" "$BASH" "$0" copy "$1" "$file")
  # timeout has a process group of its own, which the server's signals miss.
  # shellcheck disable=SC2064 # the id of that group
  trap "kill -s KILL -- -$! 2>/dev/null || true" EXIT
  trap 'exit 1' QUIT
  until read -r -t "$4" -u "$copier"; do
    (($? > 128)) || fail "the archive $1 has not taken ${file##*/}; is its share mounted, or full?"
    # The archiver of a server that has crashed keeps the next one from starting.
    [[ -d /proc/$postmaster ]] || fail 'the server is gone'
    give_up_if_full "$2" "$3" "$file"
  done
  if is_segment "${file##*/}" && [[ $file -nt $stamp ]]; then touch -r "$file" -- "$stamp" || true; fi
}

# give_up_if_full SERVER KEPT-MIB PATH: then ends the script.
give_up_if_full() {
  local -a waiting=("$MARKS"/????????????????????????.ready)
  if is_long_queue "${waiting[@]}" && (($(stat -f -c '%a * %S' pg_wal) >> 20 < $2)); then
    give_up "$1" "${3##*/}" "${waiting[@]}"
    exit 0
  fi
}

# copy FOLDER PATH: never creates FOLDER, which would then lie below the mount point of a missing share.
copy() {
  local file=$2 copy=$1/${2##*/} pack=(cat) archived
  # A segment that the timeout has ended is mostly zeros.
  if is_segment "${file##*/}" && [[ ! -e $copy ]]; then copy+=.gz pack=(gzip -1); fi
  if [[ -e $copy ]]; then
    # After a crash, PostgreSQL may archive its last file again.
    archived=$(gzip -dcf -- "$copy" | sha256sum)
    if [[ $archived != "$(sha256sum <"$file")" ]]; then
      fail "$copy has another content, so a copy of this cell has used the archive; run up --archive off, and then up --archive DIR"
    fi
  else
    "${pack[@]}" <"$file" >"$copy.part"
    touch -r "$file" -- "$copy.part" 2>/dev/null || true
    sync -d -- "$copy.part"
    mv -T -- "$copy.part" "$copy"
  fi
  sync -d -- "$1"
  echo archived
}

# give_up SERVER NAME MARK…: the mark of NAME, which is being archived, is PostgreSQL's to rename. UnarchivedWal.java describes the record.
give_up() {
  local key=QUEENCELL_${1^^} record=$MARKS/given-up.ready oldest=$3 newest=${*: -1} mark url user password
  if [[ -e $record ]]; then oldest=$record; fi
  basename -- "$newest" .ready >"$record.part"
  touch -r "$oldest" -- "$record.part"
  sync -d -- "$record.part"
  mv -f -- "$record.part" "$record"
  sync -d -- "$MARKS"
  for mark in "${@:3}"; do if [[ $mark != */"$2".ready ]]; then mv -- "$mark" "${mark%.ready}.done"; fi; done
  printf 'the disk is nearly full, so the unarchived WAL up to %s is given up; recovery needs a new backup\n' "$(<"$record")" >&2
  # Only a checkpoint frees the files, and the next one may be half an hour away.
  # shellcheck source=/dev/null # the home's
  source "$CELL_HOME/cell.env"
  url=${key}_JDBC_URL user=${key}_USER password=${key}_PASSWORD_FILE
  "$QUEENCELL_JDK/bin/java" -Xmx32m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -jar "$CELL_HOME/lib/cell.jar" sql \
    --jdbc-url "${!url}" --user "${!user}" --password-file "${!password}" CHECKPOINT >/dev/null || true
}

# get: serves no file after NEWEST, so that a replay has the same end each time while the archive's cell still runs. REQUESTS
# lists the segments of that timeline that the server has asked for, which shows how far it has read.
get() {
  local newest=$2 bytes=$3 requests=$4 name=$5 file=$1/$5
  if is_segment "$name" && [[ ${name:0:8} == "${newest:0:8}" ]]; then printf '%s\n' "$name" >>"$requests"; fi
  if [[ -f $file.gz ]]; then file+=.gz; fi
  if [[ $name > $newest || ! -f $file ]]; then exit 1; fi
  # A file that is damaged or cut short counts as missing.
  gzip -dcf -- "$file" >"$6" || exit 1
  if is_segment "$name" && [[ $(stat -c %s -- "$6") != "$bytes" ]]; then exit 1; fi
}

case $1 in
  put | copy | get) "$@" ;;
  *) exit 2 ;;
esac
