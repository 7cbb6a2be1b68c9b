package dev.queencell.broker.writer.targets;

import dev.queencell.api.targets.TargetCall;
import dev.queencell.broker.engine.rule.OptionsJson;
import dev.queencell.broker.engine.rule.TargetBackoff;
import dev.queencell.broker.engine.rule.TargetRules;
import dev.queencell.broker.storage.Target;
import dev.queencell.broker.writer.queue.OpenCommit;
import dev.queencell.broker.writer.queue.Queue;
import dev.queencell.broker.writer.queue.QueueDirectory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies the outcome of a call to the health of a queue's target, in the commit that settles the
 * call's message. A success of a healthy target writes nothing.
 */
public record TargetOutcomes(
    OpenCommit commit, QueueDirectory directory, DueTargets due, TargetBackoff backoff) {
  private static final Logger LOG = LoggerFactory.getLogger(TargetOutcomes.class);

  /**
   * Records a call, unless the target has changed since or the queue is gone (null). {@code
   * isFirstAttempt} says that it was a message's first delivery; {@code error} may be null.
   */
  public void called(Queue queue, TargetCall call, boolean isFirstAttempt, String error) {
    if (!TargetGroup.isCurrent(queue, call.revision())
        || call.outcome() == TargetCall.Outcome.NONE
        || call.outcome() == TargetCall.Outcome.CUT) {
      return;
    }
    var before = queue.options().target();
    long now = queue.options().unshiftedMicros(commit.nowMicros());
    // The call's own message, if it had one, is still leased.
    int otherCalls = Math.max(0, TargetGroup.calls(queue) - 1);
    var after = TargetRules.after(before, backoff, call, isFirstAttempt, otherCalls, error, now);
    if (!after.equals(before)) {
      directory.storeOptions(queue, OptionsJson.withTarget(queue.options(), after));
    }
    if (backoff == TargetBackoff.DEVELOPMENT) {
      logChangeOfState(queue, before.health(), after.health());
    }
    due.reviewWithoutBackoff(queue);
  }

  /** {@code dev-watch.sh} shows this logger's lines. In production, tenants could flood the log. */
  private static void logChangeOfState(Queue queue, Target.Health before, Target.Health after) {
    var state = TargetRules.state(after);
    if (state != TargetRules.state(before)) {
      var cause =
          state == TargetRules.State.HEALTHY ? " again" : ": " + after.lastError().message();
      LOG.info("the target of the queue {} is {}{}", queue.key.name(), state.word(), cause);
    }
  }
}
