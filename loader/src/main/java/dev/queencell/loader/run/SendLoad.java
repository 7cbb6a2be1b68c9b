package dev.queencell.loader.run;

import dev.queencell.client.Producer;
import dev.queencell.client.ProducerOptions;
import dev.queencell.client.PushStatus;
import dev.queencell.client.QueenException;
import dev.queencell.client.Receipt;
import dev.queencell.client.SendException;
import dev.queencell.loader.measure.Counter;
import dev.queencell.loader.measure.Series;
import dev.queencell.loader.options.Options;
import dev.queencell.loader.pace.Aim;
import dev.queencell.loader.pace.Schedule;
import dev.queencell.loader.payload.PayloadWriter;
import dev.queencell.loader.payload.Stamp;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A paced load whose messages go one by one through the client's {@link Producer}, one producer for
 * each tenant. Each message claims that all earlier ones of its partition come before it, so the
 * ledger checks the order of the sends.
 */
public final class SendLoad extends PacedLoad {
  private final Bench bench;
  private final List<Source> sources;

  private SendLoad(Bench bench, Options options, Schedule schedule, Aim aim) {
    super(bench, schedule, aim, options.get(RunOptions.PACERS));
    this.bench = bench;
    // The cap on sends in flight bounds the memory, so that a pacer never waits for the buffer.
    var settings =
        ProducerOptions.DEFAULTS
            .withBufferBytes(Long.MAX_VALUE)
            .withDeliveryTimeoutMs(
                ProducerOptions.DEFAULTS.lingerMs() + options.get(RunOptions.TIMEOUT));
    sources = bench.members().stream().map(member -> new Source(member, settings)).toList();
  }

  /** The paced load that the options ask for: of single sends, or of plain pushes. */
  public static PacedLoad ifAsked(Bench bench, Options options, Schedule schedule, Aim aim) {
    return options.get(RunOptions.SEND, false)
        ? new SendLoad(bench, options, schedule, aim)
        : new PacedLoad(bench, schedule, aim, options.get(RunOptions.PACERS));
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
  protected void stopped() {
    sources.forEach(source -> Thread.startVirtualThread(source.producer::close));
  }

  /** One tenant's sends. */
  private final class Source {
    private final Member member;
    private final Producer producer;
    private final Stamp stamp = new Stamp();
    private final PayloadWriter writer =
        new PayloadWriter(bench.filler(), bench.pushes().payloadBytes());
    private final AtomicLong countedRequests = new AtomicLong();

    Source(Member member, ProducerOptions settings) {
      this.member = member;
      producer = member.client().producer(settings);
      stamp.run = bench.run();
      stamp.tenant = member.index();
    }

    /** Synchronized, so that several pacers send in the order of the sequences. */
    synchronized void send(int partition, long dueNanos) throws InterruptedException {
      boolean steady = bench.window().contains(dueNanos);
      long sent = bench.now();
      bench.latencies().record(Series.LATENESS, sent - dueNanos, steady);
      stamp.partition = partition;
      stamp.base = bench.ledger().issue(member.index(), partition, bench.pushes().batch());
      stamp.scheduledMicros = bench.micros(dueNanos);
      stamp.sentMicros = bench.micros(sent);
      var name = member.partitionName(partition);
      long last = stamp.base + bench.pushes().batch() - 1;
      for (stamp.sequence = stamp.base; stamp.sequence <= last; stamp.sequence++) {
        long sequence = stamp.sequence;
        stamp.answered = sequence - 1;
        var payload = Arrays.copyOf(writer.buffer(), writer.write(stamp));
        bench.counters().add(Counter.PAYLOAD_BYTES_PUSHED, payload.length, steady);
        var _ =
            producer
                .send(member.queue(), name, payload)
                .whenComplete(
                    (receipt, failure) -> {
                      if (failure instanceof SendException e) {
                        failed(name, e);
                      } else {
                        accepted(partition, sequence, receipt, dueNanos, sent);
                      }
                      if (sequence == last) {
                        countRequests(steady);
                        ended();
                      }
                    });
      }
    }

    private void accepted(int partition, long sequence, Receipt receipt, long due, long sent) {
      long now = bench.now();
      boolean steady = bench.window().contains(due);
      bench.latencies().record(Series.PUSH, now - due, steady);
      bench.latencies().record(Series.PUSH_FROM_SEND, now - sent, steady);
      bench.ledger().accept(member.index(), partition, sequence);
      bench.counters().add(Counter.ACCEPTED, 1, bench.window().contains(now));
      if (receipt.status() == PushStatus.BUFFERED) {
        bench.ledger().tenant(member.index()).buffered(1);
      }
    }

    private void failed(String partition, SendException e) {
      bench.counters().error("send", e.reason().name().toLowerCase(Locale.ROOT));
      bench.counters().add(Counter.PUSH_FAILED, 1, bench.window().contains(bench.now()));
      var account = bench.ledger().tenant(member.index());
      var first = e.getCause() instanceof SendException earlier ? earlier : e;
      if (first.getCause() instanceof QueenException cause && Sender.isRefusal(cause)) {
        account.refused(1);
      } else {
        account.failed(1);
      }
      producer.resume(member.queue(), partition);
    }

    private void countRequests(boolean steady) {
      long counted = countedRequests.get();
      long requests = producer.requests();
      if (requests > counted && countedRequests.compareAndSet(counted, requests)) {
        bench.counters().add(Counter.PUSH_REQUESTS, requests - counted, steady);
      }
    }
  }
}
