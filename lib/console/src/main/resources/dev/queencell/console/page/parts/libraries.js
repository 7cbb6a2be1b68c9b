// The commands that install the job libraries from this cell.
import { Code, Loaded, get, html, useLoad } from "../kit.js";

const FOLDER = "/console/libraries";

export const MAVEN_REPOSITORY = `${location.origin}${FOLDER}/maven`;

/** @typedef {{ python: string, typescript: string }} Libraries */

/** @returns {{ data?: Libraries }} the file names of the libraries' packages */
export const useLibraries = () => useLoad(() => get(`${FOLDER}/index.json`));

/**
 * @param {string} installer
 * @param {string} file
 */
export const installCommands = (installer, file) =>
  `curl -fsSO '${location.origin}${FOLDER}/${file}'\n${installer} install ./${file}`;

export function InstallLibraries() {
  /** @param {Libraries} files */
  const show = (files) => html`
    <p>The library for jobs and workers in Python:</p>
    <${Code} text=${installCommands("pip", files.python)} />
    <p>In TypeScript or JavaScript:</p>
    <${Code} text=${installCommands("npm", files.typescript)} />
    <p>Both read your API key from <code>QUEEN_KEY</code>, and <code>${location.origin}</code> from <code>QUEEN_URL</code>.</p>`;
  return html`<${Loaded} from=${useLibraries()}>${show}<//>`;
}
