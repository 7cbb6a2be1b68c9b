package dev.queencell.client.internal.work;

import dev.queencell.client.internal.http.Requests;
import dev.queencell.client.internal.json.PopResponse;

/**
 * The request target of a pop, which a worker resizes for each request.
 *
 * @param queue empty for a pop by namespace or task
 */
public record PopQuery(String target, String queue, String group, long waitMs) {
  /** The server's bound on the acks in the body of a pop. */
  static final int BODY_BYTES_MAX = 64 * 1024;

  /** A proxy keeps a waiting pop's body up to this size, to repeat it after a broker's crash. */
  static final int WAITING_BODY_BYTES_MAX = 2 * 1024;

  public PopQuery with(String name, Object value) {
    var parameter =
        (target.contains("?") ? "&" : "?") + name + "=" + Requests.encode(value.toString());
    return new PopQuery(target + parameter, queue, group, waitMs);
  }

  public PopQuery waitUpTo(long timeoutMs) {
    return new PopQuery(
        with("wait", true).with("timeout", timeoutMs).target, queue, group, timeoutMs);
  }

  PopResponse parse(byte[] response) {
    return new PopResponse(response, queue, group);
  }

  /** Whether the pop commits its messages itself. */
  boolean isAutoAck() {
    return "true".equals(value("autoAck"));
  }

  boolean carriesAcks() {
    return !queue.isEmpty() && !isAutoAck();
  }

  int batchSize() {
    return number("batch", 1);
  }

  /** A response of this size suggests that more jobs wait, though each partition had only one. */
  int fullSize() {
    return Math.min(batchSize(), number("partitions", 1));
  }

  PopQuery withoutWait() {
    return new PopQuery(target.replace("wait=true", "wait=false"), queue, group, 0);
  }

  /** A worker's pop, which makes a new group {@code jobs} unless its queue has a mode. */
  PopQuery ofWorker(int leaseSeconds) {
    return with("leaseSeconds", leaseSeconds).with("defaultDelivery", "jobs");
  }

  /** The same pop with this batch size, unless it has its own. */
  PopQuery withDefaultBatch(int messages) {
    return value("batch") == null ? with("batch", messages) : this;
  }

  /** The same pop with a number lowered to a bound, or set to it where the pop has none. */
  PopQuery atMost(String name, int bound) {
    int own = number(name, 0);
    return own > 0 && own <= bound ? this : with(name, bound);
  }

  /** The same pop with a number raised to a bound, where a pop without the number has 1. */
  PopQuery atLeast(String name, int bound) {
    return number(name, 1) >= bound ? this : with(name, bound);
  }

  private int number(String name, int absent) {
    var value = value(name);
    return value == null ? absent : Integer.parseInt(value);
  }

  /** A parameter's last value, which is the one that the broker takes; null when it has none. */
  private String value(String name) {
    int at = Math.max(target.lastIndexOf("?" + name + "="), target.lastIndexOf("&" + name + "="));
    if (at < 0) {
      return null;
    }
    int end = target.indexOf('&', at + 1);
    return target.substring(at + name.length() + 2, end < 0 ? target.length() : end);
  }
}
