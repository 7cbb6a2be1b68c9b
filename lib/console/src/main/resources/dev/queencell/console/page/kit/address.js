// @ts-nocheck
// The address is the state of the page: /console/SCREEN?cluster=…&FILTER=…

/** A query string with its "?", without the values that are null or undefined. */
export function search(values = {}) {
  const given = Object.entries(values).filter(([, value]) => value != null);
  const pairs = given.map(([name, value]) => `${name}=${encodeURIComponent(value)}`);
  return pairs.length > 0 ? `?${pairs.join("&")}` : "";
}

export const address = () => ({
  path: location.pathname.split("/")[2] ?? "",
  query: Object.fromEntries(new URLSearchParams(location.search)),
});

/** The address of a screen, in the present cluster unless the query names another. */
export const link = (path, query) =>
  `/console/${path}${search({ cluster: address().query.cluster, ...query })}`;

/** The address of this screen with some filters changed, at the first page of its list. */
export const here = (changes) =>
  link(address().path, { ...address().query, offset: null, after: null, ...changes });

/** The `state` stays with this step of the browser's history, also through a reload. */
export function go(url, { replace = false, state = replace ? history.state : null } = {}) {
  history[replace ? "replaceState" : "pushState"](state, "", url);
  // Later, because an effect may call this while the page renders.
  queueMicrotask(() => dispatchEvent(new Event("popstate")));
}

export const setQuery = (changes) => go(here(changes), { replace: true });

/** Follows a link to a screen without loading the page anew. */
export function followLink(event) {
  const anchor = event.target.closest('a[href^="/console/"]:not([target])');
  if (anchor && !(event.ctrlKey || event.metaKey || event.shiftKey || event.altKey)) {
    event.preventDefault();
    go(anchor.href, { state: anchor.dataset.state });
  }
}
