package dev.queencell.broker.writer;

import dev.queencell.broker.engine.SqsCommands;
import dev.queencell.broker.engine.SqsCommands.Creation;
import dev.queencell.broker.store.EntryKey;
import dev.queencell.broker.store.QueueOptions;
import java.util.List;
import java.util.UUID;

/**
 * Work on the name of an SQS queue. An entry keeps the name of a deleted queue for {@link
 * SqsCommands#COOL_DOWN_MICROS}, so that no queue of that name is created meanwhile.
 */
abstract sealed class SqsNameWork<T> extends WriterWork<T> {
  final String name;
  final EntryKey deleted;

  private SqsNameWork(UUID tenant, String name) {
    super(tenant);
    this.name = name;
    this.deleted = new EntryKey(tenant, EntryKey.Kind.SQS, "", name);
  }

  @Override
  final void process(Writer writer) {
    if (SqsSendWork.knowsEntries(writer, this, List.of(deleted))) {
      finish(writer, decide(writer));
    }
  }

  abstract T decide(Writer writer);

  /** Creates a queue, unless another queue or a recent deletion holds the name. */
  static final class Create extends SqsNameWork<Creation> {
    private final QueueOptions options;
    private final int queuesMax;

    Create(UUID tenant, String name, QueueOptions options, int queuesMax) {
      super(tenant, name);
      this.options = options;
      this.queuesMax = queuesMax;
    }

    @Override
    Creation decide(Writer writer) {
      // Native consumers that await the queue become its groups, and none of those may conflate.
      var known = writer.directory.findPopped(tenant, name);
      if (known != null
          && (!known.awaited || known.groups.values().stream().anyMatch(one -> one.conflation))) {
        return Creation.NAME_TAKEN;
      }
      var mark = writer.entries.get(deleted);
      if (mark != null && !mark.isDue(writer.commit.createdAtMicros())) {
        return Creation.DELETED_RECENTLY;
      }
      if (writer.directory.queuesOf(tenant).size() >= queuesMax) {
        return Creation.TOO_MANY_QUEUES;
      }
      writer.consumers.discovery.mark(writer.directory.create(tenant, name, "", "", options));
      return Creation.CREATED;
    }
  }

  /** Keeps the name of a queue that is about to be deleted. */
  static final class Reserve extends SqsNameWork<Boolean> {
    Reserve(UUID tenant, String name) {
      super(tenant, name);
    }

    @Override
    Boolean decide(Writer writer) {
      long untilMicros = writer.commit.createdAtMicros() + SqsCommands.COOL_DOWN_MICROS;
      writer.entries.put(deleted, untilMicros, "", new byte[0]);
      return true;
    }
  }
}
