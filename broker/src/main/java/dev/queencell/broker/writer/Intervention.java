package dev.queencell.broker.writer;

import java.util.UUID;
import java.util.function.Supplier;

/**
 * A person's action on the first message that a group has yet to complete in one partition: the
 * message becomes a dead letter, or its lease ends. Each action names the offset or lease that the
 * person saw, so a repeated or late request never hits the next message or consumer.
 */
public abstract class Intervention extends WriterWork<Intervention.Outcome> {
  /** What became of an intervention; only {@link #DONE} has changed anything. */
  public enum Outcome {
    DONE,
    /** The queue, the group or the group's cursor in the partition does not exist. */
    NO_CURSOR,
    /** The message is completed or deleted, or an earlier message is not completed. */
    NOT_FIRST,
    /** The partition has no lease, or another one. */
    NOT_LEASED
  }

  /** A group's cursor in a partition, by names. */
  public record Place(UUID tenant, String group, String queue, String partition) {}

  private final Place place;

  private Intervention(Place place) {
    super(place.tenant());
    this.place = place;
  }

  /**
   * Files the first message as a dead letter, also in a queue that keeps none by itself, and ends
   * the partition's lease. A conflating group delivers its newest message, so there every pending
   * offset is taken, and completes those below it.
   */
  public static Outcome deadLetter(WriterCalls calls, Place place, long offset, String cause) {
    return run(calls, place, () -> new DeadLetter(place, offset, cause));
  }

  /**
   * Ends a lease without counting a failure; its messages are delivered again at once.
   *
   * @param leaseId null for whichever lease there is
   */
  public static Outcome endLease(WriterCalls calls, Place place, UUID leaseId) {
    return run(calls, place, () -> new LeaseRelease(place, leaseId));
  }

  private static Outcome run(WriterCalls calls, Place place, Supplier<Intervention> intervention) {
    return WriterCalls.joined(calls.start(place.tenant(), term -> term.start(intervention.get())));
  }

  /** Finishes the work, or holds it for a read. */
  abstract void actOn(Writer writer, GroupCursor cursor);

  @Override
  final void process(Writer writer) {
    var queue = writer.directory.find(place.tenant(), place.queue());
    var group = queue == null ? null : queue.groups.get(place.group());
    var partition = group == null ? null : queue.partitions.get(place.partition());
    var cursor = partition == null ? null : partition.cursor(group);
    if (cursor == null) {
      finish(writer, Outcome.NO_CURSOR);
    } else {
      actOn(writer, cursor);
    }
  }

  @Override
  public void fail() {
    future.completeExceptionally(
        new IllegalStateException("the database has refused the commit of an intervention"));
  }

  private static final class DeadLetter extends Intervention {
    private final long offset;
    private final String cause;
    private final DeadLetterFiling filing = new DeadLetterFiling();

    DeadLetter(Place place, long offset, String cause) {
      super(place);
      this.offset = offset;
      this.cause = cause;
    }

    @Override
    void actOn(Writer writer, GroupCursor cursor) {
      long first = cursor.nextWanted();
      boolean isNext = cursor.group.conflation ? offset >= first : offset == first;
      if (!isNext || offset >= cursor.partition.nextOffset) {
        finish(writer, Outcome.NOT_FIRST);
      } else if (filing.reads(writer.delivery, cursor, offset, () -> writer.resume(this))) {
        writer.hold(this);
      } else if (filing.holds(offset)) {
        var failure = writer.delivery.errors.of(cursor);
        boolean failed = failure != null && failure.offset() == offset;
        var error = failed ? cause + ": " + failure.text() : cause;
        filing.file(writer.delivery, cursor, offset, error, cursor.retries);
        writer.delivery.move(cursor, offset);
        finish(writer, Outcome.DONE);
      } else {
        finish(writer, Outcome.NOT_FIRST);
      }
    }
  }

  private static final class LeaseRelease extends Intervention {
    private final UUID leaseId;

    LeaseRelease(Place place, UUID leaseId) {
      super(place);
      this.leaseId = leaseId;
    }

    @Override
    void actOn(Writer writer, GroupCursor cursor) {
      if (cursor.lease == null || (leaseId != null && !leaseId.equals(cursor.lease.id))) {
        finish(writer, Outcome.NOT_LEASED);
        return;
      }
      writer.delivery.leases.release(cursor);
      writer.commit.dirty(cursor);
      writer.delivery.ready(cursor);
      finish(writer, Outcome.DONE);
    }
  }
}
