# The cell's calls to the tenant state at startup, backup and restore. Several cells may share that tenant state.

PLACEMENT_CHECK_S=40
PLACEMENT_LINES_MAX=30
# Well below RUNNING_SECONDS in BackupRoutes.java.
BACKUP_REPORT_S=5
OPERATOR_EMAIL=operator@localhost

# tell_state METHOD PATH BODY: a call with the admin token. A JVM that has just started gets as long as for its start.
tell_state() {
  local HTTP_TIMEOUT_S=$((UNIT_READY_DEADLINE_MS / 1000))
  http "$1" "$QUEENCELL_PORT_STATE" "$2" "x-queen-cp-token: $(secret_text "$QUEENCELL_ADMIN_TOKEN_FILE")" "$3"
}

# state_failure: what became of the last tell_state.
state_failure() {
  if ((HTTP_STATUS == 0)); then
    printf 'state-db did not respond (on a slow machine, raise QUEENCELL_PATIENCE)'
  else
    printf 'state-db returned %s %s' "$HTTP_STATUS" "${HTTP_BODY:0:200}"
  fi
}

# is_removed_cell: whether `tenant.sh cell --remove` has retired this cell.
is_removed_cell() {
  tell_state GET /api/cp/cells ''
  if [[ $HTTP_STATUS != 200 ]]; then die_with_log "$(state_failure)" "$(unit_log state)" "$(cell_command logs state)"; fi
  json_lists /removed "$QUEENCELL_CELL_SLUG"
}

# register_cell: other machines may share an external tenant state, so there the broker joins a known cell.
register_cell() {
  local alone=${OPT_REPLACE_BROKERS:-}
  if [[ -e $(restored_mark) ]]; then alone=1; fi
  if is_removed_cell; then
    STEP_NOTE=skipped
    note "the cell $QUEENCELL_CELL_SLUG was removed, and gets no clusters; stop it with down, or register it again with tenant.sh cell $QUEENCELL_CELL_SLUG $QUEENCELL_BROKER_URL"
    rm -f -- "$(restored_mark)"
    return
  fi
  STEP_NOTE="named $QUEENCELL_CELL_SLUG, with its broker at $QUEENCELL_BROKER_URL" HTTP_STATUS=404
  if [[ $QUEENCELL_STATEPG_MODE == external && -z $alone ]]; then join_cell; fi
  if [[ $HTTP_STATUS == 404 ]]; then
    tell_state POST /api/cp/cells "$(json_object "slug=$QUEENCELL_CELL_SLUG" "base_url=$QUEENCELL_BROKER_URL" "$(secret_field)" "${alone:+standby_urls:=[]}")"
  fi
  if [[ $HTTP_STATUS != 20[01] ]]; then
    die_with_log "$(state_failure)" "$(unit_log state)" "$(cell_command logs state)"
  fi
  rm -f -- "$(restored_mark)"
}

# checks_jwts [SETTINGS]: such a broker ignores its token, and its cell has the secret that the operator has registered.
# shellcheck disable=SC2120 # another part passes the settings
checks_jwts() {
  local enabled
  enabled=$(fact_in "${1:-$(own_settings broker)}" JWT_ENABLED)
  [[ ${enabled,,} == *@(true|1|yes|on) ]]
}

# secret_field: registers the broker's token as the cell's secret, also while the port is open, so that closing it cuts off no proxy.
secret_field() { checks_jwts || printf 'cell_secret=%s' "$(secret_text "$(secret_file broker-token)")"; }

# take_shared_token: the brokers of a cell have one token. It is the registered one, unless the operator has replaced this home's.
take_shared_token() {
  local token file
  file=$(secret_file broker-token)
  if [[ $QUEENCELL_STATEPG_MODE != external || -n ${OPT_REPLACE_BROKERS:-} || -e $(restored_mark) ]] || checks_jwts; then return 0; fi
  if [[ -s $file && $(changed_secrets) == *broker-token* ]] && was_applied broker-token; then return 0; fi
  token=$(must_query_database STATEPG shared-token "SET queencell.broker = '$QUEENCELL_BROKER_URL';") || exit
  token=$(base64 --decode <<<"$token")
  if [[ -z $token || $token == "$(secret_text "$file" 2>/dev/null)" ]]; then return 0; fi
  printf '%s' "$token" | write_secret "$file"
  say "took the token of the cell's other brokers into $file"
}

join_cell() {
  local -a facts fields=("url=$QUEENCELL_BROKER_URL" "${FORMER_BROKER_URL:+former_url=$FORMER_BROKER_URL}")
  http GET "$(endpoint "$QUEENCELL_BROKER_URL")" /status
  mapfile -t facts < <(json_at /role /ownerUrl)
  if [[ ${facts[0]:-} == standby && -n ${facts[1]:-} ]]; then fields+=("owner_url=${facts[1]}") STEP_NOTE+=", standby of ${facts[1]}"; fi
  tell_state POST "/api/cp/cells/$QUEENCELL_CELL_SLUG/brokers" "$(json_object "${fields[@]}" "$(secret_field)")"
  if [[ $HTTP_STATUS == 409 ]]; then
    die "$(json_at /error). To join, use that cell's --pg while its owner runs; for a new cell, pass --cell NAME; if those brokers are permanently gone, pass --replace-brokers"
  fi
}

# make_operator: the account gets the password that its file holds now. Queues work without the account, so
# a refusal does not end `up`.
make_operator() {
  local file
  file=$(secret_file operator-password)
  tell_state PUT /api/cp/operators/first "$(json_object "email=$OPERATOR_EMAIL" "password=$(secret_text "$file")" "cell=$QUEENCELL_CELL_SLUG")"
  if [[ $HTTP_STATUS == 200 && $(json_at /can_login) == false ]]; then
    QUEENCELL_OPERATOR='' QUEENCELL_OPERATOR_PASSWORD_FILE='' STEP_NOTE="$OPERATOR_EMAIL is disabled"
  elif [[ $HTTP_STATUS == 200 ]]; then
    QUEENCELL_OPERATOR=$OPERATOR_EMAIL QUEENCELL_OPERATOR_PASSWORD_FILE=$file STEP_NOTE=$OPERATOR_EMAIL
  elif [[ $HTTP_STATUS == 4* ]]; then
    QUEENCELL_OPERATOR='' QUEENCELL_OPERATOR_PASSWORD_FILE='' STEP_NOTE=refused
    note "$OPERATOR_EMAIL did not get the password in $file: $(state_failure)"
  else
    STEP_NOTE='not confirmed'
    note "$OPERATOR_EMAIL may lack the password in $file until the next down and up: $(state_failure)"
  fi
  write_cell_env
}

# check_placements: after a restore. The cell serves whatever the check finds, so `up` does not fail for it.
check_placements() {
  local line status=0
  local -a lines=() check=("$QUEENCELL_ROOT/tools/tenant.sh" --home "$QUEENCELL_HOME" cells --check)
  line=$(JAVA_HOME=$QUEENCELL_JDK timeout "$((PLACEMENT_CHECK_S * PATIENCE))" "${check[@]}" 2>/dev/null 9>&-) || status=$?
  if [[ -n $line ]]; then mapfile -t lines <<<"$line"; fi
  for line in "${lines[@]:0:PLACEMENT_LINES_MAX}"; do say "$line"; done
  if ((${#lines[@]} == 0)); then
    note "the cells were not compared with the restored tenant state; run $(quoted "${check[@]}")"
  elif ((status != 0 || ${#lines[@]} > PLACEMENT_LINES_MAX)); then
    note "the cells and the restored tenant state may differ (docs/operators/cells.md); to list all differences: $(quoted "${check[@]}")"
  fi
}

# announce_backup: until this script ends, even by a kill, `tenant.sh drain` begins no move from or to this cell. A backup
# checks for moves itself, so a failed call only risks that it begins again.
announce_backup() {
  local path=/api/cp/cells/$QUEENCELL_CELL_SLUG/backup/running
  tell_state PUT "$path" '{}'
  # Nothing is written to the pipe, so the reader sees its end when this script and its children are gone.
  # shellcheck disable=SC2034 # only kept open
  exec {BACKUP_PIPE}> >(
    exec >/dev/null 2>&1 3>&- 9>&-
    trap - EXIT ERR
    trap '' INT HUP
    while read -r -t "$BACKUP_REPORT_S" || (($? > 128)); do tell_state PUT "$path" '{}'; done
    tell_state DELETE "$path" ''
  )
}
