#!/usr/bin/env bash
# Uses queues, looks into them and recovers them, by the routes that the console uses. This script finds the cell;
# QueueMain in cell.jar does the rest.
# shellcheck source=/dev/null # checked on its own
source "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/lib/prelude.sh"

usage() {
  cat <<'END'
Usage: tools/queue.sh COMMAND … [--json]

  list                       queues with backlog, dead letters and pauses
  partitions QUEUE [--partition NAME] [--limit N]
                             those with a backlog first, then the newest (20, at most 250); or one by name
  groups [QUEUE]             consumer groups, why each is stalled, its lease holder and last error
  peek QUEUE [--partition NAME] [--contains TEXT] [--id TRANSACTION-ID] [--limit N]
                             the newest messages (20); takes no lease
  push QUEUE --payload JSON [--partition NAME] [--id TRANSACTION-ID]
                             store a message
  pop QUEUE [--group NAME] [--partition NAME] [--limit N] [--wait]
                             lease messages (1); they are redelivered unless acknowledged.
                             Needs --group unless the default group exists; peek only looks
  ack PARTITION-ID --id TRANSACTION-ID --lease ID [--group NAME]
         [--status completed|failed|dlq] [--error TEXT]
                             acknowledge a message by the ids that pop shows
  configure QUEUE --options JSON
                             create a queue, or change the named options
  dead-letter QUEUE --partition NAME --offset N [--group NAME] --yes
                             send the group's first message of a partition to the dead letters
  end-lease QUEUE --partition NAME [--group NAME] [--lease ID] --yes
                             take the partition from its consumer; the messages are redelivered
  causes QUEUE [--group NAME]
                             all dead letters, counted by cause
  letters QUEUE [--cause TEXT] [--contains TEXT] [--group NAME] [--limit N]
                             the newest dead letters (20)
  replay QUEUE [--cause TEXT] [--group NAME] [--before TIME] [--limit N]
         [--to QUEUE | --all-groups] [--per-second N] [--wait]
                             start a job that replays dead letters (100 per second). If groups that
                             have not failed them read the queue, it needs --to or --all-groups;
                             --wait follows it, and Ctrl-C leaves it running
  jobs [QUEUE]               replay jobs and their progress
  stop JOB                   stop a replay job; the remaining dead letters stay
  pause QUEUE [--pops] [--pushes]
                             pause pops (the default), pushes, or both
  resume QUEUE [--pops] [--pushes]
                             resume both pops and pushes (the default), or one of them
  purge QUEUE [--partition NAME] --yes
                             delete all messages; options, groups and dead letters stay
  target [QUEUE]             the endpoint to which a queue's messages are POSTed, its state and last error
  set-target QUEUE [--to URL] [--secret-file FILE] [--headers-file FILE] [--timeout SECONDS]
         [--concurrency N] [--from all|new]
                             set or change it, or resume it. Without --secret-file (one or two lines),
                             a new host gets a new secret, shown once. Headers are lines of 'Name: value'
  test-target QUEUE [--payload JSON]
                             push {"test":true}, and wait for the outcome of its call
  remove-target QUEUE        stop calling the endpoint; the messages stay

  --home DIR                 the cell (default $QUEENCELL_HOME, else .cell beside the scripts)
  --cluster SLUG             call this cluster through the cell's proxy; needs an API key
  --key-file FILE            a cluster's API key, or the token of a broker at --url
  --tenant UUID              at the broker: the queues of this tenant
  --url URL                  a broker or proxy elsewhere, in place of --home
  --ca-file FILE             the certificate to trust for https
  --json                     print the response instead of a table

Exit codes: 0 done, 1 refused or failed, 2 bad command line.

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
