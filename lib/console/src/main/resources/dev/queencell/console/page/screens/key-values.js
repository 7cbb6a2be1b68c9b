// @ts-nocheck
// Keys may be secret, so that prefix and cursor stay out of the address and out of access logs.
import {
  Empty,
  Field,
  Loaded,
  Opens,
  Screen,
  Table,
  When,
  call,
  curl,
  get,
  html,
  refresh,
  session,
  setQuery,
  some,
  useEffect,
  useLoad,
  useState,
  valuesOf,
} from "../kit.js";
import { DeletePair, EditPair, ShowPair, expiry } from "../parts/key-value.js";
import { preview } from "../parts/payload.js";

const EXAMPLE =
  '{"operations":[{"op":"put","ns":"app","key":"greeting","value":"hello","ttlSeconds":3600}]}';

const buttons = (pair) => html`
  <${Opens} dialog=${EditPair} of=${{ pair }}>Edit<//>
  <${Opens} class="destroys" dialog=${DeletePair} of=${{ pair }}>Delete<//>`;

const columns = () => [
  {
    title: "Key",
    cell: (pair) => html`<${Opens} class="link" dialog=${ShowPair} of=${{ pair }}>${pair.key}<//>`,
  },
  { title: "Value", kind: "wide", cell: (pair) => preview(pair.value) },
  { title: "Updated at", cell: (pair) => html`<${When} at=${pair.updatedAt} />` },
  { title: "Expires", cell: expiry },
  session.mayWriteState() && { title: "Actions", kind: "buttons", cell: buttons },
];

function Entries({ namespaces, namespace }) {
  const [{ prefix, cursors }, setRange] = useState({ cursors: [] });
  const turn = (cursors) => setRange({ prefix, cursors });
  const body = { namespace, prefix, after: cursors.at(-1) };
  const page = useLoad(
    () => call("POST", "/api/v1/resources/kv/list", { body, exact: true }),
    [body],
  );
  function submit(event) {
    event.preventDefault();
    setRange({ ...valuesOf(event.currentTarget), cursors: [] });
    refresh();
  }
  // The API lists a namespace only while it has pairs.
  const isListed = namespaces.some((each) => each.namespace === namespace);
  const choices = isListed ? namespaces : [{ namespace, keys: 0 }, ...namespaces];
  const empty = html`<${Empty} title=${isListed ? "No matching pairs" : `The namespace ${namespace} is empty`} />`;
  const show = ({ rows, truncated, nextAfter }) => html`
    <${Table} label="Key-value pairs" columns=${columns()} rows=${rows.map((row) => ({ ...row, ns: namespace }))} id=${(row) => row.key} empty=${empty} />
    <div class="actions">
      ${cursors.length > 0 && html`<button onClick=${() => turn(cursors.slice(0, -1))}>Previous page</button>`}
      ${truncated && html`<button onClick=${() => turn([...cursors, nextAfter])}>Next page</button>`}
    </div>`;
  return html`
    <form class="filters" onSubmit=${submit}>
      <${Field} label="Namespace" value=${namespace} onChange=${(event) => setQuery({ namespace: event.target.value })}
        options=${choices.map((each) => [each.namespace, `${each.namespace} (${some(each.keys, "key")})`])} />
      <${Field} label="Key prefix" name="prefix" />
      <button>Show</button>
    </form>
    <${Loaded} from=${page}>${show}<//>`;
}

export default function KeyValues({ query: { namespace } }) {
  const loaded = useLoad(() => get("/api/v1/resources/kv/namespaces"));
  const first = loaded.data?.namespaces[0]?.namespace;
  useEffect(() => {
    if (!namespace && first) setQuery({ namespace: first });
  }, [namespace, first]);
  const show = ({ namespaces }) =>
    namespace
      ? html`<${Entries} key=${namespace} namespaces=${namespaces} namespace=${namespace} />`
      : !first &&
        html`<${Empty} title="No key-value pairs yet" command=${curl("/api/v1/kv", EXAMPLE)}>The first put creates the namespace:<//>`;
  return html`
    <${Screen} title="Key-value store" about="State that applications store alongside their queues.">
      <${Loaded} from=${loaded}>${show}<//>
    <//>`;
}
