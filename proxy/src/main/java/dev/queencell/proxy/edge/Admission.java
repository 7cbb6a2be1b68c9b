package dev.queencell.proxy.edge;

import dev.queencell.http.HttpProblem;
import dev.queencell.http.route.Feature;
import dev.queencell.http.route.Operation;
import dev.queencell.http.route.Route;
import dev.queencell.http.server.HttpExchange;
import dev.queencell.http.server.HttpServer;
import dev.queencell.proxy.body.PushScan;
import dev.queencell.proxy.directory.ClusterView;
import dev.queencell.proxy.directory.NotRememberedException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Judges one request in the contract's order of evaluation and has it forwarded. Refusals are
 * thrown as {@link HttpProblem}.
 *
 * <p>Pushes, pops and acknowledgements are mostly judged on the selector's thread. Everything else
 * takes a thread of its own, which may wait: for the tenant state, for a large body or one of
 * unknown length, for the broker's word about queues.
 *
 * <p>Serves one request, one step at a time.
 */
final class Admission {
  private final Edge edge;
  private final HttpExchange http;
  private final Exchange exchange;
  private final Reply reply;

  Admission(Edge edge, HttpExchange http, Route route) {
    this.edge = edge;
    this.http = http;
    this.exchange = new Exchange(http, route, edge.memory.share());
    this.reply = new Reply(edge, exchange);
  }

  /** Serves a frequent request without a thread; false, and nothing taken, when it needs one. */
  boolean begin() {
    if (http.waitsForGoAhead()
        || !exchange.hasSmallBody()
        || exchange.bodyLength > bodyBytesMax()) {
      return false;
    }
    ClusterView cluster;
    try {
      cluster = edge.gatekeeper.admit(exchange, false);
    } catch (NotRememberedException | HttpProblem e) {
      return false;
    }
    if (edge.cell.mayAsk(cluster) || !exchange.share.tryTake(exchange.bodyLength)) {
      return false;
    }
    edge.directRequests.increment();
    guarded(
        () -> {
          takeRequest(cluster);
          if (exchange.route.is(Operation.ACK) || exchange.route.is(Operation.RENEWAL)) {
            forward(null);
          } else {
            readSmallBody(this::inspectAtOnce, HttpServer::brokenBody);
          }
        });
    return true;
  }

  /** Serves any request, on a thread of its own. */
  void serve() {
    forwardAfter(
        () -> {
          takeRequest(edge.gatekeeper.admit(exchange, true));
          return inspected();
        });
  }

  private void takeRequest(ClusterView cluster) {
    exchange.limits = new LimitCheck(edge.rules, cluster, edge.cell.of(cluster));
    exchange.limits.takeRequest();
  }

  private void inspectAtOnce(byte[] body) {
    exchange.bytesIn = body.length;
    var limits = exchange.limits;
    var found = exchange.route.is(Operation.PUSH) ? limits.look(body, PushScan.Shape.PUSH) : null;
    if (found == null || limits.partitionsAreKnown(found)) {
      limits.take(found, true);
      forward(body);
    } else {
      // The broker may have to be asked about a new partition.
      Supplier<byte[]> asking =
          () -> {
            limits.take(found, false);
            return body;
          };
      Thread.ofVirtual().name("admit").start(() -> forwardAfter(asking));
    }
  }

  /**
   * Runs checks that may block on the caller's thread, then forwards on the selector's.
   *
   * @param inspecting gives the body; null when nothing of it was read
   */
  private void forwardAfter(Supplier<byte[]> inspecting) {
    byte[] body;
    try {
      body = inspecting.get();
    } catch (RuntimeException | Error e) {
      http.execute(() -> reply.refuse(e));
      return;
    }
    http.execute(() -> guarded(() -> forward(body)));
  }

  private void forward(byte[] body) {
    if (body == null && exchange.hasSmallBody()) {
      readSmallBody(this::forward, Refusals::bodyCutShort);
    } else {
      new Forwarding(edge, exchange, reply, new Attempts(edge, exchange, body)).begin();
    }
  }

  private void readSmallBody(Consumer<byte[]> next, Supplier<HttpProblem> broken) {
    http.readBody(
        (int) exchange.bodyLength,
        body -> guarded(() -> next.accept(body)),
        () -> reply.refuse(broken.get()));
  }

  private void guarded(Runnable step) {
    try {
      step.run();
    } catch (RuntimeException | Error e) {
      reply.refuse(e);
    }
  }

  /** Reads the body if a limit or the audit trail needs it; null otherwise. */
  private byte[] inspected() {
    if (exchange.bodyLength > exchange.route.bodyBytesMax()) {
      throw tooLarge(bodyBytesMax());
    }
    var limits = exchange.limits;
    var read =
        switch (exchange.route.operation()) {
          case PUSH -> inspect(body -> limits.take(limits.look(body, PushScan.Shape.PUSH), false));
          case EPHEMERAL_PUSH -> inspect(limits::takeEphemeral);
          case TRANSACTION -> inspect(body -> mixed(body, PushScan.Shape.TRANSACTION));
          case STREAMS_CYCLE -> inspect(body -> mixed(body, PushScan.Shape.CYCLE));
          case KV_BATCH -> inspect(body -> mixed(body, PushScan.Shape.KV));
          case TIMERS_BATCH -> inspect(body -> mixed(body, PushScan.Shape.TIMERS));
          case KV_PUT -> inspect(body -> limits.addState(body.length));
          case FETCH -> inspect(this::fetch);
          case CONFIGURE -> inspect(new ManagementBodies(limits)::configure);
          case DLQ_REPLAY -> inspect(new ManagementBodies(limits)::replay);
          case DLQ_REPLAY_JOB -> inspect(new ManagementBodies(limits)::replayJob);
          // Its connection is watched while it waits, so that its body must be out of the way.
          case EPHEMERAL_POP, POP -> exchange.bodyLength == 0 ? null : body();
          default -> null;
        };
    if (SessionCalls.isAudited(exchange)) {
      read = read == null ? body() : read;
      new SessionCalls(edge.state).note(exchange, read);
    }
    return read;
  }

  private byte[] inspect(Consumer<byte[]> check) {
    var body = body();
    check.accept(body);
    return body;
  }

  /** A body that may carry state beside messages. It passes a push block when it grows nothing. */
  private void mixed(byte[] body, PushScan.Shape shape) {
    var found = exchange.limits.look(body, shape);
    var block = edge.gatekeeper.pushBlock(exchange.cluster());
    if (block != null && !passesBlock(found, shape)) {
      if (shape == PushScan.Shape.TIMERS) {
        http.answerHeader(
            "x-queen-timers-hint", "DELETE /api/v1/timers/:queue/:timerKey cancels a timer");
      }
      throw block;
    }
    if (found == null) {
      if (shape == PushScan.Shape.TRANSACTION && !mayHaveRiders(body)) {
        return;
      }
      // The broker might find riders or schedules where this parser found no JSON.
      throw Refusals.invalidRequest("bad body: not valid JSON");
    }
    var state = found.state();
    if (state.hasKv()) {
      Gatekeeper.require(exchange.cluster(), Feature.KV);
    }
    if (state.hasTimers()) {
      Gatekeeper.require(exchange.cluster(), Feature.TIMERS);
    }
    if (found.items() > 0) {
      exchange.limits.take(found, false);
    }
    exchange.limits.addState(state.bytes());
  }

  /** Whether the name of a rider, or an escape that could spell one, stands anywhere in a body. */
  private static boolean mayHaveRiders(byte[] body) {
    var text = new String(body, StandardCharsets.ISO_8859_1);
    return Stream.of("\"kv\"", "\"timers\"", "\\u006", "\\u007").anyMatch(text::contains);
  }

  private boolean passesBlock(PushScan.Found found, PushScan.Shape shape) {
    long capBytes = exchange.cluster().limits().retainedBytes();
    boolean cyclePasses =
        shape == PushScan.Shape.CYCLE && !exchange.limits.use.storage().isFarOver(capBytes);
    return found != null
        && found.items() == 0
        && !found.state().grows()
        && (cyclePasses || found.state().hasKv() || found.state().hasTimers());
  }

  private void fetch(byte[] body) {
    exchange.waiting = PopQuery.ofFetch(body);
  }

  /**
   * Reads the whole body into memory, where it stays until the request is over.
   *
   * @throws HttpProblem 413 when it is larger than that, 503 when there is no memory for it, 400
   *     when it breaks off or stands still
   */
  private byte[] body() {
    long announced = exchange.bodyLength;
    long bytesMax = bodyBytesMax();
    if (announced > bytesMax) {
      throw tooLarge(bytesMax);
    }
    byte[] body;
    http.hurry();
    try {
      body = edge.memory.read(http.body(), announced, bytesMax, exchange.share);
    } catch (IOException e) {
      throw HttpServer.brokenBody(e);
    } finally {
      http.hurryNoMore();
    }
    if (body.length > bytesMax) {
      throw tooLarge(bytesMax);
    }
    if (body.length < announced) {
      throw HttpServer.brokenBody();
    }
    exchange.bytesIn = body.length;
    return body;
  }

  /** The bound of a body that is held in memory here. */
  private long bodyBytesMax() {
    return Math.min(exchange.route.bodyBytesMax(), edge.policy.bodyBytesMax());
  }

  private static HttpProblem tooLarge(long bytesMax) {
    return Refusals.tooLarge("body is larger than " + bytesMax + " bytes");
  }
}
