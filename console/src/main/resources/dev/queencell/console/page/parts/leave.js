// The dialogs in which people delete their account, and admins close their tenant.
import { Dialog, Field, Opens, askWhoIAm, html, post, session, useLoad } from "../kit.js";

/** @param {{ password: string, close_tenant?: string }} body */
async function leave(body) {
  await post("/auth/leave", body);
  if (body.close_tenant) location.reload();
  else location.assign("/console/?left=account");
}

const Password = () => html`
  <${Field} label="Your password" name="password" type="password" autocomplete="current-password" required />`;

export function CloseTenant() {
  /** @type {{ data?: { tenant: { slug: string } } }} */
  const { data } = useLoad(askWhoIAm);
  const slug = data?.tenant.slug;
  return html`
    <${Dialog} title="Close the tenant" action="Close tenant" danger onSubmit=${leave}>
      <p>From now on all its requests are refused. Its admins and the operator are notified, and can reopen it for seven days.</p>
      <p>After that, its clusters, queues, messages and API keys are deleted for good.</p>
      <${Field} label="Type ${slug ?? "its slug"} to confirm" name="close_tenant" required pattern=${slug} />
      <${Password} />
    <//>`;
}

const lastAdmin = () => html`
  <p class="quiet">
    A cluster's last admin must first name another admin, or${" "}
    <${Opens} class="link" dialog=${CloseTenant}>close the whole tenant<//>.
  </p>`;

export const Leave = () => html`
  <${Dialog} title="Delete your account" action="Delete for good" danger onSubmit=${leave}>
    <p>The account ${session.email} and its roles are deleted. Queues and keys stay. There is no way back.</p>
    <${Password} />
    ${session.role === "admin" && lastAdmin()}
  <//>`;
