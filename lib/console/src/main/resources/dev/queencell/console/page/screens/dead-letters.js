// @ts-nocheck
import {
  Empty,
  Field,
  Filters,
  Loaded,
  Opens,
  Pager,
  Refresh,
  Screen,
  Section,
  Table,
  When,
  count,
  cut,
  del,
  get,
  getExact,
  go,
  here,
  html,
  link,
  numbers,
  session,
  setQuery,
  some,
  useEffect,
  useLoad,
  usePoll,
} from "../kit.js";
import { deadLettersText, loadQueues } from "../parts/queue-list.js";
import { DeadLetter } from "../parts/dead-letter.js";
import { Export } from "../parts/export.js";
import { preview, useIsSqs } from "../parts/payload.js";
import { Destroy } from "../parts/queue-actions.js";
import { ReplayAll, Replays, causeText, coverText } from "../parts/replay.js";
import { groupName } from "../parts/standing.js";
import { SqsDeadLetters } from "./sqs-dead-letters.js";

const PAGE = 25;
const CAUSES_AT_ONCE = 6;
const ERROR_CHARS = 120;

const None = () => html`
  <${Empty} title="No dead letters">
    A message becomes a dead letter when it has failed more often than its queue's retry limit allows.
  <//>`;

function DeleteAll({ filter, n }) {
  const remove = async () =>
    `Deleted ${some((await del("/api/v1/dlq", filter)).deleted, "dead letter")}.`;
  return html`
    <${Destroy} title="Delete ${some(n, "dead letter")}" action="Delete" queue=${filter.queue} onSubmit=${remove}
      fields=${html`<pre class="code">${coverText(filter)}</pre>`}>
      The following dead letters are deleted, including any that arrived after this page was loaded.
    <//>`;
}

function Causes({ filter, causes: { signatures, signatureCount, rowsNow, groups } }) {
  const cause = ({ text }) =>
    html`<a href=${here({ cause: text })} title=${text}>${cut(causeText(text), ERROR_CHARS)}</a>`;
  const replay = ({ text, n }) => html`
    <${Opens} class="primary" dialog=${ReplayAll} of=${{ filter: { ...filter, signature: text }, n }}>
      Replay ${count(n)}
    <//>`;
  const columns = [
    { title: "Cause", kind: "wide", by: ({ text }) => text, cell: cause },
    numbers("Messages", ({ n }) => n),
    {
      title: "Share of total",
      cell: ({ share }) =>
        html`<progress class="bad" aria-label="Share of total" value=${share} />`,
    },
    {
      title: "Last failure",
      by: ({ newest }) => newest,
      cell: ({ newest }) => html`<${When} at=${newest} />`,
    },
    session.may("admin") && { title: "Actions", kind: "buttons", cell: replay },
  ];
  const only = ({ group, n }) =>
    html`<a class="button" href=${here({ group })}>Only ${groupName(group)} (${count(n)})</a>`;
  const actions = html`
    ${groups.length > 1 && groups.map(only)}
    ${filter.consumerGroup && html`<a class="button" href=${here({ group: null })}>All groups</a>`}
    <${Refresh} />`;
  const whose = filter.consumerGroup ? ` of ${groupName(filter.consumerGroup)}` : "";
  const title = `${some(rowsNow, "dead letter")}${whose}, ${some(signatureCount, "cause")}`;
  const cutOff =
    signatureCount > signatures.length ? ` These are the ${signatures.length} most frequent.` : "";
  return html`
    <${Section} title=${title} actions=${actions}
      about="Errors that differ only in numbers and ids are grouped as one cause.${cutOff}">
      <${Table} label="Causes" columns=${columns} rows=${signatures} id=${({ text }) => text}
        size=${CAUSES_AT_ONCE} marked=${({ text }) => text === filter.signature}
        empty=${html`<${None} />`} />
    <//>`;
}

/** A Python traceback names its exception behind its last frame. */
const gistOf = (error) =>
  error.includes("Traceback (most recent call last):\n")
    ? error
        .split('\n  File "')
        .at(-1)
        .replace(/^.*\n( .*\n)*/, "")
    : error;

const open = (letter) =>
  html`<${Opens} class="link" dialog=${DeadLetter} of=${{ letter }}><${When} at=${letter.failedAt} /><//>`;

const letterColumns = (isSqs) => [
  { title: "Failed at", cell: open },
  { title: "Group", cell: (letter) => groupName(letter.consumerGroup) },
  { title: "Retries", kind: "number", cell: (letter) => count(letter.retryCount) },
  { title: "Error", cell: (letter) => cut(gistOf(letter.errorMessage ?? ""), ERROR_CHARS) },
  { title: "Payload", cell: (letter) => preview(letter.data, isSqs(letter.queue)) },
];

function Letters({ filter, n, query }) {
  const offset = Number(query.offset ?? 0);
  const errorContains = query.error;
  const page = useLoad(
    () => getExact("/api/v1/dlq", { ...filter, errorContains, limit: PAGE, offset }),
    [filter, errorContains, offset],
  );
  const columns = letterColumns(useIsSqs());
  const of = { filter, n };
  // Export and deletion go by cause: beside a search they would take more than is listed.
  const listsAll = n > 0 && !errorContains;
  const mayReplay = session.may("admin") && page.data?.messages.length > 0;
  const actions = html`
    ${filter.signature != null && html`<a class="button" href=${here({ cause: null })}>All causes</a>`}
    ${listsAll && html`<${Opens} dialog=${Export} of=${of}>Export<//>`}
    ${mayReplay && html`<${Opens} dialog=${ReplayAll} of=${listsAll ? of : { filter: { ...filter, errorContains } }}>Replay all matching<//>`}
    ${listsAll && session.may("admin") && html`<${Opens} class="destroys" dialog=${DeleteAll} of=${of}>Delete all matching<//>`}`;
  const show = ({ messages }) => html`
    <${Table} label="Dead letters" columns=${columns} rows=${messages} />
    <${Pager} query=${query} next=${(errorContains ? messages.length === PAGE : offset + messages.length < n) && { offset: offset + messages.length }} />`;
  return html`
    <${Section} title=${coverText(filter)} actions=${actions}
      about="${errorContains ? "Matching dead letters" : some(n, "dead letter")}, newest first.">
      <${Filters} action="Search"><${Field} label="Error contains" name="error" value=${errorContains} maxlength="256" /><//>
      <${Loaded} from=${page}>${show}<//>
    <//>`;
}

function NativeDeadLetters({ query }) {
  const scope = { queue: query.queue, consumerGroup: query.group };
  const filter = { ...scope, signature: query.cause };
  const loaded = useLoad(() => get("/api/v1/analytics/dlq-signatures", scope), [scope]);
  function show(causes) {
    const chosen = causes.signatures.find(({ text }) => text === query.cause);
    const n = query.cause == null ? causes.rowsNow : (chosen?.n ?? 0);
    return html`
      <${Causes} filter=${filter} causes=${causes} />
      ${causes.rowsNow > 0 && html`<${Letters} filter=${filter} n=${n} query=${query} />`}`;
  }
  return html`<${Replays} key=${query.queue} queue=${query.queue} /><${Loaded} from=${loaded}>${show}<//>`;
}

/** An SQS queue shows those in its dead-letter queue, and any that a native group has left. */
export function DeadLettersOf({ queues, query }) {
  const named = (name) => queues.find((queue) => queue.name === name);
  const queue = named(query.queue);
  const holders = [queue, named(queue?.sqs?.deadLetterQueue)].filter(
    (holder) => holder?.isDeadLetterQueue,
  );
  return html`
    ${holders.map((holder) => html`<${SqsDeadLetters} key=${holder.name} queue=${holder} query=${query} />`)}
    ${(holders.length === 0 || queue.messages.deadLetter > 0) && html`<${NativeDeadLetters} query=${query} />`}`;
}

export default function DeadLetters({ query }) {
  const loaded = usePoll(loadQueues);
  const queues = (loaded.data ?? [])
    .filter(({ name, deadLetters }) => deadLetters > 0 || name === query.queue)
    .sort((a, b) => b.deadLetters - a.deadLetters);
  useEffect(() => {
    if (!query.queue && queues.length > 0) setQuery({ queue: queues[0].name });
  }, [query.queue, loaded.data]);
  const picker =
    queues.length > 0 &&
    html`
    <${Field} label="Queue" value=${query.queue}
      options=${queues.map((queue) => [queue.name, `${queue.name} (${deadLettersText(queue)})`])}
      onChange=${(event) => go(link("dead-letters", { queue: event.target.value }))} />`;
  const show = () =>
    query.queue
      ? html`<${DeadLettersOf} queues=${loaded.data} query=${query} />`
      : queues.length === 0 && html`<${Replays} /><${None} />`;
  return html`
    <${Screen} title="Dead letters" about="See why messages failed, fix the cause, and replay them." actions=${picker}>
      <${Loaded} from=${loaded}>${show}<//>
    <//>`;
}
