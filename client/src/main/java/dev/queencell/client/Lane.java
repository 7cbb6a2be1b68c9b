package dev.queencell.client;

import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;

/** A producer's messages for one partition. The {@link Outbox}'s lock guards the lane. */
final class Lane {
  /** Every send looks one up; with the quick compiler, a record's own methods are slow. */
  record Key(String queue, String partition) {
    @Override
    public boolean equals(Object other) {
      return other instanceof Key key && queue.equals(key.queue) && partition.equals(key.partition);
    }

    @Override
    public int hashCode() {
      return 31 * queue.hashCode() + partition.hashCode();
    }
  }

  final Key key;
  final ArrayDeque<Message> waiting = new ArrayDeque<>();

  /** Whether a push holds the lane. */
  boolean taken;

  long sent;
  long answered;

  /** The first failure, after which nothing of this lane leaves; set by the push that holds it. */
  volatile SendException halt;

  Lane(Key key) {
    this.key = key;
  }

  /** One message, from its send to its answer. The push that took the message may change it. */
  static final class Message {
    /** Covers the message's objects in memory, and its names and quotes in a push. */
    private static final int OVERHEAD_BYTES = 256;

    final CompletableFuture<Receipt> future = new CompletableFuture<>();
    final byte[] payload;

    /** Headers and delay, as fields of a pushed item. */
    final byte[] optionalFields;

    final long sizeBytes;
    Lane lane;
    long sentNanos;
    String transactionId;
    boolean outcomeUnknown;

    /** Why the last attempt failed. */
    RuntimeException setback;

    private Receipt receipt;
    private SendException failure;

    Message(Key key, String transactionId, byte[] payload, byte[] optionalFields) {
      this.optionalFields = optionalFields;
      this.transactionId = transactionId;
      this.payload = payload;
      long names = (long) key.queue().length() + key.partition().length();
      sizeBytes =
          OVERHEAD_BYTES
              + names
              + payload.length
              + optionalFields.length
              + (transactionId == null ? 0 : transactionId.length());
    }

    void succeed(PushStatus status) {
      receipt = new Receipt(transactionId, status);
    }

    /** Gives the message up, and halts its lane. */
    void fail(SendException.Reason reason, String text, Throwable cause) {
      var where = lane.key.queue() + "/" + lane.key.partition() + ": ";
      failure = new SendException(reason, where + text, cause, transactionId, outcomeUnknown);
      if (lane.halt == null) {
        lane.halt = failure;
      }
    }

    void failAsHalted() {
      fail(SendException.Reason.PARTITION_HALTED, "halted until resumed, after", lane.halt);
    }

    boolean settled() {
      return receipt != null || failure != null;
    }

    /** Completes the future of a settled message, which runs the sender's code. */
    void answer() {
      if (receipt != null) {
        future.complete(receipt);
      } else if (failure != null) {
        future.completeExceptionally(failure);
      }
    }
  }
}
