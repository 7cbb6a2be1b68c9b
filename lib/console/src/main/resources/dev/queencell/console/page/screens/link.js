// The page of a one-time link, and the requests for such a link. None needs a session.
import { Code, Facts, Field, Form, Loaded, Strip, html, post, useLoad, useState } from "../kit.js";
import { CodeField } from "../parts/code-field.js";
import { EmailField } from "../parts/email-field.js";
import { InstallLibraries } from "../parts/libraries.js";
import { CurrentPassword } from "../parts/password.js";
import { termText, termTitle } from "../parts/plan.js";
import { Contact, useOffer } from "../parts/service.js";

/** @typedef {{ kind: string, email: string, tenant_name: string, needs_sign_in: boolean, needs_code: boolean }} Link */
/** @typedef {import("../parts/service.js").Offer} Offer */

/** @param {{ title: string, wide?: boolean, children: unknown }} properties */
const Page = ({ title, wide, children }) => html`
  <main class="sign-in ${wide ? "wide" : ""}">
    <div class="brand"><img src="/console/icon.svg" alt="" /><h1>${title}</h1></div>
    <div class="card stack">${children}</div>
    <p><a href="/console/">Go to the console</a></p>
  </main>`;

/** What the sign-in page offers to a person without a password. */
export function WaysIn() {
  const { data } = useOffer();
  const join =
    data?.mode === "off"
      ? "Ask an admin or the operator for an invitation."
      : html`<a href="/console/sign-up">Sign up</a>`;
  return html`
    <div>
      <p><a href="/console/forgot">Forgot your password?</a></p>
      ${data && html`<p class="quiet">No account? ${join}</p>`}
      <${Contact} />
    </div>`;
}

export function Forgot() {
  const [askedFor, setAskedFor] = useState("");
  /** @param {{ email: string }} body */
  const ask = (body) => post("/auth/forgot", body).then(() => setAskedFor(body.email.trim()));
  /** @param {Offer} offer */
  function show(offer) {
    if (!offer.mail) {
      return html`
        <p>This service sends no email. Ask an admin of your team, or the operator, for a reset link.</p>
        <${Contact} />`;
    }
    if (askedFor) {
      return html`
        <p role="status"><b>Check your email.</b> If <bdi>${askedFor}</bdi> belongs to a team member, a link is on its way. It is valid for 24 hours.</p>
        <p>Operators get no email. If you run this service, create your reset link with <code>tools/tenant.sh link CLUSTER EMAIL --copy</code>.</p>`;
    }
    return html`
      <${Form} action="Send reset link" onSubmit=${ask}>
        <${Field} label="Email" name="email" inputmode="email" autocomplete="username" required />
      <//>`;
  }
  return html`<${Page} title="Forgotten password"><${Loaded} from=${useOffer()}>${show}<//><//>`;
}

const NewPassword = () => html`
  <${Field} label="New password" name="password" type="password" autocomplete="new-password" required
    minlength="8" hint="At least 8 characters, at most 72 bytes, and not a common password." />`;

const ExistingAccount = () => html`
  <${CurrentPassword} />
  <small class="quiet">This email address already has an account. <a href="/console/forgot">Forgot your password?</a></small>`;

export function UseLink() {
  const token = location.hash.slice(1);
  /** @type {{ data?: Link, error?: Error & { status?: number } }} */
  const load = useLoad(() => post("/auth/link/look", { token }));
  const [key, setKey] = useState("");
  /** @param {{ password: string, name?: string }} values */
  async function save(values) {
    const answer = await post("/auth/link", { token, ...values });
    // A person with several tenants begins in the one just joined.
    if (answer.cluster) localStorage.cluster = answer.cluster;
    if (answer.key) setKey(answer.key);
    else location.replace("/console");
  }
  if (key)
    return html`<${Page} title="Your queues are ready" wide><${Welcome} apiKey=${key} /><//>`;
  if (load.error?.status === 404) {
    return html`
      <${Page} title="This link does not work">
        <p>It was used already, has expired, or was replaced by a newer one. Request a new link in the same way as you got this one.</p>
      <//>`;
  }
  /** @param {Link} link */
  const form = ({ kind, email, tenant_name, needs_sign_in, needs_code }) => html`
    <${Form} action=${kind === "reset" && !needs_sign_in ? "Save password" : "Join"} onSubmit=${save}>
      ${kind === "invitation" && html`<p>You are invited to <b>${tenant_name}</b>.</p>`}
      ${kind === "sign_up" && html`<${Field} label="Organisation name" name="name" maxlength="200" required />`}
      <${Field} label="Email" value=${email} autocomplete="username" readonly />
      <${needs_sign_in ? ExistingAccount : NewPassword} />
      ${needs_code && html`<${CodeField} />`}
    <//>`;
  const title = load.data?.needs_sign_in ? "Sign in to join" : "Choose a password";
  return html`<${Page} title=${title}><${Loaded} from=${load}>${form}<//><//>`;
}

/** @param {{ of: NonNullable<Offer["plan"]> }} properties */
function FirstPlan({ of: { code, limits } }) {
  const facts = Object.entries(limits).map(([name, value]) => [
    termTitle(name),
    termText(name, value),
  ]);
  return html`<p>Message queues over HTTP. You start on the plan <b>${code}</b>.</p><${Facts} of=${Object.fromEntries(facts)} />`;
}

export function SignUp() {
  const load = useOffer();
  const [askedFor, setAskedFor] = useState("");
  /** @param {{ email: string, code?: string }} body */
  const ask = (body) => post("/auth/sign-up", body).then(() => setAskedFor(body.email.trim()));
  /** @param {Offer} offer */
  function step({ mode, terms, mail, plan }) {
    if (mode === "off") return html`<p>Sign-up is closed.</p>`;
    const next = mail
      ? `A link is on its way to ${askedFor}.`
      : `The operator will send a link to ${askedFor}.`;
    if (askedFor)
      return html`<p role="status"><b>Confirm your email address.</b> ${next} It is valid for 24 hours after it is sent.</p>`;
    return html`
      <${Form} action="Sign up" onSubmit=${ask}>
        ${plan && html`<${FirstPlan} of=${plan} />`}
        <${EmailField} autocomplete="email" required />
        ${mode === "code" && html`<${Field} label="Invitation code" name="code" required />`}
        ${terms && html`<p class="terms">${terms}</p><${Field} label="I accept the terms of service" type="checkbox" required />`}
      <//>`;
  }
  /** @param {Offer} offer */
  const show = (offer) => html`${step(offer)}<${Contact} />`;
  const service = load.data?.service_name || `Queen Cell at ${location.hostname}`;
  return html`<${Page} title="Sign up for ${service}"><${Loaded} from=${load}>${show}<//><//>`;
}

/** @param {{ apiKey: string }} properties */
function Welcome({ apiKey }) {
  /** @type {(path: string, body: string) => string} */
  const call = (path, body) => `curl -sS '${location.origin}/api/v1/${path}' \\
  -H 'Authorization: Bearer ${apiKey}' \\
  -H 'Content-Type: application/json' \\
  -d '${body}'`;
  return html`
    <${Strip} tone="warn" title="Copy the API key now">It is shown only once. You can create more API keys, and SQS credentials, in the console.<//>
    <${Code} text=${apiKey} />
    <p>A first push:</p>
    <${Code} text=${call("push", '{"items":[{"queue":"hello","payload":{"n":1}}]}')} />
    <${InstallLibraries} />
    <p>Next, <a href="/console/docs" target="_blank">the tutorial</a> shows how to consume a message and run a worker.</p>`;
}
