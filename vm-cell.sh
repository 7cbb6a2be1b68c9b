#!/usr/bin/env bash
# Starts, changes, inspects and stops a cell. See -h; the implementation is in tools/lib/.
# shellcheck source=/dev/null # checked on its own
source "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/tools/lib/prelude.sh"

usage() {
  cat <<'END'
Usage: vm-cell.sh try|up|down|rollback|status|logs|psql|backup [OPTIONS]
       vm-cell.sh dev [--plan CODE] [--home DIR] [--port-base N] [--build|--no-build] [--prepare] [-- COMMAND…]
       vm-cell.sh --version

Runs a cell: one Queen Cell installation, which consists of the broker, the proxy, the tenant-state service
and two PostgreSQL servers. The five processes share one CPU limit and one memory limit (the caps).

Commands
  dev          Run a development cell with one tenant until Ctrl-C. With a COMMAND, run that against the
               cell and exit with its status. The data is deleted at the end, unless you pass --home.
  try          Start a cell, create tenants, run one load test, and print its verdict and the console's URL.
               It deletes no data, and leaves the cell running.
  up           Build what is missing, start the five processes, and return when they are ready.
               On a running cell, apply only the changes to caps, --enforce, settings, secrets and jars.
               The tenants' port stays open meanwhile.
  down         Stop the processes in reverse order, and keep the data.
  rollback     After a failed upgrade, restore the data from before it, so that the previous release can run.
  status       Show the current caps, the processes and the settings.
  logs [UNIT]  Print the log of one process, or the last lines of every log.
  psql [pg|statepg]
               Open an SQL session on the messages' database (pg, the default) or the tenant state (statepg).
  backup DIR   Dump the running cell into a new folder of DIR, for up --restore or tenant.sh restore.
               With WAL archiving, also take a base backup and prune the archive.

Options of every command
  --home DIR          the cell's home (its data directory); default: $QUEENCELL_HOME, else .cell beside the scripts
  -h, --help          print this help

Options of up and try: resources
  --cell-cpus N       CPUs for the whole cell, fractions allowed; 0 = no cap        (default 2; try: 1)
  --cell-mem G        GiB of memory for the whole cell; 0 = no cap                  (default 8; try: 4)
                      The defaults apply to a new cell, and shrink to fit the machine. An existing cell keeps
                      its last caps. --cell-cpus 0 without --cell-mem removes both caps.
  --cap HOW           what enforces the caps: auto, systemd, cgroup or none         (default auto)

Options of up and try: tenants
  --enforce 0|1       1 refuses requests over a plan's limit, 0 only counts them    (default 1)
  --targets MODE      which targets (tenants' webhooks) the cell may call: off,     (default off)
                      public (HTTPS at public addresses) or trusted (any address)
  --capacity N        the maximum number of clusters in this cell; a cluster is a   (default: no limit)
                      tenant's namespace of queues
  --cell NAME         the name under which a new cell is registered                 (default bench)
  --replace-brokers   unregister the cell's other brokers

Options of up and try: databases
  --pg WHERE          the PostgreSQL server for the messages                        (default embedded)
                        embedded   the cell runs the server that is bundled with it
                        system     the cell runs the PostgreSQL that is installed on this machine
                        postgres://USER:PASSWORD@HOST:PORT/DB
                                   an existing server; the URL may list several hosts, separated
                                   by commas, and may end in ?sslmode=MODE&sslrootcert=FILE
  --state-pg WHERE    the server for the tenant state: embedded or such a URL       (default embedded)
                      To keep a URL out of the process list, set QUEENCELL_PG or QUEENCELL_STATE_PG instead.

Options of up and try: network
  --port-base N       use the six ports from N                                      (default: the standard ports)
  --listen ADDRESS    the proxy's address; 0.0.0.0 = all interfaces                 (default 127.0.0.1)
                      A new address other than loopback requires TLS or --no-tls.
  --tls-cert FILE, --tls-key FILE
                      the proxy's TLS certificate and key, in PEM; the proxy        (default: no TLS)
                      reloads them when they are renewed
  --no-tls            serve plain HTTP
  --public-url URL    the URL at which tenants reach the cell; links in emails      (default: none)
                      start with it, and all tenants share its host name
  --listen-broker ADDRESS
                      the broker's address; the broker has no TLS                   (default 127.0.0.1)
  --broker-auth 0|1   1 requires the token in secrets/broker-token on the broker's  (default 1)
                      port, 0 turns authentication off

Options of up and try: WAL archiving and restore
  --archive DIR|off   archive the WAL in DIR for point-in-time recovery, so that    (default off)
                      a restore loses only about the last minute
  --restore DIR       create a cell from a backup, or from the newest backup in DIR. Without --take-over, the
                      result is a rehearsal (a test restore), which needs another --port-base than the original.
  --take-over         make the restored cell replace the original, with the original's ports, addresses, TLS,
                      mail, targets and archive. Your other options override those.
  --until WHEN        with --restore: the recovery target, which is required if the cell had a WAL archive.
                      'latest' or a time replays the archived WAL; 'backup' restores only the backup.
  --from-archive DIR  with --restore: the location of the archive, if it has moved
  --source-of SLUG    with --restore: start only a broker, from which tenant.sh restore copies that cluster
  --without-key       start even if some payloads can't be decrypted

Options of up and try: startup
  --build|--no-build  always or never build the jars; by default, they are built if the sources are newer
  --no-way-back       upgrade without first copying the data, which rollback needs
  --warm              also wait for the JIT warm-up; without it, try skips the warm-up and the ahead-of-time caches
  --force             proceed even during a load test, which invalidates its results

Options of try
  --rate N            messages per second                                           (default 1000)
  --seconds N         the length of the ramp-up, and of the measurement after it    (default 20)

Options of dev, which also takes --port-base, --build and --no-build
  --plan CODE         the tenant's plan; 'free' has production limits               (default bench)
  --prepare           only create the caches that speed up later starts

Options of the other commands
  --purge             down: delete all tenants, messages and secrets; take a backup first
  --force             down: stop even during a load test, which invalidates its results
  --json              status: print JSON
  --follow            logs: keep printing new lines
  --keep N            backup: delete this home's backups in DIR, except the newest N (default: keep all)

--version prints the release of these scripts, and status shows the release of the running cell.

up waits for a crash recovery or a migration as long as it makes progress, and fails after 60 s without
progress. If up is killed, the next up resumes with the same options.

If .cell can't be placed beside the scripts, the default home is under /var/lib/queencell for root, and under
~/.local/state/queencell for other users.

dev serves the API on port 6711, or on port N+4 with --port-base N. The tenant's API key is $QUEEN_KEY, or a
random key if that is not set. With a COMMAND, dev picks free ports, and sets QUEEN_URL, QUEEN_KEY, the AWS
variables for an SQS client, and the cell's address in no_proxy. The command also receives SIGINT and SIGTERM,
and is killed 8 s after SIGTERM.

Exit codes
  0      success; for status, the cell is healthy
  1      the command failed
  2      the command line is invalid, or a settings file or certificate can't be read
  3      up, status: the cell runs, but is unhealthy; try: the verdict is FAIL
  4      status: the cell is not running
  127    dev: the COMMAND does not exist
  128+N  dev with a COMMAND: signal N stopped dev
  130    try was interrupted

Environment
  JAVA_HOME             the JDK to use
  QUEENCELL_HOME        the default of --home
  QUEENCELL_USER        the user that runs the services when root starts them (default queencell, created if missing)
  PGSS=1                up preloads pg_stat_statements
  QUEENCELL_AOT=0       start the JVMs without their ahead-of-time caches
  QUEENCELL_PATIENCE=N  multiply every timeout by N, for a slow machine
  QUEENCELL_INSTALL=0   never install a missing JDK, Maven or pg_dump into the cache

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
