package dev.queencell.broker.api.http;

import dev.queencell.platform.HttpProblem;

/** The pagination parameters {@code limit} and {@code offset} of a list request. */
public record Page(int limit, int offset) {
  /** The most rows in one response; a larger limit is lowered to it. */
  static final int LIMIT_MAX = 1_000;

  /** The largest offset; a client that needs later rows narrows its query instead. */
  static final int OFFSET_MAX = 100_000;

  /**
   * Parses the parameters.
   *
   * @throws HttpProblem 400 when one is negative or not a number, or the offset is too large
   */
  public static Page of(Query query, int limitDefault) {
    int limit = query.integer("limit", limitDefault);
    int offset = query.integer("offset", 0);
    if (limit < 0 || offset < 0 || offset > OFFSET_MAX) {
      throw HttpProblem.badRequest(
          "bad query: limit and offset must be 0 or more, offset at most " + OFFSET_MAX);
    }
    return new Page(Math.min(limit, LIMIT_MAX), offset);
  }
}
