#!/usr/bin/env bats
# Published client libraries against a whole cell whose processes are restarted, killed and stopped under
# them. Each major version of the Python library comes from its registry; set QUEENCELL_PYTHON to another
# interpreter than python3. The clients of one test run side by side, so that a fault is brought on once.

load kit
load cells
load quick-java
load libraries

# The cell promises to serve 1.3.0, so it stays beside the latest.
CLIENT_VERSIONS=(1.3.0 2.6.0)
# How long PostgreSQL is away: longer than the libraries' own tries.
AWAY_S=20

setup_file() {
  load kit
  load cells
  need_jars_built
  BATS_TEST_TMPDIR=$BATS_FILE_TMPDIR open_folder
  export CELL_HOME=$FOLDER/home QUEENCELL_AOT=0
  local version environment
  for version in "${CLIENT_VERSIONS[@]}"; do
    # The library imports typing_extensions, and does not require it.
    environment=$(installed with_pip "queen-mq==$version" typing_extensions==4.16.0)
    echo "$environment/bin/python" >"$BATS_FILE_TMPDIR/python-$version"
  done
  copy_home "$CELL_HOME"
  # The library's streams send no Host header of their own: at this address the key selects the cluster.
  mkdir -p -- "$CELL_HOME/conf"
  echo 'QUEEN_PROXY_SHARED_HOSTS=127.0.0.1' >"$CELL_HOME/conf/proxy.local.env"
  kit up --port-base "$(free_port_base)" --cell-cpus 1 --cell-mem 2 --enforce 1
  "$ROOT/loader.sh" --home "$CELL_HOME" -mode provision -tenants 1
  install_libraries
}

teardown_file() { kit down --purge; }

teardown() {
  local client
  for client in "${CLIENTS[@]}"; do kill -s KILL "$client" 2>/dev/null || true; done
}

CLIENTS=()

api_key() { sed -n 's/^ *"apiKey" : "\([^"]*\)".*/\1/p' "$CELL_HOME/tenants.json"; }

# python VERSION: the interpreter that has that version of the library.
python() { cat -- "$BATS_FILE_TMPDIR/python-$1"; }

# mark: remembers how far each partition has got; went_on: whether each has got further since, on all clients.
mark() {
  local file
  for file in "$BATS_TEST_TMPDIR"/progress-*/*-[ab]; do cp -- "$file" "$file.mark"; done
}
went_on() {
  local file
  for file in "$BATS_TEST_TMPDIR"/progress-*/*-[ab]; do
    if (($(<"$file") <= $(<"$file.mark"))); then return 1; fi
  done
}
all_began() { (($(find "$BATS_TEST_TMPDIR"/progress-* -name '*-[ab]' | wc -l) == 6 * ${#CLIENT_VERSIONS[@]})); }

# end_unit SIGNAL UNIT: the kit starts it again.
end_unit() {
  local pid
  pid=$(pid_of "$2")
  kill -s "$1" "$pid"
  eventually 60 pid_changed "$2" "$pid"
}

# comes_through WHAT: every consumer goes on by itself.
comes_through() {
  eventually 60 all_well "$CELL_HOME"
  mark
  if ! eventually 45 went_on; then
    printf 'after %s these stand still: ' "$1" >&2
    for file in "$BATS_TEST_TMPDIR"/progress-*/*-[ab]; do
      if cmp -s -- "$file" "$file.mark"; then printf '%s ' "${file#"$BATS_TEST_TMPDIR"/progress-}" >&2; fi
    done
    tail -n 3 "$BATS_TEST_TMPDIR"/*.out >&2
    return 1
  fi
}

@test "the published library does everything that a program needs, through the proxy and at the broker" {
  local version
  for version in "${CLIENT_VERSIONS[@]}"; do
    "$(python "$version")" "$ROOT/tools/clients/python_roundtrip.py" "$(setting QUEENCELL_PROXY_URL)" "$(api_key)" t0.localhost
    "$(python "$version")" "$ROOT/tools/clients/python_roundtrip.py" "$(setting QUEENCELL_BROKER_URL)" "$(broker_token)" localhost
  done
}

# families KEY URL [--gated]: with every version of the library.
families() {
  local version
  for version in "${CLIENT_VERSIONS[@]}"; do
    QUEEN_KEY=$1 "$(python "$version")" "$ROOT/tools/clients/python_families.py" "${@:2}"
  done
}

# tenant_key SLUG PLAN: makes a tenant, and prints its key.
tenant_key() { "$ROOT/tools/tenant.sh" --home "$CELL_HOME" create "$1" --plan "$2" | sed -n 's/^key  *\(qk_.*\)/\1/p'; }

@test "state, locks, timers, ephemeral queues and streams of the published library work where they are granted" {
  local key proxy
  proxy=$(setting QUEENCELL_PROXY_URL)
  families "$(broker_token)" "$(setting QUEENCELL_BROKER_URL)"
  key=$(tenant_key gated dev)
  "$ROOT/tools/tenant.sh" --home "$CELL_HOME" override gated kv=off timers=off ephemeral=off
  families "$key" "$proxy" --gated
  key=$(tenant_key granted pro)
  families "$key" "$proxy"
}

# in_every_language COMMAND…: side by side, each in a folder of its own and with its language in PATTERN_LANGUAGE.
in_every_language() {
  local PATTERN_LANGUAGE job jobs=() failed=0
  for PATTERN_LANGUAGE in bash python js java; do
    (
      cd "$(mktemp -d "$APP/XXXXXX")" || exit
      "$@"
    ) 3>&- &
    jobs+=($!)
  done
  for job in "${jobs[@]}"; do wait "$job" || failed=1; done
  return "$failed"
}

# control_plane METHOD PATH BODY: tools/tenant.sh would start a JVM for each call.
control_plane() {
  curl -fsS -H "x-queen-cp-token: $(<"$(setting QUEENCELL_ADMIN_TOKEN_FILE)")" --json "$3" -X "$1" "$(setting QUEENCELL_STATE_URL)/api/cp/$2"
}

# as_new_tenant NAME OVERRIDES: of the smallest plan.
as_new_tenant() {
  local tenant
  tenant=$(control_plane POST bootstrap "{\"tenant_slug\":\"$1-$PATTERN_LANGUAGE\",\"plan\":\"free\"}")
  control_plane PUT "clusters/$(jq -r .cluster_id <<<"$tenant")/overrides" "$2" >/dev/null
  QUEEN_URL=$(setting QUEENCELL_PROXY_URL)
  QUEEN_KEY=$(jq -r .api_key <<<"$tenant")
  export QUEEN_URL QUEEN_KEY
}

api() { curl -fsS -H "Authorization: Bearer $QUEEN_KEY" "$QUEEN_URL/api/v1/$1" "${@:2}"; }
pause_pushes() { api configure -d "{\"queue\":\"$1\",\"options\":{\"paused\":{\"pushes\":true}}}" >/dev/null; }
ephemeral_enabled() { at_broker /api/v1/system/ephemeral -d "{\"enabled\":$1}" >/dev/null; }

# run_patterns: runs the code of the page on standard input.
run_patterns() {
  case $PATTERN_LANGUAGE in
    bash)
      blocks bash >patterns.sh
      timeout 120 bash patterns.sh
      ;;
    python)
      { echo 'async def main():' && blocks python | sed 's/^/    /' && echo 'import asyncio; asyncio.run(main())'; } >patterns.py
      PYTHONPATH=$APP timeout 120 "$PYTHON_TOOLS/python" patterns.py
      ;;
    js)
      blocks js '{' '}' >patterns.mjs
      timeout 120 node patterns.mjs
      ;;
    java)
      blocks java '{' '}' >code
      { grep '^import ' code && echo 'void main() throws Exception {' && grep -v '^import ' code && echo '}'; } >Patterns.java
      timeout 120 "$(setting QUEENCELL_JDK)/bin/java" -XX:TieredStopAtLevel=1 -cp "$ROOT/loader/target/loader.jar" Patterns.java
      ;;
  esac
}

# pattern HEADING: that section of the page, after the one that connects.
pattern() { awk -v heading="## $1" '/^## / {wanted = $0 == "## Connect" || $0 == heading} wanted' "$ROOT/docs/developers/patterns.md"; }

# stops_with TEXT: the page on standard input prints no result, and fails with that text.
stops_with() {
  if run_patterns >printed 2>errors || [[ -s printed ]] || ! grep -q -- "$1" errors; then
    printf '%s did not stop with "%s": %s\n' "$PATTERN_LANGUAGE" "$1" "$(cat printed errors)" >&2
    return 1
  fi
}

uses_handlers() { [[ $PATTERN_LANGUAGE != bash ]]; }

# job_fails_with TEXT: a library's worker logs the error and goes on, whereas the script stops.
job_fails_with() {
  if uses_handlers; then
    run_patterns >printed 2>errors && [[ ! -s printed ]] && grep -q -- "$1" errors
  else
    stops_with "$1"
  fi
}

# keeps QUEUE COUNT: that many messages are not completed.
keeps() {
  local kept
  kept=$(api "resources/queues/$1/depth" | jq .pending)
  if ((kept != $2)); then
    printf '%s left %s messages in %s, not %s\n' "$PATTERN_LANGUAGE" "$kept" "$1" "$2" >&2
    return 1
  fi
}

# patterns_in LANGUAGE: the sections of the page that have code in that language.
patterns_in() {
  awk -v fence="\`\`\`$1" '
    function flush() {if (wanted) printf "%s", section; section = ""; wanted = 0}
    /^## / {flush()}
    {section = section $0 "\n"}
    $0 == fence {wanted = 1}
    END {flush()}' "$ROOT/docs/developers/patterns.md"
}

patterns_at_a_low_rate() {
  as_new_tenant slow '{"max_req_per_sec":5,"req_burst":5}'
  run_patterns <"$ROOT/docs/developers/patterns.md" >printed
  patterns_in "$PATTERN_LANGUAGE" | blocks text | diff --label page --label "$PATTERN_LANGUAGE" -u - printed
}

@test "the patterns print what the page says, in every language, and wait at a rate limit" {
  in_every_language patterns_at_a_low_rate
}

# follow PAGE [HEADING]: runs the page's commands, up to the heading where they begin to need ids of the reader's.
follow() { sed "/^## ${2:-no such heading}/,\$d" "$ROOT/docs/developers/$1" | blocks bash; }

# follow_java_page: its programs as one, with the queue that the Spring page declares.
follow_java_page() {
  local page=$ROOT/docs/developers/java-client.md
  {
    sed '/^## Test your code/,$d' "$page" | blocks java | sed 's/^void main()/& throws Exception/; 0,/^}$/{/^}$/d}'
    sed -n 's/^ *return new QueenQueue(/queen.configure(/p' "$ROOT/docs/developers/spring.md"
    echo 'IO.println("declared"); }'
  } >Page.java
  printf '%s\n' 'billing Order[number='{42,7,8,9}']' declared 'importing '{contacts,stock}.csv >expected
  timeout 240 "$(setting QUEENCELL_JDK)/bin/java" -XX:TieredStopAtLevel=1 -cp "$ROOT/loader/target/loader.jar" Page.java >printed &
  local worker=$! status=0
  eventually 60 prints_expected || status=1
  kill -s TERM "$worker"
  wait "$worker" || true
  sort printed | diff expected - && return "$status"
}

prints_expected() { sort printed | cmp -s expected -; }

manual_in_its_order() {
  local pages=$ROOT/docs/developers
  if [[ $PATTERN_LANGUAGE != @(python|java) ]]; then return 0; fi
  as_new_tenant reader '{}'
  { follow README.md && echo '{' && follow jobs.md 'Ask what became' && follow timers.md && echo '} >responses'; } >start.sh
  timeout 300 bash -e start.sh | diff <(blocks text <"$pages/README.md") -
  run cat responses
  lacks '"error"'
  if [[ $PATTERN_LANGUAGE == java ]]; then
    follow_java_page
  else
    blocks python <"$pages/libraries.md" >page.py
    PYTHONPATH=$APP timeout 120 "$PYTHON_TOOLS/python" page.py | diff <(blocks text <"$pages/libraries.md") -
  fi
  run_patterns <"$pages/patterns.md" | diff <(patterns_in "$PATTERN_LANGUAGE" | blocks text) -
}

@test "a reader follows the developers' pages in their order, with nothing but a URL and one key" {
  in_every_language manual_in_its_order
}

patterns_under_refusals() {
  as_new_tenant full '{"max_queues":1}'
  pattern 'Handle a message once' | job_fails_with max_queues
  keeps payments 2

  as_new_tenant paused '{}'
  pause_pushes invoices
  pattern 'Handle a message once' | job_fails_with paused
  keeps payments 2

  # The libraries would retry this temporary error for a minute.
  pattern 'Request and reply' | sed 's/AsyncQueen()/AsyncQueen(retry_seconds=3)/; s/new Queen()/new Queen({retrySeconds: 3})/' |
    stops_with 'paused ephemeral'
  keeps squares 1

  pause_pushes mails
  pattern 'Retry with a delay' | stops_with 'queue is paused'

  if uses_handlers; then return 0; fi
  # The second of two equal acknowledgements has no lease.
  pattern 'Order for each entity' | sed '/ack[( ].*first/p' | stops_with lease
}

@test "a pattern stops at any other refusal, and completes no message whose work was refused" {
  ephemeral_enabled false
  in_every_language patterns_under_refusals
  ephemeral_enabled true
}

# bats test_tags=breadth
@test "consumers of the published library go on by themselves through every restart, and nothing is lost" {
  local version proxy
  proxy=$(setting QUEENCELL_PROXY_URL)
  for version in "${CLIENT_VERSIONS[@]}"; do
    mkdir -- "$BATS_TEST_TMPDIR/progress-$version"
    "$(python "$version")" "$ROOT/tests/scripts/clients/consume_through_restarts.py" "$proxy" "$(api_key)" t0.localhost "$BATS_TEST_TMPDIR/progress-$version" \
      >"$BATS_TEST_TMPDIR/$version.out" 2>&1 3>&- &
    CLIENTS+=($!)
  done
  eventually 60 all_began

  for unit in broker proxy; do
    end_unit TERM "$unit"
    comes_through "a restart of the $unit"
    end_unit KILL "$unit"
    comes_through "kill -9 of the $unit"
  done
  end_unit KILL pg
  comes_through 'kill -9 of PostgreSQL'
  # PostgreSQL stays down while its supervisor is frozen.
  read -r supervisor _ <"$CELL_HOME/run/pg.supervisor"
  kill -s STOP "$supervisor"
  kill -s INT "$(pid_of pg)"
  sleep "$AWAY_S"
  kill -s CONT "$supervisor"
  comes_through "$AWAY_S s without PostgreSQL"

  for i in "${!CLIENTS[@]}"; do
    kill -s TERM "${CLIENTS[i]}"
  done
  for i in "${!CLIENTS[@]}"; do
    wait "${CLIENTS[i]}" || {
      tail -n 3 "$BATS_TEST_TMPDIR/${CLIENT_VERSIONS[i]}.out" >&2
      return 1
    }
  done
}
