#!/usr/bin/env bash
# An A/B test: alternates the load between two sides, so that the machine's drift affects both, and prints their
# difference. By default it measures the proxy's overhead. `measure.jar compare` computes the statistics.
# shellcheck source=/dev/null # checked on its own
source "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/lib/prelude.sh"

RATES_DEFAULT=500,1000
ROUNDS_DEFAULT=3
PAIRED_RATE=300 PAIRED_ROUNDS=32 PAIRED_SECONDS=2 PAIRED_WARMUP=50
# At a low rate, the JIT compilers would work for minutes of the measurement; at this one they finish before it.
WARM_UP_RATE=1500
# Warms up the measuring loader and its connections.
PAIRED_RAMP_S=4

usage() {
  cat <<END
Usage: tools/compare.sh [OPTIONS] [-- LOADER-OPTIONS…]

Runs an A/B test: measures two loads (sides) in turn, over several rounds. For each rate, it prints what side A
adds or saves in CPU, latency, commits and WAL, with a 95% confidence interval. A round counts only if both
sides pass and sustain the rate. The script writes each run's results, compare.json, compare.csv and report.html.

By default, A goes through the proxy (shape s1), and B goes directly to the broker (shape s2); runpt.sh -h
describes the shapes. LOADER-OPTIONS apply to both sides.

  --a 'OPTIONS' --b 'OPTIONS'  each side's loader options, which override those of shape s1
  --a-name, --b-name  the names of the sides                            (default: the options that differ)
  --b-home DIR        measure B on another running cell, for example another build
  --rates A,B,C       the rates, in messages/s                          (default $RATES_DEFAULT)
  --rounds N          how often each side is measured at each rate      (default $ROUNDS_DEFAULT)
  --resume            continue the interrupted run in --out, keeping its finished points

  --paired            measure without restarting the cell or deleting messages. If the cell has real tenants,
                      a scratch cell is measured in its place (see --destroy-data). There is one run for
                      each rate, which switches between the sides every --seconds, in random order.
                      Before the first run, both sides get $WARM_UP_RATE messages/s for --warmup seconds.
                      The defaults become --rates $PAIRED_RATE --rounds $PAIRED_ROUNDS --seconds $PAIRED_SECONDS --warmup $PAIRED_WARMUP, which takes
                      under 4 minutes. The sides may differ in -target, -push-batch, -dedup-window, -auto-ack,
                      -payload, -delivery, and the other options that loader.sh -mode cloud -h lists for -side-a.

$(point_usage)

Exit codes: 0 success, 1 error, 2 invalid command line, 3 no round counted, 130 interrupted (finished points
are kept).

Example: tools/compare.sh --paired --cell-cpus 1 --a '-push-batch 10'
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

check_paired() {
  if [[ -n $HOME_B ]]; then wrong_use "--paired measures one cell, and can't be combined with --b-home"; fi
  # The sampler needs two of its samples in a slice.
  check_whole --seconds "$OPT_SECONDS" 2 400
  refuse_loader_options 'sides|side-a|side-b|slice-sec|url|crowd'
}

# paired_defaults: series_options calls this before it applies the defaults of separate points.
paired_defaults() {
  if [[ -z $OPT_PAIRED ]]; then return 0; fi
  : "${OPT_RATES:=$PAIRED_RATE}" "${OPT_ROUNDS:=$PAIRED_ROUNDS}" "${OPT_SECONDS:=$PAIRED_SECONDS}" "${OPT_WARMUP:=$PAIRED_WARMUP}"
}

# choose_paired_load: sets PAIRED_LOAD, the options of the one loader that drives both sides, and has it check them.
choose_paired_load() {
  local said
  shape s1
  PAIRED_LOAD=("${SHAPE_OPTIONS[@]}" "${AFTER[@]}" ${OPT_A:+"-side-a=$OPT_A"} ${OPT_B:+"-side-b=$OPT_B"})
  if ! said=$("$QUEENCELL_ROOT/loader.sh" "${PAIRED_LOAD[@]}" -h 2>&1); then
    discard_out
    wrong_use "$said"
  fi
  PAIRED_LOAD+=(-sides "$(last_option target '' "${SIDE_A[@]}"),$(last_option target '' "${SIDE_B[@]}")")
}

begin() {
  if [[ -n $OPT_PAIRED ]]; then choose_paired_load; fi
  # B's cell is somebody else's to bring up and down.
  if [[ -n $HOME_B ]]; then
    HOME_B=$(need_running_cell "$HOME_B" && say "$QUEENCELL_HOME")
    QUEENCELL_PG='' refuse_live "$HOME_B"
  fi
  : "${HOME_B:=$QUEENCELL_HOME}"
  begin_series --a-name "$NAME_A" --b-name "$NAME_B" --rates "$RATES" --rounds "$ROUNDS" ${OPT_PAIRED:+--paired} \
    --drain "$OPT_DRAIN" --warmup "$OPT_WARMUP" "${SIDE_A[@]/#/--a=}" "${SIDE_B[@]/#/--b=}"
}

# load_both_sides RUN-ID LOADER-OPTION…: one run that alternates between the sides, on the broker as it is.
load_both_sides() { measure "$1" "${PAIRED_LOAD[@]}" -drain "$OPT_DRAIN" "${@:2}"; }

# warm_up_sides: a slow cell sheds this load instead of queueing it. Only the log keeps the results.
warm_up_sides() {
  OUT=$WORK load_both_sides warm-up -slice-sec "$((OPT_WARMUP / 100 + 2))" -rate "$WARM_UP_RATE" -max-inflight 64 -duration "$OPT_WARMUP"
  if ((STATUS != 0)); then SAID_STATUS=3 die_with_log 'the verdict of the warm-up is FAIL' "$POINT_LOG" less; fi
}

# paired_run RUN-ID RATE
paired_run() {
  load_both_sides "$1" -slice-sec "$OPT_SECONDS" -rate "$2" -ramp-sec "$PAIRED_RAMP_S" \
    -duration "$((PAIRED_RAMP_S + 2 * 10#$ROUNDS * 10#$OPT_SECONDS))"
  note_point "$1"
}

# measure_next a|b|paired RATE RUN-ID
measure_next() {
  if [[ $1 == paired ]]; then
    if ((OPT_WARMUP > 0)); then step 'warm up both sides' warm_up_sides; fi
    OPT_WARMUP=0
    step "$3" paired_run "$3" "$2"
  elif [[ $1 == a ]]; then
    step "$3" measure_point "$3" "$2" "${SIDE_A[@]}"
  else
    POINT_HOME=$HOME_B step "$3" measure_point "$3" "$2" "${SIDE_B[@]}"
  fi
}

provision_all() {
  provision_tenants "$(tenants_wanted "${SIDE_A[@]}")"
  if [[ $HOME_B != "$QUEENCELL_HOME" || (-z $OPT_PAIRED && "${SIDE_B[*]}" != "${SIDE_A[*]}") ]]; then
    POINT_HOME=$HOME_B provision_tenants "$(tenants_wanted "${SIDE_B[@]}")" "$NAME_B"
  fi
}

SERIES_DEFAULTS=paired_defaults series_options comparison 'paired rates= rounds= a= b= a-name= b-name= b-home= --' "$@"
RATES=${OPT_RATES:-$RATES_DEFAULT} ROUNDS=${OPT_ROUNDS:-$ROUNDS_DEFAULT} NAME_A=$OPT_A_NAME NAME_B=$OPT_B_NAME HOME_B=$OPT_B_HOME
check_list "$RATES" check_decimal --rates
check_whole --rounds "$ROUNDS" 1 100
if [[ -n $NAME_A ]]; then check_name --a-name "$NAME_A"; fi
if [[ -n $NAME_B ]]; then check_name --b-name "$NAME_B"; fi
if [[ -n $OPT_PAIRED ]]; then check_paired; fi
choose_sides
WRITES_REPORT=1
run_series compare compare
