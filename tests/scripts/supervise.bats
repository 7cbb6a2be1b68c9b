#!/usr/bin/env bats
# The supervisor on processes of its own; needs nothing of a cell.

load kit

setup() {
  open_folder
  RUN=$FOLDER
  SUPERVISOR='' SUPERVISE=$ROOT/tools/lib/supervise.sh
}

teardown() {
  if [[ -n $SUPERVISOR ]] && ! gone "$SUPERVISOR"; then kill -TERM "$SUPERVISOR"; fi
  if [[ -n $SUPERVISOR ]]; then eventually 15 gone "$SUPERVISOR"; fi
}

# supervise STOP-STEPS COMMAND…
supervise() {
  "$SUPERVISE" "$RUN" unit "$@" <"${INPUT:-/dev/null}" >"$RUN/log" 2>&1 3>&- &
  SUPERVISOR=$!
  eventually 5 test -s "$RUN/unit.restarts"
}

# with_constant NAME VALUE: from now on the supervisor is a copy that has this value.
with_constant() {
  sed "s/^$1=[0-9]*\$/$1=$2/" "$SUPERVISE" >"$RUN/$1.sh"
  grep -qx "$1=$2" "$RUN/$1.sh"
  SUPERVISE=$RUN/$1.sh
  chmod 0755 -- "$SUPERVISE"
}

running_pid() { cat "$RUN/unit.pid" 2>/dev/null; }
runs_sleep() { [[ $(cat "/proc/$(running_pid)/comm" 2>/dev/null) == sleep ]]; }
waits() { [[ $(cat "$RUN/unit.wait" 2>/dev/null) == "$1" ]]; }
restarts_at_least() { (($(cat "$RUN/unit.restarts") >= $1)); }

@test "it records its own pid, the process's pid and both start times" {
  supervise "TERM:5 KILL:1" sleep 600
  eventually 5 runs_sleep
  pid=$(running_pid)
  read -r recorded ticks began <"$RUN/unit.started"
  [[ $recorded == "$pid" ]]
  [[ $ticks == "$(cut -d' ' -f22 "/proc/$pid/stat")" ]]
  ((began <= EPOCHSECONDS && began > EPOCHSECONDS - 60))
  read -r recorded _ <"$RUN/unit.supervisor"
  [[ $recorded == "$SUPERVISOR" ]]
}

@test "it starts a killed process again and counts the restart" {
  supervise "TERM:5 KILL:1" sleep 600
  eventually 5 test -s "$RUN/unit.pid"
  first=$(running_pid)
  kill -KILL "$first"
  eventually 5 restarts_at_least 1
  eventually 5 test -s "$RUN/unit.pid"
  [[ $(running_pid) != "$first" ]]
  grep -q 'ended with status 137' "$RUN/log"
}

@test "it waits longer after each failure" {
  # shellcheck disable=SC2016 # expanded by the process
  supervise "TERM:5 KILL:1" bash -c 'printf "%s\n" "$EPOCHREALTIME" >>"$0/starts"; exit 3' "$RUN"
  eventually 10 awk 'END {exit NR < 4}' "$RUN/starts"
  mapfile -t at < <(sed 's/[.,]//; s/...$//' "$RUN/starts")
  ((at[1] - at[0] >= 200))
  ((at[2] - at[1] >= 400))
  ((at[3] - at[2] >= 800))
}

@test "while it waits it tells for how long, and no longer once the process runs" {
  # The wait comes again and again, so that no look is too late for it.
  with_constant BACKOFF_MAX_MS 800
  # shellcheck disable=SC2016 # expanded by the process
  supervise "TERM:5 KILL:1" bash -c 'if [[ ! -e $0/go ]]; then exit 3; fi; exec sleep 600' "$RUN"
  eventually 10 waits 800
  eventually 10 grep -q '^status 3 ' "$RUN/unit.exit"
  touch "$RUN/go"
  eventually 10 test -s "$RUN/unit.pid"
  eventually 10 runs_sleep
  [[ ! -e $RUN/unit.wait ]]
}

@test "it also restarts a process that ended with status 0" {
  supervise "TERM:5 KILL:1" true
  eventually 5 restarts_at_least 1
  grep -q 'ended with status 0' "$RUN/log"
}

@test "it ends the process and itself when told to" {
  supervise "TERM:5 KILL:1" sleep 600
  eventually 5 test -s "$RUN/unit.pid"
  pid=$(running_pid)
  kill -TERM "$SUPERVISOR"
  eventually 5 gone "$SUPERVISOR"
  gone "$pid"
  [[ ! -e $RUN/unit.pid && ! -e $RUN/unit.supervisor ]]
}

@test "while paused it ends only the process, and then becomes the next script with the same standard input" {
  echo 'the socket' >"$RUN/input"
  INPUT=$RUN/input supervise "TERM:5 KILL:1" sleep 600
  eventually 5 runs_sleep
  pid=$(running_pid)
  touch "$RUN/unit.paused"
  kill -TERM "$SUPERVISOR"
  eventually 5 test -s "$RUN/unit.paused"
  gone "$pid"
  echo 'exec cat' >"$RUN/draft"
  mv "$RUN/draft" "$RUN/unit.next"
  eventually 5 gone "$SUPERVISOR"
  grep -qx 'the socket' "$RUN/log"
}

@test "it sends the next signal when one is ignored" {
  supervise "INT:1 TERM:1 KILL:5" bash -c 'trap "" INT TERM; exec sleep 600'
  eventually 5 runs_sleep
  eventually 5 test -s "$RUN/unit.pid"
  pid=$(running_pid)
  kill -TERM "$SUPERVISOR"
  eventually 10 gone "$SUPERVISOR"
  gone "$pid"
  grep -q 'has not ended 1 s after SIGINT' "$RUN/log"
  grep -q 'has not ended 1 s after SIGTERM' "$RUN/log"
}

@test "it ends at once while it waits to start the process again" {
  with_constant BACKOFF_FIRST_MS 300000
  supervise "TERM:5 KILL:1" false
  eventually 10 waits 300000
  kill -TERM "$SUPERVISOR"
  eventually 10 gone "$SUPERVISOR"
}

@test "it survives the end of its terminal" {
  supervise "TERM:5 KILL:1" sleep 600
  eventually 5 test -s "$RUN/unit.pid"
  kill -HUP "$SUPERVISOR"
  kill -HUP "$SUPERVISOR"
  alive "$SUPERVISOR"
  alive "$(running_pid)"
}

@test "it starts anew after a process that was well for long" {
  with_constant HEALTHY_AFTER_S 1
  supervise "TERM:5 KILL:1" bash -c 'sleep 1.1; exit 3'
  eventually 15 restarts_at_least 2
  [[ $(grep -c 'in 200 ms' "$RUN/log") -ge 2 ]]
}
