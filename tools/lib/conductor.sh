# Runs a conductor: a Java command that decides the script's next step, but starts no process itself. It prints each
# request as one line, and reads the script's reply as one line.

CONDUCTOR_PID=''

# start_conductor MODULE SUBCOMMAND…: the script keeps both ends of the pipe for replies open, so that a reply to a
# conductor that has ended is lost without a signal.
start_conductor() {
  local folder input
  folder=$(mktemp -d)
  mkfifo -- "$folder/replies"
  # shellcheck disable=SC2094 # the two ends of one pipe
  exec {REPLIES}<>"$folder/replies" {input}<"$folder/replies"
  rm -r -- "$folder"
  exec {REQUESTS}< <(exec "$JAVA" "${CELL_JVM[@]}" -jar "$(jar_path "$1")" "${@:2}" <&"$input" {REPLIES}>&-)
  CONDUCTOR_PID=$!
  exec {input}<&-
}

# next_request: sets REQUEST; fails when the conductor has ended.
next_request() { IFS= read -r -u "$REQUESTS" REQUEST; }

reply() { printf '%s\n' "$*" >&"$REPLIES"; }

stop_conductor() { if is_alive "$CONDUCTOR_PID"; then send_signal TERM "$CONDUCTOR_PID"; fi; }
