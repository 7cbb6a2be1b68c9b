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
  behind: "its consumers are behind",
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
    details: ({ count }) => `${some(count, "dead letter")} in all`,
  },
  skipping_schedule: {
    title: "Skipping schedule",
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
  { title: "Since", cell: ({ since }) => dateTime(since) },
];

/** @param {{ enabled: boolean }} properties */
function MailSwitch({ enabled }) {
  if (useOffer().data?.mail === false) {
    return html`<${Strip} title="This service sends no mail">Poll /api/v1/account for these incidents, or use Prometheus.<//>`;
  }
  const toggle = () =>
    put(PATH, { mail_enabled: !enabled }).then(refresh, (error) => notify(error.message));
  return html`
    <${Strip} title=${enabled ? "Mails are on" : "Mails are off"}
      actions=${session.may("admin") && html`<button onClick=${toggle}>${enabled ? "Turn off" : "Turn on"}</button>`}>
      ${enabled ? "The admins get one mail for each incident, and at most five a day." : "Incidents are still listed here and at /api/v1/account."}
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
  <${Table} label="Incidents" columns=${COLUMNS} rows=${incidents} empty=${html`<${Empty} title="No open incident" />`} />`;

export default function Incidents() {
  return html`
    <${Screen} title="Incidents" about="Stalled groups, new dead letters and skipping schedules. The list is a few minutes behind.">
      <${Loaded} from=${usePoll(() => get(PATH))}>${show}<//>
      <${Section} title="Prometheus" about="Backlog, age and dead letters of this cluster's queues. The file holds an API key with the scope read.">
        <${Code} text=${scrapeConfig()} />
      <//>
    <//>`;
}
