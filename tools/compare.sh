#!/usr/bin/env bash
# Measures the same points on two sides in turn (A B A B), so that what drifts hits both, and says
# what differs: by default what the proxy costs. The arithmetic is `measure.jar compare`'s.
# shellcheck source=/dev/null # checked on its own
source "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/lib/prelude.sh"

RATES_DEFAULT=500,1000
ROUNDS_DEFAULT=3

usage() {
  cat <<END
Usage: tools/compare.sh [OPTIONS] [-- LOADER-OPTIONS…]

Measures every rate alternately through the proxy (A, shape s1) and directly at the broker (B, shape s2),
over several rounds. Prints per rate the median and the range of both sides and of their differences, and
the proxy's overhead: CPU per request and latency. Writes the points, compare.json and compare.csv.
LOADER-OPTIONS apply to both sides, and override the shapes' options.

  --rates A,B,C       messages/s                                        (default $RATES_DEFAULT)
  --rounds N          how often each point is measured                  (default $ROUNDS_DEFAULT)
  --resume            continue the interrupted run in --out, keeping its finished points

To compare something else:
  --a 'OPTIONS' --b 'OPTIONS'  each side's loader options, which override those of shape s1
  --a-name, --b-name           the names of the sides                   (default a and b)
  --b-home DIR                 measure B on another running cell, for example another build

$(point_usage)

Exit codes: 0 done, 1 error, 2 wrong command line, 3 no valid round (a verdict is not PASS, or a quota
refused requests), 130 interrupted (finished points are kept).

Example: tools/compare.sh --cell-cpus 1 --cell-mem 4 --rates 500,2000 --rounds 5
END
}

check_name() {
  if [[ ! $2 =~ ^[A-Za-z0-9][A-Za-z0-9.]{0,30}$ ]]; then wrong_use "$1 is '$2'; it takes up to 31 letters, digits and dots"; fi
}

# choose_sides: sets SIDE_A and SIDE_B, the loader's options.
choose_sides() {
  local -a words_a words_b
  read -r -a words_a <<<"$OPT_A"
  read -r -a words_b <<<"$OPT_B"
  shape s1
  SIDE_A=("${SHAPE_OPTIONS[@]}" "${AFTER[@]}" "${words_a[@]}")
  if [[ -z $OPT_A$OPT_B$HOME_B ]]; then
    NAME_A=${NAME_A:-proxy} NAME_B=${NAME_B:-broker}
    shape s2
  fi
  SIDE_B=("${SHAPE_OPTIONS[@]}" "${AFTER[@]}" "${words_b[@]}")
  if [[ ${NAME_A:=a} == "${NAME_B:=b}" ]]; then wrong_use "both sides are called '$NAME_A'"; fi
}

begin() {
  # B's cell is somebody else's to bring up and down.
  if [[ -n $HOME_B ]]; then
    HOME_B=$(need_running_cell "$HOME_B" && say "$QUEENCELL_HOME")
    QUEENCELL_PG='' refuse_live "$HOME_B"
  fi
  : "${HOME_B:=$QUEENCELL_HOME}"
  begin_series --a-name "$NAME_A" --b-name "$NAME_B" --rates "$RATES" --rounds "$ROUNDS" \
    --drain "$OPT_DRAIN" --warmup "$OPT_WARMUP" "${SIDE_A[@]/#/--a=}" "${SIDE_B[@]/#/--b=}"
}

# measure_next a|b RATE RUN-ID
measure_next() {
  if [[ $1 == a ]]; then
    step "$3" measure_point "$3" "$2" "${SIDE_A[@]}"
  else
    POINT_HOME=$HOME_B step "$3" measure_point "$3" "$2" "${SIDE_B[@]}"
  fi
}

provision_all() {
  provision_tenants "$(tenants_wanted "${SIDE_A[@]}")"
  if [[ $HOME_B != "$QUEENCELL_HOME" || "${SIDE_B[*]}" != "${SIDE_A[*]}" ]]; then
    POINT_HOME=$HOME_B provision_tenants "$(tenants_wanted "${SIDE_B[@]}")" "$NAME_B"
  fi
}

series_options comparison 'rates= rounds= a= b= a-name= b-name= b-home= --' "$@"
RATES=${OPT_RATES:-$RATES_DEFAULT} ROUNDS=${OPT_ROUNDS:-$ROUNDS_DEFAULT} NAME_A=$OPT_A_NAME NAME_B=$OPT_B_NAME HOME_B=$OPT_B_HOME
check_list "$RATES" check_decimal --rates
check_whole --rounds "$ROUNDS" 1 100
if [[ -n $NAME_A ]]; then check_name --a-name "$NAME_A"; fi
if [[ -n $NAME_B ]]; then check_name --b-name "$NAME_B"; fi
choose_sides
run_series compare compare
