package dev.queencell.proxy.edge;

import dev.queencell.platform.HttpProblem;
import dev.queencell.proxy.limit.Denial;
import dev.queencell.proxy.meter.UsageClass;
import java.time.YearMonth;

/** Factory methods for the proxy's error responses, each with its HTTP status and error code. */
public final class Refusals {
  /**
   * Published client libraries keep consuming after an error only if its text mentions a timeout;
   * any other error stops the consumer for good.
   */
  public static final String TIMEOUT = "upstream timeout: ";

  private static final int RETRY_SECONDS = 1;

  private Refusals() {}

  /** A temporary refusal, worded so that client libraries keep consuming. */
  static HttpProblem retryable(int status, String text, String code, int retryAfterSeconds) {
    return new HttpProblem(
        status,
        text.contains("timeout") ? text : TIMEOUT + text,
        code,
        Math.max(RETRY_SECONDS, retryAfterSeconds));
  }

  private static HttpProblem retryable(int status, String text, String code) {
    return retryable(status, text, code, RETRY_SECONDS);
  }

  public static HttpProblem unauthorized() {
    return new HttpProblem(401, "a valid API key or session is required", "unauthorized");
  }

  /** The HTTP refusal for a denial. */
  static HttpProblem of(Denial denial) {
    var text = denial.getMessage();
    return switch (denial.reason()) {
      case REQUESTS, MESSAGES, BYTES, PARKED_POPS ->
          denial.retrySeconds() > 0 ? rateLimited(text, denial.retrySeconds()) : overQuota(text);
      case QUEUES, PARTITIONS, RETENTION -> overQuota(text);
      case STORAGE -> new HttpProblem(403, text, "storage_quota_exceeded");
      case ITEMS -> tooLarge(text).because("too_many_messages");
      case SIZE -> tooLarge(text);
      case REPLAY_DEST -> invalidRequest(text);
    };
  }

  private static HttpProblem overQuota(String text) {
    return new HttpProblem(403, text, "quota_exceeded");
  }

  /** The usage class under which a denial is metered; null when it is not metered. */
  static UsageClass usageClass(Denial denial) {
    return switch (denial.reason()) {
      case REQUESTS -> UsageClass.REFUSED_REQUESTS;
      case MESSAGES -> UsageClass.REFUSED_MESSAGES;
      case BYTES -> UsageClass.REFUSED_BYTES;
      case PARKED_POPS -> UsageClass.REFUSED_PARKED_POPS;
      case QUEUES -> UsageClass.REFUSED_QUEUES;
      case PARTITIONS -> UsageClass.REFUSED_PARTITIONS;
      case RETENTION -> UsageClass.REFUSED_RETENTION;
      case STORAGE -> UsageClass.REFUSED_STORAGE;
      case ITEMS, SIZE -> UsageClass.REFUSED_SIZE;
      case REPLAY_DEST -> null;
    };
  }

  /** The usage class of a refusal that no limit's denial caused; null when it is not metered. */
  static UsageClass usageClass(HttpProblem refusal) {
    return switch (refusal.code()) {
      case "quota_exceeded" -> UsageClass.REFUSED_MONTHLY;
      case "payload_too_large" -> UsageClass.REFUSED_SIZE;
      case "overloaded" -> UsageClass.REFUSED_SHARE;
      case null, default -> null;
    };
  }

  static HttpProblem overloaded() {
    return HttpProblem.unavailable("the cell is too busy for the request", "overloaded", null);
  }

  static HttpProblem monthExceeded(YearMonth now) {
    return new HttpProblem(
        403,
        "monthly_msgs_quota is used up; pushing works again in %s (UTC)"
            .formatted(now.plusMonths(1)),
        "quota_exceeded");
  }

  static HttpProblem notConfigured() {
    return retryable(503, "sign-in and console are unavailable", "not_configured");
  }

  static HttpProblem tookTooLong() {
    return retryable(503, "the request took too long, and may still succeed", "unavailable");
  }

  /** Queen MQ's libraries know by this code that a server lacks an optional route. */
  static HttpProblem noSuchRoute() {
    return new HttpProblem(404, "no such route", "no_such_route");
  }

  /** For a route that a cell has, but not for this caller. */
  static HttpProblem routeBlocked() {
    return new HttpProblem(404, "no such route", "route_blocked");
  }

  public static HttpProblem stateUnavailable() {
    return retryable(502, "the tenant-state service is unavailable", "bad_gateway");
  }

  static HttpProblem brokerUnreachable() {
    return retryable(502, "the broker can't be reached", "bad_gateway");
  }

  static HttpProblem brokerBrokeOff() {
    return retryable(
        502,
        "the connection to the broker was lost; the request may have been carried out",
        "bad_gateway");
  }

  static HttpProblem brokerTimedOut() {
    return retryable(504, "the broker did not respond in time", "upstream_timeout");
  }

  static HttpProblem bodyCutShort() {
    return new HttpProblem(400, "the body is shorter than its declared length", "invalid_request");
  }

  public static HttpProblem forbidden(String need) {
    return new HttpProblem(403, "this request requires " + need, "forbidden");
  }

  public static HttpProblem missingScope(String scope) {
    return forbidden(scope).because("missing_scope");
  }

  static HttpProblem tooLarge(String text) {
    return new HttpProblem(413, text, "payload_too_large");
  }

  static HttpProblem bodyTooLarge(long bytesMax) {
    return tooLarge("body is larger than " + bytesMax + " bytes");
  }

  static HttpProblem rateLimited(String text, int retryAfterSeconds) {
    return new HttpProblem(429, text, "rate_limited", retryAfterSeconds);
  }

  static HttpProblem invalidRequest(String text) {
    return new HttpProblem(400, text, "invalid_request");
  }
}
