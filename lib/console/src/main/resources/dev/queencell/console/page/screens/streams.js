// @ts-nocheck
import {
  Empty,
  Loaded,
  Refresh,
  Screen,
  Table,
  When,
  curl,
  cut,
  get,
  html,
  numbers,
  useLoad,
} from "../kit.js";
import { QueueLink, useCluster } from "../parts/cluster.js";
import { State, groupLink } from "../parts/standing.js";

const EXAMPLE = '{"name":"totals","source_queue":"orders","sink_queue":"sums","config_hash":"v1"}';

export default function Streams() {
  const groups = useCluster().data?.groups;
  // Client libraries name a query's group after its name or its id.
  const groupOf = ({ name, query_id, source_queue }) =>
    groups?.find(
      (group) =>
        group.queueName === source_queue &&
        [`streams.${name}`, `streams.${query_id}`].includes(group.name),
    );
  const state = (group) =>
    group && html`<a href=${groupLink(group)}><${State} of=${group.standing} /></a>`;
  const queue = (name) => (name ? html`<${QueueLink} queue=${name} />` : "none");
  const columns = [
    { title: "Query", by: (row) => row.name, cell: (row) => row.name },
    {
      title: "Source queue",
      by: (row) => row.source_queue,
      cell: (row) => queue(row.source_queue),
    },
    { title: "Sink queue", by: (row) => row.sink_queue, cell: (row) => queue(row.sink_queue) },
    { title: "State", cell: (row) => state(groupOf(row)) },
    numbers("Backlog", (row) => groupOf(row)?.totalLag),
    {
      title: "Query config hash",
      cell: (row) => html`<code title=${row.config_hash}>${cut(row.config_hash, 12)}</code>`,
    },
    {
      title: "Registered at",
      by: (row) => row.created_at,
      cell: (row) => html`<${When} at=${row.created_at} />`,
    },
  ];
  const empty = html`
    <${Empty} title="No stream-processing queries" command=${curl("/streams/v1/queries", EXAMPLE)}>
      A client library registers its query like this when it starts:
    <//>`;
  const show = ({ queries }) =>
    html`<${Table} label="Stream-processing queries" columns=${columns} rows=${queries} id=${(row) => row.query_id} empty=${empty} />`;
  return html`
    <${Screen} title="Streams" about="Stream-processing queries that applications have registered." actions=${html`<${Refresh} />`}>
      <${Loaded} from=${useLoad(() => get("/api/v1/resources/streams"))}>${show}<//>
    <//>`;
}
