#!/usr/bin/env bash
# What an operator does with tenants: make, look, limit, key, bill, end. Where the tenant state is and
# the token that opens it come from the cell's home, so that nobody types a secret.
# shellcheck source=/dev/null # checked on its own
source "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/lib/prelude.sh"

usage() {
  cat <<'END'
Usage: tools/tenant.sh [--home DIR] COMMAND … [--json]

  create SLUG [--name TEXT] [--cluster SLUG] [--plan CODE] [--cell SLUG] [--email ADDRESS]
         [--password-file FILE]     create a tenant with a cluster and an API key (shown only once)
  list [--search TEXT] [--idle-days N] [--rows N] [--after SLUG]
                                    all tenants by slug; with --rows, one page
  top [--search TEXT] [--sort COLUMN] [--troubled] [--idle-days N] [--rows N] [--offset N]
                                    clusters with backlog, rate, dead letters and refusals, worst first
  find EMAIL | SLUG                 tenants, deleted ones too, with billing contacts and accepted terms
  show SLUG                         a tenant and its clusters
  plans [CODE]                      the plans, and the unbatched messages per second that each allows;
                                    with CODE, every limit of that plan
  define-plan CODE [LIMIT=VALUE …] [FEATURE=on|off …] [--like CODE] [--class shared|dedicated]
                                    create a plan, or change it for all its clusters; a new plan
                                    starts from --like, else without limits
  delete-plan CODE                  delete a plan that no cluster uses
  plan CLUSTER CODE                 move a cluster to another plan
  override CLUSTER LIMIT=VALUE …    VALUE is a number, 'unlimited', or 'plan' for the plan's own;
                                    --clear drops all overrides first
  override CLUSTER FEATURE=on|off|plan …
                                    grant or withhold kv, timers, ephemeral, streams, traces, sqs
  grace | suspend | resume SLUG     refuse a tenant's pushes | refuse its requests | allow all again
  reopen SLUG                       reopen a tenant closed by an admin or as idle, within seven days
  block | unblock CLUSTER           refuse or allow the pushes of one cluster
         [--reason TEXT]            with grace, suspend and block: the reason shown to the tenant
  key CLUSTER [--name TEXT] [--scopes produce,consume,admin,read]
                                    create an API key, with its SQS credentials
  keys CLUSTER                      list the cluster's API keys
  rotate KEY-ID [--overlap SECONDS] replace an API key; the old one works during the overlap (a day)
  revoke KEY-ID                     revoke an API key, with immediate effect
  user SLUG EMAIL [--password-file FILE]
                                    create an account in a tenant, or set its password
  users SLUG                        a tenant's accounts, also those without a role
  delete-user EMAIL [--tenant SLUG] delete an account, except an operator or a cluster's last admin
  reset-second-factor EMAIL [--tenant SLUG]
                                    for a person who has lost the device and the recovery codes
  member CLUSTER EMAIL ROLE         admin, producer, consumer, viewer, or none
  members CLUSTER
  link CLUSTER EMAIL [--invite ROLE] [--copy]
                                    a one-time link that resets a password, or invites; it is
                                    printed if the cell can't send mail, or with --copy
  sign-up [off|code|open] [--plan CODE] [--per-day N] [--contact TEXT] [--terms-file FILE]
          [--service-name TEXT] [--new-code]
                                    show or change self-service sign-up; a code is shown only once.
                                    The terms of service can have up to 30,000 characters
  sign-up-link REQUEST-ID           print a pending sign-up's link, if the cell can't send mail
  mail                              sent and failed mails, and the last error
  incidents CLUSTER [--mail on|off] stalled groups, new dead letters and skipping schedules
  usage SLUG [--month 2026-11]      a tenant's usage in a month, for its invoice
  export [--month 2026-11]          a month of all tenants, deleted ones too, as CSV
  audit SLUG [--rows N]             the audit log, newest first
  enforce on | off | default        enforce plan limits at all proxies; default: each proxy's setting
  cells                             all cells, with their brokers and their number of clusters
  cell CELL BROKER-URL … [--capacity N] [--class shared|dedicated] [--secret-file FILE]
                                    register a cell, or replace its brokers
  move CLUSTER CELL [--max-seconds N] [--drop-ephemeral]
                                    move a cluster with its data; its requests wait during the copy
  purge SLUG --yes                  lock a tenant out, and delete its messages at the broker
  delete SLUG --yes [--force]       purge, then delete the tenant; --force skips the purge

--home is the cell's home (default $QUEENCELL_HOME, else .cell beside the scripts). --json prints the
response instead of a table. Exit codes: 0 done, 1 refused or failed, 2 bad command line.

Example: tools/tenant.sh create acme --plan dev --email ann@acme.example
END
}

home=''
words=()
while (($# > 0)); do
  case $1 in
    --home)
      home=${2:-}
      if [[ -z $home ]]; then wrong_use "--home needs a value"; fi
      shift
      ;;
    --home=*) home=${1#--home=} ;;
    *) words+=("$1") ;;
  esac
  shift
done
take_help 'name= cluster= plan= cell= email= password-file= scopes= overlap= month= rows= capacity= class= secret-file= max-seconds= search= after= sort= offset= like= invite= copy reason= idle-days= per-day= contact= service-name= mail= terms-file= new-code troubled drop-ephemeral clear yes force json' "${words[@]}"
if ((${#words[@]} == 0)); then
  usage >&2
  exit 2
fi
resolve_home "$home"
need_cell
find_jdk
# The jar that the cell runs, else the one that was built.
jar=$QUEENCELL_HOME/lib/state-db.jar
if [[ ! -r $jar ]]; then jar=$(jar_path state-db); fi
if [[ ! -r $jar ]]; then die "no state-db.jar in the cell, and none is built" "$(quoted "$QUEENCELL_ROOT/vm-cell.sh" up)"; fi
token=$(secret_file admin-token)
if [[ ! -r $token ]]; then die "can't read $token; only the user that the cell runs as, and root, can"; fi
# The address in the SQS command that is printed with a new key.
export QUEENCELL_PROXY_URL
exec "$JAVA" -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Xmx128m -cp "$jar" dev.queencell.state.cli.TenantCommand \
  --state-url "$QUEENCELL_STATE_URL" --admin-token-file "$token" "${words[@]}"
