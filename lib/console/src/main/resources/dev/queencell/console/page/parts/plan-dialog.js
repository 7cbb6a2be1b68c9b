// An operator makes or deletes a plan, or changes one for all its clusters.
import { Dialog, Field, Opens, del, html, put, route, useState } from "../kit.js";
import { FEATURES, LIMITS, limitField, limitOf, termText } from "./plan.js";

/** @typedef {{ code: string, cell_class: string, features: Record<string, boolean>, [limit: string]: unknown }} Plan */

/**
 * The changed terms as the API takes them. Somebody else may have changed the others.
 * @param {Record<string, string>} changes
 */
const termsOf = (changes) =>
  Object.fromEntries(
    Object.entries(changes).map(([name, value]) => [name, name in LIMITS ? limitOf(value) : value]),
  );

/** @param {{ plan: Plan, typed?: Record<string, string> }} form */
const Terms = ({ plan, typed = {} }) => html`
  <div class="fields">
    ${Object.keys(LIMITS).map(
      (name) => html`
      <${Field} ...${limitField(name)} value=${typed[name] ?? plan[name]}
        placeholder=${name.endsWith("_burst") ? "at least twice the rate" : termText(name, null)} />`,
    )}
    <${Field} label="Shared or dedicated cell" name="cell_class" options=${["shared", "dedicated"]} value=${typed.cell_class ?? plan.cell_class} />
  </div>
  <div class="fields">
    ${Object.entries(FEATURES).map(
      ([name, title]) =>
        html`<${Field} type="checkbox" label=${title} name=${name} value=${typed[name] ?? plan.features[name]} />`,
    )}
  </div>`;

/** @param {{ code: string }} dialog */
const DeletePlan = ({ code }) => html`
  <${Dialog} title="Delete the plan ${code}" action="Delete" danger
    onSubmit=${() => del(route`/api/cp/plans/${code}`).then(() => `Deleted the plan ${code}.`)}>
    <p>A plan can't be deleted while a cluster or the sign-up settings use it. Past invoices keep its code.</p>
  <//>`;

/** @param {{ plan: Plan }} dialog */
export function ChangePlan({ plan }) {
  /** @type {(values: unknown, form: FormContext) => Promise<string>} */
  async function save(_, form) {
    await put(route`/api/cp/plans/${plan.code}`, termsOf(form.changes));
    return `Saved the plan ${plan.code}.`;
  }
  return html`
    <${Dialog} title="Plan ${plan.code}" wide action="Save" onSubmit=${save}>
      <p>A change applies to every cluster of this plan at once. Their overrides are kept.</p>
      <p><${Opens} class="destroys" dialog=${DeletePlan} of=${{ code: plan.code }}>Delete the plan<//></p>
      <${Terms} plan=${plan} />
    <//>`;
}

/** @param {{ plans: Plan[] }} dialog */
export function NewPlan({ plans }) {
  // What was typed stays when another plan is copied.
  const [typed, setTyped] = useState(/** @type {Record<string, string>} */ ({ like: "free" }));
  const model = plans.find(({ code }) => code === typed.like) ?? plans[0];
  /** @param {Record<string, string>} values */
  async function create({ code }) {
    const body = { ...termsOf(typed), code: undefined, like: model.code, only_new: true };
    await put(route`/api/cp/plans/${code}`, body);
    return `Created the plan ${code}.`;
  }
  /** @type {(values: unknown, changes: Record<string, string>) => void} */
  const follow = (_, changes) => setTyped({ ...typed, ...changes });
  return html`
    <${Dialog} title="New plan" wide action="Create" onSubmit=${create} onInput=${follow}>
      <div class="fields">
        <${Field} label="Plan code" name="code" required maxlength="63" pattern="[a-z0-9]([a-z0-9\\-]*[a-z0-9])?" hint="Lowercase letters, digits and hyphens." />
        <${Field} label="Copy limits from" name="like" options=${plans.map(({ code }) => code)} value=${model.code} />
      </div>
      <${Terms} plan=${model} typed=${typed} />
    <//>`;
}
