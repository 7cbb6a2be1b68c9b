package dev.queencell.broker.writer;

import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.host.Clock;
import dev.queencell.broker.journal.CommitProbe;
import dev.queencell.broker.journal.Snapshot;
import dev.queencell.broker.writer.Ownership.Doubt;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The commits in doubt that ended terms have left, until a later term settles them. */
final class Doubts {
  private static final Logger LOG = LoggerFactory.getLogger(Doubts.class);

  /** Who waits for a commit in doubt is told so after this: before their clients give up. */
  private static final long DOUBT_MAX_NANOS = 26_000_000_000L;

  private final List<Doubt> doubts = new ArrayList<>();
  private final Clock clock;

  Doubts(Clock clock) {
    this.clock = clock;
  }

  void add(Doubt doubt) {
    doubts.add(doubt);
  }

  /** Answers those whose commit was in doubt, by a snapshot from behind the fence. */
  void settle(Snapshot snapshot) throws SQLException {
    for (var doubt : List.copyOf(doubts)) {
      boolean happened = CommitProbe.happened(snapshot, doubt.commit());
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
  void refuseOld() {
    for (var doubt : doubts) {
      if (clock.nanoTime() - doubt.sinceNanos() >= DOUBT_MAX_NANOS) {
        doubt.refuse(Work.class);
      }
    }
  }

  /** A standby may stay away for long, and the spool takes the pushes that have transaction ids. */
  void refusePushes() {
    doubts.forEach(doubt -> doubt.refuse(PushWork.class));
  }

  /** Gives up the commits in doubt, whose outcome this broker will not learn. */
  void forget() {
    doubts.forEach(doubt -> doubt.refuse(Work.class));
    doubts.clear();
  }
}
