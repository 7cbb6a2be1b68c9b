#!/usr/bin/env bash
# Runs the load generator against the cell, outside of its cap. Where the cell is comes from its
# home, so that nobody types a port twice.
# shellcheck source=/dev/null # checked on its own
source "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/tools/lib/prelude.sh"

usage() {
  cat <<'END'
Usage: loader.sh [--home DIR] LOADER-OPTIONS…

Runs loader.jar with the URLs and the admin token of the cell in --home (default $QUEENCELL_HOME,
else .cell here). `loader.sh -help` lists the modes, `loader.sh -mode MODE -h` a mode's options;
`loader.sh merge A.json B.json …` joins records. LOADER_JAVA_OPTS adds JVM flags.
Before a load, the script waits until that cell has warmed up.

Example: loader.sh -mode provision -tenants 10
END
}

# All but --home is the loader's to judge.
if [[ ${1:-} == --home ]]; then
  take_options home= 0 "${@:1:2}"
  shift 2
elif [[ ${1:-} == --home=* ]] || [[ $# == 1 && $1 == @(-h|--help) ]]; then
  take_options home= 0 "$1"
  shift
fi
resolve_home "${OPT_HOME:-}"
# The loader reads the home's cell.env for its defaults.
export QUEENCELL_HOME
# A load that names no address of its own goes to those of the home.
if [[ " $* " == *-mode[\ =]* && ! " $* " =~ \ --?(url|state-url|broker-url|h|help)[\ =] ]]; then
  (
    load_cell_env || exit 0
    refuse_other_cell
    if [[ -e $QUEENCELL_HOME/up && " $* " != *-list\ * && " $* " != *-mode[\ =]provision\ * ]]; then await_warm_cell; fi
  )
fi
find_jdk
if [[ ! -f $(jar_path loader) ]]; then
  die "loader/target/loader.jar is not built" "$(quoted "$QUEENCELL_ROOT/vm-cell.sh" up)"
fi

# has_gib N: the machine has so much memory, and a container's limit allows it.
has_gib() {
  local file bytes
  for file in /sys/fs/cgroup/memory.max /sys/fs/cgroup/memory/memory.limit_in_bytes; do
    if [[ -r $file ]] && read -r bytes <"$file" && [[ $bytes != max ]] && ((bytes < $1 << 30)); then return 1; fi
  done
  (($(thousandths "$(machine_mem_gib)") >= $1 * 1000))
}

flags=(-XX:+UseParallelGC -Djdk.trackAllThreads=false)
# On a small machine the optimising compiler takes more CPU than it saves in a point, and threads
# that wake each other take the cell's CPUs. A collection delays the messages that are due, so the young
# generation starts large enough to keep collections out of p99. Fresh pages are costly, so it grows
# only when collections take 5% of the time.
cpus=$(nproc)
if ((cpus <= 4)); then
  threads=$(((cpus + 1) / 2))
  young_mib=48
  if has_gib 4; then young_mib=320; fi
  flags+=(-XX:TieredStopAtLevel=1 "-XX:NewSize=${young_mib}m" -XX:GCTimeRatio=19)
  flags+=("-XX:ParallelGCThreads=$threads" "-Djdk.virtualThreadScheduler.parallelism=$threads")
fi
# shellcheck disable=SC2086 # a list of flags
exec "$JAVA" "${flags[@]}" ${LOADER_JAVA_OPTS:-} -jar "$(jar_path loader)" "$@"
