package dev.queencell.client.internal.json;

import dev.queencell.client.AckStatus;
import dev.queencell.client.DeliveryMode;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** The body of a request that acks messages. Its methods are documented in {@code AckBatch}. */
public final class AckBody extends ItemList {
  private static final byte[] TRANSACTION = JsonBytes.ascii("{\"transactionId\":");
  private static final byte[] PARTITION_ID = JsonBytes.ascii(",\"partitionId\":");
  private static final byte[] LEASE_ID = JsonBytes.ascii(",\"leaseId\":");
  private static final byte[] OFFSET = JsonBytes.ascii(",\"offset\":");
  private static final byte[] STATUS = JsonBytes.ascii(",\"status\":\"");
  private static final byte[] PER_MESSAGE = JsonBytes.ascii(",\"retriesPerMessage\":true");
  private static final byte[] GIVE_BACK = JsonBytes.ascii(",\"giveBack\":true");
  private static final byte[] ERROR = JsonBytes.ascii(",\"error\":");

  public AckBody(String group) {
    super(opening(group));
  }

  private static byte[] opening(String group) {
    var json = new JsonBytes(64).raw('{');
    if (!group.isEmpty()) {
      json.raw(JsonBytes.ascii("\"consumerGroup\":")).string(group).raw(',');
    }
    return json.raw(JsonBytes.ascii("\"acknowledgments\":[")).toArray();
  }

  public void add(MessageRow message, AckStatus status, String error) {
    writeItem(next(), message, status, error).raw('}');
  }

  public void complete(List<? extends MessageRow> messages) {
    for (int from = 0, to; from < messages.size(); from = to) {
      var first = messages.get(from);
      to = from + 1;
      while (to < messages.size() && messages.get(to).samePartition(first)) {
        to++;
      }
      var run = messages.subList(from, to);
      if (first.delivery() == DeliveryMode.SPAN && endsWithUniqueId(run)) {
        add(run.getLast(), AckStatus.COMPLETED, null);
      } else {
        run.forEach(message -> add(message, AckStatus.COMPLETED, null));
      }
    }
  }

  /** The broker applies an ack to the first message that has its transaction id. */
  private static boolean endsWithUniqueId(List<? extends MessageRow> run) {
    var last = run.getLast();
    for (int i = run.size() - 2; i >= 0; i--) {
      if (run.get(i).hasSame(MessageRow.TRANSACTION_ID, last)) {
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
  public void addAlone(MessageRow message, AckStatus status, String error, Duration retryDelay) {
    writeItem(next(), message, status, error);
    if (retryDelay != null) {
      json.asciiText(",\"retryDelay\":" + millis(retryDelay));
    }
    json.raw(PER_MESSAGE).raw('}');
  }

  public void giveBack(MessageRow message) {
    writeItem(next(), message, AckStatus.RETRY, null).raw(GIVE_BACK).raw(PER_MESSAGE).raw('}');
  }

  public void postpone(MessageRow message, Duration delay) {
    writeItem(next(), message, AckStatus.RETRY, null);
    json.asciiText(",\"postponeMs\":" + millis(delay)).raw(PER_MESSAGE).raw('}');
  }

  private static int millis(Duration delay) {
    return Math.clamp(TimeUnit.MILLISECONDS.convert(delay), 0, Integer.MAX_VALUE);
  }

  /** Writes an item without its closing brace. */
  static JsonBytes writeItem(JsonBytes json, MessageRow message, AckStatus status, String error) {
    message.writeRaw(json.raw(TRANSACTION), MessageRow.TRANSACTION_ID);
    message.writeRaw(json.raw(PARTITION_ID), MessageRow.PARTITION_ID);
    message.writeRaw(json.raw(LEASE_ID), MessageRow.LEASE_ID);
    if (message.delivery() != DeliveryMode.SPAN) {
      // Messages of one lease may share a transaction id, and finish in any order.
      message.writeRaw(json.raw(OFFSET), MessageRow.OFFSET);
    }
    json.raw(STATUS).asciiText(word(status)).raw('"');
    return error == null ? json : json.raw(ERROR).string(error);
  }

  /** An item that names its group, without its closing brace. */
  public static JsonBytes writeItem(
      JsonBytes json, String group, MessageRow message, AckStatus status, String error) {
    writeItem(json, message, status, error);
    return group.isEmpty() ? json : json.asciiText(",\"consumerGroup\":").string(group);
  }

  public static String word(AckStatus status) {
    return switch (status) {
      case COMPLETED -> "completed";
      case FAILED -> "failed";
      case RETRY -> "retry";
      case DEAD_LETTER -> "dlq";
    };
  }
}
