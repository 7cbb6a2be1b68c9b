// Setting, changing and removing a queue's target. The browser makes the secret: no response has it.
import { Copy, Dialog, Field, del, html, put, route, useState } from "../kit.js";
import { requireQueue } from "./queue-list.js";
import { QUEUE_MODE, isWorkQueue } from "./delivery.js";

/** @typedef {import("./target-standing.js").Target} Target */
/** @typedef {{ name: string, delivery?: string, paused?: { pops: boolean }, groups: { name: string, delivery?: string, reason: string, lastAckAt: string | null, lastError: object | null }[], target?: Target }} Queue */

const SECRET_BYTES = 32;

const STARTS = [
  ["new", "Messages that are pushed from now on"],
  ["all", "All stored messages, including those that groups have completed"],
];

/** @param {string} queue */
export const targetPath = (queue) => route`/api/v1/resources/queues/${queue}/target`;

const newSecret = () =>
  `whsec_${btoa(String.fromCharCode(...crypto.getRandomValues(new Uint8Array(SECRET_BYTES))))}`;

/** @param {{ hint: string }} properties */
function SecretField({ hint }) {
  const [made] = useState(newSecret);
  const [secret, setSecret] = useState(made);
  return html`
    <${Field} label="Signing secret" name="secrets" required value=${made} hint=${hint}
      onInput=${(/** @type {{ target: HTMLInputElement }} */ event) => setSecret(event.target.value)} />
    <div class="actions"><${Copy} text=${secret}>Copy the secret<//></div>`;
}

/**
 * Reads lines of the form "Name: value".
 * @param {string} text
 */
function parseHeaders(text) {
  const lines = text.split("\n").filter((line) => line.trim());
  return Object.fromEntries(
    lines.map((line) => {
      const colon = line.indexOf(":");
      if (colon < 1) throw new Error("Write each header on a separate line, as Name: value.");
      return [line.slice(0, colon).trim(), line.slice(colon + 1).trim()];
    }),
  );
}

/** @param {string} url */
const hostOf = (url) => (URL.canParse(url) ? new URL(url).hostname : null);

/**
 * The API keeps what a change omits.
 * @param {Record<string, string>} values
 * @param {Record<string, string>} changes
 */
const bodyOf = ({ url, dropsQuery, secrets, headers, dropsHeaders, from }, changes) => ({
  url: dropsQuery ? url : changes.url,
  secrets: secrets ? [secrets.trim()] : undefined,
  headers: headers.trim() || dropsHeaders ? parseHeaders(headers) : undefined,
  timeoutSeconds: changes.timeoutSeconds && Number(changes.timeoutSeconds),
  concurrency: changes.concurrency && Number(changes.concurrency),
  from,
});

/**
 * Why the API would refuse a queue's first target; null if it takes one.
 * @param {Queue} queue
 */
export function obstacleTo(queue) {
  return queue.groups.some((group) => group.name === QUEUE_MODE && !isWorkQueue(group))
    ? "A target consumes as the default group, but that group uses the delivery mode span (cumulative acks), which targets do not support. First change the mode under Settings."
    : null;
}

/** @param {{ queue: Queue }} properties */
export function SetTarget({ queue: { name, delivery, groups, target } }) {
  const [{ url }, setValues] = useState({ url: target?.url ?? "" });
  // One host's secret and headers never go to another.
  const keeps = target && [null, hostOf(target.url)].includes(hostOf(url));
  const keptHeaders = keeps ? target.headerNames.join(", ") : "";
  const needsStart =
    !target && groups.length > 0 && groups.every((group) => group.name !== QUEUE_MODE);
  /** @type {(values: Record<string, string>, form: FormContext) => Promise<string>} */
  async function save(values, { changes }) {
    await requireQueue(name);
    const { host } = await put(targetPath(name), bodyOf(values, changes));
    return `The messages of ${name} go to ${host}.`;
  }
  return html`
    <${Dialog} title="Target of ${name}" action="Save" onSubmit=${save} onInput=${setValues}>
      <${Field} label="URL" name="url" type="url" required maxlength="2048" value=${target?.url}
        placeholder="https://shop.example.com/jobs/mail"
        hint=${target?.hasQuery && "The URL's query string is hidden. It is kept unless you change the URL."} />
      ${target?.hasQuery && url === target.url && html`<${Field} type="checkbox" name="dropsQuery" label="Remove the URL's query" />`}
      ${!keeps && html`<${SecretField} hint="Set it as QUEEN_TARGET_SECRET at the endpoint before you save. It is not shown again." />`}
      <${Field} label="Headers" name="headers" rows="2" placeholder="Authorization: Bearer …"
        hint=${keptHeaders ? `Leave it empty to keep ${keptHeaders}.` : "Optional: up to 8, one per line. Their values are not shown again."} />
      ${keptHeaders && html`<${Field} type="checkbox" name="dropsHeaders" label="Remove the current headers" />`}
      <div class="fields">
        <${Field} label="Time limit, seconds" name="timeoutSeconds" type="number" min="1" max="900" required value=${target?.timeoutSeconds ?? 120} />
        <${Field} label="Concurrent calls" name="concurrency" type="number" min="1" max="1000" required value=${target?.concurrency ?? 10} />
      </div>
      ${needsStart && html`<${Field} label="Messages to deliver" name="from" options=${STARTS} />`}
      ${!target && html`<p class="quiet">With a target, the retry limit is 12, and the backoff doubles from 5 s up to an hour. Values that you have set under Settings take precedence.</p>`}
      ${!isWorkQueue({ delivery }) && html`<p class="quiet">The target uses the delivery mode jobs: one call at a time in each named partition. If you need no ordering, first choose the mode shared under Settings.</p>`}
    <//>`;
}

/** @param {{ queue: Queue }} properties */
export function ReplaceSecret({ queue: { name } }) {
  /** @param {Record<string, string>} values */
  async function save({ secrets }) {
    await put(targetPath(name), { secrets: [secrets.trim()] });
    return "Calls are signed with the new secret. Remove the old one from the endpoint.";
  }
  return html`
    <${Dialog} title="New secret for ${name}" action="Sign with this secret" onSubmit=${save}>
      <p>First make the endpoint accept both secrets: add the new one to <code>QUEEN_TARGET_SECRET</code>, after a comma.</p>
      <${SecretField} hint="It is not shown again." />
    <//>`;
}

/** @param {{ queue: Queue }} properties */
export function RemoveTarget({ queue: { name } }) {
  const remove = () => del(targetPath(name)).then(() => `Removed the target of ${name}.`);
  return html`
    <${Dialog} title="Remove the target of ${name}" action="Remove target" danger onSubmit=${remove}>
      <p>The cell stops calling it, and deletes its secret and headers. The messages stay in the queue, for a worker or a new target.</p>
      <p>The retry limit and the backoff return to the queue's defaults, unless you have set them.</p>
    <//>`;
}
