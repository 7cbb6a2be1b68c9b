package dev.queencell.broker.writer;

import dev.queencell.broker.engine.GroupCommands.CursorKey;
import dev.queencell.broker.engine.GroupCommands.Outcome;
import java.util.List;
import java.util.UUID;

/**
 * A person's action on the first message that a group has yet to complete in one partition: the
 * message becomes a dead letter, or its lease ends. Each action names the offset or lease that the
 * person saw, so a repeated or late request never hits the next message or consumer.
 */
abstract class Intervention extends WriterWork<Outcome> {
  private final CursorKey place;

  private Intervention(CursorKey place) {
    super(place.tenant());
    this.place = place;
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

  static final class DeadLetter extends Intervention {
    private final long offset;
    private final String cause;
    private final DeadLetterFiling filing = new DeadLetterFiling();

    DeadLetter(CursorKey place, long offset, String cause) {
      super(place);
      this.offset = offset;
      this.cause = cause;
    }

    @Override
    void actOn(Writer writer, GroupCursor cursor) {
      if (!cursor.mayGiveUp(offset) || offset >= cursor.partition.nextOffset) {
        finish(writer, Outcome.NOT_FIRST);
      } else if (cursor instanceof MessageCursor messages && messages.isDeferred(offset)) {
        messages.deferred().loadAt(List.of(offset), () -> writer.resume(this));
        writer.hold(this);
      } else if (filing.reads(writer.delivery, cursor, offset, () -> writer.resume(this))) {
        writer.hold(this);
      } else if (filing.holds(offset)) {
        var failure = writer.delivery.errors.of(cursor);
        boolean failed = failure != null && failure.offset() == offset;
        var error = failed ? cause + ": " + failure.text() : cause;
        filing.file(writer.delivery, cursor, offset, error, cursor.failuresOf(offset));
        cursor.giveUp(offset);
        finish(writer, Outcome.DONE);
      } else {
        finish(writer, Outcome.NOT_FIRST);
      }
    }
  }

  static final class LeaseRelease extends Intervention {
    private final UUID leaseId;

    LeaseRelease(CursorKey place, UUID leaseId) {
      super(place);
      this.leaseId = leaseId;
    }

    @Override
    void actOn(Writer writer, GroupCursor cursor) {
      finish(writer, cursor.endLease(leaseId) ? Outcome.DONE : Outcome.NOT_LEASED);
    }
  }
}
