package dev.queencell.client;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The client that pushes, pops and acks messages for one caller. Lightweight: it adds the caller's
 * headers to requests over its transport's pool. A plain call blocks until its response, and is not
 * retried except with {@link #retrying}. Producers, consume loops, and sends with a timeout or
 * through {@link #gathering} do retry. Thread-safe.
 *
 * <p>A request fails with a {@link QueenStatusException} when the server refused, and a {@link
 * QueenTransportException} when no valid response arrived. A send may also throw a {@link
 * SendException}.
 */
public final class QueenClient implements Sender, JobStates {
  /** A long poll's HTTP timeout is its wait plus this margin. */
  static final long POP_MARGIN_MS = 5_000;

  private static final Logger LOG = LoggerFactory.getLogger(QueenClient.class);
  private static final String PUSH = "/api/v1/push";
  private static final String TRANSACTION = "/api/v1/transaction";
  private static final String ACK = "/api/v1/ack";
  private static final String ACK_BATCH = "/api/v1/ack/batch";
  private static final String QUEUES = "/api/v1/resources/queues";

  /** Stands for the queue in the observation of a batch, which may name many. */
  private static final String ANY_QUEUES = "(batch)";

  /** The server's bound on the acks in the body of a pop. */
  private static final int POP_BODY_BYTES_MAX = 64 * 1024;

  /** A proxy keeps a waiting pop's body up to this size, to repeat it after a broker's crash. */
  private static final int WAITING_POP_BODY_BYTES_MAX = 2 * 1024;

  /** One push at a time, so that the sends that come meanwhile share the next. */
  private static final ProducerOptions TIMED_SENDS =
      ProducerOptions.DEFAULTS.withLingerMs(0).withPushesMax(1);

  /** A pop that does not wait may miss messages that the broker has yet to read. */
  private static final long DRAIN_WAIT_MS = 500;

  private static final RetryOn429 DRAIN_RETRIES = new RetryOn429(10);

  final RatePace pace;
  final Warnings warnings;
  private final HttpTransport http;
  private final long timeoutMs;
  private final Caller caller;
  private final RetryOn429 retry;
  private final HttpTransport.Headers headers;
  private final Instrumentation instrumentation;

  /** Made by the first send with a timeout. */
  private Producer timedSends;

  static {
    QueenException.initialiseSubclasses();
  }

  QueenClient(HttpTransport http, long timeoutMs, Caller caller, RetryOn429 retry) {
    this(http, timeoutMs, caller, retry, Instrumentation.NONE);
  }

  private QueenClient(
      HttpTransport http,
      long timeoutMs,
      Caller caller,
      RetryOn429 retry,
      Instrumentation instrumentation) {
    this.instrumentation = instrumentation;
    this.http = http;
    this.warnings = http.warnings;
    this.pace = new RatePace(warnings);
    this.timeoutMs = timeoutMs;
    this.caller = caller;
    this.retry = retry;
    this.headers =
        new HttpTransport.Headers()
            .with("Host", caller.host())
            .with("Authorization", caller.apiKey().isEmpty() ? "" : "Bearer " + caller.apiKey())
            .with("x-queen-tenant", caller.tenant());
  }

  /** The same client with retries of 429. */
  public QueenClient retrying(RetryOn429 policy) {
    return new QueenClient(http, timeoutMs, caller, policy, instrumentation);
  }

  QueenClient instrumented(Instrumentation watcher) {
    return new QueenClient(http, timeoutMs, caller, retry, watcher);
  }

  /**
   * Sends one message in a request of its own; a {@link #producer()} gathers many. A message
   * without a transaction id gets one, so that the proxy can repeat the request after a restart of
   * the broker.
   *
   * @return once the message is durable
   * @throws SendException when the queue does not take the message
   */
  @Override
  public Receipt send(NewMessage message) {
    var identified = message.identified();
    return watched(
        message.queue,
        context -> {
          var result = pushUnwatched(new PushBatch().add(identified.headers(context)));
          var item = result.items().getFirst();
          if (item.status() == PushStatus.FAILED) {
            var error = result.errors().getFirst();
            throw new SendException(
                SendException.Reason.REFUSED,
                message.queue + ": refused: " + error.text(),
                null,
                item.transactionId(),
                error.inDoubt());
          }
          return new Receipt(item.transactionId(), item.status());
        });
  }

  /**
   * Sends one message within a time that covers all waits and attempts. Concurrent sends of this
   * client share pushes, in order within a partition; a refused message fails only its own send. An
   * interrupt cancels the send, and stays set. No attempt begins after the call has ended.
   *
   * @return once the message is durable
   * @throws SendException which reports whether the message may be stored all the same
   */
  @Override
  public Receipt send(NewMessage message, Duration timeout) {
    return sendAndWait(message, timeout, false);
  }

  /**
   * A sender whose sends share pushes and retry also without a timeout. Such a send gives up when
   * this client has stored no message for {@code patience}, or its own queue has held it back for
   * that long. It throws as {@link #send(NewMessage)} does, or a {@link SendException}.
   */
  public Sender gathering(Duration patience) {
    return new Sender() {
      @Override
      public Receipt send(NewMessage message) {
        try {
          return sendAndWait(message, patience, true);
        } catch (SendException e) {
          // The last request's failure can't stand for the send if an earlier one is in doubt.
          throw e.getCause() instanceof QueenException last
                  && last.outcomeUnknown() == e.outcomeUnknown()
              ? last
              : e;
        }
      }

      @Override
      public Receipt send(NewMessage message, Duration timeout) {
        return sendAndWait(message, timeout, false);
      }
    };
  }

  private Receipt sendAndWait(NewMessage message, Duration timeout, boolean isDefault) {
    long waitMs = TimeUnit.MILLISECONDS.convert(timeout);
    return watched(
        message.queue,
        context ->
            timedSends().sendAndWait(message.identified().headers(context), waitMs, isDefault));
  }

  private synchronized Producer timedSends() {
    if (timedSends == null) {
      timedSends =
          new Producer(this::pushOnce, pace::shortfallMs, TIMED_SENDS, false, Instrumentation.NONE);
    }
    return timedSends;
  }

  /** A producer's request; the producer decides about retries. */
  private PushResult pushOnce(PushBatch batch, long silenceMsMax, boolean needsNewConnection) {
    if (needsNewConnection) {
      http.discardIdleConnections();
    }
    long silenceMs = Math.min(timeoutMs, silenceMsMax);
    Function<JsonBytes, byte[]> post =
        body ->
            noted(http.send("POST", PUSH, headers, body.buffer(), body.length(), silenceMs)).body();
    try {
      return PushResult.parse(batch.send(post), batch.size());
    } catch (QueenException e) {
      if (QueenException.isRateLimit(e)) {
        warnings.rateLimited();
      }
      throw e;
    }
  }

  private Connection.Response noted(Connection.Response response) {
    pace.note(response.rate());
    return response;
  }

  /**
   * Pushes a batch. Does not throw if only some items were accepted: check the statuses.
   *
   * @return a status per item, in the batch's order
   */
  public PushResult push(PushBatch batch) {
    return PushResult.parse(
        batch.send(body -> sendWatched(PUSH, body.buffer(), body.length())), batch.size());
  }

  private PushResult pushUnwatched(PushBatch batch) {
    return PushResult.parse(send(PUSH, batch), batch.size());
  }

  /**
   * Starts a producer, whose {@code send} gathers single messages. Close it before the transport.
   */
  public Producer producer(ProducerOptions options) {
    return new Producer(this::pushOnce, () -> 0, options, false, instrumentation);
  }

  /** The same with the default options, whose delivery timeout restarts at each stored message. */
  public Producer producer() {
    return new Producer(this::pushOnce, () -> 0, ProducerOptions.DEFAULTS, true, instrumentation);
  }

  /** Pops messages; the result is empty if none is due. */
  public PopResult pop(PopRequest request) {
    return pop(request, null);
  }

  PopResult pop(PopRequest request, Hangup hangup) {
    var response =
        call("GET", request.target(), headers, null, 0, timeoutMs(request.waitMs()), hangup);
    return response.status() == 204
        ? PopResult.EMPTY
        : PopResult.parse(response.body(), request.queue());
  }

  /** Acks a batch. Refusals of single acks are in the result, not thrown. */
  public AckResult ack(AckBatch batch) {
    return AckResult.parse(send(ACK_BATCH, batch), batch.size());
  }

  /**
   * Acks a batch and pops the next messages, in one request and one commit. The acks are durable
   * before the pop waits, and a refused ack ends the wait. A refusal of the pop is in the result.
   *
   * <p>The acks are sent alone, and nothing is popped, when the pop is by namespace or acks itself,
   * and when the batch is empty or large: above 2 KiB for a pop that waits, else above 64 KiB.
   *
   * @throws QueenException when the acks are not confirmed; sending them again is harmless
   */
  public AckAndPopResult ackAndPop(AckBatch acks, PopRequest next) {
    return ackAndPop(acks, next, null);
  }

  AckAndPopResult ackAndPop(AckBatch acks, PopRequest next, Hangup hangup) {
    if (!combines(acks, next)) {
      return new AckAndPopResult(ack(acks), false, PopResult.EMPTY, AckAndPopResult.NOT_SENT);
    }
    long waitMs = timeoutMs(next.waitMs());
    Function<JsonBytes, byte[]> post =
        body ->
            call("POST", next.target(), headers, body.buffer(), body.length(), waitMs, hangup)
                .body();
    return AckAndPopResult.parse(acks.send(post), acks.size(), next.queue());
  }

  /** Whether {@link #ackAndPop} would send the pop. */
  boolean combines(AckBatch acks, PopRequest next) {
    return acks.size() > 0
        && acks.sizeBytes() <= (next.waitMs() > 0 ? WAITING_POP_BODY_BYTES_MAX : POP_BODY_BYTES_MAX)
        && !next.queue().isEmpty()
        && !next.isAutoAck();
  }

  /** Acks one message that was popped without a consumer group. */
  public AckResult ack(PoppedMessage message, AckStatus status) {
    return ack("", message, status);
  }

  /** Acks one message that this consumer group has popped. */
  public AckResult ack(String group, PoppedMessage message, AckStatus status) {
    return ack(group, message, status, null);
  }

  /**
   * Acks one message.
   *
   * @param group the consumer group that popped; empty means queue mode
   * @param error why the message has failed; its dead letter keeps this text
   */
  public AckResult ack(
      String group, PoppedMessage message, AckStatus status, @Nullable String error) {
    var json = new JsonBytes(256);
    AckBatch.writeItem(json, message, status, error);
    if (!group.isEmpty()) {
      json.raw(JsonBytes.ascii(",\"consumerGroup\":")).string(group);
    }
    json.raw('}');
    var response = call("POST", ACK, json.buffer(), json.length(), timeoutMs);
    return AckResult.parse(response.body(), 1);
  }

  /** Acks and pushes, all or nothing. A rollback is in the result, not thrown. */
  public TransactionResult transaction(TransactionBatch batch) {
    return TransactionResult.parse(
        batch.send(body -> sendWatched(TRANSACTION, body.buffer(), body.length())));
  }

  /** The same with operations on state and timers, in the same commit. The batch may be empty. */
  public Riders.Result transaction(TransactionBatch batch, Riders riders) {
    return riders.parse(
        batch.send(
            body -> {
              var whole = riders.addTo(body);
              return sendWatched(TRANSACTION, whole, whole.length);
            }),
        batch.size());
  }

  public KeyValues kv() {
    return new KeyValues(new Documents(this::request));
  }

  public Timers timers() {
    return new Timers(new Documents(this::request), warnings, post -> watched(ANY_QUEUES, post));
  }

  public Targets targets() {
    return new Targets(new Documents(this::request));
  }

  public OffsetReads offsets() {
    return new OffsetReads(new Documents(this::request));
  }

  public EphemeralQueues ephemeral() {
    return new EphemeralQueues(new Documents(this::request));
  }

  public Streams streams() {
    return new Streams(new Documents(this::request));
  }

  /**
   * Renews a lease: it ends no earlier than this many seconds from now.
   *
   * @return how many partitions or single messages, whichever their queue leases, were renewed; 0
   *     when the lease is gone
   */
  public int extendLease(String leaseId, int seconds) {
    var path = "/api/v1/lease/" + PopRequest.encode(leaseId) + "/extend";
    return document("POST", path, Map.of("seconds", seconds)).path("renewed").asInt(0);
  }

  /**
   * Creates a queue or changes the options that are set; logs those that the server ignores.
   *
   * <p>If the key may declare the queue but not change it, the queue keeps its options, and the
   * call logs a warning, so that a worker starts after an admin has tuned its queue. It throws
   * instead if {@code delivery}, {@code partitionConcurrency} or {@code encryptionEnabled} differs.
   */
  public void configure(String queue, QueueOptions options) {
    var request = Map.of("queue", queue, "options", options.values());
    JsonNode response;
    try {
      response = document("POST", "/api/v1/configure", request);
    } catch (QueenStatusException e) {
      var differing = e.differingOptions();
      if (differing.isEmpty() || differing.stream().anyMatch(QueueOptions.ESSENTIAL::contains)) {
        throw e;
      }
      warnings.once(
          "queue %s keeps its options, because changing %s needs the scope admin"
              .formatted(queue, String.join(", ", differing)));
      return;
    }
    if (response.has("warning")) {
      LOG.warn("queue {}: {}", queue, response.path("warning").asText());
    }
    var ignored = response.path("ignoredOptions");
    if (!ignored.isEmpty()) {
      warnings.options(queue, ignored.toString());
    }
  }

  /** Every queue of the caller. */
  public List<QueueInfo> queues() {
    var found = new ArrayList<QueueInfo>();
    for (var node : document("GET", QUEUES, null).path("queues")) {
      found.add(QueueInfo.of(node));
    }
    return found;
  }

  /** One queue; a missing one is a {@link QueenStatusException} with status 404. */
  public QueueInfo queue(String name) {
    return QueueInfo.of(
        document("GET", QUEUES + "/" + PopRequest.encode(name) + "?partitionLimit=1", null));
  }

  /** Deletes a queue with everything under it; false when there was none. */
  public boolean deleteQueue(String name) {
    return document("DELETE", QUEUES + "/" + PopRequest.encode(name), null)
        .path("deleted")
        .asBoolean(false);
  }

  /**
   * Deletes every message of a queue, and leaves its options, groups and dead letters. A missing
   * queue is a {@link QueenStatusException} with status 404.
   *
   * @return the number of deleted messages
   */
  public long purge(String queue) {
    return purge(Map.of("queue", queue));
  }

  /** The same for one partition. */
  public long purge(String queue, String partition) {
    return purge(Map.of("queue", queue, "partition", partition));
  }

  private long purge(Map<String, String> what) {
    return document("POST", "/api/v1/purge", what).path("deleted").asLong(0);
  }

  /**
   * The messages that a group has still to complete. This lists every partition; {@link #queue}
   * gives the totals of a large queue at once.
   *
   * @param group empty selects the slowest group
   */
  public QueueDepth depth(String queue, String group) {
    var path = QUEUES + "/" + PopRequest.encode(queue) + "/depth";
    var node =
        document("GET", group.isEmpty() ? path : path + "?group=" + PopRequest.encode(group), null);
    var byPartition = new HashMap<String, Long>();
    for (var row : node.path("partitions")) {
      byPartition.put(row.path("partition").asText(""), row.path("pending").asLong(0));
    }
    return new QueueDepth(
        node.path("pending").asLong(0), node.path("processing").asLong(0), byPartition);
  }

  @Override
  public JobState job(JobQuery query) {
    return new Documents(this::request).get(query.path(), JobState.Response.class).toState();
  }

  /** The server's own document at a path, such as {@code /health}, as JSON text. */
  public byte[] get(String path) {
    return call("GET", path, null, 0, timeoutMs).body();
  }

  /** Starts consuming batches in the background, until the returned handle is closed. */
  public Consumption consume(Consumption.Settings settings, Consumption.Handler handler) {
    return consume(settings, (Duration) null, handler);
  }

  /**
   * The same with a time limit for each call of the handler, or null for none. At the limit the
   * handler is interrupted and counts as failed. {@code maxOverdue} is the number of threads.
   */
  public Consumption consume(
      Consumption.Settings settings, @Nullable Duration timeLimit, Consumption.Handler handler) {
    return consume(settings, timeLimit, settings.threads(), handler);
  }

  /**
   * The same with a bound on overdue handlers: those that ignore the interrupt at their time limit.
   * In a queue that keeps order, such a handler holds its partition for one more time limit.
   *
   * @param maxOverdue how many may run beside the loop's threads; each further one counts as one of
   *     those threads. With 0 an overdue handler keeps its thread and its partition until it ends
   */
  public Consumption consume(
      Consumption.Settings settings,
      @Nullable Duration timeLimit,
      int maxOverdue,
      Consumption.Handler handler) {
    var limit = TimedHandler.Limit.of(timeLimit, maxOverdue);
    return new Consumption(this, settings, limit, watched(settings, handler), false);
  }

  /**
   * Consumes message by message. A payload that the codec can't read fails like a handler, and is
   * retried: during a rolling deployment, a newer instance may read it.
   */
  public <T extends @Nullable Object> Consumption consume(
      Consumption.Settings settings, Codec<T> codec, Message.Handler<T> handler) {
    return consume(settings, null, codec, handler);
  }

  /** Consumes message by message, with a time limit for each, or null for none. */
  public <T extends @Nullable Object> Consumption consume(
      Consumption.Settings settings,
      @Nullable Duration timeLimit,
      Codec<T> codec,
      Message.Handler<T> handler) {
    return consume(settings, timeLimit, settings.threads(), codec, handler);
  }

  /**
   * The same with {@linkplain #consume(Consumption.Settings, Duration, int, Consumption.Handler) a
   * bound on overdue handlers}.
   */
  public <T extends @Nullable Object> Consumption consume(
      Consumption.Settings settings,
      @Nullable Duration timeLimit,
      int maxOverdue,
      Codec<T> codec,
      Message.Handler<T> handler) {
    var limit = TimedHandler.Limit.of(timeLimit, maxOverdue);
    return new Consumption(
        this, settings, limit, watched(settings, decoding(codec, handler)), true);
  }

  /**
   * Handles messages one by one on the calling thread until none is due, for a test. It renews no
   * lease, and does not wait for delays and backoffs.
   *
   * @throws QueenException when a request fails
   */
  public <T extends @Nullable Object> void drain(
      Consumption.Settings settings, Codec<T> codec, Message.Handler<T> handler) {
    var patient = retrying(DRAIN_RETRIES);
    var pop = settings.request().leaseSeconds(settings.leaseSeconds()).waitUpTo(DRAIN_WAIT_MS);
    var one = watched(settings, decoding(codec, handler));
    for (var popped = patient.pop(pop); !popped.isEmpty(); popped = patient.pop(pop)) {
      var acks = new AckBatch(pop.groupName());
      new Delivery(popped.messages(), one, settings.onFailure(), verdict -> verdict.addTo(acks))
          .oneByOne(() -> false);
      if (acks.size() > 0 && !patient.ack(acks).allSucceeded()) {
        throw new IllegalStateException("a lease ended before its messages were handled");
      }
    }
  }

  private static <T> Consumption.Handler decoding(Codec<T> codec, Message.Handler<T> handler) {
    return one -> handler.handle(new Message<>(one.getFirst().decode(codec), one.getFirst()));
  }

  private Consumption.Handler watched(Consumption.Settings settings, Consumption.Handler handler) {
    return messages -> instrumentation.handle(settings.request().groupName(), messages, handler);
  }

  /** Runs a send, which gets the trace context as headers. */
  private <T> T watched(String queue, Function<Map<String, String>, T> send) {
    var watched = instrumentation.sending(queue);
    RuntimeException failure = null;
    try {
      return send.apply(watched.headers());
    } catch (RuntimeException e) {
      failure = e;
      throw e;
    } finally {
      watched.end(failure);
    }
  }

  /** Posts a batch, whose messages get the trace context from the request's headers. */
  private byte[] sendWatched(String path, byte[] body, int length) {
    return watched(
        ANY_QUEUES,
        context -> {
          var sent = headers;
          if (context.containsKey(TraceContext.PARENT)) {
            sent = headers.copy().with(TraceContext.PARENT, context.get(TraceContext.PARENT));
            sent.with(TraceContext.STATE, context.getOrDefault(TraceContext.STATE, ""));
          }
          return call("POST", path, sent, body, length, timeoutMs, null).body();
        });
  }

  private byte[] send(String path, Batch batch) {
    return batch.send(body -> call("POST", path, body.buffer(), body.length(), timeoutMs).body());
  }

  private JsonNode document(String method, String path, Object request) {
    var body = request == null ? null : Json.bytes(request);
    return Json.tree(path, request(method, path, body, 0));
  }

  private byte[] request(String method, String path, byte[] body, long waitMs) {
    return call(method, path, body, body == null ? 0 : body.length, timeoutMs(waitMs)).body();
  }

  private long timeoutMs(long waitMs) {
    return waitMs == 0 ? timeoutMs : Math.max(timeoutMs, waitMs + POP_MARGIN_MS);
  }

  private Connection.Response call(
      String method, String path, byte[] body, int length, long responseTimeoutMs) {
    return call(method, path, headers, body, length, responseTimeoutMs, null);
  }

  private Connection.Response call(
      String method,
      String path,
      HttpTransport.Headers sent,
      byte[] body,
      int length,
      long responseTimeoutMs,
      Hangup hangup) {
    for (int attempts = 1; ; attempts++) {
      try {
        return noted(http.send(method, path, sent, body, length, responseTimeoutMs, hangup));
      } catch (QueenStatusException e) {
        if (e.status() != 429 || attempts >= retry.attemptsMax()) {
          throw e;
        }
        pause(retry.waitMs(attempts, e.retryAfterSeconds()));
      }
    }
  }

  private static void pause(long waitMs) {
    try {
      Thread.sleep(waitMs);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new QueenTransportException(
          "wait after 429", QueenTransportException.Failure.INTERRUPTED, e);
    }
  }
}
