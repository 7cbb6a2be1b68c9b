package dev.queencell.client.spring;

import dev.queencell.client.Message;
import dev.queencell.client.NewMessage;
import dev.queencell.client.PermanentFailureException;
import dev.queencell.client.PostponeException;
import dev.queencell.client.Riders;
import dev.queencell.client.SendException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One call of a listener, which ties {@link Message#complete} to the listener's transaction. The
 * follow-ups are sends of that transaction, and the worker finishes the job last, so a crash
 * repeats the job and loses nothing. After the commit, no refusal of a follow-up runs the listener
 * again.
 */
final class ListenerCall {
  private static final Logger LOG = LoggerFactory.getLogger(ListenerCall.class);
  private static final Duration RETRY = Duration.ofSeconds(1);

  /** The application's call of {@code complete}, among the sends of its transaction. */
  private record Completion(AfterCommit transaction, AfterCommit.Call call) {}

  private final Message<Object> job;
  private final QueenTemplate followUps;
  private @Nullable Completion completion;

  ListenerCall(Message<Object> job, QueenTemplate followUps) {
    this.job = job;
    this.followUps = followUps;
  }

  void run(Message.Handler<Object> listener) throws Exception {
    try {
      listener.handle(job.completingWith(this::complete));
    } catch (Exception e) {
      if (!isCompleted()) {
        throw e;
      }
      LOG.warn("job {} is completed, and its listener has failed", job.transactionId(), e);
    }
    if (isCompleted()) {
      awaitSends(completion.transaction());
    }
  }

  private void complete(List<NewMessage> messages, Riders state) {
    if (isCompleted()) {
      throw new IllegalStateException("job " + job.transactionId() + " is completed already");
    }
    if (!Transactions.isWriting() || !AfterCommit.isAhead()) {
      job.complete(messages, state);
      return;
    }
    if (!state.isEmpty()) {
      throw new IllegalStateException(
          "job.complete takes no key-value or timer operation in a transaction, since the cell"
              + " could refuse it after the commit; keep that state in your database");
    }
    followUps.sendAll(messages);
    var transaction = AfterCommit.current();
    completion = new Completion(transaction, transaction.add(List.of(), _ -> {}));
  }

  private boolean isCompleted() {
    return completion != null && completion.transaction().holds(completion.call());
  }

  /** Without an outbox, the job's lease is all that keeps the transaction's unsent messages. */
  private void awaitSends(AfterCommit transaction) throws InterruptedException {
    while (true) {
      try {
        transaction.sendUnsent();
        return;
      } catch (SendException e) {
        if (e.reason() == SendException.Reason.INVALID) {
          throw new PermanentFailureException(e.getMessage(), e);
        }
        if (job.stopping()) {
          throw new PostponeException(RETRY);
        }
        Thread.sleep(RETRY);
      }
    }
  }
}
