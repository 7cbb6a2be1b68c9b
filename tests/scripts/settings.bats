#!/usr/bin/env bats
# Files of settings as people write them.
# shellcheck disable=SC2016 # text for other shells: $ is meant literally

load kit

setup() { open_folder; }

# reads TEXT: prints what read_settings makes of a file with this text, as LINE NAME|VALUE|.
reads() {
  printf '%s' "$1" >"$FOLDER/broker.local.env"
  run kit_shell "read_settings '$FOLDER/broker.local.env'; for ((i = 0; i < \${#SETTING_NAMES[@]}; i++)); do printf '%s %s|%s|\n' \"\${SETTING_LINES[i]}\" \"\${SETTING_NAMES[i]}\" \"\${SETTING_VALUES[i]}\"; done"
}

# means LINE VALUE: whether the line gives X this value.
means() {
  reads "$1"$'\n'
  if [[ $status != 0 || $output != "1 X|$2|" ]]; then
    printf '[%s] should mean [%s], gave %s: %s\n' "$1" "$2" "$status" "$output" >&2
    return 1
  fi
}

@test "a setting is read as it was meant, whoever wrote it" {
  for line in X=2000 'X="2000"' "X='2000'" 'export X=2000' ' X = 2000 ' 'X=2000 # faster' $'X=2000\t# faster # still' 'X="2000" # faster' $'\xef\xbb\xbfX=2000' $'X=2000\r'; do
    means "$line" 2000
  done
  means 'X=' ''
  means 'X= # nothing yet' ''
  means 'X=-Dname="two words" -Dother' '-Dname="two words" -Dother'
}

@test "a password keeps its marks" {
  means 'X=a#b' 'a#b'
  means 'X=#a' '#a'
  means 'X=pa$word`x`' 'pa$word`x`'
  means "X=it's" "it's"
  means 'X=" a #b "' ' a #b '
  means "X='a \"b\" \$c\\d'" 'a "b" $c\d'
  means 'X="a\"b\\c\$d\e&"' 'a"b\c$d\e&'
  means 'X=a=b' 'a=b'
}

@test "what can't be read as it was meant is refused by file and line" {
  for line in 'RETENTION_INTERVAL 2000' 'X: 2000' 'X="2000' 'X="a"b' "X='a'b" '2X=1' 'PG_PASSWORD=ab #c'; do
    reads $'# settings\n\n'"$line"
    exits 1
    has 'broker.local.env line 3'
  done
  reads $'A=1\eB=2'
  exits 1
  has 'a control character'
}

@test "settings and secrets are read with any line end and byte order mark" {
  for charset in UTF-8 UTF-16LE UTF-16BE; do
    for end in $'\r' $'\r\n' $'\n'; do
      printf '\xef\xbb\xbf%s' "# ours${end}A=käse${end}" "B=2$end" | iconv -f UTF-8 -t "$charset" >"$FOLDER/settings"
      printf '\xef\xbb\xbf%s' "sésame $end$end" | iconv -f UTF-8 -t "$charset" >"$FOLDER/secret"
      run kit_shell "read_settings '$FOLDER/settings'; echo \"\${SETTING_LINES[*]} \${SETTING_VALUES[*]}|\$(secret_text '$FOLDER/secret')|\""
      [[ $output == '2 3 käse 2|sésame |' ]]
    done
  done
}

@test "blank lines and comments are none, and the last line needs no end" {
  reads $'# a\r\n\r\n  # b\r\nA=1\r\nB=2'
  exits 0
  [[ $output == $'4 A|1|\n5 B|2|' ]]
}

@test "a unit gets the settings of its own file, and a service is told their lines" {
  mkdir -p "$FOLDER/conf"
  printf '%s\n' 'MALLOC_ARENA_MAX=2' >"$FOLDER/conf/broker.plan.env"
  printf '%s\n' '# mine' 'export RETENTION_INTERVAL = "2000"' >"$FOLDER/conf/broker.local.env"
  run kit_shell "QUEENCELL_HOME='$FOLDER' UNIT_ENV=() UNIT_ARGV=(); add_settings broker; printf '%s\n' \"\${UNIT_ENV[@]}\""
  exits 0
  [[ $output == "MALLOC_ARENA_MAX=2
RETENTION_INTERVAL=2000
QUEENCELL_SETTINGS_FILE=$FOLDER/conf/broker.local.env
QUEENCELL_SETTINGS_LINES=RETENTION_INTERVAL:2" ]]
}

@test "a file that is no unit's is refused by name" {
  mkdir -p "$FOLDER/conf"
  : >"$FOLDER/conf/broker.local.env"
  run kit_shell "QUEENCELL_HOME='$FOLDER'; check_settings"
  exits 0
  for name in brokr.local.env queencell-broker.local.env broker.local.env.txt; do
    : >"$FOLDER/conf/$name"
    run kit_shell "QUEENCELL_HOME='$FOLDER'; check_settings"
    exits 1
    has "conf/$name matches no service; expected one of pg.local.env"
    rm "$FOLDER/conf/$name"
  done
}

@test "PostgreSQL gets its own settings in a private file, once it takes them" {
  mkdir -p "$FOLDER/conf"
  fake postgres <<'END'
if [[ $* == *work_memm* ]]; then
  echo 'LOG:  unrecognized configuration parameter "work_memm" in file "pg.unit.conf" line 2' >&2
  echo 'FATAL:  configuration file "pg.unit.conf" contains errors' >&2
  exit 1
fi
END
  add="as_account() { \"\$@\"; }; ACCOUNT_UID=$EUID ACCOUNT_GID=$(id -g) QUEENCELL_HOME='$FOLDER' QUEENCELL_PG_BIN='$FAKES' UNIT_ENV=() UNIT_ARGV=(postgres); add_settings pg"
  printf '%s\n' 'work_mem = 16MB' 'TZ=UTC' "primary_conninfo = password='se\\same' port=1" >"$FOLDER/conf/pg.local.env"
  run kit_shell "$add; printf '%s\n' \"\${UNIT_ARGV[*]}\" \"\${UNIT_ENV[*]}\""
  exits 0
  [[ $output == "postgres -c config_file=$FOLDER/conf/pg.unit.conf"$'\nTZ=UTC' ]]
  printf '%s\n' "include '$FOLDER/pg/postgresql.conf'" "work_mem = '16MB'" "primary_conninfo = 'password=''se\\\\same'' port=1'" | diff - "$FOLDER/conf/pg.unit.conf"
  [[ $(stat -c %a "$FOLDER/conf/pg.unit.conf") == 600 && $(<"$FAKES/postgres.calls") != *password=* ]]
  printf '\nwork_memm = 16MB\n' >"$FOLDER/conf/pg.local.env"
  run kit_shell "$add"
  exits 1
  has 'conf/pg.local.env line 2: unrecognized configuration parameter "work_memm"'
  lacks pg.unit.conf
}

@test "a retired setting is commented out once, also behind a link and in a restored file" {
  mkdir -p "$FOLDER/conf" "$FOLDER/new/conf" "$FOLDER/new/unfinished-restore/conf"
  printf 'PORT=1\r\n export QUEENCELL_LANES = 4\r\nQUEENCELL_LANES_TOO=2' >"$FOLDER/broker.local.env"
  chmod 0640 "$FOLDER/broker.local.env"
  ln -s ../broker.local.env "$FOLDER/conf/"
  retired=$'PORT=1\n#  export QUEENCELL_LANES = 4 # retired\nQUEENCELL_LANES_TOO=2'
  run kit_shell "QUEENCELL_HOME='$FOLDER/new' ACCOUNT_UID=$UID ACCOUNT_GID=$(id -g); restore_conf '$FOLDER/conf/broker.local.env'"
  exits 0
  has 'QUEENCELL_LANES is retired'
  [[ $(<"$FOLDER/new/conf/broker.local.env") == "$retired" ]]
  run kit_shell "QUEENCELL_HOME='$FOLDER'; check_settings; check_settings"
  [[ $status == 0 && $output == 'kit: QUEENCELL_LANES is retired, and commented out in conf/broker.local.env' ]]
  [[ $(<"$FOLDER/broker.local.env") == "$retired" && $(stat -c %a "$FOLDER/broker.local.env") == 640 ]]
}

@test "a rehearsal skips the settings that say where its original listens, connects and writes" {
  mkdir -p "$FOLDER/conf"
  printf '%s\n' QUEEN_BIND_ADDR=0.0.0.0 PORT=1 PG_HOST=db FILE_BUFFER_DIR=/spool QUEENCELL_REHEARSAL=0 RETENTION_INTERVAL=7 >"$FOLDER/conf/broker.local.env"
  settings() { kit_shell "QUEENCELL_HOME='$FOLDER' QUEENCELL_REHEARSAL=$1 UNIT_ENV=(); add_settings broker; echo \"\${UNIT_ENV[*]}\""; }
  [[ $(settings 1) == 'QUEENCELL_REHEARSAL=0 RETENTION_INTERVAL=7 QUEENCELL_REHEARSAL=1 QUEENCELL_SETTINGS_FILE='* ]]
  [[ $(settings '') == 'QUEEN_BIND_ADDR=0.0.0.0 PORT=1 PG_HOST=db FILE_BUFFER_DIR=/spool '* ]]
}

@test "a take-over without the original's share warns, and begins no archive below its mount point" {
  mkdir -p "$FOLDER"/{run,share}
  run kit_shell "QUEENCELL_HOME='$FOLDER' QUEENCELL_ARCHIVE='$FOLDER/share' OPT_RESTORE=a ROLE=([ARCHIVE_FOLDER]='$FOLDER/share/pg-0')
    ACCOUNT_UID=$UID ACCOUNT_GID=$(id -g); check_network_options; take_over; is_archiving || echo \"off in \$QUEENCELL_ARCHIVE\""
  exits 0
  has 'is its share mounted?'
  has "off in $FOLDER/share"
  [[ -z $(ls -A "$FOLDER/share") ]]
}

@test "a password with control characters goes into JSON escaped" {
  local password=$'a\tb\x01\n\x1f"\\t& é'
  run kit_shell "json_object password=${password@Q} '' count:=1"
  exits 0
  [[ $output == '{"password":"a\u0009b\u0001\u000a\u001f\"\\t& é","count":1}' ]]
}
