// The list of the cluster's queues, and the checks of a name against it.
import { count, get, useLoad } from "../kit.js";

/**
 * SQS keeps dead letters as the backlog of another queue.
 * @typedef {object} ListedQueue
 * @property {string} name
 * @property {{ pending: number, deadLetter: number }} messages
 * @property {{ deadLetterQueue?: string, maxReceiveCount?: number, hasTakenDeadLetters?: boolean }} [sqs]
 * @property {string[]} sources the SQS queues whose dead-letter queue this is
 * @property {boolean} isDeadLetterQueue it has `sources`, or a backlog after it had some
 * @property {number} deadLetters its own, and its backlog if it is a dead-letter queue
 * @property {number} redriven the backlog of its dead-letter queue
 * @property {string} [redrivenTo] that queue's name, and whether other queues' letters are in it too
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
    queue.isDeadLetterQueue =
      queue.sources.length > 0 || (Boolean(sqs?.hasTakenDeadLetters) && messages.pending > 0);
    queue.deadLetters = messages.deadLetter + (queue.isDeadLetterQueue ? messages.pending : 0);
    const target = sqs?.deadLetterQueue;
    queue.redriven = backlogs.get(target ?? "") ?? 0;
    const sharers = sourcesOf.get(target)?.length ?? 0;
    queue.redrivenTo = target && (sharers > 1 ? `${target} (shared by ${sharers} queues)` : target);
  }
  return queues;
}

/** @param {ListedQueue} queue */
export const deadLettersText = ({ deadLetters, redriven, redrivenTo }) =>
  [deadLetters > 0 && count(deadLetters), redriven > 0 && `${count(redriven)} in ${redrivenTo}`]
    .filter(Boolean)
    .join(", ") || count(0);

/** @param {string[]} sources of a dead-letter queue */
export const sourcesText = (sources) => sources.join(", ") || "a removed redrive policy";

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
