package dev.queencell.client.spring;

import dev.queencell.client.spring.OutboxTable.Backlog;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps what the relay last read of the table, so that neither gauges nor health wait for the
 * database. The relay's thread writes, and any thread reads.
 */
final class BacklogWatch {
  private static final Logger LOG = LoggerFactory.getLogger(BacklogWatch.class);
  private static final Duration WARNING_INTERVAL = Duration.ofMinutes(1);

  private final String application;
  private volatile @Nullable Backlog backlog;
  private volatile @Nullable RuntimeException failure;
  private volatile long nextWarningNanos = System.nanoTime();

  BacklogWatch(String application) {
    this.application = application;
  }

  void read(OutboxTable table) {
    Backlog found;
    try {
      found = table.backlog();
    } catch (RuntimeException e) {
      failure = e;
      backlog = null;
      throw e;
    }
    backlog = found;
    failure = null;
    if (found.unnamed() > 0
        && !application.equals(OutboxTable.UNNAMED)
        && System.nanoTime() - nextWarningNanos >= 0) {
      nextWarningNanos = System.nanoTime() + WARNING_INTERVAL.toNanos();
      LOG.warn(
          "{} jobs of an application without a name wait in queen_outbox, and {} does not send"
              + " them; run their application with spring.application.name={} until they are sent",
          found.unnamed(),
          application,
          OutboxTable.UNNAMED);
    }
  }

  /** Null before the first reading, and while the table can't be read. */
  @Nullable Backlog backlog() {
    return backlog;
  }

  @Nullable RuntimeException failure() {
    return failure;
  }
}
