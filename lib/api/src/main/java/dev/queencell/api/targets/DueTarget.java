package dev.queencell.api.targets;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * A target that has a message to get, with all that a call needs. Holds the tenant's secrets.
 *
 * @param revision changes with the target's settings; see {@link TargetCall}
 * @param slots how many more messages the broker would lease now; the JSON has the released name
 * @param url with its query
 * @param consented whether the URL has answered a challenge
 */
public record DueTarget(
    UUID tenant,
    String queue,
    long revision,
    @JsonProperty("places") int slots,
    String url,
    List<String> secrets,
    Map<String, String> headers,
    int timeoutSeconds,
    boolean consented) {
  /** The long poll that returns a {@link Listing}; its parameter {@code timeout} is in ms. */
  public static final String PATH = "/internal/api/targets/due";

  /** The query flag of a proxy that has yet to get a response to this poll since its start. */
  public static final String FIRST_POLL = "first";

  /** What a secret begins with; the rest is its key in base64. */
  public static final String SECRET_PREFIX = "whsec_";

  /** The response of the long poll. */
  public record Listing(List<DueTarget> targets) {}

  @Override
  public String toString() {
    return "the target of queue %s of tenant %s".formatted(queue, tenant);
  }
}
