// Prepares a call's messages, and chooses their push queue.
/** @import { CallOptions, Message } from "./api.js" */
/** @import { Entry } from "./push-queue.js" */
/** @import { Transport } from "./transport.js" */
import { checkNames, pushItem } from "./messages.js";
import { PushQueue } from "./push-queue.js";
import { isolatesRequests } from "./transport.js";

const SMALL_SEND_MESSAGES_MAX = 50;
const SMALL_SEND_CHARS_MAX = 1 << 20;
// All small sends wait behind a push on a dead connection, so it is repeated early.
const SMALL_SILENCE_MS_MAX = 10_000;
// All copies of @opentelemetry/api 1.x share their state under this name.
const OPENTELEMETRY = Symbol.for("opentelemetry.js.api.1");

/**
 * @param {Iterable<Message>} messages
 * @returns {Entry[]}
 */
function prepare(messages) {
  const trace = traceContext();
  return Array.from(messages, (each) => {
    const message = { ...each, transactionId: each.transactionId || uuid7() };
    return { message, json: JSON.stringify({ ...pushItem(message), ...trace }) };
  });
}

/**
 * The caller's OpenTelemetry context. Without it, a message inherits that of a request that other
 * sends share.
 */
function traceContext() {
  const { context, propagation } = Reflect.get(globalThis, OPENTELEMETRY) ?? {};
  /** @type {Record<string, string>} */
  const fields = {};
  if (context) propagation?.inject(context.active(), fields, { set: Reflect.set });
  return { traceparent: fields.traceparent, tracestate: fields.tracestate };
}

/** Large sends have a queue of their own, so that an import delays no web request. */
class Producer {
  #transport;
  #small;
  #large;

  /** @param {Transport} transport */
  constructor(transport) {
    this.#transport = transport;
    this.#small = new PushQueue(transport, {
      silenceMsMax: SMALL_SILENCE_MS_MAX,
      takesTurns: false,
    });
    this.#large = new PushQueue(transport, { takesTurns: true });
  }

  /**
   * @param {Iterable<Message>} messages
   * @param {CallOptions} options
   */
  async send(messages, options) {
    checkNames(options, ["timeoutSeconds", "signal"]);
    const seconds = Number(options.timeoutSeconds ?? this.#transport.retrySeconds);
    const entries = prepare(messages);
    if (entries.length === 0) return [];
    const chars = entries.reduce((sum, entry) => sum + entry.json.length, 0);
    const isSmall = entries.length <= SMALL_SEND_MESSAGES_MAX && chars <= SMALL_SEND_CHARS_MAX;
    const limit = { seconds, isStrict: options.timeoutSeconds != null };
    if (isolatesRequests()) queueMicrotask(() => this.#forkQueues());
    await (isSmall ? this.#small : this.#large).send(entries, limit, options.signal);
    return entries.flatMap((entry) => entry.receipt ?? []);
  }

  /** Sends without an `await` between them are of one request, so only they may share a queue. */
  #forkQueues() {
    this.#small = this.#small.fork();
    this.#large = this.#large.fork();
  }
}

/** The cell rules out old duplicates by the time in a UUIDv7; other ids may cost an index lookup. */
function uuid7() {
  const time = Date.now().toString(16).padStart(12, "0");
  return `${time.slice(0, 8)}-${time.slice(8)}-7${crypto.randomUUID().slice(15)}`;
}

export { Producer, prepare, traceContext, uuid7 };
