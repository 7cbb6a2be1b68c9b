// The operator's first screen: the cell in a line, what waits for the operator, the tenants in trouble, and the heaviest ones.
import {
  Empty,
  Loaded,
  MINUTE_MS,
  Screen,
  Section,
  Strip,
  count,
  duration,
  get,
  html,
  link,
  percent,
  route,
  serverNow,
  some,
  useLoad,
  usePoll,
} from "../kit.js";
import { LastBackup, Recovery, needsBackup } from "../parts/backups.js";
import { FailingMail } from "../parts/failing-mail.js";
import { ProcessOutage, THROTTLED, diskText, isDiskLow, useMachine } from "../parts/processes.js";
import { SHADOW_MODE, useShadowMode } from "../parts/shadow-mode.js";
import { Pauses, loadSwitches } from "../parts/switches.js";
import { TargetsOff } from "../parts/targets-off.js";
import { SilentCells, TenantTable } from "../parts/tenant-table.js";

/** @typedef {import("../parts/tenant-table.js").Page} Page */
/** @typedef {{ cpus: number | null, cap_cpus: number | null, throttled_share: number | null, pushed_per_sec: number | null }} Sample */

const TROUBLED_ROWS = 10;
const HEAVIEST_ROWS = 5;

/** The list of the busiest tenants counts all clusters in the database. */
const POLL_MS = 15_000;

/** @returns {Promise<Sample | undefined>} */
const loadSample = async () =>
  (await get("/api/cp/history", { after_ms: serverNow() - MINUTE_MS })).samples.at(-1);

function CellLine() {
  /** @type {{ data?: Sample }} */
  const { data: sample } = useLoad(loadSample, [], POLL_MS);
  /** @param {import("../parts/processes.js").Machine} machine */
  function show(machine) {
    const unwell = machine.processes.filter(({ well }) => well === false).map(({ name }) => name);
    const well = machine.processes.filter((process) => process.well).length;
    const restarts = machine.processes.reduce((all, process) => all + (process.restarts ?? 0), 0);
    const throttled = sample?.throttled_share ?? 0;
    const isThrottled = throttled >= THROTTLED;
    const facts = [
      sample?.cpus != null &&
        `CPU ${sample.cpus.toFixed(2)}${sample.cap_cpus ? ` of ${sample.cap_cpus}` : ""}`,
      isThrottled && `throttled in ${percent(throttled)} of scheduler periods`,
      sample?.pushed_per_sec != null &&
        `${count(sample.pushed_per_sec)} messages pushed per second`,
      restarts > 0 && some(restarts, "restart"),
      diskText(machine),
    ];
    const [tone, title] =
      unwell.length > 0
        ? ["bad", `Unhealthy: ${unwell.join(", ")}`]
        : machine.outdated
          ? ["warn", "The health of the processes is unknown"]
          : [
              isDiskLow(machine) || isThrottled ? "warn" : "good",
              `${well} processes are healthy${isThrottled ? ", but the cell is at its CPU cap" : ""}`,
            ];
    return html`
      <${Strip} tone=${tone} title=${title} role=${null} actions=${html`<a class="button" href=${link("cell")}>Cell details</a>`}>
        ${machine.outdated ? `The last report is ${duration(Math.round(machine.age_ms / 1000))} old.` : facts.filter(Boolean).join(" · ")}
      <//>`;
  }
  const load = useMachine();
  return html`<${ProcessOutage} error=${load.error} /><${Loaded} from=${load}>${show}<//>`;
}

/**
 * A broker that does not respond has a warning of its own.
 * @param {{ slug: string, named: boolean }} cell
 */
function CellPauses({ slug, named }) {
  const base = route`/api/cp/cells/${slug}/broker`;
  /** @type {{ data?: unknown[] }} */
  const { data } = useLoad(() => loadSwitches(base), [base], POLL_MS);
  return html`<${Pauses} base=${base} rows=${data ?? []} of=${named && slug} />`;
}

function CellWarnings() {
  /** @param {{ cells: import("../parts/backups.js").Cell[] }} list */
  const show = ({ cells }) => [
    cells.map(
      ({ slug }) => html`<${CellPauses} key=${slug} slug=${slug} named=${cells.length > 1} />`,
    ),
    cells.filter(needsBackup).map((cell) => html`<${LastBackup} key=${cell.slug} ...${cell} />`),
  ];
  return html`<${Loaded} from=${useLoad(() => get("/api/cp/cells"), [], POLL_MS)}>${show}<//>`;
}

function WaitingSignUps() {
  /** @type {{ data?: { mode: string, waiting: { link_shown: boolean }[] } }} */
  const { data } = useLoad(() => get("/api/cp/sign-up"), [], POLL_MS);
  const waiting = data?.waiting.filter((request) => !request.link_shown).length;
  if (!waiting || data?.mode === "off") return null;
  return html`
    <${Strip} tone="warn" title="${some(waiting, "sign-up request")} without a link"
      actions=${html`<a class="button" href=${link("sign-ups")}>View requests</a>`}>
      No email has reached these users, so you need to send them their links.
    <//>`;
}

const loadTroubled = () => get("/api/cp/standings", { troubled: true, rows: TROUBLED_ROWS });
const loadHeaviest = () => get("/api/cp/standings", { sort: "load", rows: HEAVIEST_ROWS });

/** @param {Page} page */
const troubled = (page) => html`
  <${SilentCells} page=${page} />
  <${Section} title="Needs attention" actions=${page.total > TROUBLED_ROWS && html`<a href=${link("tenants")}>All ${count(page.total)}</a>`}
    about="Most severe first: blocked by a quota, stalled consumer groups, requests refused in the last minute, dead letters.">
    <${TenantTable} label="Tenants that need attention" rows=${page.standings} empty=${html`<${Empty} title="No known problems" />`} />
  <//>`;

/** @param {Page} page */
const heaviest = (page) => html`
  <${Section} title="Busiest tenants" about="Ranked by bytes and requests. “Wait” is the mean time that a request spends in the proxy's queue."
    actions=${html`<a href=${link("tenants", { sort: "load", order: "desc" })}>All ${count(page.total)}</a>`}>
    <${TenantTable} label="Busiest tenants" sort="load" rows=${page.standings} />
  <//>`;

export default function Operations() {
  return html`
    <${Screen} title="Operations" about="The whole cell (this installation), across all tenants.">
      <${CellLine} />
      ${useShadowMode() && SHADOW_MODE}
      <${CellWarnings} />
      <${Recovery} />
      <${FailingMail} />
      <${TargetsOff} />
      <${WaitingSignUps} />
      <${Loaded} from=${usePoll(loadTroubled)}>${troubled}<//>
      <${Loaded} from=${useLoad(loadHeaviest, [], POLL_MS)}>${heaviest}<//>
    <//>`;
}
