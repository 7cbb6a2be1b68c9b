# The cell's home: where it is, what it remembers (cell.env), and the lock that lets one command at a
# time change it.
#
#   HOME/cell.env      what every other script takes its defaults from; KEY='VALUE' lines, no secrets
#   HOME/up            exists from before the first process of an `up` to after the last of a `down`
#   HOME/unfinished-*  marks of an `up` and of a restore that have not ended, see unfinished.sh and restore.sh
#   HOME/lib/          the jars that run, copied, so that a build never changes a running cell
#   HOME/conf/         settings derived from the budget
#   HOME/secrets/      tokens and passwords, a file each
#   HOME/pg/ statepg/  the two data directories
#   HOME/log/ run/     a log, and pids and restart counts, per unit
#   HOME/points/       the points that `try` measured; `down --purge` leaves them

# A path goes unchanged into unit properties, PostgreSQL settings and a Java class path; these
# characters mean something in one of them.
HOME_REFUSED_CHARACTERS=$'[][:cntrl:]\'"`$%:;|&<>*?!\\{}[]'
HOME_PATH_MAX=200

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
  if [[ -z $dir || $dir == / ]]; then wrong_use "--home is the root folder; it takes a folder of its own"; fi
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

load_running_cell() { load_cell_env && home_is_up; }

# cell_command WORD…: a call of vm-cell.sh on this cell, for a person to paste.
cell_command() { quoted "$QUEENCELL_ROOT/vm-cell.sh" "$@" --home "$QUEENCELL_HOME"; }

# need_cell: for the scripts that only make sense with one.
need_cell() {
  load_cell_env || die "no cell in $QUEENCELL_HOME" "$(cell_command up)"
  refuse_other_cell
}

# need_running_cell [DIR]: reads the home, for what only makes sense while its processes run.
need_running_cell() {
  resolve_home "$@"
  need_cell
  if [[ ! -e $QUEENCELL_HOME/up ]]; then die "the cell in $QUEENCELL_HOME is down" "$(cell_command up)"; fi
}

# running_point: prints the process of runpt.sh that measures this cell, as run/point.lock has it. Of one
# that was killed the number may be another program's by now.
running_point() {
  local pid=''
  { read -r pid _ <"$QUEENCELL_HOME/run/point.lock"; } 2>/dev/null || true
  if [[ $pid =~ ^[0-9]+$ && $(tr '\0' ' ' 2>/dev/null <"/proc/$pid/cmdline") == *runpt.sh* ]]; then printf '%s' "$pid"; fi
}

refuse_during_point() {
  local pid
  if [[ -n ${OPT_FORCE:-} ]]; then return 0; fi
  pid=$(running_point)
  if [[ -n $pid ]]; then die "a measured point is running (process $pid) and its results would be invalid; wait for it or use --force" "$(quoted ps -fp "$pid")"; fi
}

exists() { [[ -e $1 ]]; }

# is_unused PATH: whether there is nothing, or an empty folder, which may be a new disk's.
is_unused() { [[ ! -e $1 ]] || { [[ -d $1 ]] && [[ -z $(ls -A -I lost+found -- "$1/") ]]; }; }

# empty_folder FOLDER: the folder itself stays, since it may be a mount point.
empty_folder() {
  local one
  for one in "${1:?}"/{*,.[!.]*}; do
    if [[ $one != */lost+found ]]; then rm -rf -- "$one"; fi
  done
}

# write_file FILE MODE < TEXT: replaces the file at once or not at all.
write_file() {
  local file=$1 mode=$2 draft=$1.$BASHPID
  if ! (umask 077 && cat >"$draft") || ! chmod "$mode" "$draft" || ! mv -f -- "$draft" "$file"; then
    rm -f -- "$draft"
    die "can't write $file ($(free_space_text "${file%/*}"))"
  fi
}

free_space_mb() {
  local kib
  read -r _ _ _ kib _ <<<"$(cd -- "$1" && df -Pk . | tail -n 1)"
  printf '%d' "$((kib / 1024))"
}

free_space_text() { printf '%s MiB free there' "$(free_space_mb "$1")"; }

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
