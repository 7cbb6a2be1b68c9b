package dev.queencell.broker.engine;

import dev.queencell.platform.HttpProblem;

/** The most named groups that a tenant may have. A proxy names it with each request. */
public final class GroupLimit {
  public static final String HEADER = "x-queen-max-groups";
  public static final int NONE = Integer.MAX_VALUE;

  private GroupLimit() {}

  /**
   * Reads the header's value; null is no limit.
   *
   * @throws HttpProblem 400 when the value is no number from 0 on
   */
  public static int parse(String value) {
    return parse(HEADER, value);
  }

  static int parse(String header, String value) {
    try {
      return value == null
          ? NONE
          : (int) Math.min(NONE, Long.parseUnsignedLong(value) & Long.MAX_VALUE);
    } catch (NumberFormatException e) {
      throw HttpProblem.badRequest("invalid " + header + " header (must be a number from 0 on)");
    }
  }

  /** The refusal of one more group. */
  public static HttpProblem refusal(int groupsMax) {
    return new HttpProblem(
        403,
        "consumer group limit reached (%d); use a group that exists, or delete one"
            .formatted(groupsMax),
        "quota_exceeded");
  }
}
