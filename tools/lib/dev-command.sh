# Runs the command of `vm-cell.sh dev -- COMMAND`: sets its environment, and forwards signals to it. The command receives
# each signal once, and the cell keeps running until the command exits.

# The time between SIGTERM and SIGKILL. Docker kills a container after 10 s.
DEV_COMMAND_GRACE_MS=$((8000 * PATIENCE))
DEV_AWS_REGION=us-east-1

# run_dev_command: runs it in the background, so that a signal is handled at once, but with the terminal and its Ctrl-C.
# Without a terminal it gets a session of its own, or a signal to dev's process group would reach it twice.
run_dev_command() {
  local -a session=()
  read_process_stat $$
  if ((PROCESS_STAT[4] == 0)); then session=(setsid); fi
  add_no_proxy
  add_aws_region
  (
    trap - INT QUIT
    pass_environment "${CALLERS[@]}" "${DEV_ENVIRONMENT[@]}"
    exec "${session[@]}" "${WITH_ENVIRONMENT[@]}" "${AFTER[@]}"
  ) <&0 9>&- &
  DEV_COMMAND=$!
  trap pass_interrupt INT
  if ((${#session[@]} > 0)); then say "$DEV_COMMAND" >"$DEV_FOLDER/command-group"; fi
  await_status "$DEV_COMMAND"
  DEV_COMMAND=''
  exit "$STATUS"
}

# pass_interrupt: the trap for SIGINT. It reaches the command's children too, as Ctrl-C does.
pass_interrupt() {
  local -a pids
  SIGNALLED=true
  if [[ -z $DEV_COMMAND ]] || is_in_foreground; then return 0; fi
  mapfile -t pids < <(process_tree "$DEV_COMMAND")
  send_signal INT "${pids[@]}"
}

# is_in_foreground: whether a terminal sends its Ctrl-C to this script's process group, and so to the command.
is_in_foreground() { read_process_stat $$ && ((PROCESS_STAT[2] == PROCESS_STAT[5])); }

# end_dev_command: its children get SIGTERM only after its own end, since it may pass the signal on to them.
end_dev_command() {
  local pid deadline_ms=$(($(now_ms) + DEV_COMMAND_GRACE_MS))
  local -a pids
  mapfile -t pids < <(process_tree "$DEV_COMMAND")
  send_signal TERM "$DEV_COMMAND"
  if wait_until "$DEV_COMMAND_GRACE_MS" has_ended "$DEV_COMMAND"; then send_signal TERM "${pids[@]:1}"; fi
  if wait_until $((deadline_ms - $(now_ms))) all has_ended "${pids[@]}"; then return 0; fi
  mapfile -t pids < <(for pid in "${pids[@]}"; do has_ended "$pid" || process_tree "$pid"; done)
  send_signal KILL "${pids[@]}"
  # Bash reports the kill here, where the caller discards it.
  wait "$DEV_COMMAND"
}

has_ended() { ! read_process_stat "$1" || [[ ${PROCESS_STAT[0]} == Z ]]; }

# add_no_proxy: an HTTP proxy can't reach the cell, and would see the key. Programs differ in which spelling they read.
add_no_proxy() {
  local name hosts cell=$QUEENCELL_LISTEN
  if is_wildcard "$cell"; then cell=$LOOPBACK; fi
  for name in no_proxy NO_PROXY; do
    hosts=$(callers_value "$name" no_proxy NO_PROXY)
    if [[ $hosts != '*' && ,$hosts, != *,"$cell",* ]]; then hosts+=${hosts:+,}$cell; fi
    DEV_ENVIRONMENT+=("$name=$hosts")
  done
}

# add_aws_region: SDKs refuse to work without a region, and differ in which variable they read.
add_aws_region() {
  local name region
  if profile_has_region; then return 0; fi
  for name in AWS_REGION AWS_DEFAULT_REGION; do
    region=$(callers_value "$name" AWS_REGION AWS_DEFAULT_REGION)
    DEV_ENVIRONMENT+=("$name=${region:-$DEV_AWS_REGION}")
  done
}

# profile_has_region: whether the caller's AWS profile names a region, which a variable would override.
profile_has_region() {
  local file profile line section=''
  file=$(callers_value AWS_CONFIG_FILE) file=${file:-${HOME:-}/.aws/config} profile=$(callers_value AWS_PROFILE AWS_DEFAULT_PROFILE)
  if [[ ! -r $file ]]; then return 1; fi
  while read -r line || [[ -n $line ]]; do
    if [[ $line =~ ^\[(profile\ +)?([^]]*)\] ]]; then section=${BASH_REMATCH[2]}; fi
    if [[ $section == "${profile:-default}" && $line =~ ^region[[:blank:]]*= ]]; then return 0; fi
  done <"$file"
  return 1
}

# callers_value NAME…: prints the first of these variables that the caller has set to something.
callers_value() {
  local name one
  for name; do
    for one in "${CALLERS[@]}"; do
      if [[ $one == "$name"=?* ]]; then printf '%s' "${one#*=}" && return 0; fi
    done
  done
}
