package dev.queencell.loader.measure;

import java.util.Locale;

/** The latencies that a run records. */
public enum Series {
  /** A push: due to answered. */
  PUSH,
  /** A push: sent to answered. */
  PUSH_FROM_SEND,
  /** A message: due to received by a consumer. */
  END_TO_END,
  /** An ack: sent to answered. */
  ACK,
  /** A push: due to sent, the loader's own lateness. */
  LATENESS;

  /** Its tag in the histogram log. */
  public String tag() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
