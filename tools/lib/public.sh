# The options of `vm-cell.sh up` for a public service: the cell's public URL, and its capacity in clusters.

PUBLIC_URL_PATTERN='^https?://([a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?|\[[0-9a-f:.]{2,45}\])(:([1-9][0-9]{0,4}))?$'
# As in CellRoutes.java.
CAPACITY_MAX=1000000

check_public_options() {
  local url=${OPT_PUBLIC_URL:-}
  if [[ -n ${OPT_CAPACITY:-} ]]; then check_whole --capacity "$OPT_CAPACITY" 0 "$CAPACITY_MAX"; fi
  if [[ -z $url ]]; then return 0; fi
  url=${url%/} url=${url,,}
  if [[ ! $url =~ $PUBLIC_URL_PATTERN ]] || ((${BASH_REMATCH[4]:-0} > 65535)); then
    wrong_use "--public-url is '$OPT_PUBLIC_URL'; it takes a URL without a path, such as https://queues.example.com:6711"
  fi
  OPT_PUBLIC_URL=$url PUBLIC_HOST=${BASH_REMATCH[1]}
}

public_url() {
  local url
  url=$(fact_in "$(own_settings state)" QUEEN_PROXY_PUBLIC_URL) url=${url%/}
  if is_rehearsal; then url=''; fi
  printf '%s' "${url:-$QUEENCELL_PROXY_URL}"
}

# set_public_url: in the owner's settings, which a backup and a further cell take along. A former host stays shared, since
# clients may still use it.
set_public_url() {
  local hosts
  if [[ -z ${OPT_PUBLIC_URL:-} ]]; then return 0; fi
  put_setting "$(own_settings state)" QUEEN_PROXY_PUBLIC_URL "$OPT_PUBLIC_URL"
  hosts=$(fact_in "$(own_settings proxy)" QUEEN_PROXY_SHARED_HOSTS)
  if [[ ,${hosts// /}, != *,"$PUBLIC_HOST",* ]]; then put_setting "$(own_settings proxy)" QUEEN_PROXY_SHARED_HOSTS "${hosts:+$hosts,}$PUBLIC_HOST"; fi
}

# set_capacity: of the registered cell. Only the tenant state keeps it.
set_capacity() {
  if is_removed_cell; then
    STEP_NOTE='skipped for a removed cell'
    return
  fi
  STEP_NOTE="$((10#$OPT_CAPACITY)) clusters in $QUEENCELL_CELL_SLUG"
  tell_state POST /api/cp/cells "$(json_object "slug=$QUEENCELL_CELL_SLUG" "base_url=$QUEENCELL_BROKER_URL" "capacity:=$((10#$OPT_CAPACITY))")"
  if [[ $HTTP_STATUS != 20[01] ]]; then die "$(state_failure)" "$(cell_command logs state)"; fi
}
