# The tenant of `vm-cell.sh dev` and its API key. An SQS pair is derived from a key's id, its hash and the cell's
# sqs-secret (SqsPairs.java). Here the id and the secret are derived from the key, so the pair is the same in every home.

DEV_TENANT=dev
# The proxy takes keys of up to 512 characters.
DEV_KEY_FORM='^qk_[A-Za-z0-9_-]{1,509}$'
DEV_PROBE_QUEUE=queencell-dev-probe
# For the image's health check: the proxy's address and the key. The folder is empty in each new container.
DEV_READY_FILE=/dev/shm/queencell-dev-ready

# take_dev_key: sets DEV_KEY_GIVEN to the caller's QUEEN_KEY, which no message repeats.
take_dev_key() {
  local LC_ALL=C
  DEV_KEY_GIVEN=$(callers_value QUEEN_KEY)
  if [[ -n $DEV_KEY_GIVEN && ! $DEV_KEY_GIVEN =~ $DEV_KEY_FORM ]]; then
    wrong_use 'QUEEN_KEY takes qk_ and then 1 to 509 letters, digits, _ or -; without it, dev makes a random key'
  fi
  if [[ ! ${OPT_PLAN:=bench} =~ ^[A-Za-z0-9._-]{1,63}$ ]]; then wrong_use "--plan is '$OPT_PLAN'; it takes the code of a plan, such as free"; fi
}

# dev_digest PREFIX: the SHA-256 of the prefix and the key.
dev_digest() { printf '%s' "$1$DEV_KEY" | sha256sum | cut -c1-64; }

# write_sqs_secret: sets DEV_KEY first. A home keeps its random key, and never a key that was given.
write_sqs_secret() {
  local file
  file=$(secret_file dev-key)
  if [[ -z $DEV_KEY_GIVEN && ! -s $file ]]; then printf 'qk_%s' "$(random_secret | cut -c1-32)" | write_file "$file" 0600; fi
  DEV_KEY=${DEV_KEY_GIVEN:-$(secret_text "$file")}
  dev_digest sqs-secret: | write_file "$(secret_file sqs-secret)" 0600
}

# start_dev_services: the proxy starts after the key exists. Clients wait for a closed port, but give up at a 401.
start_dev_services() {
  start_unit broker
  step 'start queencell-state' start_all state
  step 'register the cell' register_cell
  step 'create the tenant dev' make_dev_tenant
  start_unit proxy
  step 'create the operator'\''s account' make_operator
  step 'start queencell-broker and queencell-proxy' await_all broker proxy
}

make_dev_tenant() {
  local id file body
  id=$(dev_digest key-id:) id=${id:0:8}-${id:8:4}-${id:12:4}-${id:16:4}-${id:20:12}
  file=$(secret_file dev-key-id)
  if [[ -s $file && $(<"$file") != "$id" ]]; then
    tell_state DELETE "/api/cp/keys/$(<"$file")" ''
    if [[ $HTTP_STATUS != @(200|404) ]]; then die "can't revoke the former key: $(state_failure)"; fi
  fi
  write_file "$file" 0600 <<<"$id"
  body=$(json_object "tenant_slug=$DEV_TENANT" "cell=$QUEENCELL_CELL_SLUG" "plan=$OPT_PLAN" key_name=dev "key_id=$id" \
    "key_hash=$(dev_digest '')" 'scopes:=["produce","consume","admin","read"]')
  tell_state POST /api/cp/provision "$body"
  # The control plane never accepts a revoked key again.
  if [[ $HTTP_STATUS == 409 ]] && query_database STATEPG forget-dev-key "SET queencell.key_id = '$id';" >/dev/null; then
    tell_state POST /api/cp/provision "$body"
  fi
  if [[ $HTTP_STATUS != 200 ]]; then die "$(state_failure)"; fi
  STEP_NOTE="plan $OPT_PLAN"
}

# as_dev_tenant METHOD PATH [BODY]: a call of the API through the proxy.
as_dev_tenant() { http "$1" "$(endpoint "$QUEENCELL_PROXY_URL")" "/api/v1/$2" "Authorization: Bearer $DEV_KEY" "${3:-}"; }

await_dev_push() {
  wait_until "$UNIT_READY_DEADLINE_MS" dev_push_settled || true
  if [[ $HTTP_STATUS != 201 ]]; then die "a push with the key returned $HTTP_STATUS ${HTTP_BODY:0:200}"; fi
  as_dev_tenant DELETE "resources/queues/$DEV_PROBE_QUEUE"
}

dev_push_settled() {
  as_dev_tenant POST push "$(json_object "items:=[$(json_object "queue=$DEV_PROBE_QUEUE" payload:=1)]")"
  [[ $HTTP_STATUS != @(0|401|429|5??) ]]
}

# fetch_sqs_pair: sets DEV_ENVIRONMENT to the variables that clients read.
fetch_sqs_pair() {
  local -a pair
  as_dev_tenant POST sqs/credentials
  mapfile -t pair < <(json_at /access_key_id /secret_access_key)
  ((${#pair[@]} == 2)) || die "the request for the SQS pair returned $HTTP_STATUS ${HTTP_BODY:0:200}"
  DEV_ENVIRONMENT=("QUEEN_URL=$QUEENCELL_PROXY_URL" "QUEEN_KEY=$DEV_KEY" "AWS_ACCESS_KEY_ID=${pair[0]}"
    "AWS_SECRET_ACCESS_KEY=${pair[1]}" "AWS_ENDPOINT_URL_SQS=$QUEENCELL_PROXY_URL")
}

mark_dev_ready() { say "$QUEENCELL_PROXY_URL $DEV_KEY" | write_file "$DEV_READY_FILE" 0600; }

# is_dev_healthy: a push without items takes a real one's way to the broker, and stores nothing. A tenant at its rate limit is served.
is_dev_healthy() {
  read -r QUEENCELL_PROXY_URL DEV_KEY 2>/dev/null <"$DEV_READY_FILE" || return 1
  as_dev_tenant POST push '{"items":[]}'
  [[ $HTTP_STATUS == @(20?|429) ]]
}
