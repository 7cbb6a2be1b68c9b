package dev.queencell.loader.run;

import dev.queencell.client.PushBatch;
import dev.queencell.client.PushResult;
import dev.queencell.client.PushStatus;
import dev.queencell.client.QueenClient;
import dev.queencell.client.QueenException;
import dev.queencell.loader.measure.Counter;
import dev.queencell.loader.payload.PayloadWriter;
import dev.queencell.loader.payload.Stamp;
import dev.queencell.platform.Interrupts;
import java.util.Locale;

/**
 * Sends a load run's pushes one at a time: writes identity and timestamps into the messages, sends
 * them, and records each one's outcome from the response. A failure is counted by its kind and the
 * messages are dropped once no retry is left. Not thread-safe.
 */
final class Sender {
  private static final long RETRY_AFTER_MS = 50;

  private final Bench bench;
  private final PayloadWriter writer;
  private final PushBodies bodies;
  private final Stamp stamp = new Stamp();

  Sender(Bench bench, PushBodies bodies) {
    this.bench = bench;
    this.bodies = bodies;
    writer = new PayloadWriter(bench.filler, bench.options.get(RunOptions.PAYLOAD, 1));
  }

  /** Blocks until the response; true when the server accepted the whole batch. */
  boolean send(QueenClient client, Push push, long readyNanos, int retries) {
    stamp.confirmed = bench.tracker.confirmedThrough(push.tenant(), push.partition());
    push.leave(readyNanos, stamp);
    stamp.sequence = push.base() + bench.batch - 1;
    // Decided before the message can be delivered, so that no other fault hits it.
    boolean again = bench.judge.takeDuplicatePush(stamp);
    var result = request(client, push, retries);
    boolean taken = result != null && settle(push, result, retries > 0);
    boolean lastAccepted = result != null && result.status(bench.batch - 1).accepted();
    if (again && !(lastAccepted && pushAgain(client))) {
      bench.judge.returnDuplicatePush();
    }
    return taken;
  }

  /** Fills a body, and leaves the stamp at its last message. Returns the payloads' bytes. */
  private long fill(PushBatch body, long first, int count, String idSuffix) {
    var member = bench.members.get(stamp.tenant);
    var partition = member.partitionName(stamp.partition);
    long bytes = 0;
    for (int i = 0; i < count; i++) {
      stamp.sequence = first + i;
      int length = writer.write(stamp);
      var id = bench.transactionIds ? bench.transactionId(stamp).concat(idSuffix) : null;
      body.add(member.queue(), partition, id, writer.buffer(), 0, length);
      bytes += length;
    }
    return bytes;
  }

  /** Null when the last attempt failed. */
  private PushResult request(QueenClient client, Push push, int retries) {
    for (int attempt = 0; ; attempt++) {
      bench.meter.count(Counter.PUSH_REQUESTS, 1, push.dueNanos());
      boolean isFirst = attempt == 0;
      try {
        return bodies.push(
            client,
            body -> {
              long bytes = fill(body, push.base(), bench.batch, "");
              bench.meter.count(Counter.PAYLOAD_BYTES_PUSHED, isFirst ? bytes : 0, push.dueNanos());
            });
      } catch (QueenException e) {
        bench.meter.error("push", e.kind());
        if (attempt == retries) {
          push.failed(bench.batch, e);
          return null;
        }
        Interrupts.sleep(RETRY_AFTER_MS);
      }
    }
  }

  private boolean settle(Push push, PushResult result, boolean retrying) {
    long now = push.confirmed();
    boolean all = true;
    for (int i = 0; i < result.size(); i++) {
      var status = result.status(i);
      // A retried push whose first attempt was stored after all is reported as a duplicate.
      if (status.accepted() || (status == PushStatus.DUPLICATE && retrying)) {
        push.accepted(push.base() + i, status, now);
      } else {
        push.failed(1, null);
        bench.meter.error("push", "status_" + status.name().toLowerCase(Locale.ROOT));
        all = false;
      }
    }
    return all;
  }

  /** The fault {@code dup-push}: the request's last message once more, as a request of its own. */
  private boolean pushAgain(QueenClient client) {
    try {
      return bodies.push(client, body -> fill(body, stamp.sequence, 1, "-again")).allAccepted();
    } catch (QueenException e) {
      bench.meter.error("push", e.kind());
      return false;
    }
  }
}
