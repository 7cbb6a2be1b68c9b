package dev.queencell.api.route;

import dev.queencell.platform.Resources;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The table of the broker's API routes, loaded from {@code routes.txt}, with lookup by method and
 * path. Path segments are matched exactly and case-sensitively, and HEAD matches the route of GET.
 * Immutable.
 */
public final class RouteTable {
  private static final Pattern BLANKS = Pattern.compile(" +");
  private static final String NONE = "-";
  private static final String OPEN_TO_GRANTS = "*";

  /** Rows are looked up by the segment behind {@code /api/v1}, which is never a name. */
  private static final int KEY_AT = 2;

  private static final List<Route> ROUTES =
      Resources.text("/dev/queencell/api/route/routes.txt")
          .lines()
          .filter(line -> !line.isEmpty() && !line.startsWith("#"))
          .map(RouteTable::read)
          .toList();

  private static final Map<String, List<Template>> BY_KEY =
      ROUTES.stream()
          .map(route -> new Template(route, segments(route.path())))
          .collect(Collectors.groupingBy(template -> key(template.segments)));

  private RouteTable() {}

  /** All rows, in the table's order. */
  public static List<Route> all() {
    return ROUTES;
  }

  /**
   * The row with exactly this method and path, parameters as the table writes them.
   *
   * @throws IllegalArgumentException when there is none
   */
  public static Route row(String method, String path) {
    return ROUTES.stream()
        .filter(route -> route.method().equals(method) && route.path().equals(path))
        .findFirst()
        .orElseThrow(
            () -> new IllegalArgumentException(method + " " + path + " has no row in routes.txt"));
  }

  /** The route of a request, by its path as it was sent; null when there is none. */
  public static Route find(String method, String rawPath) {
    return rawPath.startsWith("/") ? find(method, segments(rawPath)) : null;
  }

  /** The route of a request, by the segments of its path; null when there is none. */
  public static Route find(String method, List<String> segments) {
    var wanted = method.equals("HEAD") ? "GET" : method;
    for (var template : BY_KEY.getOrDefault(key(segments), List.of())) {
      if (template.route.method().equals(wanted) && template.fits(segments)) {
        return template.route;
      }
    }
    return null;
  }

  private static List<String> segments(String path) {
    return List.of(path.substring(1).split("/", -1));
  }

  private static String key(List<String> segments) {
    return segments.size() > KEY_AT ? segments.get(KEY_AT) : "";
  }

  private record Template(Route route, List<String> segments) {
    boolean fits(List<String> path) {
      for (int i = 0; i < Math.min(segments.size(), path.size()); i++) {
        var segment = segments.get(i);
        if (segment.startsWith("<")) {
          return path.size() > i + 1 || !path.get(i).isEmpty();
        }
        if (segment.startsWith("{") ? path.get(i).isEmpty() : !segment.equals(path.get(i))) {
          return false;
        }
      }
      return path.size() == segments.size();
    }
  }

  private static Route read(String line) {
    var cells = List.of(BLANKS.split(line, -1)).iterator();
    var method = cells.next();
    var path = cells.next();
    var level = AccessLevel.valueOf(constant(cells.next()));
    var scope = cells.next();
    return new Route(
        method,
        path,
        level,
        RouteClass.valueOf(constant(scope.replace(OPEN_TO_GRANTS, ""))),
        scope.endsWith(OPEN_TO_GRANTS),
        feature(cells.next()),
        Route.Billing.valueOf(constant(cells.next())),
        Repeat.valueOf(constant(cells.next())),
        Route.Waiting.valueOf(constant(cells.next())),
        bytes(cells.next()),
        bytes(cells.next()),
        Operation.valueOf(constant(cells.next())),
        cells.hasNext() ? inputs(cells.next()) : null);
  }

  private static KnownInputs inputs(String cell) {
    return cell.equals("nothing") ? KnownInputs.NONE : KnownInputs.of(cell.split(",", -1));
  }

  private static String constant(String cell) {
    return cell.equals(NONE) ? "NONE" : cell.toUpperCase(Locale.ROOT).replace('-', '_');
  }

  private static Feature feature(String cell) {
    return cell.equals(NONE) ? null : Feature.valueOf(constant(cell));
  }

  private static int bytes(String cell) {
    int unitAt = cell.length() - 1;
    return switch (cell.charAt(unitAt)) {
      case '-' -> 0;
      case 'K' -> Integer.parseInt(cell, 0, unitAt, 10) << 10;
      case 'M' -> Integer.parseInt(cell, 0, unitAt, 10) << 20;
      default -> throw new IllegalStateException("routes.txt: " + cell + " is no size like 64K");
    };
  }
}
