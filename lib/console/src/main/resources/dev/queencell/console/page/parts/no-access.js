// What a signed-in person sees of a cluster in which they have no role.
import { Screen, clusterName, html, link, session } from "../kit.js";
import { Contact } from "./service.js";

export function NoAccess() {
  /** @type {{ slug: string }[]} */
  const clusters = session.clusters;
  const others = clusters
    .filter(({ slug }) => slug !== session.cluster)
    .map(
      ({ slug }) =>
        html`<a class="button" href=${link("overview", { cluster: slug })}>Open ${clusterName(slug)}</a>`,
    );
  return html`
    <${Screen} title=${session.cluster ? "You are not a member of this team" : "You are not a member of a team here"}>
      <div class="card stack">
        <p>You are signed in as <b>${session.email}</b>. If you have left a team or were removed, ask one of its admins for a new invitation.</p>
        <div class="actions">${others}</div>
        <${Contact} />
      </div>
    <//>`;
}
