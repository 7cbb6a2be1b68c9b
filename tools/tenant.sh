#!/usr/bin/env bash
# The operator's command line for tenants, plans, API keys, accounts, billing and cells. It reads the tenant-state
# service's URL and admin token from the cell's home, so that nobody has to type a secret.
# shellcheck source=/dev/null # checked on its own
source "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/lib/prelude.sh"

usage() {
  cat <<'END'
Usage: tools/tenant.sh [--home DIR] COMMAND … [--json]

A cluster is a tenant's namespace of queues. SLUG is a tenant's short name, and CLUSTER is a cluster's.
A cell is one Queen Cell installation, and a plan is a set of limits.

Tenants and clusters
  create SLUG [--name TEXT] [--cluster SLUG] [--plan CODE] [--cell SLUG] [--email ADDRESS]
         [--password-file FILE]     create a tenant with a cluster and an API key; the key is shown only once
  list [--search TEXT] [--idle-days N] [--rows N] [--after SLUG]
                                    list all tenants, sorted by slug; with --rows, list one page
  top [--search TEXT] [--sort COLUMN] [--troubled] [--idle-days N] [--rows N] [--offset N]
      [--status grace|push_blocked|suspended|deleting]
                                    list clusters with their backlog, traffic, waiting time, dead letters
                                    and refused requests, worst first. TEXT may be a cluster's UUID.
                                    COLUMN is trouble, load, tenant, cluster, plan_code, backlog,
                                    msgs_per_sec, reqs_per_sec, bytes_per_sec, wait_ms, dead_letters,
                                    refusals, retained_bytes or idle_days. Rates and refusals cover the
                                    current and the previous minute. The brokers' figures are up to
                                    ten seconds old
  find EMAIL | SLUG                 find tenants, including deleted ones, with their billing contacts
                                    and accepted terms of service
  show SLUG                         show a tenant and its clusters
  incidents CLUSTER [--mail on|off] list stalled groups, new dead letters and schedules that skip runs
  audit SLUG [--rows N]             show the audit log, newest first

Plans and limits
  plans [CODE]                      list the plans, with the unbatched messages per second that each allows;
                                    with CODE, show every limit of that plan
  define-plan CODE [LIMIT=VALUE …] [FEATURE=on|off …] [--like CODE|none] [--class shared|dedicated]
                                    create a plan, or change it for all its clusters. A new plan requires
                                    --like, which names the plan to copy, or 'none' for no limits
  delete-plan CODE                  delete a plan that no cluster uses
  plan CLUSTER CODE                 move a cluster to another plan
  override CLUSTER LIMIT=VALUE …    override a plan's limits for one cluster. VALUE is a number, 'unlimited',
                                    or 'plan' for the plan's value. --clear first removes all overrides
  override CLUSTER FEATURE=on|off|plan …
                                    enable or disable kv, timers, ephemeral, streams, traces, sqs or targets
  enforce on | off | default        turn the enforcement of plan limits on or off at all proxies;
                                    with 'default', each proxy follows its own setting

Suspension and deletion
  grace | suspend | resume SLUG     set a tenant's status: grace refuses pushes, suspend refuses all
                                    requests, and resume allows all requests
  block | unblock CLUSTER           block or unblock the pushes of one cluster
         [--reason TEXT]            with grace, suspend and block: the reason that the tenant sees, up to
                                    200 characters; without it, the previous reason is cleared
  reopen SLUG                       reopen a tenant within seven days after it was closed
  delete-cluster CLUSTER --yes      delete one cluster with its messages and API keys, but keep its tenant
  purge SLUG --yes                  refuse a tenant's requests, and delete all its messages
  delete SLUG --yes [--force]       purge a tenant, then delete it; --force skips the purge

API keys
  key CLUSTER [--name TEXT] [--scopes produce,consume,admin,read | --grants JSON]
                                    create an API key with its SQS credentials. Grants restrict the key to
                                    named queues: '[{"queue":"orders.*","ops":["produce"]}]'
  keys CLUSTER                      list a cluster's API keys
  rotate KEY-ID [--overlap SECONDS] replace an API key; the old key works during the overlap (default: a day)
  revoke KEY-ID                     revoke an API key immediately

User accounts
  user SLUG EMAIL [--password-file FILE]
                                    create an account in a tenant, or set its password
  users SLUG                        list a tenant's accounts, including those without a role
  delete-user EMAIL [--tenant SLUG] delete an account, unless it is an operator or a cluster's last admin
  reset-second-factor EMAIL [--tenant SLUG]
                                    remove the second factor of a user who has lost both the device and
                                    the recovery codes
  operator EMAIL on|off [--keep-passwords]
                                    grant or remove operator rights. 'off' also revokes the passwords that
                                    the operator may know, unless you pass --keep-passwords
  member CLUSTER EMAIL ROLE         set a member's role: admin, producer, consumer, viewer or none
  members CLUSTER                   list a cluster's members
  link CLUSTER EMAIL [--invite ROLE] [--copy]
                                    email a one-time link for a password reset or an invitation. With --copy,
                                    or if the cell has no SMTP server, the link is printed instead

Sign-up and billing
  sign-up [off|code|open] [--plan CODE] [--per-day N] [--contact TEXT] [--terms-file FILE]
          [--service-name TEXT] [--new-code]
                                    show or change the sign-up settings. An invitation code is shown
                                    only once. The terms of service can have up to 30,000 characters
  sign-up-link REQUEST-ID           print the link of a sign-up request that was not emailed
  mail                              show the numbers of sent and failed emails, and the last error
  usage SLUG [--month 2026-11]      show a tenant's monthly usage, for an invoice
  export [--month 2026-11]          export the monthly usage of all tenants, including deleted ones, as CSV.
                                    A name that looks like a spreadsheet formula gets a leading apostrophe

Several cells
  cells                             list all cells, with their brokers and their number of clusters
  cell CELL BROKER-URL … [--capacity N] [--class shared|dedicated] [--secret-file FILE]
                                    register a cell, or replace its brokers (1 to 8, which share a database).
                                    N is the maximum number of clusters, and 0 admits no new ones. FILE has
                                    the broker's token, or an admin's JWT if the brokers require one
  cell CELL --remove                remove a cell that has no cluster. If the cell does not respond, this
                                    also unblocks the moves that are waiting for it
  move CLUSTER CELL [--max-seconds N] [--drop-ephemeral]
                                    move a cluster with all its data to another cell. Its requests wait
                                    during the final pass of the copy, for at most N seconds (default 300,
                                    up to 3600). Each earlier pass may take ten times as long.
                                    --drop-ephemeral accepts that ephemeral queues arrive empty
  drain CELL [--max-seconds N] [--drop-ephemeral]
                                    set a cell's capacity to 0, and move its clusters to the other cells

Restores
  restore CLUSTER BACKUP [--until TIME|latest] [--from-archive DIR] [--as SLUG] [--tenant SLUG]
          [--scratch DIR] [--cell-cpus N] [--cell-mem G] [--without-key] [--secret-file FILE]
                                    restore CLUSTER from a backup into a new cluster. BACKUP is one backup,
                                    or a folder of backups, of which the newest is used. If the cluster's
                                    tenant was deleted, the tenant is restored too.
                                      --until        replay the archived WAL up to TIME, which needs a zone
                                      --as           the new cluster's name (default CLUSTER-restored)
                                      --tenant       restore into another tenant
                                      --scratch      the folder for the temporary cell that reads the backup
                                                     (default: inside the home, with 1 CPU and 2 GiB)
                                      --secret-file  as for the command 'cell'
  postpone-deletions                after a restore: restart the seven days in which closed tenants can be
                                    reopened, and count every tenant as active today
  cells --check                     after a restore: compare the tenant state with the brokers' data. It fails
                                    if a cluster's data is not in its assigned cell, or a cell does not respond
  repoint CLUSTER CELL              assign a cluster to the cell that has its data, or accept the loss of
                                    that data; nothing is copied or deleted
  delete-stale CLUSTER CELL --yes   delete an outdated copy of a cluster, as listed by cells --check

Options
  --home DIR                        the cell's data directory (default: $QUEENCELL_HOME, else .cell beside the scripts)
  --json                            print the JSON response instead of a table

The commands are idempotent, except that key, link, sign-up-link and sign-up --new-code issue a new secret
each time.

Exit codes: 0 success, 1 refused or failed, 2 invalid command line.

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
take_help 'name= cluster= plan= cell= email= password-file= scopes= grants= overlap= month= rows= capacity= class= secret-file= max-seconds= search= after= sort= status= offset= like= invite= copy reason= idle-days= per-day= contact= service-name= mail= terms-file= tenant= scratch= until= from-archive= as= cell-cpus= cell-mem= without-key keep-passwords new-code troubled drop-ephemeral check remove clear yes force json' "${words[@]}"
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
TENANT_COMMAND=("$JAVA" -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Xmx128m -cp "$jar" dev.queencell.state.cli.TenantCommand
  --state-url "$QUEENCELL_STATE_URL" --admin-token-file "$token")
if [[ ${words[0]} == restore ]]; then
  restore_cluster "${words[@]:1}"
  exit
fi
exec "${TENANT_COMMAND[@]}" "${words[@]}"
