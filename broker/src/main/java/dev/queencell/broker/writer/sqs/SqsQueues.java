package dev.queencell.broker.writer.sqs;

import dev.queencell.broker.engine.SqsCommands;
import dev.queencell.broker.engine.SqsCommands.Change;
import dev.queencell.broker.engine.SqsCommands.Creation;
import dev.queencell.broker.engine.SqsCommands.SqsQueue;
import dev.queencell.broker.engine.rule.OptionsJson;
import dev.queencell.broker.storage.EntryKey;
import dev.queencell.broker.storage.QueueOptions;
import dev.queencell.broker.writer.admin.QueueAdmin;
import dev.queencell.broker.writer.entries.Entries;
import dev.queencell.broker.writer.inbox.WriterCommand;
import dev.queencell.broker.writer.queue.GrowthLimits;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.QueueCharge;
import dev.queencell.broker.writer.queue.QueueDirectory;
import java.util.List;
import java.util.UUID;

/**
 * Creates and changes SQS queues. A stored entry reserves the name of a deleted queue for {@link
 * SqsCommands#COOL_DOWN_MICROS}, so that no queue of that name is created meanwhile.
 */
public record SqsQueues(
    OpenCommit commit,
    QueueDirectory directory,
    GrowthLimits growth,
    Entries entries,
    QueueAdmin admin) {
  /** Creates a queue, unless another queue or a recent deletion holds the name. */
  public void create(
      String name, QueueOptions options, int queuesMax, WriterCommand<Creation> command) {
    if (!knowsOrReadsDeletion(name, command)) {
      return;
    }
    // A missing queue is "awaited" if pops of the native API wait for it. That leaves the name
    // free, unless one of their groups conflates (takes only the newest messages), as SQS can't.
    var known = directory.findPopped(command.tenant, name);
    var deletion = entries.get(deletion(command.tenant, name));
    if (known != null
        && (!known.awaited() || known.groups.values().stream().anyMatch(one -> one.conflates()))) {
      command.finish(Creation.NAME_TAKEN);
    } else if (deletion != null && !deletion.isDue(commit.nowMicros())) {
      command.finish(Creation.DELETED_RECENTLY);
    } else if (directory.queuesOf(command.tenant).size() >= queuesMax) {
      command.finish(Creation.TOO_MANY_QUEUES);
    } else {
      admin.create(command.tenant, name, /* namespace= */ "", /* task= */ "", options);
      command.finish(Creation.CREATED);
    }
  }

  /** Keeps the name of a queue that is about to be deleted. */
  public void reserve(String name, WriterCommand<Void> command) {
    if (knowsOrReadsDeletion(name, command)) {
      long untilMicros = commit.nowMicros() + SqsCommands.COOL_DOWN_MICROS;
      entries.put(deletion(command.tenant, name), untilMicros, "", new byte[0]);
      command.finish(null);
    }
  }

  private boolean knowsOrReadsDeletion(String name, WriterCommand<?> command) {
    return entries.knowsOrReadsSqs(List.of(deletion(command.tenant, name)), command);
  }

  private static EntryKey deletion(UUID tenant, String name) {
    return new EntryKey(tenant, EntryKey.Kind.SQS, "", name);
  }

  /** Applies a change; false if the queue is gone, or its settings are not those seen. */
  public boolean change(SqsQueue seen, Change change) {
    var queue = directory.find(seen);
    if (queue == null || !queue.options().sqs().equals(seen.sqs())) {
      return false;
    }
    growth.requireMemory(
        seen.tenant(), QueueCharge.ofSqs(change.sqs()) - QueueCharge.ofSqs(seen.sqs()));
    var withSqs = OptionsJson.withSqs(queue.options(), change.sqs());
    if (change.options().isEmpty()) {
      directory.storeOptions(queue, withSqs);
    } else {
      var options = OptionsJson.apply(withSqs, change.options(), /* replace= */ false);
      admin.change(queue, queue.namespace(), queue.task(), options);
    }
    return true;
  }
}
