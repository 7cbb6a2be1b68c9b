# Ahead-of-time caches: what a JVM learned in one start, kept for the next ones. A service then needs
# about 40% less processor time to start, which a cell of half a CPU feels at every reset.
#
# A cache belongs to one JDK and one jar in one place, which lib/NAME.aot.for names. It is made in a training
# run: the services start as they will run, before the cell itself does, outside of its cap; they
# warm up and end, and each JVM writes what it learned. QUEENCELL_AOT=0 leaves it out.

# Tenants are served while the tenant state restarts, so its cache would not repay the training.
AOT_UNITS=(broker proxy)
# Enough for the set-up of a warm-up and its first requests, which load the classes.
AOT_LOADING_MS=3000
# JDK-8388703: cached adapters are machine code of the training's processor, and crash on another one.
AOT_FLAGS=(-XX:+UnlockDiagnosticVMOptions -XX:-AOTAdapterCaching)
# From the request to end to the written cache.
AOT_WRITE_DEADLINE_MS=$((120000 * PATIENCE))
TRAINED_PIDS=()

# aot_cache UNIT: where the unit's cache is or would be.
aot_cache() { printf '%s/lib/%s.aot' "$QUEENCELL_HOME" "$1"; }

# aot_inputs UNIT: what a cache is made for. A JVM compares the jar's size and time, and a JDK may be updated in place.
aot_inputs() {
  local cache
  cache=$(aot_cache "$1")
  stat -L -c '%n %s %Y' -- "${cache%.aot}.jar" "$QUEENCELL_JDK"/{release,lib/modules,lib/server/libjvm.so} 2>/dev/null || true
  cksum 2>/dev/null <"$QUEENCELL_JDK/release" || true
}

has_aot_cache() { [[ -s $(aot_cache "$1") && -f $(aot_cache "$1").for && $(<"$(aot_cache "$1").for") == "$(aot_inputs "$1")" ]]; }
aot_wanted() { [[ ${QUEENCELL_AOT:-1} != 0 ]] && { ! all has_aot_cache "${AOT_UNITS[@]}" || aot_lacks_tls; }; }

# aot_lacks_tls: whether the cell has TLS, and the proxy's cache was trained without. That cache serves until the next training.
aot_lacks_tls() { [[ -n ${QUEENCELL_TLS_CERT:-} && ! -s $(aot_cache proxy).tls ]]; }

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
  await_warm_up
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
  local warm_up_ms=${QUEENCELL_WARM_UP_MS:-$WARM_UP_MS_DEFAULT}
  local -a flags=("${AOT_FLAGS[@]}" "-XX:AOTCacheOutput=$QUEENCELL_HOME/run/$1.aot")
  if ignores_profiles "$1"; then
    flags+=(-XX:TieredStopAtLevel=1 -XX:-AOTRecordTraining)
    if [[ $warm_up_ms != 0 ]]; then warm_up_ms=$AOT_LOADING_MS; fi
  fi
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
