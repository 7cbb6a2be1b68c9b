package dev.queencell.broker.features.sqs;

import static dev.queencell.api.sqs.SqsError.INVALID_PARAMETER_VALUE;
import static dev.queencell.api.sqs.SqsError.RECEIPT_HANDLE_IS_INVALID;

import dev.queencell.api.sqs.SqsException;
import dev.queencell.broker.engine.HandleOutcome;
import dev.queencell.broker.engine.Received.Handle;
import dev.queencell.broker.engine.Received.VisibilityChange;
import dev.queencell.broker.engine.SqsCommands.SqsQueue;
import dev.queencell.broker.writer.calls.SqsCalls;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.UUID;
import java.util.zip.CRC32C;

/**
 * Encodes and decodes SQS receipt handles, and handles the actions that take one: deleting a
 * message and changing its visibility.
 *
 * <p>A handle consists of the message's partition, offset and lease id, with a checksum that also
 * covers the queue's name. Nothing is stored for a handle, so it survives a restart. It need not be
 * secret, since the engine searches only the queues of the caller's tenant. Does not block.
 * Thread-safe.
 */
record Receipts(SqsCalls calls) {
  private static final int ADDRESS_BYTES = 5 * Long.BYTES;
  private static final int HANDLE_BYTES = ADDRESS_BYTES + Integer.BYTES;

  static String text(String queueName, Handle handle) {
    var bytes = ByteBuffer.allocate(HANDLE_BYTES);
    put(bytes, handle.partitionId()).putLong(handle.offset());
    put(bytes, handle.leaseId()).putInt(checksum(queueName, bytes.array()));
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes.array());
  }

  private static ByteBuffer put(ByteBuffer bytes, UUID id) {
    return bytes.putLong(id.getMostSignificantBits()).putLong(id.getLeastSignificantBits());
  }

  /** Parses a receipt handle; refuses any text that a receive from this queue did not return. */
  static Handle parse(String queueName, String text) {
    ByteBuffer bytes;
    try {
      bytes = ByteBuffer.wrap(Base64.getUrlDecoder().decode(text));
    } catch (IllegalArgumentException e) {
      bytes = ByteBuffer.allocate(0);
    }
    if (bytes.remaining() != HANDLE_BYTES
        || bytes.getInt(ADDRESS_BYTES) != checksum(queueName, bytes.array())) {
      throw RECEIPT_HANDLE_IS_INVALID.because(
          Texts.quoted(text) + " is not a receipt handle of this queue.");
    }
    return new Handle(
        new UUID(bytes.getLong(), bytes.getLong()),
        bytes.getLong(),
        new UUID(bytes.getLong(), bytes.getLong()));
  }

  private static int checksum(String queueName, byte[] handle) {
    var crc = new CRC32C();
    crc.update(queueName.getBytes(StandardCharsets.UTF_8));
    crc.update(handle, 0, ADDRESS_BYTES);
    return (int) crc.getValue();
  }

  void delete(ActionCall call, SqsQueue queue, Parameters parameters) {
    var entries = Batch.entries(call.action, parameters);
    var batch = Batch.read(call.action, entries, entry -> handle(queue, entry));
    call.then(
        calls.complete(queue, batch.map(handle -> handle)),
        outcomes -> respond(call, queue, batch, outcomes));
  }

  void changeVisibility(ActionCall call, SqsQueue queue, Parameters parameters) {
    var entries = Batch.entries(call.action, parameters);
    var batch = Batch.read(call.action, entries, entry -> hiding(queue, entry));
    call.then(
        calls.hide(queue, batch.map(hiding -> hiding), Attribute.VISIBILITY_TIMEOUT.max),
        outcomes -> respond(call, queue, batch, outcomes));
  }

  private static Handle handle(SqsQueue queue, Parameters entry) {
    return parse(queue.name(), entry.required("ReceiptHandle"));
  }

  private static VisibilityChange hiding(SqsQueue queue, Parameters entry) {
    var timeout = Attribute.VISIBILITY_TIMEOUT;
    int seconds = entry.number(timeout.wireName, timeout.min, timeout.max, -1);
    if (seconds < 0) {
      throw Parameters.missing(timeout.wireName);
    }
    return new VisibilityChange(handle(queue, entry), seconds);
  }

  private static void respond(
      ActionCall call, SqsQueue queue, Batch<?> batch, List<HandleOutcome> outcomes) {
    if (outcomes.contains(HandleOutcome.NO_QUEUE)) {
      throw ActionCall.noSuchQueue(queue.name());
    }
    call.respond(
        batch.write(call.result(), outcomes, one -> refusal(call, queue, one), (_, _) -> {}));
  }

  /** Programs recognise a stale handle by its code in a batch, and by AWS's phrase otherwise. */
  private static SqsException refusal(ActionCall call, SqsQueue queue, HandleOutcome outcome) {
    var stale = Batch.isBatch(call.action) ? RECEIPT_HANDLE_IS_INVALID : INVALID_PARAMETER_VALUE;
    return switch (outcome) {
      case DONE -> null;
      case NO_QUEUE -> ActionCall.noSuchQueue(queue.name());
      case NOT_HELD ->
          stale.because(
              "Message does not exist or is not available for visibility timeout change.");
      case EXPIRED -> stale.because("The receipt handle has expired.");
      case TOO_LONG ->
          INVALID_PARAMETER_VALUE.because(
              "The VisibilityTimeout would end more than 12 hours after the receive.");
    };
  }
}
