package dev.queencell.broker.features.browse;

import dev.queencell.broker.api.http.Times;
import dev.queencell.broker.api.http.Uuids;
import dev.queencell.broker.engine.IdMint;
import dev.queencell.broker.engine.JobState.Stored;
import dev.queencell.broker.engine.StoredLog;
import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.storage.Timeline;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;

/**
 * Finds the offset of a job by its transaction id, in a partition's segments and in what outlives
 * them: the groups' copies of open messages, and the dead letters.
 *
 * <p>The caller or a UUIDv7 usually tells when the job was sent. The search begins there, so its
 * cost does not depend on what was pushed since. Otherwise it begins at the newest message. Used by
 * one thread.
 */
final class JobSearch {
  static final long BYTES_MAX = 16L * 1024 * 1024;

  /** The most open messages that are scanned for a copy. */
  static final int OPEN_ROWS_MAX = 5_000;

  /** Two guesses of a job's time that are closer than this count as one. */
  private static final long SAME_TIME_MICROS = 1_000_000;

  /** Knows what the search has cost, and whether a bound has ended it. */
  final IdSearch segments;

  private final JobRows rows;
  private final StoredLog log;
  private final Timeline timeline;
  private final String transactionId;
  private final TransactionKey key;

  JobSearch(JobRows rows, StoredLog log, Timeline timeline, String transactionId) {
    this.rows = rows;
    this.log = log;
    this.timeline = timeline;
    this.transactionId = transactionId;
    key = TransactionKey.of(Slice.utf8(transactionId));
    segments = new IdSearch(rows, log.partition(), log.source(), key, BYTES_MAX);
  }

  /**
   * Finds the job. A job moves from its segment to a copy and from there to a dead letter, so the
   * last four reads follow that order, and miss no job that moves meanwhile.
   *
   * @param sentAt null for unknown
   */
  Optional<Stored> find(Instant sentAt) {
    var times = likelyTimes(sentAt);
    return segments
        .around(times)
        .map(Stored::of)
        .or(() -> times.isEmpty() ? Optional.empty() : indexed().filter(job -> isNear(job, times)))
        .or(() -> segments.newestUpTo(Long.MAX_VALUE).map(Stored::of))
        .or(this::deferred)
        .or(() -> segments.copyUpTo(Long.MAX_VALUE, OPEN_ROWS_MAX).map(Stored::of))
        .or(this::dead);
  }

  /** Finds a job that has outlived its segment, if an index has it. That spares a long search. */
  private Optional<Stored> indexed() {
    return deferred().or(this::dead);
  }

  private Optional<Stored> deferred() {
    return rows.deferred(log.partition().id(), log.groupIds(), key);
  }

  private Optional<Stored> dead() {
    return rows.dead(log.partition().id(), Slice.utf8(transactionId));
  }

  private static boolean isNear(Stored job, List<Long> times) {
    return isWithin(IdSearch.REACH_MICROS, job.createdAtMicros(), times);
  }

  private static boolean isWithin(long distanceMicros, long micros, List<Long> times) {
    return times.stream().anyMatch(time -> Math.abs(time - micros) <= distanceMicros);
  }

  /** The broker times at which the job was probably stored: usually one, and at most six. */
  private List<Long> likelyTimes(Instant sentAt) {
    // A move or a restore shifts the stored times, but not those in ids.
    var shift = log.partition().options().timeShift();
    var shifts =
        shift == null ? List.of(0L) : List.of(0L, shift.latestMicros(), shift.totalMicros());
    var times = new ArrayList<Long>();
    for (long sentMicros : sentMicros(sentAt).toArray()) {
      for (long shiftMicros : shifts) {
        if (!isWithin(SAME_TIME_MICROS, sentMicros + shiftMicros, times)) {
          times.add(sentMicros + shiftMicros);
        }
      }
    }
    return times;
  }

  private LongStream sentMicros(Instant sentAt) {
    if (sentAt != null) {
      return LongStream.of(timeline.firstAt(Times.micros(sentAt)));
    }
    var id = Uuids.parse(transactionId);
    if (id == null || id.version() != 7) {
      return LongStream.empty();
    }
    long micros = IdMint.epochMs(TransactionKey.of(id)) * 1_000;
    // The writer's ids hold broker time; those of the libraries and of the spool hold wall time.
    return IdMint.isMinted(key)
        ? LongStream.of(micros, timeline.firstAt(micros))
        : LongStream.of(timeline.firstAt(micros));
  }
}
