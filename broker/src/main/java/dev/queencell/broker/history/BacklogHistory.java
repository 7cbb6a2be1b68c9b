package dev.queencell.broker.history;

import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.engine.History;
import dev.queencell.broker.http.Times;
import dev.queencell.broker.http.Window;
import dev.queencell.broker.writer.HistoryCalls;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.platform.Housekeeping;
import java.time.Instant;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The backlog of each queue over the last hour, sampled once a minute and kept in memory. It can't
 * be derived from the stored counts: seeks, purges and new groups change it too. A cell beyond the
 * bounds gets no sample, and never a partial one. Thread-safe.
 */
final class BacklogHistory implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(BacklogHistory.class);
  private static final int MINUTES_KEPT = 60;

  /** Half a minute, so that every minute gets a sample, also after a slow one. */
  private static final long PAUSE_MS = 30_000;

  /** A sample walks over every partition on the writer's thread. */
  private static final int PARTITIONS_MAX = 50_000;

  /** Queues with a backlog in one sample; each takes 16 bytes. */
  private static final int QUEUES_MAX = 5_000;

  private record Sample(long[] queueIds, long[] pending) {
    long sum(Set<Long> wanted) {
      long sum = 0;
      for (int i = 0; i < queueIds.length; i++) {
        sum += wanted.contains(queueIds[i]) ? pending[i] : 0;
      }
      return sum;
    }
  }

  private final WriterCalls calls;
  private final NavigableMap<Integer, Sample> byMinute = new ConcurrentSkipListMap<>();
  private final Housekeeping sampler = new Housekeeping("backlog-history");
  private int triedMinute;

  BacklogHistory(WriterCalls calls) {
    this.calls = calls;
    sampler.every("sample backlogs", PAUSE_MS, PAUSE_MS, this::sampleOnceAMinute);
  }

  private void sampleOnceAMinute() {
    if (minuteNow() != triedMinute) {
      triedMinute = minuteNow();
      sample();
    }
  }

  private static int minuteNow() {
    return (int) (Instant.now().getEpochSecond() / 60);
  }

  void sample() {
    int minute = minuteNow();
    byMinute.headMap(minute - MINUTES_KEPT).clear();
    var term = calls.termNow();
    if (term == null || term.partitionCount() > PARTITIONS_MAX) {
      return;
    }
    try {
      var backlogs = HistoryCalls.backlogs(term);
      if (backlogs.size() <= QUEUES_MAX) {
        var ids = backlogs.stream().mapToLong(History.Pending::queueId).toArray();
        var messages = backlogs.stream().mapToLong(History.Pending::messages).toArray();
        byMinute.put(minute, new Sample(ids, messages));
      }
    } catch (EngineUnavailableException | IllegalStateException e) {
      LOG.debug("backlogs can't be sampled now: {}", e.getMessage());
    }
  }

  /**
   * The largest backlog of some queues in each interval that has a sample, oldest first.
   *
   * @param sinceMicros earlier samples may lack the queues, which were not in memory
   */
  Map<Instant, Long> of(Set<Long> ids, Window window, long sinceMicros) {
    var backlogs = new TreeMap<Instant, Long>();
    byMinute.forEach(
        (minute, sample) -> {
          if (window.holds(minute) && TimeUnit.MINUTES.toMicros(minute) >= sinceMicros) {
            backlogs.merge(Times.ofMinute(window.bucketOf(minute)), sample.sum(ids), Math::max);
          }
        });
    return backlogs;
  }

  @Override
  public void close() {
    sampler.close();
  }
}
