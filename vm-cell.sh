#!/usr/bin/env bash
# Brings a cell up, changes it, shows it and takes it down. See -h; the parts are in tools/lib/.
# shellcheck source=/dev/null # checked on its own
source "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/tools/lib/prelude.sh"

usage() {
  cat <<'END'
Usage: vm-cell.sh try|up|down|rollback|status|logs|psql|backup [OPTIONS]
       vm-cell.sh dev [--plan CODE] [--home DIR] [--port-base N] [--build|--no-build] [--prepare] [-- COMMAND…]

  dev      run a cell for development, with a tenant and the API key in $QUEEN_KEY (default: a random
           one), until Ctrl-C; with a command, run it against the cell, and exit with its status;
           the data is deleted at the end, unless --home names a folder for it
  try      up (a new cell gets 1 CPU and 4 GiB), create tenants, run one measurement, print the verdict
           and the console's URL; takes the options of up; exit 3 when the verdict is FAIL
  up       build what is missing, start the five processes under one cap, return when they serve;
           on a cell that is up: change only what differs (caps, --enforce, settings, secrets, jars),
           while the tenants' port stays open
  down     stop them in reverse order; the data stays
  rollback after a failed upgrade: restore the data from before it, for the previous release
  status   caps in force, processes, settings; exit 0 healthy, 3 unhealthy, 4 not running
  logs     [UNIT] one unit's log, or the end of every one
  psql     [pg|statepg] an SQL session on a database of the cell
  backup   DIR dump the running cell into a new folder of DIR, which --restore and tenant.sh restore read;
           with an archive, also take a base backup, and prune the archive

Options
  --cell-cpus N      CPUs for the whole cell, fractions allowed, 0 = no cap      (up; default 2)
  --cell-mem G       GiB of memory for the whole cell, 0 = no cap                (up; default 8)
                     both defaults shrink to fit the machine; --cell-cpus 0 alone removes
                     the memory cap too
                     an up without them reuses the caps that the home remembers
  --enforce 0|1      requests over a plan limit: 0 counts them, 1 refuses them   (up; default 1)
  --targets MODE     calls of tenants' HTTP endpoints: off, public or trusted    (up; default off)
  --cap HOW          auto, systemd, cgroup or none                               (up; default auto)
  --pg WHERE         embedded, system or postgres://USER:PASSWORD@HOST:PORT/DB   (up; default embedded)
                     or set QUEENCELL_PG, which keeps the URL out of the process list
                     a URL may have comma-separated hosts, and ?sslmode=MODE&sslrootcert=FILE
  --state-pg WHERE   the tenant state: embedded or such a URL                    (up; default embedded)
                     or in QUEENCELL_STATE_PG
  --listen ADDRESS   where the proxy listens; 0.0.0.0 is all interfaces          (up; default 127.0.0.1)
                     a new address beyond loopback needs TLS or --no-tls
  --tls-cert FILE, --tls-key FILE, --no-tls
                     TLS at the proxy, in PEM; renewed files are picked up       (up; default none)
  --public-url URL   where tenants reach the cell: the base of links in emails,  (up; default none)
                     and a host name that all tenants share
  --capacity N       the number of clusters at which the cell takes no new ones  (up; default no limit)
  --listen-broker ADDRESS
                     where the broker listens, without TLS                       (up; default 127.0.0.1)
  --broker-auth 0|1  1: the broker's port needs secrets/broker-token; 0: open    (up; default 1)
  --cell NAME        a new cell's name in the tenant state                       (up; default bench)
  --replace-brokers  unregister the cell's other brokers                         (up)
  --archive DIR|off  archive the WAL in DIR, so that a restore loses a minute    (up; default off)
  --restore DIR      create a cell from a backup, or from the newest one in DIR  (up)
                     a rehearsal, on another --port-base, unless with --take-over
  --take-over        a restored cell replaces its original: it gets its ports,   (up)
                     addresses, TLS, mail, targets and archive; given options win
  --until WHEN       with --restore: latest or a time replays the archive, and   (up)
                     backup does not; required if the backup names an archive
  --from-archive DIR with --restore: where the archive is, if it has moved       (up)
  --source-of SLUG   with --restore: start only a broker, for tenant.sh restore  (up)
  --without-key      start even if some payloads can't be decrypted              (up)
  --home DIR         where everything of the cell lives     (default $QUEENCELL_HOME, else .cell here)
  --port-base N      first of six ports                     (up; default: the usual ports)
  --build|--no-build always or never build the jars         (up; default: when older than the sources)
  --no-way-back      upgrade without a copy of the data     (up)
  --warm             also wait for the JIT warm-up          (up)
  --force            even during a measurement, which invalidates its results         (up, down)
  --rate N           messages per second                    (try; default 1000)
  --seconds N        length of ramp-up, and of measurement  (try; default 20)
  --plan CODE        the tenant's plan; free has the limits of production  (dev; default bench)
  --prepare          only prepare what speeds up later starts              (dev)
  --purge            delete all tenants, messages, secrets  (down; take a backup first)
  --keep N           delete this home's backups in DIR but the newest N (backup; default all stay)
  --json             print JSON                             (status)
  --follow           keep printing                          (logs)
  --version          the release of these scripts; status shows that of the running cell
  -h, --help         this text

up waits for a crash recovery or a migration as long as it makes progress, and fails after 60 s without
any. If up is killed, the next up resumes with its options. Where .cell can't lie beside the scripts, the
default home is under /var/lib/queencell for root, and under ~/.local/state/queencell for other users.
try deletes no data, and leaves the cell running; without --warm it skips the warm-up and the caches.

dev serves the API at port 6711, or at N+4 with --port-base N; with a command it picks free ports. The
command gets QUEEN_URL, QUEEN_KEY, the AWS variables of an SQS client, and the cell's address in no_proxy.
It gets SIGINT and SIGTERM too, and is killed 8 s after SIGTERM.

Exit codes: 0 done, 1 failed, 2 wrong command line or an unreadable settings file or certificate, 130 try
was interrupted. up exits with 3 if the cell runs but a process is unhealthy. dev with a command exits
with 127 if there is no such program, and with 128 plus the number of a signal that stopped dev.

Environment: JAVA_HOME; QUEENCELL_HOME; QUEENCELL_USER, whom the services run as when root starts
them (default queencell, created if missing); PGSS=1 preloads pg_stat_statements at up;
QUEENCELL_AOT=0 starts the JVMs without their ahead-of-time caches; QUEENCELL_PATIENCE=N multiplies
every timeout, for a slow machine; QUEENCELL_INSTALL=0 forbids installing a missing JDK, Maven
or pg_dump into the cache.

Example: vm-cell.sh up --cell-cpus 2 --cell-mem 8
END
}

parse_options() {
  local names='' words_max=0
  COMMAND=${1:-}
  case $COMMAND in
    up | try) names='cell-cpus= cell-mem= enforce= targets= cap= pg= state-pg= listen= listen-broker= broker-auth= tls-cert= tls-key= no-tls public-url= capacity= cell= replace-brokers archive= restore= take-over until= from-archive= source-of= without-key port-base= build no-build no-way-back warm force' ;;
    dev) names='plan= port-base= listen= build no-build prepare --' AFTER_HINT='a command comes' ;;
    down) names='purge force' ;;
    rollback) ;;
    status) names=json ;;
    logs) names=follow words_max=1 ;;
    psql) words_max=1 ;;
    backup) names=keep= words_max=1 ;;
    -h | --help) COMMAND='' && set -- '' "$@" ;;
    *) wrong_use "no command${COMMAND:+" '$COMMAND'"}; it takes try, up, down, rollback, status, logs or psql, backup with a folder, or dev" ;;
  esac
  if [[ $COMMAND == try ]]; then names+=' rate= seconds='; fi
  take_options "home= $names" "$words_max" "${@:2}"
}

cmd_status() {
  resolve_home "$OPT_HOME"
  load_cell_env || true
  if [[ -n $OPT_JSON ]]; then note_left_scratch_cell >&2; else note_left_scratch_cell; fi
  if ! load_running_cell; then
    if [[ -n $OPT_JSON ]]; then printf '{"home": "%s", "up": false, "processes": []}\n' "$QUEENCELL_HOME"; else say "no cell is up in $QUEENCELL_HOME"; fi
    exit 4
  fi
  find_jdk
  if [[ -z $OPT_JSON ]]; then note_logout; fi
  show_status ${OPT_JSON:+--json}
}

cmd_logs() {
  local name log
  local -a files=()
  resolve_home "$OPT_HOME"
  # A first `up` that failed leaves no settings, but logs that say why.
  if ! load_cell_env; then
    compgen -G "$QUEENCELL_HOME/log/*.log" >/dev/null || need_cell
    QUEENCELL_PG_MODE=embedded
  fi
  if [[ -n ${WORDS[*]} ]]; then
    name=${WORDS[0]#queencell-} log=$(unit_log "$name")
    [[ ,$(cell_units | paste -sd ,), == *,"$name",* ]] || die "no unit '${WORDS[0]}' in this cell; it takes one of $(cell_units | paste -sd ' ')"
    if [[ ! -e $log ]]; then die "there is no log yet: $log"; fi
    if [[ -n $OPT_FOLLOW ]]; then exec tail -n 20 -F -- "$log"; fi
    if [[ -s $log.1 ]]; then exec cat -- "$log.1" "$log"; fi
    exec cat -- "$log"
  fi
  # One that never started has none.
  for name in $(cell_units); do if [[ -e $(unit_log "$name") ]]; then files+=("$(unit_log "$name")"); fi; done
  if ((${#files[@]} == 0)); then die "there is no log yet in $QUEENCELL_HOME/log"; fi
  exec tail -n 20 ${OPT_FOLLOW:+-F} -- "${files[@]}"
}

cmd_psql() {
  local which=${WORDS[0]:-pg} user password_file
  if [[ $which != @(pg|statepg) ]]; then wrong_use "psql takes pg or statepg, not '$which'"; fi
  need_running_cell "$OPT_HOME"
  user=$(pg_get "${which^^}" USER) password_file=$(pg_get "${which^^}" PASSWORD_FILE)
  if [[ ! -r $password_file ]]; then die "can't read $password_file; run this as the user who started the cell"; fi
  if command -v psql >/dev/null; then
    PGPASSWORD=$(secret_text "$password_file") PGUSER=$user exec psql "$(libpq_url "${which^^}")"
  fi
  find_jdk
  exec "$JAVA" "${CELL_JVM[@]}" -jar "$(cell_jar_path)" sql --jdbc-url "$(pg_get "${which^^}" JDBC_URL)" --user "$user" --password-file "$password_file"
}

parse_options "$@"
"cmd_$COMMAND"
