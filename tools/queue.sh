#!/usr/bin/env bash
# Uses, inspects and repairs queues through the same routes as the console. This script locates the cell, and
# QueueMain in cell.jar does the rest.
# shellcheck source=/dev/null # checked on its own
source "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/lib/prelude.sh"

usage() {
  cat <<'END'
Usage: tools/queue.sh COMMAND … [--json]

Queues and consumer groups
  list                       list the queues, with their backlog, dead letters and pauses
  partitions QUEUE [--partition NAME] [--limit N]
                             list the partitions: first those with a backlog, then the newest
                             (default 20, at most 250); --partition shows only that one
  groups [QUEUE]             list the consumer groups, with their lease holders, their last errors,
                             and the reason why a group is stalled
  configure QUEUE --options JSON
                             create a queue, or change the given options
  pause QUEUE [--pops] [--pushes]
                             pause pops (the default), pushes, or both
  resume QUEUE [--pops] [--pushes]
                             resume both pops and pushes (the default), or one of them
  purge QUEUE [--partition NAME] --yes
                             delete all messages, but keep the options, groups and dead letters

Messages
  peek QUEUE [--partition NAME] [--contains TEXT] [--id TRANSACTION-ID] [--limit N]
                             show the newest messages (default 20) without leasing them
  push QUEUE --payload JSON [--partition NAME] [--id TRANSACTION-ID]
                             publish a message
  pop QUEUE [--group NAME] [--partition NAME] [--limit N] [--wait]
                             lease messages (default 1), which are redelivered unless you acknowledge
                             them; requires --group unless the queue has the default group
  ack PARTITION-ID --id TRANSACTION-ID --lease ID [--group NAME]
         [--status completed|failed|dlq] [--error TEXT]
                             acknowledge a message, using the ids that pop prints
  end-lease QUEUE --partition NAME [--group NAME] [--lease ID] --yes
                             revoke a consumer's lease on the partition, so that its messages are redelivered

Dead letters
  dead-letter QUEUE --partition NAME --offset N [--group NAME] --yes
                             dead-letter the group's first message in a partition
  causes QUEUE [--group NAME]
                             count all dead letters by cause
  letters QUEUE [--cause TEXT] [--contains TEXT] [--group NAME] [--limit N]
                             show the newest dead letters (default 20)
  replay QUEUE [--cause TEXT] [--group NAME] [--before TIME] [--limit N]
         [--to QUEUE | --all-groups] [--per-second N] [--wait]
                             start a job that replays dead letters (default 100 per second). If a group
                             that did not fail the messages would get them again, pass --to for another
                             queue, or --all-groups to accept that. --wait shows the job's progress, and
                             Ctrl-C leaves the job running
  jobs [QUEUE]               list the replay jobs and their progress
  stop JOB                   stop a replay job, and keep the remaining dead letters

Targets (webhooks, to which the cell POSTs a queue's messages)
  target [QUEUE]             show the target's URL, state and last error
  set-target QUEUE [--to URL] [--secret-file FILE] [--headers-file FILE] [--timeout SECONDS]
         [--concurrency N] [--from all|new]
                             create, change or resume a target. --secret-file has one or two secrets,
                             one per line. Without it, a new host gets a new secret, which is shown
                             only once. --headers-file has lines of the form 'Name: value'
  test-target QUEUE [--payload JSON]
                             push a test message (default {"test":true}), and wait for the call's result
  remove-target QUEUE        stop calling the endpoint, and keep the messages

Options
  --home DIR                 the cell's data directory (default: $QUEENCELL_HOME, else .cell beside the scripts)
  --cluster SLUG             use this cluster (a tenant's namespace) through the proxy; requires an API key
  --key-file FILE            a file with the cluster's API key, or with the token of a broker at --url
  --tenant UUID              use this tenant's queues directly at the broker
  --url URL                  use the broker or proxy at this URL, in place of --home
  --ca-file FILE             the certificate to trust for HTTPS
  --json                     print the JSON response instead of a table

Exit codes: 0 success, 1 refused or failed, 2 invalid command line.

Example: tools/queue.sh replay orders --cause 'timeout after <n> ms' --per-second 500 --wait
END
}

take_options 'home= cluster= key-file= tenant= url= ca-file= json partition= group= contains= id= limit= offset= lease= cause= before= to= per-second= payload= options= status= error= secret-file= headers-file= timeout= concurrency= from= all-groups wait pops pushes yes' 2 "$@"
if ((${#WORDS[@]} == 0)); then
  usage >&2
  exit 2
fi
if [[ -z $OPT_URL ]]; then resolve_home "$OPT_HOME"; else QUEENCELL_HOME=/nonexistent; fi
find_jdk
if [[ ! -f $(tools_jar_path) ]]; then need_built cell; fi
queue=("$JAVA" "${CELL_JVM[@]}" -cp "$(tools_jar_path)" dev.queencell.cell.queue.QueueMain --patience "$PATIENCE")
if [[ -z $OPT_URL ]]; then
  # A wrong command line is told before a missing cell.
  if [[ ! -e $QUEENCELL_HOME/up ]]; then "${queue[@]}" --check "$@" || exit; fi
  need_running_cell "$QUEENCELL_HOME"
  queue+=(--broker-url "$QUEENCELL_BROKER_URL" --proxy-url "$QUEENCELL_PROXY_URL")
  if [[ -r ${QUEENCELL_BROKER_TOKEN_FILE:-} ]]; then queue+=(--broker-token-file "$QUEENCELL_BROKER_TOKEN_FILE"); fi
fi
exec "${queue[@]}" "$@"
