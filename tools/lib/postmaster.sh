#!/usr/bin/env bash
# Runs a PostgreSQL server, and turns its smart shutdown into a fast shutdown.
#
#   postmaster.sh DATA-DIR COMMAND…
#
# After SIGTERM, PostgreSQL refuses new sessions and waits for the open ones to end. The services never close
# theirs, so the server would neither serve nor exit. A watcher reads the server's state once a second, and
# sends SIGINT when a shutdown has begun. The server keeps this script's process id.
set -uo pipefail

pid_file=$1/postmaster.pid

# The first line is the process id, and the eighth is the state.
read_pid_file() { mapfile -t lines 2>/dev/null <"$pid_file" || lines=(); }

# Standard input is a pipe that the server holds open, so the watcher ends with the server.
watch_server() {
  while read -r -t 1 || (($? > 128)); do
    read_pid_file
    if [[ ${lines[0]:-} == "$$" && ${lines[7]:-} == stopping* && ${lines[*]} != "$stale" ]]; then
      kill -s INT "$$" 2>/dev/null
      return
    fi
  done
}

read_pid_file
stale=${lines[*]}
# The watcher is detached, because PostgreSQL takes the death of any child for a crash.
exec 3> >(watch_server <&0 &)
wait "$!"
exec "${@:2}"
