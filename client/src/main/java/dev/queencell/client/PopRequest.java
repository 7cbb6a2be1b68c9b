package dev.queencell.client;

/**
 * A request to pop (receive) messages, in one of three forms: from a queue ({@link #fromQueue}),
 * from one partition ({@link #fromPartition}) or from whatever queues match a namespace and task
 * ({@link #discover}). Build it once and send it often: the request line is made once. Immutable.
 */
public final class PopRequest {
  /** The server's bound on the acks in the body of a pop. */
  static final int BODY_BYTES_MAX = 64 * 1024;

  /** A proxy keeps a waiting pop's body up to this size, to repeat it after a broker's crash. */
  static final int WAITING_BODY_BYTES_MAX = 2 * 1024;

  private static final String ROOT = "/api/v1/pop";

  private final String target;
  private final String queue;
  private final String group;
  private final long waitMs;

  private PopRequest(String target, String queue, String group, long waitMs) {
    this.queue = queue;
    this.target = target;
    this.group = group;
    this.waitMs = waitMs;
  }

  /** Any partitions of one queue, as the broker chooses. */
  public static PopRequest fromQueue(String queue) {
    return new PopRequest(ROOT + "/queue/" + Requests.encode(queue), queue, "", 0);
  }

  /** Exactly one partition. */
  public static PopRequest fromPartition(String queue, String partition) {
    return new PopRequest(
        ROOT + "/queue/" + Requests.encode(queue) + "/partition/" + Requests.encode(partition),
        queue,
        "",
        0);
  }

  /** All queues with this namespace and task; one of the two may be empty, meaning any. */
  public static PopRequest discover(String namespace, String task) {
    var request = new PopRequest(ROOT, "", "", 0);
    if (!namespace.isEmpty()) {
      request = request.with("namespace", namespace);
    }
    return task.isEmpty() ? request : request.with("task", task);
  }

  /** For a consumer group; without one, the default group (queue mode) is used. */
  public PopRequest group(String name) {
    return new PopRequest(with("consumerGroup", name).target, queue, name, waitMs);
  }

  /**
   * At most this many messages over all partitions; by default 1, or 200 with auto-ack or
   * conflation.
   */
  public PopRequest batch(int messages) {
    return with("batch", Integer.toString(messages));
  }

  /** At most this many partitions. */
  public PopRequest partitions(int count) {
    return with("partitions", Integer.toString(count));
  }

  /** Waits up to this long for a message; the HTTP timeout grows with it. */
  public PopRequest waitUpTo(long timeoutMs) {
    var request = with("wait", "true").with("timeout", Long.toString(timeoutMs));
    return new PopRequest(request.target, queue, group, timeoutMs);
  }

  /** Commits inside the pop: at most once, nothing to ack. */
  public PopRequest autoAck() {
    return with("autoAck", "true");
  }

  /** A lease other than the queue's own. */
  public PopRequest leaseSeconds(int seconds) {
    return with("leaseSeconds", Integer.toString(seconds));
  }

  /** Where a group starts that the broker has not seen: {@code new} or {@code all}. */
  public PopRequest subscriptionMode(String mode) {
    return with("subscriptionMode", mode);
  }

  /** Where a new group starts: {@code now} or an ISO-8601 instant. */
  public PopRequest subscriptionFrom(String instant) {
    return with("subscriptionFrom", instant);
  }

  /** Only the newest message per partition. */
  public PopRequest conflation() {
    return with("conflation", "true");
  }

  /** The group it names; empty in queue mode. */
  public String groupName() {
    return group;
  }

  /** Empty for a pop by namespace or task. */
  String queue() {
    return queue;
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

  PopRequest withoutWait() {
    return new PopRequest(target.replace("wait=true", "wait=false"), queue, group, 0);
  }

  /** A worker's pop, which makes a new group {@code jobs} unless its queue has a mode. */
  PopRequest ofWorker(int leaseSeconds) {
    return leaseSeconds(leaseSeconds).with("defaultDelivery", DeliveryMode.JOBS.word());
  }

  /** The same pop with this batch size, unless it has its own. */
  PopRequest withDefaultBatch(int messages) {
    return value("batch") == null ? batch(messages) : this;
  }

  /** The same pop with a number lowered to a bound, or set to it where the pop has none. */
  PopRequest atMost(String name, int bound) {
    int own = number(name, 0);
    return own > 0 && own <= bound ? this : with(name, Integer.toString(bound));
  }

  /** The same pop with a number raised to a bound, where a pop without the number has 1. */
  PopRequest atLeast(String name, int bound) {
    return number(name, 1) >= bound ? this : with(name, Integer.toString(bound));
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

  PopOrigin origin() {
    return new PopOrigin(queue, group);
  }

  String target() {
    return target;
  }

  long waitMs() {
    return waitMs;
  }

  private PopRequest with(String name, String value) {
    var separator = target.contains("?") ? "&" : "?";
    return new PopRequest(
        target + separator + name + "=" + Requests.encode(value), queue, group, waitMs);
  }
}
