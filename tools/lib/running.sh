# Checks whether a home's cell is running, and whether a command may change it now.

# home_is_up: the file `up` of a copy tells of the original.
home_is_up() { [[ -e $QUEENCELL_HOME/up ]] && { ! is_displaced || of_units any was_moved_while_running; }; }

cell_runs() { [[ -e $QUEENCELL_HOME/up ]] && set_backend && of_units any unit_running; }

# was_moved_while_running UNIT: the working directory of a supervisor follows a move, and not a copy.
was_moved_while_running() (
  take_service_user && recorded "$1" supervisor && as_account test "/proc/$RECORDED_PID/cwd" -ef "$QUEENCELL_HOME/run"
)

# ports_serve_another_cell: whether no process of this home runs, and something answers at its ports.
ports_serve_another_cell() (
  take_service_user && set_backend && of_units all unit_stopped &&
    { port_taken "$QUEENCELL_PORT_STATE" || { [[ $QUEENCELL_PG_MODE != external ]] && port_taken "$QUEENCELL_PORT_PG"; }; }
)

# refuse_other_cell: for commands that talk to the addresses in cell.env.
refuse_other_cell() {
  if is_displaced && ! home_is_up; then
    die "$QUEENCELL_HOME was copied or moved from $HOME_WRITTEN_IN and has not been up since; its URLs still point to that cell" "$(cell_command up)"
  fi
  if ports_serve_another_cell; then die "the cell in $QUEENCELL_HOME is down, and another program has its ports" "$(cell_command status)"; fi
}

load_running_cell() { load_cell_env && home_is_up; }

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

# adopt_cell: takes a running cell's user, backend and JDK. Only that user and root can signal its processes.
adopt_cell() {
  ACCOUNT=$QUEENCELL_SERVICE_USER
  if ! ACCOUNT_UID=$(id -u "$ACCOUNT" 2>/dev/null) || ! ACCOUNT_GID=$(id -g "$ACCOUNT"); then die "the services' user '$ACCOUNT' does not exist any more"; fi
  if ((EUID != 0 && EUID != ACCOUNT_UID)); then die "the cell in $QUEENCELL_HOME belongs to '$ACCOUNT'; do this as that user or as root"; fi
  set_backend
  JAVA=$QUEENCELL_JDK/bin/java
  if [[ ! -x $JAVA ]]; then find_jdk; fi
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
