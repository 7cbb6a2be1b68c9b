# shellcheck shell=bash
# The two PostgreSQL servers of a cell: whose programs, whose data, which settings. Sourced after
# home.sh, jars.sh, account.sh and secrets.sh.
#
# QUEENCELL_PG_MODE is where the messages live: `embedded` (programs from the jar), `system` (those
# of this machine) or `external` (a server that somebody else runs). The tenant state always lives
# in a server of our own.

PG_ROLE=queencell
PG_DATABASE=queencell
STATEPG_DATABASE=queencell_state
PG_MAJOR_MIN=16
# How long the processes of a server that was killed get to end.
PG_LEFTOVERS_S=$((10 * PATIENCE))

# parse_pg OPTION: takes what --pg was given. A message never repeats it: a password may be in it.
parse_pg() {
  # A password as people write it holds anything: it ends at the last @ that a host follows.
  local url_pattern='^postgres(ql)?://([^:@/]+)(:(.*))?@([^:@/?]+)(:([0-9]+))?/([^?/@]+)(\?(.*))?$'
  case $1 in
    embedded | system) QUEENCELL_PG_MODE=$1 ;;
    postgres://* | postgresql://*)
      if [[ ! $1 =~ $url_pattern ]]; then wrong_use "--pg is not a URL that can be used; it takes postgres://USER:PASSWORD@HOST:PORT/DATABASE"; fi
      QUEENCELL_PG_MODE=external
      QUEENCELL_PG_USER=$(percent_decoded "${BASH_REMATCH[2]}")
      PG_EXTERNAL_PASSWORD=$(percent_decoded "${BASH_REMATCH[4]}")
      QUEENCELL_PG_HOST=${BASH_REMATCH[5]}
      QUEENCELL_PG_EXTERNAL_PORT=${BASH_REMATCH[7]:-5432}
      QUEENCELL_PG_DB=$(percent_decoded "${BASH_REMATCH[8]}")
      if [[ -n ${BASH_REMATCH[10]} ]]; then wrong_use "--pg has parameters after '?'; none is accepted"; fi
      if [[ $QUEENCELL_PG_USER$QUEENCELL_PG_DB == *\'* || $QUEENCELL_PG_USER$PG_EXTERNAL_PASSWORD$QUEENCELL_PG_DB == *[[:cntrl:]]* ]]; then wrong_use "--pg has a control character, or a quote in its user or database"; fi
      ;;
    *) wrong_use "--pg takes embedded, system or postgres://USER:PASSWORD@HOST:PORT/DATABASE" ;;
  esac
}

# percent_decoded TEXT: a % that no two hexadecimal digits follow stands for itself.
percent_decoded() {
  local text=${1//\\/\\\\}
  while [[ $text =~ ^(.*)%([0-9A-Fa-f]{2}.*)$ ]]; do text="${BASH_REMATCH[1]}\\x${BASH_REMATCH[2]}"; done
  printf '%b' "$text"
}

# describe_pg: what cell.env says about the messages' server.
describe_pg() {
  if [[ $QUEENCELL_PG_MODE == external ]]; then
    QUEENCELL_PORT_PG=$QUEENCELL_PG_EXTERNAL_PORT
    QUEENCELL_PG_PASSWORD_FILE=$(secret_file pg-external-password)
  else
    QUEENCELL_PG_HOST=127.0.0.1 QUEENCELL_PG_USER=$PG_ROLE QUEENCELL_PG_DB=$PG_DATABASE
    QUEENCELL_PG_PASSWORD_FILE=$(secret_file pg-password)
  fi
  QUEENCELL_PG_JDBC_URL="jdbc:postgresql://$QUEENCELL_PG_HOST:$QUEENCELL_PORT_PG/$QUEENCELL_PG_DB"
}

# The newest of PATH and of the folders where distributions keep them side by side.
find_system_postgres() {
  local bin major best=0 seen='' on_path
  on_path=$(command -v postgres || true)
  for bin in "${on_path%/postgres}" "${QUEENCELL_POSTGRES_FOLDER:-/usr/lib/postgresql}"/*/bin /usr/pgsql-*/bin; do
    if [[ -z $bin || ! -x $bin/postgres || ! -x $bin/initdb ]]; then continue; fi
    major=$(pg_major "$bin")
    if [[ " $seen " != *" $major "* ]]; then seen+=" $major"; fi
    if ((major > best)); then best=$major QUEENCELL_PG_BIN=$bin; fi
  done
  if ((best < PG_MAJOR_MIN)); then
    die "--pg system needs PostgreSQL $PG_MAJOR_MIN or newer with postgres and initdb${seen:+; found only$seen}; install one (package postgresql-$PG_MAJOR_MIN or newer) or use --pg embedded"
  fi
  if ! as_account "$QUEENCELL_PG_BIN/postgres" --version >/dev/null 2>&1; then die "the services' user '$ACCOUNT' can't run $QUEENCELL_PG_BIN/postgres"; fi
}

pg_major() {
  local text
  text=$("$1/postgres" --version 2>/dev/null) || true
  if [[ $text =~ \)\ ([0-9]+) ]]; then printf '%s' "${BASH_REMATCH[1]}"; else printf 0; fi
}

# clear_stale_pid NAME: so that a server starts again after a power cut, see stale-pid.sh.
clear_stale_pid() {
  local process
  process=$(as_account bash -s -- "$QUEENCELL_HOME/$1" "$PG_LEFTOVERS_S" <"$QUEENCELL_ROOT/tools/lib/stale-pid.sh") ||
    die "a PostgreSQL server runs on $QUEENCELL_HOME/$1 already${process:+ (process $process)}" "$(quoted ps -fp "${process:-1}")"
}

# pg_settings_file NAME: the server's postgresql.conf and, behind it, the settings of the home's owner.
# Those may hold secrets, which every user could read on a command line.
pg_settings_file() { printf '%s/conf/%s.unit.conf' "$QUEENCELL_HOME" "$1"; }

# add_pg_setting NAME SETTING VALUE: whether that server takes it; says why not in PG_PROBLEM.
add_pg_setting() {
  local file
  file=$(pg_settings_file "$1")
  if [[ ! -e $file ]]; then
    write_secret "$file" <<<"include '$QUEENCELL_HOME/$1/postgresql.conf'"
    UNIT_ARGV+=(-c "config_file=$file")
  fi
  printf '%s\n' "$3" | sed "s/['\\]/&&/g; s/.*/$2 = '&'/" >>"$file"
  PG_PROBLEM=$(as_account "$QUEENCELL_PG_BIN/postgres" -D "$QUEENCELL_HOME/$1" -c "config_file=$file" -C "$2" 2>&1 >/dev/null) && return 0
  PG_PROBLEM=$(sed -E '/contains errors$/d; s/.*(LOG|FATAL|HINT):  //; s/ in file ".*//' <<<"$PG_PROBLEM")
  return 1
}

# create_pgss: the extension's view in the messages' database, for PGSS=1.
create_pgss() {
  local out
  out=$(cell_jar sql --jdbc-url "$QUEENCELL_PG_JDBC_URL" --user "$QUEENCELL_PG_USER" --password-file "$QUEENCELL_PG_PASSWORD_FILE" \
    'CREATE EXTENSION IF NOT EXISTS pg_stat_statements' 2>&1) || die "$out" "$(logs_command pg)"
}
