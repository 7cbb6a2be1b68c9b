package dev.queencell.broker.writer;

import dev.queencell.broker.engine.Engine.Role;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.storage.journal.CommitProbe;
import dev.queencell.broker.storage.journal.Snapshot;
import dev.queencell.broker.storage.journal.Storage;
import dev.queencell.broker.writer.WriterThread.Doubt;
import dev.queencell.broker.writer.push.PushCommand;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes each term through {@link #load}, then {@link #serve} and {@link #end}, or else {@link
 * #abandon}. Passes on to the next term the commits in doubt, the commands to retry after a
 * rejected commit, and the tenants' limits. The caller decides when this broker owns the database,
 * and calls the {@code refuse} methods while it does not. Used by one thread.
 */
public final class TermRunner {
  private static final Logger LOG = LoggerFactory.getLogger(TermRunner.class);

  /** Requests fail as in doubt after this time, before clients time out. */
  private static final long DOUBT_MAX_NANOS = 26_000_000_000L;

  private final Ownership ownership;
  private final EngineConfig config;
  private final List<Doubt> doubts = new ArrayList<>();
  private final RepeatedCommands repeated = new RepeatedCommands();

  /** Null between terms, so that a term's memory is free before the next one is loaded. */
  private WriterThread current;

  public TermRunner(Ownership ownership, EngineConfig config) {
    this.ownership = ownership;
    this.config = config;
  }

  /** Loads a term, and settles the commits in doubt. Earlier epochs must be fenced already. */
  public Term load(long epoch, Storage storage) throws SQLException {
    try (var snapshot = storage.snapshot()) {
      var ids = snapshot.ids();
      var time = snapshot.time();
      var term =
          new Term(epoch, ownership.counters, ids, time, config, storage, storage.journal(epoch));
      try {
        term.parts.load(snapshot);
        term.tenants.inheritLimits(ownership.tenants());
        settleDoubts(snapshot);
      } catch (SQLException | RuntimeException e) {
        term.parts.journal.close();
        throw e;
      }
      current = new WriterThread(term, repeated);
      return term;
    }
  }

  /** Resolves the commits in doubt by a snapshot taken after fencing, and sends the responses. */
  private void settleDoubts(Snapshot snapshot) throws SQLException {
    for (var doubt : List.copyOf(doubts)) {
      boolean happened = CommitProbe.happened(snapshot, doubt.commit());
      LOG.info(
          "a commit in doubt {} ({} requests)",
          happened ? "had happened" : "had not happened",
          doubt.responses().size());
      doubts.remove(doubt);
      for (var command : doubt.responses()) {
        if (happened) {
          command.respond();
        } else {
          command.refuse(EngineUnavailableException.termOver());
        }
      }
    }
  }

  /** Gives up a loaded term that has not served. */
  public void abandon() {
    current.term.parts.journal.close();
    current = null;
  }

  /** Starts the loaded term's writer, and lets the waiting requests in. */
  public void serve() {
    int tenants = current.term.unloadedTenants();
    serve(writer -> writer.thread.start());
    LOG.info("owner in epoch {}: {} tenants", current.term.epoch, tenants);
  }

  /** The same for a test that starts the writer, or runs its passes itself. */
  void serve(Consumer<WriterThread> start) {
    repeated.handOver(current.term);
    start.accept(current);
    ownership.counters.takeovers.increment();
    ownership.become(Role.OWNER, current.term, config.ownUrl());
  }

  /** Ends the term after the writer's current commit; other requests wait for the next term. */
  public void end() throws InterruptedException {
    var ending = current;
    current = null;
    ownership.become(Role.LOADING, /* term= */ null, /* ownerUrl= */ null);
    ending.end().ifPresent(doubts::add);
  }

  /** For when no term can begin: refuses the commands to retry, and those in doubt for too long. */
  public void refuseOverdue() {
    // The doubts stay: if a refused pop's commit has happened, responding releases its lease.
    for (var doubt : doubts) {
      if (config.clock().nanoTime() - doubt.sinceNanos() >= DOUBT_MAX_NANOS) {
        doubt.refuseAll();
      }
    }
    repeated.refuse();
  }

  /**
   * Fails pushes as in doubt at once, since a PostgreSQL standby may stay away for long. The spool
   * takes those with transaction ids, whose second copy would be recognized as a duplicate.
   */
  public void refusePushesInDoubt() {
    doubts.forEach(doubt -> doubt.refuse(PushCommand.class));
  }

  /** Refuses all commands of earlier terms, because this broker will not learn their outcome. */
  public void refuseAll() {
    doubts.forEach(Doubt::refuseAll);
    doubts.clear();
    repeated.refuse();
  }

  /**
   * Serves an empty term on temporary tables, for a warm-up. Closing the result stops its writer,
   * and throws what the writer has failed with.
   */
  public static AutoCloseable serveScratch(Ownership ownership, EngineConfig config)
      throws SQLException {
    var term = Term.scratch(ownership.counters, config);
    var writing =
        new FutureTask<Void>(() -> {
          term.writer.run();
          return null;
        });
    Thread.ofPlatform().daemon().name("warm-up-writer").start(writing);
    ownership.become(Role.OWNER, term, config.ownUrl());
    return () -> {
      try (var _ = term.parts.journal;
          AutoCloseable _ = term.parts.reader::close;
          AutoCloseable _ = term.parts.residency::close) {
        term.writer.stop();
        writing.get(); // The three resources above are only there to be closed after this.
      }
    };
  }
}
