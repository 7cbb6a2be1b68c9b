// The cluster's open incidents, the settings of their mails, and how Prometheus scrapes the cluster.
import {
  Badge,
  Code,
  Empty,
  Loaded,
  Screen,
  Section,
  Strip,
  Table,
  dateTime,
  get,
  html,
  link,
  notify,
  put,
  refresh,
  session,
  some,
  usePoll,
} from "../kit.js";
import { useOffer } from "../parts/service.js";
import { groupName } from "../parts/standing.js";

/** @typedef {{ kind: string, queue: string, name: string, reason: string, count: number, since: string }} Incident */

const PATH = "/api/console/incidents";

/** @type {Record<string, string>} */
const ALARMS = {
  no_consumer: "no consumer is polling",
  target_failing: "its target (webhook) keeps failing",
  target_stopped: "its target (webhook) is stopped",
  failing: "a message keeps failing",
  paused: "pops are paused",
  behind: "its consumers are lagging",
};

/** @type {Record<string, { title: string, screen: string, details: (incident: Incident) => string }>} */
const KINDS = {
  stalled_group: {
    title: "Stalled group",
    screen: "group",
    details: ({ name, reason, count }) =>
      `${groupName(name)}: ${ALARMS[reason]}, ${some(count, "message")} waiting`,
  },
  dead_letters: {
    title: "New dead letters",
    screen: "dead-letters",
    details: ({ count }) => `${some(count, "dead letter")} in total`,
  },
  skipping_schedule: {
    title: "Skipped schedule runs",
    screen: "timers",
    details: ({ name, reason, count }) => `${name} has skipped ${some(count, "run")}: ${reason}`,
  },
};

/** @param {object} settings */
const change = (settings) => put(PATH, settings).then(refresh, (error) => notify(error.message));

/** @param {Incident} incident */
const subject = ({ kind, queue, name }) =>
  link(KINDS[kind].screen, { queue, group: kind === "stalled_group" ? name : null });

/** @type {{ title: string, cell: (row: Incident) => unknown }[]} */
const COLUMNS = [
  {
    title: "Incident",
    cell: ({ kind, reason }) =>
      reason === "behind"
        ? html`<${Badge} tone="warn">Lagging group<//>`
        : html`<${Badge} tone="bad">${KINDS[kind].title}<//>`,
  },
  { title: "Queue", cell: (row) => html`<a href=${subject(row)}>${row.queue}</a>` },
  { title: "Details", cell: (row) => KINDS[row.kind].details(row) },
  { title: "Open since", cell: ({ since }) => dateTime(since) },
];

/** @param {string[]} muted */
const muteColumn = (muted) => ({
  title: "Actions",
  kind: "buttons",
  cell: (/** @type {{ queue: string }} */ { queue }) => html`
    <button onClick=${() => change({ queue, muted: !muted.includes(queue) })}>
      ${muted.includes(queue) ? "Unmute queue" : "Mute queue"}
    </button>`,
});

/** @param {{ enabled: boolean, hasMail: boolean }} properties */
function MailSwitch({ enabled, hasMail }) {
  if (!hasMail) {
    return html`<${Strip} title="This service sends no email">Poll /api/v1/account for these incidents, or use Prometheus.<//>`;
  }
  const toggle = () => change({ mail_enabled: !enabled });
  return html`
    <${Strip} title=${enabled ? "Email notifications are on" : "Email notifications are off"}
      actions=${session.may("admin") && html`<button onClick=${toggle}>${enabled ? "Turn off emails" : "Turn on emails"}</button>`}>
      ${enabled ? "The admins get an email when an incident opens or gets worse, and a daily reminder." : "Incidents are still listed here and at /api/v1/account."}
    <//>`;
}

const scrapeConfig = () => `scrape_configs:
  - job_name: queues
    scheme: ${location.protocol.replace(":", "")}
    metrics_path: /api/v1/metrics
    authorization: {credentials_file: queen.key}
    static_configs: [{targets: ["${location.host}"]}]`;

/** @typedef {{ mail_enabled: boolean, muted_queues: string[], incidents: Incident[] }} Listing */

/** @param {{ queues: string[], actions: object[] }} properties */
function MutedQueues({ queues, actions }) {
  const name = { title: "Queue", cell: (/** @type {{ queue: string }} */ row) => row.queue };
  return html`
    <${Section} title="Muted queues" about="Their incidents are listed, but not emailed.">
      <${Table} label="Muted queues" columns=${[name, ...actions]} rows=${queues.map((queue) => ({ id: queue, queue }))} />
    <//>`;
}

/** @param {Listing} listing */
function OpenIncidents({ mail_enabled, muted_queues, incidents }) {
  const hasMail = useOffer().data?.mail !== false;
  const actions = hasMail && session.may("admin") ? [muteColumn(muted_queues)] : [];
  return html`
    <${MailSwitch} enabled=${mail_enabled} hasMail=${hasMail} />
    <${Table} label="Incidents" columns=${[...COLUMNS, ...actions]} rows=${incidents} empty=${html`<${Empty} title="No open incidents" />`} />
    ${muted_queues.length > 0 && html`<${MutedQueues} queues=${muted_queues} actions=${actions} />`}`;
}

/** @param {Listing} listing */
const show = (listing) => html`<${OpenIncidents} ...${listing} />`;

export default function Incidents() {
  return html`
    <${Screen} title="Incidents" about="Stalled groups, new dead letters and schedules that skip runs. The list lags by a few minutes.">
      <${Loaded} from=${usePoll(() => get(PATH))}>${show}<//>
      <${Section} title="Scrape queue metrics with Prometheus" about="Backlog, age and dead letters of this cluster's queues. Put an API key with the read scope in the file queen.key.">
        <${Code} text=${scrapeConfig()} />
      <//>
    <//>`;
}
