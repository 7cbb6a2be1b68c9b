package dev.queencell.broker.owner;

import dev.queencell.broker.engine.Engine.Role;
import dev.queencell.broker.retention.Retention;
import dev.queencell.broker.storage.Database;
import dev.queencell.broker.storage.FencedSession;
import dev.queencell.broker.storage.OwnerRow;
import dev.queencell.broker.storage.journal.PostgresStorage;
import dev.queencell.broker.writer.EngineConfig;
import dev.queencell.broker.writer.Ownership;
import dev.queencell.broker.writer.Term;
import dev.queencell.broker.writer.TermRunner;
import dev.queencell.platform.sql.Commits;
import dev.queencell.platform.sql.NewerSchemaException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Leader election and recovery loop: makes this broker the single owner of the database when there
 * is none, and starts over after every failure. Each attempt takes the owner row (a new epoch),
 * checks the schema, terminates the previous epoch's sessions, has one commit confirmed by the
 * synchronous standby, loads the state, resolves commits with an unknown outcome, and serves until
 * something fails. While another broker is the owner, this one waits as a standby. Runs on one
 * thread; a second one renews the ownership meanwhile.
 */
final class OwnerLoop implements Runnable {
  private static final Logger LOG = LoggerFactory.getLogger(OwnerLoop.class);

  /** How long the ownership lasts without a renewal; safety never depends on it. */
  private static final long OWNER_LEASE_MS = 3_000;

  private static final long RENEW_INTERVAL_MS = 1_000;
  private static final long STANDBY_POLL_MS = 500;

  /** The sessions of a predecessor that was killed end within moments. */
  private static final long PREDECESSOR_POLL_MS = 25;

  private static final int PREDECESSOR_POLLS_MAX = 200;

  /** A primary that is silent for this long is abandoned, with all sessions on it. */
  private static final int CONTROL_TIMEOUT_SECONDS = 6;

  private static final long RETRY_MS = 250;

  private final Ownership ownership;
  private final TermRunner runner;
  private final Database database;
  private final EngineConfig config;
  private final UUID holder = UUID.randomUUID();
  private final CountDownLatch closing = new CountDownLatch(1);
  private final CompletableFuture<NewerSchemaException> newerSchema = new CompletableFuture<>();
  private int predecessorPolls;
  private volatile Term serving;

  /** Completed by the next round trip of the control session; false when that fails. */
  private final AtomicReference<CompletableFuture<Boolean>> roundTrip =
      new AtomicReference<>(new CompletableFuture<>());

  OwnerLoop(Ownership ownership, EngineConfig config) {
    this.ownership = ownership;
    this.runner = new TermRunner(ownership, config);
    this.database = config.database();
    this.config = config;
  }

  @Override
  public void run() {
    try {
      while (!isClosing(0)) {
        try {
          contend();
        } catch (NewerSchemaException e) {
          newerSchema.complete(e);
          return;
        } catch (SQLException | RuntimeException e) {
          ownership.become(Role.LOADING, null, null);
          roundTripEnded(false);
          LOG.warn("can't take ownership of the database now: {}", e.getMessage());
          LOG.debug("cause", e);
          database.primary().cutSessions();
          runner.refuseOverdue();
          isClosing(RETRY_MS);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      runner.refuseAll();
    }
  }

  void requireKnownSchema() {
    if (newerSchema.isDone()) {
      throw newerSchema.join();
    }
  }

  void onNewerSchema(Consumer<NewerSchemaException> action) {
    var _ = newerSchema.thenAcceptAsync(action);
  }

  /** Whether the next renewal, or a standby's next poll of the owner row, reaches the database. */
  CompletableFuture<Boolean> nextRoundTrip() {
    return roundTrip
        .get()
        .copy()
        .completeOnTimeout(false, 2 * RENEW_INTERVAL_MS, TimeUnit.MILLISECONDS);
  }

  private void roundTripEnded(boolean responded) {
    roundTrip.getAndSet(new CompletableFuture<>()).complete(responded);
  }

  /** Ends the term cleanly and releases the ownership; the thread ends soon after. */
  void close() {
    closing.countDown();
    var term = serving;
    if (term != null) {
      term.end();
    }
  }

  private void contend() throws SQLException, InterruptedException {
    try (var control = database.open("owner", CONTROL_TIMEOUT_SECONDS)) {
      database.migrate();
      while (!isClosing(0)) {
        database.beginTakeOver();
        database.primary().inspect(control);
        var epoch = OwnerRow.take(control, holder, config.ownUrl(), OWNER_LEASE_MS);
        if (epoch.isPresent()) {
          releaseIfMigrated(control);
          own(control, epoch.get());
          return;
        }
        // Another broker is the owner, and its writes hide the outcome of a commit in doubt.
        database.primary().forgetFailedCommit();
        runner.refuseAll();
        var owner = config.isRehearsal() ? null : OwnerRow.read(control).url();
        roundTripEnded(true);
        boolean predecessor =
            config.ownUrl().equals(owner) && predecessorPolls++ < PREDECESSOR_POLLS_MAX;
        // The sessions of a killed broker with this URL end soon, so requests wait instead of being
        // forwarded.
        ownership.become(
            predecessor || config.isRehearsal() ? Role.LOADING : Role.STANDBY, null, owner);
        isClosing(predecessor ? PREDECESSOR_POLL_MS : STANDBY_POLL_MS);
      }
    }
  }

  /**
   * Gives up an ownership that was just taken, if a later release has migrated the database. That
   * may happen at any time while this broker waits as a standby.
   */
  private static void releaseIfMigrated(Connection control) throws SQLException {
    try {
      Database.requireKnownSchema(control);
    } catch (NewerSchemaException e) {
      OwnerRow.release(control);
      throw e;
    }
  }

  private void own(Connection control, long epoch) throws SQLException, InterruptedException {
    ownership.become(Role.LOADING, null, config.ownUrl());
    var over = new CountDownLatch(1);
    var lost = new CompletableFuture<Void>();
    // A thread of its own: busy request threads must not delay the renewal of the ownership.
    var renewer =
        Thread.ofPlatform()
            .name("owner-renewal")
            .start(() -> renew(control, epoch, over, () -> lost.complete(null)));
    try {
      Term term;
      try (var fence = database.open("fence")) {
        FencedSession.clear(fence);
        awaitConfirmedCommit(epoch);
        var storage = new PostgresStorage(database, config.watch());
        term = runner.load(epoch, storage);
        var _ = lost.thenRun(term::end);
      }
      serve(term, openRetention(term));
    } finally {
      // The term's memory is freed before the next term is loaded.
      serving = null;
      over.countDown();
      if (!isClosing(0)) {
        // The renewal may hang on a server that is gone; the next term opens another session.
        control.abort(Runnable::run);
      }
      renewer.join();
      database.primary().searchAgain();
    }
    if (isClosing(0)) {
      OwnerRow.release(control);
    }
  }

  /**
   * Waits until the synchronous standby has all that this epoch will load. A session that the fence
   * ended may have left a commit that is visible on the primary and on no standby.
   */
  private void awaitConfirmedCommit(long epoch) throws SQLException, InterruptedException {
    while (true) {
      try (var check = new CommitCheck(database, epoch)) {
        check.confirm();
        return;
      } catch (SQLException e) {
        if (!Commits.isUnconfirmed(e) || isClosing(0)) {
          throw e;
        }
        LOG.warn("pushes go to the spool: {}", e.getMessage());
        runner.refusePushesInDoubt();
        runner.refuseOverdue();
      }
    }
  }

  private Retention openRetention(Term term) throws SQLException {
    try {
      return Retention.open(term, config);
    } catch (SQLException | RuntimeException e) {
      runner.abandon();
      throw e;
    }
  }

  /** Serves until the term ends or can't commit. */
  private void serve(Term term, Retention retention) throws InterruptedException {
    serving = term;
    retention.start();
    runner.serve();
    boolean standbyAway = false;
    try (var check = new CommitCheck(database, term.epoch)) {
      if (!isClosing(0)) {
        check.watch(term);
      }
    } catch (SQLException | RuntimeException e) {
      LOG.warn("epoch {} ends: {}", term.epoch, e.getMessage());
      standbyAway = e instanceof SQLException failure && Commits.isUnconfirmed(failure);
      database.primary().cutSessions();
    }
    runner.end();
    // Last, because retention's thread may wait for a command that the term's end refuses.
    retention.close();
    if (standbyAway) {
      runner.refusePushesInDoubt();
    }
  }

  private void renew(Connection control, long epoch, CountDownLatch over, Runnable onLoss) {
    try {
      while (!over.await(RENEW_INTERVAL_MS, TimeUnit.MILLISECONDS)) {
        if (!OwnerRow.renew(control, holder, epoch, OWNER_LEASE_MS)) {
          LOG.warn("epoch {} has ended: another broker has taken over", epoch);
          onLoss.run();
          return;
        }
        roundTripEnded(true);
        database.primary().inspect(control);
      }
    } catch (SQLException | RuntimeException e) {
      roundTripEnded(false);
      if (over.getCount() > 0) {
        LOG.warn("can't renew the ownership: {}", e.getMessage());
        database.primary().cutSessions();
      }
      onLoss.run();
    } catch (InterruptedException e) {
      onLoss.run();
    }
  }

  private boolean isClosing(long waitMs) throws InterruptedException {
    return closing.await(waitMs, TimeUnit.MILLISECONDS);
  }
}
