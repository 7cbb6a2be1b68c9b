package dev.queencell.client;

import dev.queencell.client.JobBuffer.Lane;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Splits the messages of a pop into lanes, which may run in parallel, and says how each is handled
 * and acked.
 *
 * <p>Where each message has its own lease, a lane is a job without order, or the jobs of a
 * partition, and each is acked when it is done. Where whole partitions are leased ({@code span}),
 * or the handler takes batches, a lane's acks are sent together, or at a stop. Thread-safe.
 */
final class Lanes {
  private static final Logger LOG = LoggerFactory.getLogger(Consumption.class);
  private static final long GIVE_BACK_DELAY_MS = 5_000;

  private final WorkerParts worker;
  private final OverdueCalls overdue;
  private final boolean oneByOne;

  Lanes(WorkerParts worker, boolean oneByOne) {
    this.worker = worker;
    this.overdue = worker.handler.overdue;
    this.oneByOne = oneByOne;
  }

  /** Starts to renew the pop's lease. For a suspect, this waits until the worker is idle. */
  List<Lane> of(PopResult result, long sentNanos) {
    var popped = result.handledBy(worker.client.completions, worker::isStopped);
    var lease = renew(popped, sentNanos);
    boolean isLeased = !popped.leaseId().isEmpty();
    var messages = isLeased ? withoutOverduePartitions(popped, lease) : popped.messages();
    if (messages.isEmpty()) {
      return List.of();
    }
    boolean hasSuspect = messages.stream().anyMatch(PoppedMessage::isSuspect);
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

  private Renewal renew(PopResult popped, long sentNanos) {
    int seconds = worker.settings.leaseSeconds();
    IntSupplier extend = () -> worker.client.extendLease(popped.leaseId(), seconds);
    return new Renewal(
        extend, popped, sentNanos, seconds, worker.timers, System::nanoTime, worker::report);
  }

  /** Each message without order, and the others by partition. */
  private static Collection<List<PoppedMessage>> independentParts(List<PoppedMessage> messages) {
    var parts = new LinkedHashMap<Object, List<PoppedMessage>>();
    for (var message : messages) {
      Object key = message.delivery() == DeliveryMode.SHARED ? message : message.partitionId();
      parts.computeIfAbsent(key, _ -> new ArrayList<>(1)).add(message);
    }
    return parts.values();
  }

  /** A thread gets several partitions only if the request has named more than there are threads. */
  private static Collection<List<PoppedMessage>> deal(List<PoppedMessage> messages, int threads) {
    if (threads == 1) {
      return List.of(messages);
    }
    var hands = new LinkedHashMap<Integer, List<PoppedMessage>>();
    int dealt = 0;
    for (var part : independentParts(messages)) {
      hands.computeIfAbsent(dealt++ % threads, _ -> new ArrayList<>()).addAll(part);
    }
    return hands.values();
  }

  private void workAndAckTogether(List<PoppedMessage> part, Renewal lease) {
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
    if (!verdicts.isEmpty() && !part.getFirst().leaseId().isEmpty()) {
      put(new AckSender.Acks(verdicts, lease, 0, false));
    }
  }

  private void workAndAckEach(List<PoppedMessage> part, Renewal lease) {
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

  private void giveBack(List<PoppedMessage> part, Renewal lease) {
    lease.judged(part);
    worker.ackSender.add(new AckSender.Acks(givenBack(part), lease, part.size(), false));
  }

  private List<HandlerVerdict> givenBack(List<PoppedMessage> messages) {
    var verdicts = new ArrayList<HandlerVerdict>();
    if (!messages.isEmpty()) {
      new Delivery(messages, worker.handler, worker::report, verdicts::add).oneByOne(() -> true);
    }
    return verdicts;
  }

  private BooleanSupplier endOfWork(Renewal lease) {
    return () -> worker.isStopped() || lease.isLost() || overdue.holdsCallingThread();
  }

  private Delivery delivery(List<PoppedMessage> messages, Consumer<HandlerVerdict> verdicts) {
    var delivery = new Delivery(messages, worker.handler, worker::report, verdicts);
    ((LoopThread) Thread.currentThread()).delivery = delivery;
    return delivery;
  }

  // Partitions whose handler has outlasted its time limit.

  private List<PoppedMessage> withoutOverduePartitions(PopResult popped, Renewal lease) {
    if (!overdue.holdsPartitionOfAny(popped.messages())) {
      return popped.messages();
    }
    var free = new ArrayList<PoppedMessage>(popped.size());
    for (var part : independentParts(popped.messages())) {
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
  private void giveBackLater(
      List<PoppedMessage> part, Renewal lease, CompletableFuture<Void> release) {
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
  private List<Lane> isolated(List<PoppedMessage> messages, Renewal lease) {
    var first = messages.stream().filter(PoppedMessage::isSuspect).findFirst();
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

  private void workAlone(
      List<PoppedMessage> suspects, Renewal lease, CompletableFuture<Void> isolation) {
    if (isolation.isDone()) { // All threads were in long jobs until the slot was released.
      giveBack(suspects, lease);
      return;
    }
    LOG.warn(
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
      worker.acks.send(batch, false);
    }
  }
}
