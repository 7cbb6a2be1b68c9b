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
import java.util.Queue;

/**
 * Sends a load run's pushes one at a time: writes identity and timestamps into the messages, sends
 * them, and records each one's outcome from the response. A failure is counted by its kind and the
 * messages are dropped once no retry is left. Not thread-safe.
 */
final class Sender {
  private static final long RETRY_AFTER_MS = 50;

  /** What an item takes beside its payload, with short names and no transaction id. */
  private static final int ITEM_BYTES = 64;

  private static final int CAPACITY_BYTES_MAX = 1024 * 1024;

  private final Bench bench;
  private final PayloadWriter writer;
  private final int bodyBytes;
  private final Stamp stamp = new Stamp();

  /** The empty bodies that a load's senders share. A push that awaits its response holds none. */
  private final Queue<PushBatch> bodies;

  /** The payload bytes of the last body that was written. */
  private long writtenBytes;

  Sender(Bench bench, Queue<PushBatch> bodies) {
    this.bench = bench;
    this.bodies = bodies;
    int payloadBytes = bench.options.get(RunOptions.PAYLOAD, 1);
    writer = new PayloadWriter(bench.filler, payloadBytes);
    bodyBytes = Math.clamp((long) bench.batch * (payloadBytes + ITEM_BYTES), 0, CAPACITY_BYTES_MAX);
  }

  /** Blocks until the response; true when the server accepted the whole batch. */
  boolean send(QueenClient client, Push push, long readyNanos, int retries) {
    stamp.confirmed = bench.tracker.confirmedThrough(push.tenant(), push.partition());
    push.leave(readyNanos, stamp);
    var body = write(push.base(), bench.batch, "");
    bench.meter.count(Counter.PAYLOAD_BYTES_PUSHED, writtenBytes, push.dueNanos());
    // Decided before the message can be delivered, so that no other fault hits it.
    boolean again = bench.judge.takeDuplicatePush(stamp);
    var result = request(client, push, body, retries);
    boolean taken = result != null && settle(push, result, retries > 0);
    boolean lastAccepted = result != null && result.status(bench.batch - 1).accepted();
    if (again && !(lastAccepted && pushAgain(client))) {
      bench.judge.returnDuplicatePush();
    }
    return taken;
  }

  /** Fills a body, and leaves the stamp at its last message. */
  private PushBatch write(long first, int count, String idSuffix) {
    var member = bench.members.get(stamp.tenant);
    var partition = member.partitionName(stamp.partition);
    var kept = bodies.poll();
    var body = kept == null ? new PushBatch().withRoomFor(bodyBytes) : kept;
    writtenBytes = 0;
    for (int i = 0; i < count; i++) {
      stamp.sequence = first + i;
      int length = writer.write(stamp);
      var id = bench.transactionIds ? bench.transactionId(stamp).concat(idSuffix) : null;
      body.add(member.queue(), partition, id, writer.buffer(), 0, length);
      writtenBytes += length;
    }
    return body;
  }

  /** Null when the last attempt failed. */
  private PushResult request(QueenClient client, Push push, PushBatch body, int retries) {
    for (int attempt = 0; ; attempt++) {
      bench.meter.count(Counter.PUSH_REQUESTS, 1, push.dueNanos());
      try {
        return client.push(attempt == 0 ? body : write(push.base(), bench.batch, ""), bodies::add);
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
      return client.push(write(stamp.sequence, 1, "-again"), bodies::add).allAccepted();
    } catch (QueenException e) {
      bench.meter.error("push", e.kind());
      return false;
    }
  }
}
