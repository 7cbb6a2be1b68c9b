package dev.queencell.loader.account;

import java.util.Locale;

/**
 * The message counters that a load run keeps for each tenant, such as offered, delivered and
 * missing. The run's result file has them under these names.
 */
public enum Column {
  /** Due by the schedule. */
  OFFERED,
  /** Due while the cap on requests in flight was reached, never sent. */
  SHED,
  ACCEPTED,
  /** Accepted into the broker's spool, and so in no order with the others. */
  BUFFERED,
  /** Refused with 429, 403 or 413. */
  REFUSED,
  /** Lost to any other failure of their push. */
  FAILED,
  /** First deliveries. */
  DELIVERED,
  /** Accepted, never delivered, and no longer queued. */
  MISSING,
  /** Accepted, never delivered, and still queued by the broker's own count. */
  BACKLOG,
  /** Delivered before; not checked for order. */
  DUPLICATE,
  /** Delivered, never recorded as accepted. */
  EXTRA,
  /** Deliveries whose stamp names another tenant than the consumer's. */
  CROSS,
  /** First deliveries after one that they should have preceded. */
  OUT_OF_ORDER,
  /** Deliveries whose filler was not what was written. */
  CORRUPT,
  /** Deliveries that name a partition or sequence that the run never used. */
  NEVER_ISSUED,
  /** Deliveries of other runs' messages. */
  FOREIGN,
  /** Highest sequence issued minus highest seen, summed over partitions. */
  IN_FLIGHT;

  /** The kind of an {@link Offence} in this column. */
  String text() {
    return this == CROSS ? "cross tenant" : name().toLowerCase(Locale.ROOT).replace('_', ' ');
  }

  /** Whether a delivery in this column is its message's first. */
  public boolean isFirst() {
    return this == DELIVERED || this == OUT_OF_ORDER;
  }
}
