package dev.queencell.broker.writer.inbox;

import dev.queencell.broker.engine.CommandKind;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.store.Disk;
import java.util.UUID;

/**
 * A request as the writer thread processes it. It waits in the {@link Inbox}, is decided in memory
 * (again from its start, if it had to wait for a read or for memory), and gets {@link #respond}
 * once its commit is durable. If the term ends before that, it gets {@link #refuse}, or {@link
 * #again} and a retry in the next term, or {@link #fail} if its own rows are at fault.
 */
public abstract class Command {
  public final UUID tenant;

  /** The number of commits with this command that the database has refused. */
  private int strikes;

  /** The count of the steps that unload tenants, when it last lacked memory; -1 for never. */
  private long lackedAtStep = -1;

  /** When it first waited for a read of the queues that timers will fill, in broker time. */
  private long awaitedTimersAtMicros = Long.MAX_VALUE; // never

  /** A token of the term that has read its partitions, so that it does so once; null before. */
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

  /** Counts a refused commit with this command, and returns their number. */
  public int strike() {
    return ++strikes;
  }

  /** Notes a lack of memory; true if it is the first, or tenants were unloaded since the last. */
  public boolean lackMemoryAt(long evictionStep) {
    boolean isNew = lackedAtStep != evictionStep;
    lackedAtStep = evictionStep;
    return isNew;
  }

  /** Notes a wait for a read of timers. Any read since the first wait is fresh enough for it. */
  public void awaitTimers(long nowMicros) {
    awaitedTimersAtMicros = Math.min(awaitedTimersAtMicros, nowMicros);
  }

  public boolean lacksCapacity(Disk disk) {
    return false;
  }

  /** Makes its next run skip what exceeds the memory budget; false if it is all or nothing. */
  public boolean settleForLess() {
    return false;
  }

  /** Responds to the request, after the command's commit is durable. */
  public abstract void respond();

  /** Refuses the request: the command was not applied, or its commit is in doubt. */
  public abstract void refuse(EngineUnavailableException why);

  /** Prepares a retry in the next term, after a refused commit; false if none is possible. */
  public boolean again() {
    return false;
  }

  /** Fails the request for good, because PostgreSQL refuses its rows. */
  public void fail() {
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
