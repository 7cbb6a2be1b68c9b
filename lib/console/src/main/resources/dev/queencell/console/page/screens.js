// @ts-nocheck
// Every screen, in the order of the menu. `path` is its address and its file under screens/.
// `shown(session, features)` says for whom it exists. A screen `under` another has no entry of its
// own in the menu. The screens of the section "Cell" need no cluster, and the menu lists them first.
const having = (feature) => (session, features) => session.atBroker || features[feature];
const atProxy = (session) => !session.atBroker;
const admin = (session) => atProxy(session) && session.may("admin");
const operator = (session) => atProxy(session) && session.operator;

export const SCREENS = [
  { path: "overview", title: "Overview" },
  { path: "queues", title: "Queues" },
  { path: "queue", under: "queues" },
  { path: "groups", title: "Consumer groups" },
  { path: "group", under: "groups" },
  { path: "dead-letters", title: "Dead letters" },
  { path: "messages", title: "Messages" },
  { path: "message", under: "messages" },
  { path: "traces", title: "Traces", shown: having("traces") },
  { path: "partition", title: "Read by offset", shown: (session) => session.may("consume") },
  { path: "key-values", title: "Key-value store", section: "State", shown: having("kv") },
  { path: "timers", title: "Timers", section: "State", shown: having("timers") },
  { path: "ephemeral", title: "Ephemeral queues", section: "State", shown: having("ephemeral") },
  { path: "streams", title: "Streams", section: "State", shown: having("streams") },
  { path: "usage", title: "Usage", section: "Account", shown: atProxy },
  { path: "incidents", title: "Incidents", section: "Account", shown: atProxy },
  { path: "keys", title: "API keys", section: "Account", shown: admin, whileSuspended: true },
  { path: "members", title: "Members", section: "Account", shown: admin },
  { path: "operations", title: "Operations", section: "Cell", shown: operator },
  { path: "cell", title: "Cell", section: "Cell", shown: (session) => session.operator },
  { path: "tenants", title: "Tenants", section: "Cell", shown: operator },
  { path: "tenant", under: "tenants", section: "Cell", shown: operator },
  { path: "sign-ups", title: "Sign-up", section: "Cell", shown: operator },
];
