package dev.queencell.proxy.edge;

import dev.queencell.http.HttpProblem;
import dev.queencell.http.link.Upload;
import dev.queencell.http.server.HttpExchange;
import dev.queencell.http.server.HttpServer;
import dev.queencell.proxy.body.ExhaustedException;
import dev.queencell.proxy.body.PushScan;
import dev.queencell.proxy.route.Feature;
import dev.queencell.proxy.route.Route;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Judges one request in the contract's order of evaluation and has it forwarded. Refusals are
 * thrown as {@link HttpProblem}.
 *
 * <p>Serves one request, one step at a time.
 */
final class Admission {
  /** The broker's own bound; the body becomes a tree here. */
  private static final int FETCH_BYTES_MAX = 1024 * 1024;

  private final BrokerRoutes.Parts parts;
  private final LimitCheck quota;
  private final HttpExchange http;
  private final Exchange exchange;
  private final Forwarding forward;

  Admission(BrokerRoutes.Parts parts, Exchange exchange) {
    this.parts = parts;
    this.quota = parts.quota();
    this.http = exchange.http();
    this.exchange = exchange;
    this.forward = new Forwarding(parts, exchange);
  }

  /** Serves an admitted request with a small body, on the selector's thread. */
  void begin(int bodyBytes) {
    forward.guarded(
        () -> {
          quota.takeRequest(exchange.pass());
          http.readBody(
              bodyBytes,
              body -> forward.guarded(() -> inspectAtOnce(body)),
              () -> forward.guarded(this::bodyBroke));
        });
  }

  /** Serves any request, on a thread of its own. */
  void serve() {
    forwardAfter(
        () -> {
          var cluster = parts.gatekeeper().admit(exchange);
          exchange.admittedTo(cluster, parts.cell().of(cluster));
          quota.takeRequest(exchange.pass());
          return audited(inspected());
        });
  }

  /** Has a person's change written to the audit trail; answers the body as far as it is read. */
  private byte[] audited(byte[] read) {
    var session = SessionCalls.changingSession(exchange);
    if (session == null) {
      return read;
    }
    var body = read == null ? body() : read;
    parts.sessionCalls().note(session, exchange, body);
    return body;
  }

  private void bodyBroke() {
    throw exchange.route() == Route.CONSUME_OTHER
        ? Refusals.bodyCutShort()
        : HttpServer.brokenBody();
  }

  private void inspectAtOnce(byte[] body) {
    if (exchange.route() != Route.CONSUME_OTHER) {
      exchange.tookBody(body.length);
    }
    var found =
        exchange.route() == Route.PUSH
            ? quota.look(exchange.pass(), body, PushScan.Shape.PUSH)
            : null;
    if (found == null || LimitCheck.partitionsAreKnown(exchange.pass(), found)) {
      take(found, true);
      forward.begin(body);
    } else {
      // The broker may have to be asked about a new partition.
      Thread.ofVirtual()
          .name("admit")
          .start(
              () ->
                  forwardAfter(
                      () -> {
                        take(found, false);
                        return body;
                      }));
    }
  }

  private void take(PushScan.Found found, boolean partitionsAreKnown) {
    quota.take(exchange.pass(), found, partitionsAreKnown);
    if (found != null) {
      exchange.pushes(found);
    }
  }

  /**
   * Does on the caller's thread what may wait for somebody, and goes on where the connection is
   * served.
   *
   * @param inspecting gives the body; null when nothing of it was read
   */
  private void forwardAfter(Supplier<byte[]> inspecting) {
    byte[] body;
    try {
      body = inspecting.get();
    } catch (RuntimeException | Error e) {
      http.execute(() -> forward.end(e));
      return;
    }
    http.execute(() -> forward.guarded(() -> forward(body)));
  }

  private void forward(byte[] read) {
    long bodyBytes = exchange.bodyLength();
    if (read != null) {
      forward.begin(read);
    } else if (bodyBytes < 0 || bodyBytes > Relay.ONE_PIECE_BYTES_MAX) {
      forward.begin(new Upload(http.body(), bodyBytes));
    } else {
      http.readBody(
          (int) bodyBytes,
          body -> forward.guarded(() -> forward.begin(body)),
          () ->
              forward.guarded(
                  () -> {
                    throw Refusals.bodyCutShort();
                  }));
    }
  }

  /** The body of a route that has to be looked at, which it then was; null for all others. */
  private byte[] inspected() {
    return switch (exchange.route()) {
      case PUSH -> push(body());
      case EPHEMERAL_PUSH -> {
        var body = body();
        quota.takeEphemeral(exchange.pass(), body);
        yield body;
      }
      case TRANSACTION -> mixed(PushScan.Shape.TRANSACTION);
      case STREAMS_CYCLE -> mixed(PushScan.Shape.CYCLE);
      case KV_BATCH -> mixed(PushScan.Shape.KV);
      case TIMERS_BATCH -> mixed(PushScan.Shape.TIMERS);
      case KV_PUT -> {
        var body = body();
        addState(body.length);
        yield body;
      }
      case FETCH -> fetch();
      case CONFIGURE -> {
        var body = body();
        parts.management().configure(exchange.pass(), body);
        yield body;
      }
      case DLQ_REPLAY -> {
        var body = body();
        parts.management().replay(exchange.pass(), body);
        yield body;
      }
      case DLQ_REPLAY_JOB -> {
        var body = body();
        parts.management().replayJob(exchange.pass(), body);
        yield body;
      }
      // Its connection is watched while it waits, so that its body must be out of the way.
      case EPHEMERAL_POP, POP -> exchange.bodyLength() == 0 ? null : body();
      default -> null;
    };
  }

  private byte[] push(byte[] body) {
    take(quota.look(exchange.pass(), body, PushScan.Shape.PUSH), false);
    return body;
  }

  /** A body that may carry state beside messages. It passes a push block when it grows nothing. */
  private byte[] mixed(PushScan.Shape shape) {
    var body = body();
    var found = quota.look(exchange.pass(), body, shape);
    var block = parts.gatekeeper().pushBlock(exchange.cluster());
    if (block != null && !passesBlock(found, shape)) {
      if (shape == PushScan.Shape.TIMERS) {
        http.answerHeader(
            "x-queen-timers-hint", "DELETE /api/v1/timers/:queue/:timerKey cancels a timer");
      }
      throw block;
    }
    if (found == null) {
      if (shape == PushScan.Shape.TRANSACTION && !mayHaveRiders(body)) {
        return body;
      }
      // The broker might find riders or schedules where this parser found no JSON.
      throw Refusals.invalidRequest("bad body: not valid JSON");
    }
    var state = found.state();
    require(state.hasKv(), Feature.KV);
    require(state.hasTimers(), Feature.TIMERS);
    if (found.items() > 0) {
      take(found, false);
    }
    addState(state.bytes());
    return body;
  }

  /** Whether the name of a rider, or an escape that could spell one, stands anywhere in a body. */
  private static boolean mayHaveRiders(byte[] body) {
    var text = new String(body, StandardCharsets.ISO_8859_1);
    return Stream.of("\"kv\"", "\"timers\"", "\\u006", "\\u007").anyMatch(text::contains);
  }

  private boolean passesBlock(PushScan.Found found, PushScan.Shape shape) {
    boolean cyclePasses =
        shape == PushScan.Shape.CYCLE
            && !exchange.use().storage().isFarOver(exchange.cluster().limits().retainedBytes());
    return found != null
        && found.items() == 0
        && !found.state().grows()
        && (cyclePasses || found.state().hasKv() || found.state().hasTimers());
  }

  private void require(boolean used, Feature feature) {
    if (used && !exchange.cluster().features().contains(feature)) {
      throw Refusals.featureGated(feature.wireName());
    }
  }

  private void addState(long bytes) {
    exchange.use().storage().addState(bytes, exchange.cluster().limits().retainedBytes());
  }

  private byte[] fetch() {
    var body = body();
    if (body.length > FETCH_BYTES_MAX) {
      throw tooLarge(FETCH_BYTES_MAX);
    }
    exchange.fetches(PopQuery.ofFetch(body));
    return body;
  }

  /**
   * Reads the whole body into memory, where it stays until the request is over.
   *
   * @throws HttpProblem 413 when it is larger than that, 503 when there is no memory for it, 400
   *     when it breaks off or stands still
   */
  private byte[] body() {
    long announced = exchange.bodyLength();
    long bytesMax = parts.policy().bodyBytesMax();
    if (announced > bytesMax) {
      throw tooLarge(bytesMax);
    }
    byte[] body;
    http.hurry();
    try {
      body = parts.memory().read(http.body(), announced, bytesMax, exchange.share());
    } catch (IOException e) {
      throw HttpServer.brokenBody(e);
    } catch (ExhaustedException e) {
      throw Refusals.passing(503, e.getMessage(), "overloaded", 1);
    } finally {
      http.hurryNoMore();
    }
    if (body.length > bytesMax) {
      throw tooLarge(bytesMax);
    }
    if (body.length < announced) {
      throw HttpServer.brokenBody();
    }
    exchange.tookBody(body.length);
    return body;
  }

  private static HttpProblem tooLarge(long bytesMax) {
    return Refusals.tooLarge("body is larger than " + bytesMax + " bytes");
  }
}
