package dev.queencell.broker.writer;

import dev.queencell.broker.engine.DeadLetterCommands.Letter;
import dev.queencell.broker.engine.DeadLetterCommands.Row;
import dev.queencell.broker.engine.DeadLetterCommands.Step;
import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.store.ReplayJob;
import java.util.HashSet;
import java.util.List;
import java.util.UUID;

/**
 * One step of a replay job. One commit appends the messages of some dead letters, removes the
 * letters and writes the job's row, so a crash loses and doubles nothing. The caller holds the
 * term's turn for dead letters, and so the work is never repeated in another term.
 */
final class ReplayWork extends WriterWork<Step> {

  private final List<Letter> letters;
  private final TransactionKey[] keys;
  private ReplayJob job;
  private String waitsFor;

  ReplayWork(ReplayJob job, List<Letter> letters) {
    super(job.tenant());
    this.job = job;
    this.letters = letters;
    this.keys =
        letters.stream().map(Letter::item).map(RiderContext::key).toArray(TransactionKey[]::new);
  }

  @Override
  long bytes() {
    return letters.stream().mapToLong(letter -> letter.item().contentBytes()).sum();
  }

  @Override
  void process(Writer writer) {
    var destination = writer.directory.find(tenant, job.order().destination());
    var source = writer.queues.find(tenant, job.queueId());
    if (source == null) {
      job = job.ended(ReplayJob.State.FAILED, "the queue was deleted");
    } else if (letters.isEmpty()) {
      if (job.isRunning() && source.options.encryptionEnabled()) {
        writer.directory.queueForEncrypted(tenant, job.order().destination());
      } else if (job.isRunning()) {
        writer.directory.queue(tenant, job.order().destination());
      }
      writer.commit.rows().replayJobs.add(job);
    } else if (destination == null) {
      job = job.ended(ReplayJob.State.FAILED, "the destination queue was deleted");
      writer.commit.rows().replayJobs.add(job);
    } else {
      var originals = writer.originals(this, letters.stream().map(Letter::item).toList(), keys);
      if (originals == null) {
        return;
      }
      append(writer, destination, originals);
    }
    finish(writer, new Step(job, waitsFor));
  }

  private void append(Writer writer, Queue destination, long[] originals) {
    int passed = 0;
    int moved = 0;
    var removed = new HashSet<UUID>();
    for (; passed < letters.size() && job.isRunning(); passed++) {
      var letter = letters.get(passed);
      if (removed.contains(letter.mark().id())) {
        continue;
      }
      waitsFor = obstacle(writer, destination);
      if (waitsFor != null) {
        break;
      }
      if (originals[passed] < 0) {
        var item =
            letter.wasEncrypted()
                ? new RiderContext(writer, this).keptEncrypted(letter.item())
                : letter.item();
        var partition = writer.directory.partition(tenant, item.queue(), item.partition(), null);
        writer.append(partition, writer.commit.mint(), item, letter.traceId(), keys[passed]);
        DeadLetterRemoval.remove(
            writer,
            new Row(job.queueId(), letter.partitionId(), letter.mark().id(), letter.storedBytes()));
        for (var sibling : letter.siblings()) {
          DeadLetterRemoval.remove(writer, sibling);
          removed.add(sibling.id());
        }
        moved++;
      }
      job = job.past(letter.mark(), originals[passed] < 0 ? 1 + letter.siblings().size() : 0);
    }
    if (passed > 0) {
      writer.history.pushed(destination, moved);
      writer.commit.messagesAppended += moved;
      writer.commit.rows().replayJobs.add(job);
    }
  }

  private static String obstacle(Writer writer, Queue destination) {
    if (destination.options.paused().pushes()) {
      return "pushes to the destination queue are paused";
    }
    if (writer.term.disk.refuses(destination.key.tenant())) {
      return "the cell's disk is full";
    }
    return destination.size.hasRoom(writer.clock)
        ? writer.commit.encryption.refusal(destination.options)
        : "the destination queue is full (maxSize)";
  }

  @Override
  public void fail() {
    future.completeExceptionally(new IllegalStateException("the database has refused the commit"));
  }

  @Override
  public boolean again() {
    return false;
  }
}
