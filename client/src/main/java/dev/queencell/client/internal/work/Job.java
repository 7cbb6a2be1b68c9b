package dev.queencell.client.internal.work;

import dev.queencell.client.DeliveryMode;
import dev.queencell.client.internal.json.MessageRow;
import dev.queencell.client.internal.json.PopResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.BooleanSupplier;

/** A message in a worker's hands, which its handler may complete itself. Thread-safe. */
public final class Job extends MessageRow {
  private final List<Job> ofPop;
  private final BooleanSupplier isStopping;
  private volatile boolean isCompleted;
  private volatile boolean isJudged;

  /** How long {@link #complete} took, once it has ended; null before it begins. */
  private volatile CompletableFuture<Long> completeNanos;

  private Job(PopResponse response, List<Job> ofPop, BooleanSupplier isStopping) {
    super(response, ofPop.size());
    this.ofPop = ofPop;
    this.isStopping = isStopping;
  }

  public static List<Job> allOf(PopResponse response, BooleanSupplier isStopping) {
    var jobs = new ArrayList<Job>(response.size());
    while (jobs.size() < response.size()) {
      jobs.add(new Job(response, jobs, isStopping));
    }
    return jobs;
  }

  public boolean isStopping() {
    return isStopping.getAsBoolean();
  }

  /** Runs the transaction with which the handler completes the job. */
  public void complete(Runnable transaction) {
    if (isCompleted) {
      throw new IllegalStateException("job " + transactionId() + " is completed already");
    }
    long sinceNanos = System.nanoTime();
    var took = new CompletableFuture<Long>();
    completeNanos = took;
    try {
      transaction.run();
      noteCompleted();
    } finally {
      took.complete(System.nanoTime() - sinceNanos);
    }
  }

  /** Waits for a running call of {@link #complete}, and returns how long it took; 0 for none. */
  long awaitCompleteNanos() throws InterruptedException, ExecutionException {
    return completeNanos == null ? 0 : completeNanos.get();
  }

  /** In a {@code span} queue, the earlier messages of its partition are completed too. */
  public void noteCompleted() {
    var covered = ofPop.subList(delivery() == DeliveryMode.SPAN ? 0 : index, index + 1);
    covered.stream().filter(this::samePartition).forEach(job -> job.isCompleted = true);
  }

  boolean isCompleting() {
    return completeNanos != null && !completeNanos.isDone();
  }

  /** Records that its ack, if it needs one, is about to be sent. */
  void noteJudged() {
    isJudged = true;
  }

  /** Whether an ack may have reached the cell, so that a renewal need not find the job. */
  boolean isSettling() {
    return isJudged || isCompleting() || isCompleted;
  }

  /** Whether its handler has completed it, so that it needs no ack. */
  boolean isCompleted() {
    return isCompleted;
  }
}
