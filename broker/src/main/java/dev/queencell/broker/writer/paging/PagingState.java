package dev.queencell.broker.writer.paging;

import dev.queencell.broker.storage.PagedRows.Position;
import dev.queencell.broker.storage.Rows.PagingRow;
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
 * Serializes a {@link PagedQueue} to its row, and restores it when the tenant is loaded. The row
 * has two sequences, values and times, which {@code restore} must read in the order that {@code
 * toRow} writes. Times are apart and groups go by name, since a tenant's move to another broker
 * shifts times and changes ids. The order of {@code Expiry} is part of the format, and groups keep
 * their stored order.
 *
 * <p>The state can't be rebuilt, so every release's rows must stay readable. A value can be
 * appended under the same {@code FORMAT}, if {@code restore} first reads the end mark, and then
 * checks {@code hasMore()}. After the unfinished seedings, the values go on like this:
 *
 * <ul>
 *   <li>Format 6: release 0.5 has nothing more, and 0.6 has {@code withWork} and {@code
 *       resumedEpoch}. Release 0.7 adds an obsolete number and {@code includesUnready}.
 *   <li>Format 7: release 0.8 has the two values of {@code restoreReaders} in place of that number.
 *       Later releases add a flag, the end mark, which is true, and then each group's {@code
 *       convertedEpoch}. Release 3.0 has only one epoch, which holds for all groups.
 * </ul>
 */
final class PagingState {
  private static final int FORMAT = 7;

  private static final int FORMAT_WITH_OPTIONAL_END = 6; // Lacks the time of LONG_DISUSE.

  private static final long NEVER = -1; // Stands for the end of time, which a move must not shift.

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
          group.savePopLimits(out);
        });
    out.number(paged.withWork).number(paged.resumedEpoch).number(paged.cursorsMax);
    out.flag(paged.isCounting() && paged.recount.scope == Recount.Scope.READERS);
    out.flag(paged.groups.values().stream().anyMatch(own -> own.ready.includesUnready()));
    out.flag(true); // The end mark, which tells this row from one of release 0.8.
    paged.groups.values().forEach(own -> out.number(own.convertedEpoch));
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
    paged.expiresAfter.replaceAll((rule, _) ->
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
    boolean hasDeferred = in.flag();
    if (hasDeferred) {
      restoreDeferred(paged, in);
    }
    in.each(() -> queue.groups.get(in.text()).restoreSeeding(in));
    if (in.hasMore()) { // A row of release 0.5 has ended, and leaves both at 0.
      paged.withWork = in.integer();
      paged.resumedEpoch = in.number();
    }
    boolean recountsReaders = format == FORMAT ? restoreReaders(paged, in) : skipReaders(paged, in);
    // Whether some group's laps must also read rows without paged_ready, which 0.6 never set.
    boolean includesUnready = !in.hasMore() || in.flag();
    boolean hasEndMark = in.hasMore() && in.flag();
    long convertedEpoch = 0;
    for (var own : paged.groups.values()) {
      convertedEpoch = in.hasMore() ? in.number() : convertedEpoch;
      own.convertedEpoch = convertedEpoch;
    }
    if (!hasEndMark && UpgradeGrace.isRunning(queue)) {
      // Release 0.8 kept too many completed messages in the grace period, and its COMPLETION walk
      // has passed them. So it starts over at the position of AGE, before which no message lies.
      paged.rewind(Expiry.COMPLETION, paged.expiresAfter.get(Expiry.AGE).micros());
    }
    restoreDelays(paged, times);
    paged.groups.keySet().forEach(group -> keepReading(paged, group));
    for (var own : paged.groups.values()) {
      // A seek or a shorter delay makes messages due in rows without paged_ready. The stored flag
      // doesn't say for which group, so all read those rows; that costs reads, and hides nothing.
      if (!own.placements.isEmpty() || includesUnready) {
        own.addWrittenSince(own.ready.after().micros());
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
   * Reads format 6 in place of {@code restoreReaders}. True if a group pops only by name: release
   * 0.7 counted it as a reader of all partitions younger than itself, so its sums need a recount.
   */
  private static boolean skipReaders(PagedQueue paged, StateInput in) {
    paged.cursorsMax = paged.queue.groups.size(); // No partition can have had more cursors.
    if (!in.hasMore()) {
      return false;
    }
    var _ = in.number(); // The present format lacks this value.
    return paged.queue.groups.values().stream().anyMatch(group -> !group.isRegistered());
  }

  /**
   * Keeps a group reading the paged-out partitions if a crash has interrupted its seeding. Such a
   * group is loaded as <em>unplaced</em>, which is no subscriber until it is seeded again. If the
   * sums already count it as a reader of all partitions, those that are built meanwhile must agree.
   * So a placement gives it a cursor at the start wherever it has none, which skips no message.
   */
  private static void keepReading(PagedQueue paged, Group group) {
    if (group.isUnplaced() && paged.sums.readBy(group).partitions() == paged.count()) {
      var placements = paged.of(group).placements;
      if (!placements.isEmpty()
          && !placements.getLast().isSeek()
          && placements.getLast().sinceMicros() == 0) {
        placements.removeLast(); // The new one covers it, so repeated loads pile none up.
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
    in.each(() ->
        own.placements.add(
            new Placement(Placement.Kind.valueOf(in.text()), in.number(), times.getAsLong())));
  }
}
