package dev.queencell.broker.owner;

import dev.queencell.broker.engine.Engine.Role;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.journal.CommitProbe;
import dev.queencell.broker.owner.Ownership.Doubt;
import dev.queencell.broker.store.Database;
import dev.queencell.broker.store.FencedSession;
import dev.queencell.broker.store.OwnerRow;
import dev.queencell.broker.writer.EngineConfig;
import dev.queencell.broker.writer.EngineCounters;
import dev.queencell.broker.writer.Terms;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Becomes the owner of the database when nobody is, stays it, and begins anew after every failure:
 * take the owner row (a new epoch), end the sessions of the epoch before, load, settle the commits
 * in doubt, serve until something breaks. While another broker owns the database this one waits as
 * a standby. One thread; a second one renews the owner row while a term lives.
 */
final class OwnerLoop implements Runnable {
  private static final Logger LOG = LoggerFactory.getLogger(OwnerLoop.class);

  /** How long the ownership outlives its owner; safety never depends on it. */
  private static final long OWNER_TERM_MS = 3_000;

  private static final long RENEW_INTERVAL_MS = 1_000;
  private static final long STANDBY_POLL_MS = 500;

  /** The sessions of a predecessor that was killed end within moments. */
  private static final long PREDECESSOR_POLL_MS = 25;

  private static final int PREDECESSOR_POLLS_MAX = 200;

  /** After a crash of PostgreSQL a session may hang for ever in a server process left behind. */
  private static final int CONTROL_TIMEOUT_SECONDS = 10;

  private static final long RETRY_MS = 250;

  /** Who waits for a commit in doubt is told so after this: before their clients give up. */
  private static final long DOUBT_MAX_NANOS = 26_000_000_000L;

  private final Terms terms;
  private final EngineCounters counters;
  private final Database database;
  private final EngineConfig config;
  private final UUID holder = UUID.randomUUID();
  private final CountDownLatch closing = new CountDownLatch(1);
  private final List<Doubt> doubts = new ArrayList<>();
  private final RepeatedWorks repeated = new RepeatedWorks();
  private boolean migrated;
  private int predecessorPolls;
  private volatile Ownership serving;

  OwnerLoop(Terms terms, EngineCounters counters, EngineConfig config) {
    this.terms = terms;
    this.counters = counters;
    this.database = config.database();
    this.config = config;
  }

  @Override
  public void run() {
    try {
      while (!isClosing(0)) {
        try {
          contend();
        } catch (SQLException | RuntimeException e) {
          terms.become(Role.LOADING, null, null);
          LOG.warn("can't own the database now: {}", e.getMessage());
          LOG.debug("cause", e);
          refuseOldDoubts();
          repeated.refuse();
          isClosing(RETRY_MS);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      forgetDoubts();
      repeated.refuse();
    }
  }

  /** Ends the term in order and gives the ownership up; the thread ends soon after. */
  void close() {
    closing.countDown();
    var ownership = serving;
    if (ownership != null) {
      ownership.term.end();
    }
  }

  private void contend() throws SQLException, InterruptedException {
    if (!migrated) {
      database.migrate();
      migrated = true;
    }
    try (var control = database.open("owner", CONTROL_TIMEOUT_SECONDS)) {
      while (!isClosing(0)) {
        var epoch = OwnerRow.take(control, holder, config.ownUrl(), OWNER_TERM_MS);
        if (epoch.isPresent()) {
          own(control, epoch.get());
          return;
        } else {
          // Another one owns it: what it did since, only it can tell.
          forgetDoubts();
          repeated.refuse();
          var owner = OwnerRow.read(control).url();
          boolean predecessor =
              config.ownUrl().equals(owner) && predecessorPolls++ < PREDECESSOR_POLLS_MAX;
          // What is left of a broker at this place ends soon: requests wait for that.
          terms.become(predecessor ? Role.LOADING : Role.STANDBY, null, owner);
          isClosing(predecessor ? PREDECESSOR_POLL_MS : STANDBY_POLL_MS);
        }
      }
    }
  }

  private void own(Connection control, long epoch) throws SQLException, InterruptedException {
    terms.become(Role.LOADING, null, config.ownUrl());
    var over = new CountDownLatch(1);
    var termHolder = new Ownership[1];
    // A thread of its own: busy request threads must not keep the owner from its sign of life.
    var renewer =
        Thread.ofPlatform()
            .name("owner-renewal")
            .start(() -> renew(control, epoch, over, () -> lose(termHolder)));
    try {
      Ownership ownership;
      try (var fence = database.open("fence")) {
        FencedSession.clear(fence);
        ownership = new TermLoader(config, repeated).load(epoch, counters);
        synchronized (termHolder) {
          termHolder[0] = ownership;
        }
        settleDoubts(fence);
      }
      var term = ownership.term;
      repeated.handOver(term);
      ownership.start();
      serving = ownership;
      counters.takeovers.increment();
      terms.become(Role.OWNER, term, config.ownUrl());
      LOG.info("owner in epoch {}: {} queues", epoch, term.queues.all().size());
      if (!isClosing(0)) {
        term.awaitEnd();
      }
      terms.become(Role.LOADING, null, null);
      ownership.end().ifPresent(doubts::add);
    } finally {
      // All that it had in memory goes before the next one is loaded.
      serving = null;
      over.countDown();
      if (!isClosing(0)) {
        // The renewal may hang on a server that is gone; what comes next opens a session of its
        // own.
        control.abort(Runnable::run);
      }
      renewer.join();
    }
    if (isClosing(0)) {
      OwnerRow.release(control);
    }
  }

  private static void lose(Ownership[] termHolder) {
    synchronized (termHolder) {
      if (termHolder[0] != null) {
        termHolder[0].term.end();
      }
    }
  }

  private void renew(Connection control, long epoch, CountDownLatch over, Runnable onLoss) {
    try {
      while (!over.await(RENEW_INTERVAL_MS, TimeUnit.MILLISECONDS)) {
        if (!OwnerRow.renew(control, holder, epoch, OWNER_TERM_MS)) {
          LOG.warn("epoch {} has ended: another broker has taken over", epoch);
          onLoss.run();
          return;
        }
      }
    } catch (SQLException e) {
      LOG.warn("can't renew the ownership: {}", e.getMessage());
      onLoss.run();
    } catch (InterruptedException e) {
      onLoss.run();
    }
  }

  /** Answers those whose commit was in doubt, by what the database says now. */
  private void settleDoubts(Connection connection) throws SQLException {
    for (var doubt : List.copyOf(doubts)) {
      boolean happened = CommitProbe.happened(connection, doubt.commit());
      LOG.info(
          "a commit in doubt {} ({} requests)",
          happened ? "had happened" : "had not happened",
          doubt.answers().size());
      doubts.remove(doubt);
      for (var work : doubt.answers()) {
        if (happened) {
          work.answer();
        } else {
          work.refuse(EngineUnavailableException.termOver());
        }
      }
    }
  }

  /** The doubts stay: what turns out to be leased to somebody who has gone is given back. */
  private void refuseOldDoubts() {
    for (var doubt : doubts) {
      if (System.nanoTime() - doubt.sinceNanos() >= DOUBT_MAX_NANOS) {
        doubt.answers().forEach(work -> work.refuse(inDoubt()));
      }
    }
  }

  /** This broker will not learn what became of them. */
  private void forgetDoubts() {
    doubts.forEach(doubt -> doubt.answers().forEach(work -> work.refuse(inDoubt())));
    doubts.clear();
  }

  private static EngineUnavailableException inDoubt() {
    return EngineUnavailableException.inDoubt("the database went away during the commit");
  }

  private boolean isClosing(long waitMs) throws InterruptedException {
    return closing.await(waitMs, TimeUnit.MILLISECONDS);
  }
}
