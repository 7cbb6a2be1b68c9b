package dev.queencell.broker.writer.admin;

import static dev.queencell.broker.storage.DeliveryMode.JOBS;
import static dev.queencell.broker.storage.DeliveryMode.SPAN;

import dev.queencell.broker.engine.Declared;
import dev.queencell.broker.engine.Declarer;
import dev.queencell.broker.engine.OptionRefusedException;
import dev.queencell.broker.engine.QueueSettings;
import dev.queencell.broker.engine.QueueView;
import dev.queencell.broker.engine.rule.DeclareRules;
import dev.queencell.broker.engine.rule.DeliveryOptions;
import dev.queencell.broker.engine.rule.OptionsJson;
import dev.queencell.broker.storage.DeliveryMode;
import dev.queencell.broker.storage.QueueOptions;
import dev.queencell.broker.writer.delivery.Cursors;
import dev.queencell.broker.writer.delivery.ModeChanges;
import dev.queencell.broker.writer.pop.DiscoveryPops;
import dev.queencell.broker.writer.queue.Encryption;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.GrowthLimits;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.Queue;
import dev.queencell.broker.writer.queue.QueueCharge;
import dev.queencell.broker.writer.queue.QueueDirectory;
import dev.queencell.broker.writer.queue.Seek;
import dev.queencell.broker.writer.retention.RetentionSchedule;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** Applies management requests to queues: creates, configures and purges them. */
public record QueueAdmin(
    OpenCommit commit,
    QueueDirectory directory,
    GrowthLimits growth,
    Encryption encryption,
    Cursors cursors,
    ModeChanges modes,
    DiscoveryPops discovery,
    RetentionSchedule retention) {
  private static final QueueOptions DEFAULTS = OptionsJson.read("{}");

  /** Creates or changes a queue. Omitted settings stay, unless the request says to replace all. */
  public QueueView configure(UUID tenant, QueueSettings sent) {
    var queue = directory.find(tenant, sent.queue());
    var before = optionsOf(tenant, sent.queue());
    var popped = directory.findPopped(tenant, sent.queue());
    var options = applied(sent, before, popped);
    encryption.requireKeyFor(options);
    if (popped != null) {
      popped.groups.values().forEach(group -> checkDelivery(group, options));
    }
    boolean keeps = queue != null && !sent.replace();
    var newNamespace = sentOr(sent.namespace(), keeps ? queue.namespace() : "");
    var newTask = sentOr(sent.task(), keeps ? queue.task() : "");
    if (queue == null) {
      queue = create(tenant, sent.queue(), newNamespace, newTask, options);
    } else {
      requireCapacity(tenant, sent.queue(), newNamespace, newTask, options);
      change(queue, newNamespace, newTask, options);
    }
    return QueueViews.of(queue, commit.timeline());
  }

  /** A queue's options, or for a missing one those that it would begin with. */
  public QueueOptions optionsOf(UUID tenant, String name) {
    var queue = directory.find(tenant, name);
    return queue == null
        ? directory.withChoice(tenant, name, directory.underPlan(tenant, DEFAULTS))
        : queue.options();
  }

  /** The options after a call. None takes its declared mode from a queue that has been popped. */
  private static QueueOptions applied(QueueSettings sent, QueueOptions before, Queue queue) {
    var changes = sent.options();
    var delivery = changes.path("delivery");
    boolean resets = delivery.isNull() || (delivery.isString() && delivery.stringValue().isEmpty());
    if (resets && queue != null && queue.poppedGroups().findAny().isPresent()) {
      changes = changes.deepCopy().without("delivery");
    }
    return OptionsJson.apply(before, changes, sent.replace());
  }

  /** Configures a queue for a caller that may not administer it, wholly or not at all. */
  public Declared declare(UUID tenant, QueueSettings sent, Declarer declarer) {
    return switch (declarer) {
      case WORKER -> setOnce(tenant, sent, declarer);
      case PARTNER -> declareAsPartner(tenant, sent);
    };
  }

  /**
   * A partner sets options only while the queue has no group. What it merely confirms is not
   * stored, since the queue would then count as configured, and its worker could declare nothing.
   */
  private Declared declareAsPartner(UUID tenant, QueueSettings sent) {
    var name = sent.queue();
    var queue = directory.find(tenant, name);
    var popped = directory.findPopped(tenant, name);
    var before = queue == null ? directory.implicitOptions(tenant, name) : queue.options();
    var namespace = queue == null ? QueueDirectory.implicitNamespace(name) : queue.namespace();
    var task = queue == null ? QueueDirectory.implicitTask(name) : queue.task();
    var after = applied(sent, before, popped);
    var differing = new ArrayList<>(DeclareRules.changedFor(modesOf(popped), before, after));
    differing.addAll(differingLabels(namespace, task, sent));
    if (differing.isEmpty()) {
      var confirmed = queue == null ? create(tenant, name, namespace, task, before) : queue;
      return new Declared.Accepted(QueueViews.of(confirmed, commit.timeline()));
    }
    return popped == null || popped.groups.isEmpty()
        ? setOnce(tenant, sent, Declarer.PARTNER)
        : new Declared.Refused(differing, changesSpanGroup(popped, after));
  }

  /** The modes of a queue's groups; before the first pop, those that a pop may ask for. */
  private static List<DeliveryMode> modesOf(Queue queue) {
    return queue == null || queue.poppedGroups().findAny().isEmpty()
        ? List.of(SPAN, JOBS)
        : queue.poppedGroups().map(Group::delivery).distinct().toList();
  }

  /**
   * An existing queue may change only while it has the options that a first push gave it, and only
   * in ways that the {@link DeclareRules} find harmless. Settings that it already has are accepted,
   * and stored.
   */
  private Declared setOnce(UUID tenant, QueueSettings sent, Declarer declarer) {
    var queue = directory.find(tenant, sent.queue());
    var before = optionsOf(tenant, sent.queue());
    var after = applied(sent, before, queue);
    var differing = new ArrayList<>(DeclareRules.changed(declarer, before, after));
    if (differing.isEmpty()) {
      differing.addAll(DeclareRules.unset(before, after));
    }
    differing.addAll(
        queue == null
            ? differingLabels("", "", sent)
            : differingLabels(queue.namespace(), queue.task(), sent));
    if (queue != null && after.declaresDelivery() && !mayChangeMode(queue, after)) {
      return new Declared.Refused(
          differing.isEmpty() ? List.of("delivery") : differing, changesSpanGroup(queue, after));
    }
    boolean mayConfigure =
        queue == null
            ? DeclareRules.mayCreateWith(declarer, differing)
            : differing.isEmpty()
                || (QueueDirectory.hasImplicitOptions(queue)
                    && DeclareRules.mayChange(declarer, differing));
    return mayConfigure
        ? new Declared.Accepted(configure(tenant, sent))
        : new Declared.Refused(differing, /* changesSpanGroup= */ false);
  }

  private static boolean mayChangeMode(Queue queue, QueueOptions after) {
    var before = queue.options();
    if (queue.poppedGroups().noneMatch(group -> ModeChanges.affects(after, group))) {
      return !before.declaresDelivery() || before.delivery() == after.delivery();
    }
    return DeclareRules.isModeOpen(before) && !hasSpanGroup(queue);
  }

  private static boolean changesSpanGroup(Queue queue, QueueOptions after) {
    return after.declaresDelivery() && after.delivery() != SPAN && hasSpanGroup(queue);
  }

  private static boolean hasSpanGroup(Queue queue) {
    return queue.poppedGroups().anyMatch(group -> group.delivery() == SPAN);
  }

  private static List<String> differingLabels(String namespace, String task, QueueSettings sent) {
    var names = new ArrayList<String>();
    if (!sentOr(sent.namespace(), sent.replace() ? "" : namespace).equals(namespace)) {
      names.add("namespace");
    }
    if (!sentOr(sent.task(), sent.replace() ? "" : task).equals(task)) {
      names.add("task");
    }
    return names;
  }

  public Queue create(
      UUID tenant, String name, String namespace, String task, QueueOptions options) {
    requireCapacity(tenant, name, namespace, task, options);
    var queue = directory.create(tenant, name, namespace, task, options);
    discovery.wakePopsFor(queue);
    return queue;
  }

  private void requireCapacity(
      UUID tenant, String name, String namespace, String task, QueueOptions options) {
    var old = directory.findPopped(tenant, name);
    growth.requireMemory(tenant, QueueCharge.ofConfiguring(old, name, namespace, task, options));
  }

  /** Changes a queue's settings; unchanged ones, as sent at each client's start, cost nothing. */
  public void change(Queue queue, String namespace, String task, QueueOptions options) {
    var before = queue.options();
    if (options.equals(before)
        && namespace.equals(queue.namespace())
        && task.equals(queue.task())) {
      return;
    }
    modes.change(queue, namespace, task, options);
    // The new options may release messages that the old ones held back.
    for (var partition : queue.partitions.values()) {
      retention.reschedule(partition);
      for (var cursor : partition.cursors()) {
        if (cursor.suspension().awaitsRetry()) {
          if (options.hasBackoffOf(before)) {
            continue; // The retry delays are unchanged, so the pause holds.
          }
          cursor.markDirty(); // Of all pauses only this one is in the cursor's row.
        }
        cursor.endSuspension();
        cursor.reconsider();
      }
    }
    // No cursor wakes the pops for unread partitions, or the delivery to an HTTP target.
    queue.groups.values().stream()
        .filter(group -> group.unreadPartitions() > 0 || options.target() != null)
        .forEach(group -> group.consumers.wakeAllPops());
    // A new namespace or task may match other discovery pops.
    discovery.wakeAllPops(queue.tenant());
  }

  /** Refuses options under which a group would have a mode that it can't take. */
  private static void checkDelivery(Group group, QueueOptions options) {
    if (!ModeChanges.affects(options, group)) {
      return;
    }
    var from = group.delivery();
    var to = group.deliveryUnder(options);
    if (group.hasPopped() && !options.declaresDelivery()) {
      throw new OptionRefusedException(DeliveryOptions.choiceRefusal(options, group.name, from));
    }
    if (group.conflates()) {
      throw new OptionRefusedException(DeliveryOptions.conflationRefusal(options));
    }
    var obstacle = ModeChanges.obstacle(group, options);
    if (obstacle != null) {
      throw OptionRefusedException.queueInUse(
          "options.delivery can't change from \"%s\" to \"%s\" while the consumer group %s %s"
              .formatted(from, to, group.name, obstacle));
    }
  }

  private static String sentOr(String sent, String fallback) {
    return sent == null || sent.isEmpty() ? fallback : sent;
  }

  /** The progress of one step of a purge: the partitions processed, and the messages they held. */
  public record Emptied(int partitions, long messages) {}

  /** Empties the first of some partitions, at least one. The caller has committed their pushes. */
  public Emptied empty(UUID tenant, String queueName, List<String> names) {
    var queue = directory.find(tenant, queueName);
    long deleted = 0;
    int taken = 0;
    for (int rows = 0; taken < names.size() && rows < OpenCommit.OPEN_MESSAGES_MAX; taken++) {
      var partition = queue == null ? null : queue.partitions.get(names.get(taken));
      if (partition == null) {
        continue;
      }
      deleted += partition.retained();
      long inSegments = partition.messagesInLog();
      if (inSegments > 0) {
        retention.purge(partition);
      }
      for (var cursor : partition.cursors()) {
        // A straggler outlives the segments of its partition.
        if (inSegments > 0 || cursor.openCount() > 0) {
          rows += 1 + cursor.openCount();
          cursors.move(cursor, partition.nextOffset() - 1, Seek.TO_THE_END);
        }
      }
    }
    return new Emptied(taken, deleted);
  }
}
