// What a queue's options mean for its consumer groups, each of which can have its own mode.
import { groupName } from "./standing.js";

/** @typedef {{ name: string, delivery?: string } & Record<string, unknown>} Group a row of /consumer-groups */

const NAMES_MAX = 5;

/**
 * The API leaves the mode span out.
 * @param {{ delivery?: string }} groupOrOptions
 */
export const deliveryOf = ({ delivery = "span" }) => delivery;

/** @param {Group[]} groups */
function namesOf(groups) {
  const names = groups.slice(0, NAMES_MAX).map(({ name }) => groupName(name));
  return (
    names.join(", ") + (groups.length > NAMES_MAX ? ` and ${groups.length - NAMES_MAX} more` : "")
  );
}

/**
 * "10 for mailer; 3 for audit, billing"
 * @param {string} option
 * @param {Group[]} groups
 */
export function valuesOfGroups(option, groups) {
  const byValue = Map.groupBy(groups, (group) =>
    option === "delivery" ? deliveryOf(group) : group[option],
  );
  return Array.from(byValue, ([value, own]) => `${value} for ${namesOf(own)}`).join("; ");
}

/**
 * What only some modes give a group, and those modes.
 * @type {[string, string[]][]}
 */
const ABILITIES = [
  ["the order within named partitions", ["span", "ordered", "jobs"]],
  ["the order in the partition Default", ["span", "ordered"]],
  ["parallel jobs within a named partition", ["shared"]],
  ["parallel jobs in the partition Default", ["shared", "jobs"]],
  ["each message's own lease and retries", ["shared", "jobs", "ordered"]],
  ["cumulative acks, streams and conflation", ["span"]],
];

/**
 * The question before a queue gets a mode; null if no group changes.
 * @param {Group[]} groups
 * @param {string} mode
 */
export function modeChangeQuestion(groups, mode) {
  const changing = groups.filter((group) => deliveryOf(group) !== mode);
  const sentences = Array.from(Map.groupBy(changing, deliveryOf), ([former, own]) => {
    const lost = ABILITIES.filter(([, modes]) => modes.includes(former) && !modes.includes(mode));
    return `From ${former} to ${mode}: ${namesOf(own)}, losing ${lost.map(([ability]) => ability).join("; ")}.`;
  });
  return changing.length > 0
    ? `Not saved yet: this changes the mode of consumer groups. ${sentences.join(" ")}`
    : null;
}
