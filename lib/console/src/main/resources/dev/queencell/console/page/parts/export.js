// @ts-nocheck
// Dead letters as a file, which the browser puts together page by page.
import {
  Dialog,
  Field,
  count,
  getExact,
  html,
  some,
  stringifyExact,
  useEffect,
  useRef,
  useState,
} from "../kit.js";

const PAGE = 500;
/** The API skips no more rows. */
const LETTERS_MAX = 100_000;
const BYTES_MAX = 256 * 1024 * 1024;
const FIELDS = [
  "id",
  "failedAt",
  "queue",
  "partition",
  "consumerGroup",
  "transactionId",
  "retryCount",
  "errorMessage",
];

/**
 * A spreadsheet runs a cell that begins with = + - or @; an apostrophe makes it text. Where the
 * list separator is a semicolon, a cell also begins behind each semicolon and line break.
 */
const asText = (text) =>
  text.replace(/(?<![\s";])[\s";]*[=+\-@＝＋－＠]/g, (run, at) =>
    at === 0 || /[;\t\r\n]/.test(run) ? `${run.slice(0, -1)}'${run.at(-1)}` : run,
  );

const csvLine = (cells) =>
  `${cells.map((cell) => `"${asText(String(cell ?? "")).replaceAll('"', '""')}"`).join(",")}\r\n`;

const FORMATS = {
  csv: {
    // The byte order mark tells a spreadsheet that the file is UTF-8.
    head: `\uFEFF${csvLine([...FIELDS, "data"])}`,
    line: (letter) => csvLine([...FIELDS.map((name) => letter[name]), letter.data]),
  },
  // In JSON a line break is only white space.
  jsonl: { head: "", line: (letter) => `${stringifyExact(letter).replace(/[\r\n]/g, " ")}\n` },
};
const CHOICES = [
  ["csv", "CSV, for a spreadsheet"],
  ["jsonl", "JSON lines, with every value unchanged"],
];

async function loadPage(filter, offset) {
  try {
    return (await getExact("/api/v1/dlq", { ...filter, limit: PAGE, offset })).messages;
  } catch (error) {
    if (error.status !== 429) throw error;
    // The plan limits requests a second.
    await new Promise((resume) => setTimeout(resume, 1_000));
    return null;
  }
}

export function save(name, file) {
  const href = URL.createObjectURL(file);
  Object.assign(document.createElement("a"), { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}

export function Export({ filter, n }) {
  const [read, setRead] = useState(0);
  const cancelled = useRef(false);
  useEffect(() => () => (cancelled.current = true), []);
  async function run({ format }) {
    // New dead letters shift the pages, so that a letter may come twice.
    const seen = new Set();
    let file = new Blob([FORMATS[format].head]);
    let isWhole = false;
    for (let offset = 0; !isWhole && offset < LETTERS_MAX && file.size < BYTES_MAX;) {
      const page = await loadPage(filter, offset);
      if (cancelled.current) return null;
      if (!page) continue;
      file = new Blob([file, ...page.filter(({ id }) => !seen.has(id)).map(FORMATS[format].line)]);
      page.forEach(({ id }) => seen.add(id));
      offset += page.length;
      isWhole = page.length === 0;
      setRead(seen.size);
    }
    save(`${filter.queue}-dead-letters.${format}`, file);
    return `Exported ${isWhole ? "" : "only the newest "}${some(seen.size, "dead letter")}.`;
  }
  return html`
    <${Dialog} title="Export ${some(n, "dead letter")}" action="Export" onSubmit=${run}>
      <${Field} label="Format" name="format" options=${CHOICES}
        hint="A file holds up to ${count(LETTERS_MAX)} dead letters and 256 MiB." />
      ${read > 0 && html`<progress aria-label="Export" max=${n} value=${read} />`}
    <//>`;
}
