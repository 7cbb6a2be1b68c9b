// @ts-nocheck
// Payloads as a tree, or as they are stored. Each is given as JSON text. Large ones unfold on request.
import {
  Code,
  Copy,
  Field,
  Section,
  count,
  cut,
  faultOf,
  hasMembers,
  html,
  membersOf,
  useMemo,
  useState,
} from "../kit.js";
import { useQueues } from "./queue-list.js";

const PREVIEW_CHARS = 90;
const STRING_CHARS = 600;
const ENTRIES_AT_ONCE = 100;
const OPEN_DEPTH = 2;

/** A function that tells by its name whether a queue is an SQS queue. */
export function useIsSqs() {
  const queueOf = useQueues();
  return (queue) => Boolean(queueOf(queue)?.sqs);
}

/** The text that was sent to an SQS queue; null for any other payload. */
function sqsBody(json, isSqs) {
  const body = isSqs && JSON.parse(json)?.body;
  return typeof body === "string" ? body : null;
}

/** Many encoders escape every letter beyond ASCII. */
const readable = (json) =>
  json.replace(/\\(?:u(?!00[0-9])([0-9a-f]{4})|.)/gi, (escape, hex) =>
    hex ? String.fromCharCode(parseInt(hex, 16)) : escape,
  );

const ESCAPE_CHARS = 6;

export function preview(json = "null", isSqs = false) {
  const text = sqsBody(json, isSqs) ?? readable(json.slice(0, ESCAPE_CHARS * (PREVIEW_CHARS + 1)));
  return html`<code>${cut(text, PREVIEW_CHARS)}</code>`;
}

function Text({ name, text, kind }) {
  const [whole, setWhole] = useState(false);
  return html`
    <div>
      ${name}
      <span class=${kind}>${whole ? text : cut(text, STRING_CHARS)}</span>
      ${
        !whole &&
        text.length > STRING_CHARS &&
        html`
        <button class="link" onClick=${() => setWhole(true)}>
          Show all ${count(text.length)} characters
        </button>`
      }
    </div>`;
}

function Branch({ name, json, depth }) {
  const [open, setOpen] = useState(depth < OPEN_DEPTH);
  const [shown, setShown] = useState(ENTRIES_AT_ONCE);
  const members = useMemo(() => membersOf(json), [json]);
  const size = json.trimStart().startsWith("[") ? `[${members.length}]` : `{${members.length}}`;
  const entry = ([key, text]) => html`<${Node} name="${key}: " json=${text} depth=${depth + 1} />`;
  return html`
    <details open=${open} onToggle=${(event) => setOpen(event.target.open)}>
      <summary>${name}<span class="quiet">${size}</span></summary>
      ${open && members.slice(0, shown).map(entry)}
      ${
        members.length > shown &&
        html`
        <button class="link" onClick=${() => setShown(2 * shown)}>Show more</button>`
      }
    </details>`;
}

const Node = ({ name, json, depth }) =>
  hasMembers(json)
    ? html`<${Branch} name=${name} json=${json} depth=${depth} />`
    : html`<${Text} name=${name} text=${readable(json)} kind=${json.startsWith('"') ? "string" : "literal"} />`;

export function Payload({ title = "Payload", json = "null", actions }) {
  const [isRaw, setRaw] = useState(false);
  const buttons = html`
    <button type="button" onClick=${() => setRaw(!isRaw)}>${isRaw ? "Show tree" : "Show raw"}</button>
    <${Copy} text=${json} />
    ${actions}`;
  return html`
    <${Section} title=${title} actions=${buttons}>
      <div class="json">${isRaw ? html`<${Text} text=${json} />` : html`<${Node} json=${json} depth=${0} />`}</div>
    <//>`;
}

/**
 * A message's payload, and above it the body of an SQS message as text. That message gets no
 * `actions`, because a native push of its payload would arrive with another body.
 */
export function MessagePayload({ queue, json, actions }) {
  const body = sqsBody(json, useIsSqs()(queue));
  return html`
    ${body !== null && html`<${Section} title="Body"><${Code} text=${body} /><//>`}
    <${Payload} json=${json} actions=${body === null && actions} />`;
}

/** The fields of a message that a form sends. `typed` is the payload as it is in the form now. */
export const ContentFields = ({ headers, payload, typed, rows }) => html`
  <${Field} label="Headers" name="headers" value=${headers} placeholder='{"type": "order.paid"}' />
  <${Field} label="Payload" name="payload" rows=${rows} value=${payload} hint=${faultOf(typed) ?? "Valid JSON."} />`;

/**
 * Throws unless a form's payload and headers can go into a request as they were typed.
 * @param {Record<string, string>} values
 */
export function requireJson({ payload, headers = "" }) {
  if (faultOf(payload)) throw new Error("The payload is not JSON. Nothing was sent.");
  if (headers && (faultOf(headers) || !headers.trim().startsWith("{")))
    throw new Error("The headers are not a JSON object. Nothing was sent.");
}

/**
 * A message's headers; nothing for a message without any.
 * @param {{of?: string}} props
 */
export const MessageHeaders = ({ of }) => of && html`<${Payload} title="Headers" json=${of} />`;
