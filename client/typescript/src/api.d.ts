// The public API. The implementation is JavaScript, which tsc checks against these declarations, so
// that the package needs no build step.

/** A client of one cluster. A failed call rejects with a {@link QueenError}. */
export class Queen {
  constructor(options?: QueenOptions);

  /**
   * Sends one message, and resolves when it is durable.
   *
   * A message without a `transactionId` gets a UUIDv7, so retries create no duplicates unless the
   * queue's deduplication is off. The time limit covers waiting and retries. `retrySeconds`
   * restarts whenever the sends ahead are stored, and `timeoutSeconds` only when part of the call's
   * own batch is.
   *
   * Concurrent sends share one request, in the order of their calls. A rejected message fails only
   * its own send, and a full queue delays no other queue. Sends of more than 50 messages or 1 MiB
   * go separately, so smaller ones can overtake them. Near the rate limit, pushes are spaced by up
   * to a second. In Cloudflare Workers, only sends without an `await` between them share a request
   * and keep their order.
   *
   * A message carries its caller's OpenTelemetry context. With another tracer, put `traceparent` in
   * `headers`. In a `span` queue, a delayed message needs a `partition`.
   */
  send<T>(
    queue: string,
    data: T,
    options?: SendOptions | (SendOptions & CallOptions),
  ): Promise<Receipt>;

  /** Sends messages in order, in batches that fit the plan. Not atomic: see {@link QueenError.unsent}. */
  sendMany(messages: Iterable<Message>, options?: CallOptions): Promise<Receipt[]>;

  /**
   * Creates a missing queue, and changes only the named options.
   *
   * Changing options that someone has chosen needs the scope `admin`. Without it, the call logs a
   * warning and the queue stays as it is. It rejects if `delivery` or `encryptionEnabled` differs.
   */
  declare(queue: string, options?: QueueOptions): Promise<void>;

  /**
   * Creates or updates the schedule that queue and key name, and resolves to its next run. A schedule
   * is a recurring timer, so {@link getTimer} reads it and {@link cancelTimer} removes it.
   */
  schedule<T>(
    queue: string,
    key: string,
    cron: string,
    data: T,
    options?: ScheduleOptions,
  ): Promise<Date>;

  /**
   * Has a message sent after `delaySeconds`, or `at` a time, and resolves to that time. It replaces
   * the pending timer or the schedule of the same queue and key, so setting a timer again moves it.
   * The message carries the caller's trace context, as with {@link send}.
   */
  setTimer<T>(queue: string, key: string, data: T, options: TimerOptions): Promise<Date>;

  /**
   * Resolves to what has become of a job; its state is `unknown` if it is not stored. Any scope
   * allows this.
   */
  getJob(queue: string, transactionId: string, options?: JobQuery): Promise<JobState>;

  /** Resolves to a pending timer or a schedule; null if it has fired, was cancelled, or never was set. */
  getTimer<T = any>(queue: string, key: string): Promise<Timer<T> | null>;

  /**
   * Removes a pending timer or a schedule, and resolves to whether there was one. A sent message
   * stays. The result is also false if a response was lost, and the retry found the timer removed.
   */
  cancelTimer(queue: string, key: string): Promise<boolean>;

  /**
   * Has the cell POST the queue's jobs to a {@link receiver} at this URL. Creates a missing queue.
   * Needs the scope `admin`. Repeating the call changes nothing, but resumes a stopped target.
   */
  setTarget(queue: string, url: string, options?: TargetOptions): Promise<void>;

  /** Resolves to the queue's target with its state, or to null if it has none. Needs the scope `read`. */
  getTarget(queue: string): Promise<Target | null>;

  /** Removes the queue's target, if it has one. The jobs stay. Needs the scope `admin`. */
  removeTarget(queue: string): Promise<void>;

  /**
   * Runs the handler for each job, until SIGTERM or SIGINT. A handler that returns completes its
   * job, and one that throws fails it. At a stop, running handlers finish and other jobs are given
   * back. Rejects if the API key is revoked, or if the first pop gets a permanent error.
   *
   * A new group gets the mode `jobs`, unless its queue has one: the jobs of a named partition run
   * in order, and all others side by side.
   *
   * For each idle handler, a pop takes one partition that keeps order, or one other job. While a
   * backlog lasts, the worker also prefetches short jobs. It gives back one that waits too long
   * for a handler, unless a handler blocks the event loop.
   *
   * In a `span` queue a partition's batch is acknowledged at once, so up to `batch` jobs run again
   * after a crash; `attempt` counts deliveries of the batch, and jobs that use `complete` share its
   * retry count. A job whose lease has expired twice in a row may have crashed its workers, and runs
   * alone: the worker waits up to one lease time for running jobs, and pops no others for up to five.
   * A process runs one such job at a time; a worker that gets another gives it back, and waits.
   *
   * When a lease is lost, `job.signal` aborts for every job of its pop. The handler should then
   * throw, which uses up no retry. If it returns, the job is completed provided its lease is still
   * valid.
   *
   * A handler that outlasts its time limit is overdue. Up to `maxOverdue` of them don't count
   * towards `concurrency`; each further one counts until it ends (see {@link isHealthy}). For one
   * more time limit, the worker starts no other job of its partition, if that keeps order. Another
   * worker can. A stop does not wait for such a handler, but it can keep the process alive until
   * `process.exit()`. Without a limit, a job is logged after five lease times.
   *
   * During an outage, pops are retried indefinitely, and acknowledgements for `leaseSeconds`, even
   * at a stop. Jobs that are on the network when a stop closes the long poll wait for their lease
   * to expire. The application's own signal handler still runs, and a second signal more than a
   * second later ends the process.
   */
  work<T = any>(queue: string, handler: Handler<T>, options?: WorkOptions): Promise<void>;

  /**
   * For a liveness probe: false while all handlers of a worker hang beyond their time limit, or if the
   * URL or the key is missing. Sends no request.
   */
  isHealthy(): boolean;

  /**
   * In a handler: completes the job, pushes its results and writes keys, all in one transaction.
   *
   * Needs the scope `produce`. The request is never split, and is retried if its response is lost.
   * The outcome can remain `inDoubt` if the library generated none of the results' ids, or if a
   * key-value operation is conditional. Let that error propagate: either the transaction has
   * committed, or the job will run again.
   *
   * If the cell would always refuse the request, as with more results than the plan takes at once,
   * and the handler lets that error propagate, the job becomes a dead letter without a retry.
   *
   * As with {@link send}, the results carry the caller's trace context, and one whose id is stored
   * already is left out.
   *
   * Near the rate limit, a client's calls take turns, at most a second apart. The wait does not count
   * towards the job's time limit, the lease is renewed meanwhile, and a stop ends the wait.
   */
  complete(job: Job, results?: Iterable<Message>, options?: { kv?: object[] }): Promise<void>;

  /**
   * Calls any route, and resolves to its JSON. A path without a leading slash is below `/api/v1/`.
   * A request that the cell may have carried out is retried only if it is a GET or `idempotent`.
   * Such a call ends within `retrySeconds`, except that a pop or a fetch waits up to 65 s for each response.
   */
  request<T = any>(
    method: string,
    path: string,
    body?: unknown,
    options?: { idempotent?: boolean },
  ): Promise<T>;
}

/**
 * The endpoint of a queue's target, which runs the handler for each call. It needs none of Node's
 * modules. Pass it a request whose body is unread.
 *
 * A handler that returns completes its job, and one that throws fails it, as in {@link Queen.work}.
 * The job has no lease: its `signal` is that of the request, and {@link Queen.complete} refuses it.
 *
 * A handler also fails its job by returning a `Response` that it has built, with a status of 400 or
 * more. Any other result completes the job, and that includes a response from `fetch`.
 *
 * A call gets 401 unless it is signed with one of the secrets, at most five minutes from this
 * machine's time.
 */
export function receiver<T = any>(
  handler: Handler<T>,
  options?: ReceiverOptions,
): (request: Request) => Promise<Response>;

/**
 * For unit tests. Its timers never fire. `declare`, `schedule` and the calls for targets do nothing;
 * `work` and `request` reject.
 * `getJob` gives `waiting` for what was sent, and `finished` for a job that was passed to `complete`.
 */
export class RecordingQueen extends Queen {
  constructor();
  /** The messages of `send`, `sendMany` and `complete`, with their data as a handler would get it. */
  sent: Message<any>[];
  /** The jobs that were passed to `complete`. */
  completed: Job[];
  /** The key-value operations of `complete`, as the cell would get them. None is carried out. */
  kv: Record<string, any>[];
}

/** A job for a unit test of its handler. Its `signal` and `stopping` never abort, unless you pass your own. */
export function makeJob<T>(data: T, fields?: Partial<Omit<Job, "data">>): Job<T>;

export interface QueenOptions {
  /** The cell's URL; `QUEEN_URL` by default. If both are missing, each call rejects with a `TypeError`. */
  url?: string;
  /** The API key; `QUEEN_KEY` by default. If both are missing, each call rejects with a `TypeError`. */
  key?: string;
  /** How long a call may wait and retry without progress; 60 by default. With 0 it makes one attempt. */
  retrySeconds?: number;
  /** Gets failed jobs, retries, lost leases and ignored fields; `console` by default. */
  logger?: Logger;
}

export interface Logger {
  warn(message: string, error?: unknown): void;
  /** Gets the failures that make dead letters. Without it, `warn` does. */
  error?(message: string, error?: unknown): void;
}

export interface CallOptions {
  /** Replaces the client's `retrySeconds`. */
  timeoutSeconds?: number;
  /** Ends the send with the code `cancelled`. See {@link QueenError.inDoubt}. */
  signal?: AbortSignal;
}

export interface SendOptions {
  partition?: string;
  delaySeconds?: number;
  headers?: Record<string, string>;
  /** Within the queue's deduplication window, a partition stores one message with this id. */
  transactionId?: string;
}

export interface Message<T = unknown> extends SendOptions {
  queue: string;
  /** Any value that `JSON.stringify` can encode. */
  data: T;
}

export interface JobQuery {
  /** The partition that the job was sent to; `Default` by default. */
  partition?: string;
  /** The consumer group whose state is wanted; by default the one that is worst off. */
  group?: string;
  /** When the job was sent, to within five minutes. Needed only for an old job with your own id. */
  sentAt?: Date;
}

/** What has become of a job. `finished` does not prove success: only a stored result does. */
export interface JobState {
  state: "scheduled" | "waiting" | "running" | "retrying" | "dead" | "finished" | "unknown";
  /** The attempts of a running or retrying job. Null in a `span` queue. */
  attempts: number | null;
  /** From when a scheduled or retrying job is due. */
  nextAttemptAt: Date | null;
  createdAt: Date | null;
  /** The consumer group that this state describes. Null if no group reads the job, or the key may not see it. */
  group: string | null;
  partitionId: string | null;
  offset: number | null;
  /** Why a dead job failed. Null for a key with grants, or with only the scope `produce`. */
  error: string | null;
  deadLetterId: string | null;
  /** False if the state is `unknown` because the search ended at its bound. Pass `sentAt` then. */
  complete: boolean;
}

/** Confirms that a message is durable. */
export interface Receipt {
  transactionId: string;
  status: "queued" | "duplicate" | "buffered";
}

/** A message that a handler works on. */
export interface Job<T = unknown> {
  readonly data: T;
  readonly queue: string;
  readonly partition: string;
  readonly headers: Record<string, string>;
  readonly transactionId: string;
  /** 1 at the first delivery. */
  readonly attempt: number;
  /** Whether the queue gives the job up if it fails now. A crash or an expired lease can end it without this sign. */
  readonly lastAttempt: boolean;
  /** Aborted when another worker may get this job: with a {@link LeaseLostError} or a `TimeoutError`. */
  readonly signal: AbortSignal;
  /**
   * In a worker: aborted when it stops, and waits for this job. Returning still completes the job. An
   * error that is this signal's `reason`, or has it as its `cause`, acts as a {@link Postpone}.
   */
  readonly stopping?: AbortSignal;
}

export type Handler<T> = (job: Job<T>) => unknown;

export interface WorkOptions {
  /** How many handlers run at once; 1 by default. */
  concurrency?: number;
  /** The consumer group. A new group starts at the oldest message. */
  group?: string;
  /** How soon the jobs of a dead worker are delivered again; 60 by default. */
  leaseSeconds?: number;
  /**
   * Where jobs keep order, a pop may take so many; 10 by default, and one for each idle handler. If
   * set, the worker prefetches fewer jobs than this, so 1 turns prefetching off.
   */
  batch?: number;
  /** Resolve after so many calls of the handler. */
  maxJobs?: number;
  /** Resolve when no job is running or due. */
  untilEmpty?: boolean;
  /** A job that runs longer fails, and its `signal` aborts. */
  timeoutSeconds?: number;
  /**
   * How many timed-out handlers may go on running without counting towards `concurrency`. The
   * default is `concurrency`. With 0, such a handler also holds a partition that keeps order
   * until it ends.
   */
  maxOverdue?: number;
  /** So long after a stop, the running jobs' signals abort, and the jobs are given back. */
  stopTimeoutSeconds?: number;
  /** Stop when this signal aborts, and leave SIGTERM and SIGINT to the application. */
  signal?: AbortSignal;
}

export interface ScheduleOptions {
  /** An IANA name; UTC by default. */
  timeZone?: string;
  missed?: "once" | "skip";
  overlap?: "allow" | "skip";
  jitterSeconds?: number;
  partition?: string;
  headers?: Record<string, string>;
}

export interface TimerOptions extends SendOptions {
  /** Up to 90 days. */
  delaySeconds?: number;
  /** In place of `delaySeconds`. It is measured on this machine's clock, and a past time means now. */
  at?: Date;
  /** How long the call may take, retries included. It replaces the client's `retrySeconds`. */
  timeoutSeconds?: number;
}

/** A pending timer, or a schedule. */
export interface Timer<T = unknown> {
  /** When it fires next. */
  at: Date;
  /** Null if the payload is encrypted, or is not JSON. */
  data: T | null;
  partition: string;
  /** Empty if the payload is encrypted. */
  headers: Record<string, string>;
  /** Null for a timer that fires once. */
  cron: string | null;
  /** Why the timer failed to fire, or why a schedule skipped its latest run. */
  lastError: string | null;
}

/** One or two secrets of a target; `QUEEN_TARGET_SECRET` by default. In a text, a comma separates two. */
export type Secrets = string | readonly string[];

/** An omitted option keeps its value, and `null` resets one. */
export interface TargetOptions {
  secrets?: Secrets;
  /** Up to 8, which are sent with each call. */
  headers?: Record<string, string> | null;
  /** A call that takes longer fails its job; 120 by default, and at most 900. */
  timeoutSeconds?: number | null;
  /** How many calls run at once; 10 by default. */
  concurrency?: number | null;
  /** Where the target starts in a queue that only named groups have read. */
  from?: "all" | "new";
  /** Calls a failing target now, without waiting for its backoff. */
  resume?: boolean;
}

/** The endpoint to which the cell POSTs a queue's messages. */
export interface Target {
  /** Without its query. */
  url: string;
  state: "healthy" | "failing" | "stopped";
  since: Date;
  /** Of the latest call that did not succeed. It stays after a recovery. */
  lastError: string | null;
  lastErrorAt: Date | null;
  /** The end of a failing target's backoff. */
  nextAttemptAt: Date | null;
}

export interface ReceiverOptions {
  secrets?: Secrets;
  /** Gets failed jobs; `console` by default. */
  logger?: Logger;
}

/** The queue options of the HTTP API. `null` resets an option to its default. */
export interface QueueOptions {
  delivery?: "jobs" | "span" | "shared" | "ordered" | null;
  retryLimit?: number | null;
  retryLimitCounts?: "failures" | "deliveries" | null;
  /** Milliseconds. */
  retryDelay?: number | null;
  /** Milliseconds. The retry delay doubles with each attempt, up to this. */
  retryDelayMax?: number | null;
  deadLetterQueue?: boolean | null;
  dlqAfterMaxRetries?: boolean | null;
  /** Seconds. A worker of this library uses its own `leaseSeconds` instead. */
  leaseTime?: number | null;
  leaseDurability?: "strict" | "relaxed" | null;
  partitionConcurrency?: number | null;
  partitionRate?: number | null;
  partitionRateSeconds?: number | null;
  emptyPartitionSeconds?: number | null;
  dedupWindowSeconds?: number | null;
  delayedProcessing?: number | null;
  windowBuffer?: number | null;
  minPopWaitTime?: number | null;
  ttl?: number | null;
  retentionEnabled?: boolean | null;
  retentionSeconds?: number | null;
  completedRetentionSeconds?: number | null;
  maxWaitTimeSeconds?: number | null;
  maxSize?: number | null;
  backPressure?: boolean | null;
  paused?: { pops?: boolean; pushes?: boolean } | null;
  encryptionEnabled?: boolean | null;
  namespace?: string | null;
  task?: string | null;
  priority?: number | null;
}

/** Throw this in a handler to make the job a dead letter without further retries. */
export class PermanentFailure extends Error {}

/** Throw this in a handler to fail the job, and have it retried after `seconds`. */
export class RetryLater extends Error {
  constructor(seconds: number, reason?: string);
  seconds: number;
}

/**
 * Throw this in a handler to get the job again after `seconds`, at least 1, without using up a retry.
 * The job returns with the same `attempt`. If its partition keeps order, that waits too.
 */
export class Postpone extends Error {
  constructor(seconds?: number, reason?: string);
  seconds: number;
}

/** A call failed. Decide by the subclass or by `code`; the message is for people. */
export class QueenError extends Error {
  /** The cell's error code; `connection_failed`, `timeout` or `cancelled` if no response came. */
  code: string;
  /** The HTTP status; 0 if no response came. */
  status: number;
  reason: string;
  /** The seconds of the `Retry-After` header. */
  retryAfter: number;
  /** Whether the cell may have carried out the request. */
  inDoubt: boolean;
  temporary: boolean;
  /** After a refused `declare`: the options that the queue has otherwise. */
  differingOptions: string[];
  /** After a send: the unconfirmed messages, with the ids that make it safe to send them again. */
  unsent: Message[];
}

/** The request is malformed; the message names the field. */
export class InvalidRequestError extends QueenError {}
/** The API key is missing, unknown or revoked. */
export class UnauthorizedError extends QueenError {}
/** The key's scopes, the plan or the operator do not allow the call. */
export class ForbiddenError extends QueenError {}
/** A quota of the plan is used up. */
export class QuotaExceededError extends ForbiddenError {}
/** The route or the resource does not exist. */
export class NotFoundError extends QueenError {}
/** A message or a request is larger than the plan allows. */
export class PayloadTooLargeError extends QueenError {}
/** The plan's rate limit is exceeded. */
export class RateLimitedError extends QueenError {}
/** A queue with back pressure has reached its `maxSize`. */
export class QueueFullError extends QueenError {}
/** The cell can't be reached, or can't serve the request now. */
export class UnavailableError extends QueenError {}
/** The job's lease has ended, so this worker can no longer complete the job. */
export class LeaseLostError extends QueenError {}
