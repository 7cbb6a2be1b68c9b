// The commands that install the job libraries from this cell, and declare a first queue.
import { Code, Loaded, get, html, useLoad } from "../kit.js";

const FOLDER = "/console/libraries";

/**
 * The user keeps the downloaded file, because an upgraded cell serves only its own version.
 * @param {string} installer
 * @param {string} file
 */
const commands = (installer, file) =>
  `curl -fsSO '${location.origin}${FOLDER}/${file}'\n${installer} install ./${file}`;

/**
 * The body of a configure call. Without a backoff, a short outage uses up a job's retries.
 * @param {string} queue
 */
export const withBackoff = (queue) =>
  JSON.stringify({ queue, options: { retryLimit: 5, retryDelay: 1000, retryDelayMax: 60_000 } });

export function InstallLibraries() {
  /** @param {{ python: string, typescript: string }} files */
  const show = (files) => html`
    <p>The library for jobs and workers in Python:</p>
    <${Code} text=${commands("pip", files.python)} />
    <p>In TypeScript or JavaScript:</p>
    <${Code} text=${commands("npm", files.typescript)} />
    <p>Both read your API key from <code>QUEEN_KEY</code>, and <code>${location.origin}</code> from <code>QUEEN_URL</code>.</p>`;
  return html`<${Loaded} from=${useLoad(() => get(`${FOLDER}/index.json`))}>${show}<//>`;
}
