// The types for `require`.
// @ts-ignore With `--module node16`, tsc objects to an ES module here, but resolves its types.
export * from "./api.js";
