#!/usr/bin/env bats
# What a backup and a restore refuse before they copy a database, without a cell.

load kit

setup() {
  open_folder
  BACKUPS=$FOLDER/backups HOME_FOLDER=$FOLDER/home
  mkdir -p "$BACKUPS" "$HOME_FOLDER"/{conf,secrets}
  touch "$HOME_FOLDER"/{.lock,cell.env,secrets/{admin-token,pg-external-password,queue-key},conf/secrets.unit.applied}
}

in_home() { kit_shell "QUEENCELL_HOME='$HOME_FOLDER' QUEENCELL_CELL_SLUG=bench BACKUPS='$BACKUPS' DRAFT='$BACKUPS/.draft'; $1"; }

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

@test "a home that was moved keeps its archive folders, and a copy at the same path does not" {
  is_foreign() { in_home "QUEENCELL_ARCHIVE_CONF_BIRTH=$1 HOME_WRITTEN_IN='$2'; if has_folders_of_original; then echo yes; else echo no; fi"; }
  # Not every file system keeps birth times.
  fake stat <<<"if [[ \$2 == %W ]]; then echo 1000; else exec $(command -v stat) \"\$@\"; fi"
  [[ $(is_foreign 1000 "$HOME_FOLDER") == no && $(is_foreign 1000 /gone) == no && $(is_foreign 999 "$HOME_FOLDER") == yes ]]
  [[ $(is_foreign 0 "$HOME_FOLDER") == no && $(is_foreign 0 /gone) == yes ]]
}

@test "the guard of a rehearsal lets go of a caller that reads all output before it waits" {
  run python3 -c 'import subprocess, sys; subprocess.run(sys.argv[1:], capture_output=True, check=True, timeout=30 * '"${QUEENCELL_PATIENCE:-1})" \
    bash -c "source '$ROOT/tools/lib/prelude.sh'; QUEENCELL_HOME='$HOME_FOLDER'; exec {UP_STDERR}>&2; guard_rehearsal" "$ROOT" 3>&-
  exits 0
}
