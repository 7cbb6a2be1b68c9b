#!/usr/bin/env bats
# The Python, TypeScript and Java libraries, and generated clients, as a tenant uses them: outside the checkout, through
# TLS, on the plan `free` with its limits enforced. libraries/scenarios.py holds the scenarios.

load kit
load cells
load quick-java
load libraries
load examples
load receivers

setup_file() {
  need_jars_built
  BATS_TEST_TMPDIR=$BATS_FILE_TMPDIR open_folder
  export CELL_HOME=$FOLDER/home QUEENCELL_AOT=0
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=cell -addext subjectAltName=IP:127.0.0.1,DNS:localhost,DNS:cell.test \
    -keyout "$FOLDER/key.pem" -out "$FOLDER/cert.pem"
  chmod a+r "$FOLDER/key.pem"
  copy_home "$CELL_HOME"
  kit up --port-base "$(free_port_base)" --cell-cpus 1 --cell-mem 2 --enforce 1 --targets trusted \
    --tls-cert "$FOLDER/cert.pem" --tls-key "$FOLDER/key.pem"
  install_libraries --cacert "$FOLDER/cert.pem"
  install_examples
  install_receivers
  # The generators accept neither the latest httpx nor the latest TypeScript, so each has a folder of its own.
  PYTHON_GENERATOR=$(installed with_pip openapi-python-client==0.29.1)/bin
  NODE_GENERATOR=$(installed with_npm openapi-typescript@7.13.0)/node_modules/.bin
  JEST=$(installed with_npm jest@30.5.2)/node_modules/.bin/jest
  export PYTHON_GENERATOR JEST

  export SSL_CERT_FILE=$FOLDER/cert.pem CURL_CA_BUNDLE=$FOLDER/cert.pem NODE_EXTRA_CA_CERTS=$FOLDER/cert.pem
  QUEEN_URL=$(setting QUEENCELL_PROXY_URL) STATE_URL=$(setting QUEENCELL_STATE_URL)
  ADMIN_TOKEN_FILE=$(setting QUEENCELL_ADMIN_TOKEN_FILE) DRIVER_JAVA=$QUICK_JDK/real/bin/java
  export QUEEN_URL STATE_URL ADMIN_TOKEN_FILE DRIVER_JAVA DRIVER_CLASSPATH=$ROOT/loader/target/loader.jar:$APP/driver.jar
  cd "$APP" || return
  cp -- "$ROOT"/tests/scripts/libraries/*.{py,mts,cts} .
  "${DRIVER_JAVA}c" -J-XX:TieredStopAtLevel=1 -cp "$ROOT/loader/target/loader.jar" -d classes "$ROOT/client/src/test/java/dev/queencell/client/ScenarioDriver.java"
  "$QUICK_JDK/bin/jar" --create --file driver.jar -C classes .
  # The scenarios start dozens of drivers, each from the class archive that this one leaves.
  new_tenant
  "$DRIVER_JAVA" -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:ArchiveClassesAtExit=driver.jsa -cp "$DRIVER_CLASSPATH" dev.queencell.client.ScenarioDriver send 1

  new_tenant
  api openapi.json -O
  "$NODE_GENERATOR/openapi-typescript" openapi.json -o openapi.d.ts
  blocks python <"$ROOT/docs/developers/README.md" >tutorial.py
  blocks js <"$ROOT/docs/developers/README.md" >tutorial.mts
  blocks python <"$ROOT/docs/developers/libraries.md" >manual.py
  blocks ts <"$ROOT/docs/developers/libraries.md" >manual.mts
  blocks ts <"$ROOT/docs/developers/targets.md" >route.mts
  "$NODE_TOOLS/.bin/tsc" --strict --skipLibCheck --module nodenext --target esnext --types node ./*.{mts,cts}
}

teardown_file() { kit down --purge; }

setup() { cd "$APP" || return; }

WORKER=''
teardown() {
  if [[ -n $WORKER ]]; then kill -s KILL "$WORKER" 2>/dev/null || true; fi
  end_examples
}

python() { timeout 900 "$PYTHON_TOOLS/python" "$@" 3>&-; }
scenario() { python scenarios.py "$@"; }
new_tenant() { QUEEN_KEY=$(python cell.py) && export QUEEN_KEY; }
api() { curl -fsS -H "Authorization: Bearer $QUEEN_KEY" "$QUEEN_URL/$1" "${@:2}"; }

@test "the cell serves the packages that pip and npm build from a clone, in the version that the manual names" {
  local file version
  cd "$BATS_TEST_TMPDIR"
  "$PYTHON_TOOLS/pip" -q wheel --no-index --no-deps --no-build-isolation "$ROOT/client/python"
  npm pack --silent "$ROOT/client/typescript"
  version=$(sed -n 's:^  <version>\(.*\)</version>:\1:p' "$ROOT/pom.xml")
  python -m zipfile -e "queencell-$version-py3-none-any.whl" built
  python -m zipfile -e "$APP/queencell-$version-py3-none-any.whl" served
  tar -xzf "queencell-$version.tgz" -C built
  tar -xzf "$APP/queencell-$version.tgz" -C served
  sed -i '/WHEEL,/d; s/\r$//' {built,served}/*/RECORD
  diff -r -I '^Generator:' built served
  for file in served/{package,*.dist-info/licenses}/LICENSE; do cmp "$ROOT/LICENSE" "$file"; done
  for file in *.whl *.tgz; do grep -qF "/console/libraries/$file" "$ROOT/docs/developers/libraries.md"; done
  run curl -s "$QUEEN_URL/console/libraries/python/pyproject.toml"
  has no_such_route
}

@test "the cell serves the Java client and the starter as a Maven repository" {
  local repository=$QUEEN_URL/console/libraries/maven/dev/queencell module artifact version file
  cd "$BATS_TEST_TMPDIR"
  version=$(sed -n 's:^  <version>\(.*\)</version>:\1:p' "$ROOT/pom.xml")
  for module in client client/spring-boot-starter; do
    artifact=${module/\//-}
    for file in "$version/$artifact-$version"{.jar,-sources.jar,.pom} maven-metadata.xml; do
      curl -fsSO "$repository/$artifact/$file"
      [[ $(sha1sum <"${file#*/}") == "$(curl -fsS "$repository/$artifact/$file.sha1")  -" ]]
    done
    cmp "$artifact-$version.jar" "$ROOT/$module/target/$artifact-$version.jar"
    for file in "$artifact-$version"{,-sources}.jar; do
      python -m zipfile -e "$file" "$file.d"
      cmp "$ROOT/LICENSE" "$file.d/META-INF/LICENSE"
    done
    grep -qF "<release>$version</release>" maven-metadata.xml
    run cat "$artifact-$version.pom"
    has "<artifactId>$artifact</artifactId>"
    lacks '<parent>'
  done
  run curl -s "$repository/client/0.0.1/client-0.0.1.jar"
  has no_such_route
}

# tutorial_worker COMMAND…
tutorial_worker() {
  new_tenant
  # The new worker empties the file only once it runs, and until then the last output would count.
  : >printed
  "$@" >printed 2>&1 3>&- &
  WORKER=$!
  eventually 60 grep -q 'handling order 3' printed
  kill -s TERM "$WORKER"
  wait "$WORKER"
  [[ $(grep -vx 'handling order nightly' printed) == 'handling order 3' ]]
  api api/v1/consumer-groups | jq -e '.[0].leasedMessages == 0'
  api api/v1/timers/jobs/nightly | jq -e '.cron == "0 3 * * *"'
}

@test "the tutorial's workers, with retries, a delayed job and a schedule, run in at most 15 lines" {
  (($(wc -l <tutorial.py) <= 15 && $(wc -l <tutorial.mts) <= 15))
  tutorial_worker "$PYTHON_TOOLS/python" tutorial.py
  cp tutorial.mts tutorial.mjs
  tutorial_worker node tutorial.mjs
}

@test "the Java worker of the README handles its job" {
  new_tenant
  blocks java <"$ROOT/README.md" >Worker.java
  "$QUICK_JDK/bin/keytool" -importcert -noprompt -file "$SSL_CERT_FILE" -keystore readme.p12 -storepass changeit
  "$DRIVER_JAVA" -XX:TieredStopAtLevel=1 -Djavax.net.ssl.trustStore{=readme.p12,Password=changeit} \
    -cp "$ROOT/loader/target/loader.jar" Worker.java >billed 3>&- &
  WORKER=$!
  eventually 60 grep -q 'billing order 42' billed
  kill -s TERM "$WORKER"
  wait "$WORKER" || (($? == 143))
  api api/v1/resources/queues/sales/depth | jq -e '.pending == 0'
}

# On a fast machine, the examples use up the plan's burst of requests, and the library then logs a warning.
without_rate_warning() { grep -vF "the plan's rate limit is reached"; }

@test "the examples of the libraries' page print what the page says" {
  blocks text <"$ROOT/docs/developers/libraries.md" >expected
  new_tenant
  python manual.py 2>&1 | without_rate_warning | diff expected -
  new_tenant
  timeout 300 node manual.mjs 2>&1 | without_rate_warning | diff expected -
}

# bats test_tags=breadth
@test "generated clients of both languages configure, push and pop" {
  echo 'post_hooks: []' >generator.yml
  "$PYTHON_GENERATOR/openapi-python-client" generate --path openapi.json --meta none --config generator.yml --fail-on-warning
  PYTHON_TOOLS=$PYTHON_GENERATOR python generated.py
  new_tenant
  node generated.mjs
}

@test "the FastAPI example passes its tests, and serves a job's result" { fastapi_example; }
# bats test_tags=breadth
@test "the Django example passes its tests, and survives dropped database connections" { django_example; }
@test "the worker processes of the patterns run both kinds of handler, outlive a child, and end as one" {
  use_new_database workers
  recipes test_worker_process -k Async -k test_jobs_run
}
# bats test_tags=breadth
@test "the additions to the worker processes run plain handlers, and stop with their children" {
  use_new_database plain_workers
  recipes test_worker_process -k Plain
}
@test "the patterns track a job in a row, and wait for a rate-limited API" { TSC=$NODE_TOOLS/.bin/tsc recipes test_api_jobs; }
@test "the Express example passes its tests and a type check, and writes a mail" { express_example; }
# bats test_tags=breadth
@test "the Spring Boot example is built from the cell's URL, passes its test, and sends each order once through a kill" { spring_boot_example; }

@test "the calls of the Python library" { python python_calls.py; }
@test "the Python and TypeScript workers decide as the shared cases say" {
  python worker_cases.py "$ROOT/client/src/test/resources/worker-cases.json"
  node worker-cases.mjs "$ROOT/client/src/test/resources/worker-cases.json"
}
@test "the worker of the Python library" { python python_worker.py; }
@test "the Python library's connections follow the environment's proxies and certificates" { python python_connections.py; }
@test "the patterns that keep state hold through a replay, in two queues, and with any id" { python patterns.py "$ROOT/docs/developers/patterns.md"; }
@test "the Python library shows no event loop to other greenlets, and leaves theirs alone" { new_tenant && python greenlets.py; }
@test "a CommonJS program tests its handler without a cell, also in Jest, whose require loads no ES module" {
  env -u QUEEN_URL -u QUEEN_KEY node unit-test.cjs
  node --no-require-module unit-test.cjs
  cat >jest.test.js <<'JS'
const { Queen, RecordingQueen } = require("queencell");
test("sends", () => new RecordingQueen().send("jobs", 1));
test("mocks fetch", async () => {
  jest.spyOn(globalThis, "fetch").mockResolvedValue(Response.json("mocked"));
  expect(await new Queen({ key: "none" }).request("GET", "account")).toBe("mocked");
});
JS
  "$JEST" jest.test.js
}
@test "the TypeScript library loads as plain ES modules" { node --experimental-vm-modules es-modules.mjs; }
@test "the calls of the TypeScript library" { new_tenant && timeout 900 node typescript-calls.mjs; }
@test "the TypeScript worker's prefetching, suspects and dead letters" { timeout 900 node typescript-worker.mjs; }
@test "the TypeScript library's connections" { new_tenant && timeout 900 node typescript-connections.mjs; }

@test "the receivers in FastAPI, Django and Hono answer signed calls, and get the jobs of a target" { call_receivers; }
# bats test_tags=breadth
@test "the requests of a Cloudflare Worker share one client" { new_tenant && timeout 900 node "$ROOT/tests/scripts/libraries/workers.mjs"; }

@test "in a queue that nobody has declared, only the jobs of a named partition wait for each other" { scenario undeclared_queue; }
@test "a worker says once that an earlier pop has made its group span" { scenario undeclared_span; }
@test "a worker takes no more jobs of a mixed queue than it can run" { scenario mixed_queue; }
@test "a poison job uses up its own retries, and becomes a dead letter" { scenario poison_job shared ordered span; }
@test "a job that outlasts its lease time runs once" { scenario long_job; }
@test "a partition's jobs run in order, and a slow one holds up no other partition" { scenario partition_order ordered; }
@test "at SIGTERM a worker finishes its job, and gives back the rest" { scenario sigterm shared ordered span; }
@test "a job that is on its way to a stopping worker is given back" { scenario stop_during_pop; }
@test "only the running job of a killed worker runs again" { scenario killed_worker; }
@test "the jobs of a worker that was killed once hold up no other" { scenario killed_busy_worker; }
@test "a batch beyond the plan is split, and producer and worker wait at the rate limit" { scenario rate_limit; }
@test "a revoked key is reported by worker and producer" { scenario revoked_key; }
@test "the rest of a long run goes back" { scenario long_run; }
@test "the acknowledgements of a run don't overtake each other" { scenario acknowledges_in_order; }
@test "a worker acknowledges with its next pop" { scenario acknowledges_with_pop; }
@test "a push whose response is lost is stored once" { scenario lost_push_response; }
@test "a transaction whose response is lost pushes its results once" { scenario lost_transaction_response shared span; }
@test "a handler is told that its lease is lost" { scenario lost_lease shared span; }
@test "a send on a silent connection ends at its deadline, or goes out on a new one" { scenario silent_connection; }
@test "a slow response counts although its push has been repeated" { scenario slow_response; }
@test "waiting sends share pushes in order, and a refused one fails alone" { scenario waiting_sends; }
@test "a worker at the rate limit leaves requests for producers" { scenario spare_requests; }
@test "near the rate limit, complete waits for its turn beyond a job's time limit and lease, until a stop" { scenario completes_take_turns; }
@test "a hung job fails at its time limit" { scenario time_limit; }
@test "a worker goes on beside as many overdue handlers as its concurrency, and no more" { scenario overdue_handlers; }
@test "if none may be overdue, a handler that does not return keeps its place and its partition, and fails the health check" { scenario stuck_handlers ordered span; }
@test "if none may be overdue, a handler that hangs after it has completed its job keeps its place" { scenario stuck_after_completing ordered span; }
@test "a hung job is given back at the time limit of a stop" { scenario stop_limit; }
@test "a job that may have killed two workers runs alone" { scenario suspects shared span; }
@test "of thousands of fast jobs none is lost or overtaken through a slow job, a stop, a kill and crashes" { scenario fast_jobs slow stop kill crash; }
@test "a handler chooses its retry time" { scenario chosen_retry_time shared span; }
@test "a postponed job uses up no retry, and keeps its order" { scenario postponed_job ordered; }
# bats test_tags=breadth
@test "a postponed job uses up no retry in the other modes" { scenario postponed_job shared span; }
@test "workers and producers outlive a killed proxy and a killed broker" { scenario killed_service proxy broker; }
