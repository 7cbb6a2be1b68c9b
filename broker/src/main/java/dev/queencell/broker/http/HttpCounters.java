package dev.queencell.broker.http;

import java.util.concurrent.atomic.LongAdder;

/** Counts of the HTTP layer since the start. Thread-safe. */
public final class HttpCounters {
  /** Bytes of pop answers. */
  public final LongAdder popResponseBytes = new LongAdder();

  /** Pops whose client went away before its answer was written. */
  public final LongAdder popsAbandoned = new LongAdder();

  /** Requests that were sent to the owner. */
  public final LongAdder redirects = new LongAdder();

  /** Requests that were refused with 503, because this broker could not serve them. */
  public final LongAdder unavailable = new LongAdder();
}
