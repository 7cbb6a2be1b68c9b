package dev.queencell.broker.engine;

import dev.queencell.api.plan.PlanHeaders;
import java.util.function.UnaryOperator;

/**
 * What a tenant's plan says about its new queues and partitions.
 *
 * @param retentionSeconds how long a new queue keeps completed messages; 0 for ever
 * @param partitionsMax a queue with more partitions loses its empty ones early
 * @param code names the plan in metrics; empty when the request does not tell it
 */
public record PlanTerms(int retentionSeconds, int partitionsMax, String code) {
  /** The terms in a request's headers; null when the request names none. */
  public static PlanTerms of(UnaryOperator<String> headers) {
    return headers.apply(PlanHeaders.DEFAULT_RETENTION_SECONDS) == null
        ? null
        : new PlanTerms(
            PlanHeaders.limit(headers, PlanHeaders.DEFAULT_RETENTION_SECONDS),
            PlanHeaders.limit(headers, PlanHeaders.PARTITIONS_MAX),
            code(headers.apply(PlanHeaders.CODE)));
  }

  private static String code(String header) {
    return header == null || header.length() > PlanHeaders.CODE_CHARS_MAX ? "" : header;
  }

  public PlanTerms withCode(String other) {
    return new PlanTerms(retentionSeconds, partitionsMax, other);
  }
}
