# The cell's home (its data directory): finds it, reads and writes its saved settings (cell.env), and locks it so that
# only one command changes it at a time.

# A path goes unchanged into unit properties, PostgreSQL settings and a Java class path; these
# characters mean something in one of them.
HOME_REFUSED_CHARACTERS=$'[][:cntrl:]\'"`$%:;|&<>*?!\\{}[]'
HOME_PATH_MAX=200

# The parameters of a URL, as cell.env and the services' settings name them.
PG_PARAMETERS=(SSLMODE SSLROOTCERT CHANNEL_BINDING)
# What cell.env says of a cell. No secrets: their files are named instead.
CELL_ENV_STATE=(
  CELL_SLUG CELL_CPUS CELL_MEM CAP CAPPED CAP_WANTED CAP_WHY ENFORCE TARGETS PGSS
  PORT_BASE PORT_PG PORT_STATEPG PORT_STATE PORT_BROKER PORT_PROXY PORT_PROXY_ADMIN
  BROKER_URL PROXY_URL STATE_URL ADMIN_TOKEN_FILE BROKER_TOKEN_FILE BROKER_AUTH LISTEN LISTEN_BROKER TLS_CERT TLS_KEY
  PG_MODE PG_BIN PG_HOST PG_DB PG_JDBC_URL PG_USER PG_PASSWORD_FILE
  STATEPG_MODE STATEPG_HOST STATEPG_DB STATEPG_JDBC_URL STATEPG_USER STATEPG_PASSWORD_FILE
  "${PG_PARAMETERS[@]/#/PG_}" "${PG_PARAMETERS[@]/#/STATEPG_}"
  SLICE CGROUP CGROUP_PG CGROUP_STATEPG CGROUP_STATE CGROUP_BROKER CGROUP_PROXY
  OPERATOR OPERATOR_PASSWORD_FILE
  PLANNED_CPUS PLANNED_MEM REHEARSAL
  ARCHIVE ARCHIVE_MOUNT ARCHIVE_CONF_BIRTH PG_ARCHIVE STATEPG_ARCHIVE PG_TOOLS
)
CELL_ENV_KEYS=(HOME "${CELL_ENV_STATE[@]}" JDK SERVICE_USER)

# default_home: .cell beside the scripts. Where no cell can live there, a folder among the system's or the
# user's state, one for each copy of the scripts.
default_home() {
  local folder=${HOME:-}/.local/state/queencell name=default
  if ((EUID == 0)); then folder=/var/lib/queencell; fi
  if [[ $QUEENCELL_ROOT != /usr/lib/queencell ]]; then
    name=$(cksum <<<"$QUEENCELL_ROOT") name=cell-${name%% *}
    if [[ -e $QUEENCELL_ROOT/.cell/cell.env ]] || { [[ ! -e $folder/$name/cell.env ]] && can_hold_a_home "$QUEENCELL_ROOT"; }; then
      folder=$QUEENCELL_ROOT name=.cell
    fi
  fi
  printf '%s/%s' "$folder" "$name"
}

# can_hold_a_home DIR: a Windows drive in WSL (v9fs) keeps no file modes, which PostgreSQL insists on. Root's
# services run as another user, who must pass every folder on the way.
can_hold_a_home() {
  local way=$1
  if [[ ! -w $1 || $1 =~ $HOME_REFUSED_CHARACTERS || $(stat -f -c %T -- "$1") == v9fs ]]; then return 1; fi
  while ((EUID == 0)) && [[ -n $way ]]; do
    if [[ $(stat -c %A -- "$way") != *[xt] ]]; then return 1; fi
    way=${way%/*}
  done
}

# resolve_home [DIR]: sets QUEENCELL_HOME to an absolute path; DIR, else the environment, else the default
# home, so that a call from any folder means the same cell.
resolve_home() {
  local dir=${1:-${QUEENCELL_HOME:-$(default_home)}}
  if [[ $dir != /* ]]; then dir=$PWD/$dir; fi
  while [[ $dir == *//* ]]; do dir=${dir//\/\//\/}; done
  while [[ $dir == */./* ]]; do dir=${dir//\/.\//\/}; done
  dir=${dir%/.} dir=${dir%/}
  if [[ -d $dir ]]; then dir=$(cd -- "$dir" && pwd -P); fi
  if [[ -z $dir || $dir == / ]]; then wrong_use "--home is the root folder; it takes a dedicated folder"; fi
  if [[ $dir =~ $HOME_REFUSED_CHARACTERS ]]; then
    wrong_use "--home '$dir' has one of ' \" \` \$ % : ; | & < > * ? ! \\ [ ] { } or a control character in it; spaces and letters are fine"
  fi
  if ((${#dir} > HOME_PATH_MAX)); then wrong_use "--home is ${#dir} characters long; it takes at most $HOME_PATH_MAX"; fi
  if [[ -e $dir && ! -d $dir ]]; then wrong_use "--home '$dir' is not a folder"; fi
  QUEENCELL_HOME=$dir
}

# mend_cell_env < TEXT: homes of older kits may have a value over several lines (what Java said on its own
# before an answer), and a bare apostrophe in a path.
mend_cell_env() {
  local line more value open="^QUEENCELL_[A-Z_]*='[^']*\$" path="^(QUEENCELL_(PG_BIN|JDK))='(.*)'\$" apostrophe="'\\''"
  while IFS= read -r line || [[ -n $line ]]; do
    while [[ $line =~ $open ]] && IFS= read -r more; do line+=" $more"; done
    if [[ $line =~ $path ]]; then
      value=${BASH_REMATCH[3]//"$apostrophe"/\'} value=${value//\'/"$apostrophe"}
      line="${BASH_REMATCH[1]}='$value'"
    fi
    printf '%s\n' "$line"
  done
}

# load_cell_env: takes what the home remembers; returns 1 when there is no cell here.
# The file is read, not sourced: one that someone else could write never runs as code.
load_cell_env() {
  local file=$QUEENCELL_HOME/cell.env home=$QUEENCELL_HOME i
  if [[ ! -f $file ]]; then return 1; fi
  read_settings "$file" mend_cell_env
  QUEENCELL_HOME=''
  for i in "${!SETTING_NAMES[@]}"; do
    if [[ ${SETTING_NAMES[i]} =~ ^QUEENCELL_[A-Z0-9_]+$ ]]; then printf -v "${SETTING_NAMES[i]}" '%s' "${SETTING_VALUES[i]}"; fi
  done
  # A home that was moved is where it is now, not where it was.
  HOME_WRITTEN_IN=$QUEENCELL_HOME QUEENCELL_HOME=$home
}

write_cell_env() {
  local key variable
  for key in "${CELL_ENV_KEYS[@]}"; do
    variable=QUEENCELL_$key
    print_setting "$variable" "${!variable:-}"
  done | write_file "$QUEENCELL_HOME/cell.env" 0644
  sync -d -- "$QUEENCELL_HOME/cell.env"
}

# is_displaced: whether the home was copied or moved from the folder in which its cell.env was written.
is_displaced() { [[ -n ${HOME_WRITTEN_IN:-} && ! $HOME_WRITTEN_IN -ef $QUEENCELL_HOME ]]; }
is_copy() { is_displaced && [[ -f $HOME_WRITTEN_IN/cell.env ]]; }

is_rehearsal() { [[ -n ${QUEENCELL_REHEARSAL:-} ]]; }

# cell_command WORD…: a call of vm-cell.sh on this cell, for a person to paste.
cell_command() { quoted "$QUEENCELL_ROOT/vm-cell.sh" "$@" --home "$QUEENCELL_HOME"; }

# lock_home: one command at a time changes a cell. The lock is held on descriptor 9 until exit;
# everything that outlives this command must be started with that descriptor closed.
lock_home() {
  need_programs flock
  exec 9>>"$QUEENCELL_HOME/.lock" || die "can't write in $QUEENCELL_HOME; is it yours?"
  if ! flock -n 9; then
    die "another command is changing this cell (process $(tr -d '\n' <"$QUEENCELL_HOME/.lock" || true)); wait for it or choose another --home"
  fi
  printf '%s\n' "$$" >"$QUEENCELL_HOME/.lock"
}
