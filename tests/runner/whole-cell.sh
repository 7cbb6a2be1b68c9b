#!/usr/bin/env bash
# A job of check.sh: takes a new cell from its first start through a verified load to its end. It prints TAP
# itself, so that check.sh needs no bats.
# shellcheck source=/dev/null # checked on its own
# shellcheck disable=SC2317 # the checks are called by name
set -euo pipefail
ROOT=$(cd -- "${0%/*}/../.." && pwd -P)
source "$ROOT/tests/scripts/cells.bash"
CELL_HOME=${TEST_RUN_FOLDER:?tests/check.sh runs this script}/whole-cell
export QUEENCELL_AOT=0 QUEENCELL_WARM_UP_MS=0 LOADER_JAVA_OPTS=-XX:TieredStopAtLevel=1
# The gate has class archives (quick-java.bash), and package.bats runs its JVMs as users do.
if [[ -d $TEST_RUN_FOLDER/jdk ]]; then export JAVA_HOME=$TEST_RUN_FOLDER/jdk; fi

a_new_cell_delivers_every_message_of_four_tenants_through_the_proxy() {
  kit try --no-build --port-base "$(free_port_base)" --cell-mem 1 --enforce 1 --rate 50 --seconds 3
}

the_first_start_logs_no_error_in_postgresql() {
  awk '/ (ERROR|FATAL|PANIC): / {print; found = 1} END {exit found || NR == 0}' "$CELL_HOME"/log/*pg.log
}

the_status_is_healthy_and_shows_the_version_of_the_scripts() {
  local status version
  version=$("$ROOT/vm-cell.sh" --version) && status=$(kit status) && grep -xF "version ${version##* }" <<<"$status"
}

down_leaves_no_process() { kit down --purge && nothing_runs "$CELL_HOME"; }

trap 'kit down --purge --force >/dev/null 2>&1 || true' EXIT
number=0
for check in a_new_cell_delivers_every_message_of_four_tenants_through_the_proxy the_first_start_logs_no_error_in_postgresql \
  the_status_is_healthy_and_shows_the_version_of_the_scripts down_leaves_no_process; do
  if "$check"; then result=ok; else result='not ok'; fi
  printf '%s %d %s\n' "$result" $((++number)) "${check//_/ }"
  [[ $result == ok ]]
done
