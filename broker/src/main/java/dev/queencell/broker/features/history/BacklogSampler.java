package dev.queencell.broker.features.history;

import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.broker.writer.calls.HistoryCalls;
import dev.queencell.platform.Housekeeping;
import java.time.Instant;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Background task that records each queue's backlog in the statistics history once a minute, for
 * charts. Thread-safe.
 */
final class BacklogSampler implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(BacklogSampler.class);

  /** Half a minute, so that every minute gets a sample, also after a slow one. */
  private static final long PAUSE_MS = 30_000;

  private final WriterCalls calls;
  private final Housekeeping sampler = new Housekeeping("backlog-history");
  private int triedMinute;

  BacklogSampler(WriterCalls calls) {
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
    var term = calls.termNow();
    if (term == null) {
      return;
    }
    try {
      HistoryCalls.sampleBacklogs(term);
    } catch (EngineUnavailableException | IllegalStateException e) {
      LOG.debug("backlogs can't be sampled now: {}", e.getMessage());
    }
  }

  @Override
  public void close() {
    sampler.close();
  }
}
