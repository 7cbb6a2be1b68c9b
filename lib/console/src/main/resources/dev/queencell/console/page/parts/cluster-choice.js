// Choosing the cluster: a list of a few, or a search among many.
import {
  Field,
  clusterName,
  get,
  go,
  html,
  link,
  notify,
  session,
  useLoad,
  useState,
} from "../kit.js";

const LISTED_MAX = 10;
const SUGGESTED_MAX = 20;

/** @param {{ slug: string }[]} clusters */
const slugsOf = (clusters) => clusters.map(({ slug }) => slug);

/** @param {(string | null)[]} slugs */
const named = (slugs) => slugs.map((slug) => [slug, clusterName(slug)]);

/**
 * @param {string} search
 * @returns {Promise<string[]>} the slugs of the first clusters that match
 */
async function find(search) {
  if (search && session.hasAllClusters) {
    return slugsOf((await get("/api/cp/clusters", { search, rows: SUGGESTED_MAX })).clusters);
  }
  const own = slugsOf(session.clusters).filter((slug) =>
    `${slug} ${clusterName(slug)}`.toLowerCase().includes(search),
  );
  return own.slice(0, SUGGESTED_MAX);
}

/** @param {{ open: (slug: string) => void }} choice */
function Search({ open }) {
  const [search, setSearch] = useState("");
  /** @type {{ data?: string[] }} */
  const { data } = useLoad(() => find(search), [search]);
  /** @param {SubmitEvent} event */
  async function submit(event) {
    event.preventDefault();
    try {
      const found = await find(search);
      if (found.length === 0) notify(`No cluster matches “${search}”.`);
      else open(found.includes(search) ? search : found[0]);
    } catch (error) {
      notify(/** @type {Error} */ (error).message);
    }
  }
  /** @param {{ target: HTMLInputElement, inputType?: string }} event */
  function input({ target, inputType = "insertReplacementText" }) {
    // This is how browsers report the choice of a suggestion.
    if (inputType === "insertReplacementText" && data?.includes(target.value)) open(target.value);
    else setSearch(target.value.trim().toLowerCase());
  }
  return html`
    <form role="search" onSubmit=${submit}>
      <${Field} label="Find a tenant cluster" type="search" required maxlength="200" suggestions=${named(data ?? [])} onInput=${input} />
    </form>`;
}

/** @param {{ screen: string }} choice the screen that opens in the chosen cluster */
export function ClusterChoice({ screen }) {
  /** @param {string} cluster */
  const open = (cluster) => go(link(screen, { cluster }));
  if (session.hasAllClusters || session.clusters.length > LISTED_MAX) {
    return html`<${Search} open=${open} />`;
  }
  const slugs = [...new Set([...slugsOf(session.clusters), session.cluster])];
  /** @param {{ target: HTMLSelectElement }} event */
  const choose = (event) => open(event.target.value);
  return (
    slugs.length > 1 &&
    html`<${Field} label="Cluster (set of queues)" options=${named(slugs)} value=${session.cluster} onChange=${choose} />`
  );
}
