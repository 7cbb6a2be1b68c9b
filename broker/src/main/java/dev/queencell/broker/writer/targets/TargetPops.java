package dev.queencell.broker.writer.targets;

import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.rule.TargetRules;
import dev.queencell.broker.writer.pop.PopHooks;
import dev.queencell.broker.writer.queue.Group;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.QueueDirectory;

/**
 * Applies a target's revision and slots to the deliverer's pops, and reports them to {@link
 * DueTargets}.
 */
public record TargetPops(OpenCommit commit, QueueDirectory directory, DueTargets due)
    implements PopHooks {
  /** The deliverer must pop for the target that its queue has now. */
  @Override
  public boolean admits(PopRequest request) {
    return !request.terms().isForTarget()
        || TargetGroup.isCurrent(
            directory.find(request.tenant(), request.queue()), request.terms().targetRevision());
  }

  @Override
  public int batchMax(PopRequest request, Group group) {
    return request.terms().isForTarget()
        ? TargetGroup.slots(group.queue, commit.nowMicros())
        : Integer.MAX_VALUE;
  }

  @Override
  public boolean popsFor(Group group) {
    return group.isQueueMode()
        && TargetRules.restUntilMicros(group.queue.options()) != Long.MAX_VALUE;
  }

  @Override
  public void parked(PopRequest request, Group group) {
    if (request.terms().isForTarget()) {
      due.popped(group.queue);
    }
  }

  @Override
  public void served(PopRequest request, Group group) {
    if (request.terms().isForTarget()) {
      due.advanced(group.queue);
    }
  }

  @Override
  public void changed(Group group) {
    due.mark(group);
  }
}
