package dev.queencell.broker;

import dev.queencell.api.grant.Grants;
import dev.queencell.broker.engine.AckItem;
import dev.queencell.broker.engine.AckOutcome;
import dev.queencell.broker.engine.Declared;
import dev.queencell.broker.engine.Declarer;
import dev.queencell.broker.engine.Destination;
import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.engine.EngineStats;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.ExpiringMessages;
import dev.queencell.broker.engine.ExtendOutcome;
import dev.queencell.broker.engine.KnownQueues;
import dev.queencell.broker.engine.Metering;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.PopResult;
import dev.queencell.broker.engine.PopTicket;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.PushOutcome;
import dev.queencell.broker.engine.QueueCaps;
import dev.queencell.broker.engine.QueueSettings;
import dev.queencell.broker.engine.QueueView;
import dev.queencell.broker.share.Shares;
import dev.queencell.broker.storage.Database;
import dev.queencell.broker.storage.DeliveryMode;
import dev.queencell.broker.storage.Disk;
import dev.queencell.broker.storage.Frames;
import dev.queencell.broker.storage.QueueOptions;
import dev.queencell.broker.storage.Timeline;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.platform.sql.DatabaseAddress;
import dev.queencell.platform.sql.DatabaseAges;
import dev.queencell.platform.sql.PrimaryStatus;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import tools.jackson.databind.node.ObjectNode;

/**
 * A fake engine that records its requests and delivers each pushed message once. A pop on an empty
 * queue waits until {@link #serve} is called or the pop is cancelled.
 */
public final class FixtureEngine implements Engine {
  private final Disk disk =
      new Database(new DatabaseAddress("jdbc:postgresql://127.0.0.1:0/none", "", "")).disk();
  private final Shares shares = new Shares(Shares.RESPONSE_BYTES);

  public static final UUID LEASE = UUID.fromString("01890a5d-ac96-774b-bcce-b302099a8057");
  static final UUID PARTITION = UUID.fromString("00000000-0000-0000-0000-00000000002a");
  static final Instant TIME = Instant.parse("2026-01-02T03:04:05.123456Z");

  public record Asked(UUID tenant, String what, Object details) {}

  /** A waiting pop and its outcome. A pop that was taken is about to get its result. */
  public record Parked(
      PopRequest request,
      CompletableFuture<PopResult> result,
      CompletableFuture<Void> gone,
      boolean taken,
      Semaphore endedWaits)
      implements PopTicket {
    @Override
    public void endWait() {
      endedWaits.release();
      if (!taken) {
        gone.complete(null);
        result.complete(PopResult.EMPTY);
      }
    }

    @Override
    public void cancel() {
      gone.complete(null);
      result.cancel(false);
    }
  }

  public final BlockingQueue<Asked> asked = new LinkedBlockingQueue<>();
  public final BlockingQueue<Parked> pops = new LinkedBlockingQueue<>();
  public final ConcurrentMap<String, List<PushItem>> pushed = new ConcurrentHashMap<>();
  public volatile FixtureMetering metering = new FixtureMetering();
  public volatile Role role = Role.OWNER;
  public volatile String ownerUrl;
  public volatile boolean popsAreTaken;
  public volatile boolean databaseResponds = true;

  /** A real writer for all that is not asked of the engine; null for none. */
  public WriterCalls calls;

  /** Completes a parked pop with one message. */
  public static void serve(Parked pop, PushItem item) {
    pop.result().complete(result(pop.request(), List.of(item)));
  }

  private static PopResult result(PopRequest request, List<PushItem> items) {
    var frames = new Frames.Writer(64);
    items.forEach(item ->
        frames.add(UUID.randomUUID(), item.transactionId(), null, null, item.payload(), 0, null));
    var run =
        new PopResult.Run(
            0, 1_767_323_045_123_456L, frames.toBytes(), 0, items.size(), 1, 0, false, false);
    var claim =
        new PopResult.Claim(
            "q", items.getFirst().partition(), PARTITION, DeliveryMode.SPAN, false, List.of(run));
    return new PopResult(request.autoAck() ? null : LEASE, List.of(claim));
  }

  private void ask(UUID tenant, String what, Object details) {
    if (role != Role.OWNER) {
      throw new EngineUnavailableException("this broker is not the owner", ownerUrl);
    }
    asked.add(new Asked(tenant, what, details));
  }

  @Override
  public Runnable burst() {
    return () -> {};
  }

  @Override
  public void requireStorage(UUID tenant, QueueCaps caps) {}

  @Override
  public KnownQueues knownQueues(UUID tenant) {
    return KnownQueues.NONE;
  }

  @Override
  public CompletableFuture<Void> startCapCheck(
      UUID tenant, List<Destination> destinations, QueueCaps caps) {
    throw new UnsupportedOperationException("the fixture has no spool");
  }

  @Override
  public CompletableFuture<List<PushOutcome>> startPush(
      UUID tenant, List<PushItem> items, QueueCaps caps) {
    ask(tenant, "push", items);
    var outcomes = new ArrayList<PushOutcome>();
    for (var item : items) {
      pushed.computeIfAbsent(tenant + item.queue(), key -> new ArrayList<>()).add(item);
      outcomes.add(
          new PushOutcome(PushOutcome.Status.QUEUED, UUID.randomUUID(), item.transactionId()));
    }
    return CompletableFuture.completedFuture(outcomes);
  }

  @Override
  public Map<Long, UUID> findStored(UUID tenant, List<PushItem> items) {
    return Map.of();
  }

  @Override
  public PopTicket pop(PopRequest request) {
    ask(request.tenant(), "pop", request);
    var parked =
        new Parked(
            request,
            new CompletableFuture<>(),
            new CompletableFuture<>(),
            popsAreTaken,
            new Semaphore(0));
    var items = pushed.remove(request.tenant() + request.queue());
    if (items != null) {
      parked.result().complete(result(request, items));
    } else if (request.waitMs() == 0) {
      parked.result().complete(PopResult.EMPTY);
    } else {
      pops.add(parked);
    }
    return parked;
  }

  @Override
  public CompletableFuture<List<AckOutcome>> startAck(
      UUID tenant, Grants grants, String group, List<AckItem> items) {
    ask(tenant, "ack " + group, items);
    return CompletableFuture.completedFuture(
        items.stream()
            .map(i -> new AckOutcome(true, null, items.size() > 1, false, items.size() == 1))
            .toList());
  }

  @Override
  public CompletableFuture<ExtendOutcome> startExtend(UUID tenant, String leaseId, int seconds) {
    ask(tenant, "extend " + leaseId, seconds);
    return CompletableFuture.completedFuture(
        leaseId.equals(LEASE.toString()) ? new ExtendOutcome(2, TIME) : new ExtendOutcome(0, null));
  }

  @Override
  public Declared declare(UUID tenant, QueueSettings sent, Declarer declarer, QueueCaps caps) {
    var queue = sent.queue();
    var options = sent.options();
    ask(
        tenant,
        "declare " + queue + " " + sent.namespace() + " " + sent.task() + " " + sent.replace(),
        options);
    return new Declared.Accepted(view(queue));
  }

  @Override
  public QueueView configure(UUID tenant, QueueSettings sent, QueueCaps caps) {
    var queue = sent.queue();
    var options = sent.options();
    ask(
        tenant,
        "configure " + queue + " " + sent.namespace() + " " + sent.task() + " " + sent.replace(),
        options);
    if (options.has("leaseTime") && !options.get("leaseTime").isIntegralNumber()) {
      throw new IllegalArgumentException("options.leaseTime must be a whole number");
    }
    return view(queue);
  }

  private static QueueView view(String name) {
    var partition =
        new QueueView.PartitionView(PARTITION, "p", TIME, 10, 4, 3, 0, 2, 900, TIME, TIME, 5);
    return new QueueView(
        new UUID(7, 7),
        name,
        "ns",
        "tk",
        TIME,
        QueueOptions.defaults(60),
        1,
        10,
        4,
        3,
        2,
        900,
        5,
        false,
        1,
        1,
        1,
        List.of(partition));
  }

  @Override
  public List<QueueView> queues(UUID tenant) {
    ask(tenant, "queues", "");
    return List.of(view("a"), view("b"));
  }

  @Override
  public Optional<QueueView> queue(UUID tenant, String queue, String group) {
    ask(tenant, "queue " + queue, String.valueOf(group));
    return queue.startsWith("missing") ? Optional.empty() : Optional.of(view(queue));
  }

  @Override
  public boolean isUsed(UUID tenant, String queue) {
    return !queue.startsWith("missing") && queue.indexOf('\\') < 0;
  }

  @Override
  public boolean deleteQueue(UUID tenant, String queue) {
    ask(tenant, "delete", queue);
    return !queue.startsWith("missing");
  }

  @Override
  public Role role() {
    return role;
  }

  @Override
  public String ownerUrl() {
    return ownerUrl;
  }

  @Override
  public PrimaryStatus primary() {
    return new PrimaryStatus(null, 0, 0, null, false, 0, DatabaseAges.NONE, 0, null, null);
  }

  @Override
  public boolean databaseResponds() {
    return databaseResponds;
  }

  @Override
  public Metering metering() {
    return metering;
  }

  @Override
  public EngineStats stats() {
    return new EngineStats(
        1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 0, 15, 16, 17, 18, 19, 20);
  }

  @Override
  public void close() {}

  @Override
  public Disk disk() {
    return disk;
  }

  @Override
  public Shares shares() {
    return shares;
  }

  @Override
  public ExpiringMessages expiringUnder(
      UUID tenant, String queue, ObjectNode options, boolean replace) {
    return ExpiringMessages.NONE;
  }

  @Override
  public Timeline timeline() {
    return Timeline.STEADY;
  }
}
