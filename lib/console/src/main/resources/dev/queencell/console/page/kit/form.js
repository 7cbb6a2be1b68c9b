// @ts-nocheck
// Forms keep their values in the browser's own elements, so that a poll disturbs no typing.
import { html, useEffect, useLayoutEffect, useRef, useState } from "../preact.js";
import { go, here } from "./address.js";
import { readAmount } from "./amount.js";
import { Strip } from "./layout.js";
import { refresh } from "./load.js";

/** By control: `read()` gives its value, `given` is the page's, and `saved` what counts as unchanged. */
const fields = new WeakMap();

const controlsOf = (form) => [...form.elements].filter((control) => fields.has(control));
const sentControls = (form) => controlsOf(form).filter(({ name, disabled }) => name && !disabled);
const entryOf = (control) => [control.name, fields.get(control).read()];

/** The control of the input that a refusal names, by a path such as `operations[0].cron`. */
function controlOf(form, field = "") {
  const steps = field.match(/\w+/g) ?? [];
  const controls = controlsOf(form);
  const named = (step) =>
    controls.find(({ name, dataset }) => (dataset.answersFor ?? name) === step);
  return steps.map(named).find(Boolean);
}

/** A checkbox is true, or left out. */
export const valuesOf = (form) =>
  Object.fromEntries(
    sentControls(form)
      .map(entryOf)
      .filter(([, value]) => value !== false),
  );

const changesOf = (form) =>
  Object.fromEntries(
    sentControls(form)
      .filter((control) => fields.get(control).read() !== fields.get(control).saved)
      .map(entryOf),
  );

/** Registers a control, and has it show each new `value`, also after somebody has typed in it. */
function useControl(value, amount) {
  const ref = useRef();
  const check = () =>
    amount && ref.current.setCustomValidity(readAmount(ref.current.value, amount).fault ?? "");
  useLayoutEffect(() => {
    const control = ref.current;
    const state = control.type === "checkbox" ? "checked" : "value";
    const read = () => (amount ? readAmount(control.value, amount).text : control[state]);
    const known = fields.get(control);
    const isNew = !known || known.given !== value;
    if (known && isNew && read() !== String(value)) control[state] = value ?? "";
    fields.set(control, { read, given: value, saved: isNew ? read() : known.saved });
    check();
  });
  return amount ? { ref, type: "text", onInput: check } : { ref };
}

/**
 * A labelled input; a select with `options` (values, or pairs of value and text); a text area with
 * `rows`. `suggestions` are offered while one types. amount.js says what the type "number" takes.
 * `name` is the API's name where the API has one, so that a refusal marks the field;
 * `answersFor` is the API's name where that differs.
 */
export function Field({ label, hint, value, options, suggestions, words, answersFor, ...rest }) {
  const [id] = useState(() => `field-${Math.random()}`);
  const amount = rest.type === "number" && { label, words, min: rest.min, max: rest.max };
  const own = {
    id,
    "aria-describedby": hint && `${id}-hint`,
    "data-answers-for": answersFor,
    autocomplete: "off",
    ...rest,
    ...useControl(value, amount),
  };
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

/** For an API that takes only a whole value: throws unless that is still the one in the form. */
export function requireUnchanged(name, shown, current) {
  if (JSON.stringify(shown) !== JSON.stringify(current))
    throw new Error(`${name} has changed since it was loaded. Nothing was saved.`);
}

/**
 * Checks the fields, runs `onSubmit(values, form)` once at a time, and brings what it throws into
 * view. `action` names the button, and `onInput(values, changes)` follows the typing. The `form` has:
 * - `changes`, the values that the user has changed, with false for a cleared checkbox;
 * - `ask(question, answer)`, which throws until the user presses the button `answer`.
 */
export function Form({ action, danger, onSubmit, onInput, buttons, children }) {
  const [{ busy, fault }, setState] = useState({});
  const footer = useRef();
  useEffect(() => {
    if (!fault) return;
    fault.control?.setAttribute("aria-invalid", "true");
    fault.control?.focus();
    fault.control?.scrollIntoView({ block: "center" });
    footer.current.scrollIntoView({ block: "nearest" });
    return () => fault.control?.removeAttribute("aria-invalid");
  }, [fault]);
  async function run(form, answered = []) {
    if (busy) return;
    const control = form.querySelector(":invalid");
    if (control) {
      const message = `“${control.labels[0].textContent}”: ${control.validationMessage} ${control.title}`;
      return setState({ fault: { message, control } });
    }
    const sent = controlsOf(form).map((each) => [each, fields.get(each).read()]);
    function ask(question, answer) {
      if (!answered.includes(answer)) throw Object.assign(new Error(question), { answer });
    }
    setState({ busy: true });
    try {
      await onSubmit(valuesOf(form), { changes: changesOf(form), ask });
      for (const [each, value] of sent) fields.get(each).saved = value;
      setState({});
    } catch ({ message, field, answer }) {
      setState({ fault: { message, answer, answered, control: controlOf(form, field) } });
    }
  }
  function submit(event) {
    event.preventDefault();
    run(event.target);
  }
  function input(event) {
    if (fault) setState({});
    onInput?.(valuesOf(event.currentTarget), changesOf(event.currentTarget));
  }
  const answer =
    fault?.answer &&
    html`<button type="button" onClick=${(event) => run(event.target.form, [...fault.answered, fault.answer])}>${fault.answer}</button>`;
  return html`
    <form class="stack" novalidate onSubmit=${submit} onInput=${input}>
      ${children}
      <footer class="actions" ref=${footer}>
        ${fault && html`<${Strip} tone=${answer ? "warn" : "bad"} role="alert" actions=${answer}>${fault.message}<//>`}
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
