// @ts-nocheck
// Payloads as text and as a tree. Large ones unfold on request.
import { Copy, Section, count, cut, html, useState } from "../kit.js";

const PREVIEW_CHARS = 90;
const STRING_CHARS = 600;
const ENTRIES_AT_ONCE = 100;
const OPEN_DEPTH = 2;

export const preview = (value) =>
  html`<code>${cut(JSON.stringify(value ?? null), PREVIEW_CHARS)}</code>`;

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
 * A message's headers; nothing for a message without any.
 * @param {{of?: Record<string, string>}} props
 */
export const MessageHeaders = ({ of }) => of && html`<${Payload} title="Headers" value=${of} />`;
