// @ts-nocheck
// The building blocks of a screen. A tone is "good", "warn", "bad" or nothing.
import { html, useEffect, useState } from "../preact.js";
import { UNKNOWN, cut } from "./format.js";

const CODE_CHARS_MAX = 4_000;

export function Screen({ title, about, actions, children }) {
  useEffect(() => {
    document.title = `${title} · Queen Cell`;
  }, [title]);
  return html`
    <header class="heading">
      <div><h1>${title}</h1>${about && html`<p class="quiet">${about}</p>`}</div>
      <div class="actions">${actions}</div>
    </header>
    ${children}`;
}

export const Section = ({ title, about, actions, children }) => html`
  <section class="stack" aria-label=${title}>
    <header class="heading">
      <div><h2>${title}</h2>${about && html`<p class="quiet">${about}</p>`}</div>
      <div class="actions">${actions}</div>
    </header>
    ${children}
  </section>`;

export const Badge = ({ tone = "", children }) =>
  html`<span class="badge ${tone}">${children}</span>`;

/** A bad strip is read out at each change, unless its `role` is null. */
export const Strip = ({ tone = "", title, actions, children, ...rest }) => html`
  <div class="strip ${tone}" role=${tone === "bad" ? "alert" : null} ...${rest}>
    <div>${title && html`<strong>${title}</strong>`}<div>${children}</div></div>
    ${actions && html`<div class="actions">${actions}</div>`}
  </div>`;

/** An empty list, with the `command` that takes the next step. */
export const Empty = ({ title, command, children }) => html`
  <div class="card empty">
    <strong>${title}</strong>
    ${children && html`<p class="quiet">${children}</p>`}
    ${command && html`<${Code} text=${command} />`}
    ${
      command?.includes("$KEY") &&
      html`
      <small class="quiet">Set KEY to an API key of this cluster. An admin can create one on the page “API keys”.</small>`
    }
  </div>`;

/** Names and values: `of` is an object. */
export const Facts = ({ of }) => html`
  <dl class="facts">
    ${Object.entries(of).map(([name, value]) => html`<dt>${name}</dt><dd>${value ?? UNKNOWN}</dd>`)}
  </dl>`;

export const Tiles = ({ children }) => html`<div class="tiles">${children}</div>`;

/** A figure, and below it its children, such as a chart. */
export const Tile = ({ label, value, note, tone = "", href, children }) => html`
  <div class="card tile ${tone}" role="group" aria-label=${label}>
    ${href ? html`<a href=${href}>${label}</a>` : html`<span class="quiet">${label}</span>`}
    <p><b>${value}</b> <span class="quiet">${note}</span></p>
    ${children}
  </div>`;

/** `tabs` are { title, href, current }. */
export const Tabs = ({ label, tabs }) => html`
  <nav class="tabs" aria-label=${label}>
    ${tabs.map((tab) => html`<a href=${tab.href} aria-current=${tab.current && "page"}>${tab.title}</a>`)}
  </nav>`;

/** A page that came over plain HTTP has no `navigator.clipboard`. */
async function copy(text) {
  if (navigator.clipboard) return navigator.clipboard.writeText(text);
  const fill = (event) => {
    event.clipboardData.setData("text/plain", text);
    event.preventDefault();
  };
  document.addEventListener("copy", fill);
  const copied = document.execCommand("copy");
  document.removeEventListener("copy", fill);
  if (!copied) throw new Error("The browser refuses to copy.");
}

export function Copy({ text, children = "Copy" }) {
  const [outcome, setOutcome] = useState(null);
  const click = () =>
    copy(text).then(
      () => setOutcome("Copied"),
      () => setOutcome("Not copied"),
    );
  return html`
    <button type="button" onClick=${click} onBlur=${() => setOutcome(null)}>
      ${outcome ?? children}
    </button>`;
}

export const Code = ({ text }) =>
  html`<div class="code"><pre>${cut(text, CODE_CHARS_MAX)}</pre><${Copy} text=${text} /></div>`;
