#!/usr/bin/env bats
# Published clients of Amazon SQS through the proxy of one cell, with the examples of docs/developers/sqs.md. The clients come
# from their registries, and are kept between runs (`installed` in kit.bash). The plan `free` lets
# Celery's 1,000 tasks take about four minutes, so that worker starts first, and the other tests run beside it.
# QUEENCELL_SQS_TASKS sets another number of hundreds of tasks; the gate takes 200.

load kit
load cells
load quick-java

TASKS=${QUEENCELL_SQS_TASKS:-$((${TEST_BREADTH:-1} ? 1000 : 200))}

setup_file() {
  load kit
  load cells
  need_jars_built
  BATS_TEST_TMPDIR=$BATS_FILE_TMPDIR open_folder
  export CELL_HOME=$FOLDER/home CELERY FILES=$BATS_TEST_DIRNAME/sqs
  # No client may find an account, an endpoint or a metadata service of AWS.
  unset "${!AWS_@}"
  export AWS_EC2_METADATA_DISABLED=true AWS_CONFIG_FILE=/dev/null AWS_SHARED_CREDENTIALS_FILE=/dev/null
  CELERY=$(installed with_pip boto3==1.45.15 'celery[sqs]==5.7.0')
  copy_home "$CELL_HOME"
  QUEENCELL_AOT=0 kit up --port-base "$(free_port_base)" --cell-cpus 1 --cell-mem 2 --enforce 1
  ADDRESS=127.0.0.1:$(setting QUEENCELL_PORT_PROXY)
  export ADDRESS SQS_ENDPOINT=http://$ADDRESS
  (start_tasks_and_kill_the_broker)
}

teardown_file() {
  if [[ -s $BATS_FILE_TMPDIR/worker.pid ]]; then kill -s KILL -- "-$(<"$BATS_FILE_TMPDIR/worker.pid")" 2>/dev/null || true; fi
  kit down --purge
}

setup() { cd "$BATS_TEST_TMPDIR" || return; }

CLIENT='' RELAY=''
teardown() {
  local group
  for group in $CLIENT $RELAY; do kill -s KILL -- "-$group" 2>/dev/null || true; done
}

# become SLUG: makes a tenant, and exports its pair with the lines that were printed.
become() {
  tenant create "$1" --plan bench >printed
  eval "$(grep '^  export AWS_' printed)"
}

# example LANGUAGE: the page's code in that language, with this cell's address.
example() { sed -n "/^\`\`\`$1\$/,/^\`\`\`\$/{/^\`\`\`/!p}" "$ROOT/docs/developers/sqs.md" | sed "s/127.0.0.1:6711/$ADDRESS/"; }

# start_client LOG COMMAND…: in a process group of its own, whose number is then in CLIENT.
start_client() {
  setsid "${@:2}" >"$1" 2>&1 3>&- &
  CLIENT=$!
  disown
}

# logs LOG TEXT: waits for the text, and shows the log if it does not come.
logs() { eventually 60 grep -qE -- "$2" "$1" || { tail -n 40 "$1" >&2 && return 1; }; }

# start_relay PORT: leads that port to the proxy. The relay's process group is then in RELAY.
start_relay() {
  local CLIENT
  : >relay.log
  start_client relay.log node "$FILES/relay.mjs" "$1" "${ADDRESS#*:}"
  RELAY=$CLIENT
  logs relay.log listening
}

# tasks_done COUNT: is asked for minutes, so a no takes a second.
tasks_done() { (($(sort -u "$BATS_FILE_TMPDIR/done" | wc -l) >= $1)) || { sleep 1 && false; }; }

# The tasks are sent before the plan changes: 1,000 sends under `free` would double the time.
start_tasks_and_kill_the_broker() {
  local broker
  cd "$BATS_FILE_TMPDIR" || return
  become busy
  example python >tasks.py
  cp "$FILES/numbered_tasks.py" .
  : >"done"
  "$CELERY/bin/python" numbered_tasks.py "$TASKS"
  tenant plan busy free
  start_client worker.log "$CELERY/bin/celery" -A numbered_tasks worker --concurrency 2
  echo "$CLIENT" >worker.pid
  eventually 60 tasks_done 30 || { tail -n 40 worker.log >&2 && return 1; }
  broker=$(pid_of broker)
  kill -s KILL "$broker"
  eventually 60 pid_changed broker "$broker"
  eventually 60 all_well
}

@test "the AWS CLI works with the lines that tenant.sh prints, and with those of the page" {
  # The CLI and boto3 need different versions of botocore.
  PATH=$(installed with_pip awscli==1.46.3)/bin:$PATH
  become of-cli
  example bash >page.sh
  # Without this option the CLI would call AWS, whatever the environment says.
  run grep -vE -- "--endpoint-url '?http://$ADDRESS" <(grep -h 'aws ' page.sh printed)
  exits 1
  bash -e page.sh
  run env -u AWS_ACCESS_KEY_ID -u AWS_SECRET_ACCESS_KEY bash -e -c "$(tail -n 3 printed)"
  exits 0
  has "http://$ADDRESS/000000000000/hello"
  lacks celery
}

@test "boto3 works with standard, FIFO and dead-letter queues, and raises the errors of SQS" {
  become of-boto
  "$CELERY/bin/python" "$FILES/boto3_calls.py"
}

@test "the page's Celery task is done, also after the port was closed for a moment" {
  local port
  port=$(free_port_base)
  become of-celery
  start_relay "$port"
  ADDRESS=127.0.0.1:$port example python >tasks.py
  "$CELERY/bin/celery" -A tasks call tasks.add --args '[2, 3]'
  start_client worker.log "$CELERY/bin/celery" -A tasks worker --loglevel info --concurrency 1
  logs worker.log 'tasks.add.* succeeded in .*: 5$'
  kill -s KILL "$RELAY"
  logs worker.log 'Connection to broker lost'
  start_relay "$port"
  "$CELERY/bin/celery" -A tasks call tasks.add --args '[3, 4]'
  logs worker.log 'tasks.add.* succeeded in .*: 7$'
}

# bats test_tags=breadth
@test "the JavaScript SDK sends, and sqs-consumer handles every message, a failed one again" {
  packages=$(installed with_npm @aws-sdk/client-sqs@3.1197.0 sqs-consumer@15.0.5)
  become of-js
  ln -s "$packages/node_modules" .
  cp "$FILES/consumer.mjs" .
  timeout 120 node consumer.mjs
}

# bats test_tags=breadth
@test "the page's Spring listener gets its message" {
  local jdk
  jdk=$(setting QUEENCELL_JDK)
  mvn -B -q -f "$FILES/spring.xml" dependency:build-classpath -Dmdep.outputFile="$PWD/spring.classpath"
  become of-spring
  example properties >application.properties
  example java >Shop.java
  "$jdk/bin/javac" -J-XX:TieredStopAtLevel=1 -parameters -d classes -cp "$(<spring.classpath)" Shop.java
  start_client shop.log "$jdk/bin/java" -XX:TieredStopAtLevel=1 -cp "classes:$(<spring.classpath)" shop.Shop
  logs shop.log 'received Order\[number=7\]'
}

@test "a Celery worker does its tasks under the plan free, through a kill of the broker, and loses none" {
  local count
  cd "$BATS_FILE_TMPDIR"
  # A worker that was refused once lives on without consuming, so each step has its own deadline.
  for ((count = 100; count <= TASKS; count += 100)); do
    eventually 90 tasks_done "$count" || { tail -n 40 worker.log >&2 && return 1; }
  done
  diff <(seq "$TASKS") <(sort -nu "done")
  # The plan did hold the worker back: each task takes a request, and `free` has 5 a second after its burst.
  (($(date -r "done" +%s) - $(date -r worker.pid +%s) >= TASKS / 10))
}
