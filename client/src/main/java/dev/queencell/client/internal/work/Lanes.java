package dev.queencell.client.internal.work;

import dev.queencell.client.DeliveryMode;
import dev.queencell.client.internal.json.PopResponse;
import dev.queencell.client.internal.work.JobBuffer.Lane;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.stream.Collectors;

/**
 * Splits the messages of a pop into lanes, which may run in parallel, and says how each is handled
 * and acked.
 *
 * <p>Where each message has its own lease, a lane is a job without order, or the jobs of a
 * partition, and each is acked when it is done. Where whole partitions are leased ({@code span}),
 * or the handler takes batches, a lane's acks are sent together, or at a stop. Thread-safe.
 */
final class Lanes {
  private static final long GIVE_BACK_DELAY_MS = 5_000;

  private final WorkerParts worker;
  private final OverdueCalls overdue;
  private final boolean oneByOne;

  Lanes(WorkerParts worker) {
    this.worker = worker;
    this.overdue = worker.handler.overdue;
    this.oneByOne = worker.settings.oneByOne();
  }

  /** Starts to renew the pop's lease. For a suspect, this waits until the worker is idle. */
  List<Lane> of(PopResponse popped, long sentNanos) {
    var jobs = Job.allOf(popped, worker::isStopped);
    var lease = renew(jobs, sentNanos);
    boolean isLeased = jobs.getFirst().isLeased();
    var messages = isLeased ? withoutOverduePartitions(jobs, lease) : jobs;
    if (messages.isEmpty()) {
      return List.of();
    }
    boolean hasSuspect = messages.stream().anyMatch(Job::isSuspect);
    if (isLeased && (hasSuspect || worker.scheduler.isIsolating())) {
      return isolated(messages, lease);
    }
    if (!oneByOne || !isLeased || popped.mode() == DeliveryMode.SPAN) {
      return deal(messages, worker.scheduler.threadsForSpans()).stream()
          .map(part -> new Lane(part.size(), () -> workAndAckTogether(part, lease), null))
          .toList();
    }
    boolean isPrefetched = popped.allowsPrefetch();
    var lanes = new ArrayList<Lane>();
    for (var part : independentParts(messages)) {
      Runnable giveBack = isPrefetched ? () -> giveBack(part, lease) : null;
      lanes.add(new Lane(part.size(), () -> workAndAckEach(part, lease), giveBack));
    }
    return List.copyOf(lanes);
  }

  private Renewal renew(List<Job> jobs, long sentNanos) {
    var leaseId = jobs.getFirst().string(Job.LEASE_ID);
    int seconds = worker.settings.leaseSeconds();
    IntSupplier extend = () -> worker.requests.extendLease(leaseId, seconds);
    return new Renewal(
        extend, jobs, sentNanos, seconds, worker.timers, System::nanoTime, worker::report);
  }

  /** Each message without order, and the others by partition. */
  private static Collection<List<Job>> independentParts(List<Job> messages) {
    var parts = new LinkedHashMap<Object, List<Job>>();
    for (var message : messages) {
      Object key = message.delivery() == DeliveryMode.SHARED ? message : message.partitionId();
      parts.computeIfAbsent(key, _ -> new ArrayList<>(1)).add(message);
    }
    return parts.values();
  }

  /** A thread gets several partitions only if the request has named more than there are threads. */
  private static Collection<List<Job>> deal(List<Job> messages, int threads) {
    if (threads == 1) {
      return List.of(messages);
    }
    var hands = new LinkedHashMap<Integer, List<Job>>();
    int dealt = 0;
    for (var part : independentParts(messages)) {
      hands.computeIfAbsent(dealt++ % threads, _ -> new ArrayList<>()).addAll(part);
    }
    return hands.values();
  }

  private void workAndAckTogether(List<Job> part, Renewal lease) {
    var hold = worker.heldAcks.begin(lease);
    var ends = endOfWork(lease);
    if (oneByOne) {
      delivery(part, hold::add).oneByOne(ends);
    } else {
      delivery(part, hold::add)
          .together(() -> ends.getAsBoolean() || overdue.holdsPartitionOfAny(part));
    }
    var verdicts = hold.end();
    lease.judged(part);
    lease.settled(part.size());
    if (!verdicts.isEmpty() && part.getFirst().isLeased()) {
      put(new AckSender.Acks(verdicts, lease, 0, false));
    }
  }

  private void workAndAckEach(List<Job> part, Renewal lease) {
    Consumer<HandlerVerdict> ack =
        verdict -> {
          lease.messageJudged();
          if (verdict.needsAck()) {
            boolean hasSuccessors = !verdict.message().equals(part.getLast());
            put(new AckSender.Acks(List.of(verdict), lease, 1, hasSuccessors));
          } else {
            lease.settled(1);
          }
        };
    delivery(part, ack).oneByOne(endOfWork(lease));
  }

  private void put(AckSender.Acks acks) {
    worker.ackSender.put(acks);
    if (worker.isStopped()) {
      worker.ackSender.flush();
    }
  }

  private void giveBack(List<Job> part, Renewal lease) {
    lease.judged(part);
    worker.ackSender.add(new AckSender.Acks(givenBack(part), lease, part.size(), false));
  }

  private List<HandlerVerdict> givenBack(List<Job> messages) {
    var verdicts = new ArrayList<HandlerVerdict>();
    if (!messages.isEmpty()) {
      newDelivery(messages, verdicts::add).oneByOne(() -> true);
    }
    return verdicts;
  }

  private BooleanSupplier endOfWork(Renewal lease) {
    return () -> worker.isStopped() || lease.isLost() || overdue.holdsCallingThread();
  }

  private Delivery delivery(List<Job> messages, Consumer<HandlerVerdict> verdicts) {
    var delivery = newDelivery(messages, verdicts);
    ((LoopThread) Thread.currentThread()).delivery = delivery;
    return delivery;
  }

  private Delivery newDelivery(List<Job> messages, Consumer<HandlerVerdict> verdicts) {
    return new Delivery(
        messages, worker.handler, worker.settings.jobFailure(), worker::report, verdicts);
  }

  // Partitions whose handler has outlasted its time limit.

  private List<Job> withoutOverduePartitions(List<Job> popped, Renewal lease) {
    if (!overdue.holdsPartitionOfAny(popped)) {
      return popped;
    }
    var free = new ArrayList<Job>(popped.size());
    for (var part : independentParts(popped)) {
      var release = overdue.releaseOf(part.getFirst());
      if (release == null) {
        free.addAll(part);
      } else {
        giveBackLater(part, lease, release);
      }
    }
    return free;
  }

  /**
   * Keeps messages leased until an overdue call releases their partition, or for a few seconds.
   * Given back at once, they would come again with every pop.
   */
  private void giveBackLater(List<Job> part, Renewal lease, CompletableFuture<Void> release) {
    var hold = worker.heldAcks.begin(lease);
    givenBack(part).forEach(hold::add);
    lease.judged(part);
    lease.settled(part.size());
    if (worker.isStopped()) {
      hold.release();
      return;
    }
    long delayMs = worker.withinLease(GIVE_BACK_DELAY_MS);
    var limit =
        new CompletableFuture<Void>().completeOnTimeout(null, delayMs, TimeUnit.MILLISECONDS);
    var ignored = CompletableFuture.anyOf(release, limit).thenRun(hold::release);
  }

  // Suspects: messages that may have crashed a worker.

  /**
   * A lane that runs a pop's first suspect while the worker holds no other message, so that a crash
   * counts against that one alone. The rest is given back, and so is all that arrives meanwhile.
   * While the process runs another suspect, this one is given back too, and the poller pauses.
   */
  private List<Lane> isolated(List<Job> messages, Renewal lease) {
    var first = messages.stream().filter(Job::isSuspect).findFirst();
    var slot = first.flatMap(_ -> SuspectSlot.OF_PROCESS.tryTake());
    if (slot.isEmpty()) {
      try (lease) {
        ackNow(givenBack(messages));
      }
      first.ifPresent(_ -> SuspectSlot.OF_PROCESS.awaitRelease(worker.stop));
      return List.of();
    }
    var parts = messages.stream().collect(Collectors.partitioningBy(first.get()::samePartition));
    worker.giveBack(worker.scheduler.takeWaiting());
    lease.judged(parts.get(false));
    ackNow(givenBack(parts.get(false)));
    worker.scheduler.isolate(TimeUnit.SECONDS.toNanos(worker.settings.leaseSeconds()));
    // A long job ends its isolation early, so that a hung one does not stop the other threads.
    long seconds = WorkerParts.LONG_JOB_LEASES * worker.settings.leaseSeconds();
    var isolation = new CompletableFuture<Void>();
    var ignored =
        isolation
            .completeOnTimeout(null, seconds, TimeUnit.SECONDS)
            .thenRun(worker.scheduler::endIsolation)
            .thenRun(() -> slot.get().complete(null));
    var suspects = parts.get(true);
    return List.of(new Lane(suspects.size(), () -> workAlone(suspects, lease, isolation), null));
  }

  private void workAlone(List<Job> suspects, Renewal lease, CompletableFuture<Void> isolation) {
    if (isolation.isDone()) { // All threads were in long jobs until the slot was released.
      giveBack(suspects, lease);
      return;
    }
    WorkerSettings.LOG.warn(
        "job {} of queue {} runs alone, because it may have crashed a worker",
        suspects.getFirst().transactionId(),
        suspects.getFirst().queue());
    try (lease) {
      worker.ackSender.awaitIdle(TimeUnit.SECONDS.toNanos(worker.settings.leaseSeconds()));
      var verdicts = new ArrayList<HandlerVerdict>();
      delivery(suspects, verdicts::add).oneByOne(endOfWork(lease));
      ackNow(verdicts);
    } finally {
      isolation.complete(null);
    }
  }

  private void ackNow(List<HandlerVerdict> verdicts) {
    var batch = HandlerVerdict.acksOf(worker.group(), verdicts);
    if (batch.size() > 0) {
      worker.acks.send(batch, false, _ -> {});
    }
  }
}
