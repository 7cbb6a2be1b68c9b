package dev.queencell.state;

import dev.queencell.state.edge.ChangeFeed;
import dev.queencell.state.store.Database;

/**
 * The one question that an idle service asks its database: has the change feed moved, has a key
 * expired, is a purge due or a move under way? Wakes whoever has work. One thread looks.
 */
final class DueWork {
  private record Found(String feedPosition, boolean keys, boolean purges, boolean moves) {}

  private final Database database;
  private final ChangeFeed feed;
  private final Runnable expireKeys;
  private final Runnable purge;
  private final Runnable move;
  private String feedPosition;

  /** None of the three calls may wait. */
  DueWork(Database database, ChangeFeed feed, Runnable expireKeys, Runnable purge, Runnable move) {
    this.database = database;
    this.feed = feed;
    this.expireKeys = expireKeys;
    this.purge = purge;
    this.move = move;
  }

  void look() {
    Found found;
    try {
      found = database.transaction(tx -> tx.one("edge/due_work", Found.class)).orElseThrow();
    } catch (RuntimeException e) {
      // The followers find the database away too, and stop taking the feed's silence for calm.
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
  }
}
