package dev.queencell.loader.run;

import dev.queencell.client.AckBatch;
import dev.queencell.client.AckResult;
import dev.queencell.client.AckStatus;
import dev.queencell.client.PopRequest;
import dev.queencell.client.PopResult;
import dev.queencell.client.QueenException;
import dev.queencell.client.QueenStatusException;
import dev.queencell.loader.account.Cause;
import dev.queencell.loader.account.Place;
import dev.queencell.loader.fault.Judge;
import dev.queencell.loader.measure.Counter;
import dev.queencell.platform.Interrupts;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;

/**
 * A consumer of one tenant in a load run: pops, records every delivery for verification, and acks
 * each pop in one request, unless pops auto-ack. With {@code -ack-async}, separate threads send the
 * acks while the consumer continues.
 */
public final class Consumer extends PollingWorker {
  private static final long RETRY_AFTER_MS = 20;

  private final boolean async;
  private final boolean acksPerPartition;
  private final int retries;
  private final int acksMax;
  private final Semaphore free;
  private final ConcurrentLinkedQueue<AckBatch> idle = new ConcurrentLinkedQueue<>();

  /** A consumer that sends these pops in turn. */
  public Consumer(Bench bench, Member member, PopRequest... pops) {
    super(bench, member, pops);
    async = bench.options.get(RunOptions.ACK_ASYNC, false);
    acksPerPartition = acksWithPop || bench.options.get(RunOptions.ACK_PER_PARTITION, false);
    retries = bench.options.get(RunOptions.RETRIES, 0);
    acksMax = bench.options.get(RunOptions.ACK_INFLIGHT, 1);
    free = new Semaphore(acksMax);
  }

  /** Waits for the acks in flight too; each ends by its own timeout at the latest. */
  @Override
  void join() throws InterruptedException {
    super.join();
    free.acquire(acksMax);
  }

  @Override
  protected void handle(PopResult popped) {
    long received = bench.now();
    var places = new ArrayList<Place>(popped.size());
    int untouchedTail = 0;
    long bytes = 0;
    long first = 0;
    for (int i = 0; i < popped.size(); i++) {
      var message = popped.message(i);
      bytes += message.payloadLength();
      var place = read(message);
      var fate = place == null ? Judge.Fate.REPEATED : bench.judge.deliver(member.index(), stamp);
      if (fate != Judge.Fate.REPEATED) {
        arrived(received);
        first++;
      }
      if (untouchedTail > 0 && places.getLast().partition() != stamp.partition) {
        untouchedTail = 0;
      }
      untouchedTail = fate == Judge.Fate.FIRST ? untouchedTail + 1 : 0;
      places.add(place);
    }
    bench.meter.count(Counter.DELIVERED, first, received);
    bench.meter.count(Counter.REPEATED, popped.size() - first, received);
    bench.meter.count(Counter.PAYLOAD_BYTES_DELIVERED, bytes, received);
    int count = popped.size() - bench.judge.takeDroppedAcks(member.index(), untouchedTail);
    if (bench.autoAck) {
      completed(places);
    } else if (count > 0) {
      ackFirst(popped, places.subList(0, count));
    }
  }

  /** Acks the first messages of the pop, which have these places; the rest is left to its lease. */
  private void ackFirst(PopResult popped, List<Place> places) {
    var kept = idle.poll();
    var acks = kept == null ? new AckBatch(member.group()) : kept.clear();
    var done = popped.messages().subList(0, places.size());
    if (acksPerPartition) {
      acks.complete(done);
    } else {
      done.forEach(message -> acks.add(message, AckStatus.COMPLETED));
    }
    int popSize = popped.size();
    free.acquireUninterruptibly();
    if (async) {
      Thread.ofVirtual().name("ack").start(() -> request(acks, places, popSize));
    } else {
      request(acks, places, popSize);
    }
  }

  private void request(AckBatch acks, List<Place> places, int popSize) {
    try {
      long sentNanos = bench.now();
      var result = sendWithRetries(acks, popSize);
      int withoutItem = places.size() - acks.size();
      for (var refused : result.refused()) {
        bench.meter.error("ack", expired(refused) ? "lease_expired" : "refused");
        places.set(refused.index(), null);
      }
      if (withoutItem > 0 && result.allSucceeded()) {
        bench.meter.count(Counter.ACKED, withoutItem, sentNanos);
      } else if (withoutItem > 0) {
        // An item stands for several messages, and a pop's partitions share one lease.
        Collections.fill(places, null);
      }
      completed(places);
    } catch (QueenException e) {
      account.caused(Cause.ACKS_FAILED, popSize);
      if (e.outcomeUnknown()) {
        completed(places);
      }
    } finally {
      idle.offer(acks);
      free.release();
    }
  }

  private AckResult sendWithRetries(AckBatch acks, int popSize) {
    for (int attempt = 1; ; attempt++) {
      try {
        return send(acks, popSize);
      } catch (QueenException e) {
        bench.meter.error("ack", e.kind());
        boolean isFinal =
            e instanceof QueenStatusException s && s.status() < 500 && s.status() != 429;
        if (isFinal || attempt > retries) {
          throw e;
        }
        Interrupts.sleep(RETRY_AFTER_MS << Math.min(attempt, 5));
      }
    }
  }
}
