# The scripts' output: one line per step with its duration, and one block per failure.
#
# A failure always names the step, the cause, and a command for further diagnosis. `die` prints these and exits
# with 1. A caller that must clean up does so in an EXIT trap.

# The name a message starts with.
: "${SAY_AS:=${0##*/}}"

for part in process progress needs; do
  # shellcheck source=/dev/null # each is checked on its own
  source "${BASH_SOURCE[0]%/*}/$part.sh"
done

say() { printf '%s\n' "$*"; }

note() {
  if [[ -t 2 && -n $SAY_STEP ]]; then printf '\r\033[K' >&2; fi
  printf '%s: %s\n' "$SAY_AS" "$*" >&2
}

# The exit status of a subshell that has printed its failure, so that its parent adds nothing.
SAID_IN_SUBSHELL=99

# die CAUSE [COMMAND TO LOOK FURTHER]
die() {
  end_progress
  note "${SAY_STEP:+$SAY_STEP: }$1"
  if [[ -n ${2:-} ]]; then printf '  look further: %s\n' "$2" >&2; fi
  exit "$((BASH_SUBSHELL > 0 ? SAID_IN_SUBSHELL : ${SAID_STATUS:-1}))"
}

# say_unexpected: the trap for a command that failed and whose failure nobody expected.
say_unexpected() {
  local status=$? command=$BASH_COMMAND place="${BASH_SOURCE[1]##*/} line ${BASH_LINENO[0]}"
  if ((BASH_SUBSHELL > 0)) || [[ $- != *e* ]]; then return 0; fi
  if ((status == SAID_IN_SUBSHELL)); then exit 1; fi
  die "'${command%%$'\n'*}' ended with status $status ($place)" "$(quoted bash -x "$0") … prints every command"
}

# die_with_log CAUSE LOG-FILE cat|less|COMMAND: like die, with the last lines of the log as the reason.
die_with_log() {
  local cause=$1 log=$2 further=$3 tail_text=''
  if [[ $further == @(cat|less) ]]; then further=$(quoted "$further" "$log"); fi
  if [[ -r $log ]]; then tail_text=$(tail -n "${SAY_LOG_LINES:-8}" -- "$log" | cut -c1-400); fi
  if [[ -n $tail_text ]]; then
    cause+=$'; the last lines of its log:\n  | '${tail_text//$'\n'/$'\n  | '}
  fi
  die "$cause" "$further"
}

seconds_text() { printf '%d.%d s' "$(($1 / 1000))" "$(($1 % 1000 / 100))"; }

# step TITLE FUNCTION [ARGUMENTS…]: runs the function in this shell and prints one line with the
# time it took. The function may set STEP_NOTE to say what it found or chose.
step() {
  local started title=$1
  shift
  SAY_STEP=$title STEP_NOTE=''
  started=$(now_ms) STEP_BEGAN_MS=$started
  if [[ -t 1 ]]; then printf '         … %s' "$title"; fi
  tell_progress
  "$@"
  end_progress
  if [[ -t 1 ]]; then printf '\r\033[K'; fi
  printf '%8s  %s%s\n' "$(seconds_text $(($(now_ms) - started)))" "$title" "${STEP_NOTE:+: $STEP_NOTE}"
  SAY_STEP=''
}

# quoted TEXT…: the words as a person can paste them into a shell.
quoted() {
  local word out=''
  for word in "$@"; do
    if [[ $word =~ ^[A-Za-z0-9_./:=,@%+-]+$ ]]; then out+=" $word"; else out+=" '${word//\'/\'\\\'\'}'"; fi
  done
  printf '%s' "${out# }"
}

if ! [[ $PATIENCE =~ ^[1-9][0-9]{0,2}$ ]] || ((PATIENCE > PATIENCE_MAX)); then
  die "QUEENCELL_PATIENCE is '$PATIENCE'; it takes a whole number from 1 to $PATIENCE_MAX"
fi
