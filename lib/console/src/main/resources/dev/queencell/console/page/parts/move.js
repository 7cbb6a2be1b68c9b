// @ts-nocheck
// The move of a cluster to another cell.
import {
  Dialog,
  Field,
  Loaded,
  Strip,
  get,
  html,
  post,
  refresh,
  setQuery,
  useEffect,
  usePoll,
} from "../kit.js";

const path = (cluster) => `/api/cp/clusters/${cluster.id}/move`;

export function Move({ cluster, cells }) {
  async function begin({ cell, max_seconds, drop_ephemeral = false }) {
    await post(path(cluster), {
      cell,
      max_seconds: Number(max_seconds),
      drop_ephemeral,
    });
    setQuery({ of: cluster.slug });
  }
  const others = cells.map(({ slug }) => slug).filter((slug) => slug !== cluster.cell);
  return html`
    <${Dialog} title="Move ${cluster.slug}" action="Start the move" onSubmit=${begin}>
      <p>The cluster's messages are copied first. Its requests are then paused while the remaining data is copied.</p>
      <${Field} label="Destination cell" name="cell" options=${others} />
      <${Field} label="Maximum pause of requests, seconds" name="max_seconds" type="number" min="1" value="300" required
        hint="The move is rolled back if requests are paused for longer." />
      <${Field} label="Drop the messages of ephemeral queues" name="drop_ephemeral" type="checkbox" />
    <//>`;
}

/** Tells of the cluster's last move while it runs, and when it was undone. */
export function MoveState({ cluster }) {
  const load = usePoll(() => get(path(cluster)), [cluster.id]);
  const arrived = load.data?.state === "done" && load.data.target !== cluster.cell;
  useEffect(() => {
    if (arrived) refresh();
  }, [arrived]);
  const show = ({ state, target, undone_because, last_error }) =>
    !["none", "done"].includes(state) &&
    html`
    <${Strip} tone="warn" title="The move of ${cluster.slug} to ${target} is in the state “${state}”">
      ${undone_because} ${last_error}
    <//>`;
  return html`<${Loaded} from=${load}>${show}<//>`;
}
