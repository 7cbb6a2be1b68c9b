package dev.queencell.broker.writer.inbox;

import dev.queencell.broker.engine.CommandKind;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.store.Disk;
import java.util.UUID;

/**
 * One request's work on the writer, which decides it and answers it after the commit that makes it
 * durable; or refuses it when the ownership ends before.
 */
public abstract class Command {
  public final UUID tenant;

  /** The number of refused commits that carried the work. */
  public int strikes;

  /** The step of eviction at which the work last lacked room in the ledger; negative for never. */
  public long lackedAtStep = -1;

  /** When the work first waited for the destinations of timers, in broker time. */
  public long awaitedTimersAtMicros = Long.MAX_VALUE;

  /** Identifies the term that has looked the work's partitions up; null before. */
  public Object lookedUpIn;

  /** When the work entered the inbox. */
  long arrivedNanos;

  private final CommandKind kind;
  protected int messages;
  protected long bytes;

  public Command(UUID tenant, CommandKind kind) {
    this.tenant = tenant;
    this.kind = kind;
  }

  /** The kind under which the metrics count the work. */
  public final CommandKind kind() {
    return kind;
  }

  /** The messages that the work stores, delivers or acknowledges; valid once it is decided. */
  public final int messages() {
    return messages;
  }

  /** The bytes that the waiting work holds; they decide how much one commit gathers. */
  public final long bytes() {
    return bytes;
  }

  /**
   * Names every partition that the work finds by name or id. Those that are paged out are paged in
   * first, and all stay in memory while the work waits.
   */
  public void namePartitions(PartitionNames names) {}

  /** Whether a disk in this state has no room for what the work would store. */
  public boolean lacksCapacity(Disk disk) {
    return false;
  }

  /** Lets the work leave out what the ledger has no room for; false when it is all or nothing. */
  public boolean settleForLess() {
    return false;
  }

  /** Answers the request; the work's commit is durable. */
  public abstract void respond();

  /** Refuses the request: the work was not done, or its commit is in doubt. */
  public abstract void refuse(EngineUnavailableException why);

  /** Prepares a repeat in the next term, after a refused commit; false when none is possible. */
  public boolean again() {
    return false;
  }

  /** Fails the request for good, because PostgreSQL refuses its rows. */
  public void fail() {
    refuse(new EngineUnavailableException("the database has refused the commit", null));
  }
}
