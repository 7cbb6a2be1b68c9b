package dev.queencell.broker.writer;

import dev.queencell.broker.engine.Destination;
import dev.queencell.broker.engine.PartitionId;
import dev.queencell.broker.store.Entry;
import dev.queencell.broker.store.EntryKey;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import java.util.function.Consumer;

/**
 * A change of entries that happens with a transaction or not at all. The writer's thread calls the
 * methods in their order here, from the start again after each read and after a commit that did not
 * happen. A rider keeps its results for whoever made it.
 */
public interface TransactionParticipant {
  /** Removes entries that were read outside the writer, but for those that have changed since. */
  static TransactionParticipant removing(List<Entry> read) {
    return removing(read, (_, _) -> true);
  }

  private static TransactionParticipant removing(
      List<Entry> read, BiPredicate<ParticipantContext, Entry> goes) {
    return new TransactionParticipant() {
      @Override
      public List<EntryKey> keys() {
        return read.stream().map(Entry::key).toList();
      }

      @Override
      public void apply(ParticipantContext context) {
        for (var entry : read) {
          if (context.isCurrent(entry) && goes.test(context, entry)) {
            context.remove(entry.key());
          }
        }
      }
    };
  }

  /** The same for entries that were read as expired. The clock may have been corrected since. */
  static TransactionParticipant expiring(List<Entry> read) {
    return removing(
        read, (context, entry) -> entry.dueOn(context.timeline()) <= context.nowMicros());
  }

  /** Every key that the rider looks at or changes. */
  List<EntryKey> keys();

  /** Tells every partition that the rider looks at or appends to, by queue and name or by id. */
  default void partitions(BiConsumer<String, String> named, Consumer<PartitionId> numbered) {}

  /** The bytes that the rider adds to a commit, roughly. */
  default long bytes() {
    return 0;
  }

  /** Whether the rider stores new data of its tenant, which a full disk refuses. */
  default boolean grows() {
    return false;
  }

  /** Whether a full storage quota refuses the rider. */
  default boolean needsQuota() {
    return grows();
  }

  /** Where the rider's messages go, now or later, for the caps of its request. */
  default List<Destination> destinations() {
    return List.of();
  }

  /** False when the rider has asked for another read, for which the work waits. */
  default boolean isReady(ParticipantContext context) {
    return true;
  }

  /** Decides and changes nothing; false undoes the whole transaction. */
  default boolean decide(ParticipantContext context) {
    return true;
  }

  /** Does what was decided. */
  void apply(ParticipantContext context);
}
