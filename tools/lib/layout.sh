# The layout of a cell's home.
#
#   HOME/cell.env      the defaults of all other scripts, as KEY='VALUE' lines without secrets
#   HOME/up            created before `up` starts the first process, and removed after `down` stops the last
#   HOME/unfinished-*  markers of an unfinished `up` or restore; see unfinished.sh and restore.sh
#   HOME/lib/          copies of the jars, so that a build never changes a running cell
#   HOME/conf/         settings derived from the budget
#   HOME/secrets/      tokens and passwords, one per file
#   HOME/pg/ statepg/  the two data directories
#   HOME/log/ run/     each unit's log, and its pids and restart counts
#   HOME/points/       the results of `try`, which `down --purge` keeps

# In the order of their starts; each needs those before it.
UNITS=(pg statepg state broker proxy)
# Folders that may be links to another disk.
HOME_DATA_FOLDERS=(pg statepg run spool secrets conf lib log)
# What `--purge` removes; nothing else in the home is ours. The tenants of tenants.json go with statepg. An
# interrupted initdb leaves what PostgresCluster.java calls .initialising and .initial-password.
PURGED=({pg,statepg}{,.initialising,.initial-password} {before-upgrade,unfinished-up,unfinished-restore}{,.draft} lib conf log run secrets spool tenants.json cell.env up dev-home .lock)
# Modules with a fat jar.
JAR_MODULES=(cell state-db broker proxy loader measure)
# Those that run inside a home.
JAR_INSTALLED=(cell state-db broker proxy)
# DEV is 1 in `vm-cell.sh dev`, and DISPOSABLE too if the home is deleted at its end.
DEV='' DISPOSABLE=''

# cell_units: the units that this cell has; an existing server is not ours to run.
cell_units() {
  if [[ $QUEENCELL_PG_MODE != external ]]; then printf 'pg\n'; fi
  if [[ ${QUEENCELL_STATEPG_MODE:-} != external ]]; then printf 'statepg\n'; fi
  printf '%s\n' "${UNITS[@]:2}"
}

own_servers() {
  local name
  for name in $(cell_units); do if [[ $name == *pg ]]; then say "$name"; fi; done
}

# of_units all|any TEST
# shellcheck disable=SC2046 # names hold no blanks
of_units() { "$1" "$2" $(cell_units); }

# The file that a unit's output goes to; what that held before it was full is beside it, in `.1`.
unit_log() { printf '%s/log/%s.log' "$QUEENCELL_HOME" "$1"; }

# own_settings NAME: the file that the owner of the home wrote. applied_settings NAME: a private copy of it as the
# unit last started well with; empty when there was no such file.
own_settings() { printf '%s/conf/%s.local.env' "$QUEENCELL_HOME" "$1"; }
applied_settings() { printf '%s/conf/%s.unit.applied' "$QUEENCELL_HOME" "$1"; }

secret_file() { printf '%s/secrets/%s' "$QUEENCELL_HOME" "$1"; }

pause_mark() { printf '%s/run/%s.paused' "$QUEENCELL_HOME" "$1"; }

# Has the options of a restore from its end until the tenant state knows the cell's new broker.
restored_mark() { printf '%s/run/restored' "$QUEENCELL_HOME"; }

home_mark_file() { printf '%s/conf/backup.unit.mark' "$QUEENCELL_HOME"; }

is_dev_home() { [[ -e $QUEENCELL_HOME/dev-home ]]; }

# refuse_part_of_cell FOLDER: `down --purge` would delete it.
refuse_part_of_cell() {
  local one
  for one in "${PURGED[@]}"; do
    if [[ $1/ == "$QUEENCELL_HOME/$one"/* ]]; then die "$1 is a part of the cell; choose a folder outside of its home"; fi
  done
}

# built_jar MODULE: its place in a clone.
built_jar() {
  local -A folders=([measure]=tools/measure [chaos]=tests/chaos)
  printf '%s/target/%s.jar' "${folders[$1]:-$1}" "$1"
}

jar_path() {
  if is_package; then printf '%s/lib/%s.jar' "$QUEENCELL_ROOT" "$1"; else printf '%s/' "$QUEENCELL_ROOT" && built_jar "$1"; fi
}
