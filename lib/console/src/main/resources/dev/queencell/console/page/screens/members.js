// @ts-nocheck
// The cluster's people and the log of actions, for its admins.
import { Opens, Refresh, Screen, Section, html, post, session } from "../kit.js";
import { AuditLog } from "../parts/audit.js";
import { CloseTenant } from "../parts/leave.js";
import { Grant, MemberList } from "../parts/members.js";

const path = "/api/console/members";
const calls = {
  path,
  grant: (body) => post(`${path}/invitations`, body),
  setRole: (body) => post(path, body),
};

const Add = () => html`
  <${Grant} calls=${calls}>
    <small class="quiet">A user who is not a member of this tenant gets an invitation link, valid for seven days.</small>
  <//>`;

export default function Members({ query }) {
  const actions = html`
    ${!session.operator && html`<${Opens} class="destroys" dialog=${CloseTenant}>Close the tenant<//>`}
    <${Opens} class="primary" dialog=${Add}>Add member<//>`;
  return html`
    <${Screen} title="Members" about="Users with access to this cluster (your set of queues)." actions=${actions}>
      <${MemberList} calls=${calls} />
      <${Section} title="Audit log" actions=${html`<${Refresh} />`}
        about="Changes to this cluster and its tenant, newest first. Ordinary requests with an API key are not listed.">
        <${AuditLog} path="/api/console/audit" query=${query} />
      <//>
    <//>`;
}
