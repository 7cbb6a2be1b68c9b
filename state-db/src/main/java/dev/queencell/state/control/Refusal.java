package dev.queencell.state.control;

import dev.queencell.platform.HttpProblem;

/**
 * Factory methods for the control plane's error responses, each with its HTTP status and error
 * code.
 */
public final class Refusal {
  private Refusal() {}

  /** 400: the text names the field and the values that it accepts. */
  public static HttpProblem invalid(String text) {
    return new HttpProblem(400, text, "invalid");
  }

  public static HttpProblem conflict(String text) {
    return new HttpProblem(409, text, "conflict");
  }

  public static HttpProblem deleting(String text) {
    return new HttpProblem(409, text, "deleting");
  }

  public static HttpProblem clusterUnknown(Object reference) {
    return new HttpProblem(404, "no cluster " + reference, "cluster_unknown");
  }

  public static HttpProblem tenantUnknown(String slug) {
    return new HttpProblem(404, "no tenant " + slug, "tenant_unknown");
  }

  public static HttpProblem keyUnknown(String id) {
    return new HttpProblem(404, "no API key " + id, "key_unknown");
  }

  public static HttpProblem unauthorized(String text) {
    return new HttpProblem(401, text, "unauthorized");
  }

  public static HttpProblem forbidden(String text) {
    return new HttpProblem(403, text, "forbidden");
  }

  public static HttpProblem notFound(String text) {
    return new HttpProblem(404, text, "not_found");
  }

  public static HttpProblem tooMany(String text) {
    return tooMany(text, 0);
  }

  public static HttpProblem tooMany(String text, int retryAfterSeconds) {
    return new HttpProblem(429, text, "rate_limited", retryAfterSeconds);
  }

  public static HttpProblem unavailable(String text) {
    return new HttpProblem(503, text, "unavailable");
  }
}
