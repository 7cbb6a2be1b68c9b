package dev.queencell.client;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Builds the body of a request that acknowledges a batch of messages, directly as JSON bytes.
 * Reusable after {@link #clear()}; not thread-safe.
 */
public final class AckBatch extends Batch {
  private static final byte[] TRANSACTION = JsonBytes.ascii("{\"transactionId\":");
  private static final byte[] PARTITION_ID = JsonBytes.ascii(",\"partitionId\":");
  private static final byte[] LEASE_ID = JsonBytes.ascii(",\"leaseId\":");
  private static final byte[] OFFSET = JsonBytes.ascii(",\"offset\":");
  private static final byte[] STATUS = JsonBytes.ascii(",\"status\":\"");
  private static final byte[] PER_MESSAGE = JsonBytes.ascii(",\"retriesPerMessage\":true");
  private static final byte[] GIVE_BACK = JsonBytes.ascii(",\"giveBack\":true");
  private static final byte[] ERROR = JsonBytes.ascii(",\"error\":");

  /**
   * Makes an empty batch.
   *
   * @param group the consumer group that popped; empty means queue mode
   */
  public AckBatch(String group) {
    super(opening(group));
  }

  private static byte[] opening(String group) {
    var json = new JsonBytes(64).raw('{');
    if (!group.isEmpty()) {
      json.raw(JsonBytes.ascii("\"consumerGroup\":")).string(group).raw(',');
    }
    return json.raw(JsonBytes.ascii("\"acknowledgments\":[")).toArray();
  }

  public AckBatch add(PoppedMessage message, AckStatus status) {
    return add(message, status, null);
  }

  /**
   * Adds an ack with a status.
   *
   * @param error the reason, kept with a dead letter; null sends none
   */
  public AckBatch add(PoppedMessage message, AckStatus status, @Nullable String error) {
    var json = next();
    writeItem(json, message, status, error);
    json.raw('}');
    return this;
  }

  /**
   * Completes messages of one pop, in the pop's order. In a {@code span} queue an ack also
   * completes the earlier messages of its partition, so only the last one there gets an item: the
   * batch may have fewer items than messages.
   */
  public AckBatch complete(List<PoppedMessage> messages) {
    for (int from = 0, to; from < messages.size(); from = to) {
      var first = messages.get(from);
      to = from + 1;
      while (to < messages.size() && messages.get(to).samePartition(first)) {
        to++;
      }
      var run = messages.subList(from, to);
      if (first.delivery() == DeliveryMode.SPAN && endsWithUniqueId(run)) {
        add(run.getLast(), AckStatus.COMPLETED);
      } else {
        run.forEach(message -> add(message, AckStatus.COMPLETED));
      }
    }
    return this;
  }

  /** The broker applies an ack to the first message that has its transaction id. */
  private static boolean endsWithUniqueId(List<PoppedMessage> run) {
    var last = run.getLast();
    for (int i = run.size() - 2; i >= 0; i--) {
      if (run.get(i).hasSame(PoppedMessage.TRANSACTION_ID, last)) {
        return false;
      }
    }
    return true;
  }

  /**
   * Adds an ack that concerns only this message: the failures of the messages that the same batch
   * completes before it do not count against it.
   *
   * @param retryDelay replaces the queue's backoff; null keeps it
   */
  void addAlone(PoppedMessage message, AckStatus status, String error, Duration retryDelay) {
    var json = next();
    writeItem(json, message, status, error);
    if (retryDelay != null) {
      json.asciiText(",\"retryDelay\":" + millis(retryDelay));
    }
    json.raw(PER_MESSAGE).raw('}');
  }

  /**
   * Gives back a message whose processing has not started, which costs it no retry and no backoff.
   * In a {@code span} queue the later messages of its partition go back too.
   */
  public AckBatch giveBack(PoppedMessage message) {
    var json = next();
    writeItem(json, message, AckStatus.RETRY, null);
    json.raw(GIVE_BACK).raw(PER_MESSAGE).raw('}');
    return this;
  }

  /**
   * Has a message delivered again after a delay of at least a second, which costs it no retry. A
   * partition that keeps order waits too.
   */
  public AckBatch postpone(PoppedMessage message, Duration delay) {
    var json = next();
    writeItem(json, message, AckStatus.RETRY, null);
    json.asciiText(",\"postponeMs\":" + millis(delay)).raw(PER_MESSAGE).raw('}');
    return this;
  }

  private static int millis(Duration delay) {
    return Math.clamp(TimeUnit.MILLISECONDS.convert(delay), 0, Integer.MAX_VALUE);
  }

  /** Writes an item up to, without, its closing brace. */
  static void writeItem(JsonBytes json, PoppedMessage message, AckStatus status, String error) {
    json.raw(TRANSACTION);
    message.writeRaw(json, PoppedMessage.TRANSACTION_ID);
    json.raw(PARTITION_ID);
    message.writeRaw(json, PoppedMessage.PARTITION_ID);
    json.raw(LEASE_ID);
    message.writeRaw(json, PoppedMessage.LEASE_ID);
    writeOffset(json, message);
    json.raw(STATUS).asciiText(status.word()).raw('"');
    if (error != null) {
      json.raw(ERROR).string(error);
    }
  }

  /** Messages of one lease may share a transaction id, and in a work queue finish in any order. */
  private static void writeOffset(JsonBytes json, PoppedMessage message) {
    if (message.delivery() != DeliveryMode.SPAN) {
      message.writeRaw(json.raw(OFFSET), PoppedMessage.OFFSET);
    }
  }

  /** Empties it for the next request. */
  public AckBatch clear() {
    empty();
    return this;
  }
}
