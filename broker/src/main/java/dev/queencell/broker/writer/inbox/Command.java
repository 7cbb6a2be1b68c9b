package dev.queencell.broker.writer.inbox;

import dev.queencell.broker.engine.CommandKind;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.store.Disk;
import java.util.UUID;

/**
 * A request as the writer thread processes it. The writer decides the command in memory, and
 * responds after the commit that makes it durable. If the writer's term (its ownership of the
 * database) ends before that, the command is refused or left to the next term.
 */
public abstract class Command {
  public final UUID tenant;

  /** The number of commits with this command that the database has refused. */
  private int strikes;

  /** How often tenants had been unloaded when the command last lacked memory; -1 for never. */
  private long lackedAtStep = -1;

  /** When the command first waited for the destinations of timers, in broker time. */
  private long awaitedTimersAtMicros = Long.MAX_VALUE;

  /** Identifies the term that has looked up the command's partitions; null before. */
  private Object lookedUpIn;

  /** When the command entered the inbox. */
  long arrivedNanos;

  /** When the writer took the command from the inbox. */
  long admittedNanos;

  /** The {@linkplain Inbox rounds} of the batch in which the writer took the command. */
  int batchRounds = 1;

  final CommandKind kind;

  /** The messages that the command stores, delivers or acknowledges, once it is decided. */
  protected int messages;

  /** The heap of the waiting command in bytes, which limits the size of a commit. */
  protected long bytes;

  /**
   * Collects the names of the partitions that a command uses, so that those only in the database
   * are loaded before it runs. The partitions need not exist.
   */
  public interface PartitionNames {
    /** Names nothing if either name is null. */
    void add(String queue, String partition);

    /** Names nothing for null. */
    void add(PartitionId id);

    /** Names nothing for null. */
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

  /**
   * Names every partition that the command finds by name or id. They are looked up first, and stay
   * in memory while the command waits.
   */
  public void namePartitions(PartitionNames names) {}

  public void lookedUpBy(Object term) {
    lookedUpIn = term;
  }

  /** Counts a refused commit with this command, and returns their number. */
  public int strike() {
    return ++strikes;
  }

  /** Notes that the command lacks memory; false if no unloading came since the last time. */
  public boolean lackMemoryAt(long evictionStep) {
    boolean isNew = lackedAtStep != evictionStep;
    lackedAtStep = evictionStep;
    return isNew;
  }

  public void awaitTimers(long nowMicros) {
    awaitedTimersAtMicros = Math.min(awaitedTimersAtMicros, nowMicros);
  }

  /** Whether the disk is too full for what the command would store. */
  public boolean lacksCapacity(Disk disk) {
    return false;
  }

  /** Lets the command skip what exceeds the memory budget; false if it is all or nothing. */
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
