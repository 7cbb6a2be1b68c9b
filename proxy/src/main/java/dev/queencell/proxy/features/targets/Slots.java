package dev.queencell.proxy.features.targets;

import dev.queencell.api.targets.DueTarget;
import dev.queencell.platform.process.BudgetUse;
import dev.queencell.platform.share.Budget;
import dev.queencell.platform.share.FairQueue;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.function.ToLongFunction;

/**
 * Decides which target pops next, and for how many messages. A call holds a <em>slot</em> from
 * before its pop until its acknowledgement, so no message is leased that can't be sent at once. A
 * tenant has its plan's slots, and no more than stay free for the others. Tenants take turns, and
 * so do the queues of one tenant.
 *
 * <p>A target without a call may take one slot beyond the plan, so that slow calls of one queue
 * don't stop the tenant's other queues. That ends at twice the plan's slots.
 *
 * <p>A target pops for new slots with one pop at a time. After a pop that brought messages it pops
 * again, and may wait for a moment, which spares a busy target the way through the listing. After
 * an empty pop it is forgotten until it is listed again.
 *
 * <p>While nobody else needs the slot of a completed call, a <em>refill</em> pops one message for
 * it. That pop carries the call's acknowledgement, so a busy target costs one request for each job.
 *
 * <p>Thread-safe.
 */
final class Slots {
  /** So many due targets are remembered for each slot. The broker lists the others again. */
  private static final int TARGETS_PER_SLOT = 4;

  /** The most refills of one target that wait for a message. */
  private static final int WAITING_REFILLS_MAX = 3;

  /** With its targets' first calls, a tenant may hold this multiple of its plan's slots. */
  private static final int BURST_FACTOR = 2;

  private record Key(UUID tenant, String queue) {}

  private enum Phase {
    /** Has calls in flight, and wants no pop now. */
    CALLING,
    /** Waits for a slot. */
    QUEUED,
    POPPING,
    /** Has left {@link Slots#lanes}. The next listing makes a new lane. */
    FORGOTTEN;

    boolean leadsTo(Phase next) {
      return switch (next) {
        case CALLING -> this == QUEUED || this == POPPING;
        case QUEUED, FORGOTTEN -> this == CALLING;
        case POPPING -> this == QUEUED;
      };
    }
  }

  /** What is known of a target while it is due or has calls in flight. */
  private static final class Lane {
    final Key key;
    DueTarget target;
    Phase phase = Phase.CALLING;
    int calls;
    int refills;

    /** How many calls the broker allowed at the last listing. */
    int callsMax;

    /** Whether the broker has listed the target since its last pop began. */
    boolean isListed;

    /** The messages of its last pop, and whether they took all its slots. */
    int lastCount;

    boolean wasFull;

    Lane(Key key) {
      this.key = key;
    }

    void become(Phase next) {
      if (!phase.leadsTo(next)) {
        throw new IllegalStateException("%s can't go from %s to %s".formatted(target, phase, next));
      }
      phase = next;
    }

    void endCall() {
      require(calls > 0, "has no call that could end");
      calls--;
    }

    /** Fails before a slot is lost or given out twice. */
    void require(boolean condition, String otherwise) {
      if (!condition) {
        throw new IllegalStateException(target + " " + otherwise);
      }
    }

    int room() {
      return callsMax - calls - refills;
    }

    boolean isIdle() {
      return calls + refills == 0;
    }
  }

  /**
   * The right to one pop. {@link #popped} ends it, and {@link #callEnded} or {@link #refill} each
   * of its calls.
   */
  final class Turn {
    private final Lane lane;
    private final DueTarget target;
    private final boolean mayWait;
    private final boolean isRefill;
    private int slots;
    private boolean hasPopped;

    private Turn(Lane lane, int slots, boolean mayWait, boolean isRefill) {
      this.lane = lane;
      this.target = lane.target;
      this.slots = slots;
      this.mayWait = mayWait;
      this.isRefill = isRefill;
    }

    DueTarget target() {
      return target;
    }

    /** The most messages that the pop may take. */
    int slots() {
      return slots;
    }

    /** Whether the pop may be a short long poll: nobody else needs its slots. */
    boolean mayWait() {
      return mayWait;
    }

    /** Frees the slots beyond a number. No other turn of the target begins meanwhile. */
    void keep(int count) {
      synchronized (Slots.this) {
        requirePop(count);
        budget.giveBack(target.tenant(), slots - count);
        slots = count;
        dispatch();
      }
    }

    /** Frees all slots of a pop that has to wait; the target gets another turn after this one. */
    void putOff() {
      synchronized (Slots.this) {
        lane.isListed = true;
        keep(0);
      }
    }

    /** Drops a listing from the time of the challenge, which would lead to a second one. */
    void challenged() {
      synchronized (Slots.this) {
        lane.isListed &= lane.target.revision() != target.revision();
      }
    }

    /** Frees the slots that got no message. */
    void popped(int messages) {
      synchronized (Slots.this) {
        requirePop(messages);
        hasPopped = true;
        budget.giveBack(target.tenant(), slots - messages);
        lane.calls += messages;
        lane.lastCount = messages;
        lane.wasFull = messages == slots;
        if (isRefill) {
          lane.refills--;
        } else {
          lane.become(Phase.CALLING);
        }
        advance(lane);
      }
    }

    private void requirePop(int slotsKept) {
      lane.require(!hasPopped, "has ended this pop already");
      lane.require(slotsKept <= slots, "can't keep more slots than its pop has");
    }

    /** Passes a call's slot on to a pop; null if the slot must be freed by {@link #callEnded}. */
    Turn refill() {
      synchronized (Slots.this) {
        long available = available(target.tenant(), 1);
        boolean isCurrent = lane.target.revision() == target.revision();
        if (isClosed || !isCurrent || available < 0 || isContended(target.tenant())) {
          return null;
        }
        lane.endCall();
        lane.refills++;
        return new Turn(lane, 1, available > 0 && lane.refills <= WAITING_REFILLS_MAX, true);
      }
    }

    void callEnded() {
      synchronized (Slots.this) {
        lane.endCall();
        budget.giveBack(target.tenant(), 1);
        advance(lane);
      }
    }
  }

  private final IntSupplier proxies;
  private final ToLongFunction<UUID> slotsOfPlan;
  private final Consumer<Turn> begin;

  // Guarded by the monitor.
  private final Budget<UUID> budget;
  private final Map<Key, Lane> lanes = new HashMap<>();
  private final FairQueue<UUID, Lane> queued = new FairQueue<>(lane -> lane.key.tenant);
  private boolean isClosed;

  /**
   * @param proxies the number of proxies, which divide a plan's slots among them
   * @param slotsOfPlan a tenant's limit; 0 for one whose targets may not be called
   * @param begin starts a turn. Like the limit, it is called under the lock and must not block
   */
  Slots(int slotsMax, IntSupplier proxies, ToLongFunction<UUID> slotsOfPlan, Consumer<Turn> begin) {
    this.budget = new Budget<>(slotsMax);
    this.proxies = proxies;
    this.slotsOfPlan = slotsOfPlan;
    this.begin = begin;
  }

  /** Takes a target that the broker has listed; false if it was about to pop anyway. */
  synchronized boolean listed(DueTarget target) {
    var key = new Key(target.tenant(), target.queue());
    if (!lanes.containsKey(key) && isFullFor(target.tenant())) {
      return false;
    }
    var lane = lanes.computeIfAbsent(key, Lane::new);
    boolean isNews = lane.phase == Phase.CALLING && lane.lastCount == 0;
    lane.target = target;
    lane.callsMax = lane.calls + lane.refills + target.slots();
    lane.isListed = true;
    advance(lane);
    return isNews;
  }

  /** The second half of the room is kept for tenants of which no target waits yet. */
  private boolean isFullFor(UUID tenant) {
    long room = TARGETS_PER_SLOT * budget.capacity();
    return queued.size() >= (queued.waits(tenant) ? room / 2 : room);
  }

  private void advance(Lane lane) {
    if (lane.phase == Phase.CALLING) {
      boolean wantsPop = lane.isListed || (lane.lastCount > 0 && lane.refills == 0);
      if (wantsPop && lane.room() > 0 && !isClosed) {
        lane.become(Phase.QUEUED);
        queued.add(lane);
      } else {
        forgetIfIdle(lane);
      }
    }
    dispatch();
  }

  private void forgetIfIdle(Lane lane) {
    if (lane.isIdle()) {
      lane.become(Phase.FORGOTTEN);
      lanes.remove(lane.key);
    }
  }

  private void dispatch() {
    while (budget.free() > 0 && !isClosed) {
      // A tenant that holds no slot and can get none is served too, so that its targets leave.
      var lane =
          queued.pollOvertaking(
              tenant -> budget.held(tenant) == 0 || available(tenant, BURST_FACTOR) > 0,
              one -> one.isIdle() || available(one.key.tenant, 1) > 0);
      if (lane == null) {
        return;
      }
      serve(lane);
    }
    if (isClosed) {
      notifyAll();
    }
  }

  /** How many more slots a tenant may take, up to a multiple of its plan's; negative above that. */
  private long available(UUID tenant, int factor) {
    long ofCell = Math.max(budget.available(tenant), budget.allows(tenant, 1) ? 1 : 0);
    long ofPlan = factor * Math.min(slotsOfPlan.applyAsLong(tenant), Integer.MAX_VALUE);
    return Math.min(ofCell, Math.ceilDiv(ofPlan, proxies.getAsInt()) - budget.held(tenant));
  }

  /** Whether a target of the tenant waits for a slot, or another tenant's soon may. */
  private boolean isContended(UUID tenant) {
    return queued.waits(tenant) || budget.free() <= budget.capacity() / 2;
  }

  private void serve(Lane lane) {
    var tenant = lane.key.tenant;
    long available = available(tenant, 1);
    if (available <= 0 && lane.isIdle()) {
      available = Math.min(1, available(tenant, BURST_FACTOR));
    }
    int room = lane.room();
    // Doubling finds the batch of a backlog, and a quiet target keeps few slots from the others.
    int slots =
        (int) Math.min(available, lane.isListed ? room : Math.min(room, 2 * lane.lastCount));
    boolean mayWait = !lane.isListed && slots < available && !isContended(tenant);
    boolean isWorthIt = slots > 0 && (lane.isListed || lane.wasFull || mayWait);
    lane.isListed = false;
    if (isWorthIt) {
      lane.become(Phase.POPPING);
      budget.take(tenant, slots);
      begin.accept(new Turn(lane, slots, mayWait, false));
    } else {
      lane.become(Phase.CALLING);
      lane.lastCount = 0;
      forgetIfIdle(lane);
    }
  }

  BudgetUse use() {
    return budget.use();
  }

  /** The number of due targets that wait for a slot. */
  synchronized int queued() {
    return queued.size();
  }

  /** Begins no more turns. */
  synchronized void close() {
    isClosed = true;
  }

  /** After {@link #close}, waits a while for the end of all pops and calls. */
  synchronized void awaitFree(long waitMs) {
    long endNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(waitMs);
    try {
      while (budget.use().used() > 0 && endNs - System.nanoTime() > 0) {
        TimeUnit.NANOSECONDS.timedWait(this, endNs - System.nanoTime());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
