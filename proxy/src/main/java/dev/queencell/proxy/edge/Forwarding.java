package dev.queencell.proxy.edge;

import dev.queencell.http.HttpProblem;
import dev.queencell.http.link.AnswerReceiver;
import dev.queencell.http.link.Call;
import dev.queencell.http.link.Upload;
import dev.queencell.http.selector.ClientWatch;
import dev.queencell.http.server.HttpExchange;
import dev.queencell.proxy.route.Route;
import dev.queencell.proxy.route.RouteClassifier;
import dev.queencell.proxy.upstream.BrokerAddress;
import dev.queencell.proxy.upstream.WaitingRoom;
import java.nio.ByteBuffer;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpStatus;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries one judged request to its broker and has the answer {@link Relay relayed}. While the
 * broker is away it waits in the {@link WaitingRoom}. A client that leaves takes its call with it:
 * at once while its pop is parked, at the next write otherwise.
 *
 * <p>Serves one request, one step at a time, on the selector's thread.
 */
final class Forwarding implements AnswerReceiver {
  private static final Logger LOG = LoggerFactory.getLogger(Forwarding.class);

  /** A request that broke off before it could be judged has no code in the contract. */
  private static final String CODE_OF_BROKEN_REQUEST = "bad_request";

  private static final byte[] NOTHING = new byte[0];
  private static final int NO_CONTENT = 204;

  private final BrokerRoutes.Parts parts;
  private final HttpExchange http;
  private final Exchange exchange;
  private final String label;

  // What it holds until its answer begins.
  private boolean parkedOwn;
  private boolean parked;
  private boolean gated;
  private ClientWatch watch;

  private Attempts attempts;

  /** Null when the client still sends it, see {@link #upload}. */
  private byte[] body;

  private Upload upload;
  private WaitingRoom.Ticket ticket;
  private Trouble trouble;
  private HttpProblem problem;
  private boolean cut;

  private BrokerAddress owner;
  private Call call;

  /** Null until the broker's answer begins. */
  private Relay answer;

  private boolean over;

  Forwarding(BrokerRoutes.Parts parts, Exchange exchange) {
    this.parts = parts;
    this.http = exchange.http();
    this.exchange = exchange;
    this.label = exchange.route().routeClass().label();
  }

  /** Forwards it with a body that is in memory. */
  void begin(byte[] read) {
    body = read;
    begin();
  }

  /** Forwards it with a body that its client still sends. */
  void begin(Upload sent) {
    upload = sent;
    begin();
  }

  private void begin() {
    exchange.showLimits();
    attempts = new Attempts(parts.policy(), exchange, parts.gatekeeper()::newest);
    if (attempts.waits()) {
      parkedOwn = parts.quota().park(exchange.pass());
      parked = true;
      parts.waiting().add(exchange, this::cutSoon);
    }
    attempt();
  }

  /** Sends it, as soon as its broker is there and has a permit for it. */
  private void attempt() {
    if (ticket != null) {
      attempts.followCluster();
    }
    ticket = null;
    if (!parked) {
      // From here on it may be carried out, whoever waits for it.
      unwatch();
    }
    if (cut) {
      cancelled();
    } else if (parts.room().isGone(attempts.cell())) {
      failed(Trouble.UNREACHABLE, Refusals.brokerUnreachable());
    } else if (parked || upload != null) {
      // Whoever waits for messages, or is paced by its client, would keep others from a permit.
      send();
    } else if (parts
        .gate()
        .enter(
            exchange.pushItems() > 0,
            () -> http.execute(() -> guarded(this::permitted)),
            () -> http.execute(() -> guarded(this::late)))) {
      permitted();
    }
  }

  private void permitted() {
    gated = true;
    send();
  }

  private void late() {
    Bill.unanswered(parts.meter(), exchange);
    throw Refusals.brokerTimedOut();
  }

  private void send() {
    owner = parts.room().ownerAt(attempts.cell());
    boolean repeatable = exchange.reads() && upload == null;
    call =
        parts
            .brokers()
            .call(owner.host(), owner.port(), request(), repeatable, attempts.timeoutMs(), this);
    if (upload != null) {
      call.with(upload);
    } else if (isBodyApart()) {
      call.with(body);
    }
    if (exchange.method().equals("HEAD")) {
      call.forHead();
    }
    if (!BrokerRoutes.isFrequent(exchange.route())) {
      call.overHttp();
    }
    call.send(http.selector());
  }

  /** The head of the next try, and its body unless that is sent apart. */
  private ByteBuffer request() {
    if (!isBodyApart()) {
      return attempts.head(owner, body).end(body, !exchange.reads());
    }
    var head = attempts.head(owner, NOTHING);
    if (upload != null) {
      upload.announce(head::header);
    } else {
      head.header("Content-Length", Integer.toString(body.length));
    }
    return head.end(NOTHING, false);
  }

  private boolean isBodyApart() {
    return upload != null || body.length > Relay.ONE_PIECE_BYTES_MAX;
  }

  /** A parked pop that is repeated waits for the rest of its timeout only. */
  @Override
  public void repeats() {
    if (parked) {
      attempts.repeat();
      call.replace(request(), attempts.timeoutMs());
    }
  }

  /**
   * It was not carried out, or nobody knows: waits for its broker if it may, or is told why not.
   */
  private void failed(Trouble how, HttpProblem why) {
    leaveGate();
    call = null;
    trouble = how;
    problem = why;
    if (cut) {
      cancelled();
      return;
    }
    if (mayWait() && attempts.mayRepeat(how, body)) {
      ticket =
          parts
              .room()
              .enter(
                  attempts.guest(
                      how,
                      body == null ? 0 : body.length,
                      () -> http.execute(() -> guarded(this::attempt)),
                      () -> http.execute(() -> guarded(this::tooLong))));
    }
    if (ticket == null) {
      giveUp();
    } else if (watch == null && upload == null && attempts.endsWithClient()) {
      watch = http.watch(this::cutSoon);
    }
  }

  /**
   * False for a body that others may have to wait for, and for one of which some has only passed.
   */
  private boolean mayWait() {
    return !exchange.share().isLastResort() && (upload == null || !upload.isBegun());
  }

  /** Its broker was away for as long as it may wait. */
  private void tooLong() {
    ticket = null;
    if (parked) {
      nothing();
    } else {
      giveUp();
    }
  }

  private void giveUp() {
    Bill.unanswered(parts.meter(), exchange);
    parts.late().keep(exchange, attempts, trouble, body);
    throw problem;
  }

  /** A pop that waited, and there was nothing for it. */
  private void nothing() {
    if (exchange.route() != Route.POP) {
      // The answers of the other families are never empty, and only the broker knows them.
      Bill.unanswered(parts.meter(), exchange);
      throw Refusals.brokerUnreachable();
    }
    leave();
    finished();
    new Bill(parts.meter(), parts.notes(), exchange, NO_CONTENT).settle();
    parts.metrics().answered(label, NO_CONTENT, exchange.startedNs());
    if (parts.waiting().isStopping()) {
      http.answerHeader("Connection", "close");
    }
    http.answerHeader("Cache-Control", "no-store").sendNothing();
  }

  /** Ends what waits, from any thread. */
  private void cutSoon() {
    http.execute(() -> guarded(this::cut));
  }

  private void cut() {
    boolean left = ticket != null && ticket.leave();
    if (!parked) {
      if (left) {
        Bill.unanswered(parts.meter(), exchange);
        leave();
        gone();
      }
      return;
    }
    cut = true;
    if (left) {
      cancelled();
    } else if (call != null) {
      call.cancel();
    }
  }

  private void cancelled() {
    var reason = parts.waiting().reason(exchange);
    if (reason != null) {
      throw reason;
    } else if (parts.waiting().isStopping()) {
      nothing();
    } else {
      leave();
      gone();
    }
  }

  /** Only a client that waits for long is worth being watched. */
  @Override
  public void lasts() {
    if (parked && watch == null) {
      watch = http.watch(this::cutSoon);
    }
  }

  @Override
  public void begins(int code, HttpFields headers, long lengthBytes) {
    leaveGate();
    var bill = new Bill(parts.meter(), parts.notes(), exchange, code);
    answer = new Relay(http, code, headers, lengthBytes, bill);
    if (!answer.isInOnePiece()) {
      leave();
    }
  }

  @Override
  public void body(ByteBuffer bytes) {
    answer.take(bytes);
  }

  @Override
  public boolean more() {
    return answer.pass(call::resume, this::clientLeft);
  }

  @Override
  public void ends() {
    if (answer.isInOnePiece() && BrokerRefusal.isOne(answer.status())) {
      guarded(this::refused);
      return;
    }
    leave();
    finished();
    try {
      answer.settle();
    } catch (RuntimeException e) {
      // Uncounted, so nobody may know of it.
      LOG.error("{} {} failed", exchange.method(), exchange.rawPath(), e);
      http.abandon();
      return;
    }
    if (exchange.route() == Route.QUEUE_DELETE && HttpStatus.isSuccess(answer.status())) {
      exchange.use().queues().remove(RouteClassifier.deletedQueue(exchange.rawPath()));
    }
    parts.metrics().answered(label, answer.status(), exchange.startedNs());
    answer.end(() -> parts.metrics().clientGone());
  }

  private void refused() {
    var refusal = answer.refusal();
    // Nothing of it has been passed on.
    answer = null;
    failed(refusal.trouble(), refusal.problem());
  }

  @Override
  public void fails(AnswerReceiver.Failure failure) {
    if (over) {
      return;
    }
    if (answer != null && !answer.isInOnePiece()) {
      answer.settleBroken();
      brokeOff();
      return;
    }
    answer = null;
    guarded(
        () -> {
          switch (failure) {
            case CANCELLED -> cancelled();
            case UNREACHABLE -> failed(Trouble.UNREACHABLE, Refusals.brokerUnreachable());
            case BROKEN -> failed(Trouble.IN_DOUBT, Refusals.brokerBrokeOff());
            case CUT_SHORT -> throw Refusals.bodyCutShort();
            case TIMED_OUT -> failed(Trouble.SILENT, Refusals.brokerTimedOut());
          }
        });
  }

  /** An answer that broke off must not look complete. */
  private void brokeOff() {
    if (answer.isBegun()) {
      gone();
    } else {
      refuse(Refusals.brokerBrokeOff());
    }
  }

  /** Its connection broke amid the answer; the exchange has ended with it. */
  private void clientLeft() {
    finished();
    answer.settleBroken();
    parts.metrics().clientGone();
    call.cancel();
  }

  private void gone() {
    finished();
    parts.metrics().clientGone();
    http.abandon();
  }

  private void refuse(HttpProblem problem) {
    finished();
    parts.metrics().answered(label, problem.status(), exchange.startedNs());
    parts.metrics().refused(problem.code() == null ? CODE_OF_BROKEN_REQUEST : problem.code());
    http.send(problem);
  }

  /** Nothing more comes of it. */
  private void finished() {
    over = true;
    body = null;
    exchange.share().close();
  }

  /** Gives back what is held while the broker is at it. Idempotent. */
  private void leave() {
    leaveGate();
    unwatch();
    if (parked) {
      parked = false;
      parts.waiting().remove(exchange);
      exchange.use().unpark(parkedOwn);
    }
  }

  private void unwatch() {
    if (watch != null) {
      watch.close();
      watch = null;
    }
  }

  private void leaveGate() {
    if (gated) {
      gated = false;
      parts.gate().leave();
    }
  }

  void guarded(Runnable step) {
    try {
      step.run();
    } catch (RuntimeException | Error e) {
      // Also when memory is short: what it holds and its client wait for an end.
      end(e);
    }
  }

  void end(Throwable why) {
    leave();
    if (attempts == null) {
      exchange.showLimits();
    }
    if (why instanceof HttpProblem problem) {
      refuse(problem);
    } else {
      LOG.error("{} {} failed", exchange.method(), exchange.rawPath(), why);
      refuse(new HttpProblem(500, "internal error", "internal"));
    }
  }
}
