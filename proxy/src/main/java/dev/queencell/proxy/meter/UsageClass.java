package dev.queencell.proxy.meter;

import java.util.Locale;

/**
 * The categories under which usage is metered: kinds of request, such as pushes and deliveries, and
 * reasons for refusals.
 */
public enum UsageClass {
  PUSH(1),
  TXN(2),
  DELIVERY(3),
  CONFIGURE(4),
  READ(5),

  /** Bytes of stored messages that a search has read through, as bytes out. */
  SCANNED(6),

  /** The milliseconds for which requests were queued in the proxy, in the field for requests. */
  WAITED_MS(20),

  // Refused requests, by the limit that refused them.
  REFUSED_REQUESTS(7),
  REFUSED_MESSAGES(8),
  REFUSED_BYTES(9),
  REFUSED_PARKED_POPS(10),
  REFUSED_QUEUES(11),
  REFUSED_PARTITIONS(12),
  REFUSED_RETENTION(13),
  REFUSED_STORAGE(14),
  REFUSED_SIZE(15),
  REFUSED_MONTHLY(16),
  REFUSED_SHARE(17),
  REFUSED_MESSAGE_GROUPS(18),
  REFUSED_OPEN_MESSAGES(19);

  private final long code;

  UsageClass(long code) {
    this.code = code;
  }

  /** The number in the files on disk; never 0. */
  long code() {
    return code;
  }

  /** The class of a number, or null. */
  static UsageClass of(long code) {
    for (var usageClass : values()) {
      if (usageClass.code == code) {
        return usageClass;
      }
    }
    return null;
  }

  /** The name in the tenant state. */
  public String wireName() {
    return name().toLowerCase(Locale.ROOT);
  }
}
