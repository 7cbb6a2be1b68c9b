// JSON that stays text, since parsing would reorder keys, drop repeated ones and round numbers.

/** The fields of responses that hold what a tenant has stored, or a number of 64 bits. */
const STORED = new Set(["data", "payload", "headers", "value", "version"]);

/** @param {string} json */
export const hasMembers = (json) => /^\s*[[{]/.test(json);

/**
 * The keys or indexes of an object or array, each with the text of its value.
 * @param {string} json
 */
export function membersOf(json) {
  /** @type {[string | number, string][]} */
  const members = [];
  let key;
  let start = 0;
  let depth = 0;
  for (let at = 0; at < json.length; at++) {
    const char = json[at];
    if (char === '"') {
      for (at++; at < json.length && json[at] !== '"'; at++) if (json[at] === "\\") at++;
    } else if (char === "{" || char === "[") {
      if (depth++ === 0) start = at + 1;
    } else if (depth > 1) {
      if (char === "}" || char === "]") depth--;
    } else if (":,}]".includes(char)) {
      const text = json.slice(start, at).trim();
      if (char === ":") key = JSON.parse(text);
      else if (text) members.push([key ?? members.length, text]);
      start = at + 1;
    }
  }
  return members;
}

/**
 * Parses a response, and leaves its stored fields as the JSON text that they are.
 * @param {string} json
 * @returns {any}
 */
export function parseExact(json) {
  if (!hasMembers(json)) return JSON.parse(json);
  const members = membersOf(json).map(([key, text]) => [
    key,
    STORED.has(String(key)) ? text : parseExact(text),
  ]);
  return /^\s*\[/.test(json) ? members.map(([, value]) => value) : Object.fromEntries(members);
}

/**
 * The JSON of a flat object whose stored fields are JSON text. Undefined fields are left out.
 * @param {Record<string, unknown>} row
 */
export function stringifyExact(row) {
  const members = Object.entries(row)
    .filter(([, value]) => value !== undefined)
    .map(([key, value]) => `"${key}":${STORED.has(key) ? value : JSON.stringify(value)}`);
  return `{${members.join(",")}}`;
}

/**
 * Why a text is not JSON; null when it is.
 * @param {string} text
 */
export function faultOf(text) {
  try {
    JSON.parse(text);
    return null;
  } catch (error) {
    return /** @type {Error} */ (error).message;
  }
}
