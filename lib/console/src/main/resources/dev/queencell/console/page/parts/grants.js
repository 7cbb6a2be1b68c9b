// The grants of an API key: the form's fields for them, and their text in a list.
import { Field, Strip, html, useState } from "../kit.js";

/**
 * @typedef {object} Grant
 * @property {string} [queue]
 * @property {string} [timers]
 * @property {string} [kv]
 * @property {string} [partition]
 * @property {string} [group]
 * @property {string} [key]
 * @property {string[]} ops
 */

const EXAMPLE = '[{"queue": "orders", "group": "billing", "ops": ["consume"]}]';
const ONE_A_LINE = "One name per line. A name that ends in * is a prefix.";

/** @param {string} text */
const namesIn = (text) => [...new Set(text.split("\n").map((line) => line.trim()))].filter(Boolean);

/**
 * A queue's name may have commas and spaces, so a list on one line is not split, but pointed out.
 * @param {{ label: string, name: string }} properties
 */
function QueueNames({ label, name }) {
  const [text, setText] = useState("");
  const list = namesIn(text).find((queue) => /[,;\s]/.test(queue));
  /** @param {{ target: HTMLTextAreaElement }} event */
  const follow = ({ target }) => setText(target.value);
  return html`
    <${Field} label=${label} name=${name} rows="3" hint=${ONE_A_LINE} onInput=${follow} />
    ${
      list &&
      html`<${Strip} tone="warn" title="“${list}” is treated as one queue name">For several queues, write each name on its own line.<//>`
    }`;
}

export const QueueFields = () => html`
  <${QueueNames} label="Send to these queues" name="produce" />
  <${QueueNames} label="Receive from these queues" name="consume" />`;

export const GrantsField = () => html`
  <${Field} label="Grants" name="grants" rows="8" required placeholder=${EXAMPLE}
    hint="Each grant has one of the fields queue, timers or kv. You can restrict it further with partition, group or key." />`;

/**
 * The grants that the values of `QueueFields` or `GrantsField` ask for.
 * @param {Record<string, string>} values
 * @returns {Grant[]}
 */
export function grantsOf(values) {
  if (values.grants) return parsed(values.grants);
  /** @type {Map<string, string[]>} */
  const opsByQueue = new Map();
  for (const op of ["produce", "consume"]) {
    for (const queue of namesIn(values[op] ?? "")) {
      opsByQueue.set(queue, [...(opsByQueue.get(queue) ?? []), op]);
    }
  }
  if (opsByQueue.size === 0) throw new Error("Name at least one queue.");
  return [...opsByQueue].map(([queue, ops]) => ({ queue, ops }));
}

/**
 * Points a refusal of one of the grants of `QueueFields` at the field and the name that it came from.
 * @param {Error & { field?: string }} error
 * @param {Grant[]} grants
 */
export function inQueueFields(error, grants) {
  const grant = grants[Number(error.field?.match(/\d+/)?.[0])];
  if (!grant) return error;
  return Object.assign(new Error(`“${grant.queue}”: ${error.message}`), { field: grant.ops[0] });
}

/** @param {string} text */
function parsed(text) {
  try {
    const grants = JSON.parse(text);
    if (Array.isArray(grants) && grants.length > 0) return grants;
  } catch {
    // Refused below.
  }
  throw new Error(`Grants must be a JSON list, such as ${EXAMPLE}`);
}

/** @param {Grant} grant */
function describe({ queue, timers, kv, partition, group, key, ops }) {
  const narrowed = Object.entries({ timers, kv, partition, group, key })
    .filter(([, pattern]) => pattern)
    .map(([field, pattern]) => `${field} ${pattern}`);
  return `${[queue, ...narrowed].filter(Boolean).join(", ")}: ${ops.join(", ")}`;
}

/**
 * What a key may do: its scopes, or a line for each grant.
 * @param {{ scopes: string[], grants?: Grant[] | null }} key
 */
export const accessOf = ({ scopes, grants }) =>
  grants?.map((grant) => html`<div>${describe(grant)}</div>`) ?? scopes.join(", ");
