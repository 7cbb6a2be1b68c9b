// @ts-nocheck
// The cluster's API keys, for its admins.
import { Opens, Screen, del, get, html, post, session } from "../kit.js";
import { KeyList, MakeKey } from "../parts/keys.js";

const KEYS = "/api/console/keys";

export default function Keys() {
  const calls = {
    cluster: session.cluster,
    list: () => get(KEYS),
    make: (body) => post(KEYS, body),
    rotate: (id, body) => post(`${KEYS}/${id}/rotate`, body),
    revoke: (id) => del(`${KEYS}/${id}`),
  };
  return html`
    <${Screen} title="API keys" about="Applications authenticate to this cluster (your set of queues) with an API key."
      actions=${html`<${Opens} class="primary" dialog=${MakeKey} of=${{ calls }}>New API key<//>`}>
      <${KeyList} calls=${calls} />
    <//>`;
}
