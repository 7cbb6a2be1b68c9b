package dev.queencell.client;

import dev.queencell.client.internal.http.Requests;
import dev.queencell.client.internal.http.Reuse;
import dev.queencell.client.internal.json.Json;
import dev.queencell.client.internal.work.ConsumerRequests;
import dev.queencell.client.internal.work.Drain;
import java.lang.reflect.Type;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * The client that sends and handles jobs for one caller. Start with {@link #fromEnvironment},
 * {@link #send(String, Object)} and {@link #work(String, String, Class, Message.Handler)}.
 * Lightweight: it adds the caller's headers to requests over its transport's pool. Calls block.
 * Sends, producers and workers retry temporary errors; any other call is retried only as {@link
 * #retrying} says. Thread-safe.
 *
 * <p>A request fails with a {@link QueenStatusException} when the server refused, and a {@link
 * QueenTransportException} when no valid response arrived. A send may also throw a {@link
 * SendException}. {@link QueenClientException} catches them all.
 */
public final class QueenClient implements Sender, JobStates {
  private static final String REPLAY = "/api/v1/dlq/replay";
  private static final String QUEUES = "/api/v1/resources/queues";
  private static final RetryOn429 PATIENT = new RetryOn429(10);

  final Requests requests;
  private final ClientContext context;
  private final ClientSender sender;
  private final ConsumerRequests consumer;
  private final Handlers handlers;

  static {
    QueenClientException.initialiseSubclasses(QueenClientException.class);
  }

  QueenClient(Requests requests) {
    this(requests, 1, Instrumentation.NONE, Codec::json);
  }

  private QueenClient(
      Requests parent,
      int attemptsMax,
      Instrumentation instrumentation,
      Function<Type, Codec<Object>> codecs) {
    requests = parent.copy(attemptsMax);
    context = new ClientContext(requests, instrumentation, codecs);
    sender = new ClientSender(context);
    consumer = new ConsumerRequests(requests);
    var ofCompletions = new ClientContext(requests.reusing(Reuse.FRESH), instrumentation, codecs);
    handlers = new Handlers(context, new Completions(ofCompletions));
  }

  /**
   * A client for the cell at {@code QUEEN_URL}, with the API key in {@code QUEEN_KEY}. All of its
   * calls wait at the plan's rate limit. It has a pool of its own and needs no closing, so make one
   * for the whole program.
   *
   * @throws IllegalStateException when one of the variables is not set, or holds no URL
   */
  public static QueenClient fromEnvironment() {
    return fromEnvironment(System.getenv());
  }

  static QueenClient fromEnvironment(Map<String, String> environment) {
    URI url;
    try {
      url = QueenTransport.baseUrl(variable(environment, "QUEEN_URL", "your cell's URL"));
    } catch (IllegalArgumentException e) {
      throw new IllegalStateException("the environment variable QUEEN_URL: " + e.getMessage(), e);
    }
    var caller = Caller.withApiKey(variable(environment, "QUEEN_KEY", "your API key"));
    return new QueenTransport(url).client(caller).retrying(PATIENT);
  }

  private static String variable(Map<String, String> environment, String name, String meaning) {
    var value = environment.getOrDefault(name, "");
    if (Caller.unquoted(value).isEmpty()) {
      throw new IllegalStateException(
          "the environment variable %s is not set; it takes %s".formatted(name, meaning));
    }
    return value;
  }

  /** The same client with retries of 429. */
  public QueenClient retrying(RetryOn429 policy) {
    return new QueenClient(
        requests, policy.attemptsMax(), context.instrumentation(), context.codecs());
  }

  /**
   * The same client with another format of payloads than {@link Codec#json(Class)}, such as {@code
   * type -> Codec.json(mapper, type)}. The codecs write the values of sends and follow-ups, and
   * read the jobs of {@link #work} and {@link #drain}.
   */
  public QueenClient withCodecs(Function<Type, Codec<Object>> byType) {
    return new QueenClient(requests, requests.attemptsMax(), context.instrumentation(), byType);
  }

  @SuppressWarnings("unchecked") // the codec of a type returns values of that type
  private <T> Codec<T> codecOf(Class<T> type) {
    return (Codec<T>) context.codecs().apply(type);
  }

  QueenClient instrumented(Instrumentation watcher) {
    return new QueenClient(requests, requests.attemptsMax(), watcher, context.codecs());
  }

  /**
   * Sends one message, as {@link #gathering} does with a patience of a minute. A message without a
   * transaction id gets one, so that its retries store it once.
   *
   * @return once the message is durable
   * @throws QueenException when its request fails for good
   * @throws SendException when the queue does not take the message, or the time has passed
   */
  @Override
  public Receipt send(NewMessage message) {
    return sender.send(message);
  }

  /**
   * Sends messages in as few requests as the plan allows, and retries as a {@link #producer()}
   * does. Each partition keeps their order. It is not atomic: a message that fails for good stops
   * the later ones of its partition, and the others are stored.
   *
   * @return a receipt for each message, once all are durable
   * @throws SendException of the first message that has failed, with all that are {@linkplain
   *     SendException#unsent unsent}
   */
  @Override
  public List<Receipt> sendAll(List<NewMessage> messages) {
    return sender.sendAll(messages);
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
    return sender.send(message, timeout);
  }

  @Override
  public NewMessage traced(NewMessage message) {
    return sender.traced(message);
  }

  /**
   * Offers them in one push, or in more where that finds a refused one. A full queue fails at once.
   */
  @Override
  public List<Future<Receipt>> offer(List<NewMessage> messages, Duration timeout) {
    return sender.offer(messages, timeout);
  }

  /**
   * A sender whose sends share pushes, and retry temporary errors. A send without a timeout gives
   * up when this client has stored no message for {@code patience}, or its own queue has held it
   * back for that long. It throws as {@link #send(NewMessage)} does.
   */
  public Sender gathering(Duration patience) {
    return new ClientSender(context, sender.dispatcher(), patience);
  }

  /** The push requests that this client's single sends have shared so far, retries included. */
  public long sendRequests() {
    return sender.dispatcher().pushes();
  }

  /**
   * Pushes a batch. Does not throw if only some items were accepted: check the statuses.
   *
   * @return a status per item, in the batch's order
   */
  public PushResult push(PushBatch batch) {
    return batch.send(context);
  }

  /**
   * Pushes a batch that the caller gives up, so that thousands of pushes in flight can share a few
   * batches.
   *
   * @param reuse gets the emptied batch once it is written, or after the response if this client
   *     retries a 429. After a failure it may get nothing; drop the batch then
   */
  public PushResult push(PushBatch batch, Consumer<PushBatch> reuse) {
    return batch.send(context, reuse);
  }

  /**
   * Starts a producer, whose {@code send} gathers single messages. Close it before the transport.
   */
  public Producer producer(ProducerOptions options) {
    return new Producer(context, options, false);
  }

  /** The same with the default options, whose delivery timeout restarts at each stored message. */
  public Producer producer() {
    return new Producer(context, ProducerOptions.DEFAULTS, true);
  }

  /** Pops messages; the result is empty if none is due. */
  public PopResult pop(PopRequest request) {
    return new PopResult(consumer.pop(request.query, null));
  }

  /** Acks a batch. Refusals of single acks are in the result, not thrown. */
  public AckResult ack(AckBatch batch) {
    return consumer.ack(batch.body);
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
    var result = consumer.ackAndPop(acks.body, next.query, null);
    return new AckAndPopResult(
        result.acked(), result.repeated(), new PopResult(result.popped()), result.popRefused());
  }

  /** Acks one message, for the consumer group that has popped it. A refusal is in the result. */
  public AckResult ack(PoppedMessage message, AckStatus status) {
    return ack(message.group(), message, status);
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
    var result = consumer.ack(group, message.row, status, error);
    if (status == AckStatus.COMPLETED && result.allSucceeded()) {
      message.noteCompleted();
    }
    return result;
  }

  /** Acks and pushes, all or nothing. A rollback is in the result, not thrown. */
  public TransactionResult transaction(TransactionBatch batch) {
    return batch.send(context);
  }

  /** The same with operations on state and timers, in the same commit. The batch may be empty. */
  public Riders.Result transaction(TransactionBatch batch, Riders riders) {
    return batch.send(context, riders);
  }

  public KeyValues kv() {
    return new KeyValues(requests);
  }

  public Timers timers() {
    return new Timers(context);
  }

  public Targets targets() {
    return new Targets(requests);
  }

  public OffsetReads offsets() {
    return new OffsetReads(requests);
  }

  public EphemeralQueues ephemeral() {
    return new EphemeralQueues(requests);
  }

  public Streams streams() {
    return new Streams(requests);
  }

  /**
   * Renews a lease: it ends no earlier than this many seconds from now.
   *
   * @return how many partitions or single messages, whichever their queue leases, were renewed; 0
   *     when the lease is gone
   */
  public int extendLease(String leaseId, int seconds) {
    return consumer.extendLease(leaseId, seconds);
  }

  /**
   * Creates a queue or changes the options that are set; logs those that the server ignores.
   *
   * <p>If the key may declare the queue but not change it, the queue keeps its options, and the
   * call logs a warning, so that a worker starts after an admin has tuned its queue. It throws
   * instead if {@code delivery} or {@code encryptionEnabled} differs.
   */
  public void configure(String queue, QueueOptions options) {
    options.declare(queue, requests);
  }

  /** Every queue of the caller. */
  public List<QueueInfo> queues() {
    var queues = requests.get(QUEUES, JsonNode.class).path("queues");
    return queues.valueStream().map(QueueInfo::of).collect(Collectors.toList());
  }

  /** One queue; a missing one is a {@link QueenStatusException} with status 404. */
  public QueueInfo queue(String name) {
    var path = QUEUES + "/" + Requests.encode(name) + "?partitionLimit=1";
    return QueueInfo.of(requests.get(path, JsonNode.class));
  }

  /** Deletes a queue with everything under it; false when there was none. */
  public boolean deleteQueue(String name) {
    return requests.delete(QUEUES + "/" + Requests.encode(name));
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
    return requests.post("/api/v1/purge", what, Json::tree).path("deleted").asLong(0);
  }

  /**
   * The messages that a group has still to complete. This lists every partition; {@link #queue}
   * gives the totals of a large queue at once.
   *
   * @param group empty selects the slowest group
   */
  public QueueDepth depth(String queue, String group) {
    var query = group.isEmpty() ? "" : "?group=" + Requests.encode(group);
    var path = QUEUES + "/" + Requests.encode(queue) + "/depth" + query;
    return QueueDepth.of(requests.get(path, JsonNode.class));
  }

  @Override
  public JobState job(JobQuery query) {
    return requests.get(query.path(), JobState.class);
  }

  /**
   * Starts to send dead letters again, as new messages at the end of their partitions. Needs the
   * scope {@code admin}.
   *
   * @throws QueenStatusException with status 409 if a group that has not failed a message would get
   *     it again, unless the replay has {@link Replay#toQueue} or {@link Replay#allGroups}
   */
  public Replay.Status replay(Replay replay) {
    return requests.post(REPLAY, replay.fields, Replay.Status.class);
  }

  /** The progress of the replay with this {@linkplain Replay.Status#id id}. */
  public Replay.Status replayStatus(String id) {
    return requests.get(REPLAY + "/" + Requests.encode(id), Replay.Status.class);
  }

  /** The server's own document at a path, such as {@code /health}, as JSON text. */
  public byte[] get(String path) {
    var target = Requests.escape(path.startsWith("/") ? path : "/" + path);
    return requests.send("GET", target, null, 0, null, body -> body);
  }

  /**
   * Starts a worker in the background, which passes each job of a queue to the handler, until the
   * returned handle is closed. A handler that returns completes its job, and one that throws fails
   * it.
   *
   * @param group the workers of one group share the jobs, and each group gets all of them
   * @param type what the payloads are read as
   */
  public <T> Consumption work(
      String queue, String group, Class<T> type, Message.Handler<T> handler) {
    return work(Consumption.Settings.of(queue, group), type, handler);
  }

  /** The same with settings, such as more threads or a time limit. */
  public <T> Consumption work(
      Consumption.Settings settings, Class<T> type, Message.Handler<T> handler) {
    return consume(settings, codecOf(type), handler);
  }

  /**
   * Starts a worker with any codec. A payload that the codec can't read fails like a handler, and
   * is retried: during a rolling deployment, a newer instance may read it.
   */
  public <T extends @Nullable Object> Consumption consume(
      Consumption.Settings settings, Codec<T> codec, Message.Handler<T> handler) {
    return new Consumption(handlers.ofMessages(settings, codec, handler));
  }

  /** Starts a worker whose handler takes the messages of a pop together. */
  public Consumption consume(Consumption.Settings settings, Consumption.Handler handler) {
    return new Consumption(handlers.of(settings, handler, false));
  }

  /**
   * Handles jobs one by one on the calling thread until none is due, for a test. It renews no
   * lease, and does not wait for delays and backoffs. A handler's exception fails its job, as in a
   * worker.
   *
   * @throws AssertionError of the handler; the remaining jobs stay in the queue
   * @throws QueenException when a request fails
   */
  public <T> void drain(String queue, String group, Class<T> type, Message.Handler<T> handler) {
    drain(Consumption.Settings.of(queue, group), codecOf(type), handler);
  }

  /** The same with settings and any codec. */
  public <T extends @Nullable Object> void drain(
      Consumption.Settings settings, Codec<T> codec, Message.Handler<T> handler) {
    Drain.run(retrying(PATIENT).handlers.ofMessages(settings, codec, handler));
  }
}
