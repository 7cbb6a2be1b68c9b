#!/usr/bin/env bats
# What every script accepts and refuses. Nothing is started: each case ends at its first check.
# shellcheck disable=SC2016 # text for other shells: $ is meant literally

load kit

refused() { ends_with 2 "$@"; }

ends_with() {
  run "$ROOT/vm-cell.sh" "${@:2}"
  exits "$1"
  [[ ${lines[0]} == 'vm-cell.sh: '* ]]
}

@test "each script explains itself with -h, with one example" {
  for script in "$ROOT"/*.sh "$ROOT"/tools/*.sh; do
    for option in -h --help; do
      run "$script" "$option"
      exits 0
      [[ ${lines[0]} == "Usage: ${script#"$ROOT"/}"* ]]
      [[ $(grep -c '^Example: ' <<<"$output") == 1 ]]
    done
  done
}

@test "each script finds its parts however it is called: by bash from its folder, by a link, with a CDPATH" {
  export CDPATH=/
  for script in "$ROOT"/*.sh "$ROOT"/tools/*.sh; do
    cd -- "${script%/*}"
    run bash "${script##*/}" -h
    exits 0
    has "Usage: ${script#"$ROOT"/}"
    ln -s -- "$script" "$BATS_TEST_TMPDIR/link"
    run "$BATS_TEST_TMPDIR/link" -h
    exits 0
    has "Usage: ${script#"$ROOT"/}"
    rm -- "$BATS_TEST_TMPDIR/link"
  done
}

@test "-h works after a command too" {
  run "$ROOT/vm-cell.sh" up -h
  exits 0
  has 'Usage: vm-cell.sh'
}

@test "no command and an unknown command are refused" {
  refused
  has 'no command'
  refused start
  has "no command 'start'; it takes try, up, down, rollback, status, logs or psql"
}

@test "an unknown option is refused" {
  refused up --cpu 2
  has "no option '--cpu'"
}

@test "an option without its value is refused" {
  for option in --cell-cpus --cell-mem --enforce --cap --pg --port-base --home; do
    refused up "$option"
    has "$option needs a value"
    refused up "$option" ''
    has "$option needs a value"
  done
}

@test "an option of another command is refused" {
  refused down --cell-cpus 2
  has "no option '--cell-cpus' of down"
  refused up --follow
  has "no option '--follow' of up"
}

@test "a word too many is refused" {
  refused up broker
  has "unexpected argument 'broker'"
  refused logs broker proxy
  has "unexpected argument 'proxy'"
}

@test "-h at the end of a command line that is right shows the usage" {
  run "$ROOT/tools/report.sh" --markdown --out x.html out -h
  exits 0
  run "$ROOT/tools/tenant.sh" --home "$BATS_TEST_TMPDIR/nothing" create acme --plan dev -h
  exits 0
  has 'Usage: tools/tenant.sh'
}

@test "every script answers alike to what it does not know, also beside -h" {
  for script in "$ROOT"/*.sh "$ROOT"/tools/*.sh; do
    # The jars of these three judge their options.
    case $script in */loader.sh | */tenant.sh | */report.sh) continue ;; esac
    for words in '--bogus' '-h --bogus' '--bogus=1 --help'; do
      # shellcheck disable=SC2086 # several words
      run "$script" $words
      exits 2
      has "${script##*/}: no "
      has "look further: ${script#"$ROOT"/} -h"
      lacks Usage
    done
  done
  for script in report tenant; do
    run "$ROOT/tools/$script.sh" -h --bogus
    exits 2
    has "no option '--bogus'"
  done
}

@test "--cell-cpus 0 alone is the whole machine, its memory too" {
  run kit_shell 'for mem in "" 2; do OPT_CELL_CPUS=0 OPT_CELL_MEM=$mem; take_whole_machine; echo "$OPT_CELL_MEM"; done; OPT_CELL_CPUS=1 OPT_CELL_MEM=; take_whole_machine; echo "[$OPT_CELL_MEM]"'
  exits 0
  [[ $output == $'0\n2\n[]' ]]
}

@test "--cell-mem takes GiB without a unit, within limits, or 0" {
  for value in 8GB 8G -1 0.5 1e3 abc 5000 1,5 ' 2' 08.0.1; do
    refused up --cell-mem "$value"
    has "--cell-mem is '$value'; it takes GiB from 1 to 4096"
  done
}

@test "--cell-cpus takes fractions within limits, or 0" {
  for value in two -1 0.1 0.49 2000 1/2 .5; do
    refused up --cell-cpus "$value"
    has "--cell-cpus is '$value'; it takes a number of CPUs from 0.5 to 1024"
  done
}

@test "the checks accept what is documented" {
  run kit_shell 'for OPT_CELL_CPUS in 0 0.5 1 1.5 2 64; do check_up_options; done; for OPT_CELL_MEM in 0 1 1.25 8 512; do check_up_options; done; echo fine'
  exits 0
  has fine
}

@test "numbers are written in one way, so that equal caps compare equal" {
  run kit_shell 'for v in 2 2.0 02 0.50 1.125 10 100 0; do plain_number $v; done'
  exits 0
  [[ $output == $'2\n2\n2\n0.5\n1.125\n10\n100\n0' ]]
}

@test "--enforce, --cap and PGSS take closed choices" {
  refused up --enforce yes
  has "--enforce is 'yes'; it takes 0"
  refused up --cap docker
  has "--cap is 'docker'; it takes auto, systemd, cgroup or none"
  PGSS=on refused up
  has "PGSS is 'on'; it takes 0 or 1"
}

@test "--targets takes a mode, and public needs enforced limits" {
  refused up --targets on
  has "--targets is 'on'; it takes off, public"
  run kit_shell 'QUEENCELL_TARGETS=public QUEENCELL_ENFORCE=1 OPT_ENFORCE=0; check_targets'
  exits 2
  has '--targets public needs --enforce 1'
  kit_shell 'OPT_TARGETS=public; check_targets'
}

@test "--public-url takes a URL without a path, and --capacity a whole number" {
  for url in queues.example.com https://queues.example.com/q https://a@queues.example.com https://queues.example.com:70000 "https://a'b"; do
    refused up --public-url "$url"
    has 'it takes a URL without a path'
  done
  refused up --capacity many
  has "--capacity is 'many'; it takes a whole number from 0"
}

@test "a new --listen beyond loopback needs TLS or --no-tls" {
  listen() { kit_shell "OPT_LISTEN=0.0.0.0 $1; check_network_options; refuse_plain_text"; }
  for refused in '' QUEENCELL_LISTEN=10.0.0.1 OPT_LISTEN=::; do
    run listen "$refused"
    exits 2
    has 'add --tls-cert and --tls-key, or --no-tls'
  done
  for taken in OPT_NO_TLS=1 'OPT_TLS_CERT=c OPT_TLS_KEY=k' QUEENCELL_TLS_CERT=c QUEENCELL_LISTEN=0.0.0.0 OPT_LISTEN=127.0.0.9 DEV=1; do listen "$taken"; done
}

@test "QUEENCELL_PATIENCE multiplies the deadlines, and takes whole numbers only" {
  for value in 0 -1 1.5 101 many; do
    QUEENCELL_PATIENCE=$value run "$ROOT/vm-cell.sh" status
    exits 1
    has "QUEENCELL_PATIENCE is '$value'; it takes a whole number from 1 to 100"
  done
  QUEENCELL_PATIENCE=3 run kit_shell 'QUEENCELL_HOME=/x QUEENCELL_PG_BIN=/y
    build_unit pg; echo "$UNIT_READY_DEADLINE_MS $UNIT_STOP_STEPS ${UNIT_SYSTEMD[*]} ${STATUS_OPTIONS[*]}"'
  exits 0
  [[ $output == '180000 INT:60 QUIT:15 KILL:5 KillMode=mixed KillSignal=SIGINT TimeoutStopSec=75 --answer-seconds 15' ]]
  QUEENCELL_PATIENCE='' run kit_shell 'echo "$UNIT_READY_DEADLINE_MS${STATUS_OPTIONS[*]}"'
  [[ $output == 60000 ]]
}

@test "--port-base takes the first of six ports" {
  for value in 80 1023 65531 99999 7000x 0x1000; do
    refused up --port-base "$value"
    has "--port-base is '$value'; it takes the first of six ports, from 1024 to 65530"
  done
}

@test "--pg takes embedded, system or a whole URL, and never repeats a password" {
  refused up --pg mysql
  has '--pg takes embedded'
  for url in jdbc:postgresql://u:sesame@host/db Postgres://u:sesame@host/db 'postgres://u:sesame@host/db/' postgres:// postgres://host/db postgres://u:sesame@host postgres://u:sesame@host:port/db \
    postgres://u:sesame@{a\,,a:65536,::1}/db 'postgres://u:sesame@host/db?'{sslmode=on,options=x,sslrootcert=none,target_session_attrs=any}; do
    refused up --state-pg "$url"
    has '--state-pg'
    lacks sesame
    refused up --pg "$url"
    has '--pg'
    lacks sesame
    QUEENCELL_PG=$url refused up
    lacks sesame
    refused up "$url"
    has 'unexpected argument'
    lacks sesame
  done
}

@test "a URL takes several hosts and TLS, for the JDBC driver and for psql" {
  run kit_shell 'QUEENCELL_HOME=/home; parse_statepg "postgres://u:p@a:1,[::1],b/d%20b?sslrootcert=system&channel_binding=require"
    describe_pg STATEPG; echo "$QUEENCELL_STATEPG_JDBC_URL"; libpq_url STATEPG'
  exits 0
  [[ ${lines[0]} == 'jdbc:postgresql://a:1,[::1]:5432,b:5432/d%20b?targetServerType=primary&sslmode=verify-full&sslfactory='*'&channelBinding=require' ]]
  [[ ${lines[1]} == 'postgresql://a:1,[::1]:5432,b:5432/d%20b?target_session_attrs=read-write&sslmode=verify-full&sslrootcert=system&channel_binding=require' ]]
}

@test "a database's identity outlives a crash, and goes with another URL or with down" {
  home=$BATS_TEST_TMPDIR/crashed
  mkdir -p "$home"/{run,secrets}
  touch "$home"/run/{pg,statepg}.identity
  QUEENCELL_HOME=$home kit_shell 'QUEENCELL_PG_JDBC_URL=a QUEENCELL_STATEPG_JDBC_URL=a; write_cell_env
    QUEENCELL_STATEPG_JDBC_URL=b; mark_unfinished_up; forget_replaced_databases'
  [[ $(ls "$home/run") == pg.identity ]]
  rm "$home/cell.env"
  "$ROOT/vm-cell.sh" down --home "$home"
  [[ ! -e $home/run/pg.identity ]]
}

@test "a --pg URL is taken apart and decoded" {
  run kit_shell 'parse_pg "postgres://us%40er:p%2Fw%3A1@db.example:6543/my_db"
    echo "$QUEENCELL_PG_MODE $QUEENCELL_PG_USER $PG_EXTERNAL_PASSWORD $QUEENCELL_PG_HOST $QUEENCELL_PG_EXTERNAL_PORT $QUEENCELL_PG_DB"
    parse_pg "postgresql://u:p@h/d"; echo "$QUEENCELL_PG_EXTERNAL_PORT"'
  exits 0
  [[ ${lines[0]} == 'external us@er p/w:1 db.example 6543 my_db' ]]
  [[ ${lines[1]} == 5432 ]]
  # As a person writes it, and as a program would.
  run kit_shell 'for url in "a@b:c/d?e#f" "100%" "%zz\\x" "p%C3%A4%25" "pä%2541"; do parse_pg "postgres://u:$url@h:1/d"; echo "$PG_EXTERNAL_PASSWORD $QUEENCELL_PG_HOST"; done'
  exits 0
  [[ $output == $'a@b:c/d?e#f h\n100% h\n%zz\\x h\npä% h\npä%41 h' ]]
}

@test "a secret is read as any editor leaves it" {
  for end in '' '\n' '\r\n'; do
    # shellcheck disable=SC2059 # the end is a format
    printf " a b$end" >"$BATS_TEST_TMPDIR/secret"
    run kit_shell "printf '[%s]' \"\$(secret_text '$BATS_TEST_TMPDIR/secret')\""
    [[ $output == '[ a b]' ]]
  done
}

@test "--option=value reads like --option value" {
  refused up --cell-mem=8GB
  has "--cell-mem is '8GB'"
  refused status --home=
  has '--home needs a value'
}

@test "status of a home without a cell says so and exits 4" {
  run "$ROOT/vm-cell.sh" status --home "$BATS_TEST_TMPDIR/nothing"
  exits 4
  has 'no cell is up in'
  run "$ROOT/vm-cell.sh" status --json --home "$BATS_TEST_TMPDIR/nothing"
  exits 4
  [[ $output == '{"home": "'*'", "up": false, "processes": []}' ]]
  [[ ! -e $BATS_TEST_TMPDIR/nothing ]]
}

@test "logs, psql, reset and down say when there is no cell" {
  for command in logs psql; do
    ends_with 1 "$command" --home "$BATS_TEST_TMPDIR/nothing"
    has 'no cell in'
    has 'look further:'
  done
  run "$ROOT/reset-cell-db.sh" --home "$BATS_TEST_TMPDIR/nothing"
  exits 1
  has 'no cell in'
  run "$ROOT/vm-cell.sh" down --home "$BATS_TEST_TMPDIR/nothing"
  exits 0
  has 'no cell in'
}

@test "psql of a cell that is down says so" {
  mkdir -p "$BATS_TEST_TMPDIR/down"
  echo "QUEENCELL_PG_MODE='embedded'" >"$BATS_TEST_TMPDIR/down/cell.env"
  ends_with 1 psql --home "$BATS_TEST_TMPDIR/down"
  has "the cell in $BATS_TEST_TMPDIR/down is down"
  has 'vm-cell.sh up --home'
}

@test "down --purge touches no folder that is not a cell's home" {
  mkdir -p "$BATS_TEST_TMPDIR/precious/pg"
  ends_with 1 down --purge --home "$BATS_TEST_TMPDIR/precious"
  has "is not a cell's home"
  [[ -d $BATS_TEST_TMPDIR/precious/pg ]]
}

@test "down --purge also takes what an interrupted initdb left" {
  mkdir -p "$BATS_TEST_TMPDIR/cut/secrets" "$BATS_TEST_TMPDIR/cut/pg.initialising/base"
  : >"$BATS_TEST_TMPDIR/cut/statepg.initial-password"
  run "$ROOT/vm-cell.sh" down --purge --home "$BATS_TEST_TMPDIR/cut"
  exits 0
  [[ ! -e $BATS_TEST_TMPDIR/cut ]]
}

@test "psql takes pg or statepg" {
  refused psql mysql
  has 'psql takes pg or statepg'
}

@test "the test on a virtual machine refuses what it can't use, and names everything that is missing" {
  for option in '--mem 1' '--mem 2G' '--deadline none' '--work' '--color'; do
    # shellcheck disable=SC2086 # an option and its value
    run "$ROOT/tools/test-systemd.sh" $option
    exits 2
    has "${option%% *}"
  done
  mkdir "$BATS_TEST_TMPDIR/bin"
  for tool in bash dirname readlink uname; do ln -s "$(command -v "$tool")" "$BATS_TEST_TMPDIR/bin/"; done
  PATH=$BATS_TEST_TMPDIR/bin run "$ROOT/tools/test-systemd.sh" --work "$BATS_TEST_TMPDIR/work"
  exits 1
  if [[ $(uname -m) == x86_64 ]]; then
    for text in 'mmdebstrap (package mmdebstrap)' 'linux.uml (package user-mode-linux)' 'mke2fs (package e2fsprogs)'; do has "$text"; done
  fi
  [[ ! -e $BATS_TEST_TMPDIR/work ]]
}

@test "the loader is told where the cell is" {
  run "$ROOT/loader.sh" --home
  exits 2
  has '--home needs a value'
}

@test "no cap on CPU alone is the whole machine, its memory too" {
  run kit_shell 'for OPT_CELL_CPUS in 0 0.0 2; do OPT_CELL_MEM=; check_up_options; echo "$OPT_CELL_CPUS [$OPT_CELL_MEM]"; done; OPT_CELL_CPUS=0 OPT_CELL_MEM=4; check_up_options; echo "[$OPT_CELL_MEM]"'
  exits 0
  [[ $output == $'0 [0]\n0.0 [0]\n2 []\n[4]' ]]
}
