// @ts-nocheck
// The pauses of the whole cell. `base` is the path under which the broker's /api/v1 is reached.
import { Badge, Dialog, Opens, Strip, Table, get, html, post } from "../kit.js";

/** A switch whose `enabled` means "paused". */
const pause = (path, flag) => ({
  path,
  isPaused: (state) => state[flag],
  body: (paused) => ({ enabled: paused }),
});

/** A switch whose `field` means "running". */
const feature = (path, flag, field) => ({
  path,
  isPaused: (state) => !state[flag],
  body: (paused) => ({ [field]: !paused }),
});

const SWITCHES = [
  {
    id: "Pushes",
    effect:
      "Pushes are buffered on the broker's disk (the spool), and are written to their queues after the pause.",
    ...pause("maintenance", "maintenanceMode"),
  },
  {
    id: "Pops",
    effect: "Consumers get no messages, and the backlog grows.",
    ...pause("maintenance/pop", "popMaintenanceMode"),
  },
  {
    id: "Key-value store",
    effect: "Key-value requests are refused with 503.",
    ...feature("kv-timers", "kvEnabled", "kv"),
  },
  {
    id: "New timers",
    effect: "New timers are refused with 503. Existing timers still fire.",
    ...feature("kv-timers", "timersScheduleEnabled", "timersSchedule"),
  },
  {
    id: "Timer delivery",
    effect: "Timers that become due do not fire until the pause ends.",
    ...feature("kv-timers", "timersFireEnabled", "timersFire"),
  },
  {
    id: "Ephemeral queues",
    effect: "Requests to ephemeral queues are refused with 503.",
    ...feature("ephemeral", "ephemeralEnabled", "enabled"),
  },
  {
    id: "Streams",
    effect: "Stream requests are refused with 503.",
    ...feature("kv-timers", "streamsEnabled", "streams"),
  },
  {
    id: "Reads by offset",
    effect: "Fetches are refused with 503.",
    ...feature("fetch", "fetchEnabled", "enabled"),
  },
];

/** The switches with their states. `paused` is null where only that state can't be read. */
export async function loadSwitches(base) {
  const states = {};
  const read = async (path) => (states[path] = await get(`${base}/system/${path}`));
  const [first, ...others] = new Set(SWITCHES.map(({ path }) => path));
  // Calls that wait for a starting broker would take up all the browser's connections.
  await read(first);
  await Promise.allSettled(others.map(read));
  return SWITCHES.map((row) => ({
    ...row,
    paused: row.path in states ? row.isPaused(states[row.path]) : null,
  }));
}

const verb = (row) => (row.paused ? "Resume" : "Pause");

function Flip({ base, row }) {
  async function flip() {
    await post(`${base}/system/${row.path}`, row.body(!row.paused));
    return `${row.id}: ${row.paused ? "running" : "paused"}.`;
  }
  return html`
    <${Dialog} title="${verb(row)} ${row.id.toLowerCase()}" action="${verb(row)} for all tenants" danger=${!row.paused} onSubmit=${flip}>
      <p>${row.paused ? "This ends the pause for all tenants." : `${row.effect} The pause lasts until an operator ends it, even across restarts.`}</p>
    <//>`;
}

const FlipButton = ({ base, row }) => html`
  <${Opens} dialog=${Flip} of=${{ base, row }} aria-label="${verb(row)} ${row.id.toLowerCase()}">${verb(row)}<//>`;

/** A warning for each pause; `of` names the cell where there are several. */
export const Pauses = ({ base, rows, of }) =>
  rows
    .filter((row) => row.paused)
    .map(
      (row) => html`
      <${Strip} key=${row.id} tone="bad" title="${row.id}: paused for all tenants${of ? ` of cell ${of}` : ""}"
        actions=${html`<${FlipButton} base=${base} row=${row} />`}>${row.effect}<//>`,
    );

/** With `outdated`, the states are unknown. */
export function Switches({ base, rows, outdated }) {
  const columns = [
    { title: "Feature", cell: (row) => html`<b>${row.id}</b>` },
    {
      title: "State",
      cell: ({ paused }) =>
        outdated || paused === null
          ? html`<${Badge}>unknown<//>`
          : html`<${Badge} tone=${paused ? "bad" : "good"}>${paused ? "paused" : "running"}<//>`,
    },
    { title: "Effect while paused", cell: (row) => row.effect },
    {
      title: "Actions",
      kind: "buttons",
      cell: (row) => html`<${FlipButton} base=${base} row=${row} />`,
    },
  ];
  return html`<${Table} label="Features that can be paused" columns=${columns} rows=${rows} />`;
}
