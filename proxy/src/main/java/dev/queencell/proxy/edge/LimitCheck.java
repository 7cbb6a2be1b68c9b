package dev.queencell.proxy.edge;

import dev.queencell.http.HttpProblem;
import dev.queencell.proxy.body.PushScan;
import dev.queencell.proxy.directory.ClusterLimits;
import dev.queencell.proxy.directory.ClusterView;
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
 * <p>In shadow mode a request that would have been refused is passed over: it goes on, but takes no
 * more tokens and counts for no cap. So shadow mode decides as enforcing would.
 *
 * <p>Serves one request, one step at a time.
 */
final class LimitCheck {
  /** The parts that the checks of all requests share. */
  record Rules(EdgePolicy policy, Enforcement enforcement, Inventory inventory, LimitNotes notes) {}

  private static final int PARKED_RETRY_SECONDS = 5;

  final ClusterView cluster;
  final ClusterUse use;
  private final ClusterLimits limits;
  private final Rules rules;
  private boolean passedOver;

  // The messages for which room was taken.
  private long pushItems;
  private long pushBytes;

  LimitCheck(Rules rules, ClusterView cluster, ClusterUse use) {
    this.rules = rules;
    this.cluster = cluster;
    this.limits = cluster.limits();
    this.use = use;
  }

  boolean isPassedOver() {
    return passedOver;
  }

  long pushItems() {
    return pushItems;
  }

  /** One request of any kind. */
  void takeRequest() {
    int waitSeconds = use.takeRequest();
    if (waitSeconds != ClusterUse.GRANTED) {
      refuse("requests", Refusals.rateLimited("request rate limit exceeded", waitSeconds));
    }
  }

  /**
   * What a body carries, if its size allows it; null when the broker has to refuse it. Takes
   * nothing.
   */
  PushScan.Found look(byte[] body, PushScan.Shape shape) {
    var found =
        PushScan.scan(body, shape, limits.capsQueues() && shape != PushScan.Shape.EPHEMERAL);
    if (found == null) {
      rules.notes.unreadable(cluster);
      return null;
    }
    refuseOversize(found, shape);
    return found;
  }

  /** True when all partitions that a body names are known, so that nobody has to be asked. */
  boolean partitionsAreKnown(PushScan.Found found) {
    for (var pair : found.pairs()) {
      if (!use.queues().isKnown(pair.queue(), pair.partition(), limits)) {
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
  void take(PushScan.Found found, boolean partitionsAreKnown) {
    if (found == null) {
      return;
    }
    // Always enforced.
    if (found.items() > 0 && !use.storage().take(found.payloadBytes(), limits.retainedBytes())) {
      rules.notes.blocked(cluster, "storage");
      throw Refusals.storageExceeded();
    }
    try {
      if (!partitionsAreKnown) {
        admit(found.pairs());
      }
      takeMessages(found.items());
    } catch (HttpProblem e) {
      use.storage().giveBack(found.payloadBytes());
      throw e;
    }
    pushItems = found.items();
    pushBytes = found.payloadBytes();
  }

  /** The broker stored so many messages: gives back the room that was taken for the others. */
  void stored(long items) {
    if (pushBytes > 0 && items < pushItems) {
      use.storage().giveBack(pushBytes - pushBytes * items / pushItems);
    }
  }

  /** Counts values or timers that are on their way to the broker. */
  void addState(long bytes) {
    use.storage().addState(bytes, limits.retainedBytes());
  }

  /** A body whose messages are kept in memory alone: it takes neither queues nor room. */
  void takeEphemeral(byte[] body) {
    var found = look(body, PushScan.Shape.EPHEMERAL);
    if (found != null) {
      takeMessages(found.items());
    }
  }

  /**
   * The partitions of a queue; empty when the plan does not cap them, or the broker does not say.
   */
  Optional<Set<String>> partitionsOf(String queue) {
    return limits.partitionsPerQueue() == ClusterLimits.UNLIMITED
        ? Optional.empty()
        : rules.inventory.partitions(cluster, queue);
  }

  /** Partitions that a request is about to create. */
  void admit(List<PushScan.Pair> pairs) {
    for (var pair : pairs) {
      if (passedOver) {
        return;
      }
      var verdict = use.queues().admit(pair.queue(), pair.partition(), cluster, rules.inventory);
      if (verdict == QueueRegistry.Verdict.TOO_MANY_QUEUES) {
        refuseQuota("queues", "one more queue would exceed max_queues = " + limits.queues());
      } else if (verdict == QueueRegistry.Verdict.TOO_MANY_PARTITIONS) {
        refuseQuota(
            "partitions",
            "one more partition of this queue would exceed max_partitions_per_queue = "
                + limits.partitionsPerQueue());
      }
    }
  }

  /**
   * A slot for a pop that may wait.
   *
   * @return true when it is one of the cluster's own slots, false when it is over the cap or was
   *     passed over before; the caller gives it back, unless this refuses
   */
  boolean park() {
    if (!passedOver) {
      if (use.park(rules.policy.cellParkedMax())) {
        return true;
      }
      refuse("parked_pops", Refusals.rateLimited("too many waiting pops", PARKED_RETRY_SECONDS));
    }
    use.parkOver();
    return false;
  }

  /** Messages were handed out. */
  void debitDelivered(long messages) {
    if (!passedOver) {
      use.debitDelivered(messages);
    }
  }

  /** Refuses if limits are enforced, else notes that it would have. */
  void refuse(String limit, HttpProblem refusal) {
    if (passedOver) {
      return;
    }
    if (rules.enforcement.isOn()) {
      rules.notes.blocked(cluster, limit);
      throw refusal;
    }
    passedOver = true;
    rules.notes.wouldBlock(cluster, limit);
  }

  void refuseQuota(String limit, String text) {
    refuse(limit, new HttpProblem(403, text, "quota_exceeded"));
  }

  private void takeMessages(long items) {
    if (passedOver) {
      return;
    }
    int waitSeconds = use.takeMessages(items);
    if (waitSeconds != ClusterUse.GRANTED) {
      var reason =
          use.isOverBurst(items)
              ? "message rate limit exceeded: %d messages at once are more than msgs_burst ever holds; send fewer"
                  .formatted(items)
              : "message rate limit exceeded";
      refuse("messages", Refusals.rateLimited(reason, waitSeconds));
    }
  }

  private void refuseOversize(PushScan.Found found, PushScan.Shape shape) {
    long itemsMax =
        limits.batchItems() == ClusterLimits.UNLIMITED
            ? rules.policy.batchItemsMax()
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
