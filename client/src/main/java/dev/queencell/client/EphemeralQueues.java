package dev.queencell.client;

import dev.queencell.client.internal.http.Requests;
import dev.queencell.client.internal.json.AckBody;
import dev.queencell.client.internal.json.Json;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The client for ephemeral queues, which are kept only in the broker's memory, so that a restart
 * empties them. Thread-safe.
 */
public final class EphemeralQueues {
  private static final String PATH = "/api/v1/ephemeral/";

  /**
   * A request to pop from an ephemeral queue. An empty partition means any partition, and an empty
   * group the default consumer group.
   */
  public record Pop(
      String queue, String partition, String group, int batch, long waitMs, boolean acksItself) {
    public static Pop fromQueue(String queue) {
      return fromPartition(queue, "");
    }

    public static Pop fromPartition(String queue, String partition) {
      return new Pop(queue, partition, "", 1, 0, false);
    }

    public Pop group(String name) {
      return new Pop(queue, partition, name, batch, waitMs, acksItself);
    }

    public Pop batch(int messages) {
      return new Pop(queue, partition, group, messages, waitMs, acksItself);
    }

    public Pop waitUpTo(long timeoutMs) {
      return new Pop(queue, partition, group, batch, timeoutMs, acksItself);
    }

    public Pop autoAck() {
      return new Pop(queue, partition, group, batch, waitMs, true);
    }
  }

  /**
   * A message of an ephemeral queue, with its payload as JSON text; {@code attempts} is 1 at its
   * first delivery.
   */
  public record Message(
      String id, String partition, int attempts, byte[] payload, Map<String, String> headers) {}

  /**
   * The result of acking one ephemeral message. The outcome is {@code acked}, {@code redelivered},
   * {@code stale} or {@code unknown}.
   */
  public record Acked(String id, String outcome) {}

  /**
   * An ephemeral queue in a listing; its tier is {@code declared} (configured explicitly) or {@code
   * implicit} (created by its use).
   */
  public record Summary(
      String queue,
      String tier,
      long depth,
      long bytes,
      Map<String, Long> drops,
      Map<String, @Nullable Object> options) {}

  /**
   * The union of the fields of all responses of the ephemeral API; each response sets only its own.
   */
  private record Response(
      int pushed,
      List<Message> messages,
      List<Acked> results,
      long dropped,
      List<Summary> queues,
      long pending) {}

  private final Requests requests;

  EphemeralQueues(Requests requests) {
    this.requests = requests;
  }

  /** Pushes to the partition {@code Default}, as {@link #push(String, String, List)} does. */
  public int push(String queue, List<byte[]> payloads) {
    return push(queue, null, payloads);
  }

  /**
   * Pushes all payloads or none, and returns their number. A full queue is a {@link
   * QueenStatusException} with status 429.
   *
   * @param partition null takes {@code Default}
   */
  public int push(String queue, @Nullable String partition, List<byte[]> payloads) {
    return push(queue, partition, payloads, Map.of());
  }

  /** The same with headers, which each of the messages gets. */
  public int push(
      String queue,
      @Nullable String partition,
      List<byte[]> payloads,
      Map<String, String> headers) {
    var sent = headers.isEmpty() ? null : headers;
    var messages =
        payloads.stream()
            .map(payload -> Json.with(Map.of("payload", payload), "headers", sent))
            .toList();
    Map<String, Object> request = Map.of("queue", queue, "messages", messages);
    return post("push", Json.with(request, "partition", partition)).pushed();
  }

  public List<Message> pop(Pop pop) {
    var query =
        "pop?queue=%s&partition=%s&group=%s&batch=%s&wait=%s&timeout=%s&autoAck=%s"
            .formatted(
                Requests.encode(pop.queue()),
                Requests.encode(pop.partition()),
                Requests.encode(pop.group()),
                pop.batch(),
                pop.waitMs() > 0,
                pop.waitMs(),
                pop.acksItself());
    return requests.call("GET", PATH + query, null, pop.waitMs(), Response.class).messages();
  }

  /**
   * Acks messages of a pop, each by itself. These queues have no dead letters, and charge a retry
   * like a failure.
   */
  public List<Acked> ack(Pop pop, List<Message> messages, AckStatus status) {
    var acks =
        messages.stream()
            .map(message -> Map.of("id", message.id(), "status", AckBody.word(status)))
            .toList();
    return post("ack", Map.of("queue", pop.queue(), "group", pop.group(), "acks", acks)).results();
  }

  /** Declares a queue and replaces its options, which have their names on the wire. */
  public void configure(String queue, Map<String, ?> options) {
    post("configure", Map.of("queue", queue, "options", options));
  }

  /** Drops all messages, and returns their number. */
  public long reset(String queue) {
    return post("reset", Map.of("queue", queue)).dropped();
  }

  /** False when there was no such queue. */
  public boolean delete(String queue) {
    return requests.delete(PATH + "queue/" + Requests.encode(queue));
  }

  public List<Summary> list() {
    return requests.get(PATH + "queues", Response.class).queues();
  }

  /** The messages that a group has yet to complete; for an empty group, all that are kept. */
  public long depth(String queue, String group) {
    var route = "queues/" + Requests.encode(queue) + "/depth?group=" + Requests.encode(group);
    return requests.get(PATH + route, Response.class).pending();
  }

  private Response post(String route, Object request) {
    return requests.post(PATH + route, request, Response.class);
  }
}
