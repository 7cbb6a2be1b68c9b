#!/usr/bin/env bash
# Runs quiet tenants beside each kind of noisy neighbour, and reports whether they are affected. The loader's
# mode `neighbours` does the work; this script provides a cell that enforces limits, and writes the report.
# shellcheck disable=SC2317 # take_options calls usage
# shellcheck source=/dev/null # checked on its own
source "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/../tools/lib/prelude.sh"

usage() {
  cat <<'END'
Usage: tests/neighbours.sh [OPTIONS] [KIND…]

Tests the isolation from noisy neighbours. Each KIND is one scenario, and by default all of them run, which takes
about 15 minutes. A scenario creates one or more heavy tenants on a built-in plan, and lets them load the cell while
it measures three quiet tenants. The script prints one line per kind and a verdict, and writes neighbours.json and
report.html. Afterwards it deletes the tenants that it created, and no others.

  --list              only list the kinds
  --seconds N         length of each kind's load                        (default 10)
  --p99-ms MS         the limit for a quiet tenant's p99 latency        (default 250)
  --second-cell SLUG  a registered cell, for move-in and move-out       (default: both are skipped)
  --out DIR           output directory                      (default: a new folder in out/)

A neighbour's rate limits are lifted while it builds up its backlog. Some kinds have a further check:
  slow-large, parked-acks  another tenant's push of 12 MiB is served meanwhile
  left-jobs                another tenant's worker gets a batch of 200 jobs
  delays, dlq-chain        the neighbour's partitions stay within its limits
  move-tasks               the neighbour's stored data does not grow

hanging-targets is skipped unless the cell was started with --targets trusted.

To prepare --second-cell second, beside a running cell:
  ./vm-cell.sh up --cell-cpus 1 --cell-mem 2 --home /var/tmp/second --port-base 7000
  tools/tenant.sh cell second http://127.0.0.1:7003 --capacity 0

Cell options, as for vm-cell.sh. If the cell is running with these caps and --enforce 1, it is used unchanged,
with its TLS settings. Otherwise the script starts it, and afterwards stops it or restores its options.
  --cell-cpus N --cell-mem G --cap HOW --pg WHERE --home DIR --port-base N --build|--no-build
  --keep-up           leave the cell running, with the settings of the measurement
  --destroy-data      use the cell even if it has real tenants; by default, the script leaves such a cell
                      alone, and measures a scratch (temporary) cell with the same caps, TLS and plans

Exit codes: 0 passed, 1 error, 2 invalid command line, 3 a quiet tenant had an error or a p99 above the
limit, 130 interrupted.

Example: tests/neighbours.sh --cell-cpus 1 --cell-mem 2
END
}

take_options 'cell-cpus= cell-mem= cap= pg= home= port-base= build no-build keep-up destroy-data list seconds= p99-ms= second-cell= out=' 50 "$@"
check_whole --seconds "${OPT_SECONDS:=10}" 1 60
check_decimal --p99-ms "${OPT_P99_MS:=250}"
LOAD=(-mode neighbours)
if ((${#WORDS[@]} > 0)); then LOAD+=(-kinds "$(IFS=, && printf '%s' "${WORDS[*]}")"); fi
if [[ -n $OPT_SECOND_CELL ]]; then LOAD+=(-second-cell "$OPT_SECOND_CELL"); fi
if [[ -n $OPT_LIST ]]; then exec "$QUEENCELL_ROOT/loader.sh" "${LOAD[@]}" -list; fi
take_cell_options
NEEDS_ENFORCING=1
begin_points neighbours
if ! said=$("$QUEENCELL_ROOT/loader.sh" "${LOAD[@]}" -list 2>&1); then wrong_use "${said//-kinds/KIND}"; fi
provide_cell
status=0
"$QUEENCELL_ROOT/loader.sh" --home "$POINT_HOME" "${LOAD[@]}" -seconds "$OPT_SECONDS" -p99-ms "$OPT_P99_MS" -out "$OUT" || status=$?
if [[ -f $OUT/neighbours.json ]]; then write_report; fi
exit "$status"
