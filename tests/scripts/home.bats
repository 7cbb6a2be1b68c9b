#!/usr/bin/env bats
# The home: its path, its cell.env, its lock, its secrets.
# shellcheck disable=SC2016 # text for other shells: $ is meant literally

load kit

setup() { open_folder; }

@test "a home is absolute, whatever way it was written" {
  run kit_shell 'cd /; resolve_home "srv/./x//y/"; echo "$QUEENCELL_HOME"; unset QUEENCELL_HOME; resolve_home; echo "$QUEENCELL_HOME"'
  exits 0
  [[ ${lines[0]} == /srv/x/y ]]
  [[ ${lines[1]} == "$(kit_shell default_home)" ]]
}

@test "the environment names the home and an option wins over it" {
  run kit_shell 'export QUEENCELL_HOME=/a; resolve_home; echo $QUEENCELL_HOME; resolve_home /b; echo $QUEENCELL_HOME'
  exits 0
  [[ $output == $'/a\n/b' ]]
}

@test "a home with spaces and letters of any alphabet is fine" {
  run kit_shell 'resolve_home "/x/my cell (1)"; resolve_home "/x/käfig"; echo fine'
  exits 0
  has fine
}

@test "a home with a character that means something elsewhere is refused" {
  for name in "a'b" 'a"b' 'a$b' 'a:b' 'a%b' 'a;b' 'a|b' 'a&b' 'a*b' 'a?b' 'a\b' 'a`b' $'a\nb' 'a{b' 'a[b'; do
    run "$ROOT/vm-cell.sh" up --home "/x/$name"
    exits 2
    has 'spaces and letters are fine'
  done
}

@test "the root folder, a file and a very long path are refused as home" {
  run "$ROOT/vm-cell.sh" up --home /
  exits 2
  has 'is the root folder'
  : >"$FOLDER/file"
  run "$ROOT/vm-cell.sh" up --home "$FOLDER/file"
  exits 2
  has 'is not a folder'
  run "$ROOT/vm-cell.sh" up --home "/$(printf 'x%.0s' {1..250})"
  exits 2
  has 'it takes at most 200'
}

@test "cell.env is read, never run" {
  mkdir -p "$FOLDER/home"
  printf '%s\n' "QUEENCELL_CELL_CPUS='2'" "QUEENCELL_X='\$(touch $FOLDER/ran)'" "PATH='/nowhere'" >"$FOLDER/home/cell.env"
  run kit_shell "resolve_home '$FOLDER/home'; load_cell_env; echo \"\$QUEENCELL_CELL_CPUS \$QUEENCELL_X\"; ls >/dev/null"
  exits 0
  has '2 $(touch'
  [[ ! -e $FOLDER/ran ]]
  echo "touch $FOLDER/ran" >>"$FOLDER/home/cell.env"
  run kit_shell "resolve_home '$FOLDER/home'; load_cell_env"
  exits 1
  has 'cell.env line 4 is not a setting'
  [[ ! -e $FOLDER/ran ]]
}

@test "a cell.env of an older kit opens, though a value in it goes over several lines" {
  printf '%s\n' "QUEENCELL_CAP='none'" "QUEENCELL_CAP_WHY='no systemd; Picked up JAVA_TOOL_OPTIONS: -Dx=y" "more: a=b" "no cgroup'" "QUEENCELL_ENFORCE='1'" >"$FOLDER/cell.env"
  run kit_shell "QUEENCELL_HOME='$FOLDER'; load_cell_env; echo \"\$QUEENCELL_CAP|\$QUEENCELL_CAP_WHY|\$QUEENCELL_ENFORCE\""
  exits 0
  [[ $output == 'none|no systemd; Picked up JAVA_TOOL_OPTIONS: -Dx=y more: a=b no cgroup|1' ]]
}

@test "whatever a value holds, the cell.env that was written opens again" {
  for value in "/o'brien/bin" "'a''b'" "a'\\''b" "a' # \"b\" & \$c\\" $'a\nb\ec'; do
    kit_shell "QUEENCELL_HOME='$FOLDER' QUEENCELL_PG_BIN=${value@Q} QUEENCELL_CAP_WHY=${value@Q}; write_cell_env"
    for reader in load_cell_env ". '$FOLDER/cell.env'"; do
      run kit_shell "QUEENCELL_HOME='$FOLDER'; $reader; echo \"\$QUEENCELL_PG_BIN|\$QUEENCELL_CAP_WHY\""
      exits 0
      [[ $output == "${value//[[:cntrl:]]/ }|${value//[[:cntrl:]]/ }" ]]
    done
  done
}

@test "a cell.env of an older kit opens, though a path in it has a bare apostrophe" {
  printf '%s\n' "QUEENCELL_PG_BIN='/o'brien/bin'" "QUEENCELL_JDK='/o'brien's'" >"$FOLDER/cell.env"
  run kit_shell "QUEENCELL_HOME='$FOLDER'; load_cell_env; echo \"\$QUEENCELL_PG_BIN|\$QUEENCELL_JDK\""
  exits 0
  [[ $output == "/o'brien/bin|/o'brien's" ]]
}

@test "cell.env can be sourced by a shell" {
  run kit_shell "QUEENCELL_HOME='$FOLDER'; QUEENCELL_CELL_CPUS=1.5 QUEENCELL_CAP_WHY='no (a; b) \"c\"'; write_cell_env; (unset QUEENCELL_CAP_WHY; set -u; . '$FOLDER/cell.env'; echo \"\$QUEENCELL_CELL_CPUS|\$QUEENCELL_CAP_WHY\")"
  exits 0
  has '1.5|no (a; b) "c"'
}

@test "two commands at once on one home do not mix" {
  kit_shell "QUEENCELL_HOME='$FOLDER'; lock_home; echo locked >'$FOLDER/locked'; read -r _ <'$FOLDER/fifo' || true" 3>&- &
  mkfifo "$FOLDER/fifo"
  eventually 5 test -s "$FOLDER/locked"
  run kit_shell "QUEENCELL_HOME='$FOLDER'; lock_home"
  exits 1
  has 'another command is changing this cell (process '
  echo >"$FOLDER/fifo"
  wait
  run kit_shell "QUEENCELL_HOME='$FOLDER'; lock_home; echo mine"
  exits 0
}

@test "secrets are random, private and kept" {
  run kit_shell "QUEENCELL_HOME='$FOLDER'; ACCOUNT_UID=\$EUID ACCOUNT_GID=\$(id -g); mkdir -m 700 '$FOLDER/secrets'; QUEENCELL_STATEPG_MODE=embedded
    for _ in 1 2; do make_secrets; make_sqs_secret; sha256sum '$FOLDER'/secrets/*; done"
  exits 0
  [[ $(sort -u <<<"$output" | wc -l) == 8 ]]
  [[ $(cut -d' ' -f1 <<<"$output" | sort -u | wc -l) == 8 ]]
  for file in "$FOLDER"/secrets/*; do
    [[ $(stat -c %a "$file") == 600 ]]
    [[ $(cat "$file") =~ ^[0-9a-f]{64}$ ]]
  done
}

@test "ports follow the base, in order" {
  run kit_shell 'set_ports 7000; echo $QUEENCELL_PORT_PG $QUEENCELL_PORT_STATEPG $QUEENCELL_PORT_STATE $QUEENCELL_PORT_BROKER $QUEENCELL_PORT_PROXY $QUEENCELL_PORT_PROXY_ADMIN; set_ports; echo $QUEENCELL_PORT_PG $QUEENCELL_PORT_STATEPG $QUEENCELL_PORT_STATE $QUEENCELL_PORT_BROKER $QUEENCELL_PORT_PROXY $QUEENCELL_PORT_PROXY_ADMIN'
  exits 0
  [[ ${lines[0]} == '7000 7001 7002 7003 7004 7005' ]]
  [[ ${lines[1]} == '5466 5465 6720 6632 6711 6712' ]]
}

@test "a new home below a link is known by its own path from the first up on" {
  mkdir "$FOLDER/real"
  ln -s real "$FOLDER/link"
  run kit_shell "for step in lock_home check_ports_before_build provide_toolchain find_jdk need_jars find_account own_home check_account_access check_settings take_settings bring_up; do eval \"\$step() { :; }\"; done
    ACCOUNT='' OPT_HOME='$FOLDER/link/cell'; show_summary() { echo \"home: \$QUEENCELL_HOME\"; }; cmd_up"
  exits 0
  has "home: $(cd "$FOLDER/real" && pwd -P)/cell"
}

@test "a folder that is something else already is no home, and nothing in it is touched" {
  for name in lib conf run tenants.json; do
    mkdir -p "$FOLDER/project/$name"
    : >"$FOLDER/project/$name/mine"
    run "$ROOT/vm-cell.sh" up --no-build --home "$FOLDER/project"
    exits 1
    has "already contains '$name'"
    [[ $(find "$FOLDER/project" -type f) == "$FOLDER/project/$name/mine" ]]
    rm -r "$FOLDER/project"
  done
  # Settings for a cell that is still to come are no hindrance.
  run kit_shell "mkdir -p '$FOLDER/new/conf'; : >'$FOLDER/new/conf/broker.local.env'; QUEENCELL_HOME='$FOLDER/new'; refuse_foreign_home"
  exits 0
}

@test "a machine that joins a cell may bring the queue key, and makes none of its own" {
  mkdir -p "$FOLDER/secrets"
  touch "$FOLDER"/secrets/{operator-password,queue-key,session-secret,sqs-secret}
  kit_shell "QUEENCELL_HOME='$FOLDER'; refuse_foreign_home"
  rm "$FOLDER/secrets/queue-key"
  home="QUEENCELL_HOME='$FOLDER' ACCOUNT_UID=\$EUID ACCOUNT_GID=\$(id -g) QUEENCELL_PG_MODE=external"
  home+=' QUEENCELL_PG_JDBC_URL=url QUEENCELL_PG_USER=user QUEENCELL_PG_PASSWORD_FILE=file'
  run kit_shell "$home; cell_jar() { echo schemas=1; }; make_queue_key"
  exits 0
  has 'this home has no secrets/queue-key'
  [[ ! -e $FOLDER/secrets/queue-key ]]
  kit_shell "$home; cell_jar() { echo schemas=0; }; make_queue_key"
  key=$(<"$FOLDER/secrets/queue-key")
  [[ $key =~ ^[0-9a-f]{64}$ && $(stat -c %a "$FOLDER/secrets/queue-key") == 600 ]]
  kit_shell "$home QUEENCELL_PG_MODE=embedded; make_queue_key"
  [[ $(<"$FOLDER/secrets/queue-key") == "$key" ]]
}

# former_cell FOLDER [LINE…]: the cell.env of a cell that has been up in $FOLDER/home.
former_cell() {
  mkdir -p "$1"/{pg,statepg,secrets}
  touch "$1"/{pg,statepg}/PG_VERSION
  printf 'QUEENCELL_%s\n' "HOME='$FOLDER/home'" PLANNED_CPUS=1 PG_MODE=embedded "${@:2}" >"$1/cell.env"
}

@test "a data folder that has held a database must still hold one; a new cell's may be an empty disk" {
  former_cell "$FOLDER/home"
  check="resolve_home '$FOLDER/home'; load_cell_env; refuse_missing_data"
  kit_shell "$check"
  rm "$FOLDER/home/statepg/PG_VERSION"
  run kit_shell "$check"
  exits 1
  has 'statepg has held a database of this cell and has none now; is its disk mounted?'
  echo QUEENCELL_STATEPG_MODE=external >>"$FOLDER/home/cell.env"
  kit_shell "${check/refuse_/QUEENCELL_STATEPG_MODE=embedded; refuse_}"
  mkdir -p "$FOLDER/new/pg/lost+found"
  kit_shell "QUEENCELL_HOME='$FOLDER/new' QUEENCELL_PG_MODE=embedded; refuse_foreign_home; refuse_missing_data"
}

@test "a copy that shares a disk or a database with its original is refused; a moved home is not" {
  adopt="resolve_home '$FOLDER/copy'; load_cell_env; adopt_displaced_home"
  former_cell "$FOLDER/home" PG_MODE=external PG_HOST=db.example
  cp -a "$FOLDER/home" "$FOLDER/copy"
  run kit_shell "$adopt"
  exits 1
  has "would use that cell's database at db.example"
  kit_shell "OPT_PG=embedded; $adopt"
  rm -r "$FOLDER/copy/statepg" && ln -s ../home/statepg "$FOLDER/copy/statepg"
  run kit_shell "OPT_PG=embedded; $adopt"
  exits 1
  has 'shares statepg with it'
  rm "$FOLDER/home/cell.env"
  kit_shell "$adopt"
}

@test "the settings from before an up that was cut off come back when the next one fails" {
  former_cell "$FOLDER/home" CELL_CPUS=1
  echo former >"$FOLDER/home/secrets/pg-external-password"
  cp "$FOLDER/home/cell.env" "$FOLDER/before"
  change="resolve_home '$FOLDER/home'; mark_unfinished_up; QUEENCELL_CELL_CPUS=2; write_cell_env; echo new >'$FOLDER/home/secrets/pg-external-password'"
  kit_shell "$change"
  kit_shell "$change; restore_settings"
  cmp "$FOLDER/before" "$FOLDER/home/cell.env"
  [[ $(<"$FOLDER/home/secrets/pg-external-password") == former && ! -e $FOLDER/home/unfinished-up ]]
}

@test "an operator's account that state-db did not confirm is not called refused" {
  mkdir "$FOLDER/secrets"
  echo sesame >"$FOLDER/secrets/operator-password"
  run kit_shell "QUEENCELL_HOME='$FOLDER' QUEENCELL_CELL_SLUG=one; tell_state() { HTTP_STATUS=0 HTTP_BODY=''; }; step account make_operator"
  exits 0
  has 'state-db did not respond'
  lacks refused
}
