#!/usr/bin/env bash
# The time of the broker's commit with a synchronous standby, against that with an asynchronous one.
# shellcheck source=/dev/null # checked on its own
source "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/../tools/lib/prelude.sh"
# shellcheck source=/dev/null # checked on its own
source "$QUEENCELL_ROOT/tests/lib/pair.sh"

WARM_UP_S=15
TURN_S=2

usage() {
  cat <<'END'
Usage: tests/commit-cost.sh [--rounds N] [--rate N] [--port-base N]

Loads a cell on a primary and its standby, and turns synchronous replication off and on in turns. Prints the
mean time of a commit for each turn, and the median of the rounds' ratios. Needs built jars.

  --rounds N     pairs of turns        (default 9)
  --rate N       messages/s            (default 200)
  --port-base N  first of eight ports  (default 27000)

Example: tests/commit-cost.sh --rounds 9
END
}

# commit_totals: the broker's commits so far, and their seconds.
commit_totals() {
  http GET "$QUEENCELL_PORT_BROKER" /metrics/prometheus "Authorization: Bearer $(secret_text "$QUEENCELL_BROKER_TOKEN_FILE")"
  awk '$1 == "queencell_commits_total" {n = $2} $1 == "queencell_commit_seconds_total" {s = $2} END {print n, s}' <<<"$HTTP_BODY"
}

# commit_ms sync|async
commit_ms() {
  local before
  pair_replication "$1"
  pair_ctl "$PAIR_PRIMARY" reload
  sleep 0.5
  before=$(commit_totals)
  sleep "$TURN_S"
  awk '{printf "%.3f", ($4 - $2) / ($3 - $1) * 1000}' <<<"$before $(commit_totals)"
}

clean_up() {
  if [[ -n $LOAD_PID ]]; then signal_tree KILL "$LOAD_PID"; fi
  "$QUEENCELL_ROOT/vm-cell.sh" down --purge --force --home "$QUEENCELL_HOME" >/dev/null || true
  pair_down
  rm -rf -- "$WORK"
}

take_options 'rounds= rate= port-base=' 0 "$@"
check_whole --rounds "${OPT_ROUNDS:=9}" 1 999
check_whole --rate "${OPT_RATE:=200}" 1 99999
check_whole --port-base "${OPT_PORT_BASE:=27000}" 1024 65000
WORK=$(mktemp -d) LOAD_PID=''
chmod 0755 -- "$WORK"
resolve_home "$WORK/cell"
trap clean_up EXIT
trap 'exit 130' INT TERM HUP
find_jdk
find_account
pair_up $((OPT_PORT_BASE + 6)) async
QUEENCELL_PG=$PAIR_URL "$QUEENCELL_ROOT/vm-cell.sh" up --home "$QUEENCELL_HOME" --port-base "$OPT_PORT_BASE" --cap none --no-build --warm >/dev/null
need_running_cell "$QUEENCELL_HOME"
"$QUEENCELL_ROOT/loader.sh" --home "$QUEENCELL_HOME" -mode openloop -rate "$OPT_RATE" -push-batch 1 -consumers 4 -duration 86400 -out "$WORK" >/dev/null &
LOAD_PID=$!
disown
sleep "$WARM_UP_S"
say 'async ms  sync ms  ratio'
for ((round = 0; round < OPT_ROUNDS; round++)); do
  awk '{printf "%8.2f %8.2f %6.2f\n", $1, $2, $2 / $1}' <<<"$(commit_ms async) $(commit_ms sync)" | tee -a "$WORK/rounds"
done
sort -n -k 3 "$WORK/rounds" | awk '{r[NR] = $3} END {printf "median ratio %.2f (%.2f to %.2f)\n", (r[int((NR + 1) / 2)] + r[int(NR / 2) + 1]) / 2, r[1], r[NR]}'
