# Runs the cell's processes without systemd, each under its own supervise.sh. Root first moves the supervisor into the
# process's cgroup, if the cell has cgroups, and the supervisor then switches to the services' user.

# The pids that this command launched, by unit: the only trace of a supervisor until it writes its record.
declare -A SUPERVISED_LAUNCHED=()
SUPERVISED_LAUNCHING='' LAUNCHER=()

SUPERVISED_BEGIN_MS=$((5000 * PATIENCE))
SUPERVISED_KILL_MS=$((5000 * PATIENCE))

# supervised_start NAME: starts what build_unit described. Returns when it runs.
supervised_start() {
  local name=$1 begin_ms=$SUPERVISED_BEGIN_MS
  local -a LAUNCHER=() supervisor=(bash "$QUEENCELL_HOME/lib/supervise.sh" "$QUEENCELL_HOME/run" "$name" "$UNIT_STOP_STEPS" "${UNIT_ARGV[@]}")
  rm -f -- "$QUEENCELL_HOME/run/$name".{exit,restarts,pid,started,wait}
  cgroup_weigh "$name"
  if supervised_paused "$name"; then
    replace_supervisor "$name" "${supervisor[@]}"
  else
    rm -f -- "$QUEENCELL_HOME/run/$name".{paused,next}
    if [[ -n ${UNIT_HELD_PORT:-} ]]; then
      hold_port "${UNIT_HELD_HOST:-}" "$UNIT_HELD_PORT"
      begin_ms=$UNIT_READY_DEADLINE_MS
    fi
    SUPERVISED_LAUNCHING=$name
    launch "$(unit_log "$name")" "$(cgroup_procs_files "$name")" "${supervisor[@]}"
    SUPERVISED_LAUNCHED[$name]=$!
    SUPERVISED_LAUNCHING=''
  fi
  wait_until "$begin_ms" supervised_begun "$name"
}

# hold_port HOST PORT: sets LAUNCHER to the program that makes a listening socket its standard input.
hold_port() { LAUNCHER=("$JAVA" "${CELL_JVM[@]}" -XX:-UsePerfData --enable-native-access=ALL-UNNAMED -cp "$(cell_jar_path)" dev.queencell.cell.process.HoldPort "$@"); }

# supervised_pause NAME: returns when a supervisor waits with the socket.
supervised_pause() {
  local supervisor
  recorded "$1" supervisor || return 1
  supervisor=$RECORDED_PID
  send_signal TERM "$supervisor"
  wait_until $(($(stop_deadline_ms) + SUPERVISED_BEGIN_MS)) pause_settled "$1" "$supervisor" && [[ -s $(pause_mark "$1") ]]
}

pause_settled() { [[ -s $(pause_mark "$1") ]] || is_gone "$2"; }

# replace_supervisor NAME COMMAND…: the paused supervisor becomes the command, with UNIT_ENV. It keeps its
# user, its groups, its log and its socket.
replace_supervisor() {
  local next=$QUEENCELL_HOME/run/$1.next
  # shellcheck disable=SC2016 # expanded by the supervisor, and by the shell that writes as the services' user
  {
    printf 'rm -f -- %q %q\n' "$next" "$(pause_mark "$1")"
    declare -f pass_environment
    printf '%q ' pass_environment "${UNIT_ENV[@]}"
    printf '\nexec "${WITH_ENVIRONMENT[@]}"'
    printf ' %q' "${@:2}"
  } | as_account bash -c 'umask 077 && cat >"$0.draft" && mv -- "$0.draft" "$0"' "$next"
}

# launch LOG GROUP-FILES COMMAND…: runs it with UNIT_ENV as the services' user, in a session of its own. Its
# process is $! then. LAUNCHER, if set, is a program that runs first and then becomes the rest.
launch() {
  local log=$1 group_files=$2 file
  local -a become=()
  shift 2
  if ((EUID == 0)); then become=(setpriv --reuid "$ACCOUNT_UID" --regid "$ACCOUNT_GID" --init-groups --no-new-privs --); fi
  (
    close_descriptors
    umask 077
    cd -- "$QUEENCELL_HOME/run" || exit
    # The launcher joins first: no moment of the process is billed elsewhere.
    while IFS= read -r file; do
      if [[ -n $file ]]; then printf '%s\n' "$BASHPID" >"$file"; fi
    done <<<"$group_files"
    pass_environment "${UNIT_ENV[@]}"
    exec setsid "${LAUNCHER[@]}" "${become[@]}" "${WITH_ENVIRONMENT[@]}" "$@"
  ) </dev/null >>"$log" 2>&1 &
  disown
}

supervised_begun() { recorded "$1" started || [[ -e $QUEENCELL_HOME/run/$1.exit ]]; }

# process_is PID TICKS: whether that very process is alive and belongs to the services' user. The
# files that say so are written by that user, so that root must not take their word for it.
process_is() {
  local owner
  if [[ ! $1 =~ ^[0-9]+$ ]] || ! owner=$(stat -c %u "/proc/$1" 2>/dev/null) || [[ $owner != "$ACCOUNT_UID" ]]; then return 1; fi
  read_process_stat "$1" && [[ ${PROCESS_STAT[0]} != Z && ${PROCESS_STAT[19]} == "$2" ]]
}

# recorded NAME FILE: whether run/NAME.FILE names a live process, which is RECORDED_PID with RECORDED_TICKS.
recorded() {
  RECORDED_PID='' RECORDED_TICKS=''
  read -r RECORDED_PID RECORDED_TICKS _ 2>/dev/null <"$QUEENCELL_HOME/run/$1.$2" || true
  process_is "$RECORDED_PID" "$RECORDED_TICKS"
}

# run_record NAME FILE: the line that supervise.sh wrote; nothing when there is none.
run_record() { head -n 1 -- "$QUEENCELL_HOME/run/$1.$2" 2>/dev/null || true; }

# supervised_state NAME: running | restarting | failed | down.
supervised_state() {
  if recorded "$1" started; then
    printf running
  elif recorded "$1" supervisor; then
    printf restarting
  elif [[ -s $QUEENCELL_HOME/run/$1.exit && -e $QUEENCELL_HOME/up ]]; then
    printf failed
  else
    printf down
  fi
}

supervised_paused() { [[ -e $(pause_mark "$1") && $(supervised_state "$1") == restarting ]]; }
supervised_pid() { if recorded "$1" started; then printf '%s' "$RECORDED_PID"; fi; }
supervised_restarts() { number_or_zero "$(run_record "$1" restarts)"; }
supervised_exit() { run_record "$1" exit; }

# supervised_stop NAME: asks the supervisor, which ends its process step by step; what is left after
# all deadlines is killed. A process that lost its supervisor is ended here.
supervised_stop() {
  local name=$1 one
  rm -f -- "$QUEENCELL_HOME/run/$name".{paused,next}
  await_launched "$name"
  if recorded "$name" supervisor; then
    send_signal TERM "$RECORDED_PID"
    wait_until "$(stop_deadline_ms)" process_gone "$RECORDED_PID" "$RECORDED_TICKS" || send_signal KILL "$RECORDED_PID"
  fi
  for one in $UNIT_STOP_STEPS; do
    if ! recorded "$name" started; then break; fi
    send_signal "${one%:*}" "$RECORDED_PID"
    wait_until $((${one#*:} * 1000)) process_gone "$RECORDED_PID" "$RECORDED_TICKS" || true
  done
  # A child that lost its parent may still sit in the group.
  wait_until "$SUPERVISED_KILL_MS" cgroup_emptied "$name" || note "processes of $name don't end: $(cgroup_pids "$name" | tr '\n' ' ')"
  rm -f -- "$QUEENCELL_HOME/run/$name".{supervisor,started,pid,wait}
}

# await_launched NAME: a signal may end this command between a launch and the supervisor's record;
# without the record nobody could stop what comes up a moment later.
await_launched() {
  local launched=${SUPERVISED_LAUNCHED[$1]:-}
  if [[ $SUPERVISED_LAUNCHING == "$1" ]]; then launched=${!:-}; fi
  if [[ -n $launched ]]; then wait_until "$SUPERVISED_BEGIN_MS" launch_settled "$1" "$launched" || send_signal KILL "$launched"; fi
}

launch_settled() { recorded "$1" supervisor || [[ ! -d /proc/$2 ]]; }

process_gone() { ! process_is "$1" "$2"; }

# cgroup_emptied NAME: kills what is ours. An exiting process has no working directory, and may still hold its ports.
cgroup_emptied() {
  local -a pids members
  mapfile -t pids < <(cgroup_pids "$1")
  send_signal KILL "${pids[@]}"
  mapfile -t members < <(cgroup_members "$1")
  ((${#pids[@]} == 0)) && ! any is_exiting "${members[@]}"
}
