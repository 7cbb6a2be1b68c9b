package dev.queencell.client;

import dev.queencell.client.internal.json.MessageRow;
import java.io.Serial;
import java.util.List;

/**
 * Tells a consume loop's {@code onFailure} listener that a handler has failed. The cause is what
 * the handler threw. For a handler of batches, this names the batch's first job.
 */
public final class JobFailedException extends IllegalStateException {
  @Serial private static final long serialVersionUID = 1;

  private final String queue;
  private final String transactionId;
  private final int attempt;
  private final boolean isFinal;

  /**
   * @param isFinal whether the failure makes the job a dead letter
   */
  JobFailedException(List<? extends MessageRow> jobs, Throwable cause, boolean isFinal) {
    super(
        "job %s%s of queue %s failed on attempt %d%s: %s"
            .formatted(
                jobs.getFirst().transactionId(),
                jobs.size() == 1 ? "" : " and %d more".formatted(jobs.size() - 1),
                jobs.getFirst().queue(),
                jobs.getFirst().deliveryAttempt(),
                isFinal ? " and becomes a dead letter" : "",
                cause),
        cause);
    var job = jobs.getFirst();
    this.isFinal = isFinal;
    queue = job.queue();
    transactionId = job.transactionId();
    attempt = job.deliveryAttempt();
  }

  boolean isFinal() {
    return isFinal;
  }

  public String queue() {
    return queue;
  }

  public String transactionId() {
    return transactionId;
  }

  /** 1 for the job's first delivery. */
  public int attempt() {
    return attempt;
  }
}
