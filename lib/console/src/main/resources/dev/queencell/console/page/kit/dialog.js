// @ts-nocheck
// One dialog and one notice at a time, both above the screen, so that a poll takes neither away.
import { html, useLayoutEffect, useRef, useState } from "../preact.js";
import { Form } from "./form.js";
import { refresh } from "./load.js";

const NOTICE_MS = 8_000;
let overlays;

/** Shows a `Dialog`, in place of the one that is open. */
export const openDialog = (dialog) => overlays.setDialog({ dialog, key: Math.random() });
export const closeDialog = () => overlays.setDialog(null);

/** Says for a moment what an action did. */
export const notify = (text) => overlays.setNotice({ text });

// The notice of an earlier action must not read as the outcome of this one.
addEventListener("submit", () => overlays.setNotice(null), { capture: true });

export function Overlays() {
  const [open, setDialog] = useState(null);
  const [notice, setNotice] = useState(null);
  overlays = { setDialog, setNotice };
  useLayoutEffect(() => {
    const timer = setTimeout(() => setNotice(null), NOTICE_MS);
    return () => clearTimeout(timer);
  }, [notice]);
  return html`
    ${open && html`<div key=${open.key}>${open.dialog}</div>`}
    <div key="notice" class="notice" role="status">${notice?.text}</div>`;
}

/** A button that opens the component `dialog` with the properties `of`. */
export const Opens = ({ dialog, of, children, ...rest }) => html`
  <button type="button" onClick=${() => openDialog(html`<${dialog} ...${of} />`)} ...${rest}>
    ${children}
  </button>`;

/**
 * A modal dialog, at the side with `drawer`, or `wide`. With `onSubmit` it is a `Form`: on success it closes,
 * and a text that `onSubmit` returns becomes the notice. The page refreshes after a failure too, which may be
 * a lost response or somebody else's change. A dialog that `edits` sends nothing while no field has changed.
 */
export function Dialog({
  title,
  drawer,
  wide,
  dismiss = "Cancel",
  edits,
  onSubmit,
  children,
  ...form
}) {
  const element = useRef();
  useLayoutEffect(() => {
    const dialog = element.current;
    dialog.onclose = closeDialog;
    dialog.showModal();
    dialog.querySelector("input, select, textarea")?.focus();
    return () => {
      // Closing gives the focus back to the button that opened the dialog.
      dialog.onclose = null;
      dialog.close();
    };
  }, []);
  async function submit(values, context) {
    try {
      const isIdle = edits && Object.keys(context.changes).length === 0;
      const said = isIdle ? "Nothing was changed." : await onSubmit(values, context);
      element.current?.close();
      if (typeof said === "string") notify(said);
    } catch (error) {
      // Somebody closed the dialog before the answer came.
      if (!element.current) notify(error.message);
      throw error;
    } finally {
      refresh();
    }
  }
  const cancel = html`<button type="button" onClick=${closeDialog}>${dismiss}</button>`;
  const body = onSubmit
    ? html`<${Form} onSubmit=${submit} buttons=${cancel} ...${form}>${children}<//>`
    : html`<div class="stack">${children}</div>`;
  return html`
    <dialog ref=${element} tabindex="-1" class=${drawer ? "drawer" : wide ? "wide" : null} aria-label=${title}>
      <header>
        <h2>${title}</h2>
        <button type="button" aria-label="Close" onClick=${closeDialog}>×</button>
      </header>
      ${body}
    </dialog>`;
}
