// @ts-nocheck
// The keys of one cluster. `calls` are { cluster, list, make, rotate, revoke }: an admin's go to
// /api/console, an operator's to /api/cp. `make` and `rotate` give the API's answer.
import {
  Badge,
  Code,
  Dialog,
  Empty,
  Field,
  Loaded,
  Opens,
  Strip,
  Table,
  When,
  clusterName,
  curl,
  dateTime,
  html,
  openDialog,
  usePoll,
  useState,
} from "../kit.js";
import { GrantsField, QueueFields, accessOf, grantsOf, inQueueFields } from "./grants.js";

const SCOPES = {
  produce: "Push messages and run transactions.",
  consume: "Pop, acknowledge, and extend leases.",
  read: "List queues, browse messages and read statistics.",
  admin: "Change and delete queues, groups and dead letters.",
};
const ACCESS = [
  ["scopes", "All queues"],
  ["queues", "Named queues"],
  ["grants", "Grants in JSON"],
];
const OVERLAPS = [
  ["0", "Now"],
  ["3600", "In an hour"],
  ["86400", "In a day"],
  ["604800", "In a week"],
];

/** A name that fits a grant's pattern. */
const fitting = (pattern) => pattern?.replace(/\*$/, "hello");

function firstGrantedCall(cluster, grants) {
  const [sends, receives] = ["produce", "consume"].map((op) =>
    grants.find((grant) => grant.ops.includes(op)),
  );
  const grant = sends ?? receives;
  if (!grant) return curl("/health", null, cluster);
  const [queue, partition, group] = [grant.queue, grant.partition, grant.group].map(fitting);
  if (sends) {
    const body = JSON.stringify({ items: [{ queue, partition, payload: { n: 1 } }] });
    return curl("/api/v1/push", body, cluster);
  }
  const ofPartition = partition ? `/partition/${encodeURIComponent(partition)}` : "";
  const ofGroup = group ? `?consumerGroup=${encodeURIComponent(group)}` : "";
  return curl(
    `/api/v1/pop/queue/${encodeURIComponent(queue)}${ofPartition}${ofGroup}`,
    null,
    cluster,
  );
}

function firstCall(cluster, { scopes, grants }) {
  if (grants) return firstGrantedCall(cluster, grants);
  if (scopes.includes("produce")) {
    return curl("/api/v1/push", '{"items":[{"queue":"hello","payload":{"n":1}}]}', cluster);
  }
  const path = scopes.includes("consume") ? "pop/queue/hello" : "resources/queues";
  return curl(`/api/v1/${path}`, null, cluster);
}

/** A call of the AWS CLI that works as printed, with any scope or grant. */
const firstSqsCall = (pair, { grants }) => `export AWS_ACCESS_KEY_ID=${pair.access_key_id}
export AWS_SECRET_ACCESS_KEY=${pair.secret_access_key}
aws ${grants ? "sts get-caller-identity" : "sqs list-queues"} --region us-east-1 --endpoint-url '${location.origin}'`;

const keyOf = (answer) => answer.key ?? answer.api_key;

/** `access` has the key's `scopes` or `grants`. `more` stands below the key. */
export const showKey = (answer, cluster, access = { scopes: Object.keys(SCOPES) }, more = null) =>
  openDialog(html`
    <${Dialog} title="New API key for ${clusterName(cluster)}">
      <${Strip} tone="warn" title="Copy the API key now">It is shown only once. The server stores only its hash.<//>
      <${Code} text=${keyOf(answer)} />
      ${more}
      <p>An example request, with the API key in <code>KEY</code>:</p>
      <${Code} text=${firstCall(cluster, access)} />
      ${
        answer.sqs &&
        html`
          <p>The same API key as credentials for Amazon SQS clients:</p>
          <${Code} text=${firstSqsCall(answer.sqs, access)} />`
      }
    <//>`);

const ScopeFields = () =>
  Object.entries(SCOPES).map(
    ([scope, hint]) => html`
    <${Field} type="checkbox" label=${scope} name=${scope} hint=${hint} value=${scope !== "admin"} />`,
  );

export function MakeKey({ calls }) {
  const [kind, setKind] = useState("scopes");
  async function make({ name, ...values }) {
    const access =
      kind === "scopes" ? { scopes: Object.keys(values) } : { grants: grantsOf(values) };
    if (access.scopes?.length === 0) throw new Error("Select at least one scope.");
    const made = await calls.make({ name, ...access }).catch((error) => {
      throw kind === "queues" ? inQueueFields(error, access.grants) : error;
    });
    showKey(made, calls.cluster, access);
  }
  return html`
    <${Dialog} title="New API key" action="Create API key" onSubmit=${make}>
      <${Field} label="Name" name="name" required maxlength="200" hint="For example, the application that will use it." />
      <${Field} label="Access" options=${ACCESS} value=${kind} onChange=${(event) => setKind(event.target.value)} />
      <${{ scopes: ScopeFields, queues: QueueFields, grants: GrantsField }[kind]} />
    <//>`;
}

function Rotate({ calls, row }) {
  async function rotate({ overlap }) {
    const answer = await calls.rotate(row.id, { overlap_seconds: Number(overlap) });
    if (!keyOf(answer))
      return "This API key was already rotated. To get a new one, rotate its replacement.";
    showKey(answer, calls.cluster, row);
  }
  return html`
    <${Dialog} title="Rotate ${row.name}" action="Rotate API key" onSubmit=${rotate}>
      <p>The new API key gets the same name and access. Both work until the old one expires.</p>
      <${Field} label="The old API key expires" name="overlap" options=${OVERLAPS} value="86400" />
    <//>`;
}

const Revoke = ({ calls, row }) => html`
  <${Dialog} title="Revoke ${row.name}" action="Revoke API key" danger
    onSubmit=${() => calls.revoke(row.id).then(() => `The API key ${row.name} is revoked.`)}>
    <p>Within two seconds, all requests with this API key are refused. This can't be undone.</p>
  <//>`;

function State({ row }) {
  if (row.revoked_at) return html`<${Badge}>revoked ${dateTime(row.revoked_at)}<//>`;
  if (row.expires_at) return html`<${Badge} tone="warn">expires ${dateTime(row.expires_at)}<//>`;
  return html`<${Badge} tone="good">active<//>`;
}

export function KeyList({ calls }) {
  const load = usePoll(calls.list, [calls.cluster]);
  const buttons = (row) =>
    !row.revoked_at &&
    html`
    ${!row.replaced_by && html`<${Opens} dialog=${Rotate} of=${{ calls, row }}>Rotate<//>`}
    <${Opens} class="destroys" dialog=${Revoke} of=${{ calls, row }}>Revoke<//>`;
  const columns = [
    {
      title: "Name",
      by: (row) => row.name,
      cell: (row) => html`<b title=${row.id}>${row.name}</b>`,
    },
    { title: "Access", by: (row) => row.scopes.join(), cell: accessOf },
    {
      title: "Created",
      by: (row) => row.created_at,
      cell: (row) =>
        html`<${When} at=${row.created_at} />${row.created_by && html`<div><small class="quiet">by ${row.created_by}</small></div>`}`,
    },
    {
      title: "Last used",
      by: (row) => row.last_used_at,
      cell: (row) => (row.last_used_at ? html`<${When} at=${row.last_used_at} />` : "never"),
    },
    { title: "State", cell: (row) => html`<${State} row=${row} />` },
    { title: "Actions", kind: "buttons", cell: buttons },
  ];
  const liveFirst = (keys) => keys.toReversed().sort((a, b) => !b.revoked_at - !a.revoked_at);
  const empty = html`<${Empty} title="No API keys yet">Applications need an API key to send requests. Choose “New API key” to create one.<//>`;
  return html`
    <${Loaded} from=${load}>${({ keys }) => html`
      <${Table} label="API keys" columns=${columns} rows=${liveFirst(keys)} empty=${empty} />`}
    <//>`;
}
