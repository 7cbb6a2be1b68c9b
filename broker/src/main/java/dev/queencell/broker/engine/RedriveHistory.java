package dev.queencell.broker.engine;

import dev.queencell.broker.storage.Slice;
import dev.queencell.platform.Json;
import java.util.List;
import java.util.UUID;
import java.util.regex.Pattern;
import tools.jackson.databind.node.ObjectNode;

/**
 * The history of an SQS message across moves to and from dead-letter queues (redrives). Also builds
 * the message that such a move appends.
 *
 * <p>A message in a dead-letter queue carries its history in its stored headers: the queue that it
 * came from, its receives there, and its times. So the writer moves a message without looking into
 * its payload, and consumers of the native (non-SQS) API see that history too. A native push may
 * set these headers to anything, so what can't be read counts as absent.
 */
public final class RedriveHistory {
  private static final String SOURCE = "sqs-source-queue";
  private static final String RECEIVES = "sqs-receives";
  private static final String SENT_MS = "sqs-sent-ms";
  private static final String FIRST_RECEIVE_MS = "sqs-first-receive-ms";
  private static final List<String> HISTORY = List.of(SOURCE, RECEIVES, SENT_MS, FIRST_RECEIVE_MS);
  private static final Pattern WHOLE_NUMBER = Pattern.compile("[0-9]{1,18}");
  private static final int MICROS_PER_MS = 1_000;

  private final String queueName;
  private final Received received;
  private final ObjectNode headers;

  /** The history of a message that is in the named queue now. */
  public RedriveHistory(String queueName, Received received) {
    this.queueName = queueName;
    this.received = received;
    var stored = received.headers();
    this.headers = stored == null ? Json.object() : Json.readObjectOrEmpty(stored.toBytes());
  }

  /** The queue that has redriven the message; empty for a message that was sent here. */
  public String sourceQueue() {
    return headers.path(SOURCE).stringValue("");
  }

  /** The receives in this queue and in those before it. */
  public long receives() {
    return number(RECEIVES, 0) + received.deliveries();
  }

  public long sentMs() {
    return number(SENT_MS, wallMs(received.createdAtMicros()));
  }

  public long firstReceiveMs() {
    return number(FIRST_RECEIVE_MS, wallMs(received.firstDeliveredMicros()));
  }

  /** The same message in a dead-letter queue. */
  public PushItem redriven(String target) {
    var history = headers.deepCopy().put(SOURCE, queueName);
    history.put(RECEIVES, Long.toString(receives()));
    if (receives() > 0) {
      history.put(FIRST_RECEIVE_MS, Long.toString(firstReceiveMs()));
    }
    if (!isFifo()) {
      history.put(SENT_MS, Long.toString(sentMs()));
    }
    return item(target, received.frame().id(), history);
  }

  /** A move task's copy of the message: the same content, without the redrive's headers. */
  public PushItem renewed(String destination) {
    return item(destination, null, headers.deepCopy().without(HISTORY));
  }

  private long number(String header, long absent) {
    var text = headers.path(header).stringValue("");
    return WHOLE_NUMBER.matcher(text).matches() ? Long.parseLong(text) : absent;
  }

  private long wallMs(long micros) {
    return received.timeline().wallMicros(micros) / MICROS_PER_MS;
  }

  private boolean isFifo() {
    return SqsCommands.isFifo(queueName);
  }

  /** The name of the partition to which a message of a queue's partition moves. */
  public static String partitionAfterMove(String queueName, String partition) {
    boolean wasDelayed =
        !SqsCommands.isFifo(queueName) && partition.startsWith(DelayPartitions.PREFIX);
    return wasDelayed ? PushItem.DEFAULT_PARTITION : partition;
  }

  private PushItem item(String queue, UUID id, ObjectNode newHeaders) {
    return new PushItem(
        queue,
        partitionAfterMove(queueName, received.partition()),
        null,
        received.frame().producer(),
        received.payload(),
        id,
        0,
        newHeaders.isEmpty() ? null : Slice.of(Json.bytes(newHeaders)),
        received.frame().isSqs(),
        null);
  }
}
