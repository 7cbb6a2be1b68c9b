# Keeps a backup or a scratch cell from filling the disk of the cell that serves: the work ends before the broker would
# refuse a tenant. The work also ends with the script, even if that is killed.

# As in WaterMarks.java and Reserve.java.
WATERMARK_DIVISOR=8
WATERMARK_MAX_MB=2048
RESERVE_MB=64
# More than a fast disk writes between two looks and the end of the work.
GUARD_MARGIN_MB=128
GUARD_PAUSE_S=0.1
GUARDED_PID=''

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
guard_disk() {
  local kept watcher status=0
  kept=$(kept_free_mb "$1")
  # Each gets a process group of its own.
  set -m
  "${@:3}" </dev/null 9>&- &
  GUARDED_PID=$!
  watch_disk "$1" "$kept" </dev/null >/dev/null 2>&1 9>&- &
  watcher=$!
  set +m
  wait "$GUARDED_PID" 2>/dev/null || status=$?
  GUARDED_PID=''
  if ! wait "$watcher" && ((status != 0)); then die "stopped, because the serving cell needs the last $kept MiB of the disk of $1; $2"; fi
  return "$status"
}

# watch_disk FOLDER KEPT-MIB: fails if it has ended the work.
watch_disk() {
  while is_alive "$GUARDED_PID"; do
    if ! is_alive $$ || (($(stat -f -c '%a * %S' -- "$1") / 1048576 < $2)); then
      send_signal TERM "-$GUARDED_PID"
      return 1
    fi
    sleep "$GUARD_PAUSE_S"
  done
}

# end_guarded: for an EXIT trap.
end_guarded() {
  if [[ -z $GUARDED_PID ]]; then return 0; fi
  send_signal TERM "-$GUARDED_PID"
  wait "$GUARDED_PID" 2>/dev/null || true
}
