// In shadow mode, the proxy counts requests over most limits, but allows them.
import { Strip, get, html, usePoll } from "../kit.js";

/** @returns {Promise<boolean>} */
export const isShadowMode = async () => (await get("/healthz")).enforce === false;

export function useShadowMode() {
  /** @type {{ data?: boolean }} */
  const { data } = usePoll(isShadowMode);
  return Boolean(data);
}

export const SHADOW_MODE = html`
  <${Strip} tone="warn" title="Limits are in shadow mode">This is a dry run: requests that exceed a rate limit or a count limit are allowed.<//>`;
