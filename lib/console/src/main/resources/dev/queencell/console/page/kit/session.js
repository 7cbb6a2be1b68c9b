// @ts-nocheck
// Who looks at the page, at which cluster, and what they may do there.
import { get, identity, post } from "./api.js";

const RIGHTS_OF_ROLE = {
  admin: ["produce", "consume", "admin"],
  producer: ["produce"],
  consumer: ["consume"],
};
const RIGHT_OF_LEVEL = { WRITE_ONLY: "produce", READ_WRITE: "consume", ADMIN: "admin" };

export const session = {
  signedIn: false,
  /** A broker serves the page: there are no tenants, and a token stands in for an account. */
  atBroker: false,
  /** The cell is a restored one that has not taken over. */
  isRehearsal: false,
  email: null,
  operator: false,
  /** For an operator only the first few. */
  clusters: [],
  hasAllClusters: false,
  /** The slug. */
  cluster: null,
  role: null,
  rights: [],
  /** `right` is "produce", "consume" or "admin". */
  may: (right) => session.rights.includes(right),
  /** Timers and key-value pairs. */
  mayWriteState: () => session.may("produce") || session.may("consume"),
};

/**
 * What people call a cluster: its tenant's name, with the slug where that name is not enough.
 * @param {string | null} slug
 */
export function clusterName(slug = session.cluster) {
  const { tenant, tenant_name: name } = session.clusters.find((each) => each.slug === slug) ?? {};
  if (!name || name === tenant) return slug;
  const isUnique = session.clusters.filter((each) => each.tenant_name === name).length === 1;
  return isUnique && slug === tenant ? name : `${name} (${slug})`;
}

/** Fills `session` in, for a cluster or else for the likeliest one. */
export async function openSession(cluster) {
  session.signedIn = false;
  for (const name in identity) delete identity[name];
  const visitor = await get("/console/visitor");
  session.atBroker = Boolean(visitor.atBroker);
  session.isRehearsal = Boolean(visitor.isRehearsal);
  try {
    if (session.atBroker) await openAtBroker(visitor.levels);
    else if (visitor.hasSession) await openAtProxy(cluster);
  } catch (error) {
    if (error.status !== 401) throw error;
  }
}

async function openAtBroker(levels) {
  if (sessionStorage.token) {
    identity.Authorization = `Bearer ${sessionStorage.token}`;
    ({ levels } = await get("/console/visitor"));
  }
  session.signedIn = levels.includes("READ_ONLY");
  session.rights = levels.map((level) => RIGHT_OF_LEVEL[level]);
  session.operator = session.may("admin");
  session.role = session.operator ? "admin" : session.may("produce") ? "read-write" : "read-only";
}

/** An operator has every cluster, and finds the others by a search. */
export const askWhoIAm = () => get("/auth/me", { operator_clusters: 10 });

async function openAtProxy(wanted) {
  const { user, operator, host_cluster, clusters: all } = await askWhoIAm();
  // A host that names a cluster serves that cluster alone.
  const clusters = all.filter(({ id }) => !host_cluster || id === host_cluster);
  const own = (slug) => clusters.find((each) => each.slug === slug);
  const cluster = wanted ?? (own(localStorage.cluster) ?? clusters[0])?.slug;
  const role = operator && !host_cluster ? "admin" : own(cluster)?.role;
  const rights = RIGHTS_OF_ROLE[role] ?? [];
  Object.assign(session, { email: user.email, operator, clusters, cluster, role, rights });
  session.hasAllClusters = operator && !host_cluster;
  session.signedIn = true;
  identity["x-queen-account"] = user.id;
  if (cluster && role) identity["x-queen-act-cluster"] = localStorage.cluster = cluster;
}

export async function signIn({ email, password, code, cluster, token }) {
  if (!session.atBroker) return post("/auth/login", { email, password, code, cluster });
  identity.Authorization = `Bearer ${token.trim()}`;
  const { levels } = await get("/console/visitor");
  if (!levels.includes("READ_ONLY")) throw new Error("This token has no read permission.");
  sessionStorage.token = token.trim();
}

export async function signOut() {
  if (session.atBroker) delete sessionStorage.token;
  else await post("/auth/logout");
  location.assign("/console");
}

const quoted = (text) => `'${text.replaceAll("'", "'\\''")}'`;

/** The shell command of a call to this address: a GET, or a POST of `body`, which is JSON text. */
export function curl(path, body, cluster = session.cluster) {
  const lines = [`curl -sS ${quoted(location.origin + path)}`];
  if (!session.atBroker) {
    const namesNoCluster = /^(localhost|[\d.]+|\[.*\])$/.test(location.hostname);
    if (namesNoCluster || cluster !== session.cluster)
      lines.push(`-H ${quoted(`Host: ${cluster}.localhost`)}`);
    lines.push('-H "Authorization: Bearer $KEY"');
  } else if (identity.Authorization) {
    lines.push('-H "Authorization: Bearer $TOKEN"');
  }
  if (body) lines.push("-H 'Content-Type: application/json'", `-d ${quoted(body)}`);
  return lines.join(" \\\n  ");
}
