// @ts-nocheck
// Tables, which become lists of cards on a narrow screen.
import { html, useState } from "../preact.js";
import { here } from "./address.js";
import { UNKNOWN, count } from "./format.js";
import { columnHead, sorted } from "./sorting.js";

const ROWS_MAX = 200;

/**
 * `columns` are { title, cell(row), kind }, or false for none; a kind is "number", "wide" or
 * "buttons". `id(row)` keeps a row and its focus through a refresh. `empty` stands in for no rows.
 * `dense` keeps each row on one line, and `crowded` fits many columns. sorting.js says which
 * columns can be sorted.
 */
export function Table({
  label,
  columns,
  rows,
  id = (row) => row.id,
  empty,
  marked,
  dense,
  crowded,
  size = ROWS_MAX,
}) {
  const [wanted, setFirst] = useState(0);
  if (rows.length === 0) return empty ?? html`<p class="card quiet">None.</p>`;
  const first = wanted < rows.length ? wanted : 0;
  const end = Math.min(rows.length, first + size);
  const shown = columns.filter(Boolean);
  const line = (row) => html`
    <tr key=${id(row)} aria-current=${marked?.(row)}>
      ${shown.map(
        ({ title, kind, cell }) => html`
        <td class=${kind} data-title=${title}>${cell(row) ?? UNKNOWN}</td>`,
      )}
    </tr>`;
  return html`
    <div class="card table ${dense ? "dense" : ""} ${crowded ? "crowded" : ""}">
      <table aria-label=${label}>
        <thead><tr>${shown.map(columnHead)}</tr></thead>
        <tbody>${sorted(rows, shown).slice(first, end).map(line)}</tbody>
      </table>
    </div>
    ${
      rows.length > size &&
      html`
      <div class="actions">
        <span class="quiet">${count(first + 1)} to ${count(end)} of ${count(rows.length)}</span>
        <button disabled=${first === 0} onClick=${() => setFirst(first - size)}>Previous</button>
        <button disabled=${end === rows.length} onClick=${() => setFirst(end)}>Next</button>
      </div>`
    }`;
}

/**
 * Links through a list that the server pages. `next` is { offset } or { after }, or false. A cursor
 * leads only forwards, so the history's state keeps the pages that led here.
 */
export function Pager({ query: { offset, after }, next }) {
  const isFirst = !(offset > 0 || after);
  const trail = isFirst ? [] : JSON.parse(history.state ?? "[]");
  const to = (title, page, earlier) =>
    html`<a class="button" href=${here(page)} data-state=${JSON.stringify(earlier)}>${title}</a>`;
  return html`
    <div class="actions">
      ${!isFirst && to("First page", {}, [])}
      ${trail.length > 0 && to("Previous page", trail.at(-1), trail.slice(0, -1))}
      ${next && to("Next page", next, [...trail, { offset, after }])}
    </div>`;
}
