#!/usr/bin/env bats
# The image in target/dist and compose.yaml under podman and runc, by the commands of docs/operators/installing.md.
# Tests share a cell where they can, each with a tenant of its own. See docs/contributors/testing.md.

load ../../tests/scripts/kit
load podman

IMAGE=localhost/queen-cell:proof

setup_file() {
  ((EUID == 0))
  kit_shell 'need_programs podman podman-compose runc catatonit iptables mmdebstrap ip curl jq openssl'
  start_engine
  load_image "$ROOT"/packaging/target/dist/*.image.tar "$IMAGE"
  make_postgres_image localhost/postgres:18
  mkdir "$BATS_FILE_TMPDIR/cell"
  cd "$BATS_FILE_TMPDIR/cell" || return
  cp "$ROOT/packaging/image/compose.yaml" .
  for name in PG_PASSWORD ADMIN_TOKEN EDGE_TOKEN BROKER_TOKEN SESSION_SECRET SQS_SECRET QUEUE_KEY OPERATOR_PASSWORD; do
    echo "$name=$(openssl rand -hex 32)"
  done >.env
}

teardown_file() { stop_engine; }

setup() {
  cd "$BATS_FILE_TMPDIR/cell" || return
  export QUEENCELL_IMAGE=$IMAGE
}

teardown() {
  if [[ -n ${BATS_TEST_COMPLETED:-} ]]; then return 0; fi
  engine ps --all
  for container in $(engine ps --all -q); do engine logs --names --tail 15 "$container"; done
  remove_containers
}

# shellcheck disable=SC2086 # a command of several words
compose() { COMPOSE_PROGRESS=quiet in_network ${COMPOSE:-docker compose} "$@"; }

up() { compose up --wait --wait-timeout "$((180 * ${QUEENCELL_PATIENCE:-1}))"; }

# shared_cell: under podman `up` replaces containers that run, so a running cell is left alone.
shared_cell() { if [[ -z $(engine ps -q) ]]; then up; fi; }

queencell() { compose exec -T state queencell "$@"; }

# of_service SERVICE TEMPLATE: what podman knows of the service's container.
of_service() { engine inspect --format "$2" "$(engine ps --all -q --filter "label=com.docker.compose.service=$1")"; }

healthy() { [[ $(of_service "$1" '{{.State.Health.Status}}') == healthy ]]; }

# create_tenant SLUG: the calls below are this tenant's.
create_tenant() {
  SLUG=$1 KEY=$(queencell tenant create "$1" --json | grep -o 'qk_[A-Za-z0-9_-]\{20,\}')
}

# queen PATH [CURL-OPTION…]: at the published port.
queen() { in_network curl -sS --max-time 60 -H "Authorization: Bearer $KEY" -H "Host: $SLUG.localhost" "http://127.0.0.1:${PROXY_PORT:-6711}/api/v1/$1" "${@:2}"; }

# push QUEUE TEXT: prints the status. The text is the transaction id too: without one, a push whose commit is in doubt fails.
push() { queen push -d "{\"items\":[{\"queue\":\"$1\",\"transactionId\":\"$2\",\"payload\":\"$2\"}]}" | jq -r '.[0]?.status // .'; }

# pop QUEUE: prints what waits there, and acknowledges it.
pop() { queen "pop/queue/$1?batch=100&autoAck=true&wait=true&timeout=10000" | jq -r '.messages[]?.data'; }

# prints TEXT COMMAND…
prints() { diff <(printf '%s\n' "$1") <("${@:2}"); }

# produce QUEUE: pushes numbers until the file `stopped` is there, and prints those that were accepted.
produce() {
  local number=0
  until [[ -e $BATS_TEST_TMPDIR/stopped ]]; do
    number=$((number + 1))
    if [[ $(push "$1" "$number") == @(queued|buffered) ]]; then echo "$number"; fi
  done
}

has_lines() { (($(wc -l <"$2") >= $1)); }

# delivers QUEUE FILE: pops once, and is true when every line of the file has come by now.
delivers() {
  pop "$1" >>"$BATS_TEST_TMPDIR/delivered"
  ! grep -qvxFf "$BATS_TEST_TMPDIR/delivered" "$2"
}

stopped_in_order() {
  run of_service postgres 'PostgreSQL ended with {{.State.ExitCode}}'
  has 'ended with 0'
  for service in state broker proxy; do
    run of_service "$service" "$service ended with {{.State.ExitCode}}"
    has 'ended with 143'
  done
}

encrypt() { [[ $(queen configure -d "{\"queue\":\"$1\",\"options\":{\"encryptionEnabled\":true}}" -o /dev/null -w '%{http_code}') == 200 ]]; }

@test "up: a tenant's message passes the proxy, and no process is root's" {
  shared_cell
  create_tenant acme
  prints queued push orders first
  prints first pop orders
  for container in $(engine ps -q); do
    run engine top "$container" huser
    exits 0
    lacks root
  done
}

@test "up: every volume has a name" {
  shared_cell
  run engine volume ls -q
  [[ $(sort <<<"$output" | xargs) == 'queen-cell_broker queen-cell_postgres queen-cell_proxy queen-cell_state' ]]
}

@test "up: an invitation links to the published port" {
  shared_cell
  create_tenant inviting
  run queencell tenant link inviting ann@example.com --invite admin
  has http://127.0.0.1:6711/console
}

@test "commands: the image explains itself, tenant and queue without a cell" {
  run engine run --rm --network none "$IMAGE" -h
  exits 0
  has 'queue COMMAND'
  for command in tenant queue; do
    for words in -h 'list --help'; do
      # shellcheck disable=SC2086 # several words
      run engine run --rm --network none "$IMAGE" "$command" $words
      exits 0
      has "Usage: queencell $command COMMAND"
      has "Example: queencell $command "
      lacks --home
    done
    run engine run --rm --network none "$IMAGE" "$command"
    exits 2
    has "Usage: queencell $command COMMAND"
    run engine run --rm --network none "$IMAGE" "$command" bogus
    exits 2
    has "look further: queencell $command -h"
  done
}

@test "commands: queue reaches a tenant's messages at the broker, and with a key at the proxy" {
  shared_cell
  create_tenant looked-at
  uuid=$(queencell tenant show looked-at --json | jq -r '.. | .broker_tenant_uuid? // empty')
  queencell queue push orders --payload '"from the operator"' --tenant "$uuid"
  run queencell queue peek orders --url http://proxy:6711 --key-file /dev/stdin <<<"$KEY"
  exits 0
  has 'from the operator'
  prints 'from the operator' pop orders
}

@test "stop: every process ends in order, and every push that was accepted meanwhile is delivered" {
  shared_cell
  create_tenant busy
  produce orders >"$BATS_TEST_TMPDIR/accepted" 2>/dev/null 3>&- &
  producer=$!
  eventually 60 has_lines 20 "$BATS_TEST_TMPDIR/accepted" && compose stop
  touch "$BATS_TEST_TMPDIR/stopped"
  wait "$producer"
  stopped_in_order
  up
  eventually 60 delivers orders "$BATS_TEST_TMPDIR/accepted"
}

@test "stop: a push in the broker's spool outlives the containers" {
  shared_cell
  create_tenant spooled
  prints queued push orders stored
  compose stop postgres
  prints buffered push orders spooled
  compose down
  up
  printf '%s\n' stored spooled >"$BATS_TEST_TMPDIR/accepted"
  eventually 60 delivers orders "$BATS_TEST_TMPDIR/accepted"
}

# follow NUMBER: runs that block of the manual's "Backup and restore".
follow() {
  local block
  block=$(awk -v n="$1" '/^##/ {on = $0 == "### Backup and restore"} on && /^```/ {fences++; next} on && fences == 2 * n - 1' "$ROOT/docs/operators/installing.md")
  COMPOSE_PROGRESS=quiet NEW=$BATS_TEST_TMPDIR/restored in_network bash -euc "$block"
}

@test "backup: a dump and .env restore into a rehearsal beside the original, which takes over and leaves the old volumes" {
  shared_cell
  create_tenant saved
  encrypt orders
  prints queued push orders acknowledged
  prints acknowledged pop orders
  prints queued push orders waiting
  follow 1
  prints queued push orders 'after the backup'
  follow 2
  prints $'waiting\nafter the backup' pop orders
  PROXY_PORT=16711 prints waiting pop orders
  compose down
  follow 3
  prints queued push orders 'after the restore'
  prints 'after the restore' pop orders
  engine volume exists queen-cell_postgres
  remove_containers
}

@test "upgrade: a new image takes over the volumes of the former one" {
  remove_containers
  former=${FORMER_IMAGE:-}
  if [[ -z $former ]]; then
    tar -C "$BATS_TEST_TMPDIR" -xf "$ROOT"/packaging/target/dist/*.image.tar
    gunzip <"$BATS_TEST_TMPDIR/$(jq -r '.[0].Layers[0]' "$BATS_TEST_TMPDIR/manifest.json")" >"$BATS_TEST_TMPDIR/base.tar"
    "$ROOT/packaging/build.sh" --trial --version 0.0.1 --base "$BATS_TEST_TMPDIR/base.tar" --out "$BATS_TEST_TMPDIR" image
    former=$(echo "$BATS_TEST_TMPDIR"/*.image.tar)
  fi
  load_image "$former" localhost/queen-cell:former
  QUEENCELL_IMAGE=localhost/queen-cell:former up
  create_tenant upgraded
  prints queued push orders acknowledged
  prints acknowledged pop orders
  prints queued push orders 'from before'
  new=$(engine image inspect --format '{{.Id}}' "$IMAGE")
  [[ $(of_service broker '{{.Image}}') != "$new" ]]
  compose down
  up
  for service in state broker proxy; do [[ $(of_service "$service" '{{.Image}}') == "$new" ]]; done
  prints 'from before' pop orders
  prints queued push orders afterwards
  prints afterwards pop orders
}

@test "podman-compose: a cell runs without the optional secrets, stops in order, and takes them later" {
  remove_containers
  COMPOSE=podman-compose
  cp compose.yaml "$BATS_TEST_TMPDIR"
  grep -v '^SQS_SECRET=\|^QUEUE_KEY=' .env >"$BATS_TEST_TMPDIR/.env"
  cd "$BATS_TEST_TMPDIR"
  compose up -d
  for service in state broker proxy; do eventually 120 healthy "$service"; done
  create_tenant plain
  prints queued push orders 'from before'
  compose stop -t 60
  stopped_in_order
  compose down -t 60
  cp "$OLDPWD/.env" .
  compose up -d
  for service in state broker proxy; do eventually 120 healthy "$service"; done
  prints 'from before' pop orders
  encrypt sealed
  run queencell tenant key plain
  has AWS_SECRET_ACCESS_KEY
}
