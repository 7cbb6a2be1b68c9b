// The dialogs in which people leave a cluster or delete their account, and admins close their tenant.
import {
  Dialog,
  Field,
  Opens,
  askWhoIAm,
  clusterName,
  del,
  get,
  html,
  post,
  session,
  useLoad,
} from "../kit.js";
import { EndingInvitations } from "./admin-removal.js";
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

const handOver = () => html`
  <${EndingInvitations} path="/api/console/members" email=${session.email} />
  <p class="quiet">If you were shown a member's invitation or reset link, that member will need a new reset link.</p>
  <p class="quiet">
    Another admin must be able to sign in afterwards. First give someone the admin role on the page “Members”, or${" "}
    <${Opens} class="link" dialog=${CloseTenant}>close the whole tenant<//>.
  </p>`;

const OF_CLOSED_TENANT = html`
  <p class="quiet">The tenant is closed. Without an admin, only the operator can reopen it.</p>`;

function AsAdmin() {
  /** @type {{ data?: { closing: object | null } }} */
  const { data } = useLoad(() => get("/api/console/closing"));
  return data && (data.closing ? OF_CLOSED_TENANT : handOver());
}

async function leaveCluster() {
  await del("/api/console/members", {}, { email: session.email });
  location.assign("/console/");
}

export const LeaveCluster = () => html`
  <${Dialog} title="Leave ${clusterName()}" action="Leave" danger onSubmit=${leaveCluster}>
    <p>You lose access to this cluster. Your other roles, and the API keys that you created, are kept.</p>
    ${session.role === "admin" && html`<${AsAdmin} />`}
  <//>`;

export const Leave = () => html`
  <${Dialog} title="Delete your account" action="Delete permanently" danger onSubmit=${leave}>
    <p>The account ${session.email} and its roles in all tenants are deleted. Queues and API keys are kept. This can't be undone.</p>
    <${CurrentPassword} />
    ${session.role === "admin" && html`<${AsAdmin} />`}
  <//>`;
