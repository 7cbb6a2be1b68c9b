// What ends the block of a cluster whose storage is full. The broker decides whether it is.
import { Strip, bytes, html, percent } from "../kit.js";

/** A full cluster stays blocked until it is down to this part of its quota. */
const RELEASE_SHARE = 0.9;

/**
 * The least quota that ends the block, rounded up so that it is enough as it is shown.
 * @param {number} stored
 */
export function enoughQuota(stored) {
  const least = Math.max(1, stored / RELEASE_SHARE);
  const unit = 1024 ** Math.floor(Math.log2(least) / 10);
  const step = least / unit < 10 && unit > 1 ? unit / 10 : unit;
  return Math.ceil(least / step) * step;
}

/** @type {(stored: number, quota: number) => string} */
export const storageBlockText = (stored, quota) =>
  `The cluster stores ${bytes(stored)}, and its quota is ${bytes(quota)}. ` +
  `Pushes resume when usage falls to ${bytes(quota * RELEASE_SHARE)} (${percent(RELEASE_SHARE)} of the quota), ` +
  `or when the quota is raised to ${bytes(enoughQuota(stored))}.`;

/** @typedef {{ slug: string, push_block: string | null, retained_bytes: number, limits: { max_retained_bytes: number | null } }} Cluster */

/**
 * Why a cluster's quota is too small; null unless it is full and stays so.
 * @param {Cluster} cluster as the control plane shows it
 */
export function shortageOf({ push_block, retained_bytes, limits: { max_retained_bytes: quota } }) {
  const staysFull =
    push_block === "storage" && retained_bytes > (quota ?? Infinity) * RELEASE_SHARE;
  return staysFull ? storageBlockText(retained_bytes, quota ?? NaN) : null;
}

/** @param {{ of: Cluster }} cluster */
export const StorageFull = ({ of }) =>
  shortageOf(of) &&
  html`<${Strip} tone="bad" title="Pushes to ${of.slug} are refused">${shortageOf(of)}<//>`;
