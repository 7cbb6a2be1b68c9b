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
    <small class="quiet">A person without an account in this tenant is invited by a link that works for a week.</small>
  <//>`;

export default function Members({ query }) {
  const actions = html`
    ${!session.operator && html`<${Opens} class="destroys" dialog=${CloseTenant}>Close the tenant<//>`}
    <${Opens} class="primary" dialog=${Add}>Add member<//>`;
  return html`
    <${Screen} title="Members" about="The people who may open this cluster." actions=${actions}>
      <${MemberList} calls=${calls} />
      <${Section} title="Log of actions" actions=${html`<${Refresh} />`}
        about="Changes by people and by the cell, newest first. Calls with a key are not listed.">
        <${AuditLog} path="/api/console/audit" query=${query} />
      <//>
    <//>`;
}
