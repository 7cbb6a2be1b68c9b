package dev.queencell.proxy.features.sqs;

import dev.queencell.api.route.AccessLevel;
import dev.queencell.api.route.Feature;
import dev.queencell.api.route.Operation;
import dev.queencell.api.route.Route;
import dev.queencell.api.route.RouteClass;
import dev.queencell.api.sqs.SqsAction;
import dev.queencell.api.sqs.SqsProtocol;
import java.util.EnumMap;
import java.util.Map;

/**
 * Maps each SQS action to a route, so that SQS calls are limited, retried and billed like native
 * calls: a send is a push, a receive is a pop, and a delete or a change of visibility is an
 * acknowledgement.
 */
final class SqsRoutes {
  /** The route of a call whose action has not been read, and of the request for SQS credentials. */
  static final Route UNREAD = route(SqsAction.GET_QUEUE_URL, Operation.NONE);

  private static final Map<SqsAction, Route> ROUTES = new EnumMap<>(SqsAction.class);

  static {
    for (var action : SqsAction.values()) {
      ROUTES.put(action, route(action, operation(action)));
    }
  }

  private SqsRoutes() {}

  static Route of(SqsAction action) {
    return ROUTES.get(action);
  }

  private static Route route(SqsAction action, Operation operation) {
    return new Route(
        "*",
        action.wireName(),
        AccessLevel.READ_WRITE,
        routeClass(action),
        action.isOpenToGrants(),
        Feature.SQS,
        action.billing(),
        action.repeat(),
        action == SqsAction.RECEIVE_MESSAGE ? Route.Waiting.BODY : Route.Waiting.NONE,
        SqsProtocol.BODY_BYTES_MAX,
        0,
        operation,
        null);
  }

  private static RouteClass routeClass(SqsAction action) {
    return switch (action.access()) {
      case ANY -> RouteClass.GATED_READ;
      case WRITE -> RouteClass.GATED_WRITE;
      case PRODUCE -> RouteClass.PRODUCE;
      case CONSUME -> RouteClass.CONSUME;
      case ADMIN -> RouteClass.QUEUE_ADMIN;
    };
  }

  private static Operation operation(SqsAction action) {
    return switch (action.access()) {
      case ANY -> action.looksUp() ? Operation.SQS_LOOKUP : Operation.NONE;
      case WRITE, ADMIN -> Operation.CONFIGURE;
      case PRODUCE -> Operation.PUSH;
      case CONSUME -> action.settles() ? Operation.ACK : Operation.POP;
    };
  }
}
