#!/usr/bin/env bats
# The Dockerfile under podman and runc, by the commands of docs/developers/local-cell.md. See docs/contributors/testing.md.

load ../../tests/scripts/kit
load ../../tests/scripts/examples
load podman

IMAGE=localhost/queen-cell-dev

setup_file() {
  ((EUID == 0))
  kit_shell 'need_programs podman runc iptables mmdebstrap ip curl jq openssl'
  start_engine
  if [[ -n ${DEV_IMAGE:-} ]]; then load_image "$DEV_IMAGE" "$IMAGE"; else build_image; fi
  install_examples
}

# build_image: in the machine's own network, and with the authorities that the machine has added to Debian's.
build_image() {
  mmdebstrap --quiet --variant=minbase trixie "$ENGINE/base.tar" 3>&-
  if [[ -d /usr/local/share/ca-certificates ]]; then tar -C / -rf "$ENGINE/base.tar" ./usr/local/share/ca-certificates; fi
  podman import -q "$ENGINE/base.tar" localhost/debian:13
  podman build --format docker --network host --build-arg BASE=localhost/debian:13 -t "$IMAGE" "$ROOT" 3>&-
}

teardown_file() { stop_engine; }

setup() {
  cd "$BATS_TEST_TMPDIR" || return
  QUEEN_KEY=qk_$(openssl rand -hex 16)
  export QUEEN_KEY QUEEN_URL=http://localhost:7000
}

teardown() {
  if [[ -z ${BATS_TEST_COMPLETED:-} ]]; then engine logs cell; fi
  remove_containers
}

# run_cell [OPTION…]: at another port than the container's.
run_cell() {
  engine run -d --name cell --memory 2g -e QUEEN_KEY -p 127.0.0.1:7000:6711 "$@" "$IMAGE"
  await_health
}

await_health() { eventually 180 engine healthcheck run cell >/dev/null 2>&1; }
queen() { in_network curl -fsS -H "Authorization: Bearer $QUEEN_KEY" "$QUEEN_URL/api/v1/$1" "${@:2}"; }
printed_pair() { engine logs cell 2>/dev/null | grep '^export AWS_.*KEY' | tail -n 2; }

fastapi_tests() {
  local wheel
  wheel=$(in_network curl -fsS "$QUEEN_URL/console/libraries/index.json" | jq -r .python)
  in_network curl -fsSO "$QUEEN_URL/console/libraries/$wheel"
  (cd "$ROOT/examples/fastapi" && PYTHONPATH=$BATS_TEST_TMPDIR/$wheel in_network "$EXAMPLE_PYTHON" -B -m unittest)
}

@test "the image holds class archives, and neither a secret nor a database" {
  run engine run --rm --no-healthcheck --entrypoint find "$IMAGE" /var/lib/queencell /var/cache/queencell /tmp /opt \
    -name '*.jsa' -o -name secrets -o -name PG_VERSION -o -name cell.env
  has broker.jsa
  [[ $(grep -cv '\.jsa$' <<<"$output") == 0 ]]
}

@test "under another uid, the image says what it lacks" {
  run engine run --rm --no-healthcheck --user 1234 --passwd=false "$IMAGE"
  exits 1
  has 'run the image as its own user'
  run engine run --rm --no-healthcheck --user 1234 "$IMAGE"
  exits 1
  has 'mount a directory there that uid 1234 may write in'
}

@test "the key and the SQS pair work after kill -9 with the volume's data, and again without the volume" {
  run_cell -v data:/var/lib/queencell
  fastapi_tests
  pair=$(printed_pair)
  [[ $pair == *"$(queen sqs/credentials -X POST | jq -r .secret_access_key)" ]]
  queen push -d '{"items":[{"queue":"q","payload":"kept"}]}'

  engine kill cell
  engine wait cell
  engine start cell
  await_health
  [[ $(queen pop/queue/q) == *kept* ]]
  engine stop cell
  [[ $(engine inspect --format '{{.State.ExitCode}}' cell) == 0 ]]
  engine rm cell

  run_cell
  [[ $(printed_pair) == "$pair" && $(queen resources/queues | jq '.queues | length') == 0 ]]
  fastapi_tests
}
