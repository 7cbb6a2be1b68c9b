package dev.queencell.client;

import java.io.Serial;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Gives messages of one pop to a handler, and tells their verdicts, so that only a message on which
 * the handler failed is charged. Where a queue keeps an order, a failure ends the work on its
 * partition, whose later messages come again; other partitions go on. Used by one thread.
 */
final class Delivery {
  private static final int FRAMES_MAX = 5;

  /** The loop has ended a handler's call, which is not the message's fault. */
  static final class CancelledException extends Exception {
    @Serial private static final long serialVersionUID = 1;
  }

  /** The ack that a message is due; {@code error} is null unless it failed. */
  record Verdict(PoppedMessage message, AckStatus status, Throwable error) {
    void addTo(AckBatch acks) {
      if (status == AckStatus.COMPLETED) {
        acks.add(message, status);
      } else if (status == AckStatus.RETRY) {
        acks.giveBack(message);
      } else {
        var delay = error instanceof RetryLaterException later ? later.delay() : null;
        acks.addAlone(message, status, describe(error), delay);
      }
    }
  }

  private final List<PoppedMessage> messages;
  private final boolean leased;
  private final Consumption.Handler handler;
  private final Consumer<RuntimeException> onFailure;
  private final Consumer<Verdict> verdicts;

  Delivery(
      List<PoppedMessage> messages,
      Consumption.Handler handler,
      Consumer<RuntimeException> onFailure,
      Consumer<Verdict> verdicts) {
    this.messages = messages;
    this.leased = !messages.getFirst().leaseId().isEmpty();
    this.handler = handler;
    this.onFailure = onFailure;
    this.verdicts = verdicts;
  }

  /** Hands over all messages at once, and after a failure one by one. */
  void together(BooleanSupplier stopped) {
    // A batch that comes again has failed before. Without a lease, nothing is handled twice.
    boolean suspect = messages.stream().anyMatch(message -> message.deliveryAttempt() > 1);
    if (leased && (suspect || messages.size() == 1 || stopped.getAsBoolean())) {
      oneByOne(stopped);
    } else if (failureOf(messages) == null) {
      messages.forEach(message -> tell(message, AckStatus.COMPLETED, null));
    } else if (leased) {
      oneByOne(stopped);
    }
  }

  /** Hands over message after message; once {@code stopped}, the rest is given back. */
  void oneByOne(BooleanSupplier stopped) {
    var ended = new HashSet<String>();
    for (var message : messages) {
      if (!leased) {
        failureOf(List.of(message));
      } else if (ended.contains(message.partitionId())) {
        // The failure has ended the lease of a whole span, and of nothing else in another mode.
        if (message.delivery() == DeliveryMode.ORDERED) {
          tell(message, AckStatus.RETRY, null);
        }
      } else if (!completes(message, stopped) && message.delivery() != DeliveryMode.SHARED) {
        ended.add(message.partitionId());
      }
    }
  }

  private boolean completes(PoppedMessage message, BooleanSupplier stopped) {
    if (stopped.getAsBoolean()) {
      tell(message, AckStatus.RETRY, null);
      return false;
    }
    var failure = failureOf(List.of(message));
    if (failure instanceof CancelledException) {
      tell(message, AckStatus.RETRY, null);
    } else {
      tell(message, failure == null ? AckStatus.COMPLETED : AckStatus.FAILED, failure);
    }
    return failure == null;
  }

  private void tell(PoppedMessage message, AckStatus status, Throwable error) {
    verdicts.accept(new Verdict(message, status, error));
  }

  /** The error and its innermost frames outside the JDK, for the dead letter. */
  private static String describe(Throwable error) {
    return Arrays.stream(error.getStackTrace())
        .filter(frame -> !"java.base".equals(frame.getModuleName()))
        .limit(FRAMES_MAX)
        .map(frame -> "\n  at " + frame)
        .collect(Collectors.joining("", error.toString(), ""));
  }

  /** Calls the handler; returns what it threw, or null. */
  private Throwable failureOf(List<PoppedMessage> some) {
    try {
      handler.handle(some);
      return null;
    } catch (CancelledException e) {
      return e;
    } catch (Throwable e) {
      onFailure.accept(new IllegalStateException("handler failed: " + e, e));
      return e;
    } finally {
      // An interrupt that the handler left behind would fail the next handler, and the ack.
      var ignored = Thread.interrupted();
    }
  }
}
