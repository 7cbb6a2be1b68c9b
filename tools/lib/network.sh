# A cell among other machines: where it listens, its TLS, and its entry in the tenant state.

LOOPBACK=127.0.0.1
CELL_SLUG_DEFAULT=bench

check_network_options() {
  local option
  : "${OPT_LISTEN:=}" "${OPT_LISTEN_BROKER:=}" "${OPT_BROKER_AUTH:=}" "${OPT_TLS_CERT:=}" "${OPT_TLS_KEY:=}" "${OPT_NO_TLS:=}" "${OPT_CELL:=}"
  check_address --listen "$OPT_LISTEN"
  check_address --listen-broker "$OPT_LISTEN_BROKER"
  if is_wildcard "$OPT_LISTEN_BROKER"; then wrong_use "--listen-broker is '$OPT_LISTEN_BROKER'; it takes the one address at which other machines reach this broker"; fi
  case $OPT_BROKER_AUTH in '' | 0 | 1) ;; *) wrong_use "--broker-auth is '$OPT_BROKER_AUTH'; it takes 1 (the broker's port needs its token) or 0 (it is open)" ;; esac
  if [[ ${OPT_TLS_CERT:+1} != "${OPT_TLS_KEY:+1}" ]]; then wrong_use "TLS takes both --tls-cert and --tls-key"; fi
  if [[ -n $OPT_NO_TLS && -n $OPT_TLS_CERT ]]; then wrong_use "--no-tls and --tls-cert exclude each other"; fi
  if [[ -n $OPT_CELL && ! $OPT_CELL =~ ^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$ ]]; then wrong_use "--cell is '$OPT_CELL'; it takes 1 to 63 of a-z, 0-9 and '-', no '-' at either end"; fi
  # Links stay links: a renewal points them to new files.
  for option in OPT_TLS_CERT OPT_TLS_KEY; do
    if [[ ${!option} == [!/]* ]]; then printf -v "$option" '%s/%s' "$PWD" "${!option}"; fi
  done
}

# check_address OPTION VALUE
check_address() {
  if [[ -z $2 || $2 =~ ^[A-Za-z0-9][A-Za-z0-9.-]{0,252}$ ]] || [[ $2 == *:*:* && $2 =~ ^[0-9A-Fa-f:.]{2,45}$ ]]; then return 0; fi
  wrong_use "$1 is '$2'; it takes an IP address or a name of this machine, without brackets or port (see --port-base)"
}

is_wildcard() { [[ $1 =~ ^[0.:]+$ ]]; }
is_loopback() { [[ $1 == @(127.*|::1|localhost) ]]; }

# refuse_plain_text: API keys and passwords cross a network without TLS only by the operator's choice, made once for an address.
refuse_plain_text() {
  if ! is_change "$OPT_LISTEN" "${QUEENCELL_LISTEN:-}" || is_loopback "$OPT_LISTEN"; then return 0; fi
  if [[ -z $OPT_TLS_CERT${QUEENCELL_TLS_CERT:-}$OPT_NO_TLS$DEV ]]; then
    wrong_use "--listen $OPT_LISTEN would send API keys and passwords over the network in plain text; add --tls-cert and --tls-key, or --no-tls if the network is private"
  fi
}

# url_host ADDRESS: how a URL names what listens there.
url_host() {
  if is_wildcard "$1"; then
    printf '%s' "$LOOPBACK"
  elif [[ $1 == *:* ]]; then
    printf '[%s]' "$1"
  else
    printf '%s' "$1"
  fi
}

# take_network: options win over what the home remembers, that over the defaults.
take_network() {
  FORMER_BROKER_URL=${QUEENCELL_BROKER_URL:-}
  QUEENCELL_CELL_SLUG=${QUEENCELL_CELL_SLUG:-${OPT_CELL:-$CELL_SLUG_DEFAULT}}
  if [[ ${OPT_CELL:-$QUEENCELL_CELL_SLUG} != "$QUEENCELL_CELL_SLUG" ]]; then wrong_use "this cell is called $QUEENCELL_CELL_SLUG, and its clusters refer to that name; --cell names a new cell"; fi
  QUEENCELL_LISTEN=${OPT_LISTEN:-${QUEENCELL_LISTEN:-$LOOPBACK}}
  # Other machines' proxies may not know the token of a home from before there was one.
  if [[ ${QUEENCELL_LISTEN_BROKER:-$LOOPBACK} != "$LOOPBACK" ]]; then : "${QUEENCELL_BROKER_AUTH:=0}"; fi
  QUEENCELL_BROKER_AUTH=${OPT_BROKER_AUTH:-${QUEENCELL_BROKER_AUTH:-1}} QUEENCELL_BROKER_TOKEN_FILE=$(secret_file broker-token)
  QUEENCELL_LISTEN_BROKER=${OPT_LISTEN_BROKER:-${QUEENCELL_LISTEN_BROKER:-$LOOPBACK}}
  QUEENCELL_TLS_CERT=${OPT_TLS_CERT:-${QUEENCELL_TLS_CERT:-}} QUEENCELL_TLS_KEY=${OPT_TLS_KEY:-${QUEENCELL_TLS_KEY:-}}
  if [[ -n ${OPT_NO_TLS:-} ]]; then QUEENCELL_TLS_CERT='' QUEENCELL_TLS_KEY=''; fi
  QUEENCELL_BROKER_URL=http://$(url_host "$QUEENCELL_LISTEN_BROKER"):$QUEENCELL_PORT_BROKER
  QUEENCELL_PROXY_URL=http${QUEENCELL_TLS_CERT:+s}://$(url_host "$QUEENCELL_LISTEN"):$QUEENCELL_PORT_PROXY
}

# check_network: refuses files that the proxy could not read, and warns of what the network can see.
check_network() {
  local file
  for file in "$QUEENCELL_TLS_CERT" "$QUEENCELL_TLS_KEY"; do
    if [[ -n $file ]] && ! as_account test -r "$file"; then SAID_STATUS=2 die "the services' user '$ACCOUNT' can't read $file" "$(quoted namei -l "$file")"; fi
  done
  if ! is_loopback "$QUEENCELL_LISTEN" && [[ -z $QUEENCELL_TLS_CERT$DEV ]]; then
    note "the proxy listens on $QUEENCELL_LISTEN without TLS: API keys and passwords cross the network in plain text"
  fi
}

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
  STEP_NOTE="$QUEENCELL_CELL_SLUG at $QUEENCELL_BROKER_URL" HTTP_STATUS=404
  if [[ $QUEENCELL_STATEPG_MODE == external && -z $alone ]]; then join_cell; fi
  if [[ $HTTP_STATUS == 404 ]]; then
    tell_state POST /api/cp/cells "{\"slug\":\"$QUEENCELL_CELL_SLUG\",\"base_url\":\"$QUEENCELL_BROKER_URL\"$(secret_field)${alone:+,\"standby_urls\":[]}}"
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
secret_field() { checks_jwts || printf ',"cell_secret":%s' "$(json_string "$(secret_text "$(secret_file broker-token)")")"; }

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
  local body="\"url\":\"$QUEENCELL_BROKER_URL\"${FORMER_BROKER_URL:+,\"former_url\":\"$FORMER_BROKER_URL\"}"
  local -a facts
  http GET "$(endpoint "$QUEENCELL_BROKER_URL")" /status
  mapfile -t facts < <(json_at /role /ownerUrl)
  if [[ ${facts[0]:-} == standby && -n ${facts[1]:-} ]]; then
    body+=",\"owner_url\":\"${facts[1]}\"" STEP_NOTE+=", standby of ${facts[1]}"
  fi
  tell_state POST "/api/cp/cells/$QUEENCELL_CELL_SLUG/brokers" "{$body$(secret_field)}"
  if [[ $HTTP_STATUS == 409 ]]; then
    die "$(json_at /error). To join, use that cell's --pg while its owner runs; for a new cell, pass --cell NAME; if those brokers are permanently gone, pass --replace-brokers"
  fi
}
