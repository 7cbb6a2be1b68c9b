// The list of the cluster's queues, and the checks of a name against it.
import { get, useLoad } from "../kit.js";

/**
 * SQS keeps dead letters as the backlog of another queue.
 * @typedef {object} ListedQueue
 * @property {string} name
 * @property {{ pending: number, deadLetter: number }} messages
 * @property {{ deadLetterQueue?: string, maxReceiveCount?: number }} [sqs]
 * @property {string[]} sources the SQS queues whose dead-letter queue this is
 * @property {number} deadLetters its own, and its backlog if it has `sources`
 * @property {number} redriven the backlog of its dead-letter queue
 */

/** @returns {Promise<ListedQueue[]>} */
export async function loadQueues() {
  /** @type {{ queues: ListedQueue[] }} */
  const { queues } = await get("/api/v1/resources/queues");
  const sourcesOf = Map.groupBy(queues, ({ sqs }) => sqs?.deadLetterQueue);
  const backlogs = new Map(queues.map(({ name, messages }) => [name, messages.pending]));
  for (const queue of queues) {
    const { name, sqs, messages } = queue;
    queue.sources = (sqs && sourcesOf.get(name)?.map((source) => source.name)) ?? [];
    queue.deadLetters = messages.deadLetter + (queue.sources.length > 0 ? messages.pending : 0);
    queue.redriven = backlogs.get(sqs?.deadLetterQueue ?? "") ?? 0;
  }
  return queues;
}

/** @returns {(name: string) => ListedQueue | undefined} finds a queue, once the list is loaded */
export function useQueues() {
  /** @type {{ data?: ListedQueue[] }} */
  const { data } = useLoad(loadQueues);
  return (name) => data?.find((queue) => queue.name === name);
}

/**
 * Precedes a call that would create its queue, where the person means the one on the screen.
 * @param {string} queue
 */
export async function requireQueue(queue) {
  if (!(await loadQueues()).some(({ name }) => name === queue))
    throw new Error(`The queue ${queue} has been deleted. Nothing was changed.`);
}

/**
 * The name of the queue that a typed name means, and whether that queue has yet to be created.
 * @param {string} typed
 */
export async function findQueue(typed) {
  const names = new Set((await loadQueues()).map(({ name }) => name));
  const name = names.has(typed) ? typed : typed.trim();
  return { name, isNew: !names.has(name) };
}

/**
 * The queue for a call that creates a missing one. The form asks first: after a typing error,
 * nobody would read it.
 * @param {string} typed
 * @param {FormContext} form
 */
export async function destination(typed, form) {
  const { name, isNew } = await findQueue(typed);
  if (isNew) form.ask(`There is no queue “${name}” yet.`, "Create the queue");
  return name;
}
