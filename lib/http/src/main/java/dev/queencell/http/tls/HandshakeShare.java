package dev.queencell.http.tls;

import dev.queencell.platform.share.Throttle;

/**
 * Limits the CPU time spent on TLS handshakes. They may take half of the CPUs for about ten
 * seconds, which lets all clients reconnect after a restart, and a fifth from then on.
 */
public final class HandshakeShare {
  private static final double PEAK_SHARE = 0.5;
  private static final long PEAK_CREDIT_NANOS = 200_000_000;
  private static final double LASTING_SHARE = 0.2;
  private static final long LASTING_CREDIT_NANOS = 15_000_000_000L;

  /** What accepting, opening and closing a connection costs other threads. */
  static final long OVERHEAD_NANOS = 250_000;

  private final Throttle peak;
  private final Throttle lasting;

  public HandshakeShare(int cpus, long nanoTime) {
    peak = Throttle.ofCpus(PEAK_SHARE * cpus, PEAK_CREDIT_NANOS, nanoTime);
    lasting = Throttle.ofCpus(LASTING_SHARE * cpus, LASTING_CREDIT_NANOS, nanoTime);
  }

  /** Charges a handshake or one of its steps, and returns the wait before the next. */
  public long charge(long cpuNanos, long nanoTime) {
    peak.take(cpuNanos + OVERHEAD_NANOS, nanoTime);
    lasting.take(cpuNanos + OVERHEAD_NANOS, nanoTime);
    return Math.max(peak.waitNanos(nanoTime), lasting.waitNanos(nanoTime));
  }
}
