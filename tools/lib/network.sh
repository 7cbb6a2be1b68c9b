# The network options of `vm-cell.sh up`: listen addresses and TLS.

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
  if [[ -n $OPT_CELL && ! $OPT_CELL =~ ^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$ ]]; then wrong_use "--cell is '$OPT_CELL'; it takes 1 to 63 characters of a-z, 0-9 and '-', with no '-' at either end"; fi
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
  if [[ ${OPT_CELL:-$QUEENCELL_CELL_SLUG} != "$QUEENCELL_CELL_SLUG" ]]; then wrong_use "this cell is called $QUEENCELL_CELL_SLUG, and its clusters refer to that name; --cell can name only a new cell"; fi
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
