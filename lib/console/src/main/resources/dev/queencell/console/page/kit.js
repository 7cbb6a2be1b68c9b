// @ts-nocheck
// Everything that a screen is made of.
export { html, useEffect, useMemo, useRef, useState } from "./preact.js";
export * from "./kit/address.js";
export * from "./kit/api.js";
export * from "./kit/chart.js";
export * from "./kit/clock.js";
export * from "./kit/dialog.js";
export * from "./kit/focus.js";
export * from "./kit/form.js";
export * from "./kit/format.js";
export * from "./kit/json.js";
export * from "./kit/layout.js";
export * from "./kit/load.js";
export * from "./kit/session.js";
export * from "./kit/sorting.js";
export * from "./kit/table.js";
