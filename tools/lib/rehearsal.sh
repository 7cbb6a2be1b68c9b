# A restored cell is a rehearsal (a test restore) until `up --take-over`. Original.java has the rules, and the setting
# QUEENCELL_REHEARSAL tells the services to apply theirs.

# What RoleCommand.java has printed.
declare -gA ROLE=()

takes_over() { [[ -n ${OPT_TAKE_OVER:-} && ${#ROLE[@]} -gt 0 ]]; }
original_env() { printf '%s/conf/original.unit.env' "$QUEENCELL_HOME"; }

# keep_original: of the backup in RESTORE. Of two lines with one name, the later wins.
keep_original() {
  {
    text_of "${RESTORE[BACKUP]}/cell.env"
    print_setting RESTORED_FROM "${RESTORE[TEXT]}${RESTORE[AT_SECONDS]:+, with the data of $(date -u -d "@${RESTORE[AT_SECONDS]}" +%FT%TZ)}"
    if [[ -n ${OPT_FROM_ARCHIVE:-} ]]; then print_setting QUEENCELL_ARCHIVE "$OPT_FROM_ARCHIVE"; fi
  } | write_file "$(original_env)" 0600
}

# take_role: the home remembers what it gets of the original, so that options win as in any `up`.
take_role() {
  local name value
  local -a given=()
  if [[ -n ${OPT_TAKE_OVER:-} && -z ${OPT_RESTORE:-} && ! -f $QUEENCELL_HOME/cell.env ]]; then wrong_use "--take-over needs --restore, or the --home of a rehearsal"; fi
  if [[ -z ${OPT_RESTORE:-} ]] && ! is_rehearsal; then return 0; fi
  for name in listen listen-broker targets archive pg state-pg port-base source-of; do
    value=OPT_${name//-/_} value=${value^^} value=${!value:-}
    if [[ $name == port-base ]]; then : "${value:=${QUEENCELL_PORT_BASE:-}}"; fi
    # A URL has a password.
    if [[ -n $value ]]; then given+=("--given=$name=${value%%://*}"); fi
  done
  decide ROLE role "$(original_env)" ${OPT_RESTORE:+--restores} ${OPT_TAKE_OVER:+--take-over} "${given[@]}"
  value=${QUEENCELL_PORT_BASE:-none}
  for name in "${!ROLE[@]}"; do if [[ $name == QUEENCELL_* ]]; then printf -v "$name" '%s' "${ROLE[$name]}"; fi; done
  if takes_over && [[ ${OPT_PORT_BASE:-$QUEENCELL_PORT_BASE} != "$value" ]]; then need_ports_of_original; fi
}

# need_ports_of_original: if that still runs, nothing is stopped or created.
need_ports_of_original() (
  set_ports "${OPT_PORT_BASE:-$QUEENCELL_PORT_BASE}"
  if [[ -n $OPT_STATE_PG ]]; then parse_statepg "$OPT_STATE_PG"; fi
  need_free_ports
)

# take_over: in place of take_settings. Archiving starts in new folders.
take_over() {
  local OPT_ARCHIVE=${OPT_ARCHIVE:-}
  if [[ -z ${OPT_RESTORE:-} ]]; then note "this cell was restored from $(fact_in "$(original_env)" RESTORED_FROM), and lacks what the original stored later"; fi
  if [[ -z $OPT_ARCHIVE && -n $QUEENCELL_ARCHIVE ]]; then
    if as_account timeout -s KILL "$SHARE_DEADLINE_S" test -w "${ROLE[ARCHIVE_FOLDER]}"; then OPT_ARCHIVE=$QUEENCELL_ARCHIVE; else
      note "*** the original's archive in $QUEENCELL_ARCHIVE can't be written, so this cell archives nothing; is its share mounted? Then run: $(cell_command up --archive "$QUEENCELL_ARCHIVE") ***"
    fi
  fi
  take_settings
  touch -- "$(restored_mark)"
  # For Postponement.java. A shared tenant state has lost nothing.
  if [[ $QUEENCELL_STATEPG_MODE != external ]]; then touch -- "$QUEENCELL_HOME/run/postpone-deletions"; fi
}
