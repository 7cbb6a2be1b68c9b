package dev.queencell.client;

import dev.queencell.client.internal.http.Requests;
import dev.queencell.client.internal.work.PopQuery;

/**
 * A request to pop (receive) messages, in one of three forms: from a queue ({@link #fromQueue}),
 * from one partition ({@link #fromPartition}) or from whatever queues match a namespace and task
 * ({@link #discover}). Immutable.
 */
public final class PopRequest {
  final PopQuery query;

  private PopRequest(PopQuery query) {
    this.query = query;
  }

  /** Any partitions of one queue, as the broker chooses. */
  public static PopRequest fromQueue(String queue) {
    return at("/queue/" + Requests.encode(queue), queue);
  }

  /** Exactly one partition. */
  public static PopRequest fromPartition(String queue, String partition) {
    return at(
        "/queue/" + Requests.encode(queue) + "/partition/" + Requests.encode(partition), queue);
  }

  /** All queues with this namespace and task; one of the two may be empty, meaning any. */
  public static PopRequest discover(String namespace, String task) {
    var request = at("", "");
    if (!namespace.isEmpty()) {
      request = request.with("namespace", namespace);
    }
    return task.isEmpty() ? request : request.with("task", task);
  }

  /** For a consumer group; without one, the default group (queue mode) is used. */
  public PopRequest group(String name) {
    return new PopRequest(query.withGroup(name));
  }

  /**
   * At most this many messages over all partitions; by default 1, or 200 with auto-ack or
   * conflation.
   */
  public PopRequest batch(int messages) {
    return new PopRequest(query.withSize(Math.max(1, messages), query.partitions()));
  }

  /** At most this many partitions; 0 for any number. */
  public PopRequest partitions(int count) {
    return new PopRequest(query.withSize(query.batch(), count > 0 ? count : -1));
  }

  /** Waits up to this long for a message; the HTTP timeout grows with it. */
  public PopRequest waitUpTo(long timeoutMs) {
    return new PopRequest(query.waitUpTo(timeoutMs));
  }

  /** Commits inside the pop: at most once, nothing to ack. */
  public PopRequest autoAck() {
    return new PopRequest(query.withAutoAck());
  }

  /** A lease other than the queue's own. */
  public PopRequest leaseSeconds(int seconds) {
    return with("leaseSeconds", seconds);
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
    return query.group();
  }

  private static PopRequest at(String path, String queue) {
    return new PopRequest(new PopQuery("/api/v1/pop" + path, queue, "", false, 0, 0, 0));
  }

  private PopRequest with(String name, Object value) {
    return new PopRequest(query.with(name, value));
  }
}
