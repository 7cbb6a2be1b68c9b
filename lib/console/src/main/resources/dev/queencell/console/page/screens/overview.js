// @ts-nocheck
import { Loaded, Screen, Section, Strip, html, link, session, some } from "../kit.js";
import { NoQueues, useCluster } from "../parts/cluster.js";
import { Connect } from "../parts/connect.js";
import { PushButton } from "../parts/push.js";
import { QueueTable } from "../parts/queue-table.js";
import { groupName, severity } from "../parts/standing.js";
import { Traffic } from "../parts/traffic.js";

const WORST = 5;

function Troubled({ groups }) {
  const troubled = groups.filter((group) => severity(group.standing) > 1);
  if (troubled.length === 0) return null;
  const title = `${some(troubled.length, "group")} ${troubled.length === 1 ? "needs" : "need"} attention`;
  const named = (group) =>
    `${groupName(group.name)} on ${group.queueName} (${group.standing.word.toLowerCase()})`;
  const why = html`<a class="button" href=${link("groups")}>See why</a>`;
  return html`
    <${Strip} tone="warn" title=${title} actions=${why}>
      ${troubled.slice(0, WORST).map(named).join(", ")}${troubled.length > WORST && ", …"}
    <//>`;
}

export default function Overview({ features }) {
  const all = html`<a href=${link("queues")}>All queues</a>`;
  const show = ({ queues, groups }) => html`
    <${Troubled} groups=${groups} />
    ${!session.atBroker && html`<${Connect} isNew=${queues.length === 0} features=${features} />`}
    ${
      queues.length === 0
        ? session.atBroker && html`<${NoQueues} />`
        : html`
      <${Traffic} queues=${queues} groups=${groups} />
      <${Section} title="Top queues by severity" actions=${all}>
        <${QueueTable} queues=${queues.slice(0, WORST)} />
      <//>`
    }`;
  return html`
    <${Screen} title="Overview" about="Current state and history of all queues." actions=${html`<${PushButton} />`}>
      <${Loaded} from=${useCluster()}>${show}<//>
    <//>`;
}
