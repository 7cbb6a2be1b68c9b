#!/usr/bin/env bash
# dev-watch.sh HOME FOLDER [--purge]: the watchdog of `vm-cell.sh dev`. It runs in a separate session, and dev kills it on exit.
# It reports when a target starts to fail or recovers. If dev is killed, which releases the home's lock, the watchdog stops
# the cell and deletes dev's temporary FOLDER.

# shellcheck source=/dev/null # checked on its own
source "${0%/*}/process.sh"

show_targets() {
  local line
  while IFS= read -r line; do
    if [[ $line =~ ^[^\ ]+\ INFO\ +TargetOutcomes\ (.*) ]]; then printf 'vm-cell.sh: %s\n' "${BASH_REMATCH[1]//[[:cntrl:]]/ }"; fi
  done
}

tail -n 0 -F -- "$1/log/broker.log" 2>/dev/null | show_targets >&2 &
exec &>/dev/null
flock "$1/.lock" true
if read -r group <"$2/command-group"; then send_signal KILL "-$group"; fi
"${0%/*}/../../vm-cell.sh" down --home "$1" "${@:3}"
rm -rf -- "$2"
send_signal KILL "-$$"
