package dev.queencell.broker.sqs;

import static dev.queencell.api.sqs.SqsError.INVALID_PARAMETER_VALUE;

import dev.queencell.api.sqs.SqsHeaders;
import dev.queencell.broker.crypto.PayloadCipher;
import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.engine.MessageTerms;
import dev.queencell.broker.engine.MessageTerms.Redrive;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.PopResult;
import dev.queencell.broker.engine.PopTicket;
import dev.queencell.broker.engine.Received;
import dev.queencell.broker.engine.SqsCommands.SqsQueue;
import dev.queencell.broker.http.OwnerForward;
import dev.queencell.broker.http.Uuids;
import dev.queencell.broker.maintenance.Maintenance;
import dev.queencell.broker.share.TenantShares.Share;
import dev.queencell.broker.writer.SqsCalls;
import dev.queencell.http.selector.ClientWatch;
import dev.queencell.platform.Waits;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

/**
 * {@code ReceiveMessage}: a pop in queue mode. A receive that waits costs its ticket and its
 * connection, and waits on through a reload of the broker. Messages that don't get on the wire go
 * back to the engine.
 *
 * <p>A receive is never refused for a temporary cause, since some workers stop for good after one
 * refusal. It is held for at least a second and answered without messages, here or by the proxy.
 * Does not block. Thread-safe.
 */
final class Receives implements AutoCloseable {
  private static final Plural MESSAGES = Plural.list("Messages", "Message");
  private static final Plural ATTRIBUTE_NAMES =
      Plural.list("MessageAttributeNames", "MessageAttributeName");
  private static final Plural SYSTEM_NAMES =
      Plural.list("MessageSystemAttributeNames", "MessageSystemAttributeName");

  /** Bounds the attribute names of a receive, which stay in memory while the receive waits. */
  private static final int NAMES_MAX = 100;

  private static final int ATTEMPT_SECONDS = 300;
  private static final long HOLD_MS_MIN = 1_000;

  /** The front ends a pop itself when the engine has overrun the pop's wait by this much. */
  private static final long OVERDUE_MS = 500;

  private static final int ABSENT = -1;

  private final Engine engine;
  private final SqsCalls calls;
  private final Maintenance maintenance;
  private final PayloadCipher cipher;
  private final Waits waits = new Waits("sqs-receives");

  Receives(Engine engine, SqsCalls calls, Maintenance maintenance, PayloadCipher cipher) {
    this.engine = engine;
    this.calls = calls;
    this.maintenance = maintenance;
    this.cipher = cipher;
  }

  void receive(Call call, Parameters parameters) {
    new Receive(call, parameters).start();
  }

  private static List<String> names(Parameters parameters, Plural name) {
    var names = parameters.texts(name);
    if (names.size() > NAMES_MAX) {
      throw INVALID_PARAMETER_VALUE.because(name.json() + " has at most " + NAMES_MAX + " names.");
    }
    return names;
  }

  /** The answer of a receive, and the number of its messages. */
  private record Written(Result result, int messages) {}

  /** One receive. Whoever sets {@link #over} answers it, on the thread of its exchange. */
  private final class Receive {
    private final Call call;
    private final String queueName;
    private final int messagesMax;
    private final int waitSeconds;
    private final int visibilitySeconds;
    private final String attemptId;
    private final List<String> attributeNames;
    private final List<String> systemNames;
    private final long startNanos = System.nanoTime();
    private final AtomicBoolean over = new AtomicBoolean();

    /** The heap of the answer, from the engine's result until the client has taken it. */
    private final Share share;

    private volatile PopTicket ticket;
    private boolean isPopping;
    private Runnable endWait;
    private ClientWatch firstWatch;

    /** Guarded by this. */
    private ClientWatch longWatch;

    Receive(Call call, Parameters parameters) {
      this.call = call;
      queueName = call.queueName(parameters);
      messagesMax = parameters.number("MaxNumberOfMessages", 1, Batch.ENTRIES_MAX, 1);
      waitSeconds =
          parameters.number("WaitTimeSeconds", 0, Attribute.RECEIVE_WAIT_SECONDS.max, ABSENT);
      visibilitySeconds =
          parameters.number("VisibilityTimeout", 0, Attribute.VISIBILITY_TIMEOUT.max, ABSENT);
      attemptId = Sends.id(parameters, "ReceiveRequestAttemptId");
      attributeNames = names(parameters, ATTRIBUTE_NAMES);
      systemNames =
          Stream.concat(
                  names(parameters, SYSTEM_NAMES).stream(),
                  names(parameters, Plural.ATTRIBUTE_NAMES).stream())
              .toList();
      share = engine.shares().answers.open(call.tenant);
    }

    void start() {
      var found = calls.find(call.tenant, queueName);
      if (!found.isDone()) {
        // Between terms the queue's ReceiveMessageWaitTimeSeconds is unknown.
        holdFor(waitMs(Math.max(0, waitSeconds)));
      }
      call.then(
          found, queue -> begin(queue.orElseThrow(() -> Call.noSuchQueue(queueName))), this::fail);
    }

    private long waitMs(int seconds) {
      return Math.min(TimeUnit.SECONDS.toMillis(seconds), call.limit(SqsHeaders.WAIT_MS_MAX));
    }

    private long elapsedMs() {
      return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
    }

    /** Answers without messages after a time since the start, unless a pop is under way then. */
    private void holdFor(long waitMs) {
      waits.add(
          _ -> {
            if (elapsedMs() < Math.max(HOLD_MS_MIN, waitMs)) {
              return over.get();
            }
            call.exchange.execute(
                () -> {
                  if (!isPopping && claim()) {
                    answerNothing();
                  }
                });
            return true;
          });
    }

    private void begin(SqsQueue queue) {
      if (over.get()) {
        return;
      }
      long waitMs =
          waitMs(
              waitSeconds == ABSENT ? Attribute.RECEIVE_WAIT_SECONDS.numberOf(queue) : waitSeconds);
      var named = call.exchange.header(OwnerForward.LEASE_HEADER);
      var leaseId = named == null ? null : Uuids.parse(named);
      if (maintenance.popPaused()) {
        holdFor(waitMs);
      } else if (attemptId == null || !queue.isFifo()) {
        pop(queue, waitMs, leaseId);
      } else {
        // The lease id derives from the attempt id, so an attempt needs no state of its own.
        var attempt = queueName + " " + attemptId;
        var attemptLease = UUID.nameUUIDFromBytes(attempt.getBytes(StandardCharsets.UTF_8));
        call.then(
            calls.repeat(queue, attemptLease, leaseSeconds(queue), ATTEMPT_SECONDS),
            repeated -> {
              if (repeated.result().claims().isEmpty()) {
                pop(queue, waitMs, repeated.leaseIdFree() ? attemptLease : leaseId);
              } else {
                deliver(repeated.result());
              }
            },
            this::fail);
      }
    }

    /** The visibility timeout; always explicit, as the engine's default lease is at least 1 s. */
    private int leaseSeconds(SqsQueue queue) {
      return visibilitySeconds == ABSENT
          ? Attribute.VISIBILITY_TIMEOUT.numberOf(queue)
          : visibilitySeconds;
    }

    private void pop(SqsQueue queue, long waitMs, UUID leaseId) {
      if (over.get()) {
        return;
      }
      int batch = Math.clamp(call.limit(SqsHeaders.BATCH_MAX), 1, messagesMax);
      long leftMs = Math.max(0, waitMs - elapsedMs());
      var terms =
          new MessageTerms(
              call.limit(SqsHeaders.OPEN_MESSAGES_MAX),
              leaseSeconds(queue),
              false,
              Redrive.ofPolicy(queue.name(), queue.sqs()));
      var caller = call.exchange.caller();
      var started =
          engine.pop(
              PopRequest.ofMessages(call.tenant, queueName, batch, leftMs, leaseId, caller, terms));
      ticket = started;
      isPopping = true;
      // Takes over the answer's memory on the engine's thread, before the engine releases it.
      var _ = started.result().thenAccept(result -> share.resize(result.sharedBytes()));
      if (leftMs > 0) {
        endWait = started::endWait;
        maintenance.onPopPause(endWait);
        waits.add(_ -> checkWait(waitMs));
      }
      firstWatch = call.exchange.checkDisconnect(this::gone);
      call.then(started.result(), this::deliver, this::fail);
    }

    /** Watches a long poll's connection and ends an overdue poll; true once the receive is over. */
    private synchronized boolean checkWait(long waitMs) {
      if (!over.get() && longWatch == null) {
        longWatch = call.exchange.watch(this::gone);
      }
      if (!over.get() && elapsedMs() >= waitMs + OVERDUE_MS) {
        ticket.endWait();
      }
      return over.get();
    }

    /** Takes the right to answer, and ends the watches. */
    private boolean claim() {
      if (!over.compareAndSet(false, true)) {
        return false;
      }
      endWatches();
      return true;
    }

    private void endWatches() {
      if (endWait != null) {
        maintenance.forget(endWait);
      }
      if (firstWatch != null) {
        firstWatch.close();
      }
      synchronized (this) {
        if (longWatch != null) {
          longWatch.close();
        }
      }
    }

    /** Handles a disconnect. A client that has only half-closed gets an answer without messages. */
    private void gone() {
      if (over.compareAndSet(false, true)) {
        giveBack();
        call.exchange.execute(
            () -> {
              endWatches();
              answerNothing();
            });
      }
    }

    private void giveBack() {
      if (ticket != null) {
        ticket.cancel();
      }
      share.close();
    }

    private void deliver(PopResult popped) {
      if (!claim()) {
        return;
      }
      var region = call.region();
      Executor thread =
          popped.bytes() > SqsFront.SELECTOR_BODY_BYTES_MAX
              ? Thread::startVirtualThread
              : Runnable::run;
      call.then(
          CompletableFuture.supplyAsync(() -> write(popped, region), thread),
          written -> {
            call.count(written.messages());
            if (ticket != null && popped.sharedBytes() > 0) {
              ticket.copied();
            }
            answer(written.result());
          },
          failure -> {
            giveBack();
            call.refuse(failure);
          });
    }

    /** Decrypts, digests and escapes the messages. Leaves the exchange alone, so any thread may. */
    private Written write(PopResult popped, String region) {
      var result = call.result(Math.toIntExact(popped.bytes() + 256));
      var messages = Received.of(popped, cipher::opened);
      if (!messages.isEmpty()) {
        result.structures(
            MESSAGES,
            messages,
            one -> new Delivery(queueName, one).write(region, result, attributeNames, systemNames));
      }
      return new Written(result, messages.size());
    }

    private void answerNothing() {
      answer(call.result());
    }

    private void answer(Result result) {
      // An HTTP cache must not deliver these messages again.
      call.exchange.answerHeader("Cache-Control", "no-store");
      call.answer(result, share, this::giveBack);
    }

    private void fail(RuntimeException failure) {
      if (Call.isTemporary(failure) && !call.isRetriedForClient()) {
        isPopping = false;
        holdFor(0);
      } else if (claim()) {
        giveBack();
        call.refuse(failure);
      }
    }
  }

  @Override
  public void close() {
    waits.close();
  }
}
