# Waits for conditions and for processes, and signals them. Sourced by say.sh.

# Deadlines are written for a usual machine; a slow one (an emulated one, say) multiplies them all.
PATIENCE=${QUEENCELL_PATIENCE:-1}
PATIENCE_MAX=100
POLL_PAUSE_MAX_MS=5000

# Milliseconds since some fixed moment; bash's own clock, no process is started.
now_ms() { printf '%s' "$((${EPOCHREALTIME/[.,]/} / 1000))"; }

# wait_until DEADLINE-MS FUNCTION [ARGUMENTS…]: asks again and again until it is true.
# Returns 1 when the deadline passes first.
wait_until() {
  local asked_ms=$((${EPOCHREALTIME/[.,]/} / 1000)) deadline answered_ms pause_ms pause_s least_ms=20 tries=0
  deadline=$((asked_ms + $1))
  shift
  until "$@"; do
    answered_ms=$((${EPOCHREALTIME/[.,]/} / 1000))
    if ((answered_ms >= deadline)); then return 1; fi
    # On a slow machine the asking takes CPU from what it waits for, so a costly check is followed by a long pause.
    pause_ms=$(((answered_ms - asked_ms) * (PATIENCE - 1)))
    pause_ms=$((pause_ms < least_ms ? least_ms : pause_ms > POLL_PAUSE_MAX_MS ? POLL_PAUSE_MAX_MS : pause_ms))
    printf -v pause_s '%d.%03d' $((pause_ms / 1000)) $((pause_ms % 1000))
    sleep "$pause_s"
    asked_ms=$((${EPOCHREALTIME/[.,]/} / 1000)) least_ms=$((++tries < 10 || PATIENCE == 1 ? 100 : 300))
  done
}

# all TEST WORD…, any TEST WORD…: whether the function TEST is true of every word, or of one.
all() {
  local word
  for word in "${@:2}"; do "$1" "$word" || return 1; done
}
any() {
  local word
  for word in "${@:2}"; do "$1" "$word" && return 0; done
  return 1
}

is_gone() { [[ ! -d /proc/$1 ]]; }
is_alive() { kill -0 "$1" 2>/dev/null; }

# read_process_stat PID: sets PROCESS_STAT to the fields behind the process's name; 0 is its state, 19 its start.
read_process_stat() {
  local stat
  { read -r stat <"/proc/$1/stat"; } 2>/dev/null || return 1
  read -r -a PROCESS_STAT <<<"${stat##*) }"
}

# is_exiting PID: whether the kernel has begun to take the process apart (PF_EXITING).
is_exiting() { read_process_stat "$1" && ((PROCESS_STAT[6] & 4)); }

# process_tree PID: it and all its descendants, one a line.
process_tree() {
  local child
  local -a children
  printf '%s\n' "$1"
  mapfile -t -d ' ' children < <(cat "/proc/$1/task"/*/children 2>/dev/null)
  for child in "${children[@]}"; do process_tree "$child"; done
}

# send_signal SIGNAL PID…: -PID is a process group. An empty PID, or one that is gone, is no failure. 0 and -1 stand
# for many processes, so they get no signal; nor does init, unless this script is a container's first process.
send_signal() {
  local target
  for target in "${@:2}"; do
    if [[ $target =~ ^-?([2-9]|[1-9][0-9]+)$ || $target == "$$" ]]; then kill -s "$1" -- "$target" 2>/dev/null || true; fi
  done
}

# await_status PID: sets STATUS to the child's. A signal ends `wait` early; its trap sets SIGNALLED.
await_status() {
  SIGNALLED=true
  while $SIGNALLED; do
    SIGNALLED=false STATUS=0
    wait "$1" || STATUS=$?
  done
}

# Nothing that outlives the caller may hold its lock, its terminal or its pipes.
close_descriptors() {
  local fd
  for fd in /proc/"$BASHPID"/fd/*; do
    fd=${fd##*/}
    if ((fd > 2)); then eval "exec $fd>&-"; fi
  done
}
