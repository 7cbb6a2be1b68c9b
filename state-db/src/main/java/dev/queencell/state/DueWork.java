package dev.queencell.state;

import dev.queencell.state.edge.ChangeFeed;
import dev.queencell.state.store.Database;

/**
 * Polls the database for background work with a single query, and wakes the task concerned: the
 * feed of changes for proxies has advanced or their number has changed, an API key has expired, a
 * mail or the purge of a deleted tenant's data is due, a tenant's queues are moving to another
 * broker, or there are several cells to probe. So idle tasks need no queries of their own. Used by
 * one thread.
 */
final class DueWork {
  /** What wakes each task. None of them may block. */
  record Triggers(
      Runnable archive,
      Runnable expireKeys,
      Runnable purge,
      Runnable move,
      Runnable mail,
      Runnable probeCells) {}

  private record Found(
      String feedPosition,
      boolean keys,
      boolean purges,
      boolean moves,
      boolean mails,
      boolean severalCells) {}

  private final Database database;
  private final ChangeFeed feed;
  private final Triggers triggers;
  private String feedPosition;

  DueWork(Database database, ChangeFeed feed, Triggers triggers) {
    this.database = database;
    this.feed = feed;
    this.triggers = triggers;
  }

  void poll() {
    Found found;
    try {
      found = database.transaction(tx -> tx.one("edge/due_work", Found.class)).orElseThrow();
    } catch (RuntimeException e) {
      // The feed's followers then see the database outage too, and stop reading silence as "no
      // changes".
      feed.wake();
      throw e;
    }
    if (!found.feedPosition().equals(feedPosition)) {
      feedPosition = found.feedPosition();
      feed.wake();
      triggers.archive.run();
    }
    if (found.keys()) {
      triggers.expireKeys.run();
    }
    if (found.purges()) {
      triggers.purge.run();
    }
    if (found.moves()) {
      triggers.move.run();
    }
    if (found.mails()) {
      triggers.mail.run();
    }
    if (found.severalCells()) {
      triggers.probeCells.run();
    }
  }
}
