package dev.queencell.client.internal.work;

import dev.queencell.client.DeliveryMode;
import dev.queencell.client.internal.json.PopResponse;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** Splits the jobs of a pop into lanes, and passes them to the scheduler. Thread-safe. */
final class Lanes {
  /** A lane that was given back at once would return with the next pop. */
  private static final long PARK_MS = 5_000;

  private final WorkerParts worker;

  Lanes(WorkerParts worker) {
    this.worker = worker;
  }

  /** Returns when the next pop may follow, which after a suspect is when that has run. */
  void start(Rules.Pop pop, PopResponse popped, long sentNanos) {
    double ms = (System.nanoTime() - sentNanos) / 1e6;
    var jobs = Job.allOf(popped, worker::isStopped);
    var parts = independentParts(jobs);
    boolean mayWait = popped.allowsPrefetch() && worker.settings.splitsPops();
    boolean hasUnordered = jobs.stream().anyMatch(job -> job.delivery() == DeliveryMode.SHARED);
    boolean hasSuspect = jobs.stream().anyMatch(job -> job.isSuspect() && job.isLeased());
    int bytes = popped.sizeBytes();
    worker.rules.popped(
        pop,
        new Rules.Popped(jobs.size(), parts.size(), bytes, ms, mayWait, hasUnordered, hasSuspect));
    if (jobs.isEmpty()) {
      return;
    }
    var lease = renew(jobs, sentNanos);
    Function<List<Job>, Lane> toLane = part -> new Lane(worker, part, lease, mayWait);
    boolean isLeased = jobs.getFirst().isLeased();
    parts.removeIf(part -> isLeased && parkIfHeldUp(part, toLane));
    if (isLeased && (hasSuspect || worker.scheduler.isIsolating())) {
      startSuspect(parts.stream().map(toLane).toList());
    } else {
      int threads = worker.settings.splitsPops() ? Math.max(1, pop.idle()) : 1;
      worker.scheduler.add((mayWait ? parts : deal(parts, threads)).stream().map(toLane).toList());
    }
  }

  private Renewal renew(List<Job> jobs, long sentNanos) {
    var leaseId = jobs.getFirst().string(Job.LEASE_ID);
    int seconds = worker.settings.leaseSeconds();
    return new Renewal(
        () -> worker.requests.extendLease(leaseId, seconds),
        jobs,
        sentNanos,
        seconds,
        worker.timers,
        System::nanoTime,
        worker::report);
  }

  /** Each job without order, and the others by partition. */
  private static List<List<Job>> independentParts(List<Job> jobs) {
    var parts = new LinkedHashMap<Object, List<Job>>();
    for (var job : jobs) {
      Object key = job.delivery() == DeliveryMode.SHARED ? job : job.partitionId();
      parts.computeIfAbsent(key, _ -> new ArrayList<>(1)).add(job);
    }
    return new ArrayList<>(parts.values());
  }

  /** A program's request may name more partitions than there are threads. */
  private static List<List<Job>> deal(List<List<Job>> parts, int threads) {
    for (int i = threads; i < parts.size(); i++) {
      parts.get(i % threads).addAll(parts.get(i));
    }
    return parts.subList(0, Math.min(threads, parts.size()));
  }

  /** Keeps a run leased for a few seconds, or until an overdue call releases its partition. */
  private boolean parkIfHeldUp(List<Job> part, Function<List<Job>, Lane> toLane) {
    var release = worker.handler.overdue.releaseOf(part.getFirst());
    if (release != null) {
      long parkMs = Math.min(PARK_MS, worker.leaseMs() / 4);
      var ignored =
          CompletableFuture.anyOf(release, worker.stop)
              .completeOnTimeout(null, parkMs, TimeUnit.MILLISECONDS)
              .thenRun(toLane.apply(part)::giveBack);
    }
    return release != null;
  }

  /**
   * Runs the first suspect while the worker holds no other job, so that a crash counts against that
   * one alone. The rest is given back, and so is all that other pops bring meanwhile. While the
   * process runs another suspect, this one is given back too, and the poller pauses.
   */
  private void startSuspect(List<Lane> lanes) {
    var suspect =
        lanes.stream().filter(it -> it.jobs.stream().anyMatch(Job::isSuspect)).findFirst();
    var slot = suspect.flatMap(_ -> SuspectSlot.OF_PROCESS.tryTake());
    lanes.stream()
        .filter(it -> slot.isEmpty() || !it.equals(suspect.get()))
        .forEach(Lane::giveBack);
    worker.ackSender.flush();
    if (slot.isEmpty()) {
      suspect.ifPresent(_ -> SuspectSlot.OF_PROCESS.awaitRelease(worker.stop));
      return;
    }
    try {
      runAlone(suspect.get());
    } finally {
      worker.scheduler.endIsolation();
      slot.get().complete(null);
    }
  }

  /** A long job ends its isolation early, so that a hung one does not stop the other threads. */
  private void runAlone(Lane lane) {
    var scheduler = worker.scheduler;
    long leaseNanos = TimeUnit.MILLISECONDS.toNanos(worker.leaseMs());
    long deadlineNanos = System.nanoTime() + WorkerParts.LONG_JOB_LEASES * leaseNanos;
    scheduler.isolate(leaseNanos);
    scheduler.awaitIdleThread(deadlineNanos - System.nanoTime());
    worker.ackSender.awaitIdle(leaseNanos);
    var job = lane.jobs.getFirst();
    WorkerSettings.LOG.warn(
        "job {} of queue {} runs alone, because it may have crashed a worker",
        job.transactionId(),
        job.queue());
    scheduler.add(List.of(lane));
    scheduler.await(lane::hasEnded, deadlineNanos - System.nanoTime());
    worker.ackSender.awaitIdle(leaseNanos);
  }
}
