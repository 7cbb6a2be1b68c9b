// @ts-nocheck
// Keys may be secret, so that prefix and cursor stay out of the address and out of access logs.
import {
  Dialog,
  Empty,
  Facts,
  Field,
  Loaded,
  Opens,
  Screen,
  Table,
  When,
  call,
  curl,
  dateTime,
  get,
  html,
  refresh,
  setQuery,
  some,
  useLoad,
  useState,
  valuesOf,
} from "../kit.js";
import { Payload, preview } from "../parts/payload.js";

const EXAMPLE =
  '{"operations":[{"op":"put","ns":"app","key":"greeting","value":"hello","ttlSeconds":3600}]}';

const expiry = (row) => (row.expiresAt ? html`<${When} at=${row.expiresAt} />` : "never");

const Entry = ({ row }) => html`
  <${Dialog} title=${row.key} drawer>
    <${Facts} of=${{ Version: JSON.stringify(row.version), Updated: dateTime(row.updatedAt), Expires: expiry(row) }} />
    <${Payload} title="Value" value=${row.value} />
  <//>`;

const COLUMNS = [
  {
    title: "Key",
    cell: (row) => html`<${Opens} class="link" dialog=${Entry} of=${{ row }}>${row.key}<//>`,
  },
  { title: "Value", kind: "wide", cell: (row) => preview(row.value) },
  { title: "Updated at", cell: (row) => html`<${When} at=${row.updatedAt} />` },
  { title: "Expires", cell: expiry },
];

function Entries({ namespaces, namespace = namespaces[0].namespace }) {
  const [range, setRange] = useState({});
  const body = { namespace, ...range };
  const page = useLoad(
    () => call("POST", "/api/v1/resources/kv/list", { body, exact: true }),
    [body],
  );
  function submit(event) {
    event.preventDefault();
    const { namespace, prefix } = valuesOf(event.currentTarget);
    setRange({ prefix });
    setQuery({ namespace });
    refresh();
  }
  const show = ({ rows, truncated, nextAfter }) => html`
    <${Table} label="Key-value pairs" columns=${COLUMNS} rows=${rows} id=${(row) => row.key} />
    <div class="actions">
      ${truncated && html`<button onClick=${() => setRange({ ...range, after: nextAfter })}>Next page</button>`}
    </div>`;
  return html`
    <form class="filters" onSubmit=${submit}>
      <${Field} label="Namespace" name="namespace" value=${namespace}
        options=${namespaces.map((each) => [each.namespace, `${each.namespace} (${some(each.keys, "key")})`])} />
      <${Field} label="Key prefix" name="prefix" />
      <button>Show</button>
    </form>
    <${Loaded} from=${page}>${show}<//>`;
}

export default function KeyValues({ query }) {
  const show = ({ namespaces }) =>
    namespaces.length > 0
      ? html`<${Entries} namespaces=${namespaces} namespace=${query.namespace} />`
      : html`<${Empty} title="No key-value pairs yet" command=${curl("/api/v1/kv", EXAMPLE)}>The first put creates the namespace:<//>`;
  return html`
    <${Screen} title="Key-value store" about="State that applications store alongside their queues.">
      <${Loaded} from=${useLoad(() => get("/api/v1/resources/kv/namespaces"))}>${show}<//>
    <//>`;
}
