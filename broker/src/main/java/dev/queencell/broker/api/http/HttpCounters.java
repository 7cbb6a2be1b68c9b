package dev.queencell.broker.api.http;

import java.util.concurrent.atomic.LongAdder;

/** Metric counters of the broker's HTTP layer, since the process started. Thread-safe. */
public final class HttpCounters {
  /** Bytes of pop responses. */
  public final LongAdder popResponseBytes = new LongAdder();

  /** Pops whose client disconnected before the response was written. */
  public final LongAdder popsAbandoned = new LongAdder();

  /** Requests that were forwarded to the owner. */
  public final LongAdder redirects = new LongAdder();

  /** Requests that were refused with 503, because this broker could not serve them. */
  public final LongAdder unavailable = new LongAdder();
}
