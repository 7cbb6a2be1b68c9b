package dev.queencell.broker.writer.residency;

import dev.queencell.broker.storage.TenantSummary;
import dev.queencell.broker.storage.journal.Commit.SummaryRow;
import dev.queencell.broker.writer.admin.Inventories.Size;
import dev.queencell.broker.writer.clock.WriterClock;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.Queue;
import dev.queencell.broker.writer.tenant.MemoryAccounting;
import dev.queencell.broker.writer.tenant.Tenant;
import dev.queencell.broker.writer.tenant.Tenants;
import dev.queencell.platform.Json;
import dev.queencell.platform.process.BudgetUse;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/**
 * Chooses the tenants to unload, so that a broker can serve more than its heap holds. The least
 * recently used go first. The fuller the memory for tenants, the shorter the idle time after which
 * one is unloaded. While that memory is nearly empty, every tenant stays.
 *
 * <p>Unless memory is short, an idle tenant also stays while it has something due soon, or a
 * backlog that the metrics page shows. When memory is short, it stays only for what is due within
 * seconds, and only if it is not <em>in the way</em> of a request that needs its memory.
 *
 * <p>If no idle tenant is left and a load still does not fit, the largest tenant is drained and
 * unloaded although it is busy. The same happens when cursors, which are never refused, have taken
 * well over the capacity ({@code isExceeded}). So large tenants take <em>turns</em> in memory.
 *
 * <p>The writer calls {@link #unloadIfDue} after each pass. It adds the tenants that it chooses to
 * {@code leaving}, and unloads only some of their queues (a <em>step</em>), so that other tenants
 * are served in between. A tenant counts as unloaded from its first step on.
 */
public final class Eviction {
  /** Shares of the memory for tenants. Above {@code SHORT}, memory is <em>short</em>. */
  private static final double NEARLY_EMPTY = 1 / 16.0;

  private static final double SHORT = 0.5;
  private static final double NEARLY_FULL = 0.875;

  /** How long a tenant must have been unused (silent) to be unloaded, while memory is not short. */
  private static final long SILENCE_MICROS = TimeUnit.HOURS.toMicros(1);

  /** The idle time while memory is short; also the least time before a background reload. */
  private static final long SHORT_SILENCE_MICROS = TimeUnit.SECONDS.toMicros(10);

  private static final long FULL_SILENCE_MICROS = TimeUnit.SECONDS.toMicros(1);

  /** A larger tenant loads more slowly, so it must be idle for longer: 35 minutes for a GiB. */
  private static final int SILENCE_MICROS_PER_BYTE = 2;

  /** An idle tenant stays for what is due within this time, unless memory is short. */
  private static final long SOON_MICROS = TimeUnit.MINUTES.toMicros(5);

  /** A stop saves the queues of the most recently used tenants, up to this much of their heap. */
  private static final long SAVED_AT_STOP_BYTES_MAX = 32L << 20;

  private static final long REVIEW_MICROS = TimeUnit.SECONDS.toMicros(1);

  /** A step ends with the queue that brings it to this many bytes. */
  private static final long STEP_BYTES = 8L << 20;

  /** A busy tenant is not drained for this long after its load; a drain lasts at most as long. */
  private static final long TURN_MICROS = TimeUnit.SECONDS.toMicros(1);

  private static final int STEP_TENANTS_MAX = 100;
  private static final long STEP_PAUSE_MICROS = 50_000;

  private final WriterClock clock;
  private final OpenCommit commit;
  private final Tenants tenants;
  private final MemoryAccounting accounting;
  private final TenantUnloader unloader;
  private final Residency residency;

  /** For tests and the warm-up: every tenant is unloaded as soon as it is not in use. */
  private final boolean atOnce;

  /** The chosen tenants, each with the sizes of its queues that have left, for its summary row. */
  private final Map<UUID, List<Size>> leaving = new LinkedHashMap<>();

  /** The tenant that is being drained, or null; and when that is given up. */
  private Tenant draining;

  private long drainsUntilMicros;
  private boolean wasExceeded; // At the last review; only a new excess makes one urgent.
  private long reviewAtMicros;

  /** Counts the reviews that made progress; a command that lacks memory retries while it rises. */
  private long steps;

  public Eviction(
      WriterClock clock,
      OpenCommit commit,
      Tenants tenants,
      MemoryAccounting accounting,
      TenantUnloader unloader,
      Residency residency,
      boolean atOnce) {
    this.atOnce = atOnce;
    this.clock = clock;
    this.commit = commit;
    this.tenants = tenants;
    this.accounting = accounting;
    this.unloader = unloader;
    this.residency = residency;
  }

  static boolean isShort(BudgetUse use) {
    return use.used() > SHORT * use.capacity();
  }

  public long steps() {
    return steps;
  }

  /**
   * Unloads some tenants, if it is time; true when the open commit has their rows to write. With
   * {@code lacked}, some command was refused memory in this pass, which makes the review urgent.
   */
  public boolean unloadIfDue(boolean lacked) {
    long now = commit.nowMicros();
    if (atOnce && leaving.isEmpty() && unloadIdle(now)) {
      return true;
    }
    boolean isUrgent = lacked || (accounting.isExceeded() && !wasExceeded);
    wasExceeded = accounting.isExceeded();
    if (now < reviewAtMicros && !isUrgent) {
      return false;
    }
    var use = residency.admission.useWithLargestWaiting();
    if (lacked) {
      use = new BudgetUse(use.used() + accounting.lackingPotentialBytes(), use.capacity());
    }
    if (use.used() <= NEARLY_EMPTY * use.capacity() && leaving.isEmpty() && draining == null) {
      return false;
    }
    boolean mayHaveMore = !leaving.isEmpty() || choose(use, now, lacked);
    boolean drains = (draining != null || leaving.isEmpty()) && drainLargest(now);
    boolean unloads = !leaving.isEmpty() && unloadSome(now + SHORT_SILENCE_MICROS);
    // If choose() hit its bounds and found nobody, its next run gets further, so that counts too.
    steps += unloads || (mayHaveMore && leaving.isEmpty()) ? 1 : 0;
    if (now >= reviewAtMicros || drains || !leaving.isEmpty()) {
      reviewAtMicros = now + (mayHaveMore || drains ? STEP_PAUSE_MICROS : REVIEW_MICROS);
      clock.causePassAt(reviewAtMicros);
    }
    return unloads;
  }

  /** Chooses tenants to unload; true if the step's bounds have cut the choice short. */
  private boolean choose(BudgetUse before, long now, boolean lacked) {
    var busy = new ArrayList<UUID>();
    var use = before;
    long seenBytes = 0;
    int seen = 0;
    for (var resident : tenants.leastRecentlyUsedFirst()) {
      long silence = now - resident.usedMicros();
      boolean isSilent = silence >= silenceMicros(use);
      // For a refused command, one tenant may leave early, if no request came since its load.
      boolean wantsCapacity = lacked && isShort(use) && leaving.isEmpty();
      if ((!isSilent && !wantsCapacity) || seenBytes >= STEP_BYTES || seen == STEP_TENANTS_MAX) {
        break;
      }
      if (!isSilent && !resident.isUnasked()) {
        continue;
      }
      var tenant = resident.id;
      long bytes = accounting.bytes(tenant);
      boolean isInTheWay = wantsCapacity || (use.used() >= use.capacity() && residency.isAwaited());
      // It has not been idle long enough for its size, or a recent review found work due for it.
      boolean isEarly =
          silence < bytes * SILENCE_MICROS_PER_BYTE || now < resident.dueUntilMicros();
      if ((isEarly && !isInTheWay) || (now < resident.staysUntilMicros() && !isShort(use))) {
        continue;
      }
      seen++;
      seenBytes += bytes;
      if (residency.isInTransit(tenant) || unloader.isInUse(tenant)) {
        busy.add(tenant);
      } else if (!isInTheWay && unloader.wakeMicros(tenant) < now + SHORT_SILENCE_MICROS) {
        resident.expectWorkUntil(now + REVIEW_MICROS); // It would be loaded again at once.
      } else if (isShort(use) || !stays(resident, now)) {
        leaving.put(tenant, new ArrayList<>());
        use = new BudgetUse(use.used() - bytes, use.capacity());
      }
    }
    busy.forEach(tenant -> tenants.markUsed(tenant, now));
    return seenBytes >= STEP_BYTES || seen == STEP_TENANTS_MAX;
  }

  /** Drains the largest tenant if its memory is needed, and then unloads it; false for none. */
  private boolean drainLargest(long now) {
    if (draining == null) {
      draining = largestInTheWay(now);
      if (draining == null) {
        return false;
      }
      tenants.become(draining.id, Tenant.State.DRAINING, null);
      drainsUntilMicros = now + TURN_MICROS;
    }
    unloader.endLongPolls(draining.id); // A waiting pop would keep the tenant loaded.
    if (!unloader.isAtWork(draining.id)) {
      leaving.put(draining.id, new ArrayList<>());
      draining = null;
    } else if (now >= drainsUntilMicros) {
      draining.beginTurn(now);
      residency.cancelDrain(draining.id);
      draining = null;
    }
    return true;
  }

  /** The busy tenant to unload for a waiting load, or because the capacity is exceeded; or null. */
  private Tenant largestInTheWay(long now) {
    // The least size of a tenant that must give way; Long.MAX_VALUE if no wanted load lacks memory.
    long bytesMin = accounting.isExceeded() ? 0 : residency.admission.givesWayFromBytes;
    if (bytesMin == Long.MAX_VALUE
        || (tenants.leastRecentlyUsedFirst().size() == 1 && !residency.isAwaited())) {
      return null;
    }
    var largest =
        tenants.leastRecentlyUsedFirst().stream()
            .mapToLong(tenant -> accounting.bytes(tenant.id))
            .max()
            .orElse(0);
    // If the largest was just loaded, wait for it rather than drain one of under half its size.
    return tenants.leastRecentlyUsedFirst().stream()
        .filter(tenant -> now - tenant.loadedMicros() >= TURN_MICROS)
        .filter(tenant -> accounting.bytes(tenant.id) >= Math.max(bytesMin, largest / 2))
        .max(Comparator.comparingLong(tenant -> accounting.bytes(tenant.id)))
        .orElse(null);
  }

  private static long silenceMicros(BudgetUse use) {
    if (use.used() > NEARLY_FULL * use.capacity()) {
      return FULL_SILENCE_MICROS;
    }
    if (use.used() <= NEARLY_EMPTY * use.capacity()) {
      return Long.MAX_VALUE;
    }
    return isShort(use) ? SHORT_SILENCE_MICROS : SILENCE_MICROS;
  }

  /** Whether an idle tenant stays while memory is not short; records until when. */
  private boolean stays(Tenant resident, long now) {
    resident.stayUntil(unloader.dormantMicros(resident.id));
    if (now >= resident.staysUntilMicros()
        && unloader.wakeMicros(resident.id) < now + SOON_MICROS) {
      resident.stayUntil(now + SOON_MICROS);
    }
    return now < resident.staysUntilMicros();
  }

  /** Saves the queues of as many loaded tenants as a quick stop allows, in the last commit. */
  public void saveForStop() {
    long bytesLeft = SAVED_AT_STOP_BYTES_MAX;
    for (var tenant : tenants.leastRecentlyUsedFirst().reversed()) {
      long bytes = accounting.bytes(tenant.id);
      if (bytes <= bytesLeft && !unloader.isAtWork(tenant.id)) {
        bytesLeft -= bytes;
        unloader.save(unloader.nextQueues(tenant.id, Long.MAX_VALUE));
      }
    }
  }

  /** For tests: unloads each tenant that is not in use and has nothing overdue. */
  private boolean unloadIdle(long now) {
    var idle =
        tenants.leastRecentlyUsedFirst().stream()
            .map(tenant -> tenant.id)
            .filter(id -> !unloader.isInUse(id) && unloader.wakeMicros(id) > now)
            .toList();
    idle.forEach(this::unload);
    return !idle.isEmpty();
  }

  /** For tests: begins to unload a tenant that is not in use, however recent its last request. */
  public void unload(UUID tenant) {
    leaving.put(tenant, new ArrayList<>());
    unloadSome(/* wakeAtMicrosMin= */ 0);
    reviewAtMicros = leaving.isEmpty() ? reviewAtMicros : 0;
  }

  /** Unloads the next queues of each tenant that leaves; false when all have to wait. */
  private boolean unloadSome(long wakeAtMicrosMin) {
    var queues = new LinkedHashSet<Queue>();
    var summaries = new LinkedHashMap<UUID, TenantSummary>();
    leaving.forEach((tenant, sizes) -> {
      var next = unloader.nextQueues(tenant, STEP_BYTES);
      var ofEarlierSteps = tenants.summary(tenant);
      // Since the last step, retention or a wakeup may have started a task.
      if (ofEarlierSteps == null || !unloader.isAtWork(tenant, next)) {
        var summary = unloader.summarize(tenant, next, wakeAtMicrosMin);
        // The steps add up to one summary, which is null for a tenant without queues.
        summaries.put(
            tenant,
            ofEarlierSteps != null
                ? ofEarlierSteps.plus(summary)
                : next.isEmpty() ? null : summary);
        next.stream().filter(queue -> !queue.awaited()).map(Size::of).forEach(sizes::add);
        queues.addAll(next);
      }
    });
    if (summaries.isEmpty()) {
      return false;
    }
    unloader.save(queues);
    unloader.unload(summaries.keySet(), queues);
    summaries.forEach(this::noteLeft);
    return true;
  }

  /** Records a tenant as partly or wholly unloaded; the summary is null if it has no queues. */
  private void noteLeft(UUID tenant, TenantSummary summary) {
    if (unloader.hasQueues(tenant)) {
      residency.leaveInPart(tenant, summary);
      return;
    }
    var inventory = Json.mapper().writeValueAsString(leaving.remove(tenant));
    residency.leave(tenant, summary);
    if (summary != null) {
      commit.rows().summaries.add(new SummaryRow(tenant, summary, inventory));
    }
  }
}
