# Small clients beside the loader, for two things that its verdict can't tell. They need
# the settings of a running cell; their files lie in OUT.
#
# The loader's consumers go on after every failure. These consumers send each request once, and end at
# the first refusal that is no timeout, as those of the published client libraries do.
# The loader's consumers also keep up, so a commit that a failover loses was mostly delivered before.
# This producer fills a queue that nobody reads until the end.

WITNESS_PAUSE_S=0.2
WITNESS_TIMEOUT_S=35
WITNESS_QUEUE=witness-$EPOCHSECONDS
WITNESS_PRODUCER=''
declare -A WITNESS_CONSUMERS=()

# witness_call broker|proxy METHOD PATH [BODY]
witness_call() {
  local HTTP_TIMEOUT_S=$WITNESS_TIMEOUT_S
  if [[ $1 == proxy ]]; then
    HTTP_HOST=$WITNESS_HOST http "$2" "$(endpoint "$QUEENCELL_PROXY_URL")" "/api/v1/$3" "Authorization: Bearer $WITNESS_KEY" "${4:-}"
  else
    http "$2" "$(endpoint "$QUEENCELL_BROKER_URL")" "/api/v1/$3" '' "${4:-}"
  fi
}

# witness_push WAY QUEUE ID: whether the push was answered as kept.
witness_push() {
  witness_call "$1" POST push "{\"items\":[{\"queue\":\"$2\",\"transactionId\":\"$3\",\"payload\":1}]}"
  [[ $HTTP_BODY =~ \"status\":\"(queued|buffered|duplicate)\" ]]
}

first_tenant() { [[ $(<"$QUEENCELL_HOME/tenants.json") =~ \"$1\"[\ :]+\"([^\"]+) ]] && printf '%s' "${BASH_REMATCH[1]}"; }

# start_witnesses WAY…: a consumer for each way; that through the proxy is the loader's first tenant.
start_witnesses() {
  local way
  for way in "$@"; do
    if [[ $way == proxy ]]; then WITNESS_KEY=$(first_tenant apiKey) WITNESS_HOST=$(first_tenant cluster).localhost; fi
    witness_call "$way" POST configure "{\"queue\":\"$WITNESS_QUEUE\",\"options\":{\"leaseTime\":10}}"
    if [[ $HTTP_STATUS != 200 ]]; then die "the $way makes no queue: $HTTP_STATUS $HTTP_BODY"; fi
    consume_without_retry "$way" >"$OUT/consumer-$way.txt" &
    WITNESS_CONSUMERS[$way]=$!
  done
  produce_unread >"$OUT/unread-answered.txt" &
  WITNESS_PRODUCER=$!
}

# consume_without_retry WAY: prints the time of each acknowledgement, and in the end the refusal.
consume_without_retry() {
  local field ack
  while sleep "$WITNESS_PAUSE_S"; do
    witness_call "$1" GET "pop/queue/$WITNESS_QUEUE?batch=1&wait=true&timeout=2000"
    if [[ $HTTP_STATUS == 200 ]]; then
      ack='"status":"completed"'
      for field in transactionId partitionId leaseId; do
        if [[ $HTTP_BODY =~ \"$field\":\"[^\"]+\" ]]; then ack+=,${BASH_REMATCH[0]}; fi
      done
      # The work on the message: a fault meets an acknowledgement as often as a pop.
      sleep "$WITNESS_PAUSE_S"
      witness_call "$1" POST ack "{$ack}"
      if [[ $HTTP_BODY == *'"success":true'* ]]; then say "$(now_ms)"; fi
    fi
    if ((HTTP_STATUS >= 300)) && [[ $HTTP_BODY != *timeout* ]]; then
      printf '%s %s\n' "$HTTP_STATUS" "${HTTP_BODY//[^[:alnum:] :,_]/}"
      return 0
    fi
    witness_push "$1" "$WITNESS_QUEUE" "$(now_ms)" || true
  done
}

# produce_unread: prints the id of each push that was kept, which is the time when it was sent.
produce_unread() {
  local id
  while sleep "$WITNESS_PAUSE_S"; do
    id=$(now_ms)
    if witness_push broker "$WITNESS_QUEUE-unread" "$id"; then printf '%s\n' "$id"; fi
  done
}

stop_witnesses() {
  send_signal TERM "${WITNESS_CONSUMERS[@]}" "$WITNESS_PRODUCER"
  WITNESS_CONSUMERS=() WITNESS_PRODUCER=''
}

# judge_witnesses DEADLINE-MS FUNCTION: ends them and calls FUNCTION NAME VERDICT for each; whether all passed.
judge_witnesses() {
  local way last verdict status=0
  local -a ways=("${!WITNESS_CONSUMERS[@]}")
  for way in "${ways[@]}"; do
    last=$(tail -n 1 -- "$OUT/consumer-$way.txt")
    if ! wait_until "$1" consumer_moved "$way" "$last"; then
      verdict='FAIL: it gets no message any more' status=1
    elif is_gone "${WITNESS_CONSUMERS[$way]}"; then
      verdict="FAIL: it ended at $(tail -n 1 -- "$OUT/consumer-$way.txt")" status=1
    else
      verdict='PASS: it went on by itself'
    fi
    "$2" "consumer-$way" "$verdict"
  done
  stop_witnesses
  wait_until "$1" read_unread || true
  verdict=$(unread_verdict)
  "$2" unread "$verdict"
  for way in "${ways[@]}"; do witness_call "$way" DELETE "resources/queues/$WITNESS_QUEUE"; done
  witness_call broker DELETE "resources/queues/$WITNESS_QUEUE-unread"
  [[ $status == 0 && $verdict == PASS* ]]
}

consumer_moved() { is_gone "${WITNESS_CONSUMERS[$1]}" || [[ $(tail -n 1 -- "$OUT/consumer-$1.txt") != "$2" ]]; }

# read_unread: takes a batch; whether spool and queue are empty.
read_unread() {
  local spool
  witness_call broker GET status/buffers
  spool=$HTTP_BODY
  witness_call broker GET "pop/queue/$WITNESS_QUEUE-unread?batch=100&autoAck=true"
  grep -o '"transactionId":"[0-9]*' <<<"$HTTP_BODY" | tr -dc '0-9\n' >>"$OUT/unread-found.txt"
  [[ $spool == *'"pending":0'* && $HTTP_STATUS == 204 ]]
}

# unread_verdict: names each run of lost pushes by its size and its time.
unread_verdict() {
  awk -v began="$BEGAN_MS" '
    function end_run() {
      if (run) runs = runs sprintf("; lost %d sent from %.1f s to %.1f s", run, (first - began) / 1000, (last - began) / 1000)
      run = 0
    }
    FILENAME == ARGV[1] { if (found[$1]++) double++; next }
    { answered++ }
    $1 in found { end_run(); next }
    { if (!run++) first = $1; last = $1; missing++ }
    END {
      end_run()
      printf "%s: %d answered, %d missing, %d double%s", (missing + double || !answered) ? "FAIL" : "PASS", answered, missing, double, runs
    }' "$OUT/unread-found.txt" "$OUT/unread-answered.txt"
}
