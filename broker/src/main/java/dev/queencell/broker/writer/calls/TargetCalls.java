package dev.queencell.broker.writer.calls;

import dev.queencell.api.targets.TargetCall;
import dev.queencell.broker.engine.Destination;
import dev.queencell.broker.engine.QueueCaps;
import dev.queencell.broker.engine.TargetCommands.Change;
import dev.queencell.broker.engine.TargetCommands.Changed;
import dev.queencell.broker.engine.TargetCommands.Due;
import dev.queencell.broker.engine.TargetCommands.View;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.broker.writer.WriterParts;
import dev.queencell.broker.writer.WriterTask;
import dev.queencell.platform.HttpProblem;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * Lets request threads manage targets, the HTTP endpoints to which the proxy delivers messages, and
 * lets the proxy poll for those that are due. Thread-safe; throws like {@link Engine}.
 */
public record TargetCalls(WriterCalls calls) {

  /** Carries a 400 or 409 to the caller; thrown on the writer's thread, it would end the term. */
  private record Attempt(Changed changed, HttpProblem refusal) {}

  /** Sets a queue's target, creating the queue if the plan allows; a 400 or 409 changes nothing. */
  public Changed putTarget(UUID tenant, Change change, QueueCaps caps) {
    var destinations = List.of(new Destination(change.queue(), /* partition= */ null));
    WriterTask.Body<Attempt> put = writer -> tryPut(writer, tenant, change);
    var attempt = calls.inSteps(tenant, WriterTask.underCaps(caps, destinations, put));
    if (attempt.refusal != null) {
      throw attempt.refusal;
    }
    return attempt.changed;
  }

  private static Attempt tryPut(WriterParts writer, UUID tenant, Change change) {
    try {
      return new Attempt(writer.targetAdmin.put(tenant, change), null);
    } catch (HttpProblem refusal) {
      return new Attempt(null, refusal);
    }
  }

  public Optional<View> target(UUID tenant, String queue) {
    return calls.onWriter(
        tenant, writer -> writer.targetAdmin.view(writer.directory.find(tenant, queue)));
  }

  public List<View> targets(UUID tenant) {
    var views = calls.onQueues(tenant, (writer, one) -> writer.targetAdmin.view(one).orElse(null));
    return views.sorted(Comparator.comparing(View::queue)).toList();
  }

  /** Removes a target; false without one. */
  public boolean deleteTarget(UUID tenant, String queue) {
    return calls.onWriter(tenant, writer -> writer.targetAdmin.delete(tenant, queue));
  }

  /** Records the outcome of a call without a message, such as the one that verifies a target. */
  public void reportCall(UUID tenant, String queue, TargetCall call, String error) {
    calls.tell(
        tenant,
        writer ->
            writer.targetOutcomes.called(
                writer.directory.find(tenant, queue), call, /* isFirstAttempt= */ false, error));
  }

  /** For a proxy that has just started: ends the backoff of due targets that no proxy popped. */
  public void relistTargets() {
    // A term that refuses this is over, and the next one begins without a backoff.
    var _ = calls.term().tell(null, writer -> writer.dueTargets.relist());
  }

  /**
   * Starts a long poll for the targets of all tenants that have a message to get. It ends empty
   * with the term. The caller withdraws it by completing it.
   */
  public CompletableFuture<List<Due>> awaitDueTargets() {
    var poll = new CompletableFuture<List<Due>>();
    var added = calls.term().tell(null, writer -> writer.dueTargets.await(poll));
    var _ = added.handle((_, refusal) -> refusal != null && poll.complete(List.of()));
    return poll;
  }
}
