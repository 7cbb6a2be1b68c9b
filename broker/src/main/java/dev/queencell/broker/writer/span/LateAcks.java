package dev.queencell.broker.writer.span;

import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.engine.rule.AckRules.AckVerdict;
import dev.queencell.broker.writer.ack.AckBatch.LeaseRule;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;

/**
 * Judges a transaction's acknowledgement of a message that is completed already. Say a consumer
 * runs the leased messages 1 and 2 in parallel, each with a transaction. That of 2 comes first, and
 * completes both. That of 1 is <em>late</em>, but must commit: it <em>claims</em> its message. Only
 * a second transaction for 1 is a duplicate. Each lease remembers which messages have had one.
 *
 * <p>{@code SpanAcks} makes one for each decision, calls {@code claim} for each such
 * acknowledgement, and {@code apply} to record the claims in the leases.
 */
final class LateAcks {
  private final SpanCursor cursor;
  private final EndedLeases ended;

  /** For each known key, its completed messages that no transaction has acknowledged. */
  private final Map<TransactionKey, ArrayDeque<Message>> unclaimed = new HashMap<>();

  private final List<Message> claimed = new ArrayList<>(1);

  private record Message(Lease lease, long offset) {}

  /** Looks for the keys in those present and ended leases that the transaction may use. */
  LateAcks(SpanCursor cursor, EndedLeases ended, LeaseRule rule, TransactionKey[] keys) {
    this.cursor = cursor;
    this.ended = ended;
    var leases = new ArrayList<>(ended.of(cursor));
    leases.add(cursor.lease); // May be null, or lack its keys after a crash.
    leases.removeIf(lease -> lease == null || !lease.hasKeys() || rule.refuses(lease.id));
    var wanted = new HashSet<>(Arrays.asList(keys));
    for (var lease : leases) {
      lease.offsetsOf(wanted).forEach((key, offsets) -> addCompleted(lease, key, offsets));
    }
  }

  private void addCompleted(Lease lease, TransactionKey key, List<Long> offsets) {
    for (long offset : offsets) {
      if (offset <= lease.completed) {
        // The key is known from now on, even if all its messages have been claimed.
        var messages = unclaimed.computeIfAbsent(key, _ -> new ArrayDeque<>(1));
        if (!lease.isTransacted(offset)) {
          messages.add(new Message(lease, offset));
        }
      }
    }
  }

  /** Whether a lease has completed a message with this key. */
  boolean knows(TransactionKey key) {
    return unclaimed.containsKey(key);
  }

  /** Judges one acknowledgement, and uses up one message of its key; so call it once for each. */
  AckVerdict claim(TransactionKey key) {
    if (!knows(key)) {
      return AckVerdict.DONE_BEFORE; // Completed, but nobody knows whether by a transaction.
    }
    var message = unclaimed.get(key).poll();
    if (message == null) {
      return AckVerdict.REPEATED;
    }
    claimed.add(message);
    return AckVerdict.DONE;
  }

  void apply() {
    for (var message : claimed) {
      message.lease().markTransacted(message.offset());
      if (!message.lease().awaitsTransactions()) {
        ended.removeIfKept(cursor, message.lease());
      }
    }
  }
}
