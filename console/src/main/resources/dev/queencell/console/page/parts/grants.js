// The grants of an API key: the form's fields for them, and their text in a list.
import { Field, html } from "../kit.js";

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
const ONE_A_LINE = "One name a line. A name that ends in * is a prefix.";

export const QueueFields = () => html`
  <${Field} label="Send to these queues" name="produce" rows="3" hint=${ONE_A_LINE} />
  <${Field} label="Receive from these queues" name="consume" rows="3" hint=${ONE_A_LINE} />`;

export const GrantsField = () => html`
  <${Field} label="Grants" name="grants" rows="8" required placeholder=${EXAMPLE}
    hint="Each names a queue, timers or kv, and may narrow it by partition, group or key." />`;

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
    const names = (values[op] ?? "").split("\n").map((line) => line.trim());
    for (const queue of new Set(names.filter(Boolean))) {
      opsByQueue.set(queue, [...(opsByQueue.get(queue) ?? []), op]);
    }
  }
  if (opsByQueue.size === 0) throw new Error("Name at least one queue.");
  return [...opsByQueue].map(([queue, ops]) => ({ queue, ops }));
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
