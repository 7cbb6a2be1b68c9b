package dev.queencell.broker.writer.span;

import dev.queencell.broker.engine.StreamClaim;
import dev.queencell.broker.engine.StreamClaim.Outcome;
import dev.queencell.broker.engine.StreamClaim.Status;
import dev.queencell.broker.writer.queue.Partition;
import dev.queencell.broker.writer.queue.QueueDirectory;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/**
 * Grants stream claims. A <em>claim</em> is a {@link Lease} without messages, which keeps a group's
 * pops and other claims off a partition until a cycle releases it, or it expires. Nothing is
 * delivered under it, so it counts no attempt and no failure, and it never moves or creates a
 * cursor.
 *
 * <p>No row stores a claim, and a crash ends it. That is safe, since a cycle commits only while its
 * lease is alive.
 */
public record StreamClaims(QueueDirectory directory, SpanLeases leases) {
  /** Claims what it can, for a group in the mode {@code span}; an outcome for each partition. */
  public List<Outcome> claim(UUID tenant, StreamClaim claim) {
    var queue = directory.find(tenant, claim.queue());
    boolean hasMemory = queue != null && queue.charge.admitsLeases(claim.group());
    var outcomes = new ArrayList<Outcome>();
    for (var id : claim.partitions()) {
      var partition = directory.find(tenant, directory.formerIds.present(tenant, id));
      outcomes.add(
          partition == null || partition.queue != queue
              ? new Outcome(Status.MISSING, null)
              : new Outcome(claim(partition, claim, hasMemory), partition.name));
    }
    return outcomes;
  }

  private Status claim(Partition partition, StreamClaim claim, boolean hasMemory) {
    if (!(partition.cursor(claim.group()) instanceof SpanCursor cursor)) {
      return Status.BACKLOG; // Only the group's pops decide where it starts.
    }
    if (cursor.lease == null && cursor.hasPending()) {
      return Status.BACKLOG;
    }
    if (cursor.isHeld() || !hasMemory) {
      return Status.BUSY;
    }
    long deadlineNanos = leases.nanoTime() + TimeUnit.SECONDS.toNanos(claim.seconds());
    cursor.lease = Lease.ofClaim(claim.leaseId(), deadlineNanos);
    leases.indexAndScheduleExpiry(cursor);
    return Status.CLAIMED;
  }
}
