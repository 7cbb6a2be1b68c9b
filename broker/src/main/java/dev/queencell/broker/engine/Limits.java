package dev.queencell.broker.engine;

import dev.queencell.broker.storage.QueueOptions;

/** The engine's fixed limits on sizes, counts and times; {@code /status} reports most of them. */
public final class Limits {
  public static final int MESSAGE_BYTES_MAX = 16 * 1024 * 1024;
  public static final int BODY_BYTES_MAX = 64 * 1024 * 1024;
  public static final int NAME_BYTES_MAX = 255;

  /** A frame gives a transaction id a length of 16 bits. */
  public static final int TRANSACTION_ID_BYTES_MAX = 65_535;

  public static final int BATCH_MAX = 10_000;
  public static final int PUSH_ITEMS_MAX = 100_000;

  /** Acknowledgements of one call; far above what one pop can hand out. */
  public static final int ACK_ITEMS_MAX = 100_000;

  public static final int TRANSACTION_OPERATIONS_MAX = 10_000;
  public static final int TRANSACTION_KV_OPERATIONS_MAX = 64;
  public static final int TIMER_OPERATIONS_MAX = 256;

  /** Open messages of one group. */
  public static final int OPEN_MESSAGES_MAX = 120_000;

  /** The most heap of an open message: with a partition, a lease and a long caller to itself. */
  public static final int OPEN_MESSAGE_BYTES = 1_600;

  public static final int PARKED_CONSUMERS_MAX = 100_000;
  public static final int AWAITED_QUEUES_MAX = 1_000;
  public static final int DELAY_SECONDS_MAX = 31_536_000;
  public static final int LEASE_SECONDS_MAX = QueueOptions.LEASE_SECONDS_MAX;
  public static final long WAIT_MS_MAX = 600_000;
  public static final int CONFLATED_PARTITIONS_MAX = 64;
  public static final int LAGGING_PLACES_MAX = 10_000;

  /** The most entries that one commit removes. */
  public static final int ENTRY_REMOVALS_MAX = 256;

  private Limits() {}
}
