# shellcheck shell=bash disable=SC2154
# Runs the applications of examples/ on the cell of libraries.bats, with the packages that this cell serves.

EXAMPLE_PROCESSES=()

# install_examples: their dependencies. Call it before the cell's certificate replaces the trusted ones.
install_examples() {
  local packages
  mapfile -t packages < <(cat -- "$ROOT"/examples/{fastapi,django}/requirements.txt)
  EXAMPLE_PYTHON=$(installed with_pip "${PYTHON_LIBRARY_NEEDS[@]}" httpx==0.29.0 sentry-sdk==3.1.0 "${packages[@]}")/bin/python
  mapfile -t packages < <(jq -r '.dependencies + .devDependencies | to_entries[] | "\(.key)@\(.value)"' "$ROOT/examples/express/package.json")
  EXAMPLE_MODULES=$(installed with_npm "${packages[@]}" @types/node@26.6.13 @sentry/node@11.32.0)/node_modules
  export EXAMPLE_PYTHON EXAMPLE_MODULES
}

# enter_example NAME: copies it below APP, where the libraries are installed, and gives it a tenant and a port.
enter_example() {
  cp -R -- "$ROOT/examples/$1" "$APP/example-$1"
  new_tenant
  cd "$APP/example-$1" || return
  PORT=$(free_port_base)
  export PORT PYTHONPATH=$APP
  # Compiling a framework is most of a start.
  unset PYTHONDONTWRITEBYTECODE
}

in_background() {
  "$@" 3>&- &
  EXAMPLE_PROCESSES+=($!)
}

# stop_worker: the process that was started last ends cleanly at SIGTERM.
stop_worker() {
  kill -s TERM "${EXAMPLE_PROCESSES[-1]}"
  wait "${EXAMPLE_PROCESSES[-1]}"
  unset 'EXAMPLE_PROCESSES[-1]'
}

end_examples() { if ((${#EXAMPLE_PROCESSES[@]} > 0)); then kill -s KILL "${EXAMPLE_PROCESSES[@]}" || true; fi; }

# submit PATH CURL-OPTION…: waits for the server, and prints the id of the new job.
submit() {
  eventually 60 curl -s -o /dev/null "http://127.0.0.1:$PORT/" && curl -fsS "http://127.0.0.1:$PORT/$1" "${@:2}" | jq -r .id | grep .
}

# serves PATH CONDITION
serves() { [[ $(curl -fsS "http://127.0.0.1:$PORT/$1" | jq "$2") == true ]]; }

# sql STATEMENTS: runs them in the database that PGDATABASE names.
sql() { "$EXAMPLE_PYTHON" -c 'import psycopg, sys; psycopg.connect(autocommit=True).execute(sys.argv[1])' "$1"; }

# use_new_database NAME: creates it in the cell's PostgreSQL, and names it in the environment.
use_new_database() {
  PGPORT=$(setting QUEENCELL_PORT_PG) PGUSER=$(setting QUEENCELL_PG_USER) PGPASSWORD=$(<"$(setting QUEENCELL_PG_PASSWORD_FILE)")
  export PGHOST=127.0.0.1 PGPORT PGUSER PGPASSWORD PGDATABASE=$1
  PGDATABASE=postgres sql "CREATE DATABASE $1"
}

drop_sessions() {
  local statement="SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity WHERE datname = '$PGDATABASE'"
  PGDATABASE=postgres sql "$statement"
}

fastapi_example() {
  local python=$EXAMPLE_PYTHON id
  enter_example fastapi
  shows 'The table of tasks' tasks.py
  timeout 600 "$python" -m unittest
  in_background "$python" -m uvicorn web:app --port "$PORT"
  in_background "$python" counter.py
  id=$(submit counts --json '{"text":"to be"}')
  eventually 60 serves "counts/$id" '.result.words == 2'
  stop_worker
}

# shows HEADING FILE: the code of that pattern is an excerpt of the file.
shows() {
  local shown
  shown=$(sed -En "/^###? $1\$/,/^## /p" "$ROOT/docs/developers/patterns.md" | blocks py | grep -vxF -e '' -e "# $2")
  [[ $(grep . "$2") == *"$shown"* ]]
}

django_example() {
  local python=$EXAMPLE_PYTHON id
  enter_example django
  shows Outbox shop/management/commands/relay.py
  shows 'Complete after your commit' shop/management/commands/worker.py
  use_new_database shop
  timeout 600 "$python" manage.py test
  "$python" manage.py migrate --run-syncdb
  in_background "$python" manage.py runserver --noreload "$PORT"
  in_background "$python" manage.py relay
  in_background "$python" manage.py worker
  for _ in 1 2; do
    id=$(submit orders -d item=tea)
    eventually 60 serves "orders/$id" .confirmed
    drop_sessions
  done
  stop_worker
}

# recipes UNITTEST-ARGUMENT…: runs tests of libraries/recipes, which save the page's files beside themselves.
recipes() {
  cd "$(mktemp -d "$APP/XXXXXX")" || return
  cp -- "$ROOT"/tests/scripts/libraries/recipes/*.* .
  ln -s -- "$EXAMPLE_MODULES" node_modules
  unset PYTHONDONTWRITEBYTECODE
  PATTERNS_PAGE=$ROOT/docs/developers/patterns.md PYTHONPATH=$APP timeout 900 "$EXAMPLE_PYTHON" -m unittest "$@" 3>&-
}

express_example() {
  local id
  enter_example express
  ln -s -- "$EXAMPLE_MODULES" node_modules
  "$NODE_TOOLS/.bin/tsc" --allowJs --checkJs --noEmit --strict --skipLibCheck --module nodenext --types node ./*.js
  timeout 600 node --test
  in_background node server.js
  in_background node worker.js
  id=$(submit mails/reset --json '{"to":"ann@example.com"}')
  eventually 60 grep -q 'To: ann@example.com' "sent/$id.eml"
  stop_worker
}

# An empty local repository makes Maven take the starter from the cell.
spring_boot_example() {
  local jdk=$QUICK_JDK/real version
  enter_example spring-boot
  version=$(sed -n 's:^  <version>\(.*\)</version>:\1:p' "$ROOT/pom.xml")
  grep -qF "<queencell.version>$version<" pom.xml
  sed -n '/^## Test a transactional send/,/^## /p' "$ROOT/docs/developers/spring.md" | blocks java >shown
  [[ -s shown && $(sed 's/^  //' src/test/java/shop/ShopTest.java) == *"$(<shown)"* ]]
  use_new_database spring
  install -m 0644 -- "$jdk/lib/security/cacerts" trusted
  "$jdk/bin/keytool" -importcert -noprompt -file "$SSL_CERT_FILE" -keystore trusted -storepass changeit
  JAVA_HOME=$jdk MAVEN_OPTS="-XX:TieredStopAtLevel=1 -Djavax.net.ssl.trustStore=$PWD/trusted -Djavax.net.ssl.trustStorePassword=changeit" \
    "$ROOT/tools/lib/proxied-maven.sh" mvn -B -q --strict-checksums -Dmaven.repo.local="$PWD/repository" package
  outbox_through_a_kill "$jdk/bin/java" -XX:TieredStopAtLevel=1 -jar target/shop.jar --queen.trusted-certificates="file:$SSL_CERT_FILE"
}

# audited ID: the orders that were sent since the last call are this one alone.
audited() {
  api 'api/v1/pop/queue/orders?consumerGroup=audit&subscriptionMode=all&autoAck=true&batch=10&wait=true' |
    jq -en --argjson id "$1" '[input.messages[].data.id] == [$id]'
}

# outbox_through_a_kill COMMAND…: the shop dies when one order is sent and not yet deleted, and two are not yet sent.
# The first of those two is then made too large for the plan.
outbox_through_a_kill() {
  local sent unsent
  in_background "$@" --queen.listeners-enabled=false
  eventually 60 curl -s -o /dev/null "http://127.0.0.1:$PORT/"
  sql "CREATE FUNCTION hang() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(3600); RETURN NULL; END';
    CREATE CONSTRAINT TRIGGER at_commit AFTER DELETE ON queen_outbox INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION hang()"
  sent=$(submit orders -d customer=ann)
  eventually 60 audited "$sent"
  submit orders -d customer=ann
  unsent=$(submit orders -d customer=ann)
  kill -s KILL "${EXAMPLE_PROCESSES[-1]}"
  drop_sessions
  sql "DROP FUNCTION hang CASCADE; DO 'BEGIN ASSERT (SELECT count(*) FROM queen_outbox) = 3; END';
    UPDATE queen_outbox SET payload = to_json(repeat('x', 300000)) WHERE id = 2"
  in_background "$@"
  eventually 60 serves "orders/$unsent" .billed
  serves "orders/$sent" .billed
  audited "$unsent"
  eventually 60 sql "DO 'BEGIN ASSERT (SELECT set_aside FROM queen_outbox WHERE id = 2); END'"
}
