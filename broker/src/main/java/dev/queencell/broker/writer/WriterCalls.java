package dev.queencell.broker.writer;

import static dev.queencell.broker.engine.EngineUnavailableException.inDoubt;

import dev.queencell.broker.engine.EngineResults;
import dev.queencell.broker.engine.EngineStats;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.engine.Metering;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.engine.TenantLimits;
import dev.queencell.broker.engine.TenantTotals;
import dev.queencell.broker.host.Clock;
import dev.queencell.broker.share.Shares;
import dev.queencell.broker.storage.Database;
import dev.queencell.broker.storage.Lookup;
import dev.queencell.broker.storage.ReadSessions;
import dev.queencell.broker.storage.SegmentReader;
import dev.queencell.broker.storage.SqlFunction;
import dev.queencell.broker.storage.TenantSummary;
import dev.queencell.broker.storage.Timeline;
import dev.queencell.broker.writer.inbox.Command.PartitionNames;
import dev.queencell.broker.writer.inbox.WriterCommand;
import dev.queencell.broker.writer.queue.Queue;
import dev.queencell.platform.process.BudgetUse;
import dev.queencell.platform.sql.Statements;
import dev.queencell.platform.sql.Tx;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Lets request threads run commands on the writer thread and await their commit, or read the
 * database directly. Between terms a command waits, and one that had no effect in the last term is
 * retried. {@link #start} does that, and {@link #submit}, {@link #run}, {@link #tell}, {@link
 * #inSteps} and the {@code on} methods build on it. Those that return no future block. Thread-safe.
 */
public final class WriterCalls {
  /** A request then ends as not done or in doubt, before published clients give up at 30 s. */
  public static final long RESPONSE_NANOS_MAX = 28_000_000_000L;

  public final Clock clock;
  public final Metering metering;
  public final Ownership ownership;
  private final ReadSessions reads;

  public WriterCalls(Ownership ownership, ReadSessions reads) {
    this.clock = ownership.clock;
    this.metering = new WriterMetering(this, reads);
    this.ownership = ownership;
    this.reads = reads;
  }

  /**
   * Reads on the request's thread, in its tenant's fair turn at the sessions. A database that is
   * down makes the engine unavailable; a read that fails otherwise is a fault.
   */
  public <T> T read(SqlFunction<Connection, T> reading) {
    try {
      return reads.read(reading);
    } catch (SQLException e) {
      throw failure(e);
    }
  }

  public <T> T readSegments(SqlFunction<SegmentReader, T> reading) {
    return lookUpNow(SegmentReader.SQL, lookup -> SegmentReader.read(lookup, reading));
  }

  /** Like {@link #readSegments}, for a reading that also searches them, and pays for its time. */
  public <T> T scanSegments(SqlFunction<SegmentReader, T> reading) {
    return read(SegmentReader.SQL, tx -> reading.apply(new SegmentReader(tx)));
  }

  /** Like {@link #read(Statements, SqlFunction)}, but charges only what a lookup can cost. */
  public <T> T lookUp(Statements statements, SqlFunction<Lookup, T> query) {
    term();
    return lookUpNow(statements, query);
  }

  private <T> T lookUpNow(Statements statements, SqlFunction<Lookup, T> query) {
    try {
      return reads.lookUp(statements, query);
    } catch (SQLException e) {
      throw failure(e);
    }
  }

  /** Reads without waiting behind tenants' reads; for the threads of due timers and keys. */
  public <T> T readAtOnce(Statements statements, SqlFunction<Tx, T> query) {
    try {
      return reads.readAtOnce(session -> query.apply(new Tx(session, statements)));
    } catch (SQLException e) {
      throw failure(e);
    }
  }

  private static RuntimeException failure(SQLException e) {
    return Database.sessionLost(e)
        ? new EngineUnavailableException("the database does not respond", null)
        : new IllegalStateException("a read failed", e);
  }

  public Timeline timeline() {
    return ownership.timeline();
  }

  public EngineStats stats() {
    var now = ownership.termNow();
    if (now == null) {
      return ownership.counters.snapshot(
          /* queues= */ 0, /* partitions= */ 0, /* tailCacheBytes= */ 0, /* inboxBytes= */ 0);
    }
    var writer = now.parts;
    return ownership.counters.snapshot(
        now.queues.all().size() + now.ofUnloaded(TenantSummary::queues),
        now.storedPartitionCount(),
        writer.cache.bytesAtCommit.get(),
        writer.inbox.bytes());
  }

  public Shares shares() {
    return reads.shares();
  }

  /** Reads with a set of named SQL statements, once this broker owns the database. */
  public <T> T read(Statements statements, SqlFunction<Tx, T> query) {
    awaitOwnership();
    return read(session -> query.apply(new Tx(session, statements)));
  }

  private void awaitOwnership() {
    var _ = term();
  }

  /** Runs a statement in the open commit, on rows that the writer does not keep in memory. */
  public void store(UUID tenant, Statements statements, String name, Object... parameters) {
    tell(tenant, writer -> writer.commit.change(statements, name, parameters));
  }

  /** The requests that wait for a term, parked pops aside. */
  public BudgetUse waitingRequests() {
    return ownership.waitingRequests();
  }

  /** The commands that exceeded the memory budget, wholly or partly, since the process started. */
  public long memoryRefusals() {
    return ownership.counters.memoryRefusals.sum();
  }

  /** The commands whose tenant could not be loaded for lack of memory, since the start. */
  public long loadRefusals() {
    return ownership.counters.loadRefusals.sum();
  }

  public BudgetUse parkedPops() {
    return new BudgetUse(ownership.counters.parked.sum(), Limits.PARKED_CONSUMERS_MAX);
  }

  /** Refuses a tenant that moves or has moved; else applies its plan's limits, unless null. */
  public void admit(UUID tenant, TenantLimits limits) {
    var refusal = ownership.tenants().moveRefusal(tenant);
    if (refusal != null) {
      throw refusal;
    }
    if (limits != null) {
      ownership.nameLimits(tenant, limits);
    }
  }

  /** The id on this broker of a partition that a client may know from before a move. */
  public UUID presentPartition(UUID tenant, UUID named) {
    var id = PartitionId.of(named);
    var present = inOneTerm(term -> joined(term.presentIds(tenant)).apply(id));
    return present.equals(id) ? named : present.toUuid();
  }

  /** A tenant's groups, and bytes of dead letters and traces; none between terms. Does not wait. */
  public TenantTotals sumsOf(UUID tenant) {
    var term = ownership.termNow();
    return term == null ? TenantTotals.NONE : term.tenants.sums(tenant);
  }

  public static long deadlineNanos(Clock clock) {
    return clock.nanoTime() + RESPONSE_NANOS_MAX;
  }

  /** The term that serves now; null between terms and on a standby. Does not wait. */
  public Term termNow() {
    return ownership.termNow();
  }

  /** The term that serves now, or else waits for the next one. */
  public Term term() {
    var now = ownership.termNow();
    return now == null ? joined(ownership.servingTerm(null, deadlineNanos(clock))) : now;
  }

  /**
   * Starts something in the term that serves now, or in the next one; and once more whenever a term
   * ends before anything of it was done. Does not block. The result fails at the deadline.
   */
  public <T> CompletableFuture<T> start(UUID tenant, Function<Term, CompletableFuture<T>> body) {
    return start(tenant, body, deadlineNanos(clock));
  }

  private <T> CompletableFuture<T> start(
      UUID tenant, Function<Term, CompletableFuture<T>> body, long deadlineNanos) {
    Function<Term, CompletableFuture<T>> limited = term -> limit(body.apply(term), deadlineNanos);
    var now = ownership.termNow();
    var response =
        now == null
            ? ownership.servingTerm(tenant, deadlineNanos).thenCompose(limited)
            : limited.apply(now);
    return response.exceptionallyCompose(failure ->
        cause(failure) instanceof EngineUnavailableException e && e.isForNextTerm()
            ? start(tenant, body, deadlineNanos)
            : CompletableFuture.failedFuture(cause(failure)));
  }

  /** Runs a function on the writer's thread, in a tenant's turn, and waits for the commit. */
  public <T> T onWriter(UUID tenant, WriterTask.Body<T> body) {
    return joined(start(tenant, term -> term.ask(tenant, body)));
  }

  /** The same, after the partitions that {@code used} names are in memory, as far as they exist. */
  public <T> T onPartitions(UUID tenant, Consumer<PartitionNames> used, WriterTask.Body<T> body) {
    return run(tenant, () -> WriterTask.of(tenant, body).using(used));
  }

  /** Like {@code onWriter}, without a value; waits for the commit too. */
  public void tell(UUID tenant, Consumer<WriterParts> action) {
    joined(start(tenant, term -> term.tell(tenant, action)));
  }

  /** Like {@code onWriter}, for a function that reruns after each read until it finishes. */
  public <T> T inSteps(UUID tenant, WriterTask.Steps<T> steps) {
    return run(tenant, () -> new WriterTask<>(tenant, steps));
  }

  public <T> T run(UUID tenant, Supplier<WriterCommand<T>> command) {
    return joined(submit(tenant, command));
  }

  /** Starts a command like {@link #start}; each term gets a new instance. */
  public <T> CompletableFuture<T> submit(UUID tenant, Supplier<WriterCommand<T>> command) {
    return start(tenant, term -> term.start(command.get()));
  }

  /** Like {@link #start}, for blocking steps that must all use the same term. */
  public <T> T inOneTerm(Function<Term, T> steps) {
    long deadlineNanos = deadlineNanos(clock);
    while (true) {
      try {
        return steps.apply(term());
      } catch (EngineUnavailableException e) {
        if (!e.isForNextTerm() || clock.nanoTime() - deadlineNanos >= 0) {
          throw e;
        }
      }
    }
  }

  /** Waits for a command's value, which may be null. After the deadline the command is in doubt. */
  public static <T> T joined(CompletableFuture<T> future) {
    return EngineResults.await(future, RESPONSE_NANOS_MAX, WriterCalls::tooLate);
  }

  private static EngineUnavailableException tooLate() {
    return inDoubt("the database did not respond in time");
  }

  private <T> CompletableFuture<T> limit(CompletableFuture<T> response, long deadlineNanos) {
    whenLate(clock, response, deadlineNanos, () -> response.completeExceptionally(tooLate()));
    return response;
  }

  /** Runs {@code end} if the future is still incomplete at the deadline. */
  public static void whenLate(
      Clock clock, CompletableFuture<?> response, long deadlineNanos, Runnable end) {
    if (!response.isDone()) {
      clock.poll(now -> {
        if (!response.isDone() && now - deadlineNanos >= 0) {
          end.run();
        }
        return response.isDone();
      });
    }
  }

  public static Throwable cause(Throwable failure) {
    return failure instanceof CompletionException && failure.getCause() != null
        ? failure.getCause()
        : failure;
  }

  /** Reads a queue on the writer's thread; empty without such a queue, or for a null value. */
  public <T> Optional<T> onQueue(UUID tenant, String name, Function<Queue, T> view) {
    return onWriter(
        tenant, writer -> Optional.ofNullable(writer.directory.find(tenant, name)).map(view));
  }

  /** The same for each queue of a tenant, in no order; a null value is left out. */
  public <T> Stream<T> onQueues(UUID tenant, BiFunction<WriterParts, Queue, T> view) {
    WriterTask.Body<List<T>> views =
        writer ->
            writer.directory.queuesOf(tenant).stream().map(one -> view.apply(writer, one)).toList();
    return onWriter(tenant, views).stream().filter(Objects::nonNull);
  }
}
