package dev.queencell.broker.features.sqs;

import static dev.queencell.api.sqs.SqsError.INVALID_PARAMETER_VALUE;

import dev.queencell.api.sqs.SqsHeaders;
import dev.queencell.broker.api.http.LongPoll;
import dev.queencell.broker.api.http.SelectorExchange;
import dev.queencell.broker.api.message.Pops;
import dev.queencell.broker.engine.MessageLimits;
import dev.queencell.broker.engine.MessageLimits.Redrive;
import dev.queencell.broker.engine.PopRequest;
import dev.queencell.broker.engine.PopResult;
import dev.queencell.broker.engine.Received;
import dev.queencell.broker.engine.SqsCommands.SqsQueue;
import dev.queencell.broker.storage.Slice;
import dev.queencell.broker.storage.crypto.PayloadCipher;
import dev.queencell.broker.writer.calls.SqsCalls;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Handles SQS's {@code ReceiveMessage} as a pop of the default consumer group (see {@link Pops}). A
 * waiting receive survives a reload of the broker's state.
 *
 * <p>A receive is never refused for a temporary cause, since some workers stop for good after one
 * error. Instead it is delayed for at least a second and gets an empty response, here or from the
 * proxy. Does not block. Thread-safe.
 */
record Receives(SqsCalls calls, Pops pops, PayloadCipher cipher) {
  private static final Plural MESSAGES = Plural.list("Messages", "Message");
  private static final Plural ATTRIBUTE_NAMES =
      Plural.list("MessageAttributeNames", "MessageAttributeName");
  private static final Plural SYSTEM_NAMES =
      Plural.list("MessageSystemAttributeNames", "MessageSystemAttributeName");

  /** Bounds the attribute names of a receive, which stay in memory while the receive waits. */
  private static final int NAMES_MAX = 100;

  private static final int ATTEMPT_SECONDS = 300;
  private static final long HOLD_MS_MIN = 1_000;

  /** A pop is ended here when the engine has overrun its wait by this much. */
  private static final long OVERDUE_MS = 500;

  private static final int ABSENT = -1;

  void receive(ActionCall call, Parameters parameters) {
    new Receive(call, parameters).start();
  }

  private static List<String> names(Parameters parameters, Plural name) {
    var names = parameters.texts(name);
    if (names.size() > NAMES_MAX) {
      throw INVALID_PARAMETER_VALUE.because(name.json() + " has at most " + NAMES_MAX + " names.");
    }
    return names;
  }

  /** The serialised response of an SQS receive, and the number of messages in it. */
  private record Written(Result result, int messages) {}

  /**
   * The state and steps of one {@code ReceiveMessage} request. The steps run on the request's
   * executor.
   */
  private final class Receive {
    private final ActionCall call;
    private final String queueName;
    private final int messagesMax;
    private final int waitSeconds;
    private final int visibilitySeconds;
    private final String attemptId;
    private final List<String> attributeNames;
    private final List<String> systemNames;
    private final long startNanos = System.nanoTime();

    Receive(ActionCall call, Parameters parameters) {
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
    }

    void start() {
      var found = calls.find(call.tenant, queueName);
      if (found.isDone() || calls.isServing()) {
        call.exchange.then(found, this::begin, this::fail);
      } else {
        // Between terms the queue's ReceiveMessageWaitTimeSeconds is unknown.
        await(found, waitMs(Math.max(0, waitSeconds)), this::begin);
      }
    }

    private long waitMs(int seconds) {
      return Math.min(TimeUnit.SECONDS.toMillis(seconds), call.limit(SqsHeaders.WAIT_MS_MAX));
    }

    private long elapsedMs() {
      return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
    }

    /** Runs a step with a future's value, or responds without messages once the wait is over. */
    private <T> void await(CompletableFuture<T> future, long waitMs, Consumer<T> step) {
      long leftMs = Math.max(HOLD_MS_MIN, waitMs) - elapsedMs();
      LongPoll.of(call.exchange, future, TimeUnit.MILLISECONDS.toNanos(leftMs))
          .then(
              value -> {
                if (value == null) {
                  respondWithoutMessages();
                } else {
                  step.accept(value);
                }
              },
              this::fail);
    }

    private void holdFor(long waitMs) {
      await(new CompletableFuture<>(), waitMs, _ -> {});
    }

    private void begin(Optional<SqsQueue> found) {
      var queue = found.orElseThrow(() -> ActionCall.noSuchQueue(queueName));
      long waitMs =
          waitMs(
              waitSeconds == ABSENT ? Attribute.RECEIVE_WAIT_SECONDS.numberOf(queue) : waitSeconds);
      var leaseId = call.exchange.leaseId();
      if (pops.arePaused()) {
        holdFor(waitMs);
      } else if (attemptId == null || !queue.isFifo()) {
        pop(queue, waitMs, leaseId);
      } else {
        repeatOrPop(queue, waitMs, leaseId);
      }
    }

    private void repeatOrPop(SqsQueue queue, long waitMs, UUID leaseId) {
      // The lease id derives from the attempt id, so an attempt needs no state of its own.
      var attempt = queueName + " " + attemptId;
      var attemptLease = UUID.nameUUIDFromBytes(attempt.getBytes(StandardCharsets.UTF_8));
      var share = call.newResponseShare();
      call.exchange.then(
          calls.repeat(queue, attemptLease, leaseSeconds(queue), ATTEMPT_SECONDS, share),
          repeated -> {
            if (repeated.result().claims().isEmpty()) {
              share.close();
              pop(queue, waitMs, repeated.leaseIdFree() ? attemptLease : leaseId);
            } else {
              // A retry's messages are never released: the first response may have arrived.
              deliver(
                  queue,
                  repeated.result(),
                  body -> call.exchange.send(body.array(), body.length(), share, () -> {}),
                  share::close);
            }
          },
          failure -> {
            share.close();
            fail(failure);
          });
    }

    /** The visibility timeout; always explicit, as the engine's default lease is at least 1 s. */
    private int leaseSeconds(SqsQueue queue) {
      return visibilitySeconds == ABSENT
          ? Attribute.VISIBILITY_TIMEOUT.numberOf(queue)
          : visibilitySeconds;
    }

    private void pop(SqsQueue queue, long waitMs, UUID leaseId) {
      int batch = Math.clamp(call.limit(SqsHeaders.BATCH_MAX), 1, messagesMax);
      long leftMs = Math.max(0, waitMs - elapsedMs());
      var limits =
          new MessageLimits(
              call.limit(SqsHeaders.OPEN_MESSAGES_MAX),
              leaseSeconds(queue),
              false,
              Redrive.ofPolicy(queue.name(), queue.sqs()));
      var caller = call.exchange.caller();
      var pop =
          pops.start(
              call.exchange,
              PopRequest.ofMessages(
                  call.tenant, queueName, batch, leftMs, leaseId, caller, limits));
      if (leftMs > 0) {
        pop.endWaitAfter(leftMs + OVERDUE_MS);
      }
      pop.then(
          popped ->
              deliver(queue, popped, body -> pop.send(body.array(), body.length()), pop::abandon),
          this::fail);
    }

    /**
     * Responds with a result. A large one is serialised on a thread, not by the selector.
     *
     * @param popped null when the client has disconnected
     * @param send sends the response's body under the share that the result holds
     * @param giveUp runs when the response can't be serialised
     */
    private void deliver(SqsQueue queue, PopResult popped, Consumer<Slice> send, Runnable giveUp) {
      if (popped == null) {
        respondWithoutMessages();
        return;
      }
      var region = call.region();
      Executor thread =
          popped.bytes() > SelectorExchange.BODY_BYTES_MAX
              ? Thread::startVirtualThread
              : Runnable::run;
      call.exchange.then(
          CompletableFuture.supplyAsync(() -> write(queue, popped, region), thread),
          written -> {
            call.count(written.messages());
            forbidCaching();
            send.accept(call.finish(written.result()));
          },
          failure -> {
            giveUp.run();
            call.refuse(failure);
          });
    }

    /**
     * Decrypts, digests and escapes the messages. Any thread may run it: it ignores the exchange.
     */
    private Written write(SqsQueue queue, PopResult popped, String region) {
      var result = call.result(Math.toIntExact(popped.bytes() + 256));
      var messages = Received.of(popped, cipher::opened, calls.timeline());
      if (!messages.isEmpty()) {
        result.structures(
            MESSAGES,
            messages,
            one -> new Delivery(queue, one).write(region, result, attributeNames, systemNames));
      }
      return new Written(result, messages.size());
    }

    private void respondWithoutMessages() {
      forbidCaching();
      call.respond(call.result());
    }

    /** An HTTP cache must not deliver a receive's messages again. */
    private void forbidCaching() {
      call.exchange.responseHeader("Cache-Control", "no-store");
    }

    private void fail(RuntimeException failure) {
      if (ActionCall.isTemporary(failure) && !call.isRetriedForClient()) {
        holdFor(0);
      } else {
        call.refuse(failure);
      }
    }
  }
}
