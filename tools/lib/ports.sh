# Assigns the ports, and makes the few HTTP calls that the scripts need. It uses Bash's own sockets, so that the machine
# needs no curl.

PORT_NAMES=(PG STATEPG STATE BROKER PROXY PROXY_ADMIN)
PORT_DEFAULTS=(5466 5465 6720 6632 6711 6712)
PORT_BASE_MIN=1024
PORT_BASE_MAX=65530
# 1 while a restart keeps the tenants' port open.
PORT_HELD=''

# set_ports [BASE]: QUEENCELL_PORT_… from the base, or the default ones.
set_ports() {
  local base=${1:-} i
  for i in "${!PORT_NAMES[@]}"; do
    printf -v "QUEENCELL_PORT_${PORT_NAMES[i]}" '%d' "$((base ? base + i : PORT_DEFAULTS[i]))"
  done
}

# endpoint URL: prints HOST/PORT, as Bash's sockets take it.
endpoint() {
  local place=${1#*://}
  place=${place//[][]/}
  printf '%s/%s' "${place%:*}" "${place##*:}"
}

port_taken() { (exec 3<>"/dev/tcp/127.0.0.1/$1") 2>/dev/null; }

# free_ports_from PORT: the first port base from there on whose ports are free.
free_ports_from() {
  local base=$1
  # shellcheck disable=SC2046 # a list of numbers
  while any port_taken $(seq "$base" $((base + ${#PORT_NAMES[@]} - 1))); do base=$((base + ${#PORT_NAMES[@]})); done
  printf '%d' "$base"
}

# port_owner PORT: who listens there, as far as this user may see; empty when unknown.
port_owner() {
  if command -v ss >/dev/null; then
    ss -Hltnp "sport = :$1" 2>/dev/null | sed -n 's/.*users:((\("[^"]*",pid=[0-9]*\).*/\1/p' | head -n 1
  fi
}

# need_free_ports: dies naming every port of the cell's own processes that is taken.
need_free_ports() {
  local name port owner taken=''
  for name in "${PORT_NAMES[@]}"; do
    if [[ $name == PROXY && -n ${PORT_HELD:-} ]]; then continue; fi
    port=QUEENCELL_PORT_$name port=${!port}
    if [[ $(pg_get "$name" MODE) != external ]] && port_taken "$port"; then
      owner=$(port_owner "$port")
      taken+="${taken:+, }$port for ${name,,}${owner:+ (held by $owner)}"
    fi
  done
  if [[ -n $taken ]]; then
    die "port taken: $taken; stop what holds it or give this cell other ports with --port-base" "ss -ltnp"
  fi
}

# check_ports_before_build: names taken ports before minutes go into downloads and the build. A home that may have
# running processes holds its own ports, and is checked only at the start of the cell.
check_ports_before_build() (
  if [[ -n ${OPT_NO_BUILD:-} || -e $QUEENCELL_HOME/up || -d $(unfinished_up) ]]; then return 0; fi
  load_cell_env || true
  set_ports "${OPT_PORT_BASE:-${QUEENCELL_PORT_BASE:-}}"
  if [[ -n ${OPT_PG:=${QUEENCELL_PG:-}} ]]; then parse_pg "$OPT_PG"; fi
  if [[ -n ${OPT_STATE_PG:=${QUEENCELL_STATE_PG:-}} ]]; then parse_statepg "$OPT_STATE_PG"; fi
  need_free_ports
)

HTTP_TIMEOUT_S=$((10 * PATIENCE))

# http METHOD [HOST/]PORT PATH [HEADER] [BODY]: one call, by default to 127.0.0.1. Sets HTTP_STATUS (0: no answer) and
# HTTP_BODY. Only for the cell's own services, which end the connection after their answer.
# HTTP_HOST names a cluster to the proxy.
http() {
  # Lengths count bytes.
  local LC_ALL=C body=${5:-} answer='' connection place=$2
  if [[ $place != */* ]]; then place=127.0.0.1/$place; fi
  HTTP_STATUS=0 HTTP_BODY=''
  if ! { exec {connection}<>"/dev/tcp/$place"; } 2>/dev/null; then return 0; fi
  # A service that dies in between is "no answer", not a broken pipe.
  (
    trap '' PIPE
    printf '%s %s HTTP/1.1\r\nHost: %s:%s\r\nConnection: close\r\n%s' "$1" "$3" "${HTTP_HOST:-127.0.0.1}" "${place#*/}" "${4:+$4$'\r\n'}"
    printf 'Content-Type: application/json\r\nContent-Length: %d\r\n\r\n%s' "${#body}" "$body"
  ) 2>/dev/null 1>&"$connection" || true
  IFS= read -r -d '' -t "$HTTP_TIMEOUT_S" answer <&"$connection" || true
  exec {connection}>&-
  if [[ $answer =~ ^HTTP/1\.[01]\ ([0-9]{3}) ]]; then HTTP_STATUS=${BASH_REMATCH[1]} HTTP_BODY=${answer#*$'\r\n\r\n'}; fi
}

http_ok() {
  http GET "$1" "$2"
  [[ $HTTP_STATUS == 200 ]]
}
