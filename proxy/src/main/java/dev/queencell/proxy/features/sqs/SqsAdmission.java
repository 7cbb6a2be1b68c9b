package dev.queencell.proxy.features.sqs;

import dev.queencell.api.sqs.AccessKeyId;
import dev.queencell.api.sqs.SqsAction;
import dev.queencell.api.sqs.SqsException;
import dev.queencell.api.sqs.SqsHeaders;
import dev.queencell.api.sqs.SqsProtocol;
import dev.queencell.http.server.AsSent;
import dev.queencell.http.server.ConnectionExchange;
import dev.queencell.http.server.HttpServer;
import dev.queencell.platform.HttpProblem;
import dev.queencell.proxy.body.BodyMemory;
import dev.queencell.proxy.directory.CacheMissException;
import dev.queencell.proxy.directory.KeyView;
import dev.queencell.proxy.directory.StateUnavailableException;
import dev.queencell.proxy.edge.Admission;
import dev.queencell.proxy.edge.Credential;
import dev.queencell.proxy.edge.Edge;
import dev.queencell.proxy.edge.ProxyExchange;
import dev.queencell.proxy.edge.Refusals;
import dev.queencell.proxy.edge.Reply;
import java.time.Instant;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Authenticates an SQS call and hands it to {@link Admission}, which applies plan limits and
 * forwards it. The signature covers the body, so the body is read first. Until the signature is
 * verified, the request takes no rate-limit token and no connection of the tenant, and its refusal
 * is throttled by IP address. Only a request that names a valid key gets memory for a body above 2
 * KiB. That memory is charged to a separate account of the key's cluster (its set of queues),
 * because an access key id is not secret.
 *
 * <p>Not thread-safe; one instance per request.
 */
final class SqsAdmission {
  private static final Set<SqsAction> OF_CONSOLE =
      Set.of(
          SqsAction.CREATE_QUEUE,
          SqsAction.START_MESSAGE_MOVE_TASK,
          SqsAction.LIST_MESSAGE_MOVE_TASKS,
          SqsAction.CANCEL_MESSAGE_MOVE_TASK);

  private final Edge edge;
  private final ConnectionExchange http;
  private final SqsWire wire;
  private final ProxyExchange exchange;
  private final SigningKeys signingKeys;

  private Signature signature;
  private String keyHash;
  private KeyView key;

  SqsAdmission(
      Edge edge, SigningKeys signingKeys, AtomicInteger heldReceives, ConnectionExchange http) {
    this.edge = edge;
    this.http = http;
    this.wire = new SqsWire(edge, heldReceives, SqsProtocol.of(http::header));
    this.exchange = new ProxyExchange(edge, http, SqsRoutes.UNREAD, wire);
    this.signingKeys = signingKeys;
  }

  /** Starts a call on the selector; false, without any effect, when the call needs a thread. */
  boolean begin() {
    if (!exchange.hasSmallBody() || exchange.bodyLength > edge.policy.bodyBytesMax()) {
      return false;
    }
    try {
      identify(false);
    } catch (CacheMissException | SqsException | HttpProblem e) {
      return false;
    }
    if (callsSts() || !exchange.share.tryTake(exchange.bodyLength)) {
      return false;
    }
    exchange.readSmallBody(this::admitAtOnce, this::refuseBrokenBody);
    return true;
  }

  /** Serves any call, on a thread of its own. */
  void serve() {
    Admission admission;
    byte[] body = null;
    try {
      if (hasTinyBody()) {
        exchange.countAsUnverified("");
        body = exchange.readBody();
      }
      if (isFromConsole()) {
        exchange.credential = browserCredential();
        wire.unsigned(http);
        wire.read(exchange, body);
        new Admission(exchange, body).serve();
        return;
      }
      identifyOrLookUp();
      body = body == null ? exchange.readBody() : body;
      admission = verified(body);
    } catch (RuntimeException | Error e) {
      var read = body;
      http.execute(() -> refuse(e, read));
      return;
    }
    if (callsSts()) {
      admission.respond(_ -> callerIdentity());
    } else {
      admission.serve();
    }
  }

  private boolean callsSts() {
    return signature.service().equals(CallerIdentity.SERVICE);
  }

  private byte[] callerIdentity() {
    var requestId = SqsProtocol.requestId();
    http.responseHeader("Content-Type", SqsProtocol.QUERY.contentType());
    http.responseHeader(SqsHeaders.REQUEST_ID, requestId);
    return CallerIdentity.response(signature.accessKeyId(), requestId);
  }

  /** Refuses a call unchecked, because the proxy stops. */
  void refuse(HttpProblem problem) {
    if (hasTinyBody() && !http.waitsForGoAhead()) {
      exchange.readSmallBody(body -> refuse(problem, body), this::refuseBrokenBody);
    } else {
      refuse(problem, null);
    }
  }

  /** Refuses a call. Reads its action first, because a receive may be held instead. */
  private void refuse(Throwable why, byte[] body) {
    try {
      wire.read(exchange, body == null || !hasTinyBody() ? new byte[0] : body);
    } catch (SqsException e) {
      // A call without a readable action is refused like any call that is not a receive.
    }
    sendRefusal(why);
  }

  /** Whether the body is small enough to be read before authentication, as a receive's is. */
  private boolean hasTinyBody() {
    return exchange.bodyLength >= 0 && exchange.bodyLength <= BodyMemory.UNCOUNTED_BYTES_MAX;
  }

  /**
   * Whether the call is one of the console's, with the session's cookie in place of a signature. A
   * signed call is its key's, whatever cookie it has.
   */
  private boolean isFromConsole() {
    return hasTinyBody()
        && http.method().equals("POST")
        && http.query() == null
        && !exchange.headers.contains("Authorization")
        && SqsProtocol.of(http::header) == SqsProtocol.JSON
        && SqsAction.ofTarget(http.header(SqsHeaders.TARGET))
            .filter(OF_CONSOLE::contains)
            .isPresent()
        && browserCredential().session() != null;
  }

  private Credential browserCredential() {
    return Credential.of(exchange.headers, http.path(), exchange.reads(), false);
  }

  private void identifyOrLookUp() {
    try {
      identify(false);
    } catch (CacheMissException e) {
      var _ = exchange.lookUp(() -> identify(true));
    }
  }

  /** Finds the key that the signature names, and checks all that needs no body. */
  private KeyView identify(boolean mayBlock) {
    signature = Signature.of(new AsSent(http));
    try {
      keyHash =
          AccessKeyId.keyId(signature.accessKeyId())
              .flatMap(id -> edge.directory.keyHashById(id.toString(), mayBlock))
              .orElseThrow(SqsErrors::unknownPair);
      key =
          edge.directory
              .keyByHash(keyHash, mayBlock)
              .filter(live -> live.sqsSecret() != null)
              .orElseThrow(SqsErrors::unknownPair);
    } catch (StateUnavailableException e) {
      throw Refusals.stateUnavailable();
    }
    signature.checkScope(Instant.now());
    exchange.countAsUnverified(key.clusterId());
    return key;
  }

  private Admission verified(byte[] body) {
    signingKeys.verify(signature, key.sqsSecret(), body);
    exchange.credential = new Credential(keyHash, null);
    exchange.bytesIn = body.length;
    wire.signed(http, signature, key);
    if (callsSts()) {
      CallerIdentity.checkAction(http.query(), body);
    } else {
      wire.read(exchange, body);
    }
    return new Admission(exchange, body);
  }

  private void admitAtOnce(byte[] body) {
    try {
      var admission = verified(body);
      if (!admission.begin()) {
        Thread.ofVirtual().name("admit").start(admission::serve);
      }
    } catch (RuntimeException | Error e) {
      sendRefusal(e);
    }
  }

  private void refuseBrokenBody() {
    sendRefusal(http.hasBodyTimedOut() ? HttpServer.bodyTimedOut() : HttpServer.brokenBody());
  }

  private void sendRefusal(Throwable why) {
    new Reply(exchange).refuse(why instanceof SqsException own ? SqsErrors.problem(own) : why);
  }
}
