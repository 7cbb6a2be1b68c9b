package dev.queencell.broker.writer.inbox;

import dev.queencell.broker.engine.CommandKind;
import dev.queencell.broker.engine.PaceConfig;
import dev.queencell.platform.share.Throttle;
import java.util.List;

/**
 * Decides how long the writer thread waits before its next group commit. A commit costs far more
 * than a request in it, so under steady traffic the writer lets requests accumulate until commits
 * take no more than a share of the CPU. Each commit is charged to a {@link Throttle}, a token
 * bucket of CPU time, and {@link Inbox} pauses until its debt is paid or an urgent command comes.
 *
 * <p>There are two buckets of the same rate. Acknowledgements wait for the one that pays for all
 * commits. Pushes and pops (<em>delivery</em>) wait for the one that pays only for theirs. So under
 * moderate load only acknowledgements wait, and join the next push's commit. That about halves the
 * commits, and delays no delivery to a waiting consumer.
 *
 * <p>A wait is <em>futile</em> if no requests accumulate, as when every client awaits a response
 * before it sends more. Several of those begin a <em>break</em> without waits.
 */
public final class CommitPace {
  /** The longest idle time that is saved up for later commits. */
  private static final long CREDIT_NANOS = 50_000_000;

  /** The same for delivery; it is larger, so that a brief slowdown of the CPU delays no push. */
  private static final long DELIVERY_CREDIT_NANOS = 1_000_000_000;

  /**
   * Waiting stops for a while after this many futile waits in a row, which chance rarely causes.
   */
  private static final int FUTILE_WAITS_MAX = 8;

  /** After a break, so many more futile waits begin the next one. */
  private static final int FUTILE_WAITS_AFTER_BREAK = 3;

  /**
   * A commit's whole CPU time, in multiples of what its thread spends on it: three to six in
   * PostgreSQL, which the broker can't see, and the rest in the writer, HTTP's selectors and pops.
   */
  private static final int CPU_FACTOR = 12;

  private static final long BREAK_NANOS = 250_000_000;
  private static final int WELL_SHARED_REQUESTS = 8;

  private final Throttle allCommits;
  private final Throttle deliveryCommits; // not charged for a commit of acknowledgements alone

  private final long waitNanosMax;
  private long breakEndNanos;
  private int futileWaits;

  public CommitPace(PaceConfig config, long nanoTime) {
    this.allCommits = Throttle.ofCpus(config.cpus(), CREDIT_NANOS, nanoTime);
    this.deliveryCommits = Throttle.ofCpus(config.cpus(), DELIVERY_CREDIT_NANOS, nanoTime);
    this.waitNanosMax = config.waitMsMax() * 1_000_000L;
    this.breakEndNanos = nanoTime;
  }

  /**
   * Charges a commit's CPU time, estimated from that of the thread that wrote it, and at most its
   * duration. After a commit of many single-message requests, the longest wait is halved. A full
   * one would save little more, and slow down consumers, who wait twice: to pop and to acknowledge.
   */
  public void committed(
      long startNanos, long endNanos, long threadCpuNanos, List<Command> requests, long messages) {
    long cpuNanos = Math.min(CPU_FACTOR * threadCpuNanos, endNanos - startNanos); // I/O is free
    allCommits.take(cpuNanos, startNanos);
    if (requests.stream().anyMatch(request -> request.kind != CommandKind.ACK)) {
      deliveryCommits.take(cpuNanos, startNanos);
    }
    boolean wellShared = requests.size() >= WELL_SHARED_REQUESTS && messages <= requests.size();
    long nextWaitNanosMax = wellShared ? waitNanosMax / 2 : waitNanosMax;
    allCommits.limitWait(nextWaitNanosMax, endNanos);
    deliveryCommits.limitWait(nextWaitNanosMax, endNanos);
  }

  /** How long an acknowledgement waits from now on, unless a push commits earlier. */
  long waitNanos(long nanoTime) {
    return nanoTime - breakEndNanos < 0 ? 0 : allCommits.waitNanos(nanoTime);
  }

  /** The same for a push, and for a pop unless an ack waits too; at most {@link #waitNanos}. */
  long deliveryWaitNanos(long nanoTime) {
    return nanoTime - breakEndNanos < 0 ? 0 : deliveryCommits.waitNanos(nanoTime);
  }

  /**
   * Judges a full wait. It was useful if several {@code commands} are in the inbox, and the last
   * push or acknowledgement came in its second half. An empty inbox says nothing.
   */
  void waited(long startNanos, long endNanos, int commands, long lastWriteNanos) {
    if (commands > 1 && endNanos - lastWriteNanos < (endNanos - startNanos) / 2) {
      futileWaits = 0;
    } else if (commands > 0 && ++futileWaits == FUTILE_WAITS_MAX) {
      futileWaits -= FUTILE_WAITS_AFTER_BREAK;
      breakEndNanos = endNanos + BREAK_NANOS;
    }
  }
}
