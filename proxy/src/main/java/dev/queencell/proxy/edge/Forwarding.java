package dev.queencell.proxy.edge;

import dev.queencell.api.route.Operation;
import dev.queencell.http.Headers;
import dev.queencell.http.Status;
import dev.queencell.http.link.AnswerReceiver;
import dev.queencell.http.link.Call;
import dev.queencell.http.selector.ClientWatch;
import dev.queencell.http.server.HttpServer;
import dev.queencell.platform.HttpProblem;
import dev.queencell.proxy.edge.CallGate.Kind;
import dev.queencell.proxy.limit.Denial;
import dev.queencell.proxy.upstream.WaitingRoom;
import java.nio.ByteBuffer;

/**
 * Gets a broker's answer for one admitted request: decides when the next of its {@link Attempts}
 * goes out, and hands the end to its {@link Reply}. While the broker is away the request waits in
 * the {@link WaitingRoom}. A client that leaves takes its call with it, at the next write. The end
 * of a pop's client is passed on to the broker at once, as a half-close: the broker then takes no
 * message for the pop, and still sends those that it has acknowledged itself.
 *
 * <p>Serves one request, one step at a time, on the selector's thread.
 */
final class Forwarding implements AnswerReceiver {
  private final Edge edge;
  private final Exchange exchange;
  private final Reply reply;

  // The resources that the request holds until its answer begins.
  private Attempts attempts;
  private boolean hasParkedSlot;
  private boolean parked;
  private boolean hasPermit;
  private long permitAtNs;
  private ClientWatch watch;
  private ClientWatch disconnectCheck;

  private WaitingRoom.Ticket ticket;
  private Call call;
  private boolean cut;

  /** The client has ended its sending side, and may or may not read. Set by any thread. */
  private volatile boolean clientEnded;

  /** The refusal that cancelled a parked pop; null after a disconnect or at shutdown. */
  private HttpProblem cutReason;

  /** Gives back the lease of the answer, when that can't be written; null for no lease. */
  private Runnable returnLease;

  /** Null until the broker's answer begins. */
  private Relay answer;

  Forwarding(Edge edge, Exchange exchange, Reply reply, Attempts attempts) {
    this.edge = edge;
    this.exchange = exchange;
    this.reply = reply;
    this.attempts = attempts;
  }

  void begin() {
    reply.showLimits();
    guarded(exchange.waiting.waits() ? this::park : this::attempt);
  }

  private void park() {
    try {
      hasParkedSlot = exchange.limits.park();
    } catch (Denial denial) {
      if (!exchange.route.acksAndPops()) {
        throw denial;
      }
      AckAndPop.refusePop(edge, exchange, denial);
      attempts = attempts.anew();
      attempt();
      return;
    }
    parked = true;
    edge.parkedPops.add(exchange, reason -> onSelector(() -> cut(reason)));
    attempt();
  }

  /** Sends the request as soon as its broker is there and has a permit for it. */
  private void attempt() {
    if (ticket != null) {
      attempts.followCluster();
    }
    ticket = null;
    if (!parked) {
      // From here on the request is carried out even if its client disconnects.
      unwatch();
    }
    if (cut) {
      cancelled();
    } else if (edge.room.isGone(attempts.cell())) {
      failed(Trouble.UNREACHABLE, Refusals.brokerUnreachable());
    } else if (attempts.mayDouble()) {
      giveUp(Trouble.IN_DOUBT, Refusals.brokerBrokeOff());
    } else if (parked || attempts.uploads()) {
      // Long polls and streamed uploads take no permit: they would hold it for too long.
      send();
    } else if (edge.gate.tryEnter(lane())
        || edge.gate.enter(
            lane(),
            exchange.waitLeftMs(edge.policy),
            () -> onSelector(this::permitted),
            () -> onSelector(this::permitWaitExpired))) {
      permitted();
    }
  }

  private CallGate.Lane lane() {
    var kind = exchange.limits.pushItems() > 0 ? Kind.PUSH : Kind.OTHER;
    if (exchange.lists()) {
      kind = exchange.credential.session() == null ? Kind.LIST : Kind.LIST_OF_PERSON;
    }
    return new CallGate.Lane(exchange.cluster().id(), kind);
  }

  private void permitted() {
    hasPermit = true;
    permitAtNs = System.nanoTime();
    send();
  }

  private void permitWaitExpired() {
    giveUp(Trouble.SILENT, Refusals.brokerTimedOut());
  }

  private void send() {
    if (disconnectCheck == null && (parked || exchange.route.is(Operation.POP))) {
      disconnectCheck = exchange.http.checkDisconnect(this::noteClientEnd);
    }
    if (clientEnded) {
      cancelled();
      return;
    }
    call = attempts.call(attempts.timeoutMs(), this);
    call.send(exchange.http.selector());
  }

  /** A parked pop that is repeated waits for the rest of its timeout only. */
  @Override
  public void repeats() {
    attempts.noteBreak();
    if (parked) {
      attempts.repeat(call);
    }
  }

  /**
   * A try failed or is in doubt: waits for the broker if a retry is safe, else refuses the request.
   */
  private void failed(Trouble trouble, HttpProblem problem) {
    leaveGate();
    call = null;
    if (cut || clientEnded) {
      cancelled();
      return;
    }
    ticket =
        attempts.awaitBroker(
            trouble,
            () -> onSelector(this::attempt),
            () -> onSelector(() -> brokerWaitExpired(trouble, problem)));
    if (ticket == null) {
      giveUp(trouble, problem);
    } else if (attempts.endsWithClient()) {
      watchClient();
    }
  }

  /** The broker was away for as long as the request may wait. */
  private void brokerWaitExpired(Trouble trouble, HttpProblem problem) {
    ticket = null;
    if (parked) {
      leave();
      reply.nothing();
    } else {
      giveUp(trouble, problem);
    }
  }

  private void giveUp(Trouble trouble, HttpProblem problem) {
    Bill.unanswered(edge, exchange);
    if (exchange.route.is(Operation.ACK) && !attempts.uploads() && attempts.mayRepeat(trouble)) {
      new LateAcknowledgement(edge, attempts).await();
    }
    // A later try's refusal must not pass for the word that nothing was stored.
    throw attempts.mayHaveStored() && trouble != Trouble.SILENT
        ? Refusals.brokerBrokeOff()
        : problem;
  }

  private void cut(HttpProblem reason) {
    boolean left = ticket != null && ticket.leave();
    if (parked) {
      cut = true;
      cutReason = reason == null ? cutReason : reason;
      if (left) {
        cancelled();
      } else if (call != null) {
        call.cancel();
      }
    } else if (left) {
      Bill.unanswered(edge, exchange);
      leave();
      reply.abandon();
    }
  }

  private void cancelled() {
    if (!parked) {
      Bill.unanswered(edge, exchange);
    }
    leave();
    if (cutReason != null) {
      reply.refuse(cutReason);
    } else if (edge.parkedPops.isStopping()) {
      reply.nothing();
    } else {
      reply.abandon();
    }
  }

  @Override
  public void begins(int status, Headers headers, long lengthBytes) {
    leaveGate(Math.max(0, lengthBytes));
    var counter = Status.isSuccess(status) ? exchange.wire.counter(exchange, headers) : null;
    var bill = new Bill(edge, exchange, counter);
    bill.scanned(headers);
    bill.limited(headers);
    answer = new Relay(exchange, status, headers, lengthBytes, bill);
    returnLease = attempts.mayLease(status) ? attempts::returnLease : null;
    if (!answer.isInOnePiece()) {
      leave();
    }
  }

  @Override
  public void counted(int messages, int spooled) {
    answer.counted(messages, spooled);
  }

  @Override
  public void body(ByteBuffer bytes) {
    answer.take(bytes);
  }

  @Override
  public void piece(ByteBuffer bytes) {
    answer.borrow(bytes);
  }

  @Override
  public boolean more() {
    if (answer.isInOnePiece()) {
      return true;
    }
    if (crossesClientEnd()) {
      call.cancel();
      withhold();
      return false;
    }
    return answer.pass(call::resume, this::clientLeft);
  }

  /** Whether the broker leased the messages before it heard that the client has left. */
  private boolean crossesClientEnd() {
    return clientEnded
        && returnLease != null
        && !answer.isBegun()
        && !(exchange.route.acksAndPops() && answer.isInOnePiece() && !answer.hasMessages());
  }

  /** Gives the lease back, and answers without its messages. */
  private void withhold() {
    returnLease.run();
    leave();
    edge.metrics.clientGone();
    reply.nothing();
  }

  @Override
  public void ends() {
    if (answer.isRefusal()) {
      guarded(this::refused);
    } else if (answer.isInOnePiece() && answer.status() >= 400 && attempts.mayHaveStored()) {
      answer = null;
      guarded(() -> giveUp(Trouble.IN_DOUBT, Refusals.brokerBrokeOff()));
    } else if (crossesClientEnd()) {
      withhold();
    } else {
      if (clientEnded) {
        edge.metrics.clientGone();
      }
      leave();
      reply.complete(answer, this::giveBack);
    }
  }

  private void refused() {
    var refusal = answer.refusal();
    // No byte of the broker's refusal has reached the client.
    answer = null;
    failed(refusal.trouble(), refusal.problem());
  }

  @Override
  public void fails(AnswerReceiver.Failure failure) {
    if (reply.isOver()) {
      return;
    }
    if (answer != null && !answer.isInOnePiece()) {
      reply.breakOff(answer);
      return;
    }
    answer = null;
    guarded(
        () -> {
          switch (failure) {
            case CANCELLED -> cancelled();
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
    if (parked && !cut && attempts.hasBrokenTooOften()) {
      // A parked pop hardly caused the crashes, so it is answered as empty.
      brokerWaitExpired(Trouble.IN_DOUBT, Refusals.brokerBrokeOff());
    } else {
      failed(Trouble.IN_DOUBT, Refusals.brokerBrokeOff());
    }
  }

  private void clientLeft() {
    reply.clientLeft(answer);
    call.cancel();
    giveBack();
  }

  private void giveBack() {
    if (returnLease != null) {
      exchange.http.execute(returnLease);
    }
  }

  /** Releases the permit, the parked slot and the body, since no try follows. Idempotent. */
  private void leave() {
    attempts = null;
    leaveGate();
    unwatch();
    if (parked) {
      parked = false;
      edge.parkedPops.remove(exchange);
      exchange.limits.use().unpark(hasParkedSlot);
    }
  }

  private void watchClient() {
    if (watch == null) {
      watch = exchange.http.watch(this::noteClientEnd);
    }
  }

  private void noteClientEnd() {
    clientEnded = true;
    onSelector(
        () -> {
          if (call == null) {
            cut(null);
          } else {
            call.halfClose();
          }
        });
  }

  private void unwatch() {
    if (disconnectCheck != null) {
      disconnectCheck.close();
      disconnectCheck = null;
    }
    if (watch != null) {
      watch.close();
      watch = null;
    }
  }

  private void leaveGate() {
    leaveGate(0);
  }

  private void leaveGate(long answerBytes) {
    if (hasPermit) {
      hasPermit = false;
      edge.gate.leave(lane(), System.nanoTime() - permitAtNs, exchange.bytesIn + answerBytes);
    }
  }

  /** Hands a step from any thread to the selector's. */
  private void onSelector(Runnable step) {
    exchange.http.execute(() -> guarded(step));
  }

  private void guarded(Runnable step) {
    try {
      step.run();
    } catch (RuntimeException | Error e) {
      // Also after an OutOfMemoryError: the request's resources must be freed, and its client
      // answered.
      leave();
      reply.refuse(e);
    }
  }
}
