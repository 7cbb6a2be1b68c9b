#!/usr/bin/env bash
# Clears the caller's settings for a cell or a client, so that no test reaches a real database, home or cell. Every entry
# to the tests sources it; `environment.sh COMMAND…` runs a command without them. JavaProcess does the same for Java.

# These choose tools and tests, or describe the machine.
TEST_SETTINGS='QUEENCELL_@(TEST_*|PATIENCE|TRACE|USER|CACHE|CGROUP_ROOT|INSTALL|JDK_FOLDER|POSTGRES_FOLDER|ADOPTIUM_URL|CENTRAL_URL'
TEST_SETTINGS+='|PG_PROGRAMS|OLD_PG_PROGRAMS|PYTHON|SQS_CLIENTS|SQS_TASKS|ON_SYSTEMD|DEB)'
# A teardown purges CELL_HOME and OWN_HOME, also after a set-up that failed before it chose them.
CELL_SETTINGS='@(QUEEN_*|QUEENCELL_*|PG*|JWT_*|FILE_BUFFER_*|CELL_HOME|OWN_HOME)'

clear_cell_settings() {
  local name
  for name in $(compgen -e); do
    # shellcheck disable=SC2053 # patterns
    if [[ $name == $CELL_SETTINGS && $name != $TEST_SETTINGS ]]; then unset "$name"; fi
  done
}

# Only once: bats loads this file again for each test, after setup_file has exported the settings of its own cell.
if [[ -z ${TEST_ENVIRONMENT_CLEARED:-} ]]; then clear_cell_settings; fi
export TEST_ENVIRONMENT_CLEARED=1
if [[ ${BASH_SOURCE[0]} == "$0" ]]; then exec "$@"; fi
