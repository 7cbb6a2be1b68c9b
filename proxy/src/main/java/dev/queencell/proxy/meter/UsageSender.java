package dev.queencell.proxy.meter;

import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the batches of usage counts that wait on disk to the tenant-state service, and handles
 * failures so that no batch blocks those behind it.
 *
 * <p>While the service is unavailable, all batches wait. A refused batch is resent row by row, and
 * only the rows that are refused again are set aside in a file. A batch that fails goes to the end
 * of the queue. If it keeps failing while others are accepted, it is set aside whole, since it may
 * or may not have been counted; an operator can safely resend it under its id.
 *
 * <p>One thread sends; any thread may read the counters.
 */
final class UsageSender {
  /**
   * How often sending one usage batch has failed. A failure counts only if another batch was
   * accepted since the last failure, so that an outage is not blamed on the batch.
   */
  private record FailureCount(long takenBefore, int failures) {}

  private static final Logger LOG = LoggerFactory.getLogger(UsageSender.class);

  /** Five minutes at the usual interval. */
  static final int FAILURES_MAX = 20;

  private final UsageSpool spool;
  private final UsageSink sink;
  private final LongConsumer pause;
  private final AtomicLong taken = new AtomicLong();
  private final AtomicLong rejected = new AtomicLong();
  private final Map<UUID, FailureCount> failureCounts = new HashMap<>();
  private boolean unavailable;

  /**
   * @param pause runs between two batches, and receives the milliseconds that the first one took
   */
  UsageSender(UsageSpool spool, UsageSink sink, LongConsumer pause) {
    this.pause = pause;
    this.spool = spool;
    this.sink = sink;
  }

  long taken() {
    return taken.get();
  }

  long rejected() {
    return rejected.get();
  }

  /** Whether the tenant state was unavailable at the last attempt. */
  boolean isUnavailable() {
    return unavailable;
  }

  /** Tries each batch once; stops early when the tenant state is unavailable. */
  void sendAll() {
    var failed = new HashSet<UUID>();
    for (var oldest = spool.oldest(); oldest.isPresent(); oldest = spool.oldest()) {
      var waiting = oldest.get();
      if (failed.contains(waiting.batch().id())) {
        return;
      }
      long beganNs = System.nanoTime();
      switch (send(waiting)) {
        case TAKEN -> {
          taken.incrementAndGet();
          failureCounts.remove(waiting.batch().id());
        }
        case FAILED -> failed.add(waiting.batch().id());
        case UNAVAILABLE -> {
          noteUnavailable(true);
          return;
        }
        case REFUSED -> {
          // The batch was split and is first in the spool again, or was set aside.
        }
      }
      noteUnavailable(false);
      if (spool.size() > 0) {
        pause.accept(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beganNs));
      }
    }
  }

  private UsageSink.Kind send(UsageSpool.Waiting waiting) {
    var refused = new LinkedHashMap<UsageBatch, String>();
    for (var part : waiting.parts()) {
      var outcome = send(part);
      switch (outcome.kind()) {
        case TAKEN -> {}
        case REFUSED -> refused.put(part, outcome.reason());
        case UNAVAILABLE -> {
          return UsageSink.Kind.UNAVAILABLE;
        }
        case FAILED -> {
          doubt(waiting, outcome.reason());
          return UsageSink.Kind.FAILED;
        }
      }
    }
    if (refused.isEmpty()) {
      spool.taken(waiting);
      return UsageSink.Kind.TAKEN;
    }
    if (waiting.byRow() || waiting.batch().rows().size() == 1) {
      reject(waiting, refused);
    } else if (!spool.divide(waiting)) {
      spool.postpone(waiting);
      return UsageSink.Kind.FAILED;
    }
    return UsageSink.Kind.REFUSED;
  }

  private void doubt(UsageSpool.Waiting waiting, String reason) {
    long now = taken.get();
    var doubt = failureCounts.getOrDefault(waiting.batch().id(), new FailureCount(now, 0));
    if (now > doubt.takenBefore()) {
      doubt = new FailureCount(now, doubt.failures() + 1);
    }
    failureCounts.put(waiting.batch().id(), doubt);
    if (doubt.failures() < FAILURES_MAX) {
      spool.postpone(waiting);
      return;
    }
    var whole = new LinkedHashMap<UsageBatch, String>();
    waiting.parts().forEach(part -> whole.put(part, reason));
    reject(waiting, whole);
  }

  private void reject(UsageSpool.Waiting waiting, Map<UsageBatch, String> refused) {
    spool.reject(waiting, refused);
    failureCounts.remove(waiting.batch().id());
    rejected.incrementAndGet();
  }

  private UsageSink.Outcome send(UsageBatch batch) {
    try {
      return sink.send(batch);
    } catch (RuntimeException e) {
      LOG.error("sending usage failed", e);
      return UsageSink.Outcome.failed(e.toString());
    }
  }

  private void noteUnavailable(boolean now) {
    if (now != unavailable) {
      unavailable = now;
      LOG.info(
          now
              ? "usage is spooled to disk: the tenant-state service is unavailable"
              : "usage reporting has resumed");
    }
  }
}
