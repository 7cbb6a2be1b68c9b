package dev.queencell.broker.writer.state;

import dev.queencell.broker.store.PagedRows.Position;
import dev.queencell.broker.store.Rows.PagingRow;
import dev.queencell.broker.writer.state.PagedGroup.Placement;
import dev.queencell.broker.writer.state.PagedSums.Tally;
import java.util.Objects;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.stream.LongStream;

/**
 * The stored form of {@link PagedOut}. It names groups by name and keeps times apart, so it stays
 * true when a move changes numbers and times. Nothing can rebuild it, so every released format must
 * stay readable.
 */
final class PagingState {
  private static final int FORMAT = 6;

  /** Stands for the end of time, which a move must not shift. */
  private static final long NEVER = -1;

  private PagingState() {}

  static PagingRow toRow(Queue queue) {
    var paged = queue.pagedOut;
    var times = LongStream.builder().add(paged.purgedAtMicros).add(paged.newestMicros);
    paged.expiresAfter.values().forEach(position -> times.add(position.micros()));
    var out = new StateOutput().number(FORMAT).number(paged.epoch).number(paged.purgedEpoch);
    out.text(paged.lastName);
    paged.sums.stored.save(out);
    paged.sums.backlog.save(out);
    out.each(paged.groups.keySet(), group -> saveGroup(paged, group, out, times));
    out.number(paged.spanMicrosMax).flag(paged.areSumsInDoubt);
    out.optional(paged.hasDeferred() ? paged : null, _ -> saveDeferred(paged, out));
    out.each(
        queue.groups.values().stream().filter(one -> one.awaitsRecount() || one.seeding).toList(),
        group -> {
          out.text(group.name);
          group.saveTerms(out);
        });
    paged.groups.values().forEach(own -> times.add(own.passedBeforeMicros));
    times.add(paged.outdatedAfter.micros()).add(paged.undeferredAfter.micros());
    paged.groups.values().forEach(own -> times.add(own.delayedAfter.micros()));
    return new PagingRow(
        queue.id,
        out.toBytes(),
        times
            .build()
            .map(micros -> micros == Long.MAX_VALUE ? NEVER : Math.max(0, micros))
            .toArray());
  }

  private static void saveGroup(PagedOut paged, Group group, StateOutput out, LongConsumer times) {
    var own = paged.of(group);
    out.text(group.name);
    paged.sums.readBy(group).save(out);
    paged.sums.backlogOf(group).save(out);
    times.accept(own.replayAfter.micros());
    out.flag(own.hasConsumed)
        .each(
            own.placements,
            placement -> {
              out.text(placement.kind().name());
              out.number(placement.epoch());
              times.accept(placement.sinceMicros());
            });
  }

  private static void saveDeferred(PagedOut paged, StateOutput out) {
    var sums = paged.sums;
    sums.outliving.save(out);
    sums.backlog.open().save(out);
    for (var group : paged.groups.keySet()) {
      sums.outlivingReadBy(group).save(out);
      sums.backlogOf(group).open().save(out);
    }
  }

  /** Fills the empty state of a queue that has its groups. */
  static void restore(Queue queue, PagingRow row) {
    var paged = queue.pagedOut;
    var in = new StateInput(row.state());
    long format = in.number();
    if (format > FORMAT) {
      throw new IllegalStateException("paged_queues has an unknown format for queue " + queue.id);
    }
    LongSupplier times =
        LongStream.of(row.times())
                .map(micros -> micros == NEVER ? Long.MAX_VALUE : micros)
                .iterator()
            ::nextLong;
    paged.purgedAtMicros = times.getAsLong();
    paged.newestMicros = times.getAsLong();
    paged.expiresAfter.replaceAll((_, _) -> Position.before(times.getAsLong()));
    paged.epoch = in.number();
    paged.purgedEpoch = in.number();
    paged.lastName = in.text();
    paged.sums.stored = Tally.restore(in);
    paged.sums.backlog = Tally.restore(in);
    in.each(
        () -> restoreGroup(paged, Objects.requireNonNull(queue.groups.get(in.text())), in, times));
    if (format == 2) {
      // Format 2 has two unused times here.
      var _ = times.getAsLong();
      var _ = times.getAsLong();
    }
    // Format 1 lacks these bounds, and the bytes of each group's backlog.
    paged
        .groups
        .values()
        .forEach(own -> own.passedBeforeMicros = format == 1 ? Long.MAX_VALUE : times.getAsLong());
    paged.spanMicrosMax = format == 1 ? Long.MAX_VALUE : in.number();
    boolean wereInDoubt = in.flag();
    if (wereInDoubt && format < 6) {
      // These formats have an unused flag here.
      var _ = in.flag();
    }
    // Formats 3 and 4 end with unused values.
    if (format >= 5 && in.flag()) {
      restoreDeferred(paged, format, in);
    }
    if (format >= 6) {
      in.each(() -> resumeSubscription(paged, in));
    }
    if (format >= 4) {
      restoreDelays(paged, format, times);
    }
    paged.groups.keySet().forEach(group -> keepReading(paged, group));
    // Format 5 counts the copies of ended messages until their rows are deleted.
    paged.areSumsInDoubt = wereInDoubt || format < 3 || (format == 5 && paged.hasOutdatedRows());
  }

  /**
   * A crash during a backfill leaves a group without its subscription. The sums still count it as
   * the reader of the partitions that were paged out meanwhile, also where it has no cursor.
   */
  private static void keepReading(PagedOut paged, Group group) {
    if (group.registered
        && !group.seeded
        && paged.sums.readBy(group).partitions() == paged.count()) {
      var placements = paged.of(group).placements;
      if (!placements.isEmpty()
          && !placements.getLast().isSeek()
          && placements.getLast().sinceMicros() == 0) {
        placements.removeLast();
      }
      placements.add(new Placement(Placement.Kind.SUBSCRIPTION, ++paged.epoch, 0));
    }
  }

  /** Queues a subscription whose recount or seeding was interrupted. */
  private static void resumeSubscription(PagedOut paged, StateInput in) {
    var group = paged.queue.groups.get(in.text());
    // The backfill needs the storage quota, which otherwise comes with a pop.
    group.restoreTerms(in);
    if (group.registered && !group.seeded) {
      paged.waiting.add(group.subscription(), false, _ -> {});
    }
  }

  private static void restoreDeferred(PagedOut paged, long format, StateInput in) {
    var sums = paged.sums;
    sums.outliving = restoreOutliving(format, in);
    if (format == 5) {
      // Format 5 has an unused number here.
      var _ = in.number();
    }
    sums.backlog = sums.backlog.with(PagedSums.Open.restore(in));
    for (var group : paged.groups.keySet()) {
      sums.outlivingByGroup.put(group, restoreOutliving(format, in));
      sums.backlogByGroup.put(group, sums.backlogOf(group).with(PagedSums.Open.restore(in)));
    }
  }

  private static PagedSums.Outliving restoreOutliving(long format, StateInput in) {
    if (format > 5) {
      return PagedSums.Outliving.restore(in);
    }
    var tally = Tally.restore(in);
    return new PagedSums.Outliving(tally.messages(), tally.filled());
  }

  private static void restoreDelays(PagedOut paged, long format, LongSupplier times) {
    // Format 4 has an unused time here.
    long outdatedMicros = times.getAsLong();
    paged.outdatedAfter = format == 4 ? Position.END : Position.before(outdatedMicros);
    paged.undeferredAfter = Position.before(times.getAsLong());
    paged.groups.values().forEach(own -> own.delayedAfter = Position.before(times.getAsLong()));
    paged.dueAfter = Position.START;
  }

  private static void restoreGroup(PagedOut paged, Group group, StateInput in, LongSupplier times) {
    var own = paged.of(group);
    paged.sums.readByGroup.put(group, Tally.restore(in));
    paged.sums.backlogByGroup.put(group, Tally.restore(in));
    own.replayAfter = Position.before(times.getAsLong());
    group.replayedUpTo = own.replayAfter;
    own.hasConsumed = in.flag();
    in.each(() -> own.placements.add(restorePlacement(in, times)));
  }

  /** An inheritance of format 2 replays from the beginning, which loses no job. */
  private static Placement restorePlacement(StateInput in, LongSupplier times) {
    var kind = in.text();
    long epoch = in.number();
    long sinceMicros = times.getAsLong();
    return kind.equals("INHERITANCE")
        ? new Placement(Placement.Kind.SEEK_BACK, epoch, 0)
        : new Placement(Placement.Kind.valueOf(kind), epoch, sinceMicros);
  }
}
