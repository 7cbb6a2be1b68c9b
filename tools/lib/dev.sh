# `vm-cell.sh dev`: a development cell, which runs as long as this script does. The script holds the home's lock all
# that time. dev-tenant.sh makes the tenant, dev-archives.sh shortens the start, and dev-command.sh runs a command.
# shellcheck disable=SC2153 # the other parts set their variables

DEV_MEM=2
# Above the ports that Linux gives out.
DEV_PORT_MIN=61000
# In the image, the home is disposable unless a volume is mounted here.
IMAGE_HOME=/var/lib/queencell

is_dev_image() { [[ -e $QUEENCELL_ROOT/dev-image ]]; }
runs_until_stopped() { [[ ${#AFTER[@]} == 0 && -z $OPT_PREPARE ]]; }

cmd_dev() {
  local stdout
  take_dev_options
  take_dev_key
  # Standard output belongs to the command, or to the lines that say how to connect.
  exec {stdout}>&1 >&2
  DEV_FOLDER='' DEV_WATCHER='' DEV_COMMAND='' DEV_OPEN='' DEV_READY=''
  trap end_dev EXIT
  trap 'interrupt_dev 129' HUP
  trap 'interrupt_dev 130' INT
  trap 'interrupt_dev 143' TERM
  open_dev_home
  start_cell
  step 'push a first message' await_dev_push
  fetch_sqs_pair
  DEV_READY=1
  if is_dev_image; then mark_dev_ready; fi
  if [[ -n $OPT_PREPARE ]]; then
    step 'archive the classes' make_dev_archives
    return
  fi
  archive_in_background
  if ((${#AFTER[@]} > 0)); then
    note "the cell's home is $QUEENCELL_HOME"
    run_dev_command 1>&"$stdout" {stdout}>&-
  fi
  show_dev_cell >&"$stdout"
  wait "$DEV_WATCHER" || die 'the process that cleans up after a killed dev has ended, so the cell stops'
}

# take_dev_options: sets the options of `up`, and forgets every setting that could name a real cell.
take_dev_options() {
  DEV=1
  if [[ -n $OPT_LISTEN ]] && ! is_dev_image; then
    wrong_use 'dev takes no --listen: whoever has its key can make the cell call any private address, so it listens on loopback'
  fi
  if [[ -n $OPT_PREPARE && (-n $OPT_HOME || ${#AFTER[@]} -gt 0) ]]; then wrong_use '--prepare takes neither --home nor a command'; fi
  if ((${#AFTER[@]} > 0)) && ! type -P -- "${AFTER[0]}" >/dev/null; then SAID_STATUS=127 die "no program '${AFTER[0]}'"; fi
  if is_dev_image; then
    : "${OPT_LISTEN:=0.0.0.0}"
    if [[ -z $OPT_HOME && $(findmnt -n -o TARGET -T "$IMAGE_HOME") == / ]]; then DISPOSABLE=1; fi
    : "${OPT_HOME:=$IMAGE_HOME}"
  fi
  : "${OPT_LISTEN:=$LOOPBACK}"
  DEV_ARCHIVING=''
  if [[ ${QUEENCELL_AOT:-1} != 0 || -n $OPT_PREPARE ]]; then DEV_ARCHIVING=1; fi
  unset QUEENCELL_HOME QUEENCELL_PG QUEENCELL_STATE_PG PGSS
  OPT_CELL_CPUS=0 OPT_CELL_MEM=$DEV_MEM OPT_CAP=none OPT_ENFORCE=1 OPT_TARGETS=trusted OPT_PG='' QUEENCELL_WARM_UP_MS=0 QUEENCELL_AOT=0
  check_up_options
  # A package would unpack PostgreSQL into each new home.
  if can_write_cache; then export QUEENCELL_CACHE=${QUEENCELL_CACHE:-$(tool_cache)}; fi
}

open_dev_home() {
  if [[ -z $OPT_HOME ]]; then DISPOSABLE=1; fi
  check_dev_user
  make_dev_folder
  resolve_home "${OPT_HOME:-$DEV_FOLDER/home}"
  # A container that was killed and started again has its files.
  if [[ -n $DISPOSABLE ]] && is_dev_home; then (lock_home && empty_folder "$QUEENCELL_HOME"); fi
  if ! is_dev_home; then
    is_unused "$QUEENCELL_HOME" || die "$QUEENCELL_HOME is not empty, and was not created by dev; choose another --home"
    { mkdir -p -- "$QUEENCELL_HOME" && : >"$QUEENCELL_HOME/dev-home"; } 2>/dev/null ||
      die "can't write in $QUEENCELL_HOME as $(id -un)$(in_image "; mount a directory there that uid $EUID may write in")"
  fi
  open_home
  DEV_OPEN=1
  refuse_noexec
  watch_dev
  if is_dev_image; then rm -f -- "$DEV_READY_FILE"; fi
  # The next start is as after an unfinished one: it stops whatever a killed dev has left running.
  if [[ -e $QUEENCELL_HOME/up ]]; then mark_unfinished_up; fi
  # A kept home remembers neither its ports nor, in the proxy's snapshot, a former key.
  QUEENCELL_PORT_BASE=''
  rm -f -- "$QUEENCELL_HOME/spool/proxy/directory.snapshot"
  write_sqs_secret
}

# in_image TEXT: prints advice that holds only there.
in_image() { if is_dev_image; then printf '%s' "$1"; fi; }

check_dev_user() {
  id -un &>/dev/null || die "PostgreSQL needs a user with a name, and /etc/passwd has none for uid $EUID$(in_image '; run the image as its own user, 10001')"
}

# refuse_noexec: the broker unpacks a native library into the home.
refuse_noexec() {
  local remedy='choose another with TMPDIR or --home'
  if is_dev_image; then remedy='mount it with the option exec'; fi
  if [[ ,$(findmnt -n -o OPTIONS -T "$QUEENCELL_HOME" 2>/dev/null | tail -n 1), == *,noexec,* ]]; then
    die "the cell runs code from its home, and $QUEENCELL_HOME is on a file system that is mounted noexec; $remedy"
  fi
}

# make_dev_folder: a temporary folder. Where the ports are free to choose, its name reserves them against other runs.
make_dev_folder() {
  local prefix=${TMPDIR:-/tmp}/queencell-dev base size=${#PORT_NAMES[@]} tries
  if [[ -n $OPT_PORT_BASE ]] || runs_until_stopped; then
    DEV_FOLDER=$(mktemp -d "$prefix.XXXXXX") || die "can't create a folder in ${prefix%/*}"
    chmod 0755 -- "$DEV_FOLDER"
    return 0
  fi
  for ((tries = 0; tries < 100; tries++)); do
    base=$((DEV_PORT_MIN + RANDOM % ((PORT_BASE_MAX - DEV_PORT_MIN) / size) * size))
    if [[ $(free_ports_from "$base") == "$base" ]] && mkdir -- "$prefix-$base" 2>/dev/null; then
      DEV_FOLDER=$prefix-$base OPT_PORT_BASE=$base
      return 0
    fi
  done
  die "found no free ports above $DEV_PORT_MIN, or can't create a folder in ${prefix%/*}"
}

watch_dev() {
  (
    close_descriptors
    exec setsid bash "$QUEENCELL_ROOT/tools/lib/dev-watch.sh" "$QUEENCELL_HOME" "$DEV_FOLDER" ${DISPOSABLE:+--purge}
  ) </dev/null &
  DEV_WATCHER=$!
}

show_dev_cell() {
  local one
  say "# The cell is ready. Ctrl-C stops it${DISPOSABLE:+, and deletes its data}."
  say "# The console is at $QUEENCELL_PROXY_URL/console?cluster=$DEV_TENANT. Sign in as $OPERATOR_EMAIL with the password $(secret_text "$(secret_file operator-password)")"
  say "# For vm-cell.sh logs and status, use --home $(quoted "$QUEENCELL_HOME")"
  for one in "${DEV_ENVIRONMENT[@]}"; do
    if [[ $one == QUEEN_KEY=* && -n $DEV_KEY_GIVEN ]]; then say '# QUEEN_KEY is the key that you gave.'; else say "export $one"; fi
  done
}

# interrupt_dev STATUS: without a command, a signal is the usual end of a cell that is ready.
interrupt_dev() {
  if [[ -n $DEV_READY ]] && runs_until_stopped; then exit 0; fi
  exit "$1"
}

# end_dev: the EXIT trap.
end_dev() {
  local status=$? IFS=$' \t\n'
  trap '' INT TERM HUP PIPE
  set +e
  end_progress
  SAY_STEP=''
  if [[ -n $DEV_READY ]] && is_dev_image; then rm -f -- "$DEV_READY_FILE"; fi
  if [[ -n $DEV_COMMAND ]]; then end_dev_command 2>/dev/null; fi
  kill_helper "$DEV_ARCHIVER"
  if [[ -n $DEV_OPEN ]]; then stop_dev_cell; fi
  if [[ $status == 1 && -z $DEV_READY && -n $DISPOSABLE && -n $DEV_OPEN ]] && any has_text "$QUEENCELL_HOME"/log/*; then
    keep_only_logs
  else
    if [[ -n $DEV_OPEN && -n $DISPOSABLE ]]; then empty_folder "$QUEENCELL_HOME"; fi
    if [[ -n $DEV_FOLDER ]]; then rm -rf -- "$DEV_FOLDER"; fi
  fi
  kill_helper "$DEV_WATCHER"
  exit "$status"
}

has_text() { [[ -s $1 ]]; }

# keep_only_logs: the message of a failed start names a log in the home. The mark lets a container start again.
keep_only_logs() {
  local one
  for one in "${PURGED[@]}"; do
    if [[ $one != @(log|dev-home) ]]; then rm -rf -- "${QUEENCELL_HOME:?}/$one"; fi
  done
  note "the temporary home is deleted, except for $QUEENCELL_HOME/log"
}

# kill_helper PID: a child that leads a process group, or is about to.
kill_helper() { if [[ -n $1 ]]; then send_signal KILL "$1" "-$1" && wait "$1"; fi; } 2>/dev/null

stop_dev_cell() {
  local name
  if [[ -n $PREPARE_PID ]]; then wait_until "$UNIT_READY_DEADLINE_MS" is_gone "$PREPARE_PID"; fi
  if ((${#STARTED_UNITS[@]} == 0)); then return 0; fi
  # Where the data stays, the order lets each service write its last changes.
  for name in ${DISPOSABLE:+"${UNITS[@]}"}; do
    if recorded "$name" supervisor; then send_signal TERM "$RECORDED_PID"; fi
  done
  for name in $(cell_units | tac); do stop_unit "$name"; done
  rm -f -- "$QUEENCELL_HOME/up"
}
