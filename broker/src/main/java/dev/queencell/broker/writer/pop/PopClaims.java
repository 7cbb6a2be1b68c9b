package dev.queencell.broker.writer.pop;

import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.engine.PopRequest.Width;
import dev.queencell.broker.share.TenantShares.Pressure;
import dev.queencell.broker.storage.Segment;
import dev.queencell.broker.writer.delivery.Basket;
import dev.queencell.broker.writer.delivery.Cursors;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.GroupCursor;
import java.util.HashMap;
import java.util.Map;

/**
 * Fills the {@link Basket} of one try of a pop. The caller passes a group to {@code claimReady}, or
 * one cursor to {@code claim}; then {@code finishCollecting} tells whether the offers may be
 * leased.
 *
 * <p>Responses take heap until they are sent, so each tenant has a share of a budget for them. What
 * is left of it is the basket's <em>allowance</em>; at 0 the pop must wait for <em>capacity</em>.
 * Segments fetched for the pop are paid for already, so it may still take those, up to a ceiling.
 */
final class PopClaims {
  /** A response ends with the message that exceeds this, or its tenant's allowance. */
  static final long RESPONSE_BYTES_MAX = 32L * 1024 * 1024;

  final PopCommand pop;
  final Basket basket;
  private final Cursors cursors;

  int width; // The number of partitions that autopilot has chosen; 0 without autopilot.

  private final Map<Group, Integer> widths = new HashMap<>(0); // The same by group, for next tries.

  /** How much of that budget other tenants hold; the more, the smaller a response must be. */
  private final Pressure pressure;

  private boolean lacksCapacity; // Messages were left for lack of response memory.

  PopClaims(Cursors cursors, PopCommand pop, Basket basket, Pressure pressure) {
    this.cursors = cursors;
    this.pop = pop;
    this.basket = basket;
    this.pressure = pressure;
  }

  /** Collects offers from a group's ready partitions; true when they added messages. */
  boolean claimReady(Group group) {
    int before = basket.messages();
    int partitionsMax = partitionsMax(group);
    // Each ready partition is tried once; one that becomes ready meanwhile waits its turn.
    for (int tries = group.rotation.size(); tries > 0 && basket.wantsMore(partitionsMax); tries--) {
      if (waitsForCapacity(group.rotation.first())) {
        break;
      }
      claim(group.rotation.take());
    }
    return basket.messages() > before;
  }

  /** Whether a cursor's messages must wait for memory. Fetched ones have been charged already. */
  private boolean waitsForCapacity(GroupCursor cursor) {
    boolean waits = basket.hasNoAllowance() && cursor.fetched().isEmpty() && cursor.isReady();
    lacksCapacity |= waits;
    return waits;
  }

  /** Whether autopilot's width is only counted, and the pop keeps the width that it has sent. */
  boolean isShadow() {
    return pop.request.batch().width() == Width.SHADOW;
  }

  /** The pop's width: the most partitions that its basket may hold, when it reads this group. */
  private int partitionsMax(Group group) {
    var batch = pop.request.batch();
    int sentOrUnlimited = batch.partitions() <= 0 ? Integer.MAX_VALUE : batch.partitions();
    if (group.conflates()) {
      // Each partition gives one message, so the batch is the width, unless the client sent one.
      int wide = batch.width() == Width.SENT ? sentOrUnlimited : batch.messages();
      return Math.min(wide, Limits.CONFLATED_PARTITIONS_MAX);
    }
    if (batch.width() != Width.AUTOPILOT && batch.width() != Width.SHADOW) {
      return sentOrUnlimited;
    }
    // Autopilot divides the ready list among the waiting pops, unless more partitions wait outside.
    int share =
        group.rotation.hasMore()
            ? batch.messages()
            : Math.ceilDiv(group.rotation.size(), Math.max(1, GroupPops.of(group).parked.size()));
    // Cursors that an earlier try is reading have left the ready list, so keep that try's width.
    width = Math.clamp(Math.max(share, pop.reads.width(group)), 1, batch.messages());
    widths.put(group, width);
    return isShadow() ? sentOrUnlimited : width;
  }

  /** Asks for an offer. A held cursor (leased, fetching, paused) lines up again once it is free. */
  void claim(GroupCursor cursor) {
    if (basket.isClosed() || cursor.isHeld() || waitsForCapacity(cursor)) {
      return;
    }
    if (!cursor.fetched().isEmpty()) {
      basket.allowFetched(
          Segment.bytesOf(cursor.fetched()), Math.min(RESPONSE_BYTES_MAX, pressure.popBytesMax()));
    }
    cursor.skipDeleted();
    cursors.leasingOf(cursor).offer(cursor, basket);
  }

  /**
   * Ends the collecting. False when there is no offer, or the pop waits for its reads or for
   * memory; the cursors are then ready for others.
   */
  boolean finishCollecting(long nowMicros) {
    var reading = basket.reading;
    var offers = basket.offers;
    if (!reading.isEmpty()) {
      pop.reads.addRound(reading, widths, nowMicros);
    }
    // While other tenants overdraw the budget, a pop gets one message, and only if that is small.
    pop.metLargeMessage = pressure == Pressure.OVERDRAWN && basket.bytes() > pressure.popBytesMax();
    lacksCapacity |= pop.metLargeMessage;
    if (offers.isEmpty() || pop.metLargeMessage || (basket.mayWaitForReads && !reading.isEmpty())) {
      offers.reversed().forEach(offer -> offer.cursor().group.rotation.putFirst(offer.cursor()));
      return false;
    }
    return true;
  }

  /** Whether only its tenant's budget for responses keeps messages from the pop. */
  boolean awaitsCapacity() {
    return lacksCapacity && basket.reading.isEmpty();
  }
}
