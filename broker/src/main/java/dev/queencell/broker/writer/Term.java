package dev.queencell.broker.writer;

import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.engine.TenantTotals;
import dev.queencell.broker.engine.TermBudgets;
import dev.queencell.broker.host.Clock;
import dev.queencell.broker.share.Permits;
import dev.queencell.broker.storage.Disk;
import dev.queencell.broker.storage.FencedSession;
import dev.queencell.broker.storage.Ring;
import dev.queencell.broker.storage.Rows.HighestIds;
import dev.queencell.broker.storage.TenantSummary;
import dev.queencell.broker.storage.Timeline;
import dev.queencell.broker.storage.journal.Journal;
import dev.queencell.broker.storage.journal.ScratchStorage;
import dev.queencell.broker.storage.journal.Snapshot.StoredTime;
import dev.queencell.broker.storage.journal.Storage;
import dev.queencell.broker.writer.inbox.Command;
import dev.queencell.broker.writer.inbox.WriterCommand;
import dev.queencell.broker.writer.queue.EngineCounters;
import dev.queencell.broker.writer.queue.QueueIndex;
import dev.queencell.broker.writer.tenant.Tenant;
import dev.queencell.broker.writer.tenant.Tenants;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One uninterrupted period in which this broker owns the database, like a leader's term. Holds that
 * period's writer and in-memory state, which the next term loads anew. Other threads submit
 * commands here, and read gauges. {@link #end} only signals; its runner stops the writer.
 * Thread-safe.
 */
public final class Term {
  private static final Logger LOG = LoggerFactory.getLogger(Term.class);

  public final long epoch;
  public final Clock clock;
  public final Disk disk;
  public final EngineCounters counters;
  public final QueueIndex queues;
  public final Tenants tenants = new Tenants();
  public final WriterParts parts;
  final Writer writer;

  /** Lets one caller at a time remove a tenant's dead letters. */
  public final Permits deadLetterTurns = Permits.oneForEachTenant();

  final EngineConfig config;
  private final CountDownLatch ended = new CountDownLatch(1);

  /** An empty term on temporary tables, to warm up the JIT compiler. No owner has its epoch, -1. */
  static Term scratch(EngineCounters counters, EngineConfig config) throws SQLException {
    var storage = new ScratchStorage(config.database());
    var term =
        new Term(-1, counters, new HighestIds(0, 0, 0), StoredTime.NONE, config, storage, storage);
    for (var ring : Ring.values()) {
      term.parts.slots.moveOn(ring, Ring.KEPT);
    }
    return term;
  }

  /** A term whose memory is empty, and whose writer has not started. */
  Term(
      long epoch,
      EngineCounters counters,
      HighestIds ids,
      StoredTime time,
      EngineConfig config,
      Storage storage,
      Journal journal) {
    this.epoch = epoch;
    this.clock = config.clock();
    this.config = config;
    this.disk = isScratch() ? config.database().scratchDisk() : config.database().disk();
    this.counters = counters;

    this.parts = new WriterParts(this, storage, journal, ids, time);
    this.writer = new Writer(parts);
    this.queues = parts.queues;
  }

  /** Whether this is a warm-up's term, which unloads idle tenants at once to warm up loading. */
  boolean isScratch() {
    return epoch < 0;
  }

  /** Submits a command to the writer; it is refused at once if the term is over. */
  public void post(Command command) {
    if (parts.inbox.put(command)) {
      config.host().commandArrived();
    } else {
      command.refuse(EngineUnavailableException.termOver());
    }
  }

  /** Like {@link #post}; the result completes once the command's commit is durable. */
  public <T> CompletableFuture<T> start(WriterCommand<T> command) {
    post(command);
    return command.future;
  }

  /** Runs a function in a tenant's turn (null: the broker's); its value comes after the commit. */
  public <T> CompletableFuture<T> ask(UUID tenant, WriterTask.Body<T> body) {
    return start(WriterTask.of(tenant, body));
  }

  /** The same without a value. */
  public CompletableFuture<Void> tell(UUID tenant, Consumer<WriterParts> action) {
    return ask(
        tenant,
        writer -> {
          action.accept(writer);
          return null;
        });
  }

  /** Completes once a tenant is loaded, and its earlier commands have had their turn. */
  public CompletableFuture<Void> takeEmptyTurn(UUID tenant) {
    return tell(tenant, _ -> {});
  }

  /** Like {@link #ask}, and waits for the value. */
  public <T> T call(UUID tenant, WriterTask.Body<T> body) {
    return WriterCalls.joined(ask(tenant, body));
  }

  /** Runs a task on the writer's thread, in the broker's own turn. */
  void later(Runnable task) {
    var _ = tell(null, _ -> task.run());
  }

  /**
   * Maps the partition ids that a client may know from before a move to the present ones, and null
   * to null. Loads an unloaded tenant, and does not block.
   */
  public CompletableFuture<UnaryOperator<PartitionId>> presentIds(UUID tenant) {
    var former = parts.directory.formerIds;
    var table = tenants.isUnloaded(tenant) ? null : former.of(tenant);
    return table != null
        ? CompletableFuture.completedFuture(table::present)
        : ask(tenant, _ -> former.of(tenant)) // Its turn comes only once it is loaded.
            .thenApply(loaded -> loaded == null ? UnaryOperator.identity() : loaded::present);
  }

  /** A database session, named after its duty, that may write only while this term is the owner. */
  public Connection openFenced(String duty) throws SQLException {
    return FencedSession.enter(config.database(), duty, epoch);
  }

  /** Ends the term after a failed read of the writer, for which commands would wait forever. */
  void readFailed(Exception cause) {
    if (!isOver()) {
      LOG.warn("a read failed, reloading: {}", cause.toString());
    }
    end();
  }

  /** Whether the database's disk is filled beyond the first of its two watermarks. */
  public boolean isDiskShort() {
    return disk.marksPassed() > 0;
  }

  public boolean isOver() {
    return ended.getCount() == 0;
  }

  public void end() {
    ended.countDown();
  }

  public void awaitEnd() throws InterruptedException {
    ended.await();
  }

  public boolean awaitEnd(long waitMs) throws InterruptedException {
    return ended.await(waitMs, TimeUnit.MILLISECONDS);
  }

  /** The open database sessions: 2 for ownership and commits, and those for reads and loads. */
  int sessions() {
    return 2 + (parts.reader.isOpen() ? 1 : 0) + parts.residency.sessions();
  }

  /** <em>Broker time</em>, which is monotonic, and by which messages and entries are due. */
  public long nowMicros() {
    return parts.clock.now();
  }

  /** The present by the wall clock. Compare it, and never broker time, with a response's times. */
  public Instant wallTime() {
    return timeline().instant(nowMicros());
  }

  public Timeline timeline() {
    return parts.clock.time.timeline();
  }

  /** A tenant's number of groups, and bytes of dead letters and traces; of all tenants for null. */
  public TenantTotals totals(UUID tenant) {
    return tenant == null ? tenants.total() : tenants.sums(tenant);
  }

  /** Identifies the commit that the writer waits for now; 0 for none. */
  public long commitUnderWay() {
    return parts.journal.commitUnderWay();
  }

  public TermBudgets budgets() {
    return new TermBudgets(
        parts.accounting.use(),
        parts.accounting.prepaidBytes.get(),
        parts.budget.use(),
        parts.ended.use(),
        parts.cursorWrites.logUse(),
        parts.parked.countWithoutCapacity(),
        parts.reader.waiting());
  }

  public long storedPartitionCount() {
    return queues.partitionsAtCommit.get() + ofUnloaded(TenantSummary::partitions);
  }

  public int unloadedTenants() {
    return (int) tenants.summaries().count();
  }

  public long unloadableTenants() {
    return tenants.all().stream().filter(Tenant::hasFailedToLoad).count();
  }

  public long ofUnloaded(ToLongFunction<TenantSummary> figure) {
    return tenants.summaries().mapToLong(figure).sum();
  }
}
