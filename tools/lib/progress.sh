# Shows the progress of a long step. On a terminal, the step's line counts the seconds; otherwise a line goes to
# standard error periodically. Sourced by say.sh.

PROGRESS_LINE_EVERY_S=10
PROGRESS_PID='' PROGRESS_IS_OFF=''
# The step that is running, for the failure text; empty between steps.
SAY_STEP=''

# tell_progress [FUNCTION ARGUMENT…]: until the step ends, shows its time and what the function prints.
tell_progress() {
  local terminal=''
  end_progress
  if [[ -z $SAY_STEP || -n $PROGRESS_IS_OFF ]]; then return 0; fi
  if [[ -t 1 && -t 2 ]]; then terminal=1; fi
  # No child of this shell, so that `wait` and $! never mean the ticker. It must hold no lock.
  PROGRESS_PID=$(
    exec 3>&- 8<&- 9>&-
    tick "$terminal" "$@" >&2 &
    printf '%s' "$!"
  )
}

end_progress() {
  send_signal KILL "$PROGRESS_PID"
  PROGRESS_PID=''
}

# tick TERMINAL [FUNCTION ARGUMENT…]: ends with the script at the latest.
tick() {
  local ticks=0 detail time silent
  # Reading an empty pipe waits without starting a process.
  exec {silent}<> <(:)
  while ! read -r -t 1 -u "$silent" && kill -0 $$ 2>/dev/null; do
    if [[ -z $1 ]] && ((++ticks % PROGRESS_LINE_EVERY_S != 0)); then continue; fi
    detail=$("${@:2}" 2>/dev/null) || true
    time="$((($(now_ms) - STEP_BEGAN_MS) / 1000)) s"
    if [[ -n $1 ]]; then
      # Without wrapping, or a narrow terminal would get a new line each second.
      printf '\r\033[K\033[?7l%8s … %s\033[?7h' "$time" "$SAY_STEP${detail:+: $detail}"
    else
      printf '%8s … %s\n' "$time" "$SAY_STEP${detail:+: $detail}"
    fi
  done
}

# size_mb PATH…: of all together.
size_mb() {
  local total
  total=$(du -smc -- "$@" 2>/dev/null | tail -n 1) || true
  printf '%d' "${total%%[!0-9]*}"
}

# size_text PATH [EXPECTED-MIB]: for a file or folder that grows.
size_text() { printf '%s%s MiB' "$(size_mb "$1")" "${2:+ of $2}"; }

# loader_progress LOG: from the loader's last report.
loader_progress() {
  if [[ $(tail -n 1 -- "$1") =~ (delivered [0-9]+/s) ]]; then printf '%s' "${BASH_REMATCH[1]}"; fi
}

# maven_progress LOG: the module that Maven began last, and its downloads so far.
maven_progress() {
  local line files=0 bytes=0 module=''
  local -A unit=([B]=1 [kB]=1000 [MB]=1000000)
  while IFS= read -r line; do
    if [[ $line == *'Downloaded from '* && $line =~ \(([0-9]+)([.,]([0-9]))?\ ([kM]?B) ]]; then
      files=$((files + 1)) bytes=$((bytes + (BASH_REMATCH[1] * 10 + ${BASH_REMATCH[3]:-0}) * ${unit[${BASH_REMATCH[4]}]} / 10))
    elif [[ $line == *' Building '* && $line =~ \[([0-9]+)/([0-9]+)\]$ ]]; then
      module="module ${BASH_REMATCH[1]} of ${BASH_REMATCH[2]}"
    fi
  done <"$1"
  printf '%s' "$module"
  if ((files > 0)); then printf '%s%d MB fetched in %d files' "${module:+, }" "$((bytes / 1000000))" "$files"; fi
}
