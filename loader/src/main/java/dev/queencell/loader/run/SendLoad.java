package dev.queencell.loader.run;

import dev.queencell.client.Producer;
import dev.queencell.client.ProducerOptions;
import dev.queencell.client.Receipt;
import dev.queencell.client.SendException;
import dev.queencell.loader.measure.Counter;
import dev.queencell.loader.pace.Aim;
import dev.queencell.loader.payload.PayloadWriter;
import dev.queencell.loader.payload.Stamp;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;

/**
 * A fixed-rate load that sends messages one by one through the client library's {@link Producer},
 * one producer for each tenant. Each payload declares that all earlier messages of its partition
 * precede it, so the delivery tracker verifies the order of the sends.
 */
final class SendLoad extends PacedLoad {
  private final List<Source> sources;

  /** Each name is made once, which also spares the producer its hash code. */
  private final String[] partitionNames;

  SendLoad(Bench bench, double messagesPerSecond, Aim aim) {
    super(bench, messagesPerSecond, aim);
    long timeoutMs = ProducerOptions.DEFAULTS.lingerMs() + bench.options.get(RunOptions.TIMEOUT);
    // The cap on sends in flight bounds the memory, so that a pacer never waits for the buffer.
    var settings =
        ProducerOptions.DEFAULTS.withBufferBytes(Long.MAX_VALUE).withDeliveryTimeoutMs(timeoutMs);
    sources = bench.members.stream().map(member -> new Source(member, settings)).toList();
    partitionNames = new String[bench.options.get(RunOptions.PARTITIONS)];
  }

  /** More threads than producers would only wait for each other. */
  @Override
  int pacerThreads() {
    return Math.min(sources.size(), super.pacerThreads());
  }

  @Override
  protected void begin(int tenant, int partition, long dueNanos) {
    try {
      sources.get(tenant).send(partition, dueNanos);
    } catch (InterruptedException e) {
      throw new IllegalStateException("a pacer waited for the producer's buffer", e);
    }
  }

  @Override
  void stop(boolean atOnce) throws InterruptedException {
    super.stop(atOnce);
    sources.forEach(source -> Thread.startVirtualThread(source.producer::close));
  }

  /** Sends one tenant's messages through its producer. */
  private final class Source {
    private final Member member;
    private final Producer producer;
    private final PayloadWriter writer;
    private final Stamp stamp = new Stamp();
    private final AtomicLong countedRequests = new AtomicLong();

    Source(Member member, ProducerOptions settings) {
      this.member = member;
      producer = member.pushClient().producer(settings);
      writer = new PayloadWriter(bench.filler, bench.options.get(RunOptions.PAYLOAD));
    }

    /** Synchronized, so that several pacers send in the order of the sequences. */
    synchronized void send(int partition, long dueNanos) throws InterruptedException {
      long base = bench.tracker.issue(member.index(), partition, bench.batch);
      var push = new Push(bench, member.index(), partition, base, dueNanos, bench.now());
      push.leave(dueNanos, stamp);
      if (partitionNames[partition] == null) {
        partitionNames[partition] = member.partitionName(partition);
      }
      for (stamp.sequence = base; stamp.sequence < base + bench.batch; stamp.sequence++) {
        stamp.confirmed = stamp.sequence - 1;
        var payload = writer.writeWhole(stamp);
        bench.meter.count(Counter.PAYLOAD_BYTES_PUSHED, payload.length, dueNanos);
        var sent = producer.send(member.queue(), partitionNames[partition], payload);
        var _ = sent.whenComplete(new Callback(this, push, stamp.sequence));
      }
    }

    void confirmed(Push push, long sequence, Receipt receipt, Throwable failure) {
      if (failure instanceof SendException e) {
        bench.meter.error("send", e.reason().name().toLowerCase(Locale.ROOT));
        var first = e.getCause() instanceof SendException earlier ? earlier : e;
        push.failed(1, first.getCause());
        producer.resume(member.queue(), partitionNames[push.partition()]);
      } else {
        push.accepted(sequence, receipt.status(), push.confirmed());
      }
      if (sequence == push.base() + bench.batch - 1) {
        long counted = countedRequests.get();
        long requests = producer.requests();
        if (requests > counted && countedRequests.compareAndSet(counted, requests)) {
          bench.meter.count(Counter.PUSH_REQUESTS, requests - counted, push.dueNanos());
        }
        inFlight.decrementAndGet();
      }
    }
  }

  /**
   * The completion callback of one send. Not a lambda, which the C1 compiler allocates by a call
   * into the JVM.
   */
  private record Callback(Source source, Push push, long sequence)
      implements BiConsumer<Receipt, Throwable> {
    @Override
    public void accept(Receipt receipt, Throwable failure) {
      source.confirmed(push, sequence, receipt, failure);
    }
  }
}
