package dev.queencell.broker.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.engine.EngineFixture.Got;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * A model of one consumer group on one partition, which checks every delivery against the queue's
 * guarantees. It sees only requests and responses, and treats a request without a response as
 * possibly executed. Times are in milliseconds.
 */
final class DeliveryModel {
  /** Leases are stored in whole milliseconds. */
  private static final long TOLERANCE_MS = 2;

  /**
   * A queue's guarantees beyond durability and exclusive leases; a limit of 0 is none.
   *
   * @param concurrency messages that may be leased at once
   * @param rate deliveries in any window of {@code rateMs}
   */
  record Promises(int concurrency, int rate, long rateMs) {}

  private static final class Message {
    String text;
    String leaseId = "";
    long heldUntilMs = Long.MIN_VALUE;

    /** Acknowledgements that were sent and not refused. */
    int completions;

    boolean completed;
  }

  private record Delivery(Got message, long atMs) {}

  private final Promises promises;
  private final Map<Long, Message> messages = new TreeMap<>();
  private final Map<String, Long> offsets = new HashMap<>();
  private final List<Delivery> deliveries = new ArrayList<>();

  DeliveryModel(Promises promises) {
    this.promises = promises;
  }

  /**
   * Records that a pop returned these messages of the partition, leased at an instant.
   *
   * @param inOrder no message may be delivered before all earlier ones are completed
   */
  void delivered(List<Got> batch, boolean inOrder, long atMs, long leaseMs) {
    if (inOrder) {
      checkOrder(batch);
    }
    for (var got : batch) {
      var message = messages.computeIfAbsent(got.offset(), _ -> new Message());
      assertEquals(
          got.offset(), offsets.computeIfAbsent(got.text(), _ -> got.offset()), "stored twice");
      assertTrue(
          message.text == null || message.text.equals(got.text()), "one offset, two messages");
      assertFalse(message.completed, "delivered after its acknowledgement: " + got.text());
      assertFalse(isHeld(message, atMs), "held by two consumers: " + got.text());
      message.text = got.text();
      message.leaseId = got.leaseId();
      message.heldUntilMs = atMs + leaseMs;
      deliveries.add(new Delivery(got, atMs));
    }
    checkLimits(atMs);
  }

  private void checkOrder(List<Got> batch) {
    long offset = 0;
    for (var got : batch) {
      for (; offset < got.offset(); offset++) {
        var earlier = messages.get(offset);
        assertTrue(earlier != null && earlier.completions > 0, "skipped: offset " + offset);
      }
      assertEquals(offset++, got.offset(), "out of order");
    }
  }

  private void checkLimits(long atMs) {
    if (promises.concurrency() > 0) {
      long held = messages.values().stream().filter(message -> isHeld(message, atMs)).count();
      assertTrue(held <= promises.concurrency(), "above the concurrency: " + held);
    }
    if (promises.rate() > 0 && deliveries.size() > promises.rate()) {
      long sinceMs = atMs - deliveries.get(deliveries.size() - 1 - promises.rate()).atMs();
      assertTrue(
          sinceMs >= promises.rateMs() - TOLERANCE_MS, "above the rate, in " + sinceMs + " ms");
    }
  }

  private static boolean isHeld(Message message, long atMs) {
    return atMs + TOLERANCE_MS < message.heldUntilMs;
  }

  /** Records the success of a renewal that was requested at an instant. */
  void renewed(Got got, long atMs, long leaseMs) {
    var message = messages.get(got.offset());
    if (message.leaseId.equals(got.leaseId()) && isHeld(message, atMs)) {
      message.heldUntilMs = Math.max(message.heldUntilMs, atMs + leaseMs);
    }
  }

  /** Whether the consumer's lease is surely still running. */
  boolean holds(Got got, long atMs) {
    var message = messages.get(got.offset());
    return message.leaseId.equals(got.leaseId()) && isHeld(message, atMs);
  }

  /** Whether the message has been delivered under another lease since. */
  boolean isSuperseded(Got got) {
    return !messages.get(got.offset()).leaseId.equals(got.leaseId());
  }

  /** The consumer works on the message no more. */
  void letGo(Got got) {
    var message = messages.get(got.offset());
    if (message.leaseId.equals(got.leaseId())) {
      message.heldUntilMs = Long.MIN_VALUE;
    }
  }

  /** The message never reached its consumer, or is given back, so it counts as no delivery. */
  void givenBack(Got got) {
    letGo(got);
    deliveries.removeIf(delivery -> delivery.message().equals(got));
  }

  /** An acknowledgement that ends the message was sent. */
  void completing(Got got) {
    messages.get(got.offset()).completions++;
  }

  /** Records the response to that acknowledgement. */
  void completed(Got got, boolean success) {
    var message = messages.get(got.offset());
    message.completed |= success;
    message.completions -= success ? 0 : 1;
  }

  /** Checks a drained partition against the texts whose pushes were confirmed. */
  void checkDrained(Set<String> stored) {
    for (var text : stored) {
      var offset = offsets.get(text);
      assertTrue(offset != null && messages.get(offset).completions > 0, "lost: " + text);
    }
  }
}
