package dev.queencell.broker.engine;

import dev.queencell.api.plan.PlanHeaders;
import dev.queencell.platform.Numbers;
import java.util.function.UnaryOperator;

/**
 * What a tenant's plan says about its new queues and partitions, and its storage.
 *
 * @param retentionSeconds how long a new queue keeps completed messages; 0 for ever
 * @param queuesMax also bounds the queues that are only popped from
 * @param partitionsMax a queue with more partitions loses its empty ones early
 * @param messageGroupsMax the partitions that the tenant's FIFO queues may have together
 * @param retainedBytesMax the storage quota, see {@link #retainedBytesMax(UnaryOperator)}
 * @param code names the plan in metrics; empty when the request does not tell it
 */
public record PlanTerms(
    int retentionSeconds,
    int queuesMax,
    int partitionsMax,
    int messageGroupsMax,
    long retainedBytesMax,
    String code) {
  /** The terms of a tenant whose plan no request has named. */
  public static final PlanTerms UNLIMITED =
      new PlanTerms(
          0, PlanHeaders.NO_LIMIT, PlanHeaders.NO_LIMIT, PlanHeaders.NO_LIMIT, Long.MAX_VALUE, "");

  /** The terms in a request's headers; null when the request names none. */
  public static PlanTerms of(UnaryOperator<String> headers) {
    return headers.apply(PlanHeaders.DEFAULT_RETENTION_SECONDS) == null
        ? null
        : new PlanTerms(
            PlanHeaders.limit(headers, PlanHeaders.DEFAULT_RETENTION_SECONDS),
            PlanHeaders.limit(headers, PlanHeaders.QUEUES_MAX),
            PlanHeaders.limit(headers, PlanHeaders.PARTITIONS_MAX),
            PlanHeaders.limit(headers, PlanHeaders.MESSAGE_GROUPS_MAX),
            retainedBytesMax(headers),
            code(headers.apply(PlanHeaders.CODE)));
  }

  /** The storage quota in a request's headers; {@link Long#MAX_VALUE} for none. */
  public static long retainedBytesMax(UnaryOperator<String> headers) {
    var text = headers.apply(PlanHeaders.RETAINED_BYTES_MAX);
    return text == null ? Long.MAX_VALUE : Numbers.parse(text, 0, Long.MAX_VALUE).orElse(0);
  }

  private static String code(String header) {
    return header == null || header.length() > PlanHeaders.CODE_CHARS_MAX ? "" : header;
  }

  public PlanTerms withCode(String other) {
    return new PlanTerms(
        retentionSeconds, queuesMax, partitionsMax, messageGroupsMax, retainedBytesMax, other);
  }
}
