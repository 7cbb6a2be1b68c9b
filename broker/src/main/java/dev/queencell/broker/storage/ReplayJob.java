package dev.queencell.broker.storage;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import java.util.UUID;

/**
 * A background job that pushes many dead letters back into a queue, as stored in {@code
 * replay_jobs}. Its set of dead letters is fixed at the start, so a replayed message that fails
 * again is not replayed twice.
 */
public record ReplayJob(
    UUID id,
    UUID tenant,
    long queueId,
    Order order,
    Extent extent,
    OffsetDateTime createdAt,
    Progress progress) {
  /** The number of ended jobs that are kept for each tenant. */
  public static final int ENDED_KEPT = 50;

  /**
   * The parameters of a dead-letter replay: which dead letters, to which queue, and at what rate.
   *
   * @param group a filter, null for all; likewise signature, errorContains and before
   * @param toQueue null to replay into the original queue
   */
  public record Order(
      String queue,
      String group,
      String signature,
      String errorContains,
      OffsetDateTime before,
      String toQueue,
      int perSecond) {
    public String destination() {
      return toQueue == null ? queue : toQueue;
    }

    /**
     * Whether the queue, group and error signature of both requests can match the same dead letter.
     */
    public boolean overlaps(Order other) {
      return queue.equals(other.queue)
          && overlap(group, other.group)
          && overlap(signature, other.signature);
    }

    private static boolean overlap(String one, String other) {
      return one == null || other == null || one.equals(other);
    }
  }

  /** A position in the list of dead letters, which is sorted by failure time and id. */
  public record Mark(OffsetDateTime failedAt, UUID id) {
    /** Before every dead letter. */
    public static final Mark START =
        new Mark(Instant.EPOCH.atOffset(ZoneOffset.UTC), new UUID(0, 0));

    /** After every dead letter. */
    public static final Mark END = before(OffsetDateTime.parse("9999-12-31T23:59:59Z"));

    /** Just before the dead letters that failed at this time. */
    public static Mark before(OffsetDateTime time) {
      return new Mark(time, START.id);
    }

    /** Reads the two columns whose names begin with a prefix. */
    public static Mark of(ResultSet row, String prefix) throws SQLException {
      return new Mark(time(row, prefix + "failed_at"), row.getObject(prefix + "id", UUID.class));
    }
  }

  /**
   * The number of dead letters that matched when a replay job started, and the position of the
   * last.
   */
  public record Extent(long total, Mark last) {
    public static final Extent NONE = new Extent(0, Mark.START);

    public static Extent of(ResultSet row) throws SQLException {
      return new Extent(row.getLong("total"), Mark.of(row, "last_"));
    }
  }

  /** The state of a dead-letter replay job. Every state but the first is final. */
  public enum State {
    RUNNING,
    DONE,
    STOPPED,
    FAILED;

    public String word() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /**
   * The progress of a dead-letter replay job.
   *
   * @param skipped dead letters that were removed meanwhile, or whose id the destination already
   *     has
   * @param error null unless the job has failed
   * @param endedAt null while the job runs
   */
  public record Progress(
      State state, long moved, long skipped, Mark passed, String error, OffsetDateTime endedAt) {}

  /** A job that starts now; without dead letters it is done at once. */
  public static ReplayJob begin(UUID tenant, long queueId, Order order, Extent extent) {
    var progress = new Progress(State.RUNNING, 0, 0, Mark.START, null, null);
    var job = new ReplayJob(UUID.randomUUID(), tenant, queueId, order, extent, now(), progress);
    return extent.total() == 0 ? job.ended(State.DONE, null) : job;
  }

  /** Reads a row that is joined with its queue. */
  public static ReplayJob of(ResultSet row) throws SQLException {
    return new ReplayJob(
        row.getObject("id", UUID.class),
        row.getObject("tenant", UUID.class),
        row.getLong("queue_id"),
        new Order(
            row.getString("queue_name"),
            row.getString("group_name"),
            row.getString("signature"),
            row.getString("error_contains"),
            time(row, "failed_before"),
            row.getString("to_queue"),
            row.getInt("per_second")),
        Extent.of(row),
        time(row, "created_at"),
        new Progress(
            State.valueOf(row.getString("state").toUpperCase(Locale.ROOT)),
            row.getLong("moved"),
            row.getLong("skipped"),
            Mark.of(row, "passed_"),
            row.getString("error"),
            time(row, "ended_at")));
  }

  public boolean isRunning() {
    return progress.state() == State.RUNNING;
  }

  public long remaining() {
    return extent.total() - progress.moved() - progress.skipped();
  }

  /**
   * The job after one more dead letter.
   *
   * @param moved the dead letters that were replayed with its message; 0 when it was skipped
   */
  public ReplayJob past(Mark letter, int moved) {
    var next =
        with(
            new Progress(
                State.RUNNING,
                progress.moved() + Math.min(moved, remaining()),
                progress.skipped() + (moved > 0 ? 0 : 1),
                letter,
                null,
                null));
    return next.remaining() == 0 ? next.ended(State.DONE, null) : next;
  }

  /** The job after a stretch of dead letters that it does not cover. */
  public ReplayJob at(Mark passed) {
    return with(
        new Progress(State.RUNNING, progress.moved(), progress.skipped(), passed, null, null));
  }

  /** The job in a final state. A job that is done counts the dead letters not found as skipped. */
  public ReplayJob ended(State state, String error) {
    long skipped = progress.skipped() + (state == State.DONE ? remaining() : 0);
    return with(new Progress(state, progress.moved(), skipped, progress.passed(), error, now()));
  }

  private ReplayJob with(Progress next) {
    return new ReplayJob(id, tenant, queueId, order, extent, createdAt, next);
  }

  private static OffsetDateTime now() {
    return OffsetDateTime.now(ZoneOffset.UTC).truncatedTo(ChronoUnit.MICROS);
  }

  private static OffsetDateTime time(ResultSet row, String column) throws SQLException {
    return row.getObject(column, OffsetDateTime.class);
  }
}
