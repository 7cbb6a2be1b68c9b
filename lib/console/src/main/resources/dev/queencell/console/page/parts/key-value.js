// One key-value pair: look at it, edit it, delete it. A change applies only to the version that was shown.
import {
  Dialog,
  Facts,
  Field,
  When,
  dateTime,
  faultOf,
  fieldTime,
  html,
  post,
  serverNow,
  stringifyExact,
} from "../kit.js";
import { Payload } from "./payload.js";

/**
 * `value` and `version` are JSON text.
 * @typedef {{ ns: string, key: string, value: string, version: string, updatedAt: string, expiresAt: string | null }} Pair
 */

/** @param {Pair} pair */
export const expiry = ({ expiresAt }) => (expiresAt ? html`<${When} at=${expiresAt} />` : "never");

/** @param {{ pair: Pair }} dialog */
export const ShowPair = ({ pair }) => html`
  <${Dialog} title=${pair.key} drawer>
    <${Facts} of=${{ Version: pair.version, Updated: dateTime(pair.updatedAt), Expires: expiry(pair) }} />
    <${Payload} title="Value" json=${pair.value} />
  <//>`;

/**
 * @param {Pair} pair
 * @param {Record<string, unknown>} operation
 */
async function change({ ns, key, version }, operation) {
  const fields = stringifyExact({ ns, key, ...operation }).slice(1);
  const { results } = await post("/api/v1/kv", `{"operations":[{"expect":${version},${fields}]}`);
  if (!results[0].applied)
    throw new Error(`${key} has changed or been removed since it was loaded. Nothing was saved.`);
}

/** @param {{ pair: Pair }} dialog */
export function EditPair({ pair }) {
  /** @type {(values: Record<string, string>, form: FormContext) => Promise<string>} */
  async function save({ value }, { changes: { expires = pair.expiresAt } }) {
    if (faultOf(value)) throw new Error("The value is not JSON. Nothing was sent.");
    const lifetime = expires
      ? { ttlSeconds: Math.max(1, Math.ceil((Date.parse(expires) - serverNow()) / 1000)) }
      : { forever: true };
    await change(pair, { op: "put", value, ...lifetime });
    return `Saved ${pair.key}.`;
  }
  return html`
    <${Dialog} title="Edit ${pair.key}" action="Save" edits onSubmit=${save}>
      <${Field} label="Value" name="value" rows="8" value=${pair.value} required />
      <${Field} label="Expires" name="expires" answersFor="ttlSeconds" type="datetime-local" step="1" min=${fieldTime(serverNow())}
        value=${pair.expiresAt && fieldTime(pair.expiresAt)} hint="In your time zone. Leave it empty to keep the pair forever." />
    <//>`;
}

/** @param {{ pair: Pair }} dialog */
export const DeletePair = ({ pair }) => html`
  <${Dialog} title="Delete ${pair.key}" action="Delete" danger
    onSubmit=${() => change(pair, { op: "delete" }).then(() => `Deleted ${pair.key}.`)}>
    <p>The pair is deleted from the namespace ${pair.ns}. This can't be undone.</p>
  <//>`;
