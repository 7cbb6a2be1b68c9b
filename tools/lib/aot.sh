# Ahead-of-time caches: what a JVM learned in one start, kept for the next ones. A service then needs
# about 40% less processor time to start, which a cell of half a CPU feels at every reset.
#
# A cache belongs to one jar in one place (lib/NAME.jar beside lib/NAME.aot) and is made in a training
# run: the services start as they will run, before the cell itself does, outside of its cap; they
# warm up and end, and each JVM writes what it learned. QUEENCELL_AOT=0 leaves it out.

AOT_UNITS=(state broker proxy)
# From the request to end to the written cache.
AOT_WRITE_DEADLINE_MS=$((120000 * PATIENCE))

# aot_cache UNIT: where the unit's cache is or would be.
aot_cache() { printf '%s/lib/%s.aot' "$QUEENCELL_HOME" "${1/%state/state-db}"; }

has_aot_cache() { [[ -s $(aot_cache "$1") ]]; }
aot_wanted() { [[ ${QUEENCELL_AOT:-1} != 0 ]] && ! all has_aot_cache "${AOT_UNITS[@]}"; }

# train_aot: makes all caches. A service that can't be trained goes without: the cell's own start
# will tell what is wrong with it.
train_aot() {
  local unit pid made=0
  TRAINED_PIDS=()
  for unit in state broker; do train_unit "$unit"; done
  wait_until "$UNIT_READY_DEADLINE_MS" trained_or_gone state broker || true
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

train_unit() {
  # A JVM refuses to read one cache and write another.
  QUEENCELL_AOT=0 build_unit "$1"
  add_settings "$1"
  rm -f -- "$QUEENCELL_HOME/log/$1.training.log"
  launch "$QUEENCELL_HOME/log/$1.training.log" '' "${UNIT_ARGV[0]}" "-XX:AOTCacheOutput=$QUEENCELL_HOME/run/$1.aot" "${UNIT_ARGV[@]:1}"
  TRAINED_PIDS+=($!)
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
  rm -f -- "$made.config"
  if [[ ! -s $made || -L $made ]]; then return 1; fi
  install_file "$made" "$(aot_cache "$1")"
  rm -f -- "$made"
}
