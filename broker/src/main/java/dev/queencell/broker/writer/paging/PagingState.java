package dev.queencell.broker.writer.paging;

import dev.queencell.broker.store.PagedRows.Position;
import dev.queencell.broker.store.Rows.PagingRow;
import dev.queencell.broker.writer.paging.PagedGroup.Placement;
import dev.queencell.broker.writer.paging.PagedQueue.Expiry;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.StateInput;
import dev.queencell.broker.writer.queue.StateOutput;
import dev.queencell.broker.writer.queue.Tally;
import dev.queencell.broker.writer.retention.UpgradeGrace;
import java.util.Objects;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.stream.LongStream;

/**
 * Serializes a {@link PagedQueue} to its row, and restores it. The row has two sequences, values
 * and times, which {@code restore} must read in the order that {@code toRow} writes. Groups are
 * stored by name, and times apart, since a tenant's move to another broker changes ids and shifts
 * times. The state can't be rebuilt, so every released format must stay readable.
 *
 * <p>The values of release 0.5 end with the seedings, those of 0.6 with {@code resumedEpoch}, and
 * those of 0.7 and 0.8 with {@code includesUnready}. A new one can follow the end mark, which must
 * then be read. The order of {@code Expiry} is part of the format; groups keep their stored order.
 */
final class PagingState {
  private static final int FORMAT = 7;

  /** The format of releases 0.5 to 0.7, each of which appended fields. */
  private static final int FORMAT_WITH_OPTIONAL_END = 6;

  /** Stands for the end of time, which a move must not shift. */
  private static final long NEVER = -1;

  private PagingState() {}

  static PagingRow toRow(PagedQueue paged) {
    var queue = paged.queue;
    var times = LongStream.builder().add(paged.purgedAtMicros).add(paged.newestMicros);
    paged.expiresAfter.values().forEach(position -> times.add(position.micros()));
    var out = new StateOutput().number(FORMAT).number(paged.epoch).number(paged.purgedEpoch);
    out.text(paged.lastName);
    paged.sums.stored.save(out);
    paged.sums.backlog.save(out);
    out.each(paged.groups.keySet(), group -> saveGroup(paged, group, out, times));
    out.number(paged.spanMicrosMax).flag(paged.isCounting());
    out.optional(paged.hasDeferred() ? paged : null, _ -> saveDeferred(paged, out));
    out.each(
        queue.filled.subscribers().stream().filter(Group::isSeeding).toList(),
        group -> {
          out.text(group.name);
          group.saveTerms(out); // The limits of its last pop, which a resumed seeding needs.
        });
    out.number(paged.withWork).number(paged.resumedEpoch).number(paged.cursorsMax);
    out.flag(paged.isCounting() && paged.recount.scope == Recount.Scope.READERS);
    out.flag(paged.groups.values().stream().anyMatch(own -> own.ready.includesUnready()));
    // The end mark: its presence tells this state from one of release 0.8, which ends before it.
    out.flag(true);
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

  private static void saveGroup(
      PagedQueue paged, Group group, StateOutput out, LongConsumer times) {
    var own = paged.of(group);
    out.text(group.name);
    paged.sums.readBy(group).save(out);
    paged.sums.backlogOf(group).save(out);
    times.accept(own.ready.after().micros());
    out.flag(own.hasConsumed)
        .each(
            own.placements,
            placement -> {
              out.text(placement.kind().name());
              out.number(placement.epoch());
              times.accept(placement.sinceMicros());
            });
  }

  private static void saveDeferred(PagedQueue paged, StateOutput out) {
    var sums = paged.sums;
    sums.outliving.save(out);
    sums.backlog.open().save(out);
    for (var group : paged.groups.keySet()) {
      sums.outlivingReadBy(group).save(out);
      sums.backlogOf(group).open().save(out);
    }
  }

  /** Fills the empty state of a queue that has its groups. */
  static PagedQueue restore(PagedQueue paged, PagingRow row) {
    var queue = paged.queue;
    var in = new StateInput(row.state());
    long format = in.number();
    if (format != FORMAT && format != FORMAT_WITH_OPTIONAL_END) {
      throw new IllegalStateException("paged_queues has an unknown format for queue " + queue.id);
    }
    LongSupplier times =
        LongStream.of(row.times())
                .map(micros -> micros == NEVER ? Long.MAX_VALUE : micros)
                .iterator()
            ::nextLong;
    paged.purgedAtMicros = times.getAsLong();
    paged.newestMicros = times.getAsLong();
    paged.expiresAfter.replaceAll(
        (rule, _) ->
            rule == Expiry.LONG_DISUSE && format != FORMAT
                ? Position.END // The earlier format has no time for this rule.
                : Position.before(times.getAsLong()));
    paged.epoch = in.number();
    paged.purgedEpoch = in.number();
    paged.lastName = in.text();
    paged.sums.stored = Tally.restore(in);
    paged.sums.backlog = Tally.restore(in);
    in.each(
        () -> restoreGroup(paged, Objects.requireNonNull(queue.groups.get(in.text())), in, times));
    paged.groups.values().forEach(own -> own.passedBeforeMicros = times.getAsLong());
    paged.spanMicrosMax = in.number();
    boolean wasCounting = in.flag();
    if (in.flag()) { // Whether saveDeferred has run.
      restoreDeferred(paged, in);
    }
    in.each(() -> queue.groups.get(in.text()).restoreSeeding(in)); // Unfinished seedings.
    // The state of a release 0.5 ends here.
    if (in.hasMore()) {
      paged.withWork = in.integer();
      paged.resumedEpoch = in.number();
    }
    boolean recountsReaders = format == FORMAT ? restoreReaders(paged, in) : skipReaders(paged, in);
    // Release 0.6 and earlier ones marked no row as ready.
    boolean includesUnready = !in.hasMore() || in.flag();
    boolean hasEndMark = in.hasMore();
    if (!hasEndMark && UpgradeGrace.isRunning(queue)) {
      // The state is from release 0.8 or earlier, whose grace period waited for more groups. So
      // COMPLETION starts again at the oldest message, which the position of AGE bounds.
      paged.rewind(Expiry.COMPLETION, paged.expiresAfter.get(Expiry.AGE).micros());
    }
    restoreDelays(paged, times);
    paged.groups.keySet().forEach(group -> keepReading(paged, group));
    for (var own : paged.groups.values()) {
      // A seek or a shorter delay makes messages due in partitions whose rows say "not ready".
      if (!own.placements.isEmpty() || includesUnready) {
        own.addWrittenSince(own.ready.after().micros()); // Laps then read those rows too.
      }
    }
    if (recountsReaders || wasCounting) { // A recount's progress is not stored, so it starts over.
      paged.recount =
          new Recount(paged, recountsReaders ? Recount.Scope.READERS : Recount.Scope.BYTES);
    }
    return paged;
  }

  /** Returns whether the partitions that each group reads are being recounted. */
  private static boolean restoreReaders(PagedQueue paged, StateInput in) {
    paged.cursorsMax = in.integer();
    return in.flag();
  }

  /**
   * Reads the earlier format in place of {@code restoreReaders}. Release 0.7 summed a group that
   * pops by name as a reader of all younger partitions, so such sums need a recount.
   */
  private static boolean skipReaders(PagedQueue paged, StateInput in) {
    paged.cursorsMax = paged.queue.groups.size();
    if (!in.hasMore()) {
      return false;
    }
    var _ = in.number(); // A field that the present format lacks.
    return paged.queue.groups.values().stream().anyMatch(group -> !group.isRegistered());
  }

  /**
   * A crash during a seeding leaves a group unplaced: it is no subscriber until its next pop. But
   * the sums count it as a reader of all partitions, so a placement from time 0 gives it cursors.
   * It adds only those that no row or earlier placement gives, which were at the start anyway.
   */
  private static void keepReading(PagedQueue paged, Group group) {
    if (group.isUnplaced() && paged.sums.readBy(group).partitions() == paged.count()) {
      var placements = paged.of(group).placements;
      if (!placements.isEmpty()
          && !placements.getLast().isSeek()
          && placements.getLast().sinceMicros() == 0) {
        placements.removeLast(); // An earlier load may have added it; they must not pile up.
      }
      placements.add(new Placement(Placement.Kind.SUBSCRIPTION, ++paged.epoch, 0));
    }
  }

  private static void restoreDeferred(PagedQueue paged, StateInput in) {
    var sums = paged.sums;
    sums.outliving = PagedSums.Outliving.restore(in);
    sums.backlog = sums.backlog.with(Tally.Open.restore(in));
    for (var group : paged.groups.keySet()) {
      sums.outlivingByGroup.put(group, PagedSums.Outliving.restore(in));
      sums.backlogByGroup.put(group, sums.backlogOf(group).with(Tally.Open.restore(in)));
    }
  }

  private static void restoreDelays(PagedQueue paged, LongSupplier times) {
    paged.outdatedAfter = Position.before(times.getAsLong());
    paged.undeferredAfter = Position.before(times.getAsLong());
    paged.groups.values().forEach(own -> own.delayedAfter = Position.before(times.getAsLong()));
    paged.dueAfter = Position.START; // It is not stored, so that search starts over.
  }

  private static void restoreGroup(
      PagedQueue paged, Group group, StateInput in, LongSupplier times) {
    var own = paged.of(group);
    paged.sums.readByGroup.put(group, Tally.restore(in));
    paged.sums.backlogByGroup.put(group, Tally.restore(in));
    own.addReady(times.getAsLong(), /* afterId= */ 0, /* isUnready= */ false);
    own.hasConsumed = in.flag();
    in.each(
        () ->
            own.placements.add(
                new Placement(Placement.Kind.valueOf(in.text()), in.number(), times.getAsLong())));
  }
}
