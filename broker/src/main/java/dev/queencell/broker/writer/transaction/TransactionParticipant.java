package dev.queencell.broker.writer.transaction;

import dev.queencell.broker.engine.Destination;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.storage.Entry;
import dev.queencell.broker.storage.EntryKey;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import java.util.function.Consumer;

/**
 * A change, such as to key-value state or timers, that commits atomically with a transaction. The
 * writer thread calls {@link #isReady}, {@link #decide} and then {@link #apply}, and starts again
 * after each database read or rejected commit. A participant keeps its results for its creator.
 */
public interface TransactionParticipant {
  /** Removes entries that were read outside the writer, but for those that have changed since. */
  static TransactionParticipant removing(List<Entry> read) {
    return removing(read, (_, _) -> true);
  }

  private static TransactionParticipant removing(
      List<Entry> read, BiPredicate<ParticipantContext, Entry> mayRemove) {
    return new TransactionParticipant() {
      @Override
      public List<EntryKey> keys() {
        return read.stream().map(Entry::key).toList();
      }

      @Override
      public void apply(ParticipantContext context) {
        for (var entry : read) {
          if (context.isCurrent(entry) && mayRemove.test(context, entry)) {
            context.remove(entry.key());
          }
        }
      }
    };
  }

  /** As {@code removing}, for entries that are still expired: the clock may have been corrected. */
  static TransactionParticipant expiring(List<Entry> read) {
    return removing(
        read, (context, entry) -> entry.dueOn(context.timeline()) <= context.nowMicros());
  }

  default List<EntryKey> keys() {
    return List.of();
  }

  /** Names each partition that it uses, by queue and name or by id, so that it is in memory. */
  default void partitions(BiConsumer<String, String> named, Consumer<PartitionId> numbered) {}

  default long bytes() {
    return 0;
  }

  /** Whether the participant stores new data of its tenant, which a full disk refuses. */
  default boolean grows() {
    return false;
  }

  /** Whether a full storage quota refuses the participant, whose entries are known by now. */
  default boolean needsQuota(ParticipantContext context) {
    return grows();
  }

  /** True promises to complete a leased message or else refuse; it may then use the margin. */
  default boolean completesLeased(ParticipantContext context) {
    return false;
  }

  /** Where the participant's messages go, now or later, to check the plan's limits. */
  default List<Destination> destinations() {
    return List.of();
  }

  /** False when the participant has started another read, for which the command waits. */
  default boolean isReady(ParticipantContext context) {
    return true;
  }

  /** Decides and changes nothing; false undoes the whole transaction. */
  default boolean decide(ParticipantContext context) {
    return true;
  }

  /** Makes the changes, once nothing can refuse the transaction any more; must not fail. */
  void apply(ParticipantContext context);
}
