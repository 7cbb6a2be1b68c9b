#!/usr/bin/env bash
# Runs load tests at rising rates until the cell can't keep up, and reports its maximum throughput and what limits
# it. `measure.jar ladder` chooses the next rate and evaluates each test; this script runs the tests.
# shellcheck source=/dev/null # checked on its own
source "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/lib/prelude.sh"

usage() {
  cat <<END
Usage: tools/ceiling.sh [OPTIONS] [-- LOADER-OPTIONS…]

Finds the cell's maximum sustained throughput (its ceiling). For each rate of a rising series (a ladder), it
empties the broker, warms it up, and runs one load test (a point) with runpt.sh. The rate stops rising when:
  - less than 97% of the messages were pushed and delivered,
  - the verdict is not PASS, or
  - the p99 latency exceeds its limit twice in a row.
The script then tries rates between the last pass and the failure. It prints a table and a chart, and writes
each point's results, ladder.json and ladder.csv.

  --target WHAT       where to send the load: proxy (s1) or broker (s2) (default proxy)
  --shape NAME        a standard workload, see below; 'none' uses only LOADER-OPTIONS
                      LOADER-OPTIONS override the shape's options
  --rates A,B,C       messages/s of each step; replaces the next four options
  --from A --to B     the first and the last rate                       (default 500, 16000)
  --factor F          multiply the rate by F for each step              (default 1.4142)
  --step N            add N to the rate for each step
  --p99-limit-ms MS   the limit for the p99 latency                     (default 1000)
  --refine N          extra steps between the last pass and the failure (default 2)
  --resume            continue the interrupted run in --out, keeping its finished points

$(shape_usage)

$(point_usage)

Exit codes: 0 finished and at least one step passed, 1 error, 2 invalid command line, 3 no step passed,
130 interrupted (finished points and the table are kept).

Example: tools/ceiling.sh --cell-cpus 1 --cell-mem 4 --target broker
END
}

# choose_shape TARGET SHAPE: one names the other where it is not given.
choose_shape() {
  TARGET=$1 SHAPE=$2
  case $TARGET in '' | proxy | broker) ;; *) wrong_use "--target is '$TARGET'; it takes proxy or broker" ;; esac
  if [[ -z $SHAPE ]]; then
    SHAPE=s1
    if [[ $TARGET == broker ]]; then SHAPE=s2; fi
  fi
  case $SHAPE in
    s[1-8]) shape "$SHAPE" ;;
    none)
      if ((${#AFTER[@]} == 0)); then wrong_use "--shape none needs the loader's options after --"; fi
      SHAPE_OPTIONS=() SHAPE_TENANTS=0 SHAPE_TARGET=${TARGET:-broker}
      case $(last_option mode max "${AFTER[@]}") in
        cloud) SHAPE_OPTIONS=(-target "${TARGET:-proxy}") SHAPE_TENANTS=1 SHAPE_TARGET=${TARGET:-proxy} ;;
        openloop | app | cm) ;;
        *) wrong_use "this mode of the loader has no rate; a ladder takes cloud, openloop, cm or app" ;;
      esac
      ;;
    *) wrong_use "--shape is '$SHAPE'; it takes s1 to s8 or none" ;;
  esac
  if [[ -n $TARGET && $TARGET != "$SHAPE_TARGET" ]]; then wrong_use "shape $SHAPE loads the $SHAPE_TARGET, --target says $TARGET"; fi
  TARGET=$SHAPE_TARGET
}

begin() {
  begin_series --target "$TARGET" --shape "$SHAPE" --drain "$OPT_DRAIN" --warmup "$OPT_WARMUP" "${PLAN_OPTIONS[@]}" -- "${OPTIONS[@]}"
}

provision_all() { provision_tenants "$(tenants_wanted "${OPTIONS[@]}")"; }

# measure_next RATE RUN-ID
measure_next() { step "$1/s" measure_point "$2" "$1" "${OPTIONS[@]}"; }

series_options ladder 'target= shape= rates= from= to= factor= step= p99-limit-ms= refine= --' "$@"
if [[ -n $OPT_REFINE ]]; then check_whole --refine "$OPT_REFINE" 0 10; fi
if [[ -n $OPT_RATES ]]; then check_list "$OPT_RATES" check_decimal --rates; fi
PLAN_OPTIONS=()
add_given PLAN_OPTIONS from to factor step p99-limit-ms
for ((one = 0; one < ${#PLAN_OPTIONS[@]}; one += 2)); do check_decimal "${PLAN_OPTIONS[@]:one:2}"; done
add_given PLAN_OPTIONS rates refine
choose_shape "$OPT_TARGET" "$OPT_SHAPE"
OPTIONS=("${SHAPE_OPTIONS[@]}" "${AFTER[@]}")
run_series ladder ceiling
