// Tells which finished messages of SQS queues were not deleted, but moved to a dead-letter queue.
import { Badge, get, html, link, useLoad } from "../kit.js";
import { useQueues } from "./queue-list.js";

/** @typedef {{ id: string, queue: string, overallStatus: string }} Message */

/** A finished SQS message stays for only minutes, so its copy is among the newest. */
const COPIES_READ = 200;

/**
 * A copy has the id of its original.
 * @param {string} queue
 * @returns {Promise<string[]>}
 */
async function newestIds(queue) {
  /** @type {{ messages: Message[] }} */
  const { messages } = await get("/api/v1/messages", { queue, limit: COPIES_READ });
  return messages.map(({ id }) => id);
}

/**
 * @param {Message[]} messages
 * @returns {(message: Message) => unknown} the badge of one of them that was moved; else false
 */
export function useRedriven(messages) {
  const queueOf = useQueues();
  /** @param {Message} message */
  const targetOf = ({ queue, overallStatus }) =>
    overallStatus === "completed" ? queueOf(queue)?.sqs?.deadLetterQueue : undefined;
  const finished = messages.filter(targetOf);
  const targets = [...new Set(finished.flatMap((message) => targetOf(message) ?? []))];
  /** @type {{ data?: string[][] }} */
  const { data } = useLoad(
    () => Promise.all(targets.map(newestIds)),
    [finished.map(({ id }) => id)],
  );
  return (message) => {
    const queue = targetOf(message) ?? "";
    return (
      Boolean(data?.[targets.indexOf(queue)]?.includes(message.id)) &&
      html`<a href=${link("dead-letters", { queue })}><${Badge} tone="bad">Moved to ${queue}<//></a>`
    );
  };
}
