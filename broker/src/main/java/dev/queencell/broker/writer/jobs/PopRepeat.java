package dev.queencell.broker.writer.jobs;

import dev.queencell.broker.engine.CommandKind;
import dev.queencell.broker.engine.PopResult;
import dev.queencell.broker.engine.PopResult.Claim;
import dev.queencell.broker.engine.PopResult.Repeated;
import dev.queencell.broker.engine.PopResult.Run;
import dev.queencell.broker.engine.SqsCommands.SqsQueue;
import dev.queencell.broker.share.TenantShares;
import dev.queencell.broker.share.TenantShares.Share;
import dev.queencell.broker.storage.Segment;
import dev.queencell.broker.writer.delivery.Basket;
import dev.queencell.broker.writer.delivery.Leases;
import dev.queencell.broker.writer.inbox.WriterCommand;
import dev.queencell.broker.writer.queue.ColdReader;
import dev.queencell.broker.writer.queue.OpenCommit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * Repeats an SQS receive whose response was lost. The client retries with the same attempt id, from
 * which the caller derives the lease id. This returns that lease's messages again, with a new
 * deadline and without counting a delivery. If one of them was deleted or got its own deadline, the
 * result is empty, and the caller pops as usual, under the same lease id only if that is unused.
 * Only memory records such a change, so after a reload the rest of the lease is returned.
 *
 * <p>The messages are charged to their tenant's response memory before they are read. If that is
 * used up, nothing is repeated, and the receive waits for memory like any pop.
 */
public final class PopRepeat extends WriterCommand<Repeated> {
  private static final long UNREAD_BYTES = 1 << 20; // An unread message counts as SQS's largest.

  private final String queueName;
  private final UUID leaseId;
  private final int leaseSeconds;
  private final int withinSeconds; // How long after its first attempt a receive may be repeated.
  private final Share share; // The response's part of its tenant's response memory.

  /** The segment of each message, from the cache or a read; empty if the message is deleted. */
  private final Map<OpenMessage, Segment> read = new HashMap<>();

  public PopRepeat(SqsQueue queue, UUID leaseId, int leaseSeconds, int withinSeconds, Share share) {
    super(queue.tenant(), CommandKind.POP);
    this.queueName = queue.name();
    this.leaseId = leaseId;
    this.leaseSeconds = leaseSeconds;
    this.withinSeconds = withinSeconds;
    this.share = share;
  }

  public void process(OpenCommit commit, Leases leases, ColdReader reader, TenantShares responses) {
    var held = new LinkedHashMap<MessageCursor, List<OpenMessage>>();
    for (var holder : leases.held(tenant, leaseId)) {
      if (holder instanceof MessageCursor cursor
          && cursor.group.isQueueMode()
          && cursor.group.queue.key.name().equals(queueName)) {
        var messages = cursor.open.of(leaseId);
        messages.sort(Comparator.comparingLong(message -> message.offset));
        held.put(cursor, messages);
      }
    }
    var all = held.values().stream().flatMap(List::stream).toList();
    long now = commit.nowMicros();
    boolean lacksCapacity = share.bytes() == 0 && responses.allowance(tenant) == 0;
    if (all.isEmpty()
        || lacksCapacity
        || !all.stream().allMatch(message -> isIntact(message, all.size(), now))) {
      finish(new Repeated(PopResult.EMPTY, /* leaseIdFree= */ all.isEmpty()));
    } else if (held.entrySet().stream().anyMatch(e -> reads(reader, e.getKey(), e.getValue()))) {
      share.resize(all.size() * UNREAD_BYTES);
    } else {
      all.forEach(message -> message.leaseSize = all.size()); // It may have been unknown.
      var result = renew(held, now);
      share.resize(result.sharedBytes());
      finish(new Repeated(result, /* leaseIdFree= */ false));
    }
  }

  /** Whether a message exists, and its lease is recent and has kept its size (0 is unknown). */
  private boolean isIntact(OpenMessage message, int stillLeased, long now) {
    return (message.leaseSize == 0 || message.leaseSize == stillLeased)
        && now - message.leasedAtMicros <= withinSeconds * MessageCursor.MICROS
        && (!read.containsKey(message) || read.get(message).count() > 0);
  }

  /** Takes a cursor's messages from the cache; true when the command waits for a read. */
  private boolean reads(ColdReader reader, MessageCursor cursor, List<OpenMessage> messages) {
    messages.forEach(m -> read.computeIfAbsent(m, _ -> cursor.partition.cachedAt(m.offset)));
    var missing = messages.stream().filter(message -> !read.containsKey(message)).toList();
    if (!missing.isEmpty()) {
      reader.messages(
          cursor,
          missing.stream().map(message -> message.offset).toList(),
          found -> {
            for (int i = 0; i < found.size(); i++) {
              read.put(missing.get(i), found.get(i));
            }
            resume();
          });
    }
    return !missing.isEmpty();
  }

  private long responseBytes(OpenMessage message) {
    return (long) read.get(message).frameAt(message.offset).sizeBytes()
        + PopResult.MESSAGE_OVERHEAD_BYTES;
  }

  private PopResult renew(Map<MessageCursor, List<OpenMessage>> held, long now) {
    long due = now + leaseSeconds * MessageCursor.MICROS;
    var claims = new ArrayList<Claim>();
    held.forEach((cursor, messages) -> {
      var runs = new ArrayList<Run>();
      for (var message : messages) {
        cursor.place(message, OpenMessage.State.LEASED, leaseId, due);
        MessageOffer.extend(
            runs, message, read.get(message), /* suspect= */ false, /* isLast= */ false);
      }
      cursor.settle();
      claims.add(Basket.claimOf(cursor, runs));
    });
    long bytes = held.values().stream().flatMap(List::stream).mapToLong(this::responseBytes).sum();
    return new PopResult(leaseId, claims, PopResult.Policy.PLAIN, /* width= */ 0, bytes);
  }
}
