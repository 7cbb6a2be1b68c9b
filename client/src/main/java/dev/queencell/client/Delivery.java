package dev.queencell.client;

import java.util.HashSet;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Gives the messages of one pop to a handler, and collects their acks, so that only a message on
 * which the handler failed is charged. A failure ends the work on its partition, whose later
 * messages come again in order; other partitions go on. Used by one thread.
 */
final class Delivery {
  private final List<PoppedMessage> messages;
  private final boolean leased;
  private final Consumption.Handler handler;
  private final Consumer<RuntimeException> onFailure;
  private final AckBatch acks;

  Delivery(
      PopResult popped,
      String group,
      Consumption.Handler handler,
      Consumer<RuntimeException> onFailure) {
    this.messages = popped.messages();
    this.leased = !popped.leaseId().isEmpty();
    this.handler = handler;
    this.onFailure = onFailure;
    this.acks = new AckBatch(group);
  }

  /** Hands over all messages at once, and after a failure one by one. */
  AckBatch together(BooleanSupplier stopped) {
    // A batch that comes again has failed before. Without a lease, nothing is handled twice.
    boolean suspect = messages.stream().anyMatch(message -> message.deliveryAttempt() > 1);
    if (leased && (suspect || messages.size() == 1)) {
      return oneByOne(stopped);
    }
    if (failureOf(messages) != null) {
      return leased ? oneByOne(stopped) : acks;
    }
    messages.forEach(message -> acks.add(message, AckStatus.COMPLETED));
    return acks;
  }

  /** Hands over message after message; once {@code stopped}, the rest is given back. */
  AckBatch oneByOne(BooleanSupplier stopped) {
    var ended = new HashSet<String>();
    for (var message : messages) {
      if (!leased) {
        failureOf(List.of(message));
      } else if (!ended.contains(message.partitionId()) && !completes(message, stopped)) {
        ended.add(message.partitionId());
      }
    }
    return acks;
  }

  private boolean completes(PoppedMessage message, BooleanSupplier stopped) {
    if (stopped.getAsBoolean()) {
      acks.addAlone(message, AckStatus.RETRY, null);
      return false;
    }
    var failure = failureOf(List.of(message));
    if (failure == null) {
      acks.add(message, AckStatus.COMPLETED);
    } else {
      acks.addAlone(message, AckStatus.FAILED, failure);
    }
    return failure == null;
  }

  /** Calls the handler; returns the text of what it threw, or null. */
  private String failureOf(List<PoppedMessage> some) {
    try {
      handler.handle(some);
      return null;
    } catch (Throwable e) {
      onFailure.accept(new IllegalStateException("handler failed: " + e, e));
      return e.toString();
    } finally {
      // An interrupt that the handler left behind would fail the next handler, and the ack.
      var ignored = Thread.interrupted();
    }
  }
}
