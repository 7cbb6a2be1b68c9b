# shellcheck disable=SC2030,SC2031 # why_live calls the other functions in its subshell
# Checks whether a cell is live, that is, has tenants that no load test created. Tools call this before they reset the
# broker's database or inject faults. It also works on a stopped cell, without starting it.

LIVE_TENANTS_NAMED=3

# why_live HOME: prints why the cell must be left alone; nothing for a bench cell, or with --destroy-data.
why_live() (
  if [[ -n ${OPT_DESTROY_DATA:-} ]]; then return 0; fi
  unset "${CELL_ENV_STATE[@]/#/QUEENCELL_}"
  QUEENCELL_HOME=$1
  load_cell_env || true
  if ! tenants=$(live_tenants); then
    say "the tenants of the cell in $1 can't be read ($tenants)"
  elif [[ -n $tenants ]]; then
    say "the cell in $1 has tenants that no measurement created ($tenants)"
  fi
)

# refuse_live HOME
refuse_live() {
  local why
  why=$(why_live "$1")
  if [[ -n $why ]]; then die_of_live_cell "$why"; fi
}

die_of_live_cell() { die "$1; measure another cell, or delete the data of all its tenants with --destroy-data"; }

# live_tenants: prints the first names. When a database does not answer, it prints the reason and fails.
live_tenants() {
  local clusters stored named='' one rest
  local -A slugs=() judged=()
  local -a live=()
  if ! clusters=$(read_database STATEPG clusters); then say "$clusters" && return 1; fi
  if ! stored=$(read_database PG stored-tenants); then say "$stored" && return 1; fi
  if [[ ${QUEENCELL_PG:-} == *://* ]] && ! named=$(tenants_at_url "$QUEENCELL_PG"); then say "$named" && return 1; fi
  for one in $clusters; do
    rest=${one%/*}
    slugs[${rest##*/}]=${rest%/*}
    case $one in
      */measurement) judged[${rest##*/}]=1 ;;
      "${QUEENCELL_CELL_SLUG:-bench}"/*/other) judged[${rest##*/}]=1 live+=("${rest%/*}") ;;
    esac
  done
  # The operator's cluster, and a tenant that the tenant state does not place in this cell, count once they have a queue here.
  for one in $named $stored; do
    if [[ -z ${judged[$one]:-} ]]; then judged[$one]=1 live+=("${slugs[$one]:-$one}"); fi
  done
  live=("${live[@]#*/}")
  printf '%s' "${live[*]:0:LIVE_TENANTS_NAMED}"
  if ((${#live[@]} > LIVE_TENANTS_NAMED)); then printf ' and %d more' $((${#live[@]} - LIVE_TENANTS_NAMED)); fi
}

# tenants_at_url URL: the database that --pg names may be that of another cell.
tenants_at_url() (
  parse_pg "$1"
  describe_pg PG
  QUEENCELL_PG_PASSWORD_FILE=$(mktemp)
  trap 'rm -f -- "$QUEENCELL_PG_PASSWORD_FILE"' EXIT
  printf '%s' "$PG_EXTERNAL_PASSWORD" >"$QUEENCELL_PG_PASSWORD_FILE"
  read_database PG stored-tenants
)

# read_database KEY NAME: prints what sql/NAME.sql selects between << and >>; nothing where the cell has no such
# database yet. On failure it prints the reason.
read_database() {
  local said selected='<<([^>%]*)>>'
  if [[ $(pg_get "$1" MODE) == external ]] || { ! is_copy && postmaster_ready "${1,,}"; }; then
    said=$(query_database "$@" 2>&1) || true
  elif is_unused "$QUEENCELL_HOME/${1,,}" 2>/dev/null; then
    return 0
  else
    said=$(query_stopped_database "$@" 2>&1) || true
  fi
  if [[ $said != *ERROR:* && $said =~ $selected ]]; then say "${BASH_REMATCH[1]}" && return 0; fi
  say "${1,,}: ${said%%$'\n'*}"
  return 1
}

# query_stopped_database KEY NAME
query_stopped_database() {
  if ! take_service_user || is_displaced; then say 'the home was moved, or belongs to another user' && return 1; fi
  run_single_user "$1" <"$QUEENCELL_ROOT/tools/lib/sql/$2.sql"
}
