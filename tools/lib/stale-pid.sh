#!/usr/bin/env bash
# Removes a postmaster.pid whose pid belongs to another program. A power cut or kill -9 leaves that file
# behind, and PostgreSQL refuses to start while any process has that pid.
#
#   stale-pid.sh DATA-DIR WAIT-S
#
# A server that really uses the folder is found by its processes' working directory, regardless of their pids.
# The remaining processes of a killed server get WAIT-S seconds to exit. If one is still there, the script keeps
# the file, prints that process, and exits with 3. It runs as the owner of the data, because the kernel shows
# a process's working directory to nobody else.
set -uo pipefail

UPCOMING_PIDS=1000

data=$1 wait_s=$2 file=$1/postmaster.pid serving=''

# find_server: sets serving to a process of a server on this folder.
find_server() {
  local process name
  for process in /proc/[0-9]*; do
    if [[ $process/cwd -ef $data ]] && { read -r name <"$process/comm"; } 2>/dev/null && [[ $name == postgres ]]; then
      serving=${process#/proc/}
      return 0
    fi
  done
  return 1
}

if [[ ! -e $file ]]; then exit 0; fi
deadline=$((SECONDS + wait_s))
while find_server; do
  if ((SECONDS >= deadline)); then
    printf '%s\n' "$serving"
    exit 3
  fi
  sleep 0.1
done
read -r pid <"$file"
if [[ ! $pid =~ ^[0-9]+$ ]]; then exit 0; fi
# Numbers repeat after a reboot or a container's restart, so one of the next processes may get this one.
if [[ -d /proc/$pid ]] || ((pid > $$ && pid <= $$ + UPCOMING_PIDS)); then rm -f -- "$file"; fi
