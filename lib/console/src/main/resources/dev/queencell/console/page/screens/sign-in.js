// @ts-nocheck
import { Field, Form, Strip, address, html, session, signIn, useEffect, useState } from "../kit.js";
import { CodeField } from "../parts/code-field.js";
import { RehearsalNotice } from "../parts/rehearsal.js";
import { WaysIn } from "./link.js";

const Account = () => html`
  <${Field} label="Email" name="email" inputmode="email" autocomplete="username" required />
  <${Field} label="Password" name="password" type="password" autocomplete="current-password" required />`;

const Token = () => html`
  <${Field} label="Access token" name="token" type="password" required pattern=" *[!-~]+ *"
    hint="Enter the token from secrets/broker-token in the cell's home (its data directory), or a JWT if the broker verifies JWTs. The browser keeps it until you close the tab." />`;

export default function SignIn({ onDone }) {
  const [needsCode, setNeedsCode] = useState(false);
  useEffect(() => document.querySelector("[name=code]")?.focus(), [needsCode]);
  const submit = (values) =>
    signIn({ ...values, cluster: address().query.cluster ?? localStorage.cluster }).then(
      onDone,
      (error) => {
        if (needsCode || error.code !== "second_factor_required") throw error;
        setNeedsCode(true);
      },
    );
  // Another address may have no second factor.
  const forgetCode = (event) => event.target.name === "email" && setNeedsCode(false);
  const farewell = address().query.left === "account" && "Your account is deleted.";
  return html`
    <main class="sign-in">
      <div class="brand"><img src="/console/icon.svg" alt="" /><h1>Queen Cell</h1></div>
      <${RehearsalNotice} />
      ${farewell && html`<${Strip} role="status">${farewell}<//>`}
      <div class="card" onInput=${forgetCode}>
        <${Form} action="Sign in" onSubmit=${submit}>
          <${session.atBroker ? Token : Account} />
          ${needsCode && html`<${CodeField} />`}
        <//>
      </div>
      ${!session.atBroker && html`<${WaysIn} />`}
    </main>`;
}
