# Chooses the flags of the load generator's JVM. They matter because its pauses count as latency, and because on a small
# machine it competes with the cell for CPU.

SMALL_MACHINE_CPUS=4
# A shorter run has failed early, or has taught the JVM little.
LOADER_TRAINING_S_MIN=20
# The optimising compiler takes about 3 s of CPU. A load of so many messages, or of so many seconds, repays that.
LONG_LOAD_MESSAGES=5000000 LONG_LOAD_S=300
# For a long load or a crowd. The compiler takes half the time when it inlines little.
HEAVY_LOAD_JVM=(-XX:MaxInlineLevel=6 -XX:FreqInlineSize=80 -XX:InlineSmallCode=500 -XX:LoopOptsCount=5 -XX:LoopUnrollLimit=0
  -XX:MetaspaceSize=128m -XX:+UseCompactObjectHeaders -XX:+UseTransparentHugePages -Xlog:pagesize=off)

# choose_loader_flags LOADER-OPTION…: sets LOADER_JVM.
choose_loader_flags() {
  local cpus threads
  cpus=$(nproc)
  LOADER_JVM=(-XX:+UseParallelGC -Djdk.trackAllThreads=false)
  # Threads that wake each other take the cell's CPUs.
  if ((cpus <= SMALL_MACHINE_CPUS)); then
    threads=$(((cpus + 1) / 2))
    LOADER_JVM+=("-XX:ParallelGCThreads=$threads" "-Djdk.virtualThreadScheduler.parallelism=$threads")
  fi
  if [[ $(last_option crowd false "$@") != @(false|0) ]]; then
    add_crowd_flags "$@"
  elif ((cpus <= SMALL_MACHINE_CPUS)); then
    add_small_machine_flags "$@"
  fi
}

# add_small_machine_flags LOADER-OPTION…: the young generation is large enough to keep collections out of p99, and then fixed,
# since fresh pages are costly. A push that waits for seconds leaves it early, and is not copied by every collection.
add_small_machine_flags() {
  local young=-XX:NewSize=48m
  if has_gib 4; then young=-Xmn320m; fi
  LOADER_JVM+=("$young" -XX:GCTimeRatio=19 -XX:MaxTenuringThreshold=1)
  if is_long_load "$@"; then LOADER_JVM+=("${HEAVY_LOAD_JVM[@]}"); else LOADER_JVM+=(-XX:TieredStopAtLevel=1); fi
}

# is_long_load LOADER-OPTION…: a load without -duration counts as short, unless it has -senders, which stand for an application.
# The loader refuses what is no number.
is_long_load() {
  local seconds=0 rate=0 number='^[1-9][0-9]{0,8}'
  if [[ $(last_option duration 0 "$@") =~ $number ]]; then seconds=${BASH_REMATCH[0]}; fi
  if [[ $(last_option rate 0 "$@") =~ $number ]]; then rate=${BASH_REMATCH[0]}; fi
  [[ $(last_option senders 0 "$@") =~ $number ]] || ((seconds >= LONG_LOAD_S || seconds * rate >= LONG_LOAD_MESSAGES))
}

# has_gib N: the machine has so much memory, and a container's limit allows it.
has_gib() {
  local file bytes
  for file in /sys/fs/cgroup/memory.max /sys/fs/cgroup/memory/memory.limit_in_bytes; do
    if [[ -r $file ]] && read -r bytes <"$file" && [[ $bytes != max ]] && ((bytes < $1 << 30)); then return 1; fi
  done
  (($(thousandths "$(machine_mem_gib)") >= $1 * 1000))
}

# add_crowd_flags LOADER-OPTION…: a collection copies the stacks of all waiting consumers, so a crowd should need none. The heap starts
# at its full size, of which only the pages in use take memory. Many small requests repay the optimising compiler.
# A platform thread that polls the sockets (pollerMode) is cheaper than the default virtual one.
add_crowd_flags() {
  LOADER_JVM+=(-XX:InitialRAMPercentage=25 -Djdk.pollerMode=1 "${HEAVY_LOAD_JVM[@]}")
  # A user's flags may conflict with a cache.
  if [[ ${QUEENCELL_AOT:-1} != 0 && -z ${LOADER_JAVA_OPTS:-} ]] && can_write_cache; then add_loader_cache "$@"; fi
}

# add_loader_cache LOADER-OPTION…: an ahead-of-time cache spares the JVM the loading of classes and the profiling of its code. A run
# without a cache writes a draft when it ends. The JVM has replaced this script by then, so the next run adopts the draft.
add_loader_cache() {
  local sum url=http: cache seconds
  sum=$({ stat -L -c '%n %s %Y' -- "$(jar_path loader)" "$QUEENCELL_JDK"/{release,lib/modules} && say "${LOADER_JVM[*]}"; } | cksum)
  # A run without TLS teaches the JVM nothing about it.
  if [[ $(last_option target proxy "$@") == proxy ]]; then url=$(load_cell_env && say "${QUEENCELL_PROXY_URL:-}") || true; fi
  cache=$(tool_cache)/loader-${sum%% *}-plain.aot
  if [[ $(last_option url "$url" "$@") == https:* ]]; then cache=${cache%-*}-tls.aot; fi
  seconds=$(last_option duration 0 "$@")
  adopt_loader_drafts "$cache"
  LOADER_JVM+=("${AOT_FLAGS[@]}" '-Xlog:aot*=off')
  if [[ -s $cache ]]; then
    LOADER_JVM+=("-XX:AOTCache=$cache")
  elif [[ $seconds =~ ^[1-9][0-9]*$ ]] && ((seconds >= LOADER_TRAINING_S_MIN)); then
    # The caches of other builds stay for a while, since two checkouts may be compared.
    find "${cache%/*}" -maxdepth 1 -name 'loader-*.aot*' -mmin +60 ! -name "loader-${sum%% *}-*" -delete 2>/dev/null || true
    note "when this run ends, the JVM takes a few seconds to write a cache that makes later crowds cheaper"
    LOADER_JVM+=("-XX:AOTCacheOutput=$cache.$EPOCHSECONDS.$$.draft" -XX:-DisplayVMOutput)
  fi
}

# adopt_loader_drafts CACHE: a draft's name has the start time and the process of its run.
adopt_loader_drafts() {
  local draft began_s pid ended_s
  for draft in "$1".*.draft; do
    IFS=. read -r began_s pid _ <<<"${draft#"$1".}"
    if ! ended_s=$(stat -c %Y -- "$draft" 2>/dev/null) || ! is_gone "$pid"; then continue; fi
    # The JVM deletes its .config file once the draft is whole.
    if ((ended_s - began_s >= LOADER_TRAINING_S_MIN)) && [[ ! -e $draft.config ]]; then mv -f -- "$draft" "$1" || true; fi
    rm -f -- "$draft" "$draft.config"
  done
}
