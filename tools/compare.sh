#!/usr/bin/env bash
# Measures the same points on two sides in turn (A B A B), so that what drifts hits both, and says
# what differs: by default what the proxy costs. The arithmetic is `measure.jar compare`'s.
# shellcheck source=/dev/null # checked on its own
source "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/lib/prelude.sh" home jdk account jars shapes points

RATES_DEFAULT=500,1000
ROUNDS_DEFAULT=3

usage() {
  cat <<END
Usage: tools/compare.sh [OPTIONS] [-- LOADER-OPTIONS…]

Measures every rate through the proxy (A, shape s1) and straight at the broker (B, shape s2), in
turn and over several rounds. Prints per rate the median and the spread of both sides and of their
differences, and what the proxy costs: CPU per request (by its own count) and latency. Leaves the
points, compare.json and compare.csv. LOADER-OPTIONS are added to both sides and win.

  --rates A,B,C       messages/s                                        (default $RATES_DEFAULT)
  --rounds N          how often each point is measured                  (default $ROUNDS_DEFAULT)
  --resume            go on with the comparison in --out

Two other things:
  --a 'OPTIONS' --b 'OPTIONS'  what differs: options of the loader, added to shape s1; they win
  --a-name, --b-name           what the sides are called                (default a and b)
  --b-home DIR                 B is another cell, one that is up, for example of other jars

$POINT_USAGE

Ends with 0, 3 when no round counts because a verdict is no PASS, 130 when interrupted (what is
finished stays), 2 for a wrong command line, 1 for the rest.

Example: tools/compare.sh --cell-cpus 1 --cell-mem 4 --rates 500,2000 --rounds 5
END
}

parse_options() {
  series_options comparison 'rates= rounds= a= b= a-name= b-name= b-home= --' "$@"
  RATES=${OPT_RATES:-$RATES_DEFAULT} ROUNDS=${OPT_ROUNDS:-$ROUNDS_DEFAULT} NAME_A=$OPT_A_NAME NAME_B=$OPT_B_NAME HOME_B=$OPT_B_HOME
  check_rates --rates "$RATES"
  check_whole --rounds "$ROUNDS" 1 100
  if [[ -n $NAME_A ]]; then check_name --a-name "$NAME_A"; fi
  if [[ -n $NAME_B ]]; then check_name --b-name "$NAME_B"; fi
  choose_sides "$OPT_A$OPT_B$HOME_B" "$OPT_A" "$OPT_B"
}

check_name() {
  if [[ ! $2 =~ ^[A-Za-z0-9][A-Za-z0-9.]{0,30}$ ]]; then wrong_use "$1 is '$2'; it takes up to 31 letters, digits and dots"; fi
}

# choose_sides GIVEN A B: sets SIDE_A and SIDE_B, the loader's options.
choose_sides() {
  local -a words_a words_b
  if [[ -z $1 ]]; then
    NAME_A=${NAME_A:-proxy} NAME_B=${NAME_B:-broker}
    shape s1
    SIDE_A=("${SHAPE_OPTIONS[@]}" "${AFTER[@]}")
    shape s2
    SIDE_B=("${SHAPE_OPTIONS[@]}" "${AFTER[@]}")
  else
    NAME_A=${NAME_A:-a} NAME_B=${NAME_B:-b}
    read -r -a words_a <<<"$2"
    read -r -a words_b <<<"$3"
    shape s1
    SIDE_A=("${SHAPE_OPTIONS[@]}" "${AFTER[@]}" "${words_a[@]}")
    SIDE_B=("${SHAPE_OPTIONS[@]}" "${AFTER[@]}" "${words_b[@]}")
  fi
  if [[ $NAME_A == "$NAME_B" ]]; then wrong_use "both sides are called '$NAME_A'"; fi
}

begin() {
  local word
  local -a words=()
  check_other_home
  for word in "${SIDE_A[@]}"; do words+=("--a=$word"); done
  for word in "${SIDE_B[@]}"; do words+=("--b=$word"); done
  begin_series --a-name "$NAME_A" --b-name "$NAME_B" --rates "$RATES" --rounds "$ROUNDS" \
    --drain "$OPT_DRAIN" --warmup "$OPT_WARMUP" "${words[@]}"
}

# check_other_home: B's cell is somebody else's to bring up and down.
check_other_home() {
  local home=$QUEENCELL_HOME
  if [[ -z $HOME_B ]]; then
    HOME_B=$home
    return 0
  fi
  need_running_cell "$HOME_B"
  HOME_B=$QUEENCELL_HOME
  use_home "$home"
}

# use_home DIR: the cell that the next point is measured on.
use_home() {
  QUEENCELL_HOME=$1
  load_cell_env || true
}

# measure_next a|b RATE RUN-ID
measure_next() {
  local home=$QUEENCELL_HOME
  if [[ $1 == a ]]; then
    step "$3" measure_point "$3" "$2" "${SIDE_A[@]}"
  else
    use_home "$HOME_B"
    step "$3" measure_point "$3" "$2" "${SIDE_B[@]}"
    use_home "$home"
  fi
}

provision_all() {
  local home=$QUEENCELL_HOME
  provision_tenants "$(tenants_wanted "${SIDE_A[@]}")"
  if [[ $HOME_B != "$home" || "${SIDE_B[*]}" != "${SIDE_A[*]}" ]]; then
    use_home "$HOME_B"
    provision_tenants "$(tenants_wanted "${SIDE_B[@]}")" "$NAME_B"
    use_home "$home"
  fi
}

parse_options "$@"
run_series compare compare
