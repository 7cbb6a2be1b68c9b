package dev.queencell.loader.fault;

import dev.queencell.loader.account.Column;
import dev.queencell.loader.account.DeliveryTracker;
import dev.queencell.loader.account.Tally;
import dev.queencell.loader.payload.Stamp;
import dev.queencell.platform.Json;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import tools.jackson.databind.node.ObjectNode;

/**
 * Injects the planned faults between the consumers and the delivery tracker, to test the verifier.
 * Each message is hit by one fault at most, and only on its first delivery, so that N faults make N
 * counts. With nothing left to inject, it passes deliveries on unchanged. Thread-safe.
 *
 * <ul>
 *   <li>{@code lose-msg}: the delivery never reaches the tracker; its ack is sent.
 *   <li>{@code swap}: the delivery is held back until a message of its partition arrives that was
 *       sent after its push's response; that one is recorded first.
 *   <li>{@code cross}: the delivery is recorded for the next tenant's consumer, then for its own.
 *   <li>{@code drop-ack}: see {@link #takeDroppedAcks}; the acks of the last messages of a batch
 *       are not sent. The broker keeps their lease to its end, then redelivers exactly these.
 *   <li>{@code dup-push}: the message is pushed twice; see {@link #takeDuplicatePush}.
 * </ul>
 */
public final class Judge {
  /** Faults hit the messages of any tenant. */
  public static final int ANY_TENANT = -1;

  private final DeliveryTracker tracker;
  private final int victim;
  private final int tenantCount;
  private final FaultPlan plan;
  private final Tally<Fault> injected = new Tally<>(Fault.class);
  private final Set<MessageKey> pushedTwice = new HashSet<>();
  private final Map<MessageKey, Stamp> held = new HashMap<>();
  private final boolean active;
  private volatile boolean closing;

  private record MessageKey(int tenant, int partition, long sequence) {}

  /** Prepares faults on the messages of one tenant, or of {@link #ANY_TENANT}. */
  public Judge(DeliveryTracker tracker, int tenantCount, FaultPlan plan, int victim) {
    this.victim = victim;
    this.tracker = tracker;
    this.tenantCount = tenantCount;
    this.plan = plan;
    this.active = !plan.isEmpty();
  }

  /** The outcome of passing a delivery through the fault injector. */
  public enum Fate {
    FIRST,
    REPEATED,
    /** A fault hit it: its ack must not be dropped as well. */
    TAMPERED
  }

  /** Records a delivery; the stamp is copied if it is kept. */
  public Fate deliver(int consumerTenant, Stamp stamp) {
    if (hits(stamp.tenant) && stamp.tenant == consumerTenant) {
      return deliverTampering(consumerTenant, stamp);
    }
    return fate(tracker.deliver(consumerTenant, stamp));
  }

  private static Fate fate(Column judgement) {
    return judgement.isFirst() ? Fate.FIRST : Fate.REPEATED;
  }

  private synchronized Fate deliverTampering(int consumerTenant, Stamp stamp) {
    if (pushedTwice.contains(key(stamp)) || tracker.wasDelivered(stamp)) {
      return fate(tracker.deliver(consumerTenant, stamp));
    }
    if (take(Fault.LOSE_MSG)) {
      return Fate.TAMPERED;
    }
    if (take(Fault.CROSS)) {
      tracker.deliver((consumerTenant + 1) % tenantCount, stamp);
      tracker.deliver(consumerTenant, stamp);
      return Fate.TAMPERED;
    }
    var partition = new MessageKey(stamp.tenant, stamp.partition, 0);
    var waiting = held.get(partition);
    if (waiting != null && stamp.confirmed >= waiting.sequence) {
      held.remove(partition);
      tracker.deliver(consumerTenant, stamp);
      tracker.deliver(consumerTenant, waiting);
      injected.add(Fault.SWAP, 1);
      return Fate.TAMPERED;
    }
    if (waiting == null && held.size() < left(Fault.SWAP)) {
      held.put(partition, new Stamp().copyFrom(stamp));
      return Fate.TAMPERED;
    }
    return fate(tracker.deliver(consumerTenant, stamp));
  }

  private boolean hits(int tenant) {
    return active && (victim == ANY_TENANT || victim == tenant);
  }

  /** Whether the message with this stamp is to be pushed a second time. */
  public boolean takeDuplicatePush(Stamp stamp) {
    if (!hits(stamp.tenant)) {
      return false;
    }
    synchronized (this) {
      return take(Fault.DUP_PUSH) && pushedTwice.add(key(stamp));
    }
  }

  /** Takes back a duplicate push that the server did not accept, so that another one is tried. */
  public synchronized void returnDuplicatePush() {
    injected.add(Fault.DUP_PUSH, -1);
  }

  /**
   * How many acks at the end of a batch to leave out.
   *
   * @param tenant whose batch it is
   * @param untouchedTail length of the batch's tail that lies in one partition and holds only first
   *     deliveries that no other fault hit
   */
  public int takeDroppedAcks(int tenant, int untouchedTail) {
    if (!hits(tenant)) {
      return 0;
    }
    synchronized (this) {
      int taken = Math.min(left(Fault.DROP_ACK), untouchedTail);
      injected.add(Fault.DROP_ACK, taken);
      return taken;
    }
  }

  /** Stops injecting, and records the deliveries that are held back. */
  public synchronized void close() {
    closing = true;
    release();
  }

  /**
   * Whether the drain is over: only messages that a fault discarded are undelivered, and the
   * injected duplicates have arrived.
   */
  public boolean drained() {
    if (tracker.open() > withheld() || tracker.undelivered() > withheld()) {
      return false;
    }
    release();
    return tracker.duplicates() >= injected.get(Fault.DUP_PUSH) + injected.get(Fault.DROP_ACK);
  }

  /** Messages that the tracker waits for because a fault withholds them. */
  private synchronized long withheld() {
    return injected.get(Fault.LOSE_MSG) + held.size();
  }

  private synchronized void release() {
    held.values().forEach(stamp -> tracker.deliver(stamp.tenant, stamp));
    held.clear();
  }

  /** For a run's record: how many of each fault were requested, and how many were injected. */
  public ObjectNode json() {
    var json = Json.object();
    for (var fault : Fault.values()) {
      json.putObject(fault.word())
          .put("asked", plan.count(fault))
          .put("injected", injected.get(fault));
    }
    return json;
  }

  private int left(Fault fault) {
    return closing ? 0 : plan.count(fault) - (int) injected.get(fault);
  }

  private boolean take(Fault fault) {
    if (left(fault) == 0) {
      return false;
    }
    injected.add(fault, 1);
    return true;
  }

  private static MessageKey key(Stamp stamp) {
    return new MessageKey(stamp.tenant, stamp.partition, stamp.sequence);
  }
}
