// The operator's warning while tenants have targets and the proxy calls none, as after a restore.
import { MINUTE_MS, Strip, get, html, route, some, useLoad } from "../kit.js";

/**
 * A cell whose broker does not respond has a warning of its own.
 * @param {{ slug: string }} cell
 */
const activeTargets = ({ slug }) =>
  get(route`/api/cp/cells/${slug}/broker/system/targets`).then(
    ({ active }) => active,
    () => 0,
  );

/** @returns {Promise<number>} */
async function countWaiting() {
  if ((await get("/healthz")).targets) return 0;
  const { cells } = await get("/api/cp/cells");
  const counts = await Promise.all(cells.map(activeTargets));
  return counts.reduce((all, count) => all + count, 0);
}

export function TargetsOff() {
  /** @type {{ data?: number }} */
  const { data: waiting } = useLoad(countWaiting, [], MINUTE_MS);
  if (!waiting) return null;
  return html`
    <${Strip} tone="bad" title="Targets (webhooks) are off">
      Tenants have ${some(waiting, "target")} that this cell does not call, so those messages stay queued. To switch targets on, run <code>vm-cell.sh up --targets</code> with the mode <code>public</code> or <code>trusted</code>.
    <//>`;
}
