package dev.queencell.broker.writer.inbox;

import dev.queencell.broker.engine.CommandKind;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.storage.Disk;
import java.util.UUID;

/**
 * A request as the writer thread processes it. It waits in the {@link Inbox}, is decided in memory,
 * and gets {@link #respond} once its commit is durable. If the term ends first, it gets {@link
 * #refuse}, or {@link #prepareRetry} and a retry in the next term, or {@link #failAsRejected} if
 * its rows are bad.
 *
 * <p>A command that has to wait for a database read or for memory runs again from its start. Its
 * four private fields record what it has been through, so that no kind of retry goes on for ever.
 */
public abstract class Command {
  public final UUID tenant;

  /** How many commits with this command the database has refused; after a few it fails. */
  private int strikes;

  /** The progress count of {@code Eviction} when it last lacked memory; -1 for never. */
  private long lackedAtStep = -1;

  /**
   * When it first waited for a read of the queues that pending timers will push to, which count
   * towards plan limits. Any read since then is fresh enough, so it does not ask for another.
   */
  private long awaitedTimersAtMicros = Long.MAX_VALUE; // never

  /** Identifies the term that has loaded its partitions, which each term does once; or null. */
  private Object lookedUpIn;

  long arrivedNanos;

  /** When the writer took the command from the inbox. */
  long admittedNanos;

  /** The number of rounds of the batch in which the writer took the command; for metrics. */
  int batchRounds = 1;

  final CommandKind kind;

  /** The messages that the command stores, delivers or acknowledges, once it is decided. */
  protected int messages;

  /** The heap of the waiting command in bytes, which limits the size of a commit. */
  protected long bytes;

  /**
   * Collects the names of the partitions that a command uses, so that those only in the database
   * are loaded before it runs. The partitions need not exist, and a null argument names nothing.
   */
  public interface PartitionNames {
    void add(String queue, String partition);

    void add(PartitionId id);

    default void addOf(PushItem item) {
      if (item != null) {
        add(item.queue(), item.partition());
      }
    }
  }

  public Command(UUID tenant, CommandKind kind) {
    this.tenant = tenant;
    this.kind = kind;
  }

  /** Names each partition that the command will look for. They stay in memory while it waits. */
  public void namePartitions(PartitionNames names) {}

  public void lookedUpBy(Object term) {
    lookedUpIn = term;
  }

  public int strike() {
    return ++strikes;
  }

  /** True if a retry may find memory: this is its first lack, or unloading has progressed since. */
  public boolean lackMemoryAt(long evictionStep) {
    boolean isNew = lackedAtStep != evictionStep;
    lackedAtStep = evictionStep;
    return isNew;
  }

  public void noteWaitForTimers(long nowMicros) {
    awaitedTimersAtMicros = Math.min(awaitedTimersAtMicros, nowMicros);
  }

  public boolean lacksDiskSpace(Disk disk) {
    return false;
  }

  /** Makes its next run skip what exceeds the memory budget; false if it is all or nothing. */
  public boolean settleForLess() {
    return false;
  }

  public abstract void respond();

  /** Refuses the request: the command was not applied, or its commit is in doubt. */
  public abstract void refuse(EngineUnavailableException why);

  /** Prepares a retry in the next term, after a refused commit; false if none is possible. */
  public boolean prepareRetry() {
    return false;
  }

  /** Fails the request for good, because PostgreSQL refuses its rows. */
  public void failAsRejected() {
    refuse(new EngineUnavailableException("the database has refused the commit", null));
  }

  public int strikes() {
    return strikes;
  }

  public long awaitedTimersAtMicros() {
    return awaitedTimersAtMicros;
  }

  public Object lookedUpIn() {
    return lookedUpIn;
  }
}
