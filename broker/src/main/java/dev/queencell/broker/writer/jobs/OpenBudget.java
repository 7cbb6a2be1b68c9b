package dev.queencell.broker.writer.jobs;

import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.engine.MessageLimits;
import dev.queencell.broker.writer.clock.WriterClock;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.Queue;
import dev.queencell.platform.Counts;
import dev.queencell.platform.process.BudgetUse;
import dev.queencell.platform.share.Budget;
import dev.queencell.platform.share.Throttle;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.SequencedSet;
import java.util.UUID;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/**
 * Keeps consumers that complete nothing from filling the heap with open messages. A pop asks {@link
 * #available} how many it may open, and cursors report each change here. There are three bounds: on
 * a group's open messages, on a tenant's leased ones by its plan, and on those of all tenants by
 * the heap, which they share as a {@link Budget}. Messages that await a retry don't count towards
 * the plan, so failures block no other queue. {@link OffloadedRedeliveries} count towards their
 * group, and towards the heap only once loaded.
 *
 * <p>At a bound a cursor delivers no new message, but still redelivers open ones. It waits until a
 * lease of its tenant ends, or for a periodic retry, and then goes first. Each group has a small
 * <em>reserve</em> beyond its tenant's bounds, so that one stuck group does not stop the others.
 *
 * <p>{@link DeferredMessages} take storage instead, with a row for each group. So {@link #defers}
 * checks the tenant's storage quota, and throttles its writes of such rows.
 */
public final class OpenBudget {
  /** What a tenant may open even in a full heap, and also a group's reserve of heap. */
  private static final int TENANT_MESSAGES_MIN = 10;

  /** A group's reserve of leases is the plan's limit divided by this. */
  private static final int GROUP_PARTS = 20;

  /** How often cursors at the limit retry: other tenants and a new plan free capacity too. */
  private static final long RETRY_NANOS = 100_000_000;

  private static final int RETRY_CURSORS = 64; // Of each group, in one retry.

  /** Throttles deferrals to about 2,000 small messages at once, and 20,000 a second. */
  private static final int DEFERRAL_BURST_BYTES = 768 * 1024;

  private static final int DEFERRAL_BYTES_PER_SECOND = 10 * DEFERRAL_BURST_BYTES;

  /** The storage bound until a pop of the group has brought the tenant's quota in its limits. */
  private static final long DEFERRED_BYTES_WITHOUT_QUOTA = 256L * 1024 * 1024;

  /** Whether a waiting message may be moved from memory to a database row: now, later or not. */
  public enum Deferral {
    NOW(0),
    /** The tenant's throttle is exhausted, or the group is in a seek or being deleted. */
    LATER(100_000),
    /** The tenant's quota or the disk is full. */
    NO(10_000_000);

    public final long pauseMicros;

    Deferral(long pauseMicros) {
      this.pauseMicros = pauseMicros;
    }
  }

  /** A tenant's deferred bytes in partitions outside memory; at most that while being counted. */
  public record Elsewhere(ToLongFunction<UUID> bytes, Predicate<UUID> isCounting) {}

  private final WriterClock clock;
  private final OpenCommit commit;

  private final Predicate<UUID> lacksDisk;

  private final Elsewhere elsewhere;

  /** Counts open messages. A tenant may hold at most as many as the budget then has free. */
  private final Budget<UUID> open;

  private final Map<UUID, Account> accounts = new HashMap<>();

  private static final class Account {
    final Map<Group, SequencedSet<MessageCursor>> atLimit = new LinkedHashMap<>(); // Oldest first.

    int leased;

    int loading; // Offloaded messages that are being read into memory.

    long deferredBytes;

    Throttle deferrals; // Null before the first deferral.

    /** Messages that were closed or lost their lease since cursors at the limit were last woken. */
    int freed;

    boolean isRetryScheduled;
  }

  public OpenBudget(
      WriterClock clock,
      OpenCommit commit,
      Predicate<UUID> lacksDisk,
      Elsewhere elsewhere,
      LongSupplier heapBytes) {
    this.clock = clock;
    this.commit = commit;
    this.lacksDisk = lacksDisk;
    this.elsewhere = elsewhere;
    this.open = new Budget<>(() -> heapBytes.getAsLong() / Limits.OPEN_MESSAGE_BYTES);
  }

  /** The open messages of all tenants; for any thread. */
  public BudgetUse use() {
    return open.use();
  }

  /** The open messages in memory of a group's whole tenant. */
  public int held(Group group) {
    return (int) open.held(group.queue.tenant());
  }

  /** How many more messages a group may open, if its pop leases {@code redelivering} ones again. */
  public int available(Group group, MessageLimits limits, int redelivering) {
    var tenant = group.queue.tenant();
    var account = accounts.get(tenant);
    long planMax = limits.openMax();
    long leased = account == null ? 0 : account.leased;
    long planReserve =
        Math.min(planMax / GROUP_PARTS - group.leasedMessages(), 2 * planMax - leased);
    long ofPlan = Math.max(planMax - leased, planReserve);
    long heapReserve =
        Math.min(TENANT_MESSAGES_MIN - group.openMessages(), 2 * open.free() - held(group));
    long ofHeap = Math.max(heapLeft(open, tenant), heapReserve);
    long ofTenant =
        Math.min(ofPlan - redelivering, ofHeap) - (account == null ? 0 : account.loading);
    int ofGroup = Limits.OPEN_MESSAGES_MAX - group.openMessages();
    return (int) Math.max(0, Math.min(ofGroup, ofTenant));
  }

  /** How many offloaded redeliveries a group may load. They are open, so only the heap counts. */
  int capacityToLoad(Group group) {
    var tenant = group.queue.tenant();
    var account = accounts.get(tenant);
    long available = heapLeft(open, tenant) - (account == null ? 0 : account.loading);
    return Math.clamp(available, 0, Integer.MAX_VALUE);
  }

  /** Whether all tenants together exceed the heap, and a group's tenant is above its minimum. */
  boolean isOverdrawn(Group group) {
    return open.free() < 0 && held(group) > TENANT_MESSAGES_MIN;
  }

  /** How many more messages of a tenant the heap takes. */
  public static long heapLeft(Budget<UUID> open, UUID tenant) {
    return Math.max(open.available(tenant), TENANT_MESSAGES_MIN - open.held(tenant));
  }

  /** Whether a group may defer a message of some bytes; {@code NOW} charges the throttle. */
  Deferral defers(Group group, int bytes) {
    var deferral = mayDefer(group);
    if (deferral == Deferral.NOW) {
      chargeDeferral(group, bytes);
    }
    return deferral;
  }

  Deferral mayDefer(Group group) {
    if (isFull(group)) {
      return Deferral.NO;
    }
    var account = accounts.get(group.queue.tenant());
    boolean isThrottled =
        account != null
            && account.deferrals != null
            && account.deferrals.waitNanos(clock.nanoTime()) > 0;
    return isThrottled || commit.nowMicros() < group.defersFromMicros() || group.isBeingDeleted()
        ? Deferral.LATER
        : Deferral.NOW;
  }

  void chargeDeferral(Group group, int bytes) {
    var account = accounts.computeIfAbsent(group.queue.tenant(), _ -> new Account());
    long now = clock.nanoTime();
    if (account.deferrals == null) {
      account.deferrals = new Throttle(DEFERRAL_BYTES_PER_SECOND, DEFERRAL_BURST_BYTES, now);
    }
    account.deferrals.take((long) bytes + DeferredMessages.ROW_OVERHEAD_BYTES, now);
  }

  /** Whether the quota of a group's tenant, or the disk, takes no more deferred messages. */
  boolean isFull(Group group) {
    var tenant = group.queue.tenant();
    var account = accounts.get(tenant);
    long bytesMax =
        group.popLimits() == null
            ? DEFERRED_BYTES_WITHOUT_QUOTA
            : group.popLimits().deferredBytesMax();
    long bytes =
        (account == null ? 0 : account.deferredBytes) + elsewhere.bytes.applyAsLong(tenant);
    return bytes >= bytesMax || lacksDisk.test(tenant);
  }

  /** As {@link #isFull}, by the quota that came with the last pop of any of the queue's groups. */
  public boolean lacksStorageToDefer(Queue queue) {
    return queue.groups.values().stream()
        .filter(group -> group.popLimits() != null)
        .max(Comparator.comparingLong(group -> group.lastPopMicros()))
        .filter(this::isFull)
        .isPresent();
  }

  /** Whether the bytes {@code elsewhere} are being counted, so the quota may only seem full. */
  boolean isCounting(Group group) {
    return elsewhere.isCounting.test(group.queue.tenant());
  }

  /** Reserves capacity for messages that are being read; a negative number releases it. */
  void reserveForLoad(MessageCursor cursor, int more) {
    var account = account(cursor);
    account.loading = Counts.add(account.loading, more, "messages being loaded");
    forgetIfEmpty(cursor, account);
  }

  void deferred(MessageCursor cursor, long moreBytes) {
    var account = account(cursor);
    account.deferredBytes = Counts.add(account.deferredBytes, moreBytes, "deferred bytes");
    forgetIfEmpty(cursor, account);
  }

  void leased(MessageCursor cursor, int more) {
    account(cursor).leased += more;
    cursor.group.countLeased(more);
    if (more < 0 && cursor.options().target() != null) {
      // One more call of the target is possible, in any partition, so the group is matched anew.
      cursor.group.consumers.wakeQueueWidePops();
    }
  }

  void opened(MessageCursor cursor) {
    open.take(cursor.tenant(), 1);
    cursor.group.countOpen(1);
  }

  void closed(MessageCursor cursor) {
    open.giveBack(cursor.tenant(), 1);
    cursor.group.countOpen(-1);
    capacityFreed(cursor);
  }

  /** Notes room for one message. The next pass wakes as many cursors per group as were noted. */
  void capacityFreed(MessageCursor cursor) {
    var account = accounts.get(cursor.tenant());
    if (account == null) {
      return;
    }
    if (!account.atLimit.isEmpty() && account.freed++ == 0) { // Only the first call sets a wakeup.
      clock.at(
          clock.nanoTime(),
          () -> {
            wake(account, account.freed);
            account.freed = 0;
          });
    }
    forgetIfEmpty(cursor, account);
  }

  private Account account(MessageCursor cursor) {
    return accounts.computeIfAbsent(cursor.tenant(), _ -> new Account());
  }

  private void forgetIfEmpty(MessageCursor cursor, Account account) {
    if (account.loading == 0
        && account.deferredBytes == 0
        && account.atLimit.isEmpty()
        && held(cursor.group) == 0) {
      accounts.remove(cursor.tenant());
    }
  }

  void waitAtLimit(MessageCursor cursor) {
    var account = account(cursor);
    cursor.setAtOpenLimit(true);
    account.atLimit.computeIfAbsent(cursor.group, _ -> new LinkedHashSet<>()).add(cursor);
    retrySoon(account);
  }

  void endWaitAtLimit(MessageCursor cursor) {
    if (cursor.isAtOpenLimit()) {
      cursor.setAtOpenLimit(false);
      var account = account(cursor);
      var ofGroup = account.atLimit.get(cursor.group);
      if (ofGroup.remove(cursor) && ofGroup.isEmpty()) {
        account.atLimit.remove(cursor.group);
      }
      forgetIfEmpty(cursor, account);
    }
  }

  private void retrySoon(Account account) {
    if (!account.isRetryScheduled && !account.atLimit.isEmpty()) {
      account.isRetryScheduled = true;
      clock.at(
          clock.nanoTime() + RETRY_NANOS,
          () -> {
            account.isRetryScheduled = false;
            wake(account, RETRY_CURSORS);
            retrySoon(account);
          });
    }
  }

  /** Marks as ready the cursors of each group that have been at the limit longest. */
  private void wake(Account account, int cursorsMax) {
    var woken =
        account.atLimit.values().stream().flatMap(all -> all.stream().limit(cursorsMax)).toList();
    for (var cursor : woken.reversed()) { // Each goes to the front, so the oldest ends up first.
      endWaitAtLimit(cursor);
      if (cursor.isReady()) {
        cursor.group.rotation.putFirst(cursor);
      }
      cursor.markReady();
    }
  }
}
