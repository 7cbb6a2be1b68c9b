package dev.queencell.proxy.edge;

import dev.queencell.http.HttpProblem;
import dev.queencell.proxy.body.PushScan;
import dev.queencell.proxy.body.UnreadableBodyException;
import dev.queencell.proxy.directory.ClusterLimits;
import dev.queencell.proxy.limit.ClusterUse;
import dev.queencell.proxy.limit.Inventory;
import dev.queencell.proxy.limit.QueueRegistry;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * How much a cluster may do: steps 7 to 11 of the contract. Sizes are always enforced; rates,
 * parked slots and the number of queues only when the operator said so, and noted otherwise.
 *
 * <p>Thread-safe.
 */
final class LimitCheck {
  private static final int PARKED_RETRY_SECONDS = 5;

  private final EdgePolicy policy;
  private final Enforcement enforcement;
  private final Inventory inventory;
  private final LimitNotes notes;

  LimitCheck(EdgePolicy policy, Enforcement enforcement, Inventory inventory, LimitNotes notes) {
    this.policy = policy;
    this.enforcement = enforcement;
    this.inventory = inventory;
    this.notes = notes;
  }

  /** One request of any kind. */
  void takeRequest(Pass pass) {
    int waitSeconds = pass.use().takeRequest();
    if (waitSeconds != ClusterUse.GRANTED) {
      refuse(pass, "requests", Refusals.rateLimited("request rate limit exceeded", waitSeconds));
    }
  }

  /**
   * What a body carries, if its size allows it; null when the broker has to refuse it. Takes
   * nothing.
   */
  PushScan.Found look(Pass pass, byte[] body, PushScan.Shape shape) {
    var limits = pass.cluster().limits();
    boolean capsQueues =
        limits.queues() != ClusterLimits.UNLIMITED
            || limits.partitionsPerQueue() != ClusterLimits.UNLIMITED;
    var found = scan(body, shape, capsQueues);
    if (found == null) {
      notes.unreadable(pass.cluster());
      return null;
    }
    refuseOversize(limits, found, shape);
    return found;
  }

  /** True when all partitions that a body names are known, so that nobody has to be asked. */
  static boolean partitionsAreKnown(Pass pass, PushScan.Found found) {
    for (var pair : found.pairs()) {
      if (!pass.use().queues().isKnown(pair.queue(), pair.partition(), pass.cluster().limits())) {
        return false;
      }
    }
    return true;
  }

  /**
   * Takes room, partitions and messages.
   *
   * @param found from {@link #look}
   * @param partitionsAreKnown from {@link #partitionsAreKnown}; false may ask the broker
   */
  void take(Pass pass, PushScan.Found found, boolean partitionsAreKnown) {
    if (found == null) {
      return;
    }
    // Always enforced.
    if (found.items() > 0
        && !pass.use()
            .storage()
            .take(found.payloadBytes(), pass.cluster().limits().retainedBytes())) {
      notes.blocked(pass.cluster(), "storage");
      throw Refusals.storageExceeded();
    }
    try {
      if (!partitionsAreKnown) {
        admit(pass, found.pairs());
      }
      takeMessages(pass, found.items());
    } catch (HttpProblem e) {
      pass.use().storage().giveBack(found.payloadBytes());
      throw e;
    }
  }

  /** A body whose messages are kept in memory alone: it takes neither queues nor room. */
  void takeEphemeral(Pass pass, byte[] body) {
    var found = scan(body, PushScan.Shape.EPHEMERAL, false);
    if (found == null) {
      notes.unreadable(pass.cluster());
      return;
    }
    refuseOversize(pass.cluster().limits(), found, PushScan.Shape.EPHEMERAL);
    takeMessages(pass, found.items());
  }

  /**
   * The partitions of a queue; empty when the plan does not cap them, or the broker does not say.
   */
  Optional<Set<String>> partitionsOf(Pass pass, String queue) {
    return pass.cluster().limits().partitionsPerQueue() == ClusterLimits.UNLIMITED
        ? Optional.empty()
        : inventory.partitions(pass.cluster(), queue);
  }

  /** Partitions that a request is about to create. */
  void admit(Pass pass, List<PushScan.Pair> pairs) {
    var limits = pass.cluster().limits();
    for (var pair : pairs) {
      if (pass.isPassedOver()) {
        return;
      }
      var verdict =
          pass.use().queues().admit(pair.queue(), pair.partition(), pass.cluster(), inventory);
      if (verdict == QueueRegistry.Verdict.TOO_MANY_QUEUES) {
        refuse(
            pass,
            "queues",
            Refusals.quotaExceeded("one more queue would exceed max_queues = " + limits.queues()));
      } else if (verdict == QueueRegistry.Verdict.TOO_MANY_PARTITIONS) {
        refuse(
            pass,
            "partitions",
            Refusals.quotaExceeded(
                "one more partition of this queue would exceed max_partitions_per_queue = "
                    + limits.partitionsPerQueue()));
      }
    }
  }

  /**
   * A slot for a pop that may wait.
   *
   * @return true when it is one of the cluster's own slots, false when it is over the cap or was
   *     passed over before; the caller gives it back, unless this refuses
   */
  boolean park(Pass pass) {
    if (!pass.isPassedOver()) {
      if (pass.use().park(policy.cellParkedMax())) {
        return true;
      }
      refuse(
          pass, "parked_pops", Refusals.rateLimited("too many waiting pops", PARKED_RETRY_SECONDS));
    }
    pass.use().parkOver();
    return false;
  }

  /** Messages were handed out. */
  static void debitDelivered(Pass pass, long messages) {
    if (!pass.isPassedOver()) {
      pass.use().debitDelivered(messages);
    }
  }

  /** Refuses if limits are enforced, else notes that it would have. */
  void refuse(Pass pass, String limit, HttpProblem refusal) {
    if (pass.isPassedOver()) {
      return;
    }
    if (enforcement.isOn()) {
      notes.blocked(pass.cluster(), limit);
      throw refusal;
    }
    pass.passOver();
    notes.wouldBlock(pass.cluster(), limit);
  }

  private void takeMessages(Pass pass, long items) {
    if (pass.isPassedOver()) {
      return;
    }
    int waitSeconds = pass.use().takeMessages(items);
    if (waitSeconds != ClusterUse.GRANTED) {
      var reason =
          pass.use().isOverBurst(items)
              ? "message rate limit exceeded: %d messages at once are more than msgs_burst ever holds; send fewer"
                  .formatted(items)
              : "message rate limit exceeded";
      refuse(pass, "messages", Refusals.rateLimited(reason, waitSeconds));
    }
  }

  private static PushScan.Found scan(byte[] body, PushScan.Shape shape, boolean wantsPairs) {
    try {
      return PushScan.scan(body, shape, wantsPairs);
    } catch (UnreadableBodyException e) {
      throw Refusals.invalidRequest(e.getMessage());
    }
  }

  private void refuseOversize(ClusterLimits limits, PushScan.Found found, PushScan.Shape shape) {
    long itemsMax =
        limits.batchItems() == ClusterLimits.UNLIMITED
            ? policy.batchItemsMax()
            : limits.batchItems();
    if (found.items() > itemsMax && shape != PushScan.Shape.CYCLE) {
      throw Refusals.tooLarge(
          "the request carries %d messages; it takes at most %d"
              .formatted(found.items(), itemsMax));
    }
    long payloadMax = limits.payloadBytes();
    if (payloadMax != ClusterLimits.UNLIMITED && found.largestBytes() > payloadMax) {
      throw Refusals.tooLarge(
          "the payload of item %d is %d bytes; it takes at most %d"
              .formatted(found.largestIndex(), found.largestBytes(), payloadMax));
    }
  }
}
