package dev.queencell.broker.engine;

import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.queencell.api.grant.Grants;
import dev.queencell.api.plan.PlanHeaders;
import dev.queencell.broker.EngineSetup;
import dev.queencell.broker.api.deadletters.DeadLetterList;
import dev.queencell.broker.api.deadletters.DeadLetters;
import dev.queencell.broker.api.groups.Groups;
import dev.queencell.broker.api.http.Page;
import dev.queencell.broker.api.http.RowsById;
import dev.queencell.broker.owner.OwnerEngine;
import dev.queencell.broker.storage.Database;
import dev.queencell.broker.storage.Frames;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.writer.RetentionConfig;
import dev.queencell.broker.writer.Simulation;
import dev.queencell.broker.writer.calls.GroupCalls;
import dev.queencell.platform.sql.DatabaseAddress;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.TestDatabase;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/**
 * Gives tests short methods to push, pop and acknowledge text messages on an engine. A second
 * tenant, the {@link Neighbour}, gets a queue, partition and group of each name that is used. Its
 * data must be unchanged at the end, and is never delivered to the tested tenant.
 */
final class EngineFixture implements AutoCloseable {
  static final UUID TENANT = UUID.fromString("11111111-1111-4111-8111-111111111111");

  private static final long DEDUP_BYTES = 1 << 20;

  /** Exactly one of these two is null. */
  final TestDatabase database;

  final Simulation simulation;

  private final long tailCacheBytes;
  private final long dedupBytes;
  private final RetentionConfig retention;
  private final SkippingHost host = new SkippingHost();
  Neighbour neighbour = new Neighbour(() -> this.engine);
  OwnerEngine engine;

  /** Outlives a restart, which then need not check the migrations again. */
  private Database sessions;

  EngineFixture(TestDatabase database, long tailCacheBytes) {
    this(database, tailCacheBytes, RetentionConfig.DEFAULTS);
  }

  EngineFixture(TestDatabase database, long tailCacheBytes, long dedupBytes) {
    this(database, tailCacheBytes, dedupBytes, RetentionConfig.DEFAULTS);
  }

  EngineFixture(TestDatabase database, long tailCacheBytes, RetentionConfig retention) {
    this(database, tailCacheBytes, DEDUP_BYTES, retention);
  }

  private EngineFixture(
      TestDatabase database, long tailCacheBytes, long dedupBytes, RetentionConfig retention) {
    this.dedupBytes = dedupBytes;
    this.database = database;
    this.simulation = null;
    this.tailCacheBytes = tailCacheBytes;
    this.retention = retention;
    start();
  }

  private EngineFixture(Simulation simulation) {
    this.database = null;
    this.simulation = simulation;
    this.tailCacheBytes = 0;
    this.dedupBytes = 0;
    this.retention = null;
    engine = simulation.engine();
  }

  /** An engine without PostgreSQL and threads, whose time passes only by {@link #pass}. */
  static EngineFixture simulated(long tailCacheBytes) {
    return on(new Simulation(1, tailCacheBytes, DEDUP_BYTES, config -> config));
  }

  static EngineFixture on(Simulation simulation) {
    return new EngineFixture(simulation);
  }

  /** Lets the engine's time pass at once. On PostgreSQL, retention follows in its own time. */
  void pass(long millis) {
    if (simulation == null) {
      host.skip(engine, Duration.ofMillis(millis));
    } else {
      simulation.pass(Duration.ofMillis(millis));
    }
  }

  /** The engine's wall time. */
  Instant now() {
    return simulation == null ? host.instant() : simulation.clock().instant();
  }

  void start() {
    if (sessions == null) {
      sessions =
          new Database(
              new DatabaseAddress(database.jdbcUrl(), database.user(), database.password()));
    }
    engine =
        OwnerEngine.open(
            new EngineSetup(sessions, "http://127.0.0.1:1", tailCacheBytes, dedupBytes)
                .with(retention)
                .with(host)
                .config());
    Await.until("the engine owns its database", () -> engine.role() == Engine.Role.OWNER);
  }

  Groups groups() {
    return new Groups(engine.calls());
  }

  GroupCalls groupCalls() {
    return new GroupCalls(engine.calls());
  }

  /** Seeks without a limit of groups; a null partition is the whole queue, a null time the end. */
  int seek(String group, String queue, String partition, Instant from) {
    var cursor = new GroupCommands.CursorKey(TENANT, group, queue, partition);
    return groupCalls().seek(cursor, from, PlanHeaders.NO_LIMIT);
  }

  DeadLetters deadLetters() {
    return new DeadLetters(engine.calls());
  }

  /** The newest dead letters of a queue, of one cause or, with null, of all. */
  List<DeadLetters.DeadLetter> lettersOf(String queue, String signature) {
    var list = new DeadLetterList(TENANT, queue, null, signature, null, 0, Long.MAX_VALUE);
    var found = list.page(deadLetters().calls(), new Page(9, 0), 1 << 20);
    return deadLetters().read(TENANT, found.keys().stream().map(RowsById.Key::id).toList());
  }

  /** Restarts an engine on PostgreSQL so that no backlog is paged out. */
  void keepBacklogsInMemory() {
    host.pagingSizes = Simulation.LARGE_SIZES;
    restart();
  }

  void restart() {
    if (simulation == null) {
      engine.close();
      start();
    } else {
      simulation.restart();
      engine = simulation.engine();
    }
  }

  /** One delivered message. */
  record Got(
      String text,
      String transactionId,
      String partitionId,
      String leaseId,
      int attempt,
      long offset,
      boolean lastAttempt) {}

  List<PushOutcome> push(String queue, String partition, String... texts) {
    var items = new ArrayList<PushItem>();
    for (var text : texts) {
      items.add(new PushItem(queue, partition, null, null, Slice.utf8('"' + text + '"')));
    }
    return push(queue, partition, items);
  }

  PushOutcome pushWithId(String queue, String partition, String transactionId, String text) {
    var item =
        new PushItem(
            queue, partition, Slice.utf8(transactionId), null, Slice.utf8('"' + text + '"'));
    return push(queue, partition, List.of(item)).getFirst();
  }

  private List<PushOutcome> push(String queue, String partition, List<PushItem> items) {
    var outcomes = engine.push(TENANT, items);
    neighbour.push(queue, partition);
    return outcomes;
  }

  static PopRequest request(String queue, String partition, String group, int batch) {
    return PopRequests.plain(
        TENANT, queue, partition, null, null, group, batch, 1, false, 0, 0, false, null);
  }

  List<Got> pop(String queue, int batch) throws Exception {
    return pop(request(queue, null, PopRequest.QUEUE_MODE, batch));
  }

  List<Got> pop(PopRequest request) throws Exception {
    var got = got(engine.pop(request).result().get(20, TimeUnit.SECONDS));
    if (request.queue() != null) {
      neighbour.pop(request.queue(), request.group());
    }
    return got;
  }

  static List<Got> got(PopResult result) {
    var all = read(result);
    for (var message : all) {
      assertFalse(message.text().startsWith(Neighbour.MARK), message.text());
    }
    return all;
  }

  /** The messages delivered to any consumer. */
  static List<Got> read(PopResult result) {
    var all = new ArrayList<Got>();
    for (var claim : result.claims()) {
      for (var run : claim.runs()) {
        var frame = new Frames.Reader(run.frames());
        frame.skip(run.skip());
        for (int i = 0; i < run.count(); i++) {
          frame.next();
          var payload = frame.payload().text();
          all.add(
              new Got(
                  payload.substring(1, payload.length() - 1),
                  frame.transactionId().text(),
                  claim.partitionId().toString(),
                  result.leaseId() == null ? "" : result.leaseId().toString(),
                  run.deliveries(),
                  run.firstOffset() + i,
                  run.lastAttempt()));
        }
      }
    }
    return all;
  }

  static List<String> texts(List<Got> messages) {
    return messages.stream().map(Got::text).toList();
  }

  AckOutcome ack(Got message, AckStatus status) {
    return ack(message, status, message.leaseId());
  }

  AckOutcome ack(Got message, AckStatus status, String leaseId) {
    return EngineResults.await(
            engine.startAck(
                TENANT, Grants.ALL, PopRequest.QUEUE_MODE, List.of(item(message, status, leaseId))))
        .getFirst();
  }

  List<AckOutcome> ackAll(List<Got> messages, AckStatus... statuses) {
    var items = new ArrayList<AckItem>();
    for (int i = 0; i < messages.size(); i++) {
      var status = statuses.length == 0 ? AckStatus.COMPLETED : statuses[i];
      items.add(item(messages.get(i), status, messages.get(i).leaseId()));
    }
    return EngineResults.await(engine.startAck(TENANT, Grants.ALL, PopRequest.QUEUE_MODE, items));
  }

  /** An acknowledgement with its offset, as the libraries send it; a span ignores the offset. */
  static AckItem item(Got message, AckStatus status, String leaseId) {
    return AckForm.WITH_OFFSET.item(message, status, leaseId);
  }

  static Duration deadline() {
    return Duration.ofSeconds(20);
  }

  @Override
  public void close() {
    try {
      neighbour.check();
    } finally {
      if (simulation == null) {
        engine.close();
      } else {
        simulation.close();
      }
    }
  }
}
