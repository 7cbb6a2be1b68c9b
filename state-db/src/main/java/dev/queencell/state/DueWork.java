package dev.queencell.state;

import dev.queencell.state.edge.ChangeFeed;
import dev.queencell.state.store.Database;

/**
 * Polls the database for background work with a single query, and wakes the task concerned: the
 * feed of changes for proxies has advanced or their number has changed, an API key has expired, a
 * mail or the purge of a deleted tenant's data is due, or a tenant's queues are moving to another
 * broker. So idle tasks need no queries of their own. Used by one thread.
 */
final class DueWork {
  private record Found(
      String feedPosition, boolean keys, boolean purges, boolean moves, boolean mails) {}

  private final Database database;
  private final ChangeFeed feed;
  private final Runnable expireKeys;
  private final Runnable purge;
  private final Runnable move;
  private final Runnable mail;
  private String feedPosition;

  /** None of the callbacks may block. */
  DueWork(
      Database database,
      ChangeFeed feed,
      Runnable expireKeys,
      Runnable purge,
      Runnable move,
      Runnable mail) {
    this.database = database;
    this.feed = feed;
    this.expireKeys = expireKeys;
    this.purge = purge;
    this.move = move;
    this.mail = mail;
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
    }
    if (found.keys()) {
      expireKeys.run();
    }
    if (found.purges()) {
      purge.run();
    }
    if (found.moves()) {
      move.run();
    }
    if (found.mails()) {
      mail.run();
    }
  }
}
