package dev.queencell.loader.fault;

import java.util.Locale;

/**
 * The faults that the loader can inject to test its own verifier. N injections of a fault must
 * raise the matching counter by exactly N.
 */
public enum Fault {
  /** An accepted message is pushed again, as a request of its own: a duplicate. */
  DUP_PUSH,
  /** A delivered message is discarded before it is recorded: missing. */
  LOSE_MSG,
  /** An ack is not sent, so that its message is redelivered after the lease ends: a duplicate. */
  DROP_ACK,
  /** A first delivery is recorded only after one that it preceded: an order violation. */
  SWAP,
  /**
   * A delivery is recorded once more as if another tenant's consumer had received it: a
   * cross-tenant delivery.
   */
  CROSS;

  /** The name in {@code -fault}, such as {@code dup-push}. */
  public String word() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
