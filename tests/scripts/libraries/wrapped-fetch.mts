// Wraps `fetch` before the library loads, as a tracer does.
export const fetched: string[] = [];

const plain = globalThis.fetch;
globalThis.fetch = (input, init) => {
  fetched.push(String(input));
  return plain(input, init);
};
