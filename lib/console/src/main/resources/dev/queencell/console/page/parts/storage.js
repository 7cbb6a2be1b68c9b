// The block of a cluster whose storage is full. The broker alone decides whether it is.
import { Strip, bytes, html } from "../kit.js";

/** @type {(stored: number, quota: number | null) => string} */
export const storageText = (stored, quota) =>
  `The cluster stores ${bytes(stored)}, and its quota is ${quota == null ? "unlimited" : bytes(quota)}.`;

/** @typedef {{ slug: string, push_block: string | null, retained_bytes: number, limits: { max_retained_bytes: number | null } }} Cluster */

/** @param {{ of: Cluster }} cluster as the control plane shows it */
export const StorageFull = ({ of: { slug, push_block, retained_bytes, limits } }) =>
  push_block === "storage" &&
  html`<${Strip} tone="bad" title="The storage of ${slug} is full">${storageText(retained_bytes, limits.max_retained_bytes)}<//>`;
