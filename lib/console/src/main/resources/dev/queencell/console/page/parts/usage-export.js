// A month of all tenants as a file. The server writes the CSV, page by page.
import { Dialog, Field, get, html } from "../kit.js";
import { save } from "./export.js";
import { thisMonth } from "./plan.js";

/** Tells a spreadsheet that the file is UTF-8. */
const BYTE_ORDER_MARK = "\uFEFF";

/** @param {{ month: string }} values */
async function download({ month }) {
  const pages = [BYTE_ORDER_MARK];
  let after = null;
  do {
    /** @type {{ csv: string, next_after: string | null }} */
    const page = await get("/api/cp/usage", { month, after });
    pages.push(page.csv);
    after = page.next_after;
  } while (after);
  save(`usage-${month}.csv`, new Blob(pages));
  return `Exported the usage of ${month}.`;
}

export const UsageExport = () => html`
  <${Dialog} title="Export the monthly usage of all tenants" action="Export" onSubmit=${download}>
    <${Field} label="Month (UTC)" name="month" type="month" required value=${thisMonth()}
      hint="One CSV row per cluster, including deleted ones. Usage can be reported late, so export a day after the month ends." />
  <//>`;
