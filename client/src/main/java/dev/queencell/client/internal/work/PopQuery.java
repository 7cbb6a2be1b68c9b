package dev.queencell.client.internal.work;

import dev.queencell.client.internal.http.Requests;
import dev.queencell.client.internal.json.PopResponse;

/**
 * A pop's request. Its numbers are 0 unless they are set.
 *
 * @param fixedTarget the path, and the parameters that a worker neither reads nor changes
 * @param queue empty for a pop by namespace or task
 * @param partitions negative for any number
 */
public record PopQuery(
    String fixedTarget,
    String queue,
    String group,
    boolean isAutoAck,
    int batch,
    int partitions,
    long waitMs) {
  /** The server's bound on the acks in the body of a pop. */
  static final int BODY_BYTES_MAX = 64 * 1024;

  /** A proxy keeps a waiting pop's body up to this size, to repeat it after a broker's crash. */
  static final int WAITING_BODY_BYTES_MAX = 2 * 1024;

  public PopQuery with(String name, Object value) {
    var target = appended(fixedTarget, name, Requests.encode(value.toString()));
    return new PopQuery(target, queue, group, isAutoAck, batch, partitions, waitMs);
  }

  public PopQuery withGroup(String name) {
    var target = with("consumerGroup", name).fixedTarget;
    return new PopQuery(target, queue, name, isAutoAck, batch, partitions, waitMs);
  }

  public PopQuery withAutoAck() {
    var target = with("autoAck", true).fixedTarget;
    return new PopQuery(target, queue, group, true, batch, partitions, waitMs);
  }

  public PopQuery withSize(int messages, int ofPartitions) {
    return new PopQuery(fixedTarget, queue, group, isAutoAck, messages, ofPartitions, waitMs);
  }

  public PopQuery waitUpTo(long timeoutMs) {
    return new PopQuery(fixedTarget, queue, group, isAutoAck, batch, partitions, timeoutMs);
  }

  /** A worker's pop, which makes a new group {@code jobs} unless its queue has a mode. */
  PopQuery ofWorker(int leaseSeconds, int defaultBatch) {
    return with("leaseSeconds", leaseSeconds)
        .with("defaultDelivery", "jobs")
        .withSize(batch > 0 ? batch : defaultBatch, partitions);
  }

  boolean carriesAcks() {
    return !queue.isEmpty() && !isAutoAck;
  }

  public String target() {
    var target = batch > 0 ? appended(fixedTarget, "batch", batch) : fixedTarget;
    target = partitions != 0 ? appended(target, "partitions", Math.max(0, partitions)) : target;
    return waitMs > 0 ? appended(target, "wait=true&timeout", waitMs) : target;
  }

  PopResponse parse(byte[] response) {
    return new PopResponse(response, queue, group);
  }

  private static String appended(String target, String name, Object value) {
    return target + (target.contains("?") ? "&" : "?") + name + "=" + value;
  }
}
