package dev.queencell.client.internal.work;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Acks that a consume loop holds back to send together, as after the last message of a batch from a
 * queue that leases whole partitions. A stop sends them at once, because the process may exit
 * before the running handlers end. Thread-safe.
 */
final class HeldAcks {
  private final AckSender sender;
  private final Set<Hold> open = ConcurrentHashMap.newKeySet();

  HeldAcks(AckSender sender) {
    this.sender = sender;
  }

  /** Begins to hold verdicts of one lease, until {@link Hold#end} or {@link Hold#release}. */
  Hold begin(Renewal lease) {
    var hold = new Hold(lease);
    open.add(hold);
    return hold;
  }

  /** Sends all that is held by now. */
  void flush() {
    open.forEach(Hold::flush);
  }

  /** The held-back acks for some messages of one pop. */
  final class Hold {
    private final Renewal lease;
    private final List<HandlerVerdict> verdicts = new ArrayList<>();

    private Hold(Renewal lease) {
      this.lease = lease;
    }

    synchronized void add(HandlerVerdict verdict) {
      verdicts.add(verdict);
    }

    /** Ends the hold, and returns the verdicts that have not been sent. */
    List<HandlerVerdict> end() {
      open.remove(this);
      return take();
    }

    /** Ends the hold, and sends its acks. */
    void release() {
      flush();
      open.remove(this);
    }

    private synchronized void flush() {
      var taken = take();
      if (!taken.isEmpty()) {
        sender.add(new AckSender.Acks(taken, lease, 0, true));
      }
    }

    private synchronized List<HandlerVerdict> take() {
      var taken = verdicts.stream().filter(HandlerVerdict::needsAck).toList();
      verdicts.clear();
      return taken;
    }
  }
}
