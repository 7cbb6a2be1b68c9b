package dev.queencell.loader.run;

import dev.queencell.client.Codec;
import dev.queencell.client.NewMessage;
import dev.queencell.client.QueenClient;
import dev.queencell.client.SendException;
import dev.queencell.loader.measure.Counter;
import dev.queencell.loader.payload.PayloadWriter;
import dev.queencell.loader.payload.Stamp;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * A closed-loop load whose threads each call {@link QueenClient#send} with one message, as the
 * request threads of an application do. A tenant's threads share a client, which batches their
 * sends.
 */
public final class BlockingSendLoad extends ClosedLoad {
  private final boolean namesPartitions;
  private final int payloadBytes;
  private final Duration timeout;

  /** By tenant. */
  private final AtomicLongArray countedRequests;

  public BlockingSendLoad(Bench bench, int threads, boolean namesPartitions) {
    super(bench, threads, 0, 0);
    this.namesPartitions = namesPartitions;
    payloadBytes = bench.options.get(RunOptions.PAYLOAD);
    timeout = Duration.ofMillis(bench.options.get(RunOptions.TIMEOUT));
    countedRequests = new AtomicLongArray(bench.members.size());
  }

  @Override
  protected boolean push(int tenant, int partition, long sequence, long dueNanos, long readyNanos) {
    var client = bench.members.get(tenant).pushClient();
    var push = new Push(bench, tenant, partition, sequence, dueNanos, readyNanos);
    try {
      var receipt = client.send(message(push), timeout);
      push.accepted(sequence, receipt.status(), push.confirmed());
      return true;
    } catch (SendException e) {
      bench.meter.error("send", e.reason().name().toLowerCase(Locale.ROOT));
      push.failed(1, e.getCause());
      return false;
    } finally {
      bench.tracker.conclude(tenant, partition, sequence, 1);
      long requests = client.sendRequests();
      long counted = countedRequests.getAndAccumulate(tenant, requests, Math::max);
      if (requests > counted) {
        bench.meter.count(Counter.PUSH_REQUESTS, requests - counted, dueNanos);
      }
    }
  }

  private NewMessage message(Push push) {
    var member = bench.members.get(push.tenant());
    var stamp = new Stamp();
    push.leave(push.dueNanos(), stamp);
    stamp.sequence = push.base();
    stamp.confirmed = bench.tracker.confirmedThrough(push.tenant(), push.partition());
    var payload = new PayloadWriter(bench.filler, payloadBytes).writeWhole(stamp);
    bench.meter.count(Counter.PAYLOAD_BYTES_PUSHED, payload.length, push.dueNanos());
    var message = NewMessage.of(member.queue(), Codec.JSON_BYTES, payload);
    return namesPartitions ? message.partition(member.partitionName(push.partition())) : message;
  }
}
