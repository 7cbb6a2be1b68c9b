package dev.queencell.broker.writer.targets;

import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.rule.TargetRules;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.Queue;

/**
 * Tells from a queue's default group when its target may be called, and how many calls at once.
 * {@code DueTargets} asks this to time its listings and to limit the deliverer's pops.
 */
public final class TargetGroup {
  private TargetGroup() {}

  /** Whether the queue still has the target with the settings that a listing or call was for. */
  static boolean isCurrent(Queue queue, long revision) {
    var target = queue == null ? null : queue.options().target();
    return target != null && target.revision() == revision;
  }

  static boolean is(Group group) {
    return group.queue.options().target() != null && group.isQueueMode();
  }

  /** How many messages the deliverer may lease now. */
  public static int slots(Queue queue, long nowMicros) {
    return TargetRules.slots(queue.options(), leased(queue), cut(queue), nowMicros);
  }

  /** The number of calls in flight, through all proxies. */
  static int calls(Queue queue) {
    return leased(queue) - cut(queue);
  }

  private static int leased(Queue queue) {
    var group = of(queue);
    return group == null ? 0 : group.leasedMessages();
  }

  /** The leased messages whose calls a stopping proxy has broken off; they are not in flight. */
  private static int cut(Queue queue) {
    var group = of(queue);
    return group == null ? 0 : group.cutMessages();
  }

  /** The group that the target reads as; null after its deletion, until the next pop. */
  static Group of(Queue queue) {
    return queue.groups.get(PopRequest.QUEUE_MODE);
  }

  /**
   * When to list the target, as things stand; a push or an ending delay may make it sooner. Only a
   * pop can tell for sure whether a message is there, so this errs on the early side.
   */
  static long dueMicros(Queue queue) {
    long slotAt = TargetRules.firstSlotMicros(queue.options(), leased(queue), cut(queue));
    if (slotAt == Long.MAX_VALUE || queue.options().paused().pops()) {
      return Long.MAX_VALUE;
    }
    var group = of(queue);
    if (group == null || !group.subscribes() || hasReady(queue) || group.rotation.hasMore()) {
      return slotAt;
    }
    return Math.max(slotAt, group.rotation.pagedOutDueMicros());
  }

  static boolean hasReady(Queue queue) {
    var group = of(queue);
    return group != null && group.rotation.size() > 0;
  }

  /** When the next delay, backoff, lease or rate limit ends, so an unloaded tenant must return. */
  static long nextWakeupMicros(Queue queue) {
    var group = of(queue);
    if (group == null || queue.options().paused().pops()) {
      return Long.MAX_VALUE;
    }
    long micros = group.rotation.pagedOutDeferredDueMicros();
    for (var cursor : group.cursors()) {
      micros = Math.min(micros, cursor.times().wakeMicros());
      if (cursor.suspension().isOn()) {
        micros = Math.min(micros, cursor.times().blockedUntilMicros());
      }
    }
    return Math.max(micros, TargetRules.restUntilMicros(queue.options()));
  }
}
