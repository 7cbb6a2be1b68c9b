#!/usr/bin/env bash
# Runs load tests with more and more tenants, and reports how many tenants the cell can host for a year and what
# one costs. `measure.jar capacity` chooses the next test and evaluates the results; this script runs the tests.
# shellcheck source=/dev/null # checked on its own
source "$(dirname -- "$(readlink -f -- "${BASH_SOURCE[0]}")")/lib/prelude.sh"

SECONDS_DEFAULT=30 DRAIN_DEFAULT=15 WARMUP_DEFAULT=16
# One message a request, and a consumer that waits as long as the published clients do. -stagger applies with -crowd=false.
TENANT_LOAD=(-mode cloud -shared-queue -partitions 2 -push-batch 1 -consumers-per-tenant 1 -pop-batch 10 -pop-wait -pop-timeout 30000 -stagger -crowd)
QUICK_MINUTES=15 QUICK_SECONDS=20
# The end of the time limit is kept for the report, and for stopping or restoring the cell.
QUICK_ENDING_S=90
# An overloaded step waits up to three of these for its last pushes.
QUICK_TIMEOUT_MS=10000
# At half a message a second, the last tenant to arrive reaches both of its partitions.
FIRST_PUSHES_S=4

usage() {
  cat <<END
Usage: tools/capacity.sh [OPTIONS] [-- LOADER-OPTIONS…]

Finds how many tenants of one plan fit into the cell. With plan limits enforced, it raises the number of
tenants step by step until a step fails, and then tries numbers in between. It prints how many tenants fit
for a year by CPU, by memory and by disk, and the cost per tenant. It also writes report.html. The tenants
that it creates stay in the cell.

Tenants arrive during the ramp-up, each with its own connections, and latency counts from the first second.
With -- -crowd=false, the tenants share one connection pool instead, and latencies exclude the ramp-up.
The loader needs one file descriptor for each connected tenant, and another for each tenant that sends.
With TLS, it needs three times as many.

A step passes if:
  - every message is delivered,
  - no request is shed, is refused or fails, and
  - the p99 latency is within the limit, both over all messages and for 99% of the tenants.

A tenant's cost covers all five processes:
  - Memory is what the kernel charges, including the page cache.
  - Disk covers both databases. It assumes that consumers keep up, and that messages have the loader's size.
    Messages are kept for the plan's default retention, or without one, up to the plan's quota. The cell's
    fixed share of the disk includes the WAL, and the free space that its first watermark requires.
  - The price is divided in proportion to CPU.

--quick ends within $QUICK_MINUTES minutes, and prints the number of tenants and its precision, but not costs or disk.
  - It empties and warms up the broker only for the first step.
  - It creates each step's queues in an unmeasured run. A step after a failed one gets new queues, so that it
    inherits no backlog.
  - It narrows the gap between pass and failure to 12%, and repeats the lowest failed step.
  - When the time is up, it reports the gap so far. A build of the jars counts towards the time, but is not
    interrupted.

Options:
  --quick             search with a time limit; the defaults become --seconds $QUICK_SECONDS --refine 10
  --minutes N         the time limit of --quick                         (default $QUICK_MINUTES)
  --tls-cert FILE --tls-key FILE
                      TLS for a new cell; an existing cell keeps its TLS settings
  --plan CODE         the tenants' plan, which sets their rates         (default free)
  --p99-ms MS         the limit for the p99 latency                     (default 250)
  --price AMOUNT      the cell's monthly price
  --disk GIB          the disk size to plan for    (default: the free space of the cell's own PostgreSQL)
  --target WHAT       where to send the load: proxy, broker or both     (default proxy)
  --mix SHARES        the percentage of tenants of each kind            (default idle=90,active=9,limit=1)
                        silent  has no connection
                        idle    has one waiting consumer
                        active  sends at 60% of the plan's rate limit
                        limit   sends at the rate limit
  --tenant-rate N     messages/s of an active tenant, instead of those 60%
  --tenants A,B,C     the number of tenants in each step; replaces the next four options
  --from A --to B     the tenants in the first and the last step        (default 1000, 16000)
  --factor F          multiply the tenants by F for each step           (default 2)
  --step N            add N tenants for each step
  --refine N          extra steps between the last pass and the failure (default 2)
  --resume            continue the interrupted run in --out, keeping its finished points

$(point_usage)

Exit codes: 0 finished or out of time, and at least one step passed; 1 error; 2 invalid command line;
3 no step passed; 130 interrupted (finished points and the table are kept).

Example: tools/capacity.sh --cell-cpus 1 --cell-mem 4 --plan free --p99-ms 250 --price 6
         tools/capacity.sh --quick --mix active=100
END
}

begin() {
  begin_series --plan "$OPT_PLAN" --targets "$TARGETS" --drain "$OPT_DRAIN" --warmup "$OPT_WARMUP" ${OPT_QUICK:+--quick} "${PLAN_OPTIONS[@]}" -- "${AFTER[@]}"
}

# Each step makes the tenants that it lacks, so before the first step only the plan is read.
provision_all() { step "read the plan $OPT_PLAN" read_setting; }

read_setting() {
  local -a bounds=(--proxy-admin-url "http://127.0.0.1:$QUEENCELL_PORT_PROXY_ADMIN" --cell-mem "$QUEENCELL_PLANNED_MEM")
  add_given bounds disk
  if [[ -n $SERIES_DEADLINE ]]; then bounds+=(--deadline "$SERIES_DEADLINE"); fi
  "$QUEENCELL_ROOT/tools/tenant.sh" --home "$POINT_HOME" --json plans >"$WORK/plans.json" || die "the cell's plans can't be read"
  if [[ $QUEENCELL_PG_MODE != external ]]; then bounds+=(--disk-of "$POINT_HOME/pg"); fi
  STEP_NOTE=$(measure_jar capacity setting --out "$OUT" --plans "$WORK/plans.json" "${bounds[@]}" 2>"$WORK/error") ||
    die "$(head -n 1 -- "$WORK/error")"
}

# measure_next TENANTS LOADER-OPTION… RUN-ID
measure_next() {
  local -a load=("${TENANT_LOAD[@]}" -tenants-file "$POINT_HOME/$TENANTS_FILE" "${AFTER[@]}" "${@:2:$#-2}")
  if (($1 > PROVISIONED)); then
    step "create $1 tenants" provision "$1" -plan "$OPT_PLAN" -prefix "cap-$OPT_PLAN-" -file "$POINT_HOME/$TENANTS_FILE"
    PROVISIONED=$1
    stop_if_interrupted
  fi
  if [[ -z $OPT_QUICK ]]; then
    step "${!#}" measure_point "${!#}" 1 "${load[@]}"
    return 0
  fi
  if ! $WARMED; then
    step 'empty the broker' empty_broker
    step 'warm up under load' rehearse "$((2 * OPT_SECONDS))" "${load[@]}" -queue warm-up
    WARMED=true
  fi
  step "first pushes of $1 tenants" rehearse "$FIRST_PUSHES_S" "${load[@]}"
  step "${!#}" measure_warm "${!#}" "${load[@]}"
}

# rehearse SECONDS LOADER-OPTION…: a step's load, unmeasured. Half the rate leaves CPU for compilers and new
# queues. A failure ends nothing, since the step may be one that overloads the cell.
rehearse() {
  local rate
  rate=$(awk -v rate="$(last_option per-tenant-rate 1 "$@")" 'BEGIN {printf "%f", rate / 2}')
  child "$QUEENCELL_ROOT/loader.sh" --home "$POINT_HOME" "${@:2}" -per-tenant-rate "$rate" \
    -ramp-sec "$OPT_WARMUP" -duration "$((OPT_WARMUP + $1))" -drain "$OPT_DRAIN" -out "$WORK"
  stop_if_interrupted
  if ((STATUS != 0)); then STEP_NOTE="the loader ended with status $STATUS"; fi
}

# measure_warm RUN-ID LOADER-OPTION…
measure_warm() {
  measure_with_ramp "$@"
  note_point "$1"
}

take_quick_options() {
  if [[ -z $OPT_QUICK ]]; then
    if [[ -n $OPT_MINUTES ]]; then wrong_use '--minutes needs --quick'; fi
    return 0
  fi
  if [[ -n $OPT_PRICE$OPT_DISK ]]; then wrong_use "--quick measures no costs, so it can't be combined with --price or --disk"; fi
  refuse_loader_options queue
  : "${OPT_SECONDS:=$QUICK_SECONDS}" "${OPT_REFINE:=10}" "${OPT_MINUTES:=$QUICK_MINUTES}"
  check_whole --minutes "$OPT_MINUTES" 6 1440
  SERIES_DEADLINE=$((EPOCHSECONDS + OPT_MINUTES * 60 - QUICK_ENDING_S))
  TENANT_LOAD+=(-timeout "$QUICK_TIMEOUT_MS")
}

# A home remembers its certificate, so a measurement must not give an existing cell another one.
take_tls_options() {
  if [[ -z $OPT_TLS_CERT || -z $OPT_TLS_KEY ]]; then wrong_use '--tls-cert and --tls-key need each other'; fi
  resolve_home "$OPT_HOME"
  if [[ ! -e $QUEENCELL_HOME/cell.env ]]; then
    add_given UP_OPTIONS tls-cert tls-key
  elif [[ ! $OPT_TLS_CERT -ef $(load_cell_env && printf '%s' "${QUEENCELL_TLS_CERT:-}") ]]; then
    wrong_use "the cell in $QUEENCELL_HOME does not have this certificate; omit --tls-cert, or name another --home"
  fi
}

SERIES_DEFAULTS=take_quick_options
series_options ladder 'quick minutes= tls-cert= tls-key= plan= p99-ms= price= disk= target= mix= tenant-rate= tenants= from= to= factor= step= refine= --' "$@"
refuse_loader_options 'mode|tenants|tenants-file|active-tenants|active-fraction|busy-tenants|busy-rate'
if [[ -n $OPT_TLS_CERT$OPT_TLS_KEY ]]; then take_tls_options; fi
: "${OPT_PLAN:=free}"
if [[ ! $OPT_PLAN =~ ^[a-z0-9][a-z0-9-]{0,34}$ ]]; then wrong_use "--plan is '$OPT_PLAN'; it takes the code of a plan, see tools/tenant.sh plans"; fi
case ${OPT_TARGET:=proxy} in
  proxy | broker) TARGETS=$OPT_TARGET ;;
  both) TARGETS=proxy,broker ;;
  *) wrong_use "--target is '$OPT_TARGET'; it takes proxy, broker or both" ;;
esac
if [[ -n $OPT_DISK ]]; then check_decimal --disk "$OPT_DISK"; fi
if [[ -n $OPT_REFINE ]]; then check_whole --refine "$OPT_REFINE" 0 10; fi
if [[ -n $OPT_TENANTS ]]; then
  if [[ -n $OPT_FROM$OPT_TO$OPT_FACTOR$OPT_STEP ]]; then wrong_use "--tenants can't be combined with --from, --to, --step or --factor"; fi
  check_list "$OPT_TENANTS" check_decimal --tenants
fi
PLAN_OPTIONS=()
add_given PLAN_OPTIONS from to factor step p99-ms price tenant-rate
for ((one = 0; one < ${#PLAN_OPTIONS[@]}; one += 2)); do check_decimal "${PLAN_OPTIONS[@]:one:2}"; done
add_given PLAN_OPTIONS tenants refine mix
TENANTS_FILE=tenants-capacity-$OPT_PLAN.json PROVISIONED=0 WARMED=false NEEDS_ENFORCING=1 WRITES_REPORT=1
run_series capacity capacity
