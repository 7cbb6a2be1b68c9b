// @ts-nocheck
// Forms keep their values in the browser's own elements, so that a poll disturbs no typing.
import { html, useEffect, useRef, useState } from "../preact.js";
import { go, here } from "./address.js";
import { Strip } from "./layout.js";
import { refresh } from "./load.js";

export const valuesOf = (form) => Object.fromEntries(new FormData(form));

/**
 * A labelled input; a select with `options` (values, or pairs of value and text); a text area with
 * `rows`. `value` is the first value. `suggestions` are offered while one types. `name` is the
 * API's name where the API has one, so that a refusal can be shown with the label.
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

const labelOf = (control) => `“${control.labels[0].textContent}”`;

/** The field that a refusal begins with, and any name in camel case or with an underscore. */
const API_NAMES = /^(?:bad body: )?(?:[\w[\]]+\.)?(\w+):?(?= )|(?<!['"])\b([a-z]+[A-Z_]\w+)/g;

/** A refusal's message with labels in place of the API's names, and the first field that it names. */
function inLabels(form, { message, status }) {
  if (!status) return { message };
  let first;
  const labelled = message.replace(API_NAMES, (text, leading, other) => {
    const control = form.elements.namedItem(leading ?? other);
    if (!control?.labels || (leading && status !== 400)) return text;
    first ??= control;
    return labelOf(control);
  });
  return { message: labelled, control: first };
}

/**
 * Checks the fields, runs `onSubmit(values)` once at a time, and brings what it throws into view.
 * `action` names the button.
 */
export function Form({ action, danger, onSubmit, onInput, buttons, children }) {
  const [{ busy, fault }, setState] = useState({});
  const footer = useRef();
  useEffect(() => {
    if (!fault) return;
    fault.control?.focus();
    fault.control?.scrollIntoView({ block: "center" });
    footer.current.scrollIntoView({ block: "nearest" });
  }, [fault]);
  async function submit(event) {
    event.preventDefault();
    if (busy) return;
    const form = event.target;
    const control = form.querySelector(":invalid");
    if (control) {
      const message = `${labelOf(control)}: ${control.validationMessage} ${control.title}`;
      return setState({ fault: { message, control } });
    }
    setState({ busy: true });
    try {
      await onSubmit(valuesOf(form));
      setState({});
    } catch (error) {
      setState({ fault: inLabels(form, error) });
    }
  }
  function input(event) {
    if (fault) setState({});
    onInput?.(valuesOf(event.currentTarget));
  }
  return html`
    <form class="stack" novalidate onSubmit=${submit} onInput=${input}>
      ${children}
      <footer class="actions" ref=${footer}>
        ${fault && html`<${Strip} tone="bad">${fault.message}<//>`}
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
