package dev.queencell.loader.pipeline;

import dev.queencell.client.AckBatch;
import dev.queencell.client.AckStatus;
import dev.queencell.client.PopRequest;
import dev.queencell.client.PopResult;
import dev.queencell.client.PushBatch;
import dev.queencell.client.PushStatus;
import dev.queencell.client.QueenException;
import dev.queencell.loader.account.Cause;
import dev.queencell.loader.account.Place;
import dev.queencell.loader.measure.LineFile;
import dev.queencell.loader.run.Bench;
import dev.queencell.loader.run.Member;
import dev.queencell.loader.run.PollingWorker;
import dev.queencell.platform.Interrupts;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/**
 * A consumer of one stage of the simulated hotel pipeline. It pops, and for the batch of each
 * property (hotel) simulates work, pushes the derived messages as one batch, and then acks. A
 * failed push is retried with the same deduplication keys until it is accepted or the run ends. The
 * batch is acked only after that, so nothing is lost; an unacked batch is redelivered.
 *
 * <p>With {@code -gather} the properties of a pop are processed in parallel, and share the push and
 * the ack.
 */
final class StageWorker extends PollingWorker {
  private static final long BACKOFF_MS = 100;

  private final Pipeline pipeline;
  private final Stage stage;
  private final LineFile log;
  private final AckBatch acks;
  private final PushBatch derived = new PushBatch();

  private final boolean gather;

  /** The places of the derived messages, in their order. */
  private final List<Place> events = new ArrayList<>();

  StageWorker(
      Bench bench, Member member, PopRequest pop, Pipeline pipeline, Stage stage, LineFile log) {
    super(bench, member, pop);
    this.log = log;
    this.pipeline = pipeline;
    this.stage = stage;
    gather = bench.options.get(CmOptions.GATHER);
    acks = new AckBatch(stage.group());
  }

  @Override
  protected void handle(PopResult popped) {
    long received = bench.now();
    int to;
    for (int from = 0; from < popped.size(); from = to) {
      to = gather ? popped.size() : endOfPartition(popped, from);
      process(popped, from, to, received);
    }
  }

  /** A part of a pop that holds whole batches of properties. */
  private void process(PopResult popped, int from, int to, long received) {
    derived.clear();
    events.clear();
    acks.clear();
    for (int i = from; i < to; i++) {
      var message = popped.message(i);
      acks.add(message, AckStatus.COMPLETED);
      var place = read(message);
      if (place == null) {
        continue;
      }
      account(received, message.payloadLength());
      if (!stage.isFinal()) {
        derived.add(
            stage.next(),
            member.partitionName(stamp.partition),
            bench.transactionId(stamp),
            message.payloadBuffer(),
            message.payloadOffset(),
            message.payloadLength());
        events.add(place);
      }
    }
    work(popped, from, to);
    if (events.isEmpty() || pushOn()) {
      ack(acks, acks.size());
    }
  }

  private void account(long received, int bytes) {

    if (!stage.account().accepts(stamp.partition, stamp.sequence)) {
      bench.meter().error("consumer", "never_issued");
      return;
    }
    boolean first = stage.account().deliver(stamp.partition, stamp.sequence);
    log.write(stamp.partition + " " + stamp.sequence);
    if (!first || stage.counts()) {
      delivered(first, bytes, received);
    }
  }

  /** Each property draws its own time, and the slowest ends the work. */
  private void work(PopResult popped, int from, int to) {
    int least = bench.options.get(CmOptions.WORK_MIN_MS);
    int most = bench.options.get(CmOptions.WORK_MAX_MS);
    long workMs = 0;
    for (int i = from; i < to; i = endOfPartition(popped, i)) {
      long drawn = ThreadLocalRandom.current().nextLong(least, Math.max(least, most) + 1L);
      workMs = Math.max(workMs, drawn);
    }
    Interrupts.sleep(workMs);
  }

  /** False when the run ended before the batch was accepted. */
  private boolean pushOn() {
    while (true) {
      try {
        var result = member.client().push(derived);
        boolean all = true;
        for (int i = 0; i < events.size(); i++) {
          boolean there = result.status(i).accepted() || result.status(i) == PushStatus.DUPLICATE;
          all &= there;
          if (there) {
            var event = events.get(i);
            pipeline.produced.get(stage.next()).accepted(event.partition(), event.sequence());
          }
        }
        if (all) {
          return true;
        }
        bench.meter().error("push_on", "status_failed");
      } catch (QueenException e) {
        bench.meter().error("push_on", e.kind());
        if (!bench.transactionIds && e.outcomeUnknown()) {
          // Without deduplication the next attempt may store it twice.
          account.caused(Cause.ACKS_FAILED, events.size());
        }
      }
      if (stopped) {
        account.caused(Cause.ACKS_FAILED, events.size());
        return false;
      }
      pause(BACKOFF_MS);
    }
  }
}
