package dev.queencell.broker.writer.push;

import dev.queencell.broker.engine.CommandKind;
import dev.queencell.broker.engine.DeadLetterCommands.Letter;
import dev.queencell.broker.engine.DeadLetterCommands.Row;
import dev.queencell.broker.engine.DeadLetterCommands.Step;
import dev.queencell.broker.engine.Destination;
import dev.queencell.broker.engine.QueueCaps;
import dev.queencell.broker.engine.TransactionKey;
import dev.queencell.broker.storage.ReplayJob;
import dev.queencell.broker.writer.inbox.WriterCommand;
import dev.queencell.broker.writer.queue.GrowthLimits;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.Queue;
import dev.queencell.broker.writer.queue.QueueDirectory;
import java.util.HashSet;
import java.util.List;
import java.util.UUID;

/**
 * One step of a job that moves dead letters back into a queue. One commit appends the messages,
 * removes their dead letters and writes the job's progress, so a crash loses and duplicates
 * nothing. The caller holds the tenant's dead-letter lock, which a reload of the writer ends, so
 * this command is never retried after a reload.
 *
 * <p>A step without letters only stores the job, and creates the destination of a new one.
 */
public final class ReplayCommand extends WriterCommand<Step> {
  private final List<Letter> letters;
  private final TransactionKey[] keys;
  private final QueueCaps caps;
  private ReplayJob job;
  private String waitsFor; // Why the destination takes no more letters now; else null.

  public ReplayCommand(ReplayJob job, List<Letter> letters, QueueCaps caps) {
    super(job.tenant(), CommandKind.MAINT);
    this.caps = caps;
    this.job = job;
    this.letters = letters;
    this.keys = letters.stream().map(Letter::item).map(Appends::key).toArray(TransactionKey[]::new);
    this.bytes = letters.stream().mapToLong(letter -> letter.item().contentBytes()).sum();
  }

  public void process(
      CapCheck capCheck,
      Appends appends,
      QueueDirectory directory,
      GrowthLimits growth,
      OpenCommit commit) {
    var destination = directory.find(tenant, job.order().destination());
    var source = directory.find(tenant, job.queueId());
    if (source == null) {
      job = job.ended(ReplayJob.State.FAILED, "the queue was deleted");
    } else if (letters.isEmpty()) {
      if (job.isRunning() && job.progress().passed().equals(ReplayJob.Mark.START)) {
        if (!capCheck.admitUnlessReading(
            this, caps, List.of(firstDestination(source, destination)))) {
          return;
        }
        growth.requireMemory(tenant, growth.bytesToMake(tenant, job.order().destination()));
        if (source.options().encryptionEnabled()) {
          directory.queueForEncrypted(tenant, job.order().destination());
        } else {
          directory.queue(tenant, job.order().destination());
        }
      }
      commit.rows().replayJobs.add(job);
    } else if (destination == null) {
      job = job.ended(ReplayJob.State.FAILED, "the destination queue was deleted");
      commit.rows().replayJobs.add(job);
    } else {
      var originals =
          appends.originalsUnlessReading(this, letters.stream().map(Letter::item).toList(), keys);
      if (originals == null) {
        return;
      }
      if (append(appends, directory, growth, destination, originals)) {
        commit.rows().replayJobs.add(job);
      }
    }
    finish(new Step(job, waitsFor));
  }

  /**
   * What a new job needs under the plan's limits: its queue, and one more partition with
   * uncompleted messages. The job waits for any further partitions.
   */
  private Destination firstDestination(Queue source, Queue destination) {
    var partitions =
        source.partitions.values().stream()
            .filter(one -> one.deadLetters() > 0 && source != destination)
            .map(one -> one.name)
            .filter(name -> destination == null || !destination.partitions.containsKey(name))
            .filter(name -> destination == null || !destination.needsLookup(name));
    return new Destination(job.order().destination(), partitions.findAny().orElse(null));
  }

  /** Moves letters until one meets an obstacle ({@code waitsFor}); true if the job advanced. */
  private boolean append(
      Appends appends,
      QueueDirectory directory,
      GrowthLimits growth,
      Queue destination,
      long[] originals) {
    int handled = 0;
    int moved = 0;
    var removedSiblings = new HashSet<UUID>();
    for (; handled < letters.size() && job.isRunning(); handled++) {
      var letter = letters.get(handled);
      if (removedSiblings.contains(letter.mark().id())) {
        continue;
      }
      waitsFor =
          growth.hasMemoryFor(tenant, letter.item())
              ? obstacle(appends, growth, destination, letter.item().partition())
              : "the cell has no free memory for a new partition";
      if (waitsFor != null) {
        break;
      }
      if (originals[handled] < 0) { // A duplicate is skipped, and stays a dead letter.
        var item =
            letter.wasEncrypted() ? appends.keptEncrypted(tenant, letter.item()) : letter.item();
        var partition = directory.findOrCreatePartition(tenant, item, /* previous= */ null);
        appends.append(partition, /* id= */ null, item, letter.traceId(), keys[handled]);
        directory.remove(
            new Row(job.queueId(), letter.partitionId(), letter.mark().id(), letter.storedBytes()));
        for (var sibling : letter.siblings()) {
          directory.remove(sibling);
          removedSiblings.add(sibling.id());
        }
        moved++;
      }
      // Advances the job to this letter (its mark), and counts the letters that are gone.
      job = job.past(letter.mark(), originals[handled] < 0 ? 1 + letter.siblings().size() : 0);
    }
    if (handled > 0) {
      appends.countPushed(destination, moved);
    }
    return handled > 0;
  }

  private static String obstacle(
      Appends appends, GrowthLimits growth, Queue destination, String partition) {
    if (destination.options().paused().pushes()) {
      return "pushes to the destination queue are paused";
    }
    if (appends.isDiskFull(destination.tenant())) {
      return "the cell's disk is full";
    }
    if (!growth.planAdmitsCopy(destination, partition)) {
      return "the plan allows the destination queue no more partitions";
    }
    return appends.isFull(destination)
        ? "the destination queue is full (maxSize)"
        : appends.missingKeyRefusal(destination);
  }

  @Override
  public boolean prepareRetry() {
    return false;
  }

  @Override
  public void namePartitions(PartitionNames names) {
    letters.forEach(letter -> names.addOf(letter.item()));
  }
}
