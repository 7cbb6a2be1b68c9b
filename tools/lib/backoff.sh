#!/usr/bin/env bash
# Restart backoff for a systemd unit: the delay grows with each consecutive failure, as in supervise.sh.
# The script is the unit's ExecStartPre. systemd's own backoff (RestartSteps=) requires version 254, and
# counts failures over the unit's whole life, so after a few failures every start gets the longest delay.
#
#   backoff.sh RUN-DIR NAME WAITED-MS
#
# WAITED-MS is how long systemd has already waited (RestartSec=). RUN-DIR/NAME.backoff holds the number of
# consecutive failures, and the time of the unit's last start in seconds since boot; a deliberate start
# removes that file. During the delay, RUN-DIR/NAME.wait holds its length. The script empties
# RUN-DIR/NAME.tmp. It always exits with 0, so it never prevents a unit from starting.
#
# It also waits while RUN-DIR/NAME.paused exists. The unit's socket stays open meanwhile, and no client starts the unit.
set -uo pipefail

BACKOFF_FIRST_MS=200
BACKOFF_MAX_MS=30000
# A process that ran this long was well: the next failure starts the backoff anew.
HEALTHY_AFTER_S=60

file=$1/$2.backoff wait_file=$1/$2.wait waited_ms=$3

# The machine's own clock: nobody sets it.
uptime_s() {
  local text
  read -r text _ </proc/uptime
  printf '%d' "${text%.*}"
}

failures=0 let_go_s=''
if read -r failures let_go_s 2>/dev/null <"$file" && [[ $failures =~ ^[0-9]{1,6}$ && $let_go_s =~ ^[0-9]{1,12}$ ]]; then
  now_s=$(uptime_s)
  # Before the last start is after a reboot.
  if ((now_s < let_go_s || now_s - let_go_s >= HEALTHY_AFTER_S)); then failures=0; fi
  failures=$((failures + 1)) total_ms=$BACKOFF_FIRST_MS
  for ((i = 1; i < failures && total_ms < BACKOFF_MAX_MS; i++)); do total_ms=$((total_ms * 2)); done
  if ((total_ms > BACKOFF_MAX_MS)); then total_ms=$BACKOFF_MAX_MS; fi
  printf '%(%Y-%m-%dT%H:%M:%S%z)T backoff: %s failed, %d in a row; started again %d ms later\n' -1 "$2" "$failures" "$total_ms"
  left_ms=$((total_ms - waited_ms))
  if ((left_ms > 0)); then
    printf '%d\n' "$total_ms" >"$wait_file"
    sleep "$((left_ms / 1000)).$(printf '%03d' $((left_ms % 1000)))"
  fi
fi
rm -f -- "$wait_file"
if [[ -e $1/$2.paused ]]; then
  # Reading an empty pipe waits without starting a process, which would take CPU from the units that start meanwhile.
  while [[ -e $1/$2.paused ]]; do read -r -t 0.05; done <> <(:)
fi
# A killed service leaves its unpacked native libraries behind.
rm -rf -- "$1/$2.tmp"/*
printf '%d %d\n' "$failures" "$(uptime_s)" >"$file"
exit 0
