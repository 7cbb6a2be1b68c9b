package dev.queencell.client;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running consume loop: each of its threads pops with a long poll, passes the messages to the
 * handler (see {@link Delivery}), and acks them. Meanwhile their lease is renewed every third of
 * its length, so that a slow handler keeps its messages and a dead process loses them.
 *
 * <p>A handler of single messages gets the messages of a pop in parallel: the {@link JobScheduler}
 * spreads them over the threads. Where each message has its own lease (any {@link DeliveryMode} but
 * {@code span}), each is acked as soon as it is done. Where a whole partition is leased ({@code
 * span}), a thread's acks are sent together, or at a stop.
 *
 * <p>A thread whose next step is a pop sends its acks in that pop's request, where they share the
 * pop's commit. They are resent alone if the request fails. Acks and pops are only delayed near the
 * rate limit, see {@link RatePace}.
 *
 * <p>Handlers and renewals run on platform threads. Nothing preempts a virtual thread, so CPU-bound
 * handlers would starve the renewals, and each other.
 *
 * <p>Failed requests are reported to the {@code onFailure} callback and retried after a {@link
 * Backoff}. Acks are retried for as long as the lease may last, so that a restarting broker does
 * not redeliver finished messages. No exception or error ends the loop; only a stop or a close
 * does.
 *
 * <p>A handler or codec that throws, even an {@code Error}, fails its message; the error text has
 * up to five stack frames, and the root cause. A message that may have crashed its last worker runs
 * alone, after a wait of up to one lease time for running handlers. When an ack or a renewal is
 * refused, or the lease expires, the pop's unstarted messages are given back. Without a time limit,
 * a handler's call is logged after five lease times.
 *
 * <p>A handler that ignores its time limit is overdue. It holds its partition in this loop for a
 * while, though not in other processes, and too many such handlers cost the loop its threads; see
 * {@link Settings#withMaxOverdue}.
 */
public final class Consumption implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Consumption.class);
  private static final long WAIT_MS = 20_000;
  private static final int LEASE_SECONDS = 60;
  private static final long POP_PAUSE_MS_MAX = 4_000;
  private static final long ACK_PAUSE_MS = 1_000;
  private static final long GIVE_BACK_DELAY_MS = 5_000;
  private static final long LONG_JOB_LEASES = 5;

  /** How long interrupted handlers get to end, and their messages to go back. */
  private static final Duration CANCEL_TIME = Duration.ofSeconds(5);

  /**
   * The settings of a consume loop.
   *
   * @param request what to pop; without a wait of its own, the loop polls again at once after an
   *     empty response
   * @param threads the number of handlers that run at the same time
   * @param leaseSeconds the lease length that pops and renewals request
   * @param onFailure called for every failed request, and with a {@link JobFailedException} for
   *     every failed handler
   * @param timeLimit for each call of the handler; null for none
   * @param maxOverdue see {@link #withMaxOverdue}; null for the number of threads
   */
  public record Settings(
      PopRequest request,
      int threads,
      int leaseSeconds,
      Consumer<RuntimeException> onFailure,
      @Nullable Duration timeLimit,
      @Nullable Integer maxOverdue) {
    public Settings {
      if (timeLimit != null && !timeLimit.isPositive()) {
        throw new IllegalArgumentException(
            "the time limit is " + timeLimit + "; it must be positive");
      }
      if (maxOverdue != null && maxOverdue < 0) {
        throw new IllegalArgumentException("maxOverdue is " + maxOverdue + "; it must be ≥ 0");
      }
      if (threads < 1 || leaseSeconds < 1) {
        throw new IllegalArgumentException(
            "threads and leaseSeconds must be ≥ 1, got %d, %d".formatted(threads, leaseSeconds));
      }
    }

    /** One thread, failures logged. */
    public static Settings of(PopRequest request, int leaseSeconds) {
      return new Settings(request, 1, leaseSeconds, e -> log(request.queue(), e), null, null);
    }

    /**
     * A group on a queue, with long polls and leases of a minute. A new group starts at the oldest
     * message.
     */
    public static Settings of(String queue, String group) {
      var pop = PopRequest.fromQueue(queue).group(group).subscriptionMode("all");
      return of(pop.waitUpTo(WAIT_MS), LEASE_SECONDS);
    }

    /** What a handler threw comes with its stack trace; a failed request needs none. */
    private static void log(String queue, RuntimeException e) {
      if (e instanceof JobFailedException) {
        LOG.warn("{}", e.getMessage(), e.getCause());
      } else if (!QueenException.isRateLimit(e)) { // The loop logs that once.
        LOG.warn(
            "consuming queue {} failed: {}",
            queue,
            e.getMessage(),
            e instanceof QueenException ? null : e.getCause());
      }
    }

    public Settings withOnFailure(Consumer<RuntimeException> listener) {
      return new Settings(request, threads, leaseSeconds, listener, timeLimit, maxOverdue);
    }

    public Settings withThreads(int count) {
      return new Settings(request, count, leaseSeconds, onFailure, timeLimit, maxOverdue);
    }

    /** How long the jobs of a dead process stay leased. A live one renews its leases. */
    public Settings withLeaseSeconds(int seconds) {
      return new Settings(request, threads, seconds, onFailure, timeLimit, maxOverdue);
    }

    /**
     * The most messages that one pop takes. On a {@code span} queue their acks are sent together,
     * so a crash repeats up to this many. For a handler of single messages the default is 10, or
     * one for each idle thread if those are more. For a handler of batches it is 200.
     */
    public Settings withBatch(int messages) {
      return new Settings(
          request.batch(messages), threads, leaseSeconds, onFailure, timeLimit, maxOverdue);
    }

    /**
     * A handler that runs longer is interrupted, and its job fails. If it ignores the interrupt, it
     * is overdue; in a queue that keeps order it then holds its partition for one more time limit.
     */
    public Settings withTimeLimit(@Nullable Duration limit) {
      return new Settings(request, threads, leaseSeconds, onFailure, limit, maxOverdue);
    }

    /**
     * How many overdue handlers may run beside the loop's threads; each further one counts as one
     * of those threads. With 0 an overdue handler keeps its thread and its partition until it ends.
     */
    public Settings withMaxOverdue(int handlers) {
      return new Settings(request, threads, leaseSeconds, onFailure, timeLimit, handlers);
    }
  }

  /**
   * Processes one batch of messages. After an exception it is called again with the same messages,
   * one by one, and the broker redelivers only those that fail alone, up to the retry limit. A
   * {@link PostponeException} postpones the whole batch instead.
   */
  @FunctionalInterface
  public interface Handler {
    void handle(List<PoppedMessage> batch) throws Exception;
  }

  private final QueenClient client;
  private final Settings settings;
  private final String group;
  private final TimedHandler handler;
  private final boolean oneByOne;
  private final boolean splitsPops;
  private final JobScheduler dispatcher;
  private final AckRetries acks;
  private final AckSender ackSender;
  private final HeldAcks heldAcks;
  private final OverdueCalls overdue;
  private final List<Worker> workers;
  private final AtomicInteger looping;
  private final ScheduledThreadPoolExecutor renewals;
  private final CountDownLatch working;
  private final AtomicBoolean keptAlive = new AtomicBoolean();
  private final CountDownLatch stopped = new CountDownLatch(1);
  private volatile RuntimeException pollFailure;

  /** When the last pop ended. */
  private volatile long poppedNanos = System.nanoTime();

  Consumption(QueenClient client, Settings settings, Handler handler, boolean oneByOne) {
    this.client = client;
    this.settings = settings;
    this.group = settings.request().groupName();
    int maxOverdue = Objects.requireNonNullElse(settings.maxOverdue(), settings.threads());
    this.handler =
        new TimedHandler(
            handler, settings.timeLimit(), maxOverdue, task -> new LoopThread(task, "queen-job"));
    overdue = this.handler.overdue;
    this.oneByOne = oneByOne;
    var request = settings.request().ofWorker(settings.leaseSeconds());
    splitsPops = oneByOne && !request.isAutoAck();
    int batch = oneByOne ? JobScheduler.BATCH : JobScheduler.BATCH_OF_BATCH_HANDLER;
    dispatcher =
        new JobScheduler(splitsPops ? request : request.withDefaultBatch(batch), splitsPops);
    acks = new AckRetries(client::ack, settings.leaseSeconds(), stopped, this::report);
    ackSender =
        new AckSender(group, acks, task -> new LoopThread(task, "queen-acks"), this::ackPauseMs);
    heldAcks = new HeldAcks(ackSender);
    looping = new AtomicInteger(settings.threads());
    renewals =
        new ScheduledThreadPoolExecutor(
            settings.threads(), task -> new LoopThread(task, "queen-lease-renewal"));
    renewals.setRemoveOnCancelPolicy(true);
    long lease = settings.leaseSeconds();
    Runnable logLongJobs = () -> this.handler.logLongCalls(LONG_JOB_LEASES * lease);
    var ignored = renewals.scheduleWithFixedDelay(logLongJobs, lease, lease, TimeUnit.SECONDS);
    working = new CountDownLatch(settings.threads());
    workers = IntStream.range(0, settings.threads()).mapToObj(Worker::new).toList();
    workers.forEach(worker -> worker.thread.start());
  }

  /** True until the loop has been closed and its last handler has ended. */
  public boolean isRunning() {
    return working.getCount() > 0;
  }

  /**
   * Why the loop takes no messages, for a health check: its last pop has failed, or all handlers
   * hang beyond their time limit. Empty again once a pop succeeds, or a handler ends.
   */
  public Optional<RuntimeException> pollFailure() {
    return overdue.standstill(settings.threads()).or(() -> Optional.ofNullable(pollFailure));
  }

  /** Waits until the loop has been closed and has ended. */
  public void await() throws InterruptedException {
    working.await();
  }

  /** The same for at most this long; false when the loop still runs. */
  public boolean await(Duration timeout) throws InterruptedException {
    return working.await(timeout.toMillis(), TimeUnit.MILLISECONDS);
  }

  /**
   * Keeps the program alive until the loop has ended. On Ctrl-C or SIGTERM the loop stops, and its
   * handlers get one lease's time to finish.
   */
  public Consumption keepAlive() {
    return keepAlive(Duration.ofSeconds(settings.leaseSeconds()));
  }

  /** The same with another time for the handlers, as in {@link #close(Duration)}. */
  public Consumption keepAlive(Duration stopTimeout) {
    if (!keptAlive.getAndSet(true)) {
      var hook = new Thread(() -> finishBeforeExit(stopTimeout), "queen-consumer-exit");
      Runtime.getRuntime().addShutdownHook(hook);
      Thread.ofPlatform().daemon(false).name("queen-keep-alive").start(() -> holdProgram(hook));
    }
    return this;
  }

  private void finishBeforeExit(Duration timeout) {
    try {
      if (!close(timeout)) {
        LOG.warn("the JVM is shutting down while a handler runs; its messages will be redelivered");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void holdProgram(Thread hook) {
    try {
      await();
      Runtime.getRuntime().removeShutdownHook(hook);
    } catch (InterruptedException | IllegalStateException e) {
      LOG.debug("the JVM is already shutting down");
    }
  }

  /**
   * Begins to close, and returns at once. Polls end, finished messages are acked, running handlers
   * finish, and the messages that no handler has begun go back to the broker.
   */
  public void stop() {
    stopped.countDown();
    heldAcks.flush();
    dispatcher.close();
    overdue.stop();
    workers.forEach(worker -> worker.hangup.request());
  }

  private boolean isStopped() {
    return stopped.getCount() == 0;
  }

  /**
   * Stops, and waits until all handlers have finished and acked. An interrupt is passed on to the
   * handlers, as at the end of {@link #close(Duration)}. A handler or a listener that calls this
   * does not wait, since it might wait for itself.
   */
  @Override
  public void close() {
    stop();
    boolean interrupted = false;
    while (isRunning() && !(Thread.currentThread() instanceof LoopThread)) {
      try {
        await();
      } catch (InterruptedException e) {
        interrupted = true;
        handler.cancel();
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Stops, and gives the running handlers this long. Then it interrupts them and waits up to 5 s
   * more. The messages of a handler that throws, returns with its interrupt flag set, or still runs
   * are given back, which costs no retry.
   *
   * @return false when the loop still runs
   */
  public boolean close(Duration timeout) throws InterruptedException {
    stop();
    if (await(timeout)) {
      return true;
    }
    handler.cancel();
    boolean hasEnded = await(CANCEL_TIME);
    renewals.shutdown();
    if (!hasEnded) {
      giveBackUnfinished();
    }
    return hasEnded;
  }

  /** Left to expire, their leases would count as a crash of the worker. */
  private void giveBackUnfinished() throws InterruptedException {
    var batch = new AckBatch(group);
    workers.forEach(worker -> worker.giveBackTo(batch));
    if (batch.size() > 0) {
      var sending = new LoopThread(() -> acks.send(batch, false), "queen-acks");
      sending.start();
      sending.join(CANCEL_TIME);
    }
  }

  /** A thread that runs handlers or listeners of any consume loop. */
  private static final class LoopThread extends Thread {
    /** What this thread passes to the handler during its turn; null between turns. */
    volatile Delivery delivery;

    LoopThread(Runnable task, String name) {
      super(task, name);
      setDaemon(true);
    }
  }

  /** One thread of the consume loop, which alternates between pops and handler calls. */
  private final class Worker {
    private final LoopThread thread;
    private final Hangup hangup = new Hangup();
    private final Backoff backoff = new Backoff(stopped);

    Worker(int number) {
      thread = new LoopThread(this::run, "queen-consumer-" + number);
    }

    private void run() {
      try {
        for (var turn = dispatcher.next(); turn != null; turn = dispatcher.next()) {
          take(turn);
          if (overdue.holdsCallingThread()) {
            overdue.standstill(settings.threads()).ifPresent(e -> LOG.error("{}", e.getMessage()));
          }
          overdue.awaitPlace();
        }
      } finally {
        if (looping.decrementAndGet() == 0) {
          ackSender.finish();
          renewals.shutdown();
        }
        working.countDown();
      }
    }

    private void take(JobScheduler.Turn turn) {
      try {
        var pop =
            turn instanceof JobScheduler.Job job ? dispatcher.run(job) : (JobScheduler.Pop) turn;
        if (pop != null) {
          popJobs(withWaitingAcks(paced(pop)));
        }
      } catch (RuntimeException | Error e) {
        report(e);
      } finally {
        thread.delivery = null;
      }
    }

    void giveBackTo(AckBatch batch) {
      var delivery = thread.delivery;
      if (delivery != null) {
        delivery.giveBackRestTo(batch);
      }
    }

    private void popJobs(JobScheduler.Pop pop) {
      DeliveryMode mode = null;
      List<JobScheduler.Job> jobs = List.of();
      try {
        long sentNanos = System.nanoTime();
        var popped = pop.acks() == null ? poll(pop.request()) : ackAndPoll(pop);
        poppedNanos = System.nanoTime();
        backoff.reset();
        if (!popped.isEmpty()) {
          mode = splitsPops ? modeOf(popped) : DeliveryMode.SPAN;
          jobs =
              jobsOf(
                  popped.handledBy(client.completions, Consumption.this::isStopped),
                  mode,
                  renew(popped, sentNanos));
        }
      } catch (RuntimeException | Error e) {
        if (!isStopped()) {
          report(e);
          backoff.await();
        }
      } finally {
        dispatcher.popped(pop, jobs.isEmpty() ? null : mode, jobs);
      }
    }

    private PopResult poll(PopRequest request) {
      if (!hangup.begin()) {
        return PopResult.EMPTY;
      }
      try {
        var popped = client.pop(request, hangup);
        pollFailure = null;
        return popped;
      } catch (RuntimeException e) {
        pollFailure = isStopped() ? pollFailure : e;
        throw e;
      } finally {
        hangup.end();
      }
    }

    /** If the pop fails, the next {@link #poll} meets the same error and reports it. */
    private PopResult ackAndPoll(JobScheduler.Pop pop) {
      Throwable failure = null;
      AckAndPopResult result = null;
      try {
        result = hangup.begin() ? client.ackAndPop(pop.acks(), pop.request(), hangup) : null;
      } catch (RuntimeException | Error e) {
        failure = e;
      } finally {
        hangup.end();
      }
      if (result != null) {
        if (!result.repeated()) {
          acks.reportRefusal(result.acked());
        }
        return result.popped();
      }
      if (failure != null && !isStopped()) {
        report(failure);
      }
      acks.send(pop.acks(), failure instanceof QueenException e && e.outcomeUnknown());
      return PopResult.EMPTY;
    }
  }

  /**
   * Near the rate limit a pop waits, so that it takes more messages and leaves requests to
   * producers.
   */
  private JobScheduler.Pop paced(JobScheduler.Pop pop) {
    long pauseMs = withinLease(Math.min(POP_PAUSE_MS_MAX, client.pace.shortfallMs()));
    if (pauseMs == 0) {
      return pop;
    }
    long sinceMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - poppedNanos);
    Backoff.pause(stopped, pauseMs - sinceMs);
    return dispatcher.resized(pop);
  }

  private JobScheduler.Pop withWaitingAcks(JobScheduler.Pop pop) {
    var all = ackSender.joinedWith(pop.acks(), batch -> client.combines(batch, pop.request()));
    return new JobScheduler.Pop(pop.request(), pop.forAllIdle(), all);
  }

  private long ackPauseMs() {
    return client.pace.shortfallMs() == 0 ? 0 : withinLease(ACK_PAUSE_MS);
  }

  private long withinLease(long pauseMs) {
    return Math.min(pauseMs, settings.leaseSeconds() * 1000L / 4);
  }

  private List<JobScheduler.Job> jobsOf(PopResult popped, DeliveryMode mode, Renewal lease) {
    boolean isLeased = !popped.leaseId().isEmpty();
    var messages = isLeased ? withoutOverduePartitions(popped, lease) : popped.messages();
    if (messages.isEmpty()) {
      return List.of();
    }
    boolean hasSuspect = messages.stream().anyMatch(PoppedMessage::isSuspect);
    if (isLeased && (hasSuspect || dispatcher.isIsolating())) {
      return isolated(messages, lease);
    }
    if (mode == DeliveryMode.SPAN) {
      return dispatcher.deal(messages).stream()
          .map(part -> new JobScheduler.Job(() -> workAndAckTogether(part, lease)))
          .toList();
    }
    return JobScheduler.independentParts(messages).stream()
        .map(part -> new JobScheduler.Job(() -> workAndAckEach(part, lease)))
        .toList();
  }

  private List<PoppedMessage> withoutOverduePartitions(PopResult popped, Renewal lease) {
    var free = new ArrayList<PoppedMessage>(popped.size());
    for (var part : JobScheduler.independentParts(popped.messages())) {
      var release = overdue.releaseOf(part.getFirst());
      if (release == null) {
        free.addAll(part);
      } else {
        giveBackLater(part, lease, release);
      }
    }
    return free.size() == popped.size() ? popped.messages() : free;
  }

  /**
   * Keeps messages leased until an overdue call releases their partition, or for a few seconds.
   * Given back at once, they would come again with every pop.
   */
  private void giveBackLater(
      List<PoppedMessage> part, Renewal lease, CompletableFuture<Void> release) {
    var hold = heldAcks.begin(lease);
    delivery(part, hold::add).oneByOne(() -> true);
    lease.judged(part);
    lease.settled(part.size());
    if (isStopped()) {
      hold.release();
      return;
    }
    var limit =
        new CompletableFuture<Void>()
            .completeOnTimeout(null, withinLease(GIVE_BACK_DELAY_MS), TimeUnit.MILLISECONDS);
    var ignored = CompletableFuture.anyOf(release, limit).thenRun(hold::release);
  }

  /**
   * A job that runs a pop's first suspect (a message that may have crashed a worker) while the loop
   * holds no other message, so that a crash counts against that one alone. The rest is given back,
   * and so is all that arrives meanwhile.
   */
  private List<JobScheduler.Job> isolated(List<PoppedMessage> messages, Renewal lease) {
    var suspect = messages.stream().filter(PoppedMessage::isSuspect).findFirst();
    var parts =
        messages.stream()
            .collect(
                Collectors.partitioningBy(each -> suspect.filter(each::samePartition).isPresent()));
    long leaseNanos = TimeUnit.SECONDS.toNanos(settings.leaseSeconds());
    boolean isAlone = false;
    try {
      lease.judged(parts.get(false));
      handleAndAck(parts.get(false), () -> true);
      isAlone = suspect.isPresent() && dispatcher.isolate(leaseNanos);
      if (!isAlone) {
        handleAndAck(parts.get(true), () -> true);
        return List.of();
      }
      return List.of(new JobScheduler.Job(() -> workAlone(parts.get(true), lease)));
    } finally {
      if (!isAlone) {
        lease.close();
      }
    }
  }

  /** A long job ends its isolation early, so that a hung one does not stop the other threads. */
  private JobScheduler.Pop workAlone(List<PoppedMessage> suspects, Renewal lease) {
    LOG.warn(
        "job {} of queue {} runs alone, because it may have crashed a worker",
        suspects.getFirst().transactionId(),
        suspects.getFirst().queue());
    long seconds = settings.leaseSeconds();
    var isolation = new CompletableFuture<Void>();
    var ignored =
        isolation
            .completeOnTimeout(null, LONG_JOB_LEASES * seconds, TimeUnit.SECONDS)
            .thenRun(dispatcher::endIsolation);
    try (lease) {
      ackSender.awaitIdle(TimeUnit.SECONDS.toNanos(seconds));
      handleAndAck(suspects, endOfWork(lease));
      return null;
    } finally {
      isolation.complete(null);
    }
  }

  private void handleAndAck(List<PoppedMessage> messages, BooleanSupplier givesBack) {
    var verdicts = new ArrayList<HandlerVerdict>();
    if (!messages.isEmpty()) {
      delivery(messages, verdicts::add).oneByOne(givesBack);
    }
    var batch = HandlerVerdict.acksOf(group, verdicts);
    if (batch.size() > 0) {
      acks.send(batch, false);
    }
  }

  /** A pop may mix modes. With a span among them, a thread sends its acks together. */
  private static DeliveryMode modeOf(PopResult popped) {
    var modes = popped.messages().stream().map(PoppedMessage::delivery).distinct().toList();
    if (modes.contains(DeliveryMode.SPAN)) {
      return DeliveryMode.SPAN;
    }
    return modes.contains(DeliveryMode.SHARED) ? DeliveryMode.SHARED : DeliveryMode.ORDERED;
  }

  /** Handles whole partitions of a pop; returns the pop that carries their acks, or null. */
  private JobScheduler.Pop workAndAckTogether(List<PoppedMessage> part, Renewal lease) {
    var hold = heldAcks.begin(lease);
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
    if (verdicts.isEmpty() || part.getFirst().leaseId().isEmpty()) {
      return null;
    }
    var batch = new AckBatch(group);
    HandlerVerdict.addAll(verdicts, batch);
    var next = popWith(batch);
    if (next == null && (splitsPops || isStopped())) {
      // At a stop, earlier acks of this part may be in flight.
      ackSender.put(new AckSender.Acks(verdicts, lease, 0, !isStopped()));
    } else if (next == null) {
      acks.send(batch, false);
    }
    return next;
  }

  /** Handles a part of a pop; returns the pop that carries the last message's ack, or null. */
  private JobScheduler.Pop workAndAckEach(List<PoppedMessage> part, Renewal lease) {
    var next = new AtomicReference<JobScheduler.Pop>();
    Consumer<HandlerVerdict> ack =
        verdict -> {
          lease.messageJudged();
          if (!verdict.needsAck()) {
            lease.settled(1);
            return;
          }
          if (verdict.message().equals(part.getLast())) {
            var batch = new AckBatch(group);
            verdict.addTo(batch);
            next.set(popWith(batch));
          }
          if (next.get() == null) {
            ackSender.put(new AckSender.Acks(List.of(verdict), lease, 1, part.size() == 1));
          } else {
            lease.settled(1);
          }
        };
    delivery(part, ack).oneByOne(endOfWork(lease));
    return next.get();
  }

  private Delivery delivery(List<PoppedMessage> messages, Consumer<HandlerVerdict> verdicts) {
    var delivery = new Delivery(messages, handler, this::report, verdicts);
    ((LoopThread) Thread.currentThread()).delivery = delivery;
    return delivery;
  }

  /** The calling thread's next pop with these acks; null when they must be sent alone. */
  private JobScheduler.Pop popWith(AckBatch batch) {
    boolean mayCombine =
        client.combines(batch, settings.request())
            && ackSender.isIdle()
            && !overdue.holdsCallingThread();
    return mayCombine ? dispatcher.popWith(batch) : null;
  }

  private Renewal renew(PopResult popped, long sentNanos) {
    int seconds = settings.leaseSeconds();
    IntSupplier extend = () -> client.extendLease(popped.leaseId(), seconds);
    return new Renewal(
        extend, popped, sentNanos, seconds, renewals, System::nanoTime, this::report);
  }

  private BooleanSupplier endOfWork(Renewal lease) {
    return () -> isStopped() || lease.isLost() || overdue.holdsCallingThread();
  }

  /** A listener's exception does not end the loop. */
  private void report(Throwable failure) {
    if (QueenException.isRateLimit(failure)) {
      client.warnings.rateLimited();
    }
    try {
      settings
          .onFailure()
          .accept(failure instanceof RuntimeException e ? e : new IllegalStateException(failure));
    } catch (Throwable e) {
      LOG.warn("the listener failed on: {}", failure.getMessage(), e);
    }
  }
}
