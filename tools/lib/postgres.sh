# Configures the cell's two PostgreSQL servers: their programs, data directories and settings.
#
# QUEENCELL_PG_MODE selects the server for the messages: `embedded` (programs from the jar), `system` (this machine's
# programs) or `external` (a server that somebody else runs). QUEENCELL_STATEPG_MODE selects the server for the tenant
# state: `embedded` or `external`. KEY below is PG or STATEPG.

PG_ROLE=queencell
PG_DATABASE=queencell
STATEPG_DATABASE=queencell_state
PG_MAJOR_MIN=16
# How long the processes of a server that was killed get to end.
PG_LEFTOVERS_S=$((10 * PATIENCE))

PG_URL_FORM='postgres://USER:PASSWORD@HOST:PORT[,HOST:PORT...]/DATABASE'
# The JDBC driver's word for sslrootcert=system.
PG_SYSTEM_ROOTS=sslfactory=org.postgresql.ssl.DefaultJavaSSLFactory

# pg_get KEY NAME, pg_set KEY NAME VALUE: the variable QUEENCELL_KEY_NAME.
pg_get() {
  local variable=QUEENCELL_$1_$2
  printf '%s' "${!variable:-}"
}
pg_set() { printf -v "QUEENCELL_$1_$2" '%s' "$3"; }

# parse_pg OPTION, parse_statepg OPTION: take what --pg and --state-pg were given.
parse_pg() { if [[ $1 == @(embedded|system) ]]; then QUEENCELL_PG_MODE=$1; else parse_pg_url PG --pg "$1" 'embedded, system'; fi; }
parse_statepg() { if [[ $1 == embedded ]]; then QUEENCELL_STATEPG_MODE=$1; else parse_pg_url STATEPG --state-pg "$1" embedded; fi; }

# parse_pg_url KEY OPTION-NAME URL OTHER-VALUES: a message never repeats the URL, since a password may be in it.
parse_pg_url() {
  # A password as people write it holds anything: it ends at the last @ that a host follows.
  local pattern='^postgres(ql)?://([^:@/]+)(:(.*))?@([^@/?]+)/([^?/@]+)(\?(.*))?$' user password database hosts query
  if [[ $3 != postgres?(ql)://* ]]; then wrong_use "$2 takes $4 or $PG_URL_FORM"; fi
  if [[ ! $3 =~ $pattern ]]; then wrong_use "$2 is not a URL that can be used; it takes $PG_URL_FORM"; fi
  user=$(percent_decoded "${BASH_REMATCH[2]}") password=$(percent_decoded "${BASH_REMATCH[4]}")
  hosts=${BASH_REMATCH[5]} database=$(percent_decoded "${BASH_REMATCH[6]}") query=${BASH_REMATCH[8]}
  if [[ $user$database == *\'* || $user$password$database == *[[:cntrl:]]* ]]; then wrong_use "$2 has a control character, or a quote in its user or database"; fi
  pg_set "$1" MODE external
  pg_set "$1" USER "$user"
  pg_set "$1" DB "$database"
  printf -v "$1_EXTERNAL_PASSWORD" '%s' "$password"
  parse_pg_hosts "$1" "$2" "$hosts"
  parse_pg_parameters "$1" "$2" "$query"
}

# parse_pg_hosts KEY OPTION-NAME LIST: HOST becomes the only host, or all hosts with their ports.
parse_pg_hosts() {
  local pattern='^([A-Za-z0-9_.-]+|\[[0-9A-Fa-f:.]+\])(:([1-9][0-9]{0,4}))?$' one port list=''
  local -a entries
  IFS=, read -r -a entries <<<"$3,"
  for one in "${entries[@]}"; do
    if [[ ! $one =~ $pattern ]] || ((${BASH_REMATCH[3]:-0} > 65535)); then wrong_use "$2 has a host that can't be used; it takes HOST, HOST:PORT or [IPV6]:PORT, separated by commas"; fi
    port=${BASH_REMATCH[3]:-5432}
    if [[ -z $list ]]; then pg_set "$1" EXTERNAL_PORT "$port"; fi
    list+=${list:+,}${BASH_REMATCH[1]}:$port
  done
  if [[ $list != *,* ]]; then list=${list%:*}; fi
  pg_set "$1" HOST "$list"
}

# parse_pg_parameters KEY OPTION-NAME QUERY
parse_pg_parameters() {
  local one name value
  local -a pairs
  for name in "${PG_PARAMETERS[@]}"; do pg_set "$1" "$name" ''; done
  IFS='&' read -r -a pairs <<<"$3"
  for one in "${pairs[@]}"; do
    name=${one%%=*} value=$(percent_decoded "${one#*=}")
    case $name in
      sslmode) [[ $value =~ ^(disable|allow|prefer|require|verify-ca|verify-full)$ ]] || wrong_use "$2: sslmode takes disable, allow, prefer, require, verify-ca or verify-full" ;;
      channel_binding) [[ $value =~ ^(disable|prefer|require)$ ]] || wrong_use "$2: channel_binding takes disable, prefer or require" ;;
      target_session_attrs) [[ $value =~ ^(read-write|primary)$ ]] || wrong_use "$2: target_session_attrs takes read-write or primary" ;;
      sslrootcert)
        if [[ $value != system ]]; then
          [[ -f $value && -r $value ]] || wrong_use "$2: sslrootcert takes a file that can be read, or the word system"
          value=$(realpath -s -- "$value")
        fi
        ;;
      *) wrong_use "$2 has an unknown parameter; it takes sslmode, sslrootcert, channel_binding and target_session_attrs" ;;
    esac
    pg_set "$1" "${name^^}" "$value"
  done
  # A certificate is given to be checked, as in DatabaseAddress.java.
  case $(pg_get "$1" SSLMODE):$(pg_get "$1" SSLROOTCERT) in
    :?*) pg_set "$1" SSLMODE verify-full ;;
    require:?*) pg_set "$1" SSLMODE verify-ca ;;
    verify-*:) pg_set "$1" SSLROOTCERT system ;;
  esac
}

# percent_decoded TEXT: a % that no two hexadecimal digits follow stands for itself.
percent_decoded() {
  local text=${1//\\/\\\\}
  while [[ $text =~ ^(.*)%([0-9A-Fa-f]{2}.*)$ ]]; do text="${BASH_REMATCH[1]}\\x${BASH_REMATCH[2]}"; done
  printf '%b' "$text"
}

percent_encoded() {
  local LC_ALL=C i
  for ((i = 0; i < ${#1}; i++)); do
    if [[ ${1:i:1} == [A-Za-z0-9_.-] ]]; then printf '%s' "${1:i:1}"; else printf '%%%02X' "'${1:i:1}"; fi
  done
}

# describe_pg KEY: what cell.env says about that server.
describe_pg() {
  local name port=QUEENCELL_PORT_$1 database=$1_DATABASE hosts value query=''
  if [[ $(pg_get "$1" MODE) == external ]]; then
    printf -v "$port" '%s' "$(pg_get "$1" EXTERNAL_PORT)"
    pg_set "$1" PASSWORD_FILE "$(secret_file "${1,,}-external-password")"
  else
    pg_set "$1" HOST 127.0.0.1
    pg_set "$1" USER "$PG_ROLE"
    pg_set "$1" DB "${!database}"
    pg_set "$1" PASSWORD_FILE "$(secret_file "${1,,}-password")"
    for name in "${PG_PARAMETERS[@]}"; do pg_set "$1" "$name" ''; done
  fi
  hosts=$(pg_get "$1" HOST)
  if [[ $hosts == *,* ]]; then query='&targetServerType=primary'; else hosts+=:${!port}; fi
  for name in "${PG_PARAMETERS[@]}"; do
    value=$(pg_get "$1" "$name")
    if [[ -n $value ]]; then query+="&${name,,}=$(percent_encoded "$value")"; fi
  done
  query=${query/channel_binding=/channelBinding=} query=${query/sslrootcert=system/$PG_SYSTEM_ROOTS}
  pg_set "$1" JDBC_URL "jdbc:postgresql://$hosts/$(percent_encoded "$(pg_get "$1" DB)")${query:+?${query:1}}"
}

# libpq_url KEY: the database for psql and pg_dump, without user and password.
libpq_url() {
  local url
  url=$(pg_get "$1" JDBC_URL)
  url=${url/targetServerType=primary/target_session_attrs=read-write}
  url=${url/channelBinding=/channel_binding=} url=${url/$PG_SYSTEM_ROOTS/sslrootcert=system}
  printf '%s' "${url#jdbc:}"
}

# data_major: the major version of PostgreSQL that created the cell's own databases; empty for a new cell.
data_major() {
  local name
  for name in $(own_servers); do
    if [[ -f $QUEENCELL_HOME/$name/PG_VERSION ]]; then printf '%s' "$(<"$QUEENCELL_HOME/$name/PG_VERSION")" && return 0; fi
  done
}

# find_system_postgres: the version of the cell's data, or the newest for a new cell. Looks where the cell found
# it last, on PATH, and in the folders where distributions keep several versions.
find_system_postgres() {
  local bin major best=0 seen='' wanted last='' closed=''
  local -a on_path
  mapfile -t on_path < <(type -aP postgres || true)
  wanted=$(data_major)
  if [[ $(setting_of "$(settings_before)" PG_MODE) == system ]]; then last=${QUEENCELL_PG_BIN:-}; fi
  for bin in "$last" "${on_path[@]%/postgres}" "${QUEENCELL_POSTGRES_FOLDER:-/usr/lib/postgresql}"/*/bin /usr/pgsql-*/bin; do
    if [[ -z $bin || ! -x $bin/postgres || ! -x $bin/initdb ]]; then continue; fi
    major=$(pg_major "$bin/postgres")
    if [[ " $seen " != *" $major "* ]]; then seen+=" $major"; fi
    if [[ $major != "${wanted:-$major}" ]] || ((major <= best)); then continue; fi
    if as_account "$bin/postgres" --version >/dev/null 2>&1; then best=$major QUEENCELL_PG_BIN=$bin; else closed=$bin; fi
  done
  if [[ -n $closed ]] && ((best < PG_MAJOR_MIN)); then die "the services' user '$ACCOUNT' can't run $closed/postgres"; fi
  if [[ -n $wanted ]] && ((best == 0)); then
    die "the data in $QUEENCELL_HOME was created by PostgreSQL $wanted, which is not installed${seen:+ (found only$seen)}; install it, and then see docs/operators/upgrading.md to change the version"
  fi
  if ((best < PG_MAJOR_MIN)); then
    die "--pg system needs PostgreSQL $PG_MAJOR_MIN or newer with postgres and initdb${seen:+; found only$seen}; install one (package postgresql-$PG_MAJOR_MIN or newer) or use --pg embedded"
  fi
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

# append_pg_setting NAME SETTING VALUE: of several values for one setting, the last one counts.
append_pg_setting() {
  local file backslash=\\ value=${3//\'/\'\'}
  file=$(pg_settings_file "$1")
  if [[ ! -e $file ]]; then
    write_secret "$file" <<<"include '$QUEENCELL_HOME/$1/postgresql.conf'"
    UNIT_ARGV+=(-c "config_file=$file")
  fi
  printf "%s = '%s'\n" "$2" "${value//"$backslash"/"$backslash$backslash"}" >>"$file"
}

# add_pg_setting NAME SETTING VALUE: whether that server takes it; says why not in PG_PROBLEM.
add_pg_setting() {
  append_pg_setting "$@"
  PG_PROBLEM=$(as_account "$QUEENCELL_PG_BIN/postgres" -D "$QUEENCELL_HOME/$1" -c "config_file=$(pg_settings_file "$1")" -C "$2" 2>&1 >/dev/null) && return 0
  PG_PROBLEM=$(sed -E '/contains errors$/d; s/.*(LOG|FATAL|HINT):  //; s/ in file ".*//' <<<"$PG_PROBLEM")
  return 1
}

# query_database KEY NAME,… [FIRST-STATEMENT]: runs each sql/NAME.sql in one JVM, and prints the rows.
query_database() {
  local name sql=${3:-}
  for name in ${2//,/ }; do sql+=$(<"$QUEENCELL_ROOT/tools/lib/sql/$name.sql")$'\n'; done
  tools_jar sql --jdbc-url "$(pg_get "$1" JDBC_URL)" --user "$(pg_get "$1" USER)" --password-file "$(pg_get "$1" PASSWORD_FILE)" <<<"$sql"
}

# must_query_database KEY NAME,… [SQL BEFORE]: what each sql/NAME.sql prints between << and >>, joined by commas.
must_query_database() {
  local said answers='' selected='<<([^>%]*)>>(.*)'
  said=$(query_database "$1" "$2" "SET queencell.cell = '$QUEENCELL_CELL_SLUG';${3:-}" 2>&1 9>&-) || true
  for _ in ${2//,/ }; do
    if [[ ! $said =~ $selected ]]; then die "can't ask ${1,,}: ${said%%$'\n'*}" "$(cell_command status)"; fi
    answers+=,${BASH_REMATCH[1]} said=${BASH_REMATCH[2]}
  done
  printf '%s' "${answers#,}"
}

# run_single_user KEY < SQL: on a stopped server, in PostgreSQL's single-user mode, which opens no port. The owner's settings
# apply, or the server would recycle WAL that is not archived yet.
run_single_user() {
  local database=$1_DATABASE
  local -a server=("${QUEENCELL_PG_BIN:-}/postgres" --single -j -D "$QUEENCELL_HOME/${1,,}")
  if [[ -e $(pg_settings_file "${1,,}") ]]; then server+=(-c "config_file=$(pg_settings_file "${1,,}")"); fi
  if lacks_cxx; then server=("LD_LIBRARY_PATH=$QUEENCELL_JDK/cxx" "${server[@]}"); fi
  (cd / && as_account env "${server[@]}" "${!database}")
}

# present_password NAME: the file in which PostgresCluster.java keeps the password that the server has.
present_password() { printf '%s/%s/queencell.password' "$QUEENCELL_HOME" "$1"; }

# set_database_passwords: of the cell's own servers, which run. A data directory without the file of its present password
# may have a hash of one SCRAM iteration, which some clients refuse, so its password is set again.
set_database_passwords() {
  local name said
  local -a stale=()
  for name in $(own_servers); do
    if [[ ! -s $(present_password "$name") || $(secret_text "$(present_password "$name")") != "$(secret_text "$(secret_file "$name-password")")" ]]; then stale+=("$name"); fi
  done
  if ((${#stale[@]} == 0)); then return 0; fi
  # A server that takes no writes may still serve with the password that it has.
  if said=$(cell_jar pg password --home "$QUEENCELL_HOME" "${stale[@]}" 2>&1); then say "set the password of ${stale[*]}"; else note "${said#cell.jar*: }"; fi
}

# create_pgss: the extension's view in the messages' database, for PGSS=1.
create_pgss() {
  local out
  out=$(cell_jar sql --jdbc-url "$QUEENCELL_PG_JDBC_URL" --user "$QUEENCELL_PG_USER" --password-file "$QUEENCELL_PG_PASSWORD_FILE" \
    'CREATE EXTENSION IF NOT EXISTS pg_stat_statements' 2>&1) || die "$out" "$(cell_command logs pg)"
}
