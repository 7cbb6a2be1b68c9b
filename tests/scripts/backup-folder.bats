#!/usr/bin/env bats
# The rules for a folder of backups, without a cell: what --keep deletes, and what a backup refuses.

load kit

setup() {
  open_folder
  BACKUPS=$FOLDER/backups HOME_FOLDER=$FOLDER/home
  mkdir -p "$BACKUPS" "$HOME_FOLDER"/{conf,secrets}
  touch "$HOME_FOLDER"/{.lock,cell.env,secrets/{admin-token,pg-external-password,queue-key},conf/secrets.unit.applied}
}

# backups YEAR[:ID:MARK[:HOME]]…: one without an id and a mark is of 0.8.
backups() {
  local one year id mark home
  for one in "$@"; do
    IFS=: read -r year id mark home <<<"$one"
    mkdir "$BACKUPS/$year-01-01T000000Z"
    {
      printf "NAME=%s\nOWNER='bench at %s'\n" "$year-01-01T000000Z" "${home:-$HOME_FOLDER}"
      if [[ -n $mark ]]; then printf 'CELL_ID=%s\nHOME_MARK=%s\n' "$id" "$mark"; fi
    } >"$BACKUPS/$year-01-01T000000Z/backup.env"
  done
}

in_home() { kit_shell "QUEENCELL_HOME='$HOME_FOLDER' QUEENCELL_CELL_SLUG=bench BACKUPS='$BACKUPS' DRAFT='$BACKUPS/.draft'; $1"; }
years() { (cd "$BACKUPS" && printf '%.4s\n' * | paste -sd ' '); }

@test "--keep deletes this home's backups of this cell, and those of 0.8 only if the home is older" {
  backups 2001 2002:cell:former 2003:lost:mine 2004:cell:mine 2005:cell:mine 2901 2902:::/another 2903:cell:mine 2904:cell:mine
  mv "$BACKUPS"/{2005,2006}-01-01T000000Z
  run in_home "CELL_ID=cell HOME_MARK=mine OPT_KEEP=2; delete_old_backups '$BACKUPS/2904-01-01T000000Z'"
  exits 0
  [[ $(years) == '2001 2002 2003 2006 2902 2903 2904' ]]
  has "other cells and former homes: 4 in $BACKUPS, of which the newest is 2902-01-01T000000Z"
}

@test "a copy of a home does not have the original's mark" {
  echo mine >"$HOME_FOLDER/conf/backup.unit.mark"
  cp -a "$HOME_FOLDER" "$FOLDER/copy"
  kit_shell "QUEENCELL_HOME='$FOLDER/copy' HOME_WRITTEN_IN='$HOME_FOLDER'; adopt_displaced_home"
  [[ ! -e $FOLDER/copy/conf/backup.unit.mark && -e $HOME_FOLDER/conf/backup.unit.mark ]]
}

@test "a share that refuses chmod gets a backup only where it is private anyway" {
  chmod 0755 "$BACKUPS"
  fake mkdir <<<"exec $(command -v mkdir) -m 0755 \"\$@\""
  fake chmod <<<'exit 1'
  run in_home make_private_draft
  exits 1
  has "other users may read the cell's secrets in $BACKUPS, whose file system refuses chmod"
  rmdir "$BACKUPS/.draft"
  command -p chmod 0700 "$BACKUPS"
  in_home 'make_private_draft; copy_settings'
  [[ $(cd "$BACKUPS/.draft" && echo secrets/* conf/*) == 'secrets/queue-key conf/*' ]]
}

@test "a dangling link in conf/ is named" {
  ln -s "$FOLDER/unmounted/key" "$HOME_FOLDER/conf/key"
  run in_home 'make_private_draft; copy_settings'
  exits 1
  has "$HOME_FOLDER/conf/key is a link to $FOLDER/unmounted/key, which does not exist"
}

@test "a restore looks for its tools before it copies anything" {
  run kit_shell "QUEENCELL_HOME='$FOLDER/new' RESTORE=([PG_BASE]=pg [PG_MAJOR]=96); restore_cell"
  exits 1
  has 'pg_verifybackup of PostgreSQL 96 is missing'
}

@test "a pg_verifybackup of a newer version is passed over, and one with pg_waldump is preferred" {
  fake pg_verifybackup <<<'echo "pg_verifybackup (PostgreSQL) 97.0"'
  run kit_shell 'find_pg_tool pg_verifybackup 96'
  exits 1
  mkdir -p "$FOLDER"/{client,server}/bin
  printf '#!/bin/sh\necho "tool (PostgreSQL) 96.0"\n' | tee "$FOLDER"/{client,server}/bin/pg_verifybackup "$FOLDER/server/bin/pg_waldump"
  chmod +x "$FOLDER"/*/bin/*
  # shellcheck disable=SC2016 # expanded by the kit's shell
  [[ $(QUEENCELL_POSTGRES_FOLDER=$FOLDER kit_shell 'find_pg_tool pg_verifybackup 96; echo "$PG_TOOL"') == "$FOLDER/server/bin/pg_verifybackup" ]]
}

@test "a repeated --archive creates missing folders only where the share is there" {
  # creates DIR MOUNT: for an archive that began on that mount.
  creates() {
    in_home "QUEENCELL_PG_MODE=embedded QUEENCELL_PG_ARCHIVE=a QUEENCELL_STATEPG_ARCHIVE=b QUEENCELL_ARCHIVE='$1' QUEENCELL_ARCHIVE_MOUNT='$2' OPT_ARCHIVE='$1'
      as_account() { \"\$@\"; }; if changes_archiving; then echo yes; else echo no; fi"
  }
  mount=$(stat -c %m "$BACKUPS")
  [[ $(creates "$BACKUPS" "$mount") == yes ]]
  [[ $(creates "$BACKUPS" "$BACKUPS") == no && $(creates "$BACKUPS/wal" "$BACKUPS") == no && $(creates "$BACKUPS/wal" "$mount") == no ]]
  # /proc stands for a share that was mounted after the archive had begun below its mount point.
  [[ $(creates /proc/wal /) == yes ]]
  mkdir "$BACKUPS"/{a,b}
  [[ $(creates "$BACKUPS" "$mount") == no ]]
}

@test "a home that was moved keeps its archive folders, and a copy at the same path does not" {
  is_foreign() { in_home "QUEENCELL_ARCHIVE_CONF_BIRTH=$1 HOME_WRITTEN_IN='$2'; if has_folders_of_original; then echo yes; else echo no; fi"; }
  # Not every file system keeps birth times.
  fake stat <<<"if [[ \$2 == %W ]]; then echo 1000; else exec $(command -v stat) \"\$@\"; fi"
  [[ $(is_foreign 1000 "$HOME_FOLDER") == no && $(is_foreign 1000 /gone) == no && $(is_foreign 999 "$HOME_FOLDER") == yes ]]
  [[ $(is_foreign 0 "$HOME_FOLDER") == no && $(is_foreign 0 /gone) == yes ]]
}
