// The dead letters of SQS queues, which are the waiting messages of a dead-letter queue.
import {
  Empty,
  Loaded,
  Opens,
  Pager,
  Refresh,
  Section,
  Table,
  When,
  count,
  getExact,
  html,
  session,
  some,
  useLoad,
} from "../kit.js";
import { QueueLink } from "../parts/cluster.js";
import { preview } from "../parts/payload.js";
import { sourcesText } from "../parts/queue-list.js";
import { LastRedrive, Redrive } from "../parts/redrive.js";
import { Message } from "./messages.js";

/** @typedef {{ createdAt: string, headers?: string, data: string }} Letter */

const PAGE = 25;
const ALWAYS = new Date(0).toISOString();

/**
 * A redrive writes the message's history into its headers.
 * @param {Letter} letter
 * @returns {Record<string, string | undefined>}
 */
const historyOf = ({ headers = "{}" }) => JSON.parse(headers);

/** @type {import("../kit/sorting.js").Column<Letter>[]} */
const COLUMNS = [
  {
    title: "Moved at",
    cell: (letter) =>
      html`<${Opens} class="link" dialog=${Message} of=${letter}><${When} at=${letter.createdAt} /><//>`,
  },
  {
    title: "Source queue",
    cell(letter) {
      const source = historyOf(letter)["sqs-source-queue"];
      return source ? html`<${QueueLink} queue=${source} />` : "none: sent directly to this queue";
    },
  },
  { title: "Receives", kind: "number", cell: (letter) => historyOf(letter)["sqs-receives"] },
  { title: "Body", kind: "wide", cell: (letter) => preview(letter.data, true) },
];

/** @param {{ queue: import("../parts/queue-list.js").ListedQueue, query: Record<string, string> }} of the dead-letter queue */
export function SqsDeadLetters({ queue, query }) {
  const { name, sources, messages } = queue;
  const wanted = {
    queue: name,
    overallStatus: "pending",
    from: ALWAYS,
    after: query.after,
    limit: PAGE,
  };
  const canRedrive = sources.length > 0;
  const isEmpty = messages.pending === 0;
  const page = useLoad(() => getExact("/api/v1/messages", wanted), [wanted, isEmpty]);
  const redrive = html`<${Opens} class="primary" dialog=${Redrive} of=${{ queue }}>Redrive ${count(messages.pending)}<//>`;
  const empty = html`
    <${Empty} title=${isEmpty ? "No dead letters" : "No waiting message on this page"}>
      A message moves to ${name} when it has been received more often than its queue's redrive policy allows.
    <//>`;
  /** @param {{ messages: Letter[], next: string | null }} listing */
  const show = (listing) => html`
    <${Table} label="Messages of ${name}" dense columns=${COLUMNS} rows=${listing.messages} empty=${empty} />
    <${Pager} query=${query} next=${listing.next && { after: listing.next }} />`;
  return html`
    <${LastRedrive} key=${name} queue=${name} />
    <${Section} title="${some(messages.pending, "dead letter")} in ${name}"
      about="The SQS dead-letter queue of ${sourcesText(sources)}, newest first.${canRedrive ? "" : " To redrive its messages, make it the dead-letter queue of a redrive policy again."}"
      actions=${html`<${Refresh} />${session.may("admin") && canRedrive && !isEmpty && redrive}`}>
      <${Loaded} from=${page}>${show}<//>
    <//>`;
}
