package dev.queencell.broker.writer.state;

import dev.queencell.broker.store.PagedRows.Position;
import java.util.ArrayList;
import java.util.List;

/** Where a consumer group stands in the {@link PagedOut} partitions of its queue. */
public final class PagedGroup {
  /** Beyond so many, the two newest seeks back are merged, which may repeat more messages. */
  private static final int PLACEMENTS_MAX = 16;

  /**
   * A subscription or seek that the partitions of earlier epochs have yet to see.
   *
   * @param sinceMicros the first message written since then is the next one
   */
  public record Placement(Kind kind, long epoch, long sinceMicros) {
    /** Which cursors are placed. The constants are stored by name. */
    public enum Kind {
      /** Only the missing cursors. */
      SUBSCRIPTION,
      SEEK,
      /** Moves no cursor forward. */
      SEEK_BACK
    }
  }

  /** Oldest first. */
  public final List<Placement> placements = new ArrayList<>(0);

  /** Up to here, in the order of their last writes, no partition has a backlog of the group. */
  public Position backlogAfter = Position.END;

  /** The group has passed no message that was written at this time or later. */
  long passedBeforeMicros;

  /** The group has completed a message that was delivered from one of the partitions. */
  public boolean hasConsumed;

  /** A pop has asked for the next page of the backlog. */
  public boolean wantsPage;

  /** The last page had no backlog, so the search may take long, and pops take what is ready. */
  public boolean foundNothing;

  void add(Placement next) {
    long sinceMicros = next.sinceMicros;
    if (next.kind == Placement.Kind.SEEK) {
      placements.clear();
      backlogAfter = Position.END;
    } else if (placements.size() >= PLACEMENTS_MAX && placements.getLast().kind == next.kind) {
      sinceMicros = Math.min(sinceMicros, placements.removeLast().sinceMicros);
    }
    placements.add(new Placement(next.kind, next.epoch, sinceMicros));
    backlogAfter = backlogAfter.rewoundTo(sinceMicros);
    passedBeforeMicros =
        Math.max(sinceMicros, next.kind == Placement.Kind.SUBSCRIPTION ? passedBeforeMicros : 0);
    foundNothing = false;
  }

  /** The last placement if it was a seek, which leaves no cursor beyond its time; else null. */
  Placement lastSeek() {
    return placements.isEmpty() || placements.getLast().kind == Placement.Kind.SUBSCRIPTION
        ? null
        : placements.getLast();
  }
}
