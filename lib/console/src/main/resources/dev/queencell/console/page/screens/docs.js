// The tutorial and the other pages of docs/developers, which the jar holds. Needs no session.
import { Loaded, get, html, useLoad } from "../kit.js";

/** Nothing but a page of the jar may be rendered as HTML. */
const PAGE_NAME = /^(README|[a-z-]+)$/;

/** A picture beside its page. The screen's own URL is not in that folder. */
const PICTURE = /]\(([a-z-]+\.svg)\)/g;

/** @param {string} page */
async function load(page) {
  if (!PAGE_NAME.test(page)) throw new Error("There is no such page.");
  const [{ parse }, markdown] = await Promise.all([
    import("../marked.js"),
    get(`/console/docs/${page}.md`),
  ]);
  return parse(
    markdown
      .replaceAll("https://queues.example.com", location.origin)
      .replace(PICTURE, "](/console/docs/$1)"),
  );
}

/**
 * Links a neighbouring page. A link to any other file of the repository becomes plain text.
 * @param {HTMLAnchorElement} anchor
 */
function relink(anchor) {
  const href = anchor.getAttribute("href") ?? "";
  const neighbour = /^([\w-]+)\.md(#.*)?$/.exec(href);
  if (neighbour) anchor.href = `?page=${neighbour[1]}${neighbour[2] ?? ""}`;
  else if (!/^(#|https?:)/.test(href)) anchor.replaceWith(...anchor.childNodes);
}

/** @param {HTMLElement | null} article */
function finish(article) {
  if (!article) return;
  article.querySelectorAll("a").forEach(relink);
  // A wide table scrolls, which takes the focus on a keyboard.
  for (const table of article.querySelectorAll("table")) table.tabIndex = 0;
  for (const heading of article.querySelectorAll("h2, h3")) {
    heading.id = heading.textContent
      .toLowerCase()
      .replace(/[^\w -]/g, "")
      .replaceAll(" ", "-");
  }
  document.title = article.querySelector("h1")?.textContent ?? document.title;
  requestAnimationFrame(() => document.getElementById(location.hash.slice(1))?.scrollIntoView());
}

/** @param {string} markup */
const show = (markup) =>
  html`<article class="stack" ref=${finish} dangerouslySetInnerHTML=${{ __html: markup }} />`;

/** @param {{ page?: string }} properties */
export const Docs = ({ page = "README" }) => html`
  <main class="docs">
    <p>
      <a href="?">Tutorial</a> · <a href="/console/llms-full.txt">All pages as text</a> ·${" "}
      <a href="/console/">Go to the console</a>
    </p>
    <${Loaded} from=${useLoad(() => load(page), [page])}>${show}<//>
  </main>`;
