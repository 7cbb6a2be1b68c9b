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
 * Sends what waits in the spool, and decides what becomes of a batch that is not taken, so that
 * none holds up those behind it.
 *
 * <p>While the tenant state is away everything waits. A batch that is refused is sent row by row,
 * and only the rows that are refused again are put aside. A batch that fails waits behind the
 * others; when it has failed often enough while others were taken, it is put aside whole, since
 * nobody knows whether it was counted: under its own id it can be sent again by hand.
 *
 * <p>One thread sends; the counts are for all.
 */
final class UsageSender {
  /** A batch's failures. A failure counts only if another batch was taken since the last one. */
  private record Doubt(long takenBefore, int failures) {}

  private static final Logger LOG = LoggerFactory.getLogger(UsageSender.class);

  /** Five minutes at the usual interval. */
  static final int FAILURES_MAX = 20;

  private final UsageSpool spool;
  private final UsageSink sink;
  private final LongConsumer pause;
  private final AtomicLong taken = new AtomicLong();
  private final AtomicLong rejected = new AtomicLong();
  private final Map<UUID, Doubt> doubts = new HashMap<>();
  private boolean away;

  /**
   * @param pause runs between two batches, and is told the milliseconds that the first one took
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

  /** Whether the tenant state was away at the last attempt. */
  boolean isAway() {
    return away;
  }

  /** Sends each batch once, or until the tenant state is away. */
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
          doubts.remove(waiting.batch().id());
        }
        case FAILED -> failed.add(waiting.batch().id());
        case AWAY -> {
          noteAway(true);
          return;
        }
        case REFUSED -> {
          // Divided, and at the head again; or put aside.
        }
      }
      noteAway(false);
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
        case AWAY -> {
          return UsageSink.Kind.AWAY;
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
    var doubt = doubts.getOrDefault(waiting.batch().id(), new Doubt(now, 0));
    if (now > doubt.takenBefore()) {
      doubt = new Doubt(now, doubt.failures() + 1);
    }
    doubts.put(waiting.batch().id(), doubt);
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
    doubts.remove(waiting.batch().id());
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

  private void noteAway(boolean now) {
    if (now != away) {
      away = now;
      LOG.info(
          now
              ? "usage is spooled to disk: the tenant-state service is unavailable"
              : "usage reporting has resumed");
    }
  }
}
