#!/usr/bin/env bash
# Empties the broker's schema and restarts the broker, so that a load test starts cold, without retained rows,
# offsets or in-memory state. It keeps tenants, plans, keys, and everything else in the broker's database.
# shellcheck source=/dev/null # checked on its own
source "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/tools/lib/prelude.sh"

usage() {
  cat <<'END'
Usage: reset-cell-db.sh [--home DIR] [--with-proxy] [--destroy-data] [--force]

Stops the broker, drops its schema (queen) with all messages, starts the broker again, and prints how long
that took. Nothing else in that database is changed, and spooled messages are kept.

  --with-proxy    restart the proxy too, which clears its counters and caches
  --destroy-data  reset even if the cell has tenants that the loader did not create; their messages are lost
  --force         reset even during a load test, which invalidates its results
  --home DIR      the cell's data directory (default: $QUEENCELL_HOME, else .cell beside the scripts)

The script refuses to run if the database role does not own the schema or lacks CREATE on the database, or
if another application's view or foreign key depends on the broker's tables.

Example: reset-cell-db.sh --with-proxy
END
}

take_options 'home= with-proxy destroy-data force' 0 "$@"

# empty_schema [--check]
empty_schema() {
  local out
  out=$(tools_jar pg empty --jdbc-url "$QUEENCELL_PG_JDBC_URL" --user "$QUEENCELL_PG_USER" \
    --password-file "$QUEENCELL_PG_PASSWORD_FILE" "$@" 2>&1) || die "$out" "$(cell_command psql)"
}

# start_stopped: at an exit that comes before the end: a broker that was stopped runs again.
start_stopped() {
  local status=$?
  trap - EXIT
  trap '' INT TERM HUP
  SAY_STEP=''
  if ((${#stopped[@]} > 0)); then start_all "${stopped[@]}" && note "started again: ${stopped[*]}"; fi
  exit "$status"
}

began=$(now_ms)
need_running_cell "$OPT_HOME"
lock_home
adopt_cell
refuse_during_point
QUEENCELL_PG='' refuse_live "$QUEENCELL_HOME"
step "check privileges in the broker's database" empty_schema --check
stopped=()
trap start_stopped EXIT
trap 'exit 130' INT TERM HUP
for unit in ${OPT_WITH_PROXY:+proxy} broker; do
  stopped=("$unit" "${stopped[@]}")
  step "stop queencell-$unit" stop_unit "$unit"
done
step "drop the broker's schema" empty_schema
trap - EXIT INT TERM HUP
for unit in "${stopped[@]}"; do step "start queencell-$unit" start_all "$unit"; done
step 'warm up' await_warm_up
say "reset in $(seconds_text $(($(now_ms) - began)))"
