#!/usr/bin/env bash
# The image's entry point: runs one service, sized for the container's limits. The service's settings come from
# the environment, so this script does not use the prelude, which would clear it.
set -euo pipefail
ROOT=/usr/lib/queencell
for part in say files json ports; do
  # shellcheck source=/dev/null # each is checked on its own
  source "$ROOT/tools/lib/$part.sh"
done

STATE_PORT=${QUEENCELL_STATE_PORT:-6720}
SHORT_JVM=(java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData -Xmx48m)
# For json_at.
JAVA=java CELL_JVM=("${SHORT_JVM[@]:1}")
tools_jar_path() { printf '%s/lib/cell.jar' "$ROOT"; }

# secret NAME: from the file that NAME_FILE names, else from the variable.
secret() {
  local file=$1_FILE
  if [[ -n ${!file:-} ]]; then secret_text "${!file}"; else printf '%s' "${!1:-}"; fi
}

serve() {
  local plan tmp=/var/lib/queencell/tmp-$1
  local -a flags
  if ((EUID == 0)); then die 'no service runs as root; leave the user as the image has it'; fi
  plan=$("${SHORT_JVM[@]}" -Xlog:disable -jar "$ROOT/lib/cell.jar" plan-alone "$1")
  mapfile -t flags <<<"$plan"
  # Native libraries are unpacked there, and all else may be read-only.
  rm -rf -- "$tmp"
  mkdir -- "$tmp" || die "/var/lib/queencell must be a volume that user $EUID can write"
  if [[ $1 == state && -n ${QUEENCELL_STATE_CELL:-} ]]; then
    if [[ -z ${QUEENCELL_BROKER_URL:-} ]]; then die 'QUEENCELL_STATE_CELL needs QUEENCELL_BROKER_URL, the URL of its broker'; fi
    { (register) || kill $$; } &
  fi
  note "$1 gets ${flags[*]}"
  export QUEENCELL_WARM_UP_MS=${QUEENCELL_WARM_UP_MS:-180000}
  exec java "${flags[@]}" "-Djava.io.tmpdir=$tmp" -jar "$ROOT/lib/${1/state/state-db}.jar"
}

# register: the cell and its operator, as `vm-cell.sh up` does.
register() {
  local cell=$QUEENCELL_STATE_CELL password token
  password=$(secret QUEENCELL_OPERATOR_PASSWORD) token=$(secret QUEENCELL_BROKER_TOKEN)
  # No deadline: a migration takes as long as its data needs, and a service that can't start exits.
  until wait_until 1000 http_ok "$STATE_PORT" /healthz; do
    is_alive $$ || die 'the tenant-state service did not become healthy'
  done
  control GET cells ''
  if json_lists /removed "$cell"; then
    note "the cell \"$cell\" was removed, and gets no clusters; to use it again: queencell tenant cell $cell $QUEENCELL_BROKER_URL"
    return
  fi
  control POST cells "$(json_object "slug=$cell" "base_url=$QUEENCELL_BROKER_URL" "${token:+cell_secret=$token}")"
  if [[ -n $password ]]; then control PUT operators/first "$(json_object email=operator@localhost "password=$password" "cell=$cell")"; fi
  note "registered the cell \"$cell\""
}

control() {
  http "$1" "$STATE_PORT" "/api/cp/$2" "x-queen-cp-token: $(secret QUEENCELL_ADMIN_TOKEN)" "$3"
  if [[ $HTTP_STATUS != 20[01] ]]; then die "/api/cp/$2 answered $HTTP_STATUS ${HTTP_BODY:0:200}"; fi
}

# in_image_words < TEXT: the scripts' texts, with the commands that the image has for them.
in_image_words() {
  local line
  while IFS= read -r line; do
    line=${line//'tools/tenant.sh'/queencell tenant} line=${line//'tools/queue.sh'/queencell queue}
    say "$line"
  done
}

# explain SCRIPT: its help, without the cell's home, which a container lacks.
explain() {
  local line
  "$ROOT/tools/$1.sh" -h | while IFS= read -r line; do
    line=${line/' [--home DIR]'/} line=${line/', in place of --home'/}
    if [[ $line != '  --home '* ]]; then say "$line"; fi
  done | in_image_words
}

# as_script SCRIPT WORD…: what tools/SCRIPT.sh does, for the services that this container knows.
as_script() {
  local word
  if (($# == 1)); then
    explain "$1" >&2
    exit 2
  fi
  for word in "${@:2}"; do
    if [[ $word == @(-h|--help) ]]; then
      explain "$1"
      exit
    fi
  done
  { "run_$1" "${@:2}" 2>&1 >&3 | in_image_words >&2; } 3>&1
}

run_tenant() {
  "${SHORT_JVM[@]}" -cp "$ROOT/lib/state-db.jar" dev.queencell.state.cli.TenantCommand \
    --state-url "http://127.0.0.1:$STATE_PORT" --admin-token-file <(secret QUEENCELL_ADMIN_TOKEN) "$@"
}

run_queue() {
  local token
  token=$(secret QUEENCELL_BROKER_TOKEN)
  "${SHORT_JVM[@]}" -cp "$ROOT/lib/cell.jar" dev.queencell.cell.queue.QueueMain --patience "$PATIENCE" \
    --broker-url "${QUEENCELL_BROKER_URL:-http://127.0.0.1:${PORT:-6632}}" ${token:+--broker-token-file /dev/fd/4} \
    --proxy-url "${QUEENCELL_PROXY_URL:-http://127.0.0.1:${QUEEN_PROXY_PORT:-6711}}" "$@" 4< <(printf '%s' "$token")
}

usage() {
  cat <<'END'
Usage: queencell COMMAND

  broker | proxy | state     run that service, with its settings from the environment
  tenant COMMAND…            in the state container: create and manage tenants; see 'tenant -h'
  queue COMMAND…             in the state container: inspect and recover queues; see 'queue -h'
  probe PORT PATH            health check: exit with 0 if the service in this container responds with 200
END
}

case ${1:-}/$# in
  broker/1 | proxy/1 | state/1) serve "$1" ;;
  probe/3) http_ok "$2" "$3" ;;
  tenant/* | queue/*) as_script "$@" ;;
  -h/1 | --help/1) usage ;;
  *) SAID_STATUS=2 die "it takes broker, proxy, state, 'probe PORT PATH', 'tenant COMMAND…' or 'queue COMMAND…'" 'queencell -h' ;;
esac
