# The options of `up`, in vm-cell.sh's OPT_… variables (empty: not given), and the settings that follow from them.

check_up_options() {
  OPT_PG=${OPT_PG:-${QUEENCELL_PG:-}} OPT_STATE_PG=${OPT_STATE_PG:-${QUEENCELL_STATE_PG:-}}
  unset QUEENCELL_PG QUEENCELL_STATE_PG
  check_network_options
  check_public_options
  number_in "${OPT_CELL_CPUS:-0}" "$CELL_CPUS_MIN" "$CELL_CPUS_MAX" ||
    wrong_use "--cell-cpus is '$OPT_CELL_CPUS'; it takes a number of CPUs from $CELL_CPUS_MIN to $CELL_CPUS_MAX, fractions allowed, or 0 for no cap"
  take_whole_machine
  number_in "${OPT_CELL_MEM:-0}" "$CELL_MEM_MIN" "$CELL_MEM_MAX" ||
    wrong_use "--cell-mem is '$OPT_CELL_MEM'; it takes GiB from $CELL_MEM_MIN to $CELL_MEM_MAX, fractions allowed, no unit, or 0 for no cap"
  case $OPT_ENFORCE in '' | 0 | 1) ;; *) wrong_use "--enforce is '$OPT_ENFORCE'; it takes 0 (only count requests over a limit) or 1 (refuse them)" ;; esac
  case ${OPT_TARGETS:-} in '' | off | public | trusted) ;; *) wrong_use "--targets is '$OPT_TARGETS'; it takes off, public (for strangers) or trusted (any address)" ;; esac
  case $OPT_CAP in '' | auto | systemd | cgroup | none) ;; *) wrong_use "--cap is '$OPT_CAP'; it takes auto, systemd, cgroup or none" ;; esac
  if [[ -n ${OPT_SOURCE_OF:-} && (-z ${OPT_RESTORE:-} || ! $OPT_SOURCE_OF =~ ^[0-9a-z-]{1,63}(:[0-9a-f-]{36})?$) ]]; then wrong_use '--source-of takes a slug or a UUID, and requires --restore'; fi
  case ${PGSS:-0} in 0 | 1) ;; *) wrong_use "PGSS is '$PGSS'; it takes 0 or 1" ;; esac
  if [[ -n $OPT_PG ]]; then (parse_pg "$OPT_PG") || exit 2; fi
  if [[ -n $OPT_STATE_PG ]]; then (parse_statepg "$OPT_STATE_PG") || exit 2; fi
  if [[ -n $OPT_PORT_BASE ]] && ! { [[ $OPT_PORT_BASE =~ ^[1-9][0-9]{3,4}$ ]] && ((OPT_PORT_BASE >= PORT_BASE_MIN && OPT_PORT_BASE <= PORT_BASE_MAX)); }; then
    wrong_use "--port-base is '$OPT_PORT_BASE'; it takes the first of six ports, from $PORT_BASE_MIN to $PORT_BASE_MAX"
  fi
}

# check_targets: without limits, a stranger could have the cell flood an endpoint.
check_targets() {
  if [[ ${OPT_TARGETS:-${QUEENCELL_TARGETS:-}} == public && ${OPT_ENFORCE:-${QUEENCELL_ENFORCE:-1}} != 1 ]]; then
    wrong_use '--targets public needs --enforce 1'
  fi
}

# take_settings: options win over what the home remembers, that over the defaults.
take_settings() {
  QUEENCELL_CELL_CPUS=$(plain_number "${OPT_CELL_CPUS:-${QUEENCELL_CELL_CPUS:-$(default_cpus)}}")
  QUEENCELL_CELL_MEM=$(plain_number "${OPT_CELL_MEM:-${QUEENCELL_CELL_MEM:-$(default_mem)}}")
  QUEENCELL_ENFORCE=${OPT_ENFORCE:-${QUEENCELL_ENFORCE:-1}}
  QUEENCELL_TARGETS=${OPT_TARGETS:-${QUEENCELL_TARGETS:-off}}
  QUEENCELL_CAP_WANTED=${OPT_CAP:-${QUEENCELL_CAP_WANTED:-auto}}
  QUEENCELL_PGSS=${PGSS:-0}
  QUEENCELL_PORT_BASE=${OPT_PORT_BASE:-${QUEENCELL_PORT_BASE:-}}
  QUEENCELL_PG_EXTERNAL_PORT=${QUEENCELL_PORT_PG:-} QUEENCELL_STATEPG_EXTERNAL_PORT=${QUEENCELL_PORT_STATEPG:-}
  set_ports "$QUEENCELL_PORT_BASE"
  QUEENCELL_PG_MODE=${QUEENCELL_PG_MODE:-embedded}
  if [[ -n $OPT_PG ]]; then parse_pg "$OPT_PG"; fi
  if [[ $QUEENCELL_PG_MODE/$QUEENCELL_PGSS == external/1 ]]; then die "PGSS=1 preloads a library, which an existing server can't be made to do; use embedded or system"; fi
  QUEENCELL_STATEPG_MODE=${QUEENCELL_STATEPG_MODE:-embedded}
  if [[ -n ${OPT_STATE_PG:-} ]]; then parse_statepg "$OPT_STATE_PG"; fi
  describe_pg PG
  describe_pg STATEPG
  QUEENCELL_SLICE=queencell$QUEENCELL_PORT_BASE
  take_network
  QUEENCELL_STATE_URL=http://127.0.0.1:$QUEENCELL_PORT_STATE
  QUEENCELL_ADMIN_TOKEN_FILE=$(secret_file admin-token)
  take_archive
}
