package dev.queencell.loader.measure;

import java.util.Locale;

/** The kinds of latency that a load run records. */
public enum Series {
  /** A push: from its due time to its response. */
  PUSH,
  /** A push: from its send to its response. */
  PUSH_FROM_SEND,
  /** A message: from its due time to its receipt by a consumer. */
  END_TO_END,
  /** An ack: from its send to its response. */
  ACK,
  /** A push: from its due time to its send, the loader's own lateness. */
  LATENESS;

  /** Its tag in the histogram log. */
  public String tag() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
