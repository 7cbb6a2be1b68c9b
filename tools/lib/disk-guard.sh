# Keeps a backup or a rehearsal (a test restore) from filling the production cell's disk. It aborts the work before the
# broker would start to refuse tenants' data.

# As in WaterMarks.java and Reserve.java.
WATERMARK_DIVISOR=8
WATERMARK_MAX_MB=2048
RESERVE_MB=64
# More than a fast disk writes between two looks and the end of the work.
GUARD_MARGIN_MB=128
GUARD_PAUSE_S=0.1
GUARDED_PID=''
# What a start needs.
DISK_FREE_MIN_MB=512
# A cell on a full disk must start, so that its tenants can delete.
DISK_FREE_AGAIN_MB=32

is_on_disk_of_cell() {
  [[ $'\n'$(stat -L -c %d -- "$QUEENCELL_HOME"/{.,pg,statepg} 2>/dev/null || true)$'\n' == *$'\n'$(stat -L -c %d -- "$1")$'\n'* ]]
}

# kept_free_mb FOLDER: the space on its disk that is not the work's to take.
kept_free_mb() { if is_on_disk_of_cell "$1"; then near_watermark_mb "$1"; else printf 0; fi; }

# near_watermark_mb FOLDER: the free space at which its disk nears the first watermark.
near_watermark_mb() {
  local watermark=$(($(stat -f -c '%b * %S' -- "$1") / 1048576 / WATERMARK_DIVISOR))
  printf '%d' "$(((watermark < WATERMARK_MAX_MB ? watermark : WATERMARK_MAX_MB) + RESERVE_MB + GUARD_MARGIN_MB))"
}

# guard_disk FOLDER ADVICE COMMAND…: runs a command that writes to FOLDER, and returns its status. A function must end in `exec`.
# The command also ends with the script, even if that is killed.
guard_disk() {
  local kept watcher status=0
  kept=$(kept_free_mb "$1")
  # Each gets a process group of its own.
  set -m
  "${@:3}" </dev/null 9>&- &
  GUARDED_PID=$!
  watch_disk "$1" "$kept" "$GUARDED_PID" send_signal TERM "-$GUARDED_PID" </dev/null >/dev/null 2>&1 9>&- &
  watcher=$!
  set +m
  wait "$GUARDED_PID" 2>/dev/null || status=$?
  GUARDED_PID=''
  if ! wait "$watcher" && ((status != 0)); then die "stopped, because the serving cell needs the last $kept MiB of the disk of $1; $2"; fi
  return "$status"
}

# watch_disk FOLDER KEPT-MIB PID COMMAND…: fails if it has ended the work of PID with that command.
watch_disk() {
  while is_alive "$3"; do
    if ! is_alive $$ || (($(stat -f -c '%a * %S' -- "$1") / 1048576 < $2)); then
      "${@:4}"
      return 1
    fi
    sleep "$GUARD_PAUSE_S"
  done
}

# guard_rehearsal: for the rest of this `up`, whose servers write too. Nothing tells which disks another cell uses, so all count.
guard_rehearsal() {
  local folder kept advice='choose a --home on another disk'
  if [[ -n ${OPT_SOURCE_OF:-} ]]; then advice='choose another disk with --scratch'; fi
  # shellcheck disable=SC2064 # the advice is local
  trap "exec 2>&$UP_STDERR; die 'stopped, because the disk is nearly full, and a serving cell may need it; $advice'" USR1
  for folder in "$QUEENCELL_HOME"{/pg/,,/statepg/}; do
    if [[ ! -d $folder ]]; then continue; fi
    kept=$(near_watermark_mb "$folder")
    if ((${RESTORE[NEEDED_MB]:-0} + kept > $(free_space_mb "$folder"))); then
      die "the restored cell needs about ${RESTORE[NEEDED_MB]:-0} MiB more in $folder, and must leave $kept MiB to a serving cell ($(free_space_text "$folder")); $advice"
    fi
    # The first disk gets the messages.
    unset 'RESTORE[NEEDED_MB]'
    (watch_disk "$folder" "$kept" $$ interrupt_up </dev/null >/dev/null 2>&1 3>&- 9>&- {UP_STDERR}>&- &)
  done
}

# interrupt_up: a trap runs only once the command before it has ended.
interrupt_up() {
  local -a tree
  mapfile -t tree < <(process_tree $$)
  send_signal USR1 $$
  send_signal TERM "${tree[@]:1}"
}

# end_guarded: for an EXIT trap.
end_guarded() {
  if [[ -z $GUARDED_PID ]]; then return 0; fi
  send_signal TERM "-$GUARDED_PID"
  wait "$GUARDED_PID" 2>/dev/null || true
}
