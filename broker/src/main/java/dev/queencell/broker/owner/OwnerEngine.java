package dev.queencell.broker.owner;

import dev.queencell.broker.api.auth.Role;
import dev.queencell.broker.storage.Database;
import dev.queencell.broker.storage.Disk;
import dev.queencell.broker.storage.ReadSessions;
import dev.queencell.broker.writer.EngineConfig;
import dev.queencell.broker.writer.Ownership;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.broker.writer.calls.EngineCalls;
import dev.queencell.platform.Interrupts;
import dev.queencell.platform.sql.NewerSchemaException;
import dev.queencell.platform.sql.PrimaryStatus;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/**
 * The broker's queue engine on its PostgreSQL database. It passes requests to the current writer
 * thread, or to a pool of read-only sessions. A writer exists only while this broker owns the
 * database (see {@link OwnerLoop}); without one, requests wait or are refused.
 */
public final class OwnerEngine extends EngineCalls {
  /** A database that is silent for this long counts as unavailable. */
  private static final int HEALTH_TIMEOUT_SECONDS = 3;

  private static final long CLOSE_MS = 10_000;

  private final Database database;
  private final OwnerLoop loop;
  private final Thread loopThread;
  private final Ownership ownership;
  private final ReadSessions reads;

  /** Health checks that overlap share one probe, since a probe takes a database connection. */
  private final AtomicReference<CompletableFuture<Boolean>> runningProbe = new AtomicReference<>();

  private OwnerEngine(EngineConfig config, Ownership ownership, ReadSessions reads) {
    super(new WriterCalls(ownership, reads));
    database = config.database();
    this.ownership = ownership;
    this.reads = reads;
    loop = new OwnerLoop(ownership, config);
    loopThread = Thread.ofPlatform().name("owner").unstarted(loop);
  }

  /** Starts to contend for the database; returns at once, see {@link #role()}. */
  public static OwnerEngine open(EngineConfig config) {
    var engine = serving(new Ownership(config.clock()), config);
    engine.loopThread.start();
    return engine;
  }

  /** An engine that never contends: it serves the terms that the caller runs. */
  public static OwnerEngine serving(Ownership ownership, EngineConfig config) {
    return new OwnerEngine(config, ownership, new ReadSessions(config.database(), config.shares()));
  }

  /** Throws {@link IllegalStateException} once the database was found to be a later release's. */
  public void requireKnownSchema() {
    loop.requireKnownSchema();
  }

  /** Runs an action, on another thread, once the database is found to be a later release's. */
  public void onNewerSchema(Consumer<NewerSchemaException> action) {
    loop.onNewerSchema(action);
  }

  /** The number of push and pop requests since the start. */
  public long pushesAndPops() {
    var stats = stats();
    return stats.pushRequests() + stats.popRequests();
  }

  @Override
  public PrimaryStatus primary() {
    return database.primary().status();
  }

  @Override
  public boolean databaseResponds() {
    if (role() == Role.LOADING && primary().unreachable() != null) {
      // The owner loop is searching for the primary; a probe need not wait for a silent host too.
      return false;
    }
    var own = new CompletableFuture<Boolean>();
    var running = runningProbe.compareAndExchange(null, own);
    if (running != null) {
      return running.join();
    }
    boolean responds = false;
    try {
      responds = probe();
      return responds;
    } finally {
      runningProbe.set(null);
      own.complete(responds);
    }
  }

  private boolean probe() {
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
  public Disk disk() {
    return database.disk();
  }

  @Override
  public void close() {
    ownership.close();
    loop.close();
    reads.close();
    // The thread of a scratch engine has never started.
    Interrupts.await(() -> loopThread.isAlive() && loopThread.join(Duration.ofMillis(CLOSE_MS)));
  }
}
