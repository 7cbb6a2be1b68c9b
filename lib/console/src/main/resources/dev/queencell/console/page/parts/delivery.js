// The modes in which a queue leases its messages, and the figures of a work queue.
import { Tile, count, html } from "../kit.js";

/** The group of the consumers that name none, of SQS, and of a target. */
export const QUEUE_MODE = "__QUEUE_MODE__";

/** The values of the option `delivery`, each with its text in a form. */
export const DELIVERIES = [
  ["jobs", "jobs: in order only within a named partition"],
  ["shared", "shared: unordered jobs"],
  ["ordered", "ordered: FIFO jobs"],
  ["span", "span: ordered log, with cumulative acks"],
];

/** The choices for a queue that no group has popped. */
export const OPEN_DELIVERIES = [["", "not set: each group chooses"], ...DELIVERIES];

/**
 * Whether the queue or the group has a lease for each message.
 * @param {{ delivery?: string }} queueOrGroup
 */
export const isWorkQueue = ({ delivery }) => Boolean(delivery) && delivery !== "span";

/**
 * The delivery mode of a group, in words.
 * @param {{ delivery?: string }} group
 */
export const modeOf = ({ delivery = "span" }) =>
  delivery === "span" ? "span delivery (cumulative acks)" : `${delivery} delivery`;

/**
 * Whether the group's head, while it is held, failing or delayed, keeps the rest of its partition waiting.
 * @param {{ delivery?: string, head?: { partition: string } | null }} group
 */
export const keepsOrder = ({ delivery, head }) =>
  delivery === "jobs" ? head?.partition !== "Default" : delivery !== "shared";

/**
 * The three parts of a group's backlog on a work queue.
 * @param {{ group: { totalLag: number, leasedMessages: number, waitingMessages: number } }} props
 */
export const BacklogTiles = ({ group: { totalLag, leasedMessages, waitingMessages } }) => html`
  <${Tile} label="In flight" value=${count(leasedMessages)} note="leased to workers" />
  <${Tile} label="Messages waiting" value=${count(totalLag - leasedMessages - waitingMessages)} note="for a worker" />
  <${Tile} label="Delayed" value=${count(waitingMessages)} note="in backoff or scheduled" />`;
