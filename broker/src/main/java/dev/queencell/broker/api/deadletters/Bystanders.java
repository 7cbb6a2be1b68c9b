package dev.queencell.broker.api.deadletters;

import dev.queencell.broker.api.deadletters.DeadLetters.DeadLetter;
import dev.queencell.broker.storage.ReplayJob.Mark;
import dev.queencell.broker.storage.ReplayJob.Order;
import dev.queencell.platform.HttpProblem;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.UUID;

/**
 * Refuses a replay that would repeat the work of <em>bystanders</em>: the consumer groups that read
 * the destination partition in the dead letter's own queue, and have no dead letter of the message.
 * They would get it under a new id, which no idempotency marker recognises. A job is checked once,
 * before it starts. Thread-safe.
 */
record Bystanders(SearchBudget budget) {
  private static final int NAMED_MAX = 20;

  /**
   * @param ids those that a search has found between the two positions; null for all
   * @throws HttpProblem 409 if one of these dead letters of a job has bystanders
   */
  void requireNone(long queueId, Order order, Mark first, Mark last, List<UUID> ids) {
    if (order.destination().equals(order.queue())) {
      refuse(find(queueId, order.group(), order.signature(), ids, first, last, null));
    }
  }

  /**
   * @throws HttpProblem 409 if the dead letter has bystanders in this destination
   */
  void requireNone(DeadLetter letter, String queue, String partition) {
    if (queue.equals(letter.queue())) {
      var failedAt = Instant.EPOCH.plus(letter.failedAtMicros(), ChronoUnit.MICROS);
      var mark = new Mark(failedAt.atOffset(ZoneOffset.UTC), letter.id());
      refuse(find(letter.partitionId().queue(), null, null, null, mark, mark, partition));
    }
  }

  private List<String> find(
      long queueId,
      String group,
      String signature,
      List<UUID> ids,
      Mark first,
      Mark last,
      String partition) {
    return budget.read(tx ->
        tx.list(
            "replay_bystanders",
            row -> row.getString("name"),
            queueId,
            group,
            signature,
            first.failedAt(),
            first.id(),
            last.failedAt(),
            last.id(),
            partition,
            ids));
  }

  private static void refuse(List<String> groups) {
    if (groups.isEmpty()) {
      return;
    }
    int unnamed = Math.max(0, groups.size() - NAMED_MAX);
    var names =
        String.join(", ", groups.subList(0, groups.size() - unnamed))
            + (unnamed == 0 ? "" : " and %d more".formatted(unnamed));
    throw new HttpProblem(
        409,
        ("groups that have not failed a message would get it again: %s; replay to another queue"
                + " (toQueue), or to all groups (allGroups)")
            .formatted(names),
        "replay_reaches_others");
  }
}
