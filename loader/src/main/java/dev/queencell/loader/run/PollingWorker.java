package dev.queencell.loader.run;

import dev.queencell.client.AckBatch;
import dev.queencell.client.AckResult;
import dev.queencell.client.PopRequest;
import dev.queencell.client.PopResult;
import dev.queencell.client.QueenException;
import dev.queencell.loader.account.Cause;
import dev.queencell.loader.measure.Counter;
import dev.queencell.loader.measure.Series;
import dev.queencell.platform.Interrupts;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The base class of the loader's popping consumers: on a virtual thread, it pops and handles
 * messages until it is stopped. No failure ends the loop: failed requests are counted by kind and
 * followed by a backoff. {@link #stop} lets the current batch finish and cancels a waiting long
 * poll, unless that could lose the poll's messages.
 */
public abstract class PollingWorker extends Worker {
  private static final Logger LOG = LoggerFactory.getLogger(PollingWorker.class);
  private static final long FIRST_BACKOFF_MS = 20;
  private static final long BACKOFF_MAX_MS = 1_000;

  /** Whether the worker acks as the library's consume loop does. */
  protected final boolean acksWithPop;

  /** When the pop that is being handled was sent. */
  protected long popSentNanos;

  protected volatile boolean stopped;
  private final PopRequest[] pops;
  private final int popBatch;
  private final int emptySleepMs;
  private volatile Thread thread;
  private int turn;
  private boolean parked;
  private long startDelayMs;

  /** How long the next long poll waits, where that differs from the option; else 0. */
  private int nextWaitMs;

  /** What the last acks' request has popped, and the worker has not handled yet; null for none. */
  private PopResult poppedWithAcks;

  /** Makes a worker that is not started yet, and that sends these pops in turn. */
  protected PollingWorker(Bench bench, Member member, PopRequest... pops) {
    super(bench, member);
    this.pops = pops;
    popBatch = bench.options.get(RunOptions.POP_BATCH, 1);
    int sleepMs = bench.options.get(RunOptions.EMPTY_SLEEP);
    emptySleepMs = bench.options.get(RunOptions.POP_WAIT) ? 0 : sleepMs;
    acksWithPop = bench.options.get(RunOptions.ACK_AND_POP, false);
  }

  /** Handles a pop that is not empty. */
  protected abstract void handle(PopResult popped);

  /**
   * Delays the worker's start and shortens its first long poll, so that many workers neither
   * connect nor time out together. The delay counts from the start of the load. Call it before
   * {@link #start}.
   */
  public final void stagger(long startDelayMs, int firstWaitMs) {
    this.startDelayMs = startDelayMs;
    nextWaitMs = bench.options.get(RunOptions.POP_WAIT) ? firstWaitMs : 0;
  }

  @Override
  public final synchronized void start() {
    if (thread == null) {
      thread = Thread.ofVirtual().name("consumer-" + member.name()).start(this::run);
    }
  }

  /** Signals the worker to end after its current pop; returns at once. */
  @Override
  public final synchronized void stop() {
    stopped = true;
    if (parked) {
      thread.interrupt();
    }
  }

  @Override
  void join() throws InterruptedException {
    thread.join();
  }

  private void run() {
    if (startDelayMs > 0) {
      pause(startDelayMs + (bench.meter.window.runStartNanos - bench.now()) / 1_000_000);
    }
    while (!stopped) {
      try {
        consume();
      } catch (RuntimeException | OutOfMemoryError e) {
        // Anything but a failed request is a fault of the loader; the run continues and logs it.
        LOG.error("a consumer of {} restarts", member.name(), e);
        bench.meter.error("consumer", "restart");
        account.caused(Cause.CONSUMER_RESTARTS, popBatch);
      }
    }
  }

  private void consume() {
    long backoffMs = FIRST_BACKOFF_MS;
    int emptyInTurn = 0;
    while (!stopped) {
      var popped = pop();
      if (popped == null) {
        pause(ThreadLocalRandom.current().nextLong(backoffMs / 2, backoffMs + 1));
        backoffMs = Math.min(BACKOFF_MAX_MS, backoffMs * 2);
        continue;
      }
      backoffMs = FIRST_BACKOFF_MS;
      if (!popped.isEmpty()) {
        emptyInTurn = 0;
        handle(popped);
      } else if (++emptyInTurn >= pops.length) {
        emptyInTurn = 0;
        pause(emptySleepMs);
      }
    }
  }

  /** Null when the request failed. */
  private PopResult pop() {
    if (poppedWithAcks != null) {
      var popped = poppedWithAcks;
      poppedWithAcks = null;
      return popped;
    }
    // The messages of a cancelled poll are redelivered when their lease ends, unless the poll acks
    // itself.
    if (!park(!bench.autoAck)) {
      return PopResult.EMPTY;
    }
    try {
      turn = (turn + 1) % pops.length;
      var request = nextWaitMs > 0 ? pops[turn].waitUpTo(nextWaitMs) : pops[turn];
      nextWaitMs = 0;
      popSentNanos = bench.now();
      var popped = member.client().pop(request);
      long now = bench.now();
      bench.meter.count(Counter.POP_REQUESTS, 1, now);
      bench.meter.count(Counter.EMPTY_POPS, popped.isEmpty() ? 1 : 0, now);
      return popped;
    } catch (QueenException e) {
      if (!stopped) {
        bench.meter.error("pop", e.kind());
        if (e.outcomeUnknown()) {
          account.caused(Cause.POPS_LOST, popBatch);
        }
      }
      return null;
    } finally {
      unpark();
    }
  }

  /** False when there is no more waiting. */
  private synchronized boolean park(boolean mayBeCut) {
    parked = !stopped && mayBeCut;
    return !stopped;
  }

  private synchronized void unpark() {
    parked = false;
    if (Thread.interrupted()) {
      LOG.debug("a long poll was interrupted");
    }
  }

  /** Sleeps, unless stopped. */
  protected final void pause(long waitMs) {
    if (waitMs > 0 && park(true)) {
      Interrupts.sleep(waitMs);
      unpark();
    }
  }

  /** Where the partition's part of a pop ends that begins at this message. */
  protected static int endOfPartition(PopResult popped, int from) {
    int to = from + 1;
    while (to < popped.size() && popped.message(to).samePartition(popped.message(from))) {
      to++;
    }
    return to;
  }

  /**
   * Sends acks once, and counts and times the request. A refusal may cause {@code messages}
   * redeliveries.
   */
  protected final AckResult send(AckBatch acks, int messages) {
    long sent = bench.now();
    bench.meter.count(Counter.ACK_REQUESTS, 1, sent);
    var result = acksWithPop ? ackAndPop(acks) : null;
    if (result == null) {
      sent = bench.now();
      result = member.client().ack(acks);
      bench.meter.time(Series.ACK, bench.now() - sent, sent);
    }
    bench.meter.count(Counter.ACKED, result.succeeded(), sent);
    for (var refused : result.refused()) {
      account.causes.add(expired(refused) ? Cause.LEASES_EXPIRED : Cause.ACKS_REFUSED, 1);
    }
    account.causes.add(Cause.EXPLAINABLE, result.allSucceeded() ? 0 : messages);
    return result;
  }

  /** Not timed, since the request waits for messages. Null when the worker has stopped. */
  private AckResult ackAndPop(AckBatch acks) {
    if (!park(true)) {
      return null;
    }
    try {
      turn = (turn + 1) % pops.length;
      popSentNanos = bench.now();
      var both = member.client().ackAndPop(acks, pops[turn]);
      poppedWithAcks = both.popRefused().isEmpty() ? both.popped() : null;
      return both.acked();
    } catch (QueenException e) {
      if (!stopped) {
        if (e.outcomeUnknown()) {
          account.caused(Cause.POPS_LOST, popBatch);
        }
        throw e;
      }
    } finally {
      unpark();
    }
    // The stop has cancelled the request. The broker refuses these acks if it has already applied
    // them.
    member.client().ack(acks);
    return new AckResult(acks.size(), 0, List.of());
  }

  static boolean expired(AckResult.Refused refused) {
    return refused.error().equals(AckResult.LEASE_EXPIRED);
  }

  /** As {@link #send}; null and one error when the request failed or an ack was refused. */
  protected final AckResult ack(AckBatch acks, int messages) {
    try {
      var result = send(acks, messages);
      if (result.allSucceeded()) {
        return result;
      }
      boolean expired = result.refused().stream().anyMatch(PollingWorker::expired);
      bench.meter.error("ack", expired ? "lease_expired" : "refused");
    } catch (QueenException e) {
      bench.meter.error("ack", e.kind());
      account.caused(Cause.ACKS_FAILED, messages);
    }
    return null;
  }
}
