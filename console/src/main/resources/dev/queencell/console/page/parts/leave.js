// The dialogs in which people delete their account, and admins close their tenant.
import { Dialog, Field, Opens, askWhoIAm, html, post, session, useLoad } from "../kit.js";
import { CurrentPassword } from "./password.js";

/** @param {{ password: string, close_tenant?: string }} body */
async function leave(body) {
  await post("/auth/leave", body);
  if (body.close_tenant) location.reload();
  else location.assign("/console/?left=account");
}

export function CloseTenant() {
  /** @type {{ data?: { clusters: { slug: string, tenant: string }[] } }} */
  const { data } = useLoad(askWhoIAm);
  const slug = data?.clusters.find((cluster) => cluster.slug === session.cluster)?.tenant;
  return html`
    <${Dialog} title="Close the tenant" action="Close tenant" danger onSubmit=${leave}>
      <p>All requests of the tenant are refused from now on. Its admins and the operator are notified, and can reopen it for seven days.</p>
      <p>After that, its clusters, queues, messages and API keys are deleted permanently.</p>
      <${Field} label="Type ${slug ?? "its slug"} to confirm" name="close_tenant" required pattern=${slug} />
      <${CurrentPassword} />
    <//>`;
}

const lastAdmin = () => html`
  <p class="quiet">Members whose invitation or reset link you were shown will need a new reset link.</p>
  <p class="quiet">
    A cluster's last admin must first appoint another admin, or${" "}
    <${Opens} class="link" dialog=${CloseTenant}>close the whole tenant<//>.
  </p>`;

export const Leave = () => html`
  <${Dialog} title="Delete your account" action="Delete permanently" danger onSubmit=${leave}>
    <p>The account ${session.email} and its roles in all tenants are deleted. Queues and API keys are kept. This can't be undone.</p>
    <${CurrentPassword} />
    ${session.role === "admin" && lastAdmin()}
  <//>`;
