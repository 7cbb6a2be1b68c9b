#!/usr/bin/env bats
# tools/queue.sh, the files of docs/monitoring and tools/tenant.sh on one whole cell. Needs the jars
# (`mvn -DskipTests package`); never builds them. QueueScriptIT has the commands that need only a broker.

load kit
load cells
load quick-java

setup_file() {
  load kit
  load cells
  need_jars_built
  BATS_TEST_TMPDIR=$BATS_FILE_TMPDIR open_folder
  export FOLDER CELL_HOME="$FOLDER/a cell" KEY_FILE=$BATS_FILE_TMPDIR/key QUEENCELL_AOT=0
  copy_home "$CELL_HOME"
  mkdir -p "$CELL_HOME/conf"
  echo QUEEN_PROXY_RECONCILE_MS=1000 >"$CELL_HOME/conf/proxy.local.env"
  kit up --port-base "$(free_port_base)" --cap none --enforce 1 >&2
  tenant create acme --plan bench | sed -n 's/^key   *//p' >"$KEY_FILE"
  tenant override acme monthly_msgs_quota=1000 max_partitions_per_queue=1
  # The first call leaves the class archive, so it is one that reaches the broker.
  queue list
}

teardown_file() {
  load kit
  load cells
  kit down --purge >/dev/null 2>&1 || true
}

queue() { "$ROOT/tools/queue.sh" --home "$CELL_HOME" "$@"; }
acme() { queue --cluster acme --key-file "$KEY_FILE" "$@"; }

# row TEXT: a line of the table has these cells in a row.
row() { output=$(tr -s ' ' <<<"$output") has "$1"; }

broker() { at_broker "/api/v1/$1" "${@:2}"; }
proxy() {
  curl -fsS "$(setting QUEENCELL_PROXY_URL)/api/v1/$1" -H 'Host: acme.localhost' -H @<(sed 's/^/Authorization: Bearer /' "$KEY_FILE") "${@:2}"
}

# push SERVER QUEUE TEXT [PARTITION]
push() { "$1" push -d "$(jq -n --arg queue "$2" --arg payload "$3" --arg partition "${4:-p}" '{items: [$ARGS.named]}')"; }

# bury SERVER QUEUE ERROR: makes one dead letter.
bury() {
  push "$1" "$2" letter
  "$1" ack -d "$("$1" "pop/queue/$2" | jq --arg error "$3" '.messages[0] | {transactionId, partitionId, status: "dlq", $error}')"
}

metrics() {
  at_broker /metrics/prometheus "http://127.0.0.1:$(setting QUEENCELL_PORT_PROXY_ADMIN)/metrics/prometheus"
}

@test "queue.sh: a bad command line, a missing queue and a missing key each say what is wrong" {
  run queue
  exits 2
  run queue list --key-file "$KEY_FILE"
  exits 2
  run "$ROOT/tools/queue.sh" --home "$FOLDER/none" purge orders
  exits 2
  has 'add --yes'
  run "$ROOT/tools/queue.sh" --home "$FOLDER/none" list
  exits 1
  has 'no cell in'
  run queue pause mistyped
  exits 1
  has 'Queue not found (HTTP 404)'
  run queue list --cluster acme --key-file <(echo wrong)
  exits 1
  has 'HTTP 401'
}

@test "a key ends a lease and buries a poison message, and the audit trail has both" {
  push proxy stuck poison
  proxy pop/queue/stuck -A worker/7
  run acme groups stuck
  row 'default 127.0.0.1 worker/7'
  run acme end-lease stuck --partition p
  exits 2
  acme end-lease stuck --partition p --yes
  proxy ack -d "$(proxy pop/queue/stuck | jq '.messages[0] | {transactionId, partitionId, status: "failed", error: "no such card"}')"
  run acme groups stuck
  has 'no such card'
  acme dead-letter stuck --partition p --offset 0 --yes
  run acme dead-letter stuck --partition p --offset 0 --yes
  exits 1
  has 'HTTP 409'
  run acme letters stuck --contains CARD
  has poison
  run tenant audit acme
  row 'api_key broker_called POST /api/v1/consumer-groups/__QUEUE_MODE__/queues/stuck/partitions/p/end-lease'
  has /dead-letter
  proxy resources/queues/stuck -X DELETE
}

@test "a key acts on its cluster's queues, within the plan" {
  push broker Grüße text
  run queue peek Grüße
  row 'pending "text"'
  bury proxy own failed
  push proxy narrow text other
  run acme replay own --to narrow
  exits 1
  has max_partitions_per_queue
  acme replay own --to elsewhere --wait
  acme pause own
  acme purge own --yes
  run acme list
  row 'elsewhere 1 1 0 0 -'
  row 'own 1 0 0 0 pops'
  lacks Grüße
}

@test "queue.sh replays to a group that has not failed the message only when it is asked to" {
  bury broker shared failed
  broker 'pop/queue/shared?consumerGroup=billing&autoAck=true'
  run queue replay shared
  exits 1
  has 'would get it again: billing'
  has 'add --to QUEUE or --all-groups'
  queue replay shared --all-groups --wait
  run queue pop shared --group billing
  has letter
}

has_series() { grep -qE "^$1" <<<"$(metrics)"; }

@test "each budget in the manual has a capacity, and the cell has no other budget" {
  shown=$(metrics | sed -n 's/^queencell_budget_capacity{budget="\(.*\)"} [1-9].*/\1/p' | sort -u)
  documented=$(sed -n '/^| .budget. |/,/^$/p' "$ROOT/docs/operators/monitoring.md" | tail -n +3 | cut -d '|' -f 2 | grep -oE '[a-z_]+' | sort)
  [[ $shown == *heap_bytes* ]]
  diff <(echo "$documented") <(echo "$shown")
  has_series 'queencell_budget_used\{budget="known_clusters"\} [1-9]'
}

@test "the cell has every metric that the alert rules and the Grafana page name" {
  bury proxy watched failed
  run acme replay nothing --key-file <(echo wrong)
  mapfile -t names < <(grep -ohE '\bqueen(cell)?_[a-z_]+' "$ROOT"/docs/monitoring/{alerts.yml,grafana.json} | grep -v _tls_ | sort -u)
  ((${#names[@]} > 10))
  for name in "${names[@]}"; do eventually 90 has_series "${name}[{ ]"; done
  eventually 90 has_series 'queencell_proxy_quota_used_ratio\{cluster="acme",limit="monthly_msgs_quota".* 0\.00[1-9]'
  eventually 90 has_series 'queencell_group_idle_seconds\{.*plan="bench",queue="watched"'
  eventually 90 has_series 'queencell_db_transaction_id_age\{database="state"\} [1-9]'
  run kit status
  [[ $(grep -c '^  transaction ids: [1-9]' <<<"$output") == 2 ]]
}

# at_proxy METHOD PATH KEY [BODY]: one call as a tenant; prints the whole answer.
at_proxy() {
  local body=${4:-}
  exec 5<>"/dev/tcp/127.0.0.1/$(setting QUEENCELL_PORT_PROXY)"
  printf '%s %s HTTP/1.1\r\nHost: %s.localhost\r\nConnection: close\r\nAuthorization: Bearer %s\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s' \
    "$1" "$2" "${SLUG:-beta}" "$3" "${#body}" "$body" >&5
  cat <&5
  exec 5<&-
}

order() { at_proxy POST /api/v1/push "$1" '{"items":[{"queue":"orders","partition":"p","payload":{"n":1}}]}'; }
answers() { [[ $(order "$1" | head -n 1) == *" $2 "* ]]; }

@test "tenant.sh: help, a bad command line and a home without a cell each say what to do" {
  run tenant -h
  exits 0
  has 'tools/tenant.sh create acme'
  run tenant
  exits 2
  run tenant nonsense
  exits 2
  has "unknown command 'nonsense'"
  run "$ROOT/tools/tenant.sh" --home "$FOLDER/none" list
  exits 1
  has 'no cell in'
}

@test "a tenant is made with a key that works, is seen in tables and JSON, and no secret is on the command line" {
  run tenant create beta --plan dev
  exits 0
  key=$(sed -n 's/^key   *//p' <<<"$output")
  [[ $key =~ ^qk_bench_[A-Za-z0-9_-]{43}$ ]]
  printf '%s' "$key" >"$BATS_FILE_TMPDIR/beta-key"
  run order "$key"
  has ' 201 '
  run tenant list
  grep -qE '^beta +active +beta' <<<"$output"
  run tenant show beta --json
  has '"plan_code" : "dev"'
}

@test "suspension and resumption take effect at the proxy in under two seconds" {
  key=$(<"$BATS_FILE_TMPDIR/beta-key")
  tenant suspend beta
  eventually 2 answers "$key" 403
  tenant resume beta
  eventually 2 answers "$key" 201
}

@test "a rotated key and its successor both work, and a revoked one stops in under two seconds" {
  key=$(<"$BATS_FILE_TMPDIR/beta-key")
  id=$(tenant keys beta --json | sed -n 's/.*"id" : "\(.*\)".*/\1/p' | head -n 1)
  run tenant rotate "$id" --overlap 600
  exits 0
  next=$(sed -n 's/^key   *//p' <<<"$output")
  run order "$next"
  has ' 201 '
  run order "$key"
  has ' 201 '
  tenant revoke "$id"
  eventually 2 answers "$key" 401
  run order "$next"
  has ' 201 '
  printf '%s' "$next" >"$BATS_FILE_TMPDIR/beta-key"
}

@test "limits, members, usage and the audit trail are at hand" {
  run tenant override beta max_queues=3 max_payload_bytes=unlimited
  exits 0
  has '"max_queues":3'
  run tenant usage beta
  exits 0
  has 'plan dev'
  run tenant audit beta
  has 'api_key_rotated'
  has 'limit_overrides_set'
  run tenant plan beta gold
  exits 1
  has "there is no plan 'gold'"
}

@test "no key is in any log, file of the home or dump of the tenant state" {
  key=$(<"$BATS_FILE_TMPDIR/beta-key")
  run grep -rlaF -- "$key" "$CELL_HOME/log" "$CELL_HOME/conf" "$CELL_HOME/run" "$CELL_HOME/pg" "$CELL_HOME/statepg"
  [[ -z $output ]]
}

@test "a deleted tenant is gone with its messages, and another with the same names keeps its own" {
  key=$(<"$BATS_FILE_TMPDIR/beta-key")
  other=$(tenant create other --plan dev | sed -n 's/^key   *//p')
  SLUG=other run order "$other"
  has ' 201 '
  run tenant delete beta
  exits 2
  has 'confirm with --yes'
  run tenant delete beta --yes
  exits 0
  has 'beta is deleted, with 1 cluster'
  eventually 2 answers "$key" 421
  run tenant show beta
  exits 1
  run tenant audit beta
  has 'cluster_purged'
  has '"queues_deleted":1'
  SLUG=other run at_proxy GET '/api/v1/pop/queue/orders?batch=10' "$other"
  has '"messages":[{'
}

# Last, since it restarts the broker.
@test "the broker's port serves only those with its token, unless up --broker-auth 0 opens it" {
  status_at() { curl -s -o /dev/null -w '%{http_code}' --noproxy '*' "$(setting QUEENCELL_BROKER_URL)$1" "${@:2}"; }
  [[ $(status_at /status) == 200 && $(status_at /metrics/prometheus) == 401 ]]
  [[ $(status_at /api/v1/push -H "Authorization: Bearer $(<"$KEY_FILE")" -d '{"items":[{"queue":"lost","payload":1}]}') == 401 ]]
  kit status --json | jq -e '.brokerOpen == false'
  run kit up --broker-auth 0
  exits 0
  has 'its port is open'
  [[ $(status_at /metrics/prometheus) == 200 && $(setting QUEENCELL_BROKER_AUTH) == 0 ]]
}
