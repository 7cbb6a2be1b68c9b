// @ts-nocheck
import {
  Dialog,
  Empty,
  Facts,
  Filters,
  Loaded,
  Opens,
  Pager,
  Screen,
  Table,
  When,
  curl,
  del,
  get,
  html,
  link,
  notify,
  numbers,
  route,
  session,
  upcoming,
  useLoad,
  usePoll,
} from "../kit.js";
import { QueueField } from "../parts/cluster.js";
import { MessageHeaders, Payload } from "../parts/payload.js";
import { SCHEDULE_COLUMNS, scheduleFacts } from "../parts/schedule.js";
import {
  NewTimerButtons,
  editTimer,
  firingTime,
  kindOf,
  payloadText,
  timerPath,
} from "../parts/timer-form.js";

/** A payload that is compressed or encrypted is shown as the API gives it. */
function payloadOf(timer) {
  const json = payloadText(timer);
  return json ? { json } : { title: "Payload, in base64", json: JSON.stringify(timer.payload) };
}

function Timer(listed) {
  function show(timer) {
    if (!timer.found) return html`<p>The timer has fired or was cancelled.</p>`;
    const facts = {
      Fires: `${firingTime(timer)}, ${upcoming(timer.deliverAt)}`,
      ...(timer.cron && scheduleFacts(timer)),
      Partition: timer.partition,
      "Deduplication id": timer.txn,
      Attempts: timer.attempts,
      "Last error": timer.lastError ?? "none",
    };
    return html`<${Facts} of=${facts} /><${MessageHeaders} of=${JSON.stringify(timer.headers)} /><${Payload} ...${payloadOf(timer)} />`;
  }
  return html`
    <${Dialog} title=${listed.timerKey} drawer>
      <${Loaded} from=${useLoad(() => get(timerPath(listed)))}>${show}<//>
    <//>`;
}

function Cancel(timer) {
  const kind = kindOf(timer);
  async function cancel() {
    const { status } = await del(timerPath(timer));
    return status === "cancelled"
      ? `Cancelled the ${kind}.`
      : `The ${kind} no longer exists, and may have fired.`;
  }
  return html`
    <${Dialog} title="Cancel ${timer.timerKey}" action="Cancel the ${kind}" dismiss="Keep it" danger onSubmit=${cancel}>
      <p>${timer.cron ? `The schedule will not run again. The messages of earlier runs stay in ${timer.queue}.` : `The timer's message will not be pushed to ${timer.queue}.`}</p>
    <//>`;
}

function TimersOf({ query }) {
  const { queue, after } = query;
  const page = usePoll(() => get(route`/api/v1/timers/${queue}`, { after, order: "due" }), [query]);
  const buttons = (timer) => html`
    <button onClick=${() => editTimer(timer).catch((error) => notify(error.message))}>Edit</button>
    <${Opens} class="destroys" dialog=${Cancel} of=${timer}>Cancel<//>`;
  const columns = (rows) => [
    {
      title: "Key",
      cell: (timer) =>
        html`<${Opens} class="link" dialog=${Timer} of=${timer}>${timer.timerKey}<//>`,
    },
    { title: "Fires at", cell: firingTime },
    ...(rows.some((timer) => timer.cron) ? SCHEDULE_COLUMNS : []),
    { title: "Partition", cell: (timer) => timer.partition },
    session.mayWriteState() && { title: "Actions", kind: "buttons", cell: buttons },
  ];
  const example = {
    op: "schedule",
    queue,
    timerKey: "first",
    delayMs: 3_600_000,
    txn: "first",
    payload: btoa("{}"),
  };
  const empty = html`
    <${Empty} title="No timers for ${queue}" command=${curl("/api/v1/timers", JSON.stringify({ operations: [example] }))}>
      This timer fires in an hour:
    <//>`;
  const show = ({ rows, truncated, nextAfter }) => html`
    <${Table} label="Timers" columns=${columns(rows)} rows=${rows} id=${(timer) => timer.timerKey} empty=${empty} />
    <${Pager} query=${query} next=${truncated && { after: nextAfter }} />`;
  return html`<${Loaded} from=${page}>${show}<//>`;
}

const QUEUE_COLUMNS = [
  {
    title: "Queue",
    by: (row) => row.queue,
    cell: ({ queue }) => html`<a href=${link("timers", { queue })}>${queue}</a>`,
  },
  numbers("Timers", (row) => row.timers),
  {
    title: "Next due",
    by: (row) => row.nextDueAt,
    cell: (row) => html`<${When} at=${row.nextDueAt} />`,
  },
];

function QueuesWithTimers() {
  const show = ({ queues, truncated }) => html`
    <${Table} label="Queues with timers" columns=${QUEUE_COLUMNS} rows=${queues} id=${(row) => row.queue}
      empty=${html`<${Empty} title="No queue has timers">Enter a queue name to see how to create one.<//>`} />
    ${truncated && html`<p class="quiet">More queues have timers. Enter a queue name to see its timers.</p>`}`;
  return html`<${Loaded} from=${usePoll(() => get("/api/v1/timers"))}>${show}<//>`;
}

export default function Timers({ query }) {
  return html`
    <${Screen} title="Timers" about="Messages that the broker will push later, once or on a schedule, next due first."
      actions=${html`<${NewTimerButtons} queue=${query.queue} />`}>
      <${Filters}><${QueueField} value=${query.queue} /><//>
      ${query.queue ? html`<${TimersOf} query=${query} />` : html`<${QueuesWithTimers} />`}
    <//>`;
}
