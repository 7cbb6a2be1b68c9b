#!/usr/bin/env bash
# Runs the load generator against the cell, outside the cell's caps. It reads the cell's addresses from the
# home, so that nobody has to type them.
# shellcheck source=/dev/null # checked on its own
source "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/tools/lib/prelude.sh"

usage() {
  cat <<'END'
Usage: loader.sh [--home DIR] LOADER-OPTIONS…

Runs the load generator, loader.jar, with a cell's URLs and admin token. Before it starts a load, the
script waits until the cell has warmed up. LOADER_JAVA_OPTS adds JVM flags.

  --home DIR      the cell's data directory (default: $QUEENCELL_HOME, else .cell beside the scripts)
  -help           list the loader's modes
  -mode MODE -h   list the options of one mode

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
find_jdk
# A load that names no address of its own goes to those of the home.
if [[ " $* " == *-mode[\ =]* && ! " $* " =~ \ --?(url|state-url|broker-url|h|help)[\ =] ]]; then
  (
    load_cell_env || exit 0
    refuse_other_cell
    if [[ -e $QUEENCELL_HOME/up && " $* " != *-list\ * && " $* " != *-mode[\ =]provision\ * ]]; then await_warm_cell; fi
  )
fi
if [[ ! -f $(jar_path loader) ]]; then
  die "loader/target/loader.jar is not built" "$(quoted "$QUEENCELL_ROOT/vm-cell.sh" up)"
fi

choose_loader_flags "$@"
# shellcheck disable=SC2086 # a list of flags
exec "$JAVA" "${LOADER_JVM[@]}" ${LOADER_JAVA_OPTS:-} -jar "$(jar_path loader)" "$@"
