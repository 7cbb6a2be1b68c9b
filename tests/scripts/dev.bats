#!/usr/bin/env bats
# `vm-cell.sh dev`. packaging/proofs/dev-image.bats tests its image.
# shellcheck disable=SC2016 # text for other shells: $ is meant literally

bats_require_minimum_version 1.5.0

load kit
load cells
load quick-java
load examples
load libraries

setup() {
  need_jars_built
  open_folder
  cd "$FOLDER" || return
  mkdir -m 0755 tmp
  QUEEN_KEY=qk_$RANDOM$RANDOM
  export TMPDIR=$FOLDER/tmp QUEENCELL_AOT=0 QUEEN_KEY
}

DEV=''
teardown() { if [[ -n $DEV ]]; then stop_dev 2>/dev/null || true; fi; }

dev() { "$ROOT/vm-cell.sh" dev --no-build "$@" 3>&-; }

# launch_dev OPTION…: in the background, as DEV. It prints to the file `printed`.
launch_dev() {
  : >printed
  "$ROOT/vm-cell.sh" dev --no-build "$@" >printed 3>&- &
  DEV=$!
}

is_ready() { grep -q AWS_ENDPOINT_URL_SQS printed; }

start_dev() {
  launch_dev --port-base "$(free_port_base)" "$@"
  eventually 180 is_ready
  QUEEN_URL=$(sed -n 's/^export QUEEN_URL=//p' printed)
}

stop_dev() { kill "$DEV" && wait "$DEV"; }

# status_with KEY PATH [CURL-OPTION…]
status_with() { curl -s --noproxy '*' -o answer -w '%{http_code}' -H "Authorization: Bearer $1" "$QUEEN_URL/api/v1/$2" "${@:3}"; }

left_nothing() { nothing_runs "$TMPDIR" 2>/dev/null && [[ -z $(ls -A "$TMPDIR") ]]; }

@test "dev refuses an address to listen on, a key of another form and a missing program, before it starts anything" {
  run dev --listen 0.0.0.0
  exits 2
  has 'listens on loopback'
  QUEEN_KEY='sk_real key' run dev
  exits 2
  has 'QUEEN_KEY takes qk_'
  lacks sk_real
  run -127 dev -- no-such-program
  left_nothing
}

@test "dev leaves a real cell's home as it is, and up refuses a home of dev" {
  mkdir -p real/secrets made
  touch real/{cell.env,.lock} made/dev-home
  before=$(ls -lAR --full-time real)
  run dev --home real
  exits 1
  has 'was not created by dev'
  [[ $(ls -lAR --full-time real) == "$before" ]]
  run "$ROOT/vm-cell.sh" up --home made
  exits 1
  has 'start it with dev'
  left_nothing
}

@test "a failed build keeps the log that it names, and nothing else" {
  fake mvn <<<'echo "[ERROR] no such artifact"; exit 1'
  run "$ROOT/vm-cell.sh" dev --build --port-base "$(free_port_base)"
  exits 1
  grep -q 'no such artifact' "$(sed -n 's/^  look further: less //p' <<<"$output")"
  [[ $(ls -A "$TMPDIR"/*/home) == $'dev-home\nlog' ]]
  nothing_runs "$TMPDIR"
}

@test "dev names the cause of a home on a noexec mount, and of a user without a name" {
  fake findmnt <<<'echo rw,nosuid,noexec,relatime'
  run dev
  exits 1
  has 'mounted noexec; choose another with TMPDIR or --home'
  fake id <<<'exit 1'
  run dev
  exits 1
  has "/etc/passwd has none for uid $EUID"
  left_nothing
}

@test "the command's no_proxy and AWS region start from the caller's" {
  added() { kit_shell "CALLERS=($*) DEV_ENVIRONMENT=() QUEENCELL_LISTEN=0.0.0.0 HOME=$FOLDER; add_no_proxy; add_aws_region; say \"\${DEV_ENVIRONMENT[*]}\""; }
  [[ $(added) == 'no_proxy=127.0.0.1 NO_PROXY=127.0.0.1 AWS_REGION=us-east-1 AWS_DEFAULT_REGION=us-east-1' ]]
  [[ $(added NO_PROXY=.corp AWS_REGION=eu-1) == 'no_proxy=.corp,127.0.0.1 NO_PROXY=.corp,127.0.0.1 AWS_REGION=eu-1 AWS_DEFAULT_REGION=eu-1' ]]
  mkdir .aws
  printf '[default]\noutput = json\n[profile work]\nregion = eu-2' >.aws/config
  [[ $(added "'no_proxy=*'" AWS_PROFILE=work) == 'no_proxy=* NO_PROXY=*' ]]
  [[ $(added no_proxy=a,127.0.0.1 NO_PROXY=b) == 'no_proxy=a,127.0.0.1 NO_PROXY=b,127.0.0.1 AWS_REGION=us-east-1 '* ]]
}

@test "the command gets each signal once, from a terminal or from a program, and is killed only after SIGTERM" {
  python3 "$BATS_TEST_DIRNAME/dev_signals.py" "$ROOT"
}

# bats test_tags=breadth
@test "a starting dev never refuses its key, and tells when a target fails and recovers" {
  port=$(free_port_base) base=$(free_port_base)
  QUEEN_URL=http://127.0.0.1:$((base + 4))
  launch_dev --port-base "$base" 2>said
  until is_ready; do
    alive "$DEV"
    [[ $(status_with "$QUEEN_KEY" account) == @(000|503|200) ]]
    sleep 0.1
  done
  grep -qF "$QUEEN_URL/console?cluster=dev" printed
  "$ROOT/vm-cell.sh" status --home "$(sed -n 's/^# .* --home //p' printed)"

  target="{\"url\":\"http://127.0.0.1:$port/\",\"secrets\":[\"whsec_$(head -c 32 /dev/urandom | base64)\"]}"
  [[ $(status_with "$QUEEN_KEY" resources/queues/mail/target -X PUT -d "$target") == 20? ]]
  [[ $(status_with "$QUEEN_KEY" push -d '{"items":[{"queue":"mail","payload":1}]}') == 201 ]]
  eventually 60 grep -q 'the target of the queue mail is failing: .' said
  timeout 60 python3 -c '
import http.server, sys
class Application(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.send_response(204)
        self.end_headers()
http.server.HTTPServer(("127.0.0.1", int(sys.argv[1])), Application).handle_request()' "$port"
  eventually 60 grep -q 'the target of the queue mail is healthy again' said
  stop_dev
  left_nothing
}

@test "the page's test and those of two examples pass under dev behind an HTTP proxy, and dev returns the command's status and leaves nothing" {
  install_examples
  PYTEST=$(installed with_pip "${PYTHON_LIBRARY_NEEDS[@]}" pytest==9.2.0)/bin/pytest
  mkdir node_modules page
  blocks python <"$ROOT/docs/developers/local-cell.md" >page/test_page.py
  cp -R "$ROOT"/examples/{fastapi,express} .
  ln -s "$ROOT/client/typescript" node_modules/queencell
  ln -s "$EXAMPLE_MODULES" express/node_modules
  export PYTHONPATH=$ROOT/client/python PYTHONDONTWRITEBYTECODE=1 QUEENCELL_HOME=$FOLDER/real QUEENCELL_PG=postgres://a:b@127.0.0.1:1/real
  export PYTEST
  http_proxy=http://127.0.0.1:$(free_port_base) no_proxy=.example.com NO_PROXY='' run dev -- bash -ec '
    (cd page && timeout 600 "$PYTEST")
    (cd fastapi && timeout 600 "$EXAMPLE_PYTHON" -m unittest)
    (cd express && timeout 600 node --test --test-reporter tap)
    [[ $AWS_ACCESS_KEY_ID == QK* && $AWS_ENDPOINT_URL_SQS == "$QUEEN_URL" ]]
    echo "$AWS_SECRET_ACCESS_KEY" >secret
    exit 7'
  exits 7
  has '1 passed'
  has '# skipped 0'
  lacks 'skipped='
  lacks "$QUEEN_KEY"
  lacks "$(<secret)"
  lacks password
  [[ ! -e real ]]
  left_nothing
}

# bats test_tags=breadth
@test "two runs at once have their own ports and the same SQS pair, and SIGTERM ends a run with its command" {
  for run in first second; do
    "$ROOT/vm-cell.sh" dev --no-build -- bash -c 'env | grep -E "^(AWS_[AS].*KEY|QUEEN_URL)" | sort >"$0"; sleep 600 & echo $! >"$0.pid"; wait' "$run" 3>&- &
    runs+=($!)
  done
  eventually 300 test -s first.pid -a -s second.pid
  kill "${runs[@]}"
  for pid in "${runs[@]}"; do wait "$pid" || (($? == 143)); done
  [[ $(grep -c AWS first) == 2 && $(grep AWS first) == "$(grep AWS second)" && $(<first) != "$(<second)" ]]
  gone "$(<first.pid)"
  left_nothing
}

# bats test_tags=breadth
@test "a kept home keeps its messages and its random key, and another key replaces the former, also back again" {
  given=$QUEEN_KEY
  QUEEN_KEY='' start_dev --home kept --plan free
  random=$(sed -n 's/^export QUEEN_KEY=//p' printed) first=$(grep 'AWS_.*KEY' printed)
  [[ $(status_with "$random" push -d '{"items":[{"queue":"q","payload":"kept"}]}') == 201 ]]
  stop_dev

  start_dev --home kept
  [[ $(<printed) != *"$given"* && $(status_with "$random" resources/queues) == 401 ]]
  stop_dev

  QUEEN_KEY='' start_dev --home kept
  [[ $(grep 'AWS_.*KEY' printed) == "$first" && $(status_with "$given" resources/queues) == 401 ]]
  [[ $(status_with "$random" 'pop/queue/q?batch=200') == 200 && $(<answer) == *kept* ]]
  stop_dev
  nothing_runs "$FOLDER/kept"
}

# bats test_tags=breadth
@test "a start leaves class archives that the next one maps, and a killed dev leaves neither a process nor a file" {
  export JAVA_HOME=$QUICK_JDK/real QUEENCELL_AOT=1 QUEENCELL_CACHE=$FOLDER/cache
  dev --prepare
  start_dev
  for unit in state broker proxy; do
    pid=$(cat "$TMPDIR"/*/*/run/$unit.pid)
    grep -q "/dev-archives/.*/$unit.jsa" "/proc/$pid/maps"
  done
  kill -s KILL "$DEV"
  eventually 60 left_nothing
}
