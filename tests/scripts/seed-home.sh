#!/usr/bin/env bash
# seed-home.sh FOLDER: makes the home that the bats files copy (copy_home in cells.bash), unless it is there. Its cell
# serves one tenant and stops, and the programs that it has run get class archives for all later tests (quick-java.sh).
# shellcheck source=/dev/null # each is checked on its own
set -euo pipefail
ROOT=$(cd -- "${0%/*}/../.." && pwd -P)
source "$ROOT/tests/scripts/cells.bash"
source "$ROOT/tests/scripts/quick-java.bash"
CELL_HOME=$1

exec 7>"$CELL_HOME.lock"
flock 7
if [[ -e $CELL_HOME/seeded ]]; then exit 0; fi

call() { curl -fsS --noproxy '*' -H 'Host: seed.localhost' -H "Authorization: Bearer $key" "$(setting QUEENCELL_PROXY_URL)/api/v1/$1" "${@:2}"; }

# weaken_password pg|statepg: every command and service logs in, and a random password needs no slow hash.
weaken_password() {
  local file=$CELL_HOME/secrets/$1-password
  "$JAVA_HOME/bin/java" -XX:+UseSerialGC -jar "$ROOT/cell/target/cell.jar" sql --jdbc-url "$(setting "QUEENCELL_${1^^}_JDBC_URL")" \
    --user queencell --password-file "$file" <<<"SET scram_iterations = 1; ALTER ROLE queencell PASSWORD '$(<"$file")';"
}

trap 'kit down --purge' EXIT
list_classes
QUEENCELL_AOT=0 QUEENCELL_WARM_UP_MS=0 kit up --port-base "$(free_port_base)" --cap none --enforce 1
key=$(tenant create seed --plan bench | sed -n 's/^key   *//p')
call configure -d '{"queue":"q","options":{"leaseTime":60}}'
call push -d '{"items":[{"queue":"q","payload":1},{"queue":"q","payload":2}]}'
call ack -d "$(call 'pop/queue/q?batch=2' | jq '.messages[0] | {transactionId, partitionId, status: "completed"}')"
call resources/queues
tenant delete seed --yes
weaken_password pg
weaken_password statepg
kit down
link_listed_classes
trap - EXIT
: >"$CELL_HOME/seeded"
