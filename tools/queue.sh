#!/usr/bin/env bash
# Looks into queues and recovers them, by the routes that the console uses. Needs curl and jq.
# shellcheck disable=SC2016 # the programs of jq have variables of their own
# shellcheck source=/dev/null # checked on its own
source "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/lib/prelude.sh"

usage() {
  cat <<'END'
Usage: tools/queue.sh COMMAND … [--json]

  list                       queues with backlog, dead letters and pauses
  groups [QUEUE]             consumer groups, why each stands still, its holder and last error
  peek QUEUE [--partition NAME] [--contains TEXT] [--id TRANSACTION-ID] [--limit N]
                             the newest messages (20); takes no lease
  dead-letter QUEUE --partition NAME --offset N [--group NAME] --yes
                             send the group's first message of a partition to the dead letters
  end-lease QUEUE --partition NAME [--group NAME] [--lease ID] --yes
                             take the partition from its consumer; the messages come again
  causes QUEUE [--group NAME]
                             all dead letters, counted by cause
  letters QUEUE [--cause TEXT] [--contains TEXT] [--group NAME] [--limit N]
                             the newest dead letters (20)
  replay QUEUE [--cause TEXT] [--group NAME] [--before TIME] [--limit N] [--to QUEUE]
         [--per-second N] [--wait]
                             start a job that sends dead letters back (100 a second);
                             --wait follows it, and Ctrl-C leaves it running
  jobs [QUEUE]               replay jobs and their progress
  stop JOB                   stop a replay job; the other letters stay
  pause QUEUE [--pops] [--pushes]
                             deliver nothing (the default), take nothing, or both
  resume QUEUE [--pops] [--pushes]
                             end both pauses (the default), or one
  purge QUEUE [--partition NAME] --yes
                             delete all messages; options, groups and dead letters stay

  --home DIR                 the cell (default $QUEENCELL_HOME, else .cell beside the scripts)
  --cluster SLUG             ask the cell's proxy for this cluster, not its broker; needs a key
  --key-file FILE            a cluster's key, or a token for the broker
  --tenant UUID              at the broker: the queues of this tenant
  --url URL                  a broker or proxy elsewhere, in place of --home
  --ca-file FILE             the certificate to trust for https
  --json                     print the answer instead of a table

Exit codes: 0 done, 1 refused or failed, 2 bad command line.

Example: tools/queue.sh replay orders --cause 'timeout after <n> ms' --per-second 500 --wait
END
}

COMMON='home= cluster= key-file= tenant= url= ca-file= json'
declare -A OPTIONS=(
  [list]='' [groups]='' [jobs]='' [stop]=''
  [peek]='partition= contains= id= limit='
  ['dead-letter']='partition= offset= group= yes'
  ['end-lease']='partition= lease= group= yes'
  [causes]='group='
  [letters]='cause= contains= group= limit='
  [replay]='cause= group= before= limit= to= per-second= wait'
  [pause]='pops pushes' [resume]='pops pushes'
  [purge]='partition= yes'
)
JOB_HEAD='JOB STATE QUEUE TOTAL MOVED SKIPPED CAUSE NOTE'
JOB_ROW='[.job, .state, .queue, .total, .moved, .skipped, .signature, .error // .waitsFor]'

# Lines up rows. Names and errors come from clients, so their control characters never reach the terminal.
TABLE='map(map(. // "-" | tostring | explode | map(if . < 32 or (. > 126 and . < 160) then 32 else . end) | implode))
  | (transpose | map(map(length) | max + 2)) as $widths
  | .[] | [(.[:-1] | to_entries[] | .value + " " * ($widths[.key] - (.value | length))), .[-1]] | add'

read_command_line() {
  take_options "$COMMON ${OPTIONS[*]}" 2 "$@"
  if ((${#WORDS[@]} == 0)); then
    usage >&2
    exit 2
  fi
  COMMAND=${WORDS[0]} NAME=${WORDS[1]:-}
  if [[ -z $COMMAND || -z ${OPTIONS[$COMMAND]+known} ]]; then wrong_use "no command '$COMMAND'"; fi
  take_options "$COMMON ${OPTIONS[$COMMAND]}" 2 "$@"
  case $COMMAND:$NAME in
    list:?*) wrong_use "'$NAME' is one word too many" ;;
    list: | groups: | jobs: | *:?*) ;;
    stop:) wrong_use 'stop needs a job' ;;
    *) wrong_use "$COMMAND needs a queue" ;;
  esac
  if [[ -n $OPT_LIMIT ]]; then check_whole --limit "$OPT_LIMIT" 1 999999999; fi
  if [[ -n $OPT_PER_SECOND ]]; then check_whole --per-second "$OPT_PER_SECOND" 1 10000; fi
  if [[ $COMMAND == purge && -z $OPT_YES ]]; then wrong_use "purge deletes the messages of '$NAME' for good; add --yes"; fi
  if [[ $COMMAND == @(dead-letter|end-lease) ]]; then check_intervention; fi
  if [[ -n $OPT_CLUSTER && -z $OPT_KEY_FILE ]]; then wrong_use '--cluster needs --key-file'; fi
  if [[ -n $OPT_CLUSTER && -n $OPT_TENANT ]]; then wrong_use '--cluster is for the proxy and --tenant for the broker; give one of them'; fi
  if [[ -n $OPT_URL && ! $OPT_URL =~ ^https?://[^@[:space:]]+$ ]]; then wrong_use "--url is '$OPT_URL'; it takes http://HOST:PORT or https://HOST:PORT"; fi
}

check_intervention() {
  if [[ -z $OPT_PARTITION ]]; then wrong_use "$COMMAND needs --partition; 'groups' shows it"; fi
  if [[ $COMMAND == dead-letter && ! $OPT_OFFSET =~ ^[0-9]{1,18}$ ]]; then wrong_use "dead-letter needs --offset with a whole number; 'groups' shows it"; fi
  if [[ -z $OPT_YES ]]; then wrong_use "$COMMAND takes the partition from a consumer that may still work on it; add --yes"; fi
}

# find_server: sets URL, HEADERS and CURL.
find_server() {
  local key
  URL=${OPT_URL%/} HEADERS=('Content-Type: application/json')
  CURL=(curl --disable --silent --show-error --globoff --path-as-is --max-time $((60 * PATIENCE)))
  if [[ -z $URL ]]; then
    need_running_cell "$OPT_HOME"
    if [[ -n $OPT_CLUSTER ]]; then URL=$QUEENCELL_PROXY_URL; else URL=$QUEENCELL_BROKER_URL; fi
  fi
  if [[ -n $OPT_CA_FILE ]]; then CURL+=(--cacert "$OPT_CA_FILE"); fi
  if [[ -n $OPT_CLUSTER ]]; then HEADERS+=("Host: $OPT_CLUSTER.localhost"); fi
  if [[ -n $OPT_TENANT ]]; then HEADERS+=("x-queen-tenant: $OPT_TENANT"); fi
  if [[ -n $OPT_KEY_FILE ]]; then
    key=$(head -c 8192 -- "$OPT_KEY_FILE" 2>/dev/null | text_of -) || die "can't read $OPT_KEY_FILE"
    if [[ ! $key =~ ^[[:graph:]]+$ ]]; then die "$OPT_KEY_FILE must hold one key and nothing else"; fi
    # An open broker would ignore the key and act on another tenant's queues.
    if [[ $key == qk_* && -z $OPT_CLUSTER$OPT_URL ]]; then wrong_use "a cluster's key needs --cluster"; fi
    HEADERS+=("Authorization: Bearer $key")
  fi
}

# send METHOD PATH [BODY]: sets ANSWER and CODE, which is 000 without an answer. The key reaches curl through a pipe.
send() {
  if ANSWER=$("${CURL[@]}" --request "$1" --header @<(printf '%s\n' "${HEADERS[@]}") ${3:+--data-raw "$3"} \
    --write-out '%{http_code}' --url "$URL/api/v1/$2" 2>&1); then
    CODE=${ANSWER: -3} ANSWER=${ANSWER:0:-3}
  else
    CODE=000 ANSWER=${ANSWER%%$'\n'*}
  fi
}

need_success() {
  case $CODE in
    2??) ;;
    000) die "no answer from $URL: $ANSWER" ;;
    *) die "$(jq -r .error <<<"$ANSWER" 2>/dev/null || printf 'no JSON from %s' "$URL") (HTTP $CODE)" ;;
  esac
}

ask() {
  send "$@"
  need_success
}

encoded() { jq -rn --arg text "$1" '$text | @uri'; }

# query NAME VALUE …: a query string of the values that are not empty.
query() {
  while (($# > 0)); do
    if [[ -n $2 ]]; then printf '%s=%s&' "$1" "$(encoded "$2")"; fi
    shift 2
  done
}

# show HEADINGS ROWS: the answer as a table; ROWS is a program of jq that gives an array for each line.
show() {
  if [[ -n $OPT_JSON ]]; then
    say "$ANSWER"
  else
    jq -r --arg headings "$1" 'def pauses: [. // {} | to_entries[] | select(.value).key] | if . == [] then null else join(",") end;
      def cut: tojson | if length > 100 then .[:99] + "…" else . end;
      [($headings / " "), ('"$2"')] | '"$TABLE" <<<"$ANSWER"
  fi
}

# A mistyped name must neither look like an empty queue nor create one.
need_queue() { ask GET "resources/queues/$(encoded "$NAME")/depth"; }

do_list() {
  local pages='' offset=0 rows=1
  while ((rows > 0)); do
    ask GET "status/queues?limit=1000&offset=$offset"
    rows=$(jq '.queues | length' <<<"$ANSWER") pages+=$ANSWER
    offset=$((offset + rows))
  done
  ANSWER=$(jq -cs '{queues: map(.queues[])}' <<<"$pages")
  show 'QUEUE PARTITIONS BACKLOG LEASED DEAD PAUSED' \
    '.queues[] | [.name, .partitions, (.messages | .pending, .processing, .deadLetter), (.paused | pauses)]'
}

do_groups() {
  ask GET consumer-groups
  ANSWER=$(jq -c --arg queue "$NAME" 'map(select($queue == "" or .queueName == $queue))' <<<"$ANSWER")
  show 'QUEUE GROUP BACKLOG AGE-S WAITING REASON PARTITION UNTIL OFFSET BY ERROR' \
    '.[] | [.queueName, .name, .totalLag, .maxTimeLag, .waitingConsumers, .reason, .head.partition,
      if .reason == "delayed" then .head.dueAt else .head.leaseExpiresAt // .head.retryAt end, .head.offset,
      (.pauser // .head.holder | if . then [.name, .address, .userAgent | values] | join(" ") else null end), .lastError.message]'
}

do_peek() {
  need_queue
  ask GET "messages?$(query queue "$NAME" partition "$OPT_PARTITION" contains "$OPT_CONTAINS" transactionId "$OPT_ID" limit "${OPT_LIMIT:-20}" from 1970-01-01)"
  show 'CREATED PARTITION ID STATUS PAYLOAD' '.messages[] | [.createdAt, .partition, .transactionId, .status, (.payload | cut)]'
  if [[ $(jq .complete <<<"$ANSWER") == false ]]; then note 'the broker stopped at a bound and left messages out; narrow the search with --partition'; fi
}

# intervene BODY: sends the command to the group's cursor in the partition.
intervene() {
  ask POST "consumer-groups/$(encoded "${OPT_GROUP:-__QUEUE_MODE__}")/queues/$(encoded "$NAME")/partitions/$(encoded "$OPT_PARTITION")/$COMMAND" "$1"
}

do_dead_letter() {
  intervene "{\"offset\":$((10#$OPT_OFFSET))}"
  show 'QUEUE GROUP PARTITION DEAD-OFFSET' '[.queueName, .consumerGroup, .partitionName, .offset]'
}

do_end_lease() {
  intervene "$(jq -n --arg leaseId "$OPT_LEASE" '$ARGS.named | with_entries(select(.value != ""))')"
  show 'QUEUE GROUP PARTITION LEASE' '[.queueName, .consumerGroup, .partitionName, "ended"]'
}

do_causes() {
  ask GET "analytics/dlq-signatures?$(query queue "$NAME" consumerGroup "$OPT_GROUP" limit 1000)"
  show 'LETTERS NEWEST CAUSE' '.signatures[] | [.n, .newest, .text]'
}

# find_cause: sets CAUSE to the cause that --cause names. A table shows line breaks as blanks, and a copy of that counts.
find_cause() {
  CAUSE=''
  if [[ -z $OPT_CAUSE ]]; then return 0; fi
  ask GET "analytics/dlq-signatures?$(query queue "$NAME" limit 1000)"
  IFS= read -r -d '' CAUSE < <(jq -j --arg cause "$OPT_CAUSE" 'def shown: gsub("[[:cntrl:]]"; " ") | sub(" +$"; "");
    [.signatures[].text | select(shown == ($cause | shown))] | if length == 1 and .[0] != "" then .[0] else $cause end' <<<"$ANSWER") || true
  CAUSE=${CAUSE:-$OPT_CAUSE}
}

do_letters() {
  need_queue
  find_cause
  ask GET "dlq?$(query queue "$NAME" consumerGroup "$OPT_GROUP" signature "$CAUSE" errorContains "$OPT_CONTAINS" limit "${OPT_LIMIT:-20}")"
  show 'FAILED GROUP PARTITION ERROR PAYLOAD' '.messages[] | [.failedAt, .consumerGroup, .partition, (.errorMessage, .data | cut)]'
}

do_replay() {
  find_cause
  ask POST dlq/replay "$(jq -n --arg queue "$NAME" --arg signature "$CAUSE" --arg consumerGroup "$OPT_GROUP" \
    --arg before "$OPT_BEFORE" --arg toQueue "$OPT_TO" --argjson limit $((10#0$OPT_LIMIT)) --argjson perSecond $((10#0$OPT_PER_SECOND)) \
    '$ARGS.named | with_entries(select(.value != "" and .value != 0))')"
  if [[ $(jq .total <<<"$ANSWER") == 0 ]]; then note "no dead letter fits; 'causes' lists the texts that --cause takes"; fi
  if [[ -n $OPT_WAIT ]]; then follow "$(jq -r .job <<<"$ANSWER")"; fi
  show "$JOB_HEAD" "$JOB_ROW"
  if [[ $(jq -r .state <<<"$ANSWER") != @(running|done) ]]; then die 'the job ended before its last letter'; fi
}

# follow JOB: reports progress until the job ends. The job outlives a restart of the broker, and so does the wait.
follow() {
  local line said=''
  while [[ $(jq -r .state <<<"$ANSWER") == running ]]; do
    line=$(jq -r '"job \(.job): \(.moved) of \(.total) moved" + if .waitsFor then "; " + .waitsFor else "" end' <<<"$ANSWER")
    if [[ $line != "$said" ]]; then note "$line"; fi
    said=$line
    wait_until $((120000 * PATIENCE)) job_answers "$1" || true
    need_success
  done
}

job_answers() {
  sleep 1
  send GET "dlq/replay/$1"
  [[ $CODE != @(000|429|5??) ]]
}

do_jobs() {
  ask GET "dlq/replay?$(query queue "$NAME")"
  show "$JOB_HEAD" ".jobs[] | $JOB_ROW"
}

do_stop() {
  ask DELETE "dlq/replay/$(encoded "$NAME")"
  show "$JOB_HEAD" "$JOB_ROW"
}

# set_paused BOOLEAN HALF…: sets the halves that the options name, else the given ones.
set_paused() {
  if [[ -n $OPT_POPS$OPT_PUSHES ]]; then set -- "$1" ${OPT_POPS:+pops} ${OPT_PUSHES:+pushes}; fi
  need_queue
  ask POST configure "$(jq --argjson on "$1" '{queue, options: {paused: ($ARGS.positional | map({(.): $on}) | add)}}' --args "${@:2}" <<<"$ANSWER")"
  show 'QUEUE PAUSED' '[.queue, (.options.paused | pauses)]'
}

do_pause() { set_paused true pops; }
do_resume() { set_paused false pops pushes; }

do_purge() {
  ask POST purge "$(jq -n --arg queue "$NAME" --arg partition "$OPT_PARTITION" '{$queue} + if $partition == "" then {} else {$partition} end')"
  show 'QUEUE PARTITION DELETED' '[.queue, .partition, .deleted]'
}

read_command_line "$@"
for program in curl jq; do
  if ! command -v "$program" >/dev/null; then die "$program is missing; install the package $program"; fi
done
find_server
"do_${COMMAND//-/_}"
