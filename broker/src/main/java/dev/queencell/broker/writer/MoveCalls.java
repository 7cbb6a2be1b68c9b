package dev.queencell.broker.writer;

import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.store.Rows.HighestIds;
import java.util.UUID;

/** The commands of a tenant's move between cells, in one term. Thread-safe. */
public record MoveCalls(Term term) {

  /**
   * Refuses a tenant's work from here on, and commits all that the writer knows of the tenant.
   *
   * @param gone whether the tenant is gone for good
   */
  public void shut(UUID tenant, boolean gone) {
    term.call(
        null,
        writer -> {
          writer.shut(tenant, gone);
          return null;
        });
  }

  /** Serves a tenant again. */
  public void open(UUID tenant) {
    term.moving.open(tenant);
  }

  /** The refusal of a tenant's work; null for a tenant that is served. Does not wait. */
  public EngineUnavailableException refusal(UUID tenant) {
    return term.moving.refusal(tenant);
  }

  /** Deletes one of a tenant's queues; false when none is left. */
  public boolean deleteQueue(UUID tenant) {
    return term.call(
        null,
        writer -> {
          var queue = writer.directory.poppedOf(tenant).stream().findAny().orElse(null);
          if (queue != null && queue.awaited) {
            writer.directory.forget(queue);
            return true;
          }
          return queue != null && writer.deleteQueue(tenant, queue.key.name());
        });
  }

  /** The time that the writer gives to messages now. */
  public long clockMicros() {
    return term.call(null, writer -> writer.commit.nowMicros());
  }

  /**
   * Keeps numbers free for the rows of a tenant that arrives.
   *
   * @param partitionFloor all partitions get higher numbers from here on
   * @return the numbers before the free ones
   */
  public HighestIds reserveIds(long queues, long partitions, long groups, long partitionFloor) {
    return term.call(
        null, writer -> writer.directory.reserve(queues, partitions, groups, partitionFloor));
  }
}
