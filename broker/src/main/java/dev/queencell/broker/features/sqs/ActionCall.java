package dev.queencell.broker.features.sqs;

import static dev.queencell.api.sqs.SqsError.QUEUE_DOES_NOT_EXIST;

import dev.queencell.api.grant.Grants;
import dev.queencell.api.sqs.SqsAction;
import dev.queencell.api.sqs.SqsError;
import dev.queencell.api.sqs.SqsException;
import dev.queencell.api.sqs.SqsHeaders;
import dev.queencell.api.sqs.SqsProtocol;
import dev.queencell.broker.api.http.BrokerExchange;
import dev.queencell.broker.api.http.Tenancy.Access;
import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.share.TenantShares.Share;
import dev.queencell.broker.storage.Slice;
import dev.queencell.platform.HttpProblem;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The context of one SQS API request: its tenant and action, the limits and other headers that the
 * proxy added, and how queue URLs and ARNs are formed for its client. It also sends the response or
 * error in the request's protocol. It holds neither body nor parameters, so a waiting receive keeps
 * none of them in memory. Used by the thread that serves the request.
 */
final class ActionCall {
  /** The account in every URL and ARN. The API key identifies the tenant, never the account. */
  static final String ACCOUNT = "000000000000";

  private static final Logger LOG = LoggerFactory.getLogger(ActionCall.class);
  private static final String DEFAULT_REGION = "us-east-1";
  private static final Pattern SIGNED_REGION =
      Pattern.compile("Credential=[^/]{0,128}+/\\d{8}/([\\w-]{1,64})/");
  private static final int RESULT_BYTES = 512;

  final BrokerExchange exchange;
  final SqsProtocol protocol;

  /** Known once the request has been admitted. */
  UUID tenant;

  /** What the request's API key may use; known once the request has been admitted. */
  Grants grants;

  /** Known once the request has been admitted. */
  SqsAction action;

  private final Engine engine;
  private final String path;
  private final String requestId = SqsProtocol.requestId();

  ActionCall(BrokerExchange exchange, String path, Engine engine) {
    this.exchange = exchange;
    this.protocol = SqsProtocol.of(exchange::header);
    this.path = path;
    this.engine = engine;
  }

  void admit(Access access) {
    tenant = access.tenant();
    grants = access.grants();
  }

  /** Whether the request's path names a queue. */
  boolean isAtQueue() {
    return path.length() > 1;
  }

  /** The queue that {@code QueueUrl} names, or else the path. Only a URL's last segment counts. */
  String queueName(Parameters parameters) {
    var url =
        isAtQueue() && parameters.text("QueueUrl") == null ? path : parameters.required("QueueUrl");
    int end = url.indexOf('?') < 0 ? url.length() : url.indexOf('?');
    if (url.startsWith("/", end - 1)) {
      end--;
    }
    return url.substring(url.lastIndexOf('/', end - 1) + 1, end);
  }

  /** The queue that an ARN names; null when the text is no ARN of a queue. */
  static String queueNameOfArn(String arn) {
    var parts = arn.split(":", 7);
    return parts.length == 6 && parts[0].equals("arn") && parts[2].equals("sqs") ? parts[5] : null;
  }

  static SqsException noSuchQueue(String name) {
    return QUEUE_DOES_NOT_EXIST.because("The queue " + Texts.quoted(name) + " does not exist.");
  }

  String url(String queueName) {
    return origin() + "/" + ACCOUNT + "/" + queueName;
  }

  /** The scheme and host that the client has used. */
  String origin() {
    var origin = exchange.header(SqsHeaders.ORIGIN);
    if (origin == null) {
      var scheme = "https".equals(exchange.header("X-Forwarded-Proto")) ? "https://" : "http://";
      origin = scheme + Objects.requireNonNullElse(exchange.header("Host"), "localhost");
    }
    return origin;
  }

  String arn(String queueName) {
    return arn(region(), queueName);
  }

  static String arn(String region, String queueName) {
    return "arn:aws:sqs:" + region + ":" + ACCOUNT + ":" + queueName;
  }

  String region() {
    var region = exchange.header(SqsHeaders.REGION);
    if (region != null) {
      return region;
    }
    var signed =
        SIGNED_REGION.matcher(Objects.requireNonNullElse(exchange.header("Authorization"), ""));
    return signed.find() ? signed.group(1) : DEFAULT_REGION;
  }

  /** A limit that the proxy sends in a header; {@link Integer#MAX_VALUE} without one. */
  int limit(String header) {
    var text = exchange.header(header);
    long limit = text == null ? -1 : Parameters.wholeNumber(text);
    return limit < 0 ? Integer.MAX_VALUE : (int) Math.min(limit, Integer.MAX_VALUE);
  }

  /** Reports to the proxy how many messages to meter. */
  void count(long messages) {
    if (messages > 0) {
      exchange.responseHeader(SqsHeaders.MESSAGES, Long.toString(messages));
    }
  }

  /** Runs a step with a future's value on the exchange's thread; a failure refuses the call. */
  <T> void then(CompletableFuture<T> future, Consumer<T> step) {
    exchange.then(future, step, this::refuse);
  }

  Result result() {
    return result(RESULT_BYTES);
  }

  Result result(int capacityBytes) {
    return protocol == SqsProtocol.JSON
        ? new JsonResult(capacityBytes)
        : new XmlResult(action, requestId, capacityBytes);
  }

  void respond(Result result) {
    var body = finish(result);
    exchange.send(body.array(), body.length(), newResponseShare(), () -> {});
  }

  /** An empty share of the tenant's memory budget for responses. */
  Share newResponseShare() {
    return engine.shares().responses.open(tenant);
  }

  /** Sets the headers of a successful response, and returns its body. */
  Slice finish(Result result) {
    var body = result.end();
    exchange.responseHeader("Content-Type", protocol.contentType());
    exchange.responseHeader(SqsHeaders.REQUEST_ID, requestId);
    return body;
  }

  /** Whether a proxy, or this standby, will retry when the broker can't serve the call now. */
  boolean isRetriedForClient() {
    return exchange.header(SqsHeaders.ACTION) != null
        || (exchange.hasThread() && engine.role() == Engine.Role.STANDBY);
  }

  static boolean isTemporary(RuntimeException failure) {
    return (failure instanceof EngineUnavailableException e && !e.isForCapacity())
        || (failure instanceof HttpProblem problem
            && (problem.status() == 429 || problem.status() == 503));
  }

  /** Responds with the SQS error that corresponds to a failure. */
  void refuse(RuntimeException failure) {
    boolean refusesProxy =
        failure instanceof HttpProblem problem
            && problem.status() == 401
            && exchange.header(SqsHeaders.ACTION) != null;
    if (refusesProxy || (isTemporary(failure) && isRetriedForClient())) {
      // The native error tells a proxy or a standby that the client's call is not at fault.
      exchange.fail(failure);
      return;
    }
    if (failure instanceof EngineUnavailableException e && e.isForDisk()) {
      engine.disk().refusals.increment();
    }
    var refusal =
        switch (failure) {
          case SqsException own -> own;
          case HttpProblem problem when "storage_quota_exceeded".equals(problem.code()) -> {
            exchange.responseHeader(SqsHeaders.LIMIT, "storage");
            yield SqsError.OVER_LIMIT.because(problem.getMessage());
          }
          case HttpProblem problem -> errorOf(problem.status()).because(problem.getMessage());
          case EngineUnavailableException e -> SqsError.SERVICE_UNAVAILABLE.because(e.getMessage());
          default -> {
            LOG.error("the SQS action {} failed", action, failure);
            yield SqsError.INTERNAL_FAILURE.because(
                "Internal error; the broker's log has the cause.");
          }
        };
    refusal.headers(protocol, requestId, exchange::responseHeader);
    var body = refusal.body(protocol, requestId);
    exchange.send(refusal.error().status(), body, body.length);
  }

  private SqsError errorOf(int status) {
    return switch (status) {
      case 401 -> SqsError.INVALID_CLIENT_TOKEN_ID;
      case 403 -> SqsError.ACCESS_DENIED;
      case 413 ->
          action == SqsAction.SEND_MESSAGE_BATCH
              ? SqsError.BATCH_REQUEST_TOO_LONG
              : SqsError.INVALID_PARAMETER_VALUE;
      case 429 -> SqsError.REQUEST_THROTTLED;
      case 503 -> SqsError.SERVICE_UNAVAILABLE;
      default -> status < 500 ? SqsError.INVALID_PARAMETER_VALUE : SqsError.INTERNAL_FAILURE;
    };
  }
}
