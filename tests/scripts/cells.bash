# shellcheck shell=bash disable=SC2034,SC2154
# What the tests on whole cells share: a cell of a test's own, and questions about a cell. Loaded
# after kit.bash.

need_jars_built() {
  local module
  for module in cell state-db broker proxy; do
    if [[ ! -f $ROOT/$module/target/$module.jar ]]; then
      printf 'missing %s/target/%s.jar: mvn -DskipTests package\n' "$module" "$module" >&2
      return 1
    fi
  done
}

# copy_home FOLDER: gives a new home the migrated databases of this run's seed, and the secrets that open them. The
# home remembers no settings, and its first `up` runs neither initdb nor a migration.
copy_home() {
  local seed=${TEST_RUN_FOLDER:-$BATS_RUN_TMPDIR}/seed
  TEST_RUN_FOLDER=${seed%/*} "$ROOT/tests/scripts/seed-home.sh" "$seed" >&2 3>&-
  mkdir -p -- "$1"
  cp -a -- "$seed"/{pg,statepg,secrets,.lock} "$1/"
}

# kit COMMAND…: on the shared cell. No descriptor of bats goes along.
kit() {
  local command=$1
  shift
  if [[ $command == up ]]; then set -- --no-build "$@"; fi
  "$ROOT/vm-cell.sh" "$command" --home "$CELL_HOME" "$@" 3>&-
}

# own COMMAND…: on the cell in OWN_HOME.
own() {
  local command=$1
  shift
  if [[ $command == up ]]; then set -- --no-build "$@"; fi
  # Caches are the shared cell's matter: making them takes longer than they save here.
  QUEENCELL_AOT=${OWN_AOT:-0} "$ROOT/vm-cell.sh" "$command" --home "$OWN_HOME" "$@" 3>&-
}

tenant() { "$ROOT/tools/tenant.sh" --home "$CELL_HOME" "$@" 3>&-; }
key_in() { grep -om 1 'qk_[A-Za-z0-9_-]*'; }

# free_port_base: the first of 12 free ports that no other test of this run gets. They lie above those
# of the Java tests and below those that Linux gives out.
free_port_base() {
  local base port
  while :; do
    base=$((22000 + RANDOM % 500 * 20))
    if ! mkdir -- "${TEST_RUN_FOLDER:-$BATS_RUN_TMPDIR}/ports-$base" 2>/dev/null; then continue; fi
    for ((port = base; port < base + 12; port++)); do
      if (exec 4<>"/dev/tcp/127.0.0.1/$port") 2>/dev/null; then continue 2; fi
    done
    printf '%d' "$base"
    return 0
  done
}

# commands_of PAGE HEADING…: the code below these headings of a page of the operator's manual.
commands_of() {
  local heading
  for heading in "${@:2}"; do
    awk -v h="## $heading" '/^## / {on = $0 == h} /^```/ {code = !code; next} on && code' "$ROOT/docs/operators/$1"
  done
}

pid_of() { head -n 1 "${2:-$CELL_HOME}/run/$1.pid"; }
pid_changed() { local pid && pid=$(pid_of "$1" 2>/dev/null) && [[ -n $pid && $pid != "$2" ]]; }

# all_well [HOME]: as status tells it. Status starts a JVM, so a loop asks it only once the services answer.
all_well() {
  local CELL_HOME=${1:-$CELL_HOME}
  # The virtual machine of the tests on systemd has no curl.
  if command -v curl >/dev/null; then
    curl -fs --noproxy '*' --fail-early --max-time 30 "$(setting QUEENCELL_BROKER_URL)/health" "$(setting QUEENCELL_STATE_URL)/healthz" \
      "http://127.0.0.1:$(setting QUEENCELL_PORT_PROXY_ADMIN)/healthz" >/dev/null || return 1
  fi
  "$ROOT/vm-cell.sh" status --home "$CELL_HOME" >/dev/null 2>&1
}

# shellcheck disable=SC1091 # written by up
setting() { (. "$CELL_HOME/cell.env" && printf '%s' "${!1}"); }
broker_token() { cat -- "$CELL_HOME/secrets/broker-token"; }

# at_broker PATH CURL-OPTION…: calls the broker's port with its token.
at_broker() { curl -fsS --noproxy '*' -H "Authorization: Bearer $(broker_token)" "$(setting QUEENCELL_BROKER_URL)$1" "${@:2}"; }

capped() { [[ $(setting QUEENCELL_CAPPED) == true ]]; }

# nothing_runs HOME: no process mentions the home, and no group of its slice is left.
nothing_runs() {
  local file
  # shellcheck disable=SC2062 # the pattern comes on standard input, so that grep does not find itself
  while IFS= read -r file; do
    if [[ $file != "/proc/$$/cmdline" && $file != "/proc/$BASHPID/cmdline" ]]; then
      printf 'still runs: %s\n' "$(tr '\0' ' ' <"$file")" >&2
      return 1
    fi
  done < <(grep -slaF -f - /proc/[0-9]*/cmdline <<<"$1/")
}

http_get() {
  exec 5<>"/dev/tcp/127.0.0.1/$1"
  printf 'GET %s HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n%s\r\n' "$2" "${3:+$3$'\r\n'}" >&5
  cat <&5
  exec 5<&-
}
