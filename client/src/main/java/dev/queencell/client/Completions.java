package dev.queencell.client;

import java.lang.reflect.Type;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * Commits the transactions of {@link Message#complete}. Only one transaction can commit for a
 * delivery, so each is repeated until the cell has decided. Near the rate limit they take turns,
 * which leaves requests to producers. Thread-safe.
 */
final class Completions implements PopOrigin.Completer {
  private static final long TURN_MS_MAX = 1_000;

  /** Posts the body of a transaction once, and returns the response's. */
  private final UnaryOperator<byte[]> post;

  private final RatePace pace;
  private final Function<Type, Codec<Object>> codecs;
  private final ReentrantLock turn = new ReentrantLock(true);

  Completions(UnaryOperator<byte[]> post, RatePace pace, Function<Type, Codec<Object>> codecs) {
    this.post = post;
    this.pace = pace;
    this.codecs = codecs;
  }

  @Override
  public void complete(PoppedMessage job, List<NewMessage> followUps, Riders state) {
    if (job.leaseId().isEmpty()) {
      throw new IllegalStateException("a job that was popped with auto-ack is completed already");
    }
    var batch = new TransactionBatch().ack(job, AckStatus.COMPLETED);
    followUps.forEach(each -> batch.push(each.encoded(codecs).identified(), each.hasId()));
    var body = batch.send(state::addTo);
    try {
      awaitTurn(job);
      commit(body);
    } catch (QueenClientException e) {
      e.markIncurable(e.outcomeUnknown() ? null : cureOf(e));
      throw e;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new QueenTransportException("complete", QueenTransportException.Failure.INTERRUPTED, e);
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
      Thread.sleep(job.stopping() ? 0 : Math.min(TURN_MS_MAX, pace.shortfallMs()));
    } finally {
      turn.unlock();
    }
  }

  private void commit(byte[] body) throws InterruptedException {
    long deadline = System.nanoTime() + Backoff.PATIENCE.toNanos();
    QueenException doubt = null;
    for (int attempt = 1; ; attempt++) {
      try {
        var response = post.apply(body);
        var result = TransactionResult.parse(response);
        if (!result.committed() && !isOwnCommit(response, doubt != null)) {
          throw new RolledBackException(result, doubt != null);
        }
        return;
      } catch (QueenException e) {
        doubt = e.outcomeUnknown() ? e : doubt;
        if (!AckRetries.mayPass(e) || System.nanoTime() - deadline > 0) {
          throw doubt == null ? e : doubt;
        }
        Thread.sleep(
            BatchSender.waitMs(
                attempt,
                e instanceof QueenStatusException refusal ? refusal.retryAfterSeconds() : 0));
      }
    }
  }

  /**
   * Whether a repeat was rolled back only because an earlier attempt, ours or the proxy's, has
   * committed.
   */
  private static boolean isOwnCommit(byte[] response, boolean isInDoubt) {
    var rollback = Json.tree("transaction", response);
    if (rollback.path("reason").asString("").equals(Codes.DUPLICATE)) {
      // Only an id that was generated here rolls back, and nobody else can have stored that.
      return true;
    }
    var code = rollback.path("code").asString("");
    return code.equals(Codes.ALREADY_COMMITTED)
        || (isInDoubt && code.equals(Codes.MAYBE_COMMITTED));
  }
}
