package dev.queencell.broker.writer.span;

import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.rule.AckRules.AckVerdict;
import dev.queencell.broker.writer.ack.AckBatch.LeaseRule;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;

/**
 * Handles a transaction's acknowledgement of a message that is already completed, because the
 * acknowledgement of a later message in the same leased range covered it. The first transaction for
 * such a message commits; only a further one is a duplicate. Created for each decision, on the
 * writer thread.
 */
final class LateAcks {
  private final SpanCursor cursor;
  private final EndedLeases ended;

  /** For each known key, its completed messages that no transaction has acknowledged. */
  private final Map<TransactionKey, ArrayDeque<Message>> unclaimed = new HashMap<>();

  private final List<Message> claimed = new ArrayList<>(1);

  private record Message(Lease lease, long offset) {}

  /** Looks for the keys in the cursor's present and ended leases that the rule accepts. */
  LateAcks(SpanCursor cursor, EndedLeases ended, LeaseRule rule, TransactionKey[] keys) {
    this.cursor = cursor;
    this.ended = ended;
    var leases = new ArrayList<>(ended.of(cursor));
    leases.add(cursor.lease);
    leases.removeIf(lease -> lease == null || !lease.hasKeys() || rule.refuses(lease.id));
    var wanted = new HashSet<>(Arrays.asList(keys));
    for (var lease : leases) {
      lease.offsetsOf(wanted).forEach((key, offsets) -> add(lease, key, offsets));
    }
  }

  private void add(Lease lease, TransactionKey key, List<Long> offsets) {
    for (long offset : offsets) {
      if (offset <= lease.completed) {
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

  /** Judges one acknowledgement; call once for each. {@code apply} then records the claims. */
  AckVerdict claim(TransactionKey key) {
    if (!knows(key)) {
      return AckVerdict.DONE_BEFORE;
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
      message.lease().transacted(message.offset());
      if (!message.lease().awaitsTransactions()) {
        ended.remove(cursor, message.lease());
      }
    }
  }
}
