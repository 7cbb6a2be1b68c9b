package dev.queencell.broker.api.message;

import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.PushOutcome;
import dev.queencell.broker.share.PushHolds;
import dev.queencell.broker.spool.Pushes;
import dev.queencell.broker.storage.Slice;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/**
 * A committed push whose response is delayed by {@link PushHolds} to throttle its producer.
 * Thousands may wait, so each keeps only the fields that the response needs: no reference to the
 * request body, and not the serialised response, which is about as large.
 *
 * @param items without payloads
 */
record HeldPush(List<PushItem> items, Pushes.Result result, CompletableFuture<Void> turn) {
  /** The heap of an outcome with its message id, and of an item or a slice without its text. */
  private static final int OUTCOME_BYTES = 72;

  private static final int PART_BYTES = 96;

  /** Holds the response for the first throttled queue in the push; null when it need not wait. */
  static HeldPush of(PushHolds holds, UUID tenant, List<PushItem> items, Pushes.Result result) {
    if (!holds.slowsAny()) {
      return null;
    }
    String slowed = null;
    String previous = null;
    int messages = 0;
    for (int i = 0; i < items.size(); i++) {
      var queue = items.get(i).queue();
      if (result.outcomes().get(i).status() == PushOutcome.Status.QUEUED) {
        if (slowed == null && !queue.equals(previous) && holds.slows(tenant, queue)) {
          slowed = queue;
        }
        previous = queue;
        messages += queue.equals(slowed) ? 1 : 0;
      }
    }
    return slowed == null ? null : hold(holds, tenant, slowed, messages, items, result);
  }

  private static HeldPush hold(
      PushHolds holds,
      UUID tenant,
      String queue,
      int messages,
      List<PushItem> items,
      Pushes.Result result) {
    var bareItems = new ArrayList<PushItem>(items.size());
    var outcomes = new ArrayList<PushOutcome>(items.size());
    long bytes = (long) OUTCOME_BYTES * items.size();
    PushItem bare = null;
    for (int i = 0; i < items.size(); i++) {
      var item = items.get(i);
      if (bare == null || !bare.queue().equals(item.queue())) {
        bare = new PushItem(item.queue(), null, null, null, null, null, 0, null);
        bytes += PART_BYTES + item.queue().length();
      }
      bareItems.add(bare);
      var outcome = result.outcomes().get(i);
      if (outcome.transactionId() != null) {
        var id = Slice.of(outcome.transactionId().toBytes());
        outcome = new PushOutcome(outcome.status(), outcome.messageId(), id, outcome.failure());
        bytes += PART_BYTES + id.length();
      }
      outcomes.add(outcome);
    }
    var turn = holds.hold(tenant, queue, messages, bytes);
    return turn == null
        ? null
        : new HeldPush(bareItems, new Pushes.Result(outcomes, result.pauseRefused()), turn);
  }
}
