package dev.queencell.client.internal.work;

import dev.queencell.client.AckStatus;
import dev.queencell.client.DeliveryMode;
import dev.queencell.client.PermanentFailureException;
import dev.queencell.client.PostponeException;
import java.io.Serial;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Passes the messages of one pop to a handler, and reports the ack status of each, so that only a
 * message on which the handler failed uses up a retry. In a queue that keeps order, a failure stops
 * the processing of its partition, whose later messages are redelivered; other partitions continue.
 * Used by one thread, except for {@link #giveBackRest}.
 */
final class Delivery {
  /**
   * Signals that the consume loop has cancelled a handler's call, which does not count as a failure
   * of the message.
   */
  static final class CancelledException extends Exception {
    @Serial private static final long serialVersionUID = 1;
  }

  /** The program's handler, or a wrapper around it. */
  public interface Handler {
    void handle(List<Job> messages) throws Exception;
  }

  /** The constructor of {@code JobFailedException}, which is not public. */
  public interface JobFailure {
    RuntimeException of(List<Job> jobs, Throwable cause, boolean isFinal);
  }

  private final List<Job> messages;
  private final boolean leased;
  private final Handler handler;
  private final JobFailure jobFailure;
  private final Consumer<RuntimeException> onFailure;
  private final Consumer<HandlerVerdict> verdicts;

  /** The partitions that a failure has stopped. */
  private final Set<String> ended = ConcurrentHashMap.newKeySet();

  /** How many of the first messages need no further verdict. */
  private volatile int judged;

  Delivery(
      List<Job> messages,
      Handler handler,
      JobFailure jobFailure,
      Consumer<RuntimeException> onFailure,
      Consumer<HandlerVerdict> verdicts) {
    this.messages = messages;
    this.leased = messages.getFirst().isLeased();
    this.handler = handler;
    this.jobFailure = jobFailure;
    this.onFailure = onFailure;
    this.verdicts = verdicts;
  }

  /** Hands over all messages at once, and after a failure one by one. */
  void together(BooleanSupplier stopped) {
    // A redelivered batch has failed before. Without a lease, nothing is handled twice.
    boolean suspect = messages.stream().anyMatch(message -> message.deliveryAttempt() > 1);
    if (leased && (suspect || messages.size() == 1 || stopped.getAsBoolean())) {
      oneByOne(stopped);
      return;
    }
    var failure = failureOf(messages);
    if (failure == null) {
      messages.forEach(message -> report(message, AckStatus.COMPLETED, null));
    } else if (leased && failure instanceof PostponeException) {
      retryAll(failure);
    } else if (leased && failure instanceof TimeoutException && stopped.getAsBoolean()) {
      // This counts the delivery, so that a batch whose handler hangs comes again one by one.
      retryAll(failure);
    } else if (leased) {
      oneByOne(stopped);
    }
    judged = messages.size();
  }

  /** In a span, the verdict on the first message covers the later ones. */
  private void retryAll(Throwable failure) {
    var partitions = new HashSet<String>();
    for (var message : messages) {
      if (!message.isCompleted()
          && (partitions.add(message.partitionId()) || message.delivery() != DeliveryMode.SPAN)) {
        report(message, AckStatus.RETRY, failure);
      }
    }
  }

  /** Hands over message after message; once {@code stopped}, the rest is given back. */
  void oneByOne(BooleanSupplier stopped) {
    for (int i = 0; i < messages.size(); judged = ++i) {
      var message = messages.get(i);
      if (!leased) {
        failureOf(List.of(message));
      } else if (ended.contains(message.partitionId())) {
        // The failure has ended the lease of a whole span, and of nothing else in another mode.
        if (message.delivery() == DeliveryMode.ORDERED) {
          report(message, AckStatus.RETRY, null);
        }
      } else if (!completes(message, stopped) && message.delivery() != DeliveryMode.SHARED) {
        ended.add(message.partitionId());
      }
    }
  }

  /** Gives back the messages that have no verdict yet, even one whose handler still runs. */
  void giveBackRest() {
    var spans = new HashSet<>(ended);
    for (var message : messages.subList(judged, messages.size())) {
      // In a span, one ack returns the later messages, and a second would complete the earlier.
      if (leased
          && !message.isCompleted()
          && (message.delivery() != DeliveryMode.SPAN || spans.add(message.partitionId()))) {
        report(message, AckStatus.RETRY, null);
      }
    }
  }

  private boolean completes(Job message, BooleanSupplier stopped) {
    if (!message.isCompleted() && stopped.getAsBoolean()) {
      report(message, AckStatus.RETRY, null);
      return false;
    }
    var failure = message.isCompleted() ? null : failureOf(List.of(message));
    if (message.isCompleted()) {
      // Whatever its handler did afterwards, its partition goes on.
      report(message, AckStatus.COMPLETED, null);
      return true;
    }
    switch (failure) {
      case null -> report(message, AckStatus.COMPLETED, null);
      case CancelledException _ -> report(message, AckStatus.RETRY, null);
      case PostponeException _ -> report(message, AckStatus.RETRY, failure);
      case PermanentFailureException _ ->
          report(message, AckStatus.DEAD_LETTER, Causes.unmarked(failure));
      default -> report(message, AckStatus.FAILED, failure);
    }
    return failure == null;
  }

  /** After a batch has failed, each of its messages gets a call of its own. */
  private boolean isFinal(List<Job> some, Throwable failure) {
    var first = some.getFirst();
    return leased
        && some.size() == 1
        && !first.isCompleted()
        && (failure instanceof PermanentFailureException || first.lastAttempt());
  }

  private void report(Job message, AckStatus status, Throwable error) {
    verdicts.accept(new HandlerVerdict(message, status, error));
  }

  /** Calls the handler; returns what it threw, or null. */
  private Throwable failureOf(List<Job> some) {
    try {
      handler.handle(some);
      return null;
    } catch (CancelledException e) {
      return e;
    } catch (Throwable e) {
      var thrown = Causes.unwrapped(e);
      if (!(leased && thrown instanceof PostponeException)) {
        var cause = Causes.unmarked(thrown);
        onFailure.accept(jobFailure.of(some, cause, isFinal(some, thrown)));
      }
      return thrown;
    } finally {
      // An interrupt that the handler left behind would fail the next handler, and the ack.
      var ignored = Thread.interrupted();
    }
  }
}
