package dev.queencell.broker.writer.queue;

import dev.queencell.broker.engine.EngineStats;
import dev.queencell.broker.engine.Metering;
import dev.queencell.broker.writer.inbox.CommandMeters;
import java.util.concurrent.atomic.LongAdder;

/**
 * The queue engine's metrics counters since the process started, such as pushes, pops and commits.
 * They outlive a term. {@code coldReads} counts database reads for what memory lacks, and {@code
 * parked} is a gauge of the pops that wait now. Thread-safe.
 */
public final class EngineCounters {
  public final LongAdder pushRequests = new LongAdder();
  public final LongAdder pushMessages = new LongAdder();
  public final LongAdder popRequests = new LongAdder();
  public final LongAdder popMessages = new LongAdder();
  public final LongAdder popEmpty = new LongAdder();
  public final LongAdder ackRequests = new LongAdder();
  public final LongAdder ackMessages = new LongAdder();
  public final LongAdder ackFailed = new LongAdder();
  final LongAdder leasesExpired = new LongAdder();
  public final LongAdder redeliveries = new LongAdder();
  public final LongAdder coldReads = new LongAdder();
  public final LongAdder memoryRefusals = new LongAdder();
  public final LongAdder loadRefusals = new LongAdder(); // No memory to load the tenant.

  /** Cursors committed outside their partition, or moved back without a seek: always a bug. */
  public final LongAdder cursorFaults = new LongAdder();

  public final LongAdder takeovers = new LongAdder();
  public final LongAdder parked = new LongAdder();
  public final Widths autopilotOn = new Widths();
  public final Widths autopilotShadow = new Widths();
  public final CommandMeters commands = new CommandMeters();
  public final TenantMeters tenants = new TenantMeters();
  private final LongAdder commits = new LongAdder();
  private final LongAdder commitMessages = new LongAdder();
  private final LongAdder commitNanos = new LongAdder();

  /** Sums the partitions per pop that autopilot chose ("on"), or would have chosen ("shadow"). */
  public static final class Widths {
    private final LongAdder pops = new LongAdder();
    private final LongAdder partitions = new LongAdder();

    public void chose(int width) {
      pops.increment();
      partitions.add(width);
    }

    public Metering.Autopilot read() {
      return new Metering.Autopilot(pops.sum(), partitions.sum());
    }
  }

  public void committed(long nanos, int messages) {
    commits.increment();
    commitNanos.add(nanos);
    commitMessages.add(messages);
  }

  public EngineStats snapshot(long queues, long partitions, long tailCacheBytes, long inboxBytes) {
    return new EngineStats(
        pushRequests.sum(),
        pushMessages.sum(),
        popRequests.sum(),
        popMessages.sum(),
        popEmpty.sum(),
        ackRequests.sum(),
        ackMessages.sum(),
        ackFailed.sum(),
        leasesExpired.sum(),
        redeliveries.sum(),
        commits.sum(),
        commitMessages.sum(),
        commitNanos.sum(),
        coldReads.sum(),
        cursorFaults.sum(),
        takeovers.sum(),
        parked.sum(),
        queues,
        partitions,
        tailCacheBytes,
        inboxBytes);
  }
}
