package dev.queencell.loader.run;

import dev.queencell.client.AckBatch;
import dev.queencell.client.AckResult;
import dev.queencell.client.PopRequest;
import dev.queencell.client.PopResult;
import dev.queencell.client.PoppedMessage;
import dev.queencell.client.QueenException;
import dev.queencell.loader.account.TenantAccount;
import dev.queencell.loader.measure.Counter;
import dev.queencell.loader.payload.PayloadReader;
import dev.queencell.loader.payload.Stamp;
import java.util.concurrent.ThreadLocalRandom;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A consumer's loop on a virtual thread: pop, hand over what came, again, until stopped. No failure
 * ends it: failed requests are counted by kind and followed by a backoff. {@link #stop} lets what
 * is in hand be finished and cuts a parked poll, unless what that poll takes would be lost.
 */
public abstract class PollingWorker {
  private static final Logger LOG = LoggerFactory.getLogger(PollingWorker.class);
  private static final long FIRST_BACKOFF_MS = 20;
  private static final long BACKOFF_MAX_MS = 1_000;

  /** Whose queue is read, for which group. */
  protected final Member member;

  protected final TenantAccount account;

  /** What the last message that was {@link #read} says of itself. */
  protected final Stamp stamp = new Stamp();

  private final Bench bench;
  private final PayloadReader reader;
  private final PopRequest[] pops;
  private Thread thread;
  private int turn;
  private boolean parked;
  private volatile boolean stopped;

  /**
   * Makes a worker that is not started yet.
   *
   * @param pops asked in turn
   */
  protected PollingWorker(Bench bench, Member member, PopRequest... pops) {
    this.bench = bench;
    this.member = member;
    this.pops = pops;
    account = bench.ledger().tenant(member.index());
    reader = new PayloadReader(bench.filler(), bench.run());
  }

  /** The run's numbers. */
  protected Bench bench() {
    return bench;
  }

  /** Deals with a pop that is not empty. */
  protected abstract void handle(PopResult popped);

  /**
   * Whether a poll may be cut while it waits: what it takes at that moment comes again when its
   * lease ends. One that acks itself has to come home.
   */
  protected boolean mayCutPolls() {
    return true;
  }

  /** Called once after the last pop. */
  protected void ended() {}

  /** Begins, if it hasn't; returns at once. */
  public final synchronized void start() {
    if (thread == null) {
      thread = Thread.ofVirtual().name("consumer-" + member.name()).start(this::run);
    }
  }

  /** Asks it to end after what it has in hand; returns at once. */
  public final void stop() {
    stopped = true;
    synchronized (this) {
      if (parked) {
        thread.interrupt();
      }
    }
  }

  /** Waits for its end. */
  final void join() throws InterruptedException {
    Thread started;
    synchronized (this) {
      started = thread;
    }
    if (started != null) {
      started.join();
    }
  }

  protected final boolean isStopped() {
    return stopped;
  }

  private void run() {
    while (!stopped) {
      try {
        consume();
      } catch (RuntimeException | OutOfMemoryError e) {
        // Anything but a failed request is a fault of the loader; the run goes on and says so.
        LOG.error("a consumer of {} starts again", member.name(), e);
        bench().counters().error("consumer", "restart");
        account.causes().consumerRestarted(bench.pops().batch());
      }
    }
    ended();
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
        pause(bench.pops().waitMs() > 0 ? 0 : bench.pops().emptySleepMs());
      }
    }
  }

  /** Null when the request failed. */
  private PopResult pop() {
    if (!park(mayCutPolls())) {
      return PopResult.EMPTY;
    }
    try {
      turn = turn + 1 >= pops.length ? 0 : turn + 1;
      var popped = member.client().pop(pops[turn]);
      boolean steady = bench().window().contains(bench.now());
      bench().counters().add(Counter.POP_REQUESTS, 1, steady);
      if (popped.isEmpty()) {
        bench().counters().add(Counter.EMPTY_POPS, 1, steady);
      }
      return popped;
    } catch (QueenException e) {
      if (!stopped) {
        bench().counters().error("pop", e.kind());
        if (e.outcomeUnknown()) {
          account.causes().popLost(bench.pops().batch());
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
      LOG.debug("a parked poll was cut");
    }
  }

  /** Sleeps, unless stopped. */
  protected final void pause(long waitMs) {
    if (waitMs == 0 || !park(true)) {
      return;
    }
    try {
      Thread.sleep(waitMs);
    } catch (InterruptedException e) {
      LOG.debug("stopped while pausing");
    } finally {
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

  /** Reads what a message says of itself; false for one that is none of this run's. */
  protected final boolean read(PoppedMessage message) {
    if (message.deliveryAttempt() > 1) {
      account.causes().redelivered();
    }
    var finding =
        reader.read(
            message.payloadBuffer(), message.payloadOffset(), message.payloadLength(), stamp);
    if (finding == PayloadReader.Finding.FOREIGN) {
      account.foreign();
      return false;
    }
    if (finding == PayloadReader.Finding.CORRUPT) {
      account.corrupt(stamp.partition, stamp.sequence);
    }
    return true;
  }

  /**
   * Acks once; null when the request failed or an ack was refused, which is noted as a cause of
   * redeliveries.
   *
   * @param messages how many may come again then
   */
  protected final AckResult ack(AckBatch acks, int messages) {
    try {
      var result = bench().ack(member, acks);
      if (result.allSucceeded()) {
        return result;
      }
      var refused = result.refused();
      long expired =
          refused.stream().filter(r -> r.error().equals(AckResult.LEASE_EXPIRED)).count();
      bench().counters().error("ack", expired > 0 ? "lease_expired" : "refused");
      account.causes().acksRefused(refused.size(), (int) expired, messages);
    } catch (QueenException e) {
      bench().counters().error("ack", e.kind());
      account.causes().ackFailed(messages);
    }
    return null;
  }
}
