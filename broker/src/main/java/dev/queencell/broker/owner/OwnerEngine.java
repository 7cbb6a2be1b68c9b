package dev.queencell.broker.owner;

import dev.queencell.broker.auth.Role;
import dev.queencell.broker.engine.AckItem;
import dev.queencell.broker.engine.AckOutcome;
import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.engine.EngineStats;
import dev.queencell.broker.engine.ExtendOutcome;
import dev.queencell.broker.engine.Metering;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.PopTicket;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.PushOutcome;
import dev.queencell.broker.engine.QueueView;
import dev.queencell.broker.share.Shares;
import dev.queencell.broker.store.Database;
import dev.queencell.broker.store.Disk;
import dev.queencell.broker.store.ReadSessions;
import dev.queencell.broker.writer.EngineConfig;
import dev.queencell.broker.writer.MessageCalls;
import dev.queencell.broker.writer.QueueCalls;
import dev.queencell.broker.writer.Terms;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.platform.Interrupts;
import dev.queencell.platform.sql.PrimaryStatus;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import tools.jackson.databind.node.ObjectNode;

/**
 * The engine over one database: hands every request to the writer of the term that lives now, and
 * waits for the answer. Between terms it refuses, see {@link OwnerLoop}.
 */
public final class OwnerEngine implements Engine {
  /** A database that says nothing for so long does not answer. */
  private static final int HEALTH_TIMEOUT_SECONDS = 3;

  private static final long CLOSE_MS = 10_000;

  private final Database database;
  private final OwnerLoop loop;
  private final Thread loopThread;
  private final Terms terms;
  private final ReadSessions reads;
  private final WriterCalls calls;
  private final MessageCalls messages;
  private final QueueCalls queues;

  private OwnerEngine(EngineConfig config, Terms terms) {
    database = config.database();
    this.terms = terms;
    reads = new ReadSessions(database, config.shares());
    calls = new WriterCalls(terms, reads);
    messages = new MessageCalls(calls);
    queues = new QueueCalls(calls);
    loop = new OwnerLoop(terms, config);
    loopThread = Thread.ofPlatform().name("owner").unstarted(loop);
  }

  /** Starts to contend for the database; returns at once, see {@link #role()}. */
  public static OwnerEngine open(EngineConfig config) {
    var engine = new OwnerEngine(config, new Terms(config.clock()));
    engine.loopThread.start();
    return engine;
  }

  /** An engine that never contends: it serves the terms that the caller runs. */
  public static OwnerEngine serving(Terms terms, EngineConfig config) {
    return new OwnerEngine(config, terms);
  }

  /** Throws {@link IllegalStateException} once the database was found to be a later release's. */
  public void requireKnownSchema() {
    loop.requireKnownSchema();
  }

  /** The way to the writer, for all that is not asked of the engine itself. */
  public WriterCalls calls() {
    return calls;
  }

  /** Requests of both kinds since the start. */
  public long pushesAndPops() {
    var stats = stats();
    return stats.pushRequests() + stats.popRequests();
  }

  @Override
  public Role role() {
    return terms.role();
  }

  @Override
  public String ownerUrl() {
    return terms.ownerUrl();
  }

  @Override
  public PrimaryStatus primary() {
    return database.primary().status();
  }

  @Override
  public boolean databaseAnswers() {
    if (role() == Role.LOADING && primary().unreachable() != null) {
      // The owner's loop is searching; a probe need not wait for a silent host too.
      return false;
    }
    var roundTrip = loop.nextRoundTrip();
    try (var connection = database.open("health", HEALTH_TIMEOUT_SECONDS);
        var statement = connection.createStatement()) {
      return statement.execute("SELECT 1");
    } catch (SQLException e) {
      // A database that takes no more connections goes on serving the sessions that it has.
      return role() != Role.LOADING && roundTrip.join();
    }
  }

  @Override
  public Runnable burst() {
    return messages.burst();
  }

  @Override
  public CompletableFuture<List<PushOutcome>> startPush(UUID tenant, List<PushItem> items) {
    return messages.push(tenant, items);
  }

  @Override
  public Map<Long, UUID> findStored(UUID tenant, List<PushItem> items) {
    return messages.findStored(tenant, items);
  }

  @Override
  public PopTicket pop(PopRequest request) {
    return messages.pop(request);
  }

  @Override
  public CompletableFuture<List<AckOutcome>> startAck(
      UUID tenant, String group, List<AckItem> items) {
    return messages.ack(tenant, group, items);
  }

  @Override
  public CompletableFuture<ExtendOutcome> startExtend(UUID tenant, String leaseId, int seconds) {
    return messages.extend(tenant, leaseId, seconds);
  }

  @Override
  public QueueView configure(
      UUID tenant,
      String queue,
      String namespace,
      String task,
      ObjectNode options,
      boolean replace) {
    return queues.configure(tenant, queue, namespace, task, options, replace);
  }

  @Override
  public List<QueueView> queues(UUID tenant) {
    return queues.list(tenant);
  }

  @Override
  public Optional<QueueView> queue(UUID tenant, String queue, String group) {
    return queues.view(tenant, queue, group);
  }

  @Override
  public boolean isUsed(UUID tenant, String queue) {
    return queues.isUsed(tenant, queue);
  }

  @Override
  public boolean deleteQueue(UUID tenant, String queue) {
    return queues.delete(tenant, queue);
  }

  @Override
  public Shares shares() {
    return calls.shares();
  }

  @Override
  public Disk disk() {
    return database.disk();
  }

  @Override
  public Metering metering() {
    return calls.metering();
  }

  @Override
  public EngineStats stats() {
    return calls.stats();
  }

  @Override
  public void close() {
    terms.close();
    loop.close();
    reads.close();
    // The thread of a scratch engine has never started.
    Interrupts.await(() -> loopThread.isAlive() && loopThread.join(Duration.ofMillis(CLOSE_MS)));
  }
}
