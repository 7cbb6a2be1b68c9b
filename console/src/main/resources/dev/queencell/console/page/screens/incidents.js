// The cluster's open incidents, the switch of their mails, and how Prometheus scrapes the cluster.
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
  failing: "a message keeps failing",
  paused: "pops are paused",
  behind: "its consumers are lagging",
};

/** @type {Record<string, { title: string, screen: string, details: (incident: Incident) => string }>} */
const KINDS = {
  stalled_group: {
    title: "Stalled group",
    screen: "groups",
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

/** @type {{ title: string, cell: (row: Incident) => unknown }[]} */
const COLUMNS = [
  { title: "Incident", cell: ({ kind }) => html`<${Badge} tone="bad">${KINDS[kind].title}<//>` },
  {
    title: "Queue",
    cell: ({ kind, queue }) => html`<a href=${link(KINDS[kind].screen, { queue })}>${queue}</a>`,
  },
  { title: "Details", cell: (row) => KINDS[row.kind].details(row) },
  { title: "Open since", cell: ({ since }) => dateTime(since) },
];

/** @param {{ enabled: boolean }} properties */
function MailSwitch({ enabled }) {
  if (useOffer().data?.mail === false) {
    return html`<${Strip} title="This service sends no email">Poll /api/v1/account for these incidents, or use Prometheus.<//>`;
  }
  const toggle = () =>
    put(PATH, { mail_enabled: !enabled }).then(refresh, (error) => notify(error.message));
  return html`
    <${Strip} title=${enabled ? "Email notifications are on" : "Email notifications are off"}
      actions=${session.may("admin") && html`<button onClick=${toggle}>${enabled ? "Turn off emails" : "Turn on emails"}</button>`}>
      ${enabled ? "The admins get one email per incident, up to five per day." : "Incidents are still listed here and at /api/v1/account."}
    <//>`;
}

const scrapeConfig = () => `scrape_configs:
  - job_name: queues
    scheme: ${location.protocol.replace(":", "")}
    metrics_path: /api/v1/metrics
    authorization: {credentials_file: queen.key}
    static_configs: [{targets: ["${location.host}"]}]`;

/** @param {{ mail_enabled: boolean, incidents: Incident[] }} response */
const show = ({ mail_enabled, incidents }) => html`
  <${MailSwitch} enabled=${mail_enabled} />
  <${Table} label="Incidents" columns=${COLUMNS} rows=${incidents} empty=${html`<${Empty} title="No open incidents" />`} />`;

export default function Incidents() {
  return html`
    <${Screen} title="Incidents" about="Stalled groups, new dead letters and schedules that skip runs. The list lags by a few minutes.">
      <${Loaded} from=${usePoll(() => get(PATH))}>${show}<//>
      <${Section} title="Scrape queue metrics with Prometheus" about="Backlog, age and dead letters of this cluster's queues. Put an API key with the read scope in the file queen.key.">
        <${Code} text=${scrapeConfig()} />
      <//>
    <//>`;
}
