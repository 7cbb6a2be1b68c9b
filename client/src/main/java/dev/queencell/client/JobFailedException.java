package dev.queencell.client;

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

  JobFailedException(List<PoppedMessage> jobs, Throwable cause) {
    this(jobs.getFirst(), jobs.size() == 1 ? "" : " and %d more".formatted(jobs.size() - 1), cause);
  }

  private JobFailedException(PoppedMessage job, String others, Throwable cause) {
    super(
        "job %s%s of queue %s failed on attempt %d: %s"
            .formatted(job.transactionId(), others, job.queue(), job.deliveryAttempt(), cause),
        cause);
    queue = job.queue();
    transactionId = job.transactionId();
    attempt = job.deliveryAttempt();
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
