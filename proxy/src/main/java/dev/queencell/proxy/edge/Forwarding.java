package dev.queencell.proxy.edge;

import dev.queencell.api.route.Operation;
import dev.queencell.http.Headers;
import dev.queencell.http.link.Call;
import dev.queencell.http.link.ResponseReceiver;
import dev.queencell.http.selector.ClientWatch;
import dev.queencell.http.server.HttpServer;
import dev.queencell.platform.HttpProblem;
import dev.queencell.proxy.edge.InFlightWindow.Step;
import dev.queencell.proxy.upstream.OutageQueue;
import java.nio.ByteBuffer;

/**
 * The state machine that forwards one admitted request to a broker. It sends and retries the
 * request as its retry policy ({@link Attempts}) allows, and has {@link Reply} send the outcome to
 * the client. While the broker is unavailable, the request waits in the {@link OutageQueue}.
 *
 * <p>If the client disconnects, the broker call is cancelled at the next write. For a pop, the
 * disconnect is passed to the broker at once, as a half-close: the broker then takes no more
 * messages for the pop, but still sends those that it has auto-acknowledged.
 *
 * <p>One instance per request, confined to the selector's thread.
 */
final class Forwarding implements ResponseReceiver {
  /**
   * The stage that a forwarded request has reached, with the resources that it holds there. Only
   * {@link #enter} changes it.
   */
  private sealed interface State {}

  private enum Phase implements State {
    ADMITTED,
    AWAITS_PLACE,
    /** The request holds nothing, and late callbacks are ignored. */
    OVER
  }

  private record AwaitsBroker(OutageQueue.Ticket ticket) implements State {}

  private record Sent(Call call) implements State {}

  private record Responding(Call call, Relay response) implements State {}

  private static final ClientWatch NO_WATCH = () -> {};

  /** How long a stopping proxy waits for the broker's response to a long poll that it has ended. */
  private static final long LAST_RESPONSE_MS = 3_000;

  /**
   * How long a long poll keeps a large body in any case, for a retry after a broker's prompt
   * refusal.
   */
  private static final long BODY_KEPT_MS = 250;

  private final Edge edge;
  private final ProxyExchange exchange;
  private final Reply reply;
  private final Attempts attempts;

  private State state = Phase.ADMITTED;
  private ClientWatch watch = NO_WATCH;

  /** The client has half-closed its connection, and may or may not read. Set by any thread. */
  private volatile boolean clientEnded;

  /** The proxy is stopping, so this long poll must return now. */
  private boolean isWaitEnded;

  Forwarding(ProxyExchange exchange, Reply reply, byte[] body) {
    this.edge = exchange.edge;
    this.exchange = exchange;
    this.reply = reply;
    this.attempts = new Attempts(exchange, body);
  }

  void begin() {
    if (isParked()) {
      edge.parkedPops.add(
          exchange, reason -> onSelector(reason == null ? this::endWait : () -> cut(reason)));
    }
    guarded(this::attempt);
  }

  /** Changes the state, and releases the resources that the new state does not need. */
  private void enter(State next) {
    boolean isBetweenTries = state == Phase.ADMITTED || state instanceof AwaitsBroker;
    boolean isAllowed =
        switch (next) {
          case Sent _ -> isBetweenTries || state == Phase.AWAITS_PLACE;
          case Responding _ -> state instanceof Sent;
          case AwaitsBroker _ -> state != Phase.OVER;
          case Phase _ -> next == Phase.OVER || (next == Phase.AWAITS_PLACE && isBetweenTries);
        };
    if (!isAllowed) {
      throw new IllegalStateException("a request can't go from " + state + " to " + next);
    }
    var before = state;
    state = next;
    var response = next instanceof Responding responding ? responding.response : null;
    if (before instanceof AwaitsBroker waiting) {
      waiting.ticket.leave();
    } else if (before instanceof Responding responded) {
      exchange.place.leave(bodyBytes(), responded.response.receivedBytes());
    } else if (next instanceof AwaitsBroker) {
      exchange.place.leave();
    } else if (response != null && !response.isBuffered()) {
      exchange.place.streams(response.announcedBytes());
    }
    // A buffered response may turn out to be a refusal, after which a retry follows.
    if (next == Phase.OVER || (response != null && !response.isBuffered())) {
      watch.close();
      if (exchange.limits.unpark()) {
        edge.parkedPops.remove(exchange);
      }
      if (attempts.waitsWithCountedBody()) {
        // The timer of releaseBodySoon outlives the request.
        attempts.releaseBody();
      }
    }
  }

  private boolean isParked() {
    return exchange.limits.isParked();
  }

  /** Sends the request as soon as its broker is available and the window has a place for it. */
  private void attempt() {
    if (state instanceof AwaitsBroker) {
      attempts.followCluster();
      // Once it is sent, a push is carried out even if its client disconnects.
      watch.close();
    }
    if (edge.outageQueue.isGone(attempts.cell())) {
      failed(Trouble.UNREACHABLE, Refusals.brokerUnreachable());
    } else if (attempts.mayDouble()) {
      giveUp(Trouble.IN_DOUBT, Refusals.brokerBrokeOff());
    } else if (exchange.place.tryEnter(step(), bodyBytes())) {
      sendUnlessAbandoned();
    } else {
      awaitPlace();
    }
  }

  private Step step() {
    if (attempts.uploads()) {
      return Step.TRANSFER;
    }
    return isParked() ? Step.LONG_POLL : Step.CALL;
  }

  private long bodyBytes() {
    return attempts.uploads() ? exchange.expectedBodyBytes() : attempts.bytesInMemory();
  }

  private void awaitPlace() {
    enter(Phase.AWAITS_PLACE);
    attempts.noteDelay();
    exchange.place.await(
        exchange.leftMs(),
        () -> onSelector(this::sendUnlessAbandoned),
        () -> onSelector(() -> giveUp(Trouble.REFUSED, Refusals.overloaded())));
  }

  /**
   * Drops a request whose client has closed during a long wait for the window. Otherwise a full
   * cell would spend its time on such requests, while their clients' retries wait and time out too.
   */
  private void sendUnlessAbandoned() {
    if (exchange.place.hasWaitedLong() && attempts.endsWithClient()) {
      exchange.http.probeClient(hasEnded -> guarded(hasEnded ? () -> cancel(null) : this::send));
    } else {
      send();
    }
  }

  private void send() {
    var call = attempts.call(attempts.timeoutMs(), this);
    enter(new Sent(call));
    if (isParked() || exchange.route.is(Operation.POP)) {
      watchClient();
    }
    if (clientEnded) {
      cancel(null);
    } else {
      (isWaitEnded ? call.halfClose() : call).send(exchange.http.selector());
      releaseBodySoon(call);
    }
  }

  /**
   * A long poll keeps its acknowledgements for a retry after a broker's crash, unless memory is
   * short: then they would hold up other requests.
   */
  private void releaseBodySoon(Call call) {
    if (attempts.waitsWithCountedBody()) {
      exchange.after(BODY_KEPT_MS, () -> releaseBody(call));
    }
  }

  private void releaseBody(Call call) {
    if (state instanceof Sent sent && sent.call.equals(call) && exchange.share.isShort()) {
      if (call.releaseBody()) {
        attempts.releaseBody();
      } else {
        releaseBodySoon(call);
      }
    }
  }

  /** A parked pop that is repeated waits for the rest of its timeout only. */
  @Override
  public void repeats() {
    attempts.noteBreak();
    if (state instanceof Sent sent && isParked()) {
      attempts.repeat(sent.call);
    }
  }

  /**
   * An attempt failed or is in doubt: waits for the broker if a retry is safe, else refuses the
   * request.
   */
  private void failed(Trouble trouble, HttpProblem problem) {
    if (clientEnded || isWaitEnded) {
      cancel(null);
      return;
    }
    if (attempts.isBodyReleased()) {
      giveUp(trouble, AckAndPop.unconfirmed());
      return;
    }
    var ticket =
        attempts.awaitBroker(
            trouble,
            () -> onSelector(this::attempt),
            () -> onSelector(() -> brokerWaitExpired(trouble, problem)));
    if (ticket == null) {
      giveUp(trouble, problem);
      return;
    }
    enter(new AwaitsBroker(ticket));
    if (attempts.endsWithClient()) {
      watchClient();
    }
  }

  /** The request has timed out waiting for an unavailable broker. */
  private void brokerWaitExpired(Trouble trouble, HttpProblem problem) {
    if (isParked()) {
      enter(Phase.OVER);
      reply.nothing();
    } else {
      giveUp(trouble, problem);
    }
  }

  private void giveUp(Trouble trouble, HttpProblem problem) {
    enter(Phase.OVER);
    Bill.withoutResponse(exchange);
    if (exchange.route.is(Operation.ACK) && !attempts.uploads() && attempts.mayRepeat(trouble)) {
      new LateAcknowledgement(edge, attempts).await();
    }
    // The refusal of a later attempt would wrongly imply that nothing was stored.
    boolean isInDoubt = attempts.mayHaveStored() && trouble != Trouble.SILENT;
    reply.refuse(isInDoubt ? Refusals.brokerBrokeOff() : problem);
  }

  /**
   * Has the broker respond to a long poll now. Cancelling the call would lose messages that are on
   * their way, and the outcome of the request's acknowledgements.
   */
  private void endWait() {
    if (isParked()) {
      isWaitEnded = true;
      exchange.after(LAST_RESPONSE_MS, () -> guarded(() -> cut(null)));
      passOnClientEnd();
    }
  }

  /** Ends a parked pop whose key is no longer authorised, or whose proxy is stopping. */
  private void cut(HttpProblem reason) {
    if (isParked()) {
      var call = openCall();
      if (call != null) {
        call.cancel();
      }
      cancel(reason);
    }
  }

  /** Ends the request without the broker's response; the reason is null unless it is refused. */
  private void cancel(HttpProblem reason) {
    boolean wasParked = isParked();
    enter(Phase.OVER);
    if (reason != null) {
      reply.refuse(reason);
    } else if (wasParked && edge.parkedPops.isStopping()) {
      reply.nothing();
    } else {
      if (!wasParked) {
        Bill.withoutResponse(exchange);
      }
      reply.abandon();
    }
  }

  /** The call in flight at the broker; null for none. */
  private Call openCall() {
    return switch (state) {
      case Sent sent -> sent.call;
      case Responding responding -> responding.call;
      case AwaitsBroker _, Phase _ -> null;
    };
  }

  @Override
  public void begins(int status, Headers headers, long lengthBytes) {
    if (state instanceof Sent sent) {
      var bill = Bill.of(exchange, status, headers);
      enter(new Responding(sent.call, new Relay(exchange, status, headers, lengthBytes, bill)));
    }
  }

  @Override
  public void counted(int messages, int spooled) {
    if (state instanceof Responding responding) {
      responding.response.bill.stated(messages, spooled);
    }
  }

  @Override
  public void body(ByteBuffer bytes) {
    if (state instanceof Responding responding) {
      responding.response.take(bytes);
    }
  }

  @Override
  public void chunk(ByteBuffer bytes) {
    if (state instanceof Responding responding) {
      responding.response.borrow(bytes);
    }
  }

  @Override
  public boolean more() {
    if (!(state instanceof Responding(var call, var response))) {
      return false;
    }
    if (response.isBuffered()) {
      return true;
    }
    if (crossesClientEnd(response)) {
      call.cancel();
      withhold();
      return false;
    }
    return response.pass(call::resume, () -> clientLeft(call, response));
  }

  /** Whether the broker leased the messages before the client's disconnect reached it. */
  private boolean crossesClientEnd(Relay response) {
    return clientEnded
        && attempts.mayLease(response.status())
        && !response.isBegun()
        && !(exchange.route.acksAndPops() && response.isEmpty());
  }

  /** Releases the lease, and responds without its messages. */
  private void withhold() {
    attempts.returnLease();
    enter(Phase.OVER);
    edge.metrics.clientGone();
    reply.nothing();
  }

  @Override
  public void ends() {
    if (!(state instanceof Responding(_, var response))) {
      return;
    }
    var denial = response.denial();
    if (response.isRefusal()) {
      var refusal = response.refusal();
      guarded(() -> failed(refusal.trouble(), refusal.problem()));
    } else if (response.isBuffered() && response.status() >= 400 && attempts.mayHaveStored()) {
      guarded(() -> giveUp(Trouble.IN_DOUBT, Refusals.brokerBrokeOff()));
    } else if (denial != null) {
      enter(Phase.OVER);
      exchange.limits.refusedByBroker(denial.reason());
      new Inspection(exchange).hintAtCancelling();
      reply.refuse(denial);
    } else if (exchange.isRefusedIfEmpty && response.isEmpty()) {
      enter(Phase.OVER);
      reply.refuse(exchange.limits.noSlot());
    } else if (crossesClientEnd(response)) {
      withhold();
    } else {
      if (clientEnded) {
        edge.metrics.clientGone();
      }
      enter(Phase.OVER);
      reply.complete(response, () -> giveBack(response));
    }
  }

  @Override
  public void fails(ResponseReceiver.Failure failure) {
    if (state instanceof Responding(_, var response) && !response.isBuffered()) {
      enter(Phase.OVER);
      reply.breakOff(response);
      return;
    }
    guarded(() -> {
      switch (failure) {
        case CANCELLED -> cancel(null);
        case UNREACHABLE -> failed(Trouble.UNREACHABLE, Refusals.brokerUnreachable());
        case BROKEN -> brokeOff();
        case CUT_SHORT ->
            throw exchange.http.hasBodyTimedOut()
                ? HttpServer.bodyTimedOut()
                : Refusals.bodyCutShort();
        case TIMED_OUT -> failed(Trouble.SILENT, Refusals.brokerTimedOut());
      }
    });
  }

  private void brokeOff() {
    attempts.noteBreak();
    if (isParked() && attempts.hasBrokenTooOften()) {
      // A parked pop is unlikely to have caused the crashes, so it gets an empty response.
      brokerWaitExpired(Trouble.IN_DOUBT, Refusals.brokerBrokeOff());
    } else {
      failed(Trouble.IN_DOUBT, Refusals.brokerBrokeOff());
    }
  }

  private void clientLeft(Call call, Relay response) {
    enter(Phase.OVER);
    reply.clientLeft(response);
    call.cancel();
    giveBack(response);
  }

  /** Releases the lease of a response that could not be written. */
  private void giveBack(Relay response) {
    if (attempts.mayLease(response.status())) {
      exchange.http.execute(attempts::returnLease);
    }
  }

  private void watchClient() {
    watch =
        exchange.http.watch(() -> {
          clientEnded = true;
          onSelector(this::passOnClientEnd);
        });
  }

  /** A request that is queued for the window handles the disconnect when it gets its place. */
  private void passOnClientEnd() {
    var call = openCall();
    if (call != null) {
      call.halfClose();
    } else if (state instanceof AwaitsBroker || isWaitEnded) {
      cancel(null);
    }
  }

  /** Hands a step from any thread to the selector's. */
  private void onSelector(Runnable step) {
    exchange.http.execute(() -> guarded(step));
  }

  /**
   * Runs a step unless the request has ended. A step that throws ends the request with an error
   * response.
   */
  private void guarded(Runnable step) {
    try {
      if (state != Phase.OVER) {
        step.run();
      }
    } catch (RuntimeException | Error e) {
      enter(Phase.OVER);
      reply.refuse(e);
    }
  }
}
