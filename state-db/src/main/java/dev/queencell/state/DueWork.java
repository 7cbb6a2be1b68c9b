package dev.queencell.state;

import dev.queencell.state.edge.ChangeFeed;
import dev.queencell.state.store.Database;
import java.util.LinkedHashMap;
import java.util.Map;
import tools.jackson.databind.node.ObjectNode;

/**
 * Polls the database for background work with a single query, and wakes the task concerned: the
 * feed of changes for proxies has advanced or their number has changed, an API key has expired, a
 * mail or the purge of a deleted tenant's data is due, a tenant's queues are moving to another
 * broker, or there are several cells to probe. So idle tasks need no queries of their own. Used by
 * one thread.
 */
final class DueWork {
  private final Database database;
  private final ChangeFeed feed;
  private final Runnable archive;
  private final Map<String, Runnable> triggers = new LinkedHashMap<>();
  private String feedPosition;

  DueWork(Database database, ChangeFeed feed, Runnable archive) {
    this.database = database;
    this.feed = feed;
    this.archive = archive;
  }

  /** Adds the trigger for a column of the query. No trigger may block. */
  DueWork when(String column, Runnable trigger) {
    triggers.put(column, trigger);
    return this;
  }

  void poll() {
    ObjectNode found;
    try {
      found = database.transaction(tx -> tx.one("edge/due_work", ObjectNode.class)).orElseThrow();
    } catch (RuntimeException e) {
      // The feed's followers then see the database outage too, and stop reading silence as "no
      // changes".
      feed.wake();
      throw e;
    }
    var position = found.get("feed_position").stringValue();
    if (!position.equals(feedPosition)) {
      feedPosition = position;
      feed.wake();
      archive.run();
    }
    for (var column : triggers.keySet()) {
      if (found.get(column).booleanValue()) {
        triggers.get(column).run();
      }
    }
  }
}
