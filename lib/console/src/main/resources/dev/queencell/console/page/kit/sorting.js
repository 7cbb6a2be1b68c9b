// The order of a table. It stands in the address: ?sort=COLUMN&order=asc|desc.
import { html } from "../preact.js";
import { address, setQuery } from "./address.js";
import { count } from "./format.js";

/** @typedef {number | string | null | undefined} Value */

/**
 * A column can be sorted if it has `by`, the value of a row, or `sort`, its name at a server that
 * sorts.
 * @template Row
 * @typedef {object} Column
 * @property {string} title
 * @property {(row: Row) => unknown} cell
 * @property {string} [kind]
 * @property {(row: Row) => Value} [by]
 * @property {string} [sort]
 */

/**
 * A column of numbers that can be sorted.
 * @template Row
 * @param {string} title
 * @param {(row: Row) => number | null | undefined} by
 * @param {(value: number | null | undefined) => unknown} format
 * @returns {Column<Row>}
 */
export const numbers = (title, by, format = count) => ({
  title,
  kind: "number",
  by,
  cell: (row) => format(by(row)),
});

/**
 * @template Row
 * @param {Column<Row>} column
 * @returns {string | null} "asc" or "desc" if the address sorts by this column
 */
function orderOf(column) {
  const { sort, order } = address().query;
  if (sort !== (column.sort ?? column.title)) return null;
  return order === "asc" ? "asc" : "desc";
}

/**
 * The rows in the order that the address names; unknown values come last.
 * @template Row
 * @param {Row[]} rows
 * @param {Column<Row>[]} columns
 */
export function sorted(rows, columns) {
  const column = columns.find((each) => each.by && orderOf(each));
  const by = column?.by;
  if (!by) return rows;
  const sign = orderOf(column) === "asc" ? 1 : -1;
  const texts = new Intl.Collator("en", { numeric: true });
  return rows.toSorted((first, second) => {
    const [a, b] = [by(first), by(second)];
    if (a == null || b == null) return Number(a == null) - Number(b == null);
    return sign * (typeof a === "number" ? a - Number(b) : texts.compare(a, String(b)));
  });
}

/**
 * The head of a column. The first press sorts numbers downwards and texts upwards, the second
 * reverses that, and the third restores the table's own order.
 * @template Row
 * @param {Column<Row>} column
 */
export function columnHead(column) {
  const { title, kind } = column;
  if (!column.by && !column.sort)
    return html`<th scope="col" class=${kind}><span>${title}</span></th>`;
  const now = orderOf(column);
  const turns = kind === "number" ? ["desc", "asc"] : ["asc", "desc"];
  const order = turns[now ? turns.indexOf(now) + 1 : 0];
  const press = () => setQuery({ sort: order && (column.sort ?? title), order });
  return html`
    <th scope="col" class=${kind} aria-sort=${now && `${now}ending`}>
      <button type="button" class="sort" aria-label="Sort by ${title}" onClick=${press}>${title}</button>
    </th>`;
}
