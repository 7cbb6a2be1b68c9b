package dev.queencell.broker.share;

import static java.util.stream.Collectors.toMap;

import dev.queencell.platform.process.ServerHeapPlan;
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;

/**
 * Divides the broker's heap among its caches and memory budgets. The ledger, the budget for the
 * queues, consumer groups and partitions in memory, has priority, since tenants in use can't be
 * unloaded. Every other {@link Part} has a minimum size, and grows to its full size, in declaration
 * order, from the heap that the ledger leaves. So the default sizes add up to less than the heap.
 */
public record HeapPlan(long heapBytes) {
  /**
   * The size limit of each of the two name caches that enforce plan limits: for timers, and for
   * spooled pushes. They can't shrink, so the parts shrink by what they hold.
   */
  public static final long NAME_CACHE_BYTES = 4L << 20;

  private static final double PLANNED = 0.99;

  /** The old generation of the serial collector is two thirds of the heap. */
  private static final double LEDGER = 0.625;

  /** The heap of a broker without tenants, which is deducted from the ledger's capacity. */
  private static final long IDLE_BYTES = 16L << 20;

  private static final int OPEN_MESSAGE_PARTS = 8;

  private static final int WAITING_REQUESTS_MAX = 20_000;

  /** A request that waits for a term: its connection, its thread and a small body. */
  private static final int WAITING_REQUEST_BYTES = 64 * 1024;

  /**
   * A cache or memory budget, with its minimum and full size as fractions of the heap. When the
   * state of queues needs more heap, the last part shrinks first.
   */
  public enum Part {
    ENDED_LEASES(1 / 64.0, 1 / 64.0),
    FETCH_WAITS(1 / 32.0, 1 / 16.0),
    EPHEMERAL_WAITS(1 / 32.0, 1 / 16.0),
    HELD_PUSHES(0.03, 0.08),
    EPHEMERAL(1 / 16.0, 1 / 8.0),
    ANSWERS(1 / 16.0, 1 / 8.0),
    BODIES(1 / 16.0, 1 / 8.0),
    DEDUP(1 / 32.0, 1 / 8.0),
    ENTRY_CACHE(1 / 80.0, 1 / 20.0),
    TAIL_CACHE(1 / 40.0, 1 / 5.0);

    private final double least;
    private final double whole;

    Part(double least, double whole) {
      this.least = least;
      this.whole = whole;
    }
  }

  /** For each part, the fraction of the heap that is allocated before the part grows. */
  private static final Map<Part, Double> BEFORE =
      Arrays.stream(Part.values()).collect(toMap(part -> part, HeapPlan::before));

  private static double before(Part part) {
    return Arrays.stream(Part.values())
        .mapToDouble(other -> other.compareTo(part) < 0 ? other.whole : other.least)
        .sum();
  }

  public static HeapPlan ofThisProcess() {
    return new HeapPlan(Runtime.getRuntime().maxMemory());
  }

  /** The capacity of the ledger. */
  public long ledgerBytes() {
    return Math.max(0, (long) (heapBytes * LEDGER) - IDLE_BYTES);
  }

  /**
   * The heap that open messages may take, if each were as large as one can be.
   *
   * @param leftBytes what the ledger has left for them
   */
  public long openMessageBytes(long leftBytes) {
    return Math.min(heapBytes / OPEN_MESSAGE_PARTS, leftBytes);
  }

  /**
   * The most requests that may wait for a term. They use the heap of ledger and caches, empty then.
   */
  public long waitingRequestsMax() {
    return Math.min(WAITING_REQUESTS_MAX, heapBytes / WAITING_REQUEST_BYTES);
  }

  /** A part's full size, which it has while the ledger is small. */
  public long wholeBytes(Part part) {
    return (long) (heapBytes * part.whole);
  }

  /**
   * A part's size at a given usage of the ledger.
   *
   * @param wholeBytes the part's full size, which a setting may have changed
   */
  public long bytes(Part part, long wholeBytes, long ledgerUsedBytes) {
    double spare = PLANNED - BEFORE.get(part) - (double) ledgerUsedBytes / heapBytes;
    double fraction = Math.clamp(part.least + spare, part.least, part.whole);
    return (long) (wholeBytes * (fraction / part.whole));
  }

  /** A log line for start-up: each size in MiB, with an empty and with a full ledger. */
  public String describe() {
    var line =
        new StringBuilder(
            "heap plan in MiB: heap %d; queue state 0 to %d"
                .formatted(heapBytes >> 20, ledgerBytes() >> 20));
    for (var part : Part.values()) {
      long whole = wholeBytes(part);
      var name = part.name().toLowerCase(Locale.ROOT);
      long least = bytes(part, whole, ledgerBytes());
      line.append("; %s %d to %d".formatted(name, whole >> 20, least >> 20));
    }
    var server = new ServerHeapPlan(heapBytes);
    return "%s; at most %d connections and %d requests"
        .formatted(line, server.connectionsMax(false), server.requestsMax());
  }
}
