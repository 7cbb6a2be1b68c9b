package dev.queencell.broker.api.message;

import static dev.queencell.broker.storage.DeliveryMode.JOBS;
import static dev.queencell.broker.storage.DeliveryMode.ORDERED;
import static dev.queencell.broker.storage.DeliveryMode.SPAN;

import dev.queencell.broker.api.json.JsonOut;
import dev.queencell.broker.engine.PopResult;
import dev.queencell.broker.storage.Frames;
import dev.queencell.broker.storage.QueueOptions;
import dev.queencell.broker.storage.Timeline;
import dev.queencell.broker.storage.crypto.PayloadCipher;
import dev.queencell.platform.Json;

/**
 * Serialises the JSON response of a pop directly from the stored, encoded messages. The fields that
 * all messages of a partition share are rendered once and copied; payloads are copied byte for
 * byte, after any decryption.
 */
final class PopResponse {
  private static final byte[] HEAD = JsonOut.ascii("{\"success\":true,\"queue\":");
  private static final byte[] PARTITION = JsonOut.ascii(",\"partition\":");
  private static final byte[] PARTITION_ID = JsonOut.ascii(",\"partitionId\":");
  private static final byte[] LEASE_ID = JsonOut.ascii(",\"leaseId\":");
  private static final byte[] GROUP = JsonOut.ascii(",\"consumerGroup\":");
  private static final byte[] CLAIMED = JsonOut.ascii(",\"partitionsClaimed\":");
  private static final byte[] MESSAGES = JsonOut.ascii(",\"messages\":[");
  private static final byte[] ID = JsonOut.ascii("{\"id\":\"");
  private static final byte[] TRANSACTION_ID = JsonOut.ascii("\",\"transactionId\":");
  private static final byte[] TRACE_ID = JsonOut.ascii(",\"traceId\":");
  private static final byte[] DATA = JsonOut.ascii(",\"data\":");
  private static final byte[] HEADERS = JsonOut.ascii(",\"headers\":");
  private static final byte[] QUEUE = JsonOut.ascii(",\"queue\":");
  private static final byte[] PRODUCER = JsonOut.ascii(",\"producerSub\":");
  private static final byte[] CREATED_AT = JsonOut.ascii(",\"createdAt\":");
  private static final byte[] ATTEMPT = JsonOut.ascii(",\"deliveryAttempt\":");
  private static final byte[] DELIVERY = JsonOut.ascii(",\"delivery\":");
  private static final byte[] UNORDERED = JsonOut.ascii(",\"unordered\":true");
  private static final byte[] SUSPECT = JsonOut.ascii(",\"suspect\":true");
  private static final byte[] LAST_ATTEMPT = JsonOut.ascii(",\"lastAttempt\":true");
  private static final byte[] UNDECRYPTABLE = JsonOut.ascii(",\"undecryptable\":true");
  private static final byte[] OFFSET = JsonOut.ascii(",\"offset\":");
  private static final byte[] NO_LEASE = JsonOut.ascii("\"\"");

  /** The estimated size of a response without its messages. */
  private static final int HEAD_BYTES = 512;

  /**
   * The pop parameters that the broker chose for a client that sent {@code autopilot=true}; 0 for a
   * parameter that it did not choose.
   *
   * @param batch the most messages to return
   * @param waitMs how long the pop may wait
   */
  record Chosen(int batch, long waitMs) {}

  private final JsonOut out;
  private final PopResult result;
  private final String group;
  private final PayloadCipher cipher;
  private final Timeline timeline;

  /** The deliverer must not send what it can't read, so it is told. */
  private final boolean isForTarget;

  /** Prepares a response with messages; the result has at least one claim. */
  PopResponse(
      PopResult result,
      String group,
      PayloadCipher cipher,
      Timeline timeline,
      boolean isForTarget) {
    this.result = result;
    this.group = group;
    this.isForTarget = isForTarget;
    this.cipher = cipher;
    this.timeline = timeline;
    this.out = new JsonOut(Math.toIntExact(HEAD_BYTES + result.bytes()));
  }

  /** The empty response for a conflating group, or for a pop that conflicts with that setting. */
  static byte[] empty(PopResult.Policy policy, String queue, String group) {
    var response =
        Json.object()
            .put("success", true)
            .put("queue", queue)
            .put("partition", "")
            .put("partitionId", "")
            .put("leaseId", "")
            .put("consumerGroup", group)
            .put("partitionsClaimed", 0);
    response.putArray("messages");
    if (policy.conflation()) {
      response.put("conflation", true);
    }
    return Json.bytes(policy.conflict() ? response.put("conflationConflict", true) : response);
  }

  /** The response to a conflating consumer while pops are paused. */
  static byte[] paused() {
    var response = Json.object();
    response.putArray("messages");
    return Json.bytes(response.put("paused", true).put("conflation", true));
  }

  /**
   * Serialises the response; once.
   *
   * @param queue as in the path; empty for a discovery pop
   * @param chosen autopilot's choices, other than the number of partitions
   */
  JsonOut write(String queue, Chosen chosen) {
    var first = result.claims().getFirst();
    out.raw(HEAD).string(queue);
    out.raw(PARTITION).string(first.partition());
    out.raw(PARTITION_ID).uuid(first.partitionId());
    lease(out);
    out.raw(GROUP).string(group);
    out.raw(CLAIMED).number(result.claims().size());
    out.raw(MESSAGES);
    var shared = new JsonOut(256);
    for (var claim : result.claims()) {
      shared.clear();
      if (queue.isEmpty()) {
        // The messages of a discovery pop come from several queues.
        shared.raw(QUEUE).string(claim.queue());
      }
      shared.raw(PARTITION_ID).uuid(claim.partitionId());
      shared.raw(PARTITION).string(claim.partition());
      lease(shared);
      shared.raw(GROUP).string(group);
      if (claim.delivery() != SPAN) {
        delivery(claim, shared);
      }
      for (var run : claim.runs()) {
        run(run, shared);
      }
    }
    out.raw(']');
    // The next pop by namespace may get the jobs of a queue that allows no prefetching.
    if (result.leaseId() != null
        && !queue.isEmpty()
        && result.claims().stream().allMatch(PopResult.Claim::allowsPrefetch)) {
      out.field("prefetch").bool(true);
    }
    if (result.policy().undeclaredSpan()) {
      out.field("undeclaredSpan").bool(true);
    }
    if (result.policy().conflation()) {
      out.field("conflation").bool(true);
    }
    if (result.policy().conflict()) {
      out.field("conflationConflict").bool(true);
    }
    autopilot(chosen);
    return out.raw('}');
  }

  /**
   * All of a "jobs" queue is "ordered" on the wire, and a second field exempts a partition: a
   * consumer that misses that field, or judges a pop by its first message, then breaks no order.
   */
  private static void delivery(PopResult.Claim claim, JsonOut json) {
    boolean isJobs = claim.delivery() == JOBS;
    json.raw(DELIVERY).string((isJobs ? ORDERED : claim.delivery()).toString());
    if (isJobs && claim.partition().equals(QueueOptions.DEFAULT_PARTITION)) {
      json.raw(UNORDERED);
    }
  }

  /** Writes the values that autopilot chose; it does not apply to a conflating group. */
  private void autopilot(Chosen chosen) {
    boolean chose = result.width() > 0 || chosen.batch() > 0 || chosen.waitMs() > 0;
    if (chose && !result.policy().conflation()) {
      out.field("autopilot").raw('{');
      chosen("partitions", result.width());
      chosen("batch", chosen.batch());
      chosen("waitMs", chosen.waitMs());
      out.raw('}');
    }
  }

  private void chosen(String name, long value) {
    if (value > 0) {
      out.field(name).number(value);
    }
  }

  private void run(PopResult.Run run, JsonOut shared) {
    var time = new JsonOut(96 + shared.size());
    time.raw(CREATED_AT).time(timeline.wallMicros(run.createdAtMicros())).raw(shared);
    if (run.suspect()) {
      time.raw(SUSPECT);
    }
    if (run.lastAttempt()) {
      time.raw(LAST_ATTEMPT);
    }
    time.raw(ATTEMPT).number(run.deliveries()).raw(OFFSET);
    var frames = new Frames.Reader(run.frames());
    frames.skip(run.skip());
    for (int i = 0; i < run.count(); i++) {
      if (!frames.next()) {
        throw new IllegalStateException(
            "a segment ends after %d of %d messages".formatted(i, run.count()));
      }
      message(frames);
      out.raw(time).number(run.firstOffset() + i).raw('}');
    }
  }

  private void message(Frames.Reader frame) {
    out.comma().mark().raw(ID);
    int idAt = out.size();
    out.uuid(frame.idHigh(), frame.idLow()).raw(TRANSACTION_ID);
    if (frame.transactionIsId()) {
      out.raw('"').again(idAt, JsonOut.UUID_CHARS).raw('"');
    } else {
      out.string(frame.transactionId());
    }
    out.raw(TRACE_ID).uuid(frame.traceId());
    out.raw(DATA);
    var opened = cipher.open(frame.array(), frame.payloadOffset(), frame.payloadLength());
    if (opened == null) {
      out.raw(frame.array(), frame.payloadOffset(), frame.payloadLength());
    } else {
      out.raw(opened);
    }
    var headers = cipher.opened(frame.headers());
    if (headers != null) {
      out.raw(HEADERS).raw(headers);
    }
    out.raw(PRODUCER).string(frame.producer());
    if (isForTarget && opened == null && cipher.lacksKeyOf(frame.payload())) {
      out.raw(UNDECRYPTABLE);
    }
  }

  private void lease(JsonOut to) {
    to.raw(LEASE_ID);
    if (result.leaseId() == null) {
      to.raw(NO_LEASE);
    } else {
      to.uuid(result.leaseId());
    }
  }
}
