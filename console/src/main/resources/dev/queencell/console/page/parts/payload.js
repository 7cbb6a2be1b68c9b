// @ts-nocheck
// Payloads as text and as a tree. Large ones unfold on request.
import { Code, Copy, Section, count, cut, get, html, useLoad, useState } from "../kit.js";

const PREVIEW_CHARS = 90;
const STRING_CHARS = 600;
const ENTRIES_AT_ONCE = 100;
const OPEN_DEPTH = 2;

/** A function that tells by its name whether a queue is an SQS queue. */
export function useIsSqs() {
  const { data } = useLoad(() => get("/api/v1/resources/queues"));
  return (queue) => data?.queues.some(({ name, sqs }) => sqs && name === queue);
}

/** The text that was sent to an SQS queue; null for any other payload. */
const sqsBody = (value, isSqs) => (isSqs && typeof value?.body === "string" ? value.body : null);

export const preview = (value, isSqs = false) =>
  html`<code>${cut(sqsBody(value, isSqs) ?? JSON.stringify(value ?? null), PREVIEW_CHARS)}</code>`;

function Leaf({ name, value }) {
  const [whole, setWhole] = useState(false);
  const text = JSON.stringify(value);
  return html`
    <div>
      ${name}
      <span class=${typeof value === "string" ? "string" : "literal"}>
        ${whole ? text : cut(text, STRING_CHARS)}
      </span>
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

function Branch({ name, value, depth }) {
  const [open, setOpen] = useState(depth < OPEN_DEPTH);
  const [shown, setShown] = useState(ENTRIES_AT_ONCE);
  const keys = Object.keys(value);
  const size = Array.isArray(value) ? `[${keys.length}]` : `{${keys.length}}`;
  const entry = (key) => html`<${Node} name="${key}: " value=${value[key]} depth=${depth + 1} />`;
  return html`
    <details open=${open} onToggle=${(event) => setOpen(event.target.open)}>
      <summary>${name}<span class="quiet">${size}</span></summary>
      ${open && keys.slice(0, shown).map(entry)}
      ${
        keys.length > shown &&
        html`
        <button class="link" onClick=${() => setShown(2 * shown)}>Show more</button>`
      }
    </details>`;
}

function Node(node) {
  const branches = node.value && typeof node.value === "object" && !JSON.isRawJSON?.(node.value);
  return html`<${branches ? Branch : Leaf} ...${node} />`;
}

export const Payload = ({ title = "Payload", value = null, actions }) => html`
  <${Section} title=${title} actions=${html`<${Copy} text=${JSON.stringify(value)} />${actions}`}>
    <div class="json"><${Node} value=${value} depth=${0} /></div>
  <//>`;

/**
 * A message's payload, and above it the body of an SQS message as text. That message gets no
 * `actions`, because a native push of its payload would arrive with another body.
 */
export function MessagePayload({ queue, value, actions }) {
  const body = sqsBody(value, useIsSqs()(queue));
  return html`
    ${body !== null && html`<${Section} title="Body"><${Code} text=${body} /><//>`}
    <${Payload} value=${value} actions=${body === null && actions} />`;
}

/**
 * A message's headers; nothing for a message without any.
 * @param {{of?: Record<string, string>}} props
 */
export const MessageHeaders = ({ of }) => of && html`<${Payload} title="Headers" value=${of} />`;
