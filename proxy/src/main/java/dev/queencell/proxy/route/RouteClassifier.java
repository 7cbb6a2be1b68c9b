package dev.queencell.proxy.route;

import dev.queencell.api.route.AccessLevel;
import dev.queencell.api.route.Operation;
import dev.queencell.api.route.Repeat;
import dev.queencell.api.route.Route;
import dev.queencell.api.route.RouteClass;
import dev.queencell.api.route.RouteTable;
import java.util.List;
import java.util.Set;

/**
 * Finds a request's route in the {@link RouteTable}, and denies by default: an unlisted request is
 * blocked, except a GET or HEAD outside the API, internal, metrics and status paths (dashboard,
 * assets), which counts as a read.
 *
 * <p>A path with an encoded slash or a similar separator is parsed in both ways that a server could
 * parse it, and blocked if the two lead to routes of different authorisation classes.
 *
 * <p>Stateless.
 */
public final class RouteClassifier {
  private static final Set<String> API_ROOTS = Set.of("api", "streams");
  private static final int UNLISTED_BODY_BYTES_MAX = 64 * 1024;

  /** Stands for every request that has no row, or an odd spelling. */
  private static final Route UNKNOWN = unlisted(RouteClass.BLOCKED, Repeat.NEVER);

  /** Stands for every page outside of the API. */
  private static final Route PAGE = unlisted(RouteClass.READ, Repeat.ALWAYS);

  /** The most frequent routes, which are found without splitting the path. */
  private static final List<Route> BUSIEST =
      List.of(
          RouteTable.row("POST", "/api/v1/push"),
          RouteTable.row("GET", "/api/v1/pop/queue/{queue}"),
          RouteTable.row("POST", "/api/v1/ack/batch"),
          RouteTable.row("POST", "/api/v1/ack"),
          RouteTable.row("POST", "/api/v1/pop/queue/{queue}"),
          RouteTable.row("POST", "/api/v1/transaction"),
          RouteTable.row("POST", "/api/v1/kv"),
          RouteTable.row("POST", "/api/v1/lease/{leaseId}/extend"));

  private RouteClassifier() {}

  /**
   * The route of a request; one of the class {@code BLOCKED} when it has none.
   *
   * @param rawPath as it came, without the query
   */
  public static Route classify(String method, String rawPath) {
    for (var route : BUSIEST) {
      if (method.equals(route.method()) && PathSegments.fitPlainly(rawPath, route.path())) {
        return route;
      }
    }
    var segments = PathSegments.read(rawPath);
    if (segments == null) {
      return UNKNOWN;
    }
    var route = match(method, segments);
    if (rawPath.indexOf('%') >= 0 && PathSegments.areAmbiguous(segments)) {
      return meansTheSameResplit(method, segments, route) ? route : UNKNOWN;
    }
    return route;
  }

  /** True for the route of a request that has no row in the table, or an odd spelling. */
  public static boolean isUnknown(Route route) {
    return route.equals(UNKNOWN);
  }

  /** True for a path under {@code /api} or {@code /streams} in any spelling, and for an odd one. */
  public static boolean mayBeApi(String rawPath) {
    var segments = PathSegments.read(rawPath);
    return segments == null || (!segments.isEmpty() && API_ROOTS.contains(segments.getFirst()));
  }

  /** Only names under the API may hold a slash or the like; the rest of the paths has no names. */
  private static boolean meansTheSameResplit(String method, List<String> segments, Route route) {
    var resplit = PathSegments.resplit(segments);
    if (resplit == null || !API_ROOTS.contains(segments.getFirst())) {
      return false;
    }
    var other = match(method, resplit);
    return other.equals(UNKNOWN) || other.routeClass() == route.routeClass();
  }

  private static Route match(String method, List<String> path) {
    boolean isHead = method.equals("HEAD");
    var listed = RouteTable.find(method, path);
    if (listed != null) {
      return isHead && listed.pops() ? UNKNOWN : listed;
    }
    boolean isGuarded = !path.isEmpty() && guards(path.getFirst());
    return !isGuarded && (isHead || method.equals("GET")) ? PAGE : UNKNOWN;
  }

  /** True for a first segment under which only listed routes are served, in any letter case. */
  private static boolean guards(String first) {
    return first.regionMatches(true, 0, "internal", 0, "internal".length())
        || first.equalsIgnoreCase("api")
        || first.equalsIgnoreCase("streams")
        || first.equalsIgnoreCase("metrics")
        || first.equalsIgnoreCase("status");
  }

  private static Route unlisted(RouteClass routeClass, Repeat repeat) {
    return new Route(
        "*",
        "*",
        AccessLevel.READ_WRITE,
        routeClass,
        false,
        null,
        Route.Billing.READ,
        repeat,
        Route.Waiting.NONE,
        UNLISTED_BODY_BYTES_MAX,
        0,
        Operation.NONE,
        null);
  }
}
