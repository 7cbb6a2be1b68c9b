package dev.queencell.measure.point;

/**
 * Whether a benchmark run passed or failed its message verification, as the load generator recorded
 * it. This module verifies no message itself: the rules are in {@code
 * dev.queencell.loader.account.DeliveryVerdict}, and for a pipeline in {@code StageAccount} beside
 * it.
 */
public enum LoaderVerdict {
  /** Every message is accounted for, also where limits refused some. */
  PASS,
  /** A message was lost, changed or misdelivered, or came twice or out of order without a cause. */
  FAIL,
  /** The loader left no record, or did not verify the messages. */
  NONE;

  static LoaderVerdict of(String recorded) {
    if (recorded.equals("PASS") || recorded.startsWith("PASS (")) {
      return PASS;
    }
    return recorded.equals("FAIL") ? FAIL : NONE;
  }
}
