// @ts-nocheck
// Forms keep their values in the browser's own elements, so that a poll disturbs no typing.
import { html, useState } from "../preact.js";
import { go, here } from "./address.js";
import { Strip } from "./layout.js";
import { refresh } from "./load.js";

export const valuesOf = (form) => Object.fromEntries(new FormData(form));

/**
 * A labelled input; a select with `options` (values, or pairs of value and text); a text area with
 * `rows`. `value` is the first value. `suggestions` are offered while one types.
 */
export function Field({ label, hint, value, options, suggestions, ...rest }) {
  const [id] = useState(() => `field-${Math.random()}`);
  const own = { id, "aria-describedby": hint && `${id}-hint`, autocomplete: "off", ...rest };
  const option = (each) => {
    const [key, text] = Array.isArray(each) ? each : [each, each];
    return html`<option key=${key} value=${key} selected=${key === value}>${text}</option>`;
  };
  let control;
  if (options) {
    control = html`<select ...${own}>${options.map(option)}</select>`;
  } else if (rest.rows) {
    control = html`<textarea defaultValue=${value} spellcheck=${false} ...${own} />`;
  } else if (rest.type === "checkbox") {
    control = html`<input defaultChecked=${value} ...${own} />`;
  } else {
    control = html`<input defaultValue=${value} list=${suggestions && `${id}-list`} ...${own} />`;
  }
  return html`
    <div class="field ${rest.type ?? ""}">
      <label for=${id}>${label}</label>
      ${control}
      ${suggestions && html`<datalist id="${id}-list">${suggestions.map(option)}</datalist>`}
      ${hint && html`<small id="${id}-hint" class="quiet">${hint}</small>`}
    </div>`;
}

/** Runs `onSubmit(values)` once at a time and shows what it throws. `action` names the button. */
export function Form({ action, danger, onSubmit, onInput, buttons, children }) {
  const [{ busy, error }, setState] = useState({});
  async function submit(event) {
    event.preventDefault();
    if (busy) return;
    setState({ busy: true });
    try {
      await onSubmit(valuesOf(event.target));
      setState({});
    } catch (error) {
      setState({ error });
    }
  }
  function input(event) {
    if (error) setState({});
    onInput?.(valuesOf(event.currentTarget));
  }
  return html`
    <form class="stack" onSubmit=${submit} onInput=${input}>
      ${children}
      ${error && html`<${Strip} tone="bad">${error.message}<//>`}
      <footer class="actions">
        ${buttons}
        <button class=${danger ? "danger" : "primary"} aria-busy=${busy}>${action}</button>
      </footer>
    </form>`;
}

/** Fields whose values go into the address. */
export function Filters({ action = "Show", children }) {
  function submit(event) {
    event.preventDefault();
    const values = Object.entries(valuesOf(event.target));
    const url = here(Object.fromEntries(values.map(([name, value]) => [name, value || null])));
    if (url === location.pathname + location.search) refresh();
    else go(url);
  }
  // After a step in the browser's history the fields show the values of the address.
  const follow = (form) => {
    if (!form || form.dataset.address === location.search) return;
    form.dataset.address = location.search;
    for (const input of form.querySelectorAll("input")) input.value = input.defaultValue;
  };
  return html`
    <form class="filters" ref=${follow} onSubmit=${submit}>
      ${children}<button>${action}</button>
    </form>`;
}
