package dev.queencell.client.internal.send;

import dev.queencell.client.PushStatus;
import dev.queencell.client.Receipt;
import dev.queencell.client.SendException;
import dev.queencell.client.SendException.Reason;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * A producer's pending message, from the call of {@code send} until its future completes. The push
 * that took the message may modify it.
 */
public final class PendingMessage {
  /** Covers the message's objects in memory, and its names and quotes in a push. */
  private static final int OVERHEAD_BYTES = 256;

  /** The constructor of {@link SendException}, which is not public. */
  public interface Failure {
    SendException of(
        Reason reason, String text, Throwable cause, String id, boolean outcomeUnknown);
  }

  final Lane.Key key;
  private final Failure failures;
  final CompletableFuture<Receipt> future = new CompletableFuture<>();
  final byte[] payload;

  /** Headers and delay, as fields of a pushed item. */
  final byte[] optionalFields;

  final long sizeBytes;
  final long sentNanos = System.nanoTime();
  final long timeoutMs;

  /** The sender waits for this message, and so needs no halt to keep its order after a failure. */
  boolean isAwaited;

  /** When the producer last stored any message, which restarts the timeout; null if it doesn't. */
  volatile LongSupplier progressNanos;

  private volatile long restartedNanos = sentNanos;

  Lane lane;
  String transactionId;
  boolean outcomeUnknown;

  /** Why the last attempt failed. */
  volatile RuntimeException setback;

  // Guarded by the monitor, so that a withdrawal can determine whether the message may be stored.
  private boolean inRequest;
  private boolean withdrawn;

  private Receipt receipt;
  private SendException failure;

  public PendingMessage(
      String queue,
      String partition,
      String transactionId,
      byte[] payload,
      byte[] optionalFields,
      long timeoutMs,
      Failure failures) {
    key = new Lane.Key(queue, partition);
    this.failures = failures;
    this.timeoutMs = timeoutMs;
    this.optionalFields = optionalFields;
    this.transactionId = "".equals(transactionId) ? null : transactionId;
    this.payload = payload;
    long names = (long) key.queue().length() + key.partition().length();
    sizeBytes =
        OVERHEAD_BYTES
            + names
            + payload.length
            + optionalFields.length
            + (transactionId == null ? 0 : transactionId.length());
  }

  static long sizeBytes(List<PendingMessage> batch) {
    long bytes = 0;
    for (var message : batch) {
      bytes += message.sizeBytes;
    }
    return bytes;
  }

  long leftMs(long nowNanos) {
    return timeoutMs - TimeUnit.NANOSECONDS.toMillis(nowNanos - sinceNanos());
  }

  private long sinceNanos() {
    var progress = progressNanos;
    long last = progress == null ? restartedNanos : progress.getAsLong();
    return last - sentNanos > 0 ? last : sentNanos;
  }

  /** For a message that its own queue holds back, and so does not just wait for its turn. */
  void ignoreProgress() {
    restartedNanos = sinceNanos();
    progressNanos = null;
  }

  /** False when the message has been withdrawn, and must not be sent. */
  synchronized boolean enterRequest() {
    inRequest = !withdrawn;
    return inRequest;
  }

  /** Call it once the request's outcome is recorded in the message. */
  synchronized void leaveRequest() {
    inRequest = receipt != null;
  }

  /** Prevents further attempts, from any thread; returns the exception for the sender. */
  synchronized SendException withdraw(Reason reason, String text) {
    withdrawn = true;
    return failures.of(reason, text, setback, transactionId, outcomeUnknown || inRequest);
  }

  void succeed(PushStatus status) {
    receipt = new Receipt(transactionId, status);
  }

  /** Fails the message for good, which may halt its lane. */
  void fail(Reason reason, String text, Throwable cause) {
    var where = key.queue() + "/" + key.partition() + ": ";
    failure = failures.of(reason, where + text, cause, transactionId, outcomeUnknown);
    if (!isAwaited && lane.halt == null) {
      lane.halt = failure;
    }
  }

  void failAsHalted() {
    fail(Reason.PARTITION_HALTED, "halted until resumed, after", lane.halt);
  }

  boolean settled() {
    return receipt != null || failure != null;
  }

  /** Completes the future of a settled message, which runs the sender's code. */
  void completeFuture() {
    if (receipt != null) {
      future.complete(receipt);
    } else if (failure != null) {
      future.completeExceptionally(failure);
    }
  }
}
