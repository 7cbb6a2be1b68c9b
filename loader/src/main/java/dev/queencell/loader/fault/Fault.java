package dev.queencell.loader.fault;

import java.util.Locale;

/** A deliberate discrepancy; N of it make exactly N of its count. */
public enum Fault {
  /** An accepted message is pushed again, as a request of its own: a duplicate. */
  DUP_PUSH,
  /** A delivered message is thrown away before it is accounted: missing. */
  LOSE_MSG,
  /** An ack is not sent, so that its message comes again after the lease ends: a duplicate. */
  DROP_ACK,
  /** A first delivery is judged only after one that it preceded: an order violation. */
  SWAP,
  /** A delivery is judged once more as if another tenant's consumer had received it: a cross. */
  CROSS;

  /** The name in {@code -fault}, such as {@code dup-push}. */
  public String word() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
