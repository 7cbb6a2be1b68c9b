package dev.queencell.client;

import dev.queencell.client.QueenTransportException.Failure;
import dev.queencell.client.internal.http.Backoff;
import dev.queencell.client.internal.http.Refusals;
import dev.queencell.client.internal.json.Codes;
import dev.queencell.client.internal.json.Json;
import dev.queencell.client.internal.json.JsonBytes;
import dev.queencell.client.internal.work.Job;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Commits the transactions of {@link Message#complete}. Only one transaction can commit for a
 * delivery, so each is repeated until the cell has decided. Near the rate limit they take turns,
 * which leaves requests to producers. Thread-safe.
 */
final class Completions implements PoppedMessage.Completer {
  private static final long TURN_MS_MAX = 1_000;

  private final ClientContext context;
  private final ReentrantLock turn = new ReentrantLock(true);

  Completions(ClientContext context) {
    this.context = context;
  }

  @Override
  public void complete(PoppedMessage job, List<NewMessage> followUps, Riders state) {
    ((Job) job.row).complete(() -> send(job, followUps, state));
  }

  private void send(PoppedMessage job, List<NewMessage> followUps, Riders state) {
    if (job.leaseId().isEmpty()) {
      throw new IllegalStateException("a job that was popped with auto-ack is completed already");
    }
    var batch = new TransactionBatch().ack(job, AckStatus.COMPLETED);
    followUps.forEach(
        each -> batch.push(each.encoded(context.codecs()).identified(), each.hasId()));
    var body = batch.items.send(state::addTo);
    try {
      awaitTurn(job);
      commit(body);
    } catch (QueenClientException e) {
      e.markIncurable(e.outcomeUnknown() ? null : cureOf(e));
      throw e;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new QueenTransportException("complete", Failure.INTERRUPTED, e, true);
    }
  }

  /** Null if a retry may succeed. */
  private static String cureOf(QueenClientException refusal) {
    var correct = "correct its follow-ups or key-value operations";
    return switch (refusal) {
      case QueenStatusException e when e.status() == 413 ->
          "shrink its follow-ups, or send them in pages with sendAll, with fixed transaction ids";
      case QueenStatusException e when e.status() == 400 -> correct;
      case RolledBackException e when e.reason().equals(Codes.BAD_REQUEST) -> correct;
      default -> null;
    };
  }

  private void awaitTurn(PoppedMessage job) throws InterruptedException {
    turn.lockInterruptibly();
    try {
      long waitMs = Math.min(TURN_MS_MAX, context.requests().pace().shortfallMs());
      Thread.sleep(job.stopping() ? 0 : waitMs);
    } finally {
      turn.unlock();
    }
  }

  private void commit(JsonBytes body) throws InterruptedException {
    long deadline = System.nanoTime() + Backoff.PATIENCE.toNanos();
    QueenException doubt = null;
    for (int attempt = 1; ; attempt++) {
      boolean isInDoubt = doubt != null;
      try {
        var result =
            context.postBatch(TransactionBatch.PATH, body, json -> resultOf(json, isInDoubt));
        if (!result.committed()) {
          throw new RolledBackException(result, isInDoubt);
        }
        return;
      } catch (QueenException e) {
        doubt = e.outcomeUnknown() ? e : doubt;
        if (!Refusals.isTemporary(e) || System.nanoTime() - deadline > 0) {
          throw doubt == null ? e : doubt;
        }
        Thread.sleep(Backoff.ofSendMs(attempt, e));
      }
    }
  }

  /**
   * A repeat that rolls back because an earlier attempt, ours or the proxy's, has committed, counts
   * as committed.
   */
  private static TransactionResult resultOf(byte[] response, boolean isInDoubt) {
    var result = TransactionResult.parse(response);
    var code = result.committed() ? "" : Json.tree(response).path("code").asString("");
    // Only an id that was generated here rolls back as a duplicate, and nobody else can have stored
    // that.
    boolean isOwnCommit =
        result.reason().equals(Codes.DUPLICATE)
            || code.equals(Codes.ALREADY_COMMITTED)
            || (isInDoubt && code.equals(Codes.MAYBE_COMMITTED));
    return isOwnCommit ? new TransactionResult(true, "", "") : result;
  }
}
