# The training run that creates the caches of aot-cache.sh. Before the cell starts, the services run once with their real
# settings, outside the cell's caps. They warm up and exit, and each JVM writes its cache.

# Enough for the set-up of a warm-up and its first requests, which load the classes.
AOT_LOADING_MS=3000
# For profiles too, which need no finished compilations.
AOT_PROFILING_MS=10000
# From the request to end to the written cache.
AOT_WRITE_DEADLINE_MS=$((120000 * PATIENCE))
TRAINED_PIDS=()

# train_aot: makes all caches, and starts the tenant state, which the proxy needs. A service that can't be trained
# goes without: the cell's own start will tell what is wrong with it.
train_aot() {
  local unit pid made=0
  TRAINED_PIDS=()
  train_unit broker
  start_all state
  wait_while_progressing trained_or_gone broker || true
  train_unit proxy
  wait_until "$UNIT_READY_DEADLINE_MS" trained_or_gone proxy || true
  wait_until "$((UNIT_READY_DEADLINE_MS + AOT_PROFILING_MS))" is_warm_or_pause || true
  send_signal TERM "${TRAINED_PIDS[@]}"
  for pid in "${TRAINED_PIDS[@]}"; do wait_until "$AOT_WRITE_DEADLINE_MS" is_gone "$pid" || true; done
  break_off_training
  for unit in "${AOT_UNITS[@]}"; do
    if keep_cache "$unit"; then made=$((made + 1)); fi
  done
  STEP_NOTE="$made of ${#AOT_UNITS[@]} caches"
}

# ignores_profiles UNIT: whether its JVM takes only classes from the cache, as in a small cell.
ignores_profiles() { [[ -r $QUEENCELL_HOME/conf/$1.jvm && $(<"$QUEENCELL_HOME/conf/$1.jvm") == *-XX:-AOTReplayTraining* ]]; }

train_unit() {
  local warm_up_ms=$AOT_PROFILING_MS
  local -a flags=("${AOT_FLAGS[@]}" "-XX:AOTCacheOutput=$QUEENCELL_HOME/run/$1.aot")
  if ignores_profiles "$1"; then
    flags+=(-XX:TieredStopAtLevel=1 -XX:-AOTRecordTraining)
    warm_up_ms=$AOT_LOADING_MS
  fi
  if (($(number_or_zero "$(warm_up_ms)") < warm_up_ms)); then warm_up_ms=$(warm_up_ms); fi
  # A JVM refuses to read one cache and write another.
  QUEENCELL_AOT=0 QUEENCELL_WARM_UP_MS=$warm_up_ms build_unit "$1"
  add_settings "$1"
  rm -f -- "$QUEENCELL_HOME/log/$1.training.log"
  launch "$QUEENCELL_HOME/log/$1.training.log" '' "${UNIT_ARGV[0]}" "${flags[@]}" "${UNIT_ARGV[@]:1}"
  TRAINED_PIDS+=($!)
  if read_process_stat "$!"; then printf '%s %s\n' "$!" "${PROCESS_STAT[19]}" | write_file "$QUEENCELL_HOME/run/$1.training" 0644; fi
}

# stop_left_training: the JVMs in training outlive an `up` that is killed, and hold the cell's ports.
stop_left_training() {
  local unit
  for unit in "${AOT_UNITS[@]}"; do
    if recorded "$unit" training; then
      send_signal KILL "-$RECORDED_PID"
      wait_until "$SUPERVISED_KILL_MS" process_gone "$RECORDED_PID" "$RECORDED_TICKS" || true
    fi
    rm -f -- "$QUEENCELL_HOME/run/$unit".{training,aot,aot.config}
  done
}

# trained_or_gone UNIT…: asks each unit twice, since the second answer takes the path that the first one loaded.
trained_or_gone() { all unit_healthy "$@" "$@" || any is_gone "${TRAINED_PIDS[@]}"; }

# break_off_training: kills the JVMs and the children that write their caches; no half cache stays.
break_off_training() {
  send_signal KILL "${TRAINED_PIDS[@]/#/-}"
  TRAINED_PIDS=()
}

# keep_cache UNIT: moves the new cache beside its jar, where the services' user can't change it.
keep_cache() {
  local made=$QUEENCELL_HOME/run/$1.aot
  rm -f -- "$made.config" "${made%.aot}.training"
  if [[ ! -s $made || -L $made ]]; then return 1; fi
  install_file "$made" "$(aot_cache "$1")"
  aot_inputs "$1" | write_file "$(aot_cache "$1").for" 0644
  if [[ $1 == proxy ]]; then printf '%s' "${QUEENCELL_TLS_CERT:+trained with TLS}" | write_file "$(aot_cache proxy).tls" 0644; fi
  rm -f -- "$made"
}
