// Puts the labels of a form's fields in place of the API's names in a text from the server.

/** @typedef {HTMLInputElement} Control */

/** A word or a path such as `grants[0].queue`, unless it is quoted or part of an address. */
const PATH = /(?<![\w'"“./@-])[a-z]\w*(?:\[\d+\]|\.[a-z]\w*)*(?![\w/@[-])/gi;

/** No word of a sentence looks like this. */
const SURELY_A_NAME = /[a-z][A-Z]|[_[]|^options\./;

/** @param {Control} control */
export const labelOf = (control) => `“${control.labels?.[0].textContent}”`;

/**
 * @param {Control[]} controls
 * @param {string} name
 */
const controlOf = (controls, name) =>
  controls.find((control) => control.dataset.answersFor === name) ??
  controls.find((control) => control.name === name);

/**
 * The text with labels, and the first field that it names.
 * @param {Control[]} controls
 * @param {string} text
 * @param {boolean} beginsWithName as the refusal of a bad request does
 */
export function inLabels(controls, text, beginsWithName) {
  /** @type {Control | undefined} */
  let first;
  const sentence = text.replace(/^bad body: /, "");
  const message = sentence.replace(PATH, (path, at) => {
    const leads = at === 0 && (beginsWithName || sentence[path.length] === ":");
    if (!leads && !SURELY_A_NAME.test(path)) return path;
    const steps = path.split(/\W+/).filter(Boolean);
    const own = steps.findIndex((step) => controlOf(controls, step));
    const control = controlOf(controls, steps[own]);
    if (!control) return path;
    first ??= control;
    const within = steps
      .slice(own + 1)
      .map((step) => (/^\d+$/.test(step) ? `entry ${Number(step) + 1}` : step));
    return within.length > 0 ? `${labelOf(control)} (${within.join(", ")})` : labelOf(control);
  });
  return { message, control: first };
}
