package dev.queencell.broker.features.sqs;

import static dev.queencell.api.sqs.SqsError.ACCESS_DENIED;
import static dev.queencell.api.sqs.SqsError.INVALID_ACTION;
import static dev.queencell.api.sqs.SqsError.MISSING_AUTHENTICATION_TOKEN;
import static dev.queencell.api.sqs.SqsError.UNKNOWN_OPERATION;

import dev.queencell.api.route.AccessLevel;
import dev.queencell.api.route.Operation;
import dev.queencell.api.route.Repeat;
import dev.queencell.api.route.Route;
import dev.queencell.api.route.RouteClass;
import dev.queencell.api.sqs.SqsAction;
import dev.queencell.api.sqs.SqsHeaders;
import dev.queencell.api.sqs.SqsProtocol;
import dev.queencell.broker.api.auth.AccessControl;
import dev.queencell.broker.api.auth.AccessControl.Holder;
import dev.queencell.broker.api.http.AccessGate;
import dev.queencell.broker.api.http.BodyBudget;
import dev.queencell.broker.api.http.BrokerExchange;
import dev.queencell.broker.api.http.OwnerForward;
import dev.queencell.broker.api.http.Refusals;
import dev.queencell.broker.api.http.Routing;
import dev.queencell.broker.api.http.SelectorExchange;
import dev.queencell.broker.api.http.Tenancy;
import dev.queencell.broker.api.http.ThreadExchange;
import dev.queencell.broker.engine.Engine;
import dev.queencell.broker.engine.EngineUnavailableException;
import dev.queencell.broker.share.Payer;
import dev.queencell.http.selector.AsyncExchange;
import dev.queencell.http.selector.AsyncRoutes;
import dev.queencell.http.server.BrowserHeaders;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;

/**
 * The broker's entry point for SQS requests. It determines tenant, protocol and action, checks the
 * token if authentication is on, reads the body within a memory budget, and passes the parameters
 * to {@link Actions}. All actions share two URL paths, so {@link SqsAction} serves as their route
 * table.
 *
 * <p>An action on messages that is named in a header usually runs on the selector (event loop)
 * thread, like a native push. Every other request is served on a virtual thread. Thread-safe.
 */
public record SqsFront(
    Engine engine,
    Actions actions,
    AccessControl access,
    Tenancy tenancy,
    BodyBudget bodies,
    Refusals refusals) {

  /** SDKs can't send a bearer token, but send their session token in this field. */
  private static final String SESSION_TOKEN = "X-Amz-Security-Token";

  /** The headers of AWS's clients that a standby forwards. */
  private static final List<String> FORWARDED =
      List.of(SESSION_TOKEN, SqsHeaders.TARGET, SqsHeaders.TRACE_ID);

  /** The routes that run on a selector: those of the native API, and then those of SQS. */
  public AsyncRoutes<AsyncExchange> beside(AsyncRoutes<AsyncExchange> nativeRoutes) {
    return new AsyncRoutes<>() {
      @Override
      public boolean begin(AsyncExchange request) {
        return nativeRoutes.begin(request) || beginOnSelector(request);
      }

      @Override
      public Runnable burst() {
        return nativeRoutes.burst();
      }
    };
  }

  private boolean beginOnSelector(AsyncExchange request) {
    var path = request.path();
    var query = request.query();
    if (engine.role() == Engine.Role.STANDBY
        || !SqsProtocol.claims(request.method(), path, query)) {
      return false;
    }
    var action =
        SqsAction.named(request.header(SqsHeaders.ACTION))
            .or(() -> SqsAction.ofTarget(request.header(SqsHeaders.TARGET)))
            .filter(SqsAction::isFrequent);
    var exchange = new SelectorExchange(request, bodies, refusals);
    if (action.isEmpty()
        || !exchange.bodyFits(SqsProtocol.BODY_BYTES_MAX)
        || !admitsCached(request, action.get())
        || !exchange.tryReserveBody()) {
      return false;
    }
    var call = new ActionCall(exchange, path, engine);
    call.action = action.get();
    exchange.readBody(
        body -> {
          call.admit(tenancy.access(exchange));
          actions.start(call, parameters(call, body));
        },
        call::refuse);
    return true;
  }

  /** Whether a cached token admits the action. A new or refused token is left to a thread. */
  private boolean admitsCached(AsyncExchange request, SqsAction action) {
    if (!access.enabled()) {
      return true;
    }
    var holder = access.cachedHolderOf(token(request::header));
    if (holder == null || !holder.levels().contains(level(action))) {
      return false;
    }
    request.authenticatedAs(holder.subject());
    return true;
  }

  /** Serves the SQS requests that need a thread, ahead of the native API's routes. */
  public void register(RoutesConfig routes) {
    routes.before(ctx -> {
      var request = ctx.req();
      if (SqsProtocol.claims(
          request.getMethod(), request.getRequestURI(), request.getQueryString())) {
        ctx.skipRemainingHandlers();
        new ThreadExchange(ctx, bodies).serve(exchange -> beginOnThread(ctx, exchange));
      }
    });
  }

  private void beginOnThread(Context ctx, BrokerExchange exchange) {
    var call = new ActionCall(exchange, ctx.req().getRequestURI(), engine);
    try {
      call.action = actionInHeaders(call);
      refuseForeignPage(ctx);
      // The token is checked before the body is read, though the body may name the action.
      var bearer = bearer(ctx);
      Routing.assign(ctx, route(ctx, call.action));
      exchange.readBody(body -> start(ctx, call, bearer, parameters(call, body)), call::refuse);
    } catch (RuntimeException failure) {
      call.refuse(failure);
    }
  }

  private void start(Context ctx, ActionCall call, Holder bearer, Parameters parameters) {
    if (call.action == null) {
      call.action = action(parameters.text("Action"));
      Routing.assign(ctx, route(ctx, call.action));
    }
    admit(ctx, bearer, call.action);
    call.admit(tenancy.access(call.exchange));
    OwnerForward.alsoSend(ctx, () -> forwardedHeaders(call));
    if (engine.role() == Engine.Role.STANDBY) {
      throw new EngineUnavailableException("this broker is a standby", engine.ownerUrl());
    }
    Payer.as(
        call.tenant,
        () -> {
          actions.start(call, parameters);
          return call;
        });
  }

  /** The action that a proxy or the JSON protocol names; null when the parameters name it. */
  private static SqsAction actionInHeaders(ActionCall call) {
    var checked = call.exchange.header(SqsHeaders.ACTION);
    if (checked != null) {
      return action(checked);
    }
    if (call.protocol == SqsProtocol.QUERY) {
      return null;
    }
    var target = call.exchange.header(SqsHeaders.TARGET);
    return SqsAction.ofTarget(target).orElseThrow(() -> noSuchAction(target));
  }

  private static SqsAction action(String name) {
    return SqsAction.named(name).orElseThrow(() -> noSuchAction(name));
  }

  private static RuntimeException noSuchAction(String name) {
    return name == null
        ? UNKNOWN_OPERATION.because("The request names no action.")
        : INVALID_ACTION.because(Texts.quoted(name) + " is not an SQS action.");
  }

  private static Parameters parameters(ActionCall call, byte[] body) {
    return call.protocol == SqsProtocol.JSON
        ? JsonReader.read(body)
        : FormReader.read(call.exchange.query(), body);
  }

  /** Refuses cross-site requests: a link on any web page could otherwise delete a queue by GET. */
  private static void refuseForeignPage(Context ctx) {
    if (ctx.req().getMethod().equals("GET") && new BrowserHeaders(ctx::header).isForeign(true)) {
      throw ACCESS_DENIED.because("A page of another origin asked for this action.");
    }
  }

  /** The holder of the request's token; null when the broker checks no tokens. */
  private Holder bearer(Context ctx) {
    if (!access.enabled()) {
      return null;
    }
    var token = token(ctx::header);
    if (token == null) {
      throw MISSING_AUTHENTICATION_TOKEN.because(
          "This broker checks tokens: send one as a bearer, or as the session token of the SDK.");
    }
    return access.holderOf(token);
  }

  private static String token(UnaryOperator<String> header) {
    var sent = header.apply("Authorization");
    return sent == null || sent.startsWith("AWS4-") ? header.apply(SESSION_TOKEN) : sent;
  }

  /** The headers that a standby forwards, so that the owner responds as this broker would. */
  private static Map<String, String> forwardedHeaders(ActionCall call) {
    var headers = new HashMap<String, String>();
    for (var name : FORWARDED) {
      headers.compute(name, (_, _) -> call.exchange.header(name));
    }
    headers.put(SqsHeaders.ACTION, call.action.wireName());
    headers.put(SqsHeaders.ORIGIN, call.origin());
    return headers;
  }

  private static void admit(Context ctx, Holder bearer, SqsAction action) {
    if (bearer != null) {
      if (!bearer.levels().contains(level(action))) {
        throw ACCESS_DENIED.because("The token's roles don't allow " + action.wireName() + ".");
      }
      AccessGate.remember(ctx, bearer.subject());
    }
  }

  /** The access level of the equivalent native call; a producer may look its queue up. */
  private static AccessLevel level(SqsAction action) {
    return switch (action) {
      case DELETE_QUEUE, PURGE_QUEUE, START_MESSAGE_MOVE_TASK, CANCEL_MESSAGE_MOVE_TASK ->
          AccessLevel.ADMIN;
      case GET_QUEUE_URL -> AccessLevel.PUBLIC;
      default ->
          switch (action.access()) {
            case ANY -> AccessLevel.READ_ONLY;
            case PRODUCE -> AccessLevel.WRITE_ONLY;
            case WRITE, CONSUME, ADMIN -> AccessLevel.READ_WRITE;
          };
    };
  }

  /**
   * The row by which the body is bounded and a standby forwards the request.
   *
   * @param action null while it is unknown
   */
  private static Route route(Context ctx, SqsAction action) {
    return new Route(
        ctx.req().getMethod(),
        "/",
        action == null ? AccessLevel.ADMIN : level(action),
        RouteClass.BLOCKED,
        false,
        null,
        action == null ? Route.Billing.READ : action.billing(),
        action == null ? Repeat.NEVER : action.repeat(),
        action == SqsAction.RECEIVE_MESSAGE ? Route.Waiting.BODY : Route.Waiting.NONE,
        SqsProtocol.BODY_BYTES_MAX,
        0,
        Operation.NONE,
        null);
  }
}
