package dev.queencell.client.internal.send;

import dev.queencell.client.PushStatus;
import dev.queencell.client.QueenException;
import dev.queencell.client.QueenStatusException;
import dev.queencell.client.SendException.Reason;
import dev.queencell.client.internal.http.Backoff;
import dev.queencell.client.internal.http.Refusals;
import dev.queencell.client.internal.http.Requests;
import dev.queencell.client.internal.http.Reuse;
import dev.queencell.client.internal.http.TransportClosedException;
import dev.queencell.client.internal.json.Codes;
import dev.queencell.client.internal.json.JsonBytes;
import dev.queencell.client.internal.json.PushBody;
import dev.queencell.client.internal.json.PushResponse;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/**
 * Pushes a producer's batches, and decides from each response how to retry. Thread-safe.
 *
 * <ul>
 *   <li>An error of the whole server or tenant: the push is retried after a wait.
 *   <li>A temporary error of one queue: its partitions back off, and their messages stay pending.
 *   <li>A refusal that a single message may have caused, or an upload that was too slow: the batch
 *       is split, and the halves are sent one after the other.
 * </ul>
 */
final class BatchSender {
  private static final Set<String> TEMPORARY =
      Set.of(Codes.IN_DOUBT, Codes.NOT_COMMITTED, Codes.QUEUE_FULL, Codes.SPOOL_FULL);

  private static final long REQUEST_MS_MIN = 2_000;

  /** A request for which callers wait is hedged after half of their time, or after this long. */
  private static final long SILENCE_MS_MAX = 10_000;

  private static final long STALE_SILENCE_MS_MAX = 1_000;

  /**
   * The speed at which an upload is expected, before its response is overdue. The client can't see
   * the progress of what it has handed to its kernel. This is half of what the proxy demands.
   */
  private static final long UPLOAD_BYTES_PER_SECOND_MIN = 32 * 1024;

  /** The messages of one push attempt, and the server's response. */
  private record Pushed(List<PendingMessage> messages, PushResponse response) {
    static final Pushed NOTHING =
        new Pushed(List.of(), PushResponse.parse(JsonBytes.ascii("[]"), 0));
  }

  private final Requests requests;

  /** Of the messages for which callers wait, one push is in flight at a time. */
  private final Alarm alarm = new Alarm();

  private final AtomicLong pushes = new AtomicLong();

  /** The most messages in a request, as far as refusals have revealed the plan's limit. */
  private final AtomicInteger burst = new AtomicInteger(Integer.MAX_VALUE);

  private volatile long storedNanos = System.nanoTime();

  BatchSender(Requests requests) {
    this.requests = requests;
  }

  long pushes() {
    return pushes.get();
  }

  /** When a message was last stored. */
  long storedNanos() {
    return storedNanos;
  }

  /** Settles every message, except those of the returned lanes, which back off. Never throws. */
  Set<Lane> deliver(List<PendingMessage> batch) {
    var backingOff = new HashSet<Lane>();
    try {
      deliver(batch, backingOff);
    } catch (InterruptedException | RuntimeException | Error e) {
      for (var message : batch) {
        if (!message.settled()) {
          message.outcomeUnknown |= !(e instanceof TransportClosedException);
          message.fail(Reason.ABORTED, "aborted", e);
        }
      }
    }
    return backingOff;
  }

  private void deliver(List<PendingMessage> batch, Set<Lane> backingOff)
      throws InterruptedException {
    int attempt = 0;
    for (var due = due(batch, backingOff); !due.isEmpty(); due = due(due, backingOff)) {
      if (due.size() > burst.get() || !attempt(due, backingOff, ++attempt)) {
        deliver(due.subList(0, due.size() / 2), backingOff);
        deliver(due.subList(due.size() / 2, due.size()), backingOff);
      }
    }
  }

  /** The messages that need an attempt now; fails those that may not be attempted again. */
  private List<PendingMessage> due(List<PendingMessage> batch, Set<Lane> backingOff) {
    var due = new ArrayList<PendingMessage>();
    long now = System.nanoTime();
    for (var message : batch) {
      if (message.settled() || backingOff.contains(message.lane)) {
        continue;
      }
      if (message.lane.halt != null) {
        message.failAsHalted();
      } else if (message.leftMs(now) <= 0) {
        message.fail(
            Reason.TIMED_OUT, "not delivered in " + message.timeoutMs + " ms", message.setback);
      } else {
        due.add(message);
      }
    }
    return due;
  }

  /** The longest remaining timeout of any message. */
  private static long leftMs(List<PendingMessage> batch) {
    long now = System.nanoTime();
    long mostMs = Long.MIN_VALUE;
    for (var message : batch) {
      mostMs = Math.max(mostMs, message.leftMs(now));
    }
    return mostMs;
  }

  /** Sends one request, and waits as its response demands; false when the batch must be halved. */
  private boolean attempt(List<PendingMessage> due, Set<Lane> backingOff, int attempt)
      throws InterruptedException {
    var batch = new ArrayList<PendingMessage>(due.size());
    for (var message : due) {
      if (message.enterRequest()) {
        batch.add(message);
      } else {
        message.fail(Reason.ABORTED, "withdrawn", null);
      }
    }
    if (batch.isEmpty()) {
      return true;
    }
    try {
      var pushed = batch.getFirst().isAwaited ? hedged(batch) : request(batch, Reuse.ANY);
      boolean isWhole = settle(pushed.messages, pushed.response, backingOff);
      batch.forEach(PendingMessage::leaveRequest);
      return isWhole;
    } catch (QueenException e) {
      for (var message : batch) {
        message.setback = e;
        message.outcomeUnknown |= e.outcomeUnknown();
        message.leaveRequest();
      }
      if (e instanceof QueenStatusException refusal) {
        return refused(batch, refusal, backingOff, attempt);
      }
      pause(batch, attempt, e);
      return true;
    }
  }

  private Pushed request(List<PendingMessage> batch, Reuse reuse) {
    pushes.incrementAndGet();
    long timeoutMs = Math.max(leftMs(batch), REQUEST_MS_MIN);
    Function<byte[], Pushed> parser =
        json -> new Pushed(batch, PushResponse.parse(json, batch.size()));
    try {
      return requests
          .reusing(reuse)
          .postOnce(PushBody.PATH, body(batch).closed(), timeoutMs, () -> {}, parser);
    } catch (QueenException e) {
      if (Refusals.isRateLimit(e)) {
        requests.warnings().rateLimited();
      }
      throw e;
    }
  }

  private Pushed hedged(List<PendingMessage> batch) {
    long uploadMs = PendingMessage.sizeBytes(batch) * 1000 / UPLOAD_BYTES_PER_SECOND_MIN;
    var hedging =
        new Hedging<Pushed>(
            alarm,
            () -> {
              var wanted = batch.stream().filter(PendingMessage::enterRequest).toList();
              wanted.forEach(message -> message.outcomeUnknown = true);
              return () -> wanted.isEmpty() ? Pushed.NOTHING : request(wanted, Reuse.NONE);
            },
            () -> Math.clamp(leftMs(batch) / 2, REQUEST_MS_MIN, SILENCE_MS_MAX) + uploadMs);
    Reuse withEarlyRepeatIfStale =
        isStale -> {
          if (isStale) {
            hedging.repeatAfter(Math.min(leftMs(batch) / 2, STALE_SILENCE_MS_MAX) + uploadMs);
          }
          return true;
        };
    return hedging.firstOutcome(() -> request(batch, withEarlyRepeatIfStale));
  }

  private boolean refused(
      List<PendingMessage> batch, QueenStatusException e, Set<Lane> backingOff, int attempt)
      throws InterruptedException {
    int status = e.status();
    if (batch.size() > 1 && e.reason().equals(Codes.TOO_MANY_MESSAGES)) {
      burst.accumulateAndGet(batch.size() / 2, Math::min);
      return false;
    }
    if (batch.size() > 1 && (status == 400 || status == 403 || status == 413)) {
      return false;
    }
    if (batch.size() > 1 && e.code().equals(Codes.REQUEST_TIMEOUT)) {
      return false;
    }
    if (e.code().equals(Codes.QUEUE_FULL)) {
      batch.forEach(message -> backingOff.add(message.lane));
    } else if (status == 408 || status == 429 || status >= 500) {
      pause(batch, attempt, e);
    } else {
      batch.forEach(message -> message.fail(Refusals.reasonOf(e), "refused", e));
    }
    return true;
  }

  private boolean settle(List<PendingMessage> batch, PushResponse result, Set<Lane> backingOff) {
    var statuses = result.statuses();
    var errors = result.failures();
    // A message that a later one of its partition has overtaken must not be sent again.
    Lane passed = null;
    var again = new boolean[batch.size()];
    for (int i = batch.size() - 1; i >= 0; i--) {
      if (statuses.get(i).accepted()) {
        passed = batch.get(i).lane;
      } else if (statuses.get(i) == PushStatus.FAILED) {
        again[i] = batch.get(i).lane != passed && TEMPORARY.contains(errors.get(i).code());
        batch.get(i).outcomeUnknown |= errors.get(i).code().equals(Codes.IN_DOUBT);
      }
    }
    if (!errors.isEmpty()
        && batch.size() > 1
        && errors.stream().allMatch(error -> error.code().equals(Codes.DATABASE_REFUSED))) {
      return false;
    }
    for (int i = 0; i < batch.size(); i++) {
      var message = batch.get(i);
      if (backingOff.contains(message.lane)) {
        continue;
      }
      if (again[i]) {
        message.setback = new IllegalStateException(errors.get(i).text());
        backingOff.add(message.lane);
      } else if (statuses.get(i) == PushStatus.FAILED) {
        var reason =
            errors.get(i).code().equals(Codes.BAD_REQUEST) ? Reason.INVALID : Reason.REFUSED;
        message.fail(reason, "refused: " + errors.get(i).text(), null);
      } else {
        storedNanos = System.nanoTime();
        message.succeed(statuses.get(i));
      }
    }
    return true;
  }

  private PushBody body(List<PendingMessage> batch) {
    var body = new PushBody();
    body.json.reserve(Math.toIntExact(PendingMessage.sizeBytes(batch)));
    var ids = new TransactionIds();
    for (var message : batch) {
      if (message.transactionId == null) {
        message.transactionId = ids.next();
      }
      var payload = message.payload;
      body.begin(message.key.queue(), message.key.partition()).raw(message.optionalFields);
      body.endMessage(message.transactionId, payload, 0, payload.length);
    }
    return body;
  }

  private void pause(List<PendingMessage> batch, int attempt, QueenException e)
      throws InterruptedException {
    Thread.sleep(Math.clamp(leftMs(batch), 0, Backoff.ofSendMs(attempt, e)));
  }
}
