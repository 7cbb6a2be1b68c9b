// Reads a number as the screens write it: "1,000", "100 MiB", "2 h".

/** @type {Record<string, Record<string, number>>} */
const UNITS = {
  bytes: { B: 1, KiB: 2 ** 10, MiB: 2 ** 20, GiB: 2 ** 30, TiB: 2 ** 40 },
  seconds: { s: 1, min: 60, h: 3_600, day: 86_400, days: 86_400 },
  ms: { ms: 1, s: 1_000, min: 60_000, h: 3_600_000, day: 86_400_000, days: 86_400_000 },
};

/** Only a number with a unit has a fraction, since "1.000" is a thousand in many countries. */
const AMOUNT = /^(-?(?:\d+|\d{1,3}(?:,\d{3})+))(?:(\.\d+)?\s*([a-z]+))?$/i;

/**
 * A field for a whole number.
 * @typedef {object} Amount
 * @property {string} label ends in the unit, if there is one: "Stored data, bytes"
 * @property {number | string} [min]
 * @property {number | string} [max]
 * @property {string[]} [words] are accepted in place of a number
 */

/**
 * The digits of what was typed, or else the text with the reason why the field refuses it.
 * @param {string} typed
 * @param {Amount} field
 * @returns {{ text: string, fault?: string }}
 */
export function readAmount(typed, field) {
  const { label, min = -Number.MAX_SAFE_INTEGER, max = Number.MAX_SAFE_INTEGER } = field;
  const { words = [] } = field;
  const text = typed.trim();
  if (text === "" || words.includes(text)) return { text };
  const units = UNITS[label.split(", ").at(-1) ?? ""] ?? {};
  const [, whole, fraction = "", unit] = AMOUNT.exec(text) ?? [];
  const known = Object.keys(units).find((name) => name.toLowerCase() === unit?.toLowerCase());
  if (!whole || (unit && !known)) {
    const others = [
      ...Object.keys(units)
        .map((name) => `2 ${name}`)
        .slice(1, 3),
      ...words,
    ];
    return { text, fault: `Enter a whole number, such as ${["1,000", ...others].join(" or ")}.` };
  }
  const n = Math.round(Number(whole.replaceAll(",", "") + fraction) * (known ? units[known] : 1));
  if (n < Number(min))
    return { text, fault: `The minimum is ${Number(min).toLocaleString("en")}.` };
  if (n > Number(max))
    return { text, fault: `The maximum is ${Number(max).toLocaleString("en")}.` };
  return { text: String(n) };
}
