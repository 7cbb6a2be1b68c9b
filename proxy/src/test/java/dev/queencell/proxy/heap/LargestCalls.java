package dev.queencell.proxy.heap;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.queencell.api.route.Route;
import dev.queencell.api.route.RouteClass;
import dev.queencell.proxy.IsolationCases;
import dev.queencell.proxy.IsolationCases.Line;
import dev.queencell.proxy.IsolationCases.Things;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Builds the largest requests for each route, by enlarging its ordinary calls in {@link
 * IsolationCases}, or its bare path where there is none.
 */
final class LargestCalls {
  /** The first list of objects in a body: what stands before its first element, and behind. */
  private static final Pattern LIST = Pattern.compile("(.*?\\[)(\\{.*})(].*)");

  /** The payload or value in an ordinary call. */
  private static final String PAYLOAD = "\"own\"";

  private static final int LARGE_ITEMS = 4;

  private LargestCalls() {}

  /** At least one. The cell's switches get a call that switches nothing. */
  static List<Line> ordinary(Route route) {
    var path = route.path().replaceAll("<(\\w+)>", "{$1}");
    boolean reads = route.method().equals("GET");
    var lines =
        IsolationCases.lines().stream()
            .filter(line -> line.route().equals(route.method() + " " + path))
            .filter(_ -> reads || isForTenants(route))
            .toList();
    return lines.isEmpty() ? List.of(new Line(route.method(), path, "", reads ? "" : "{}")) : lines;
  }

  static boolean isForTenants(Route route) {
    return route.routeClass() != RouteClass.BLOCKED && route.routeClass() != RouteClass.OPERATOR;
  }

  /** Path and query, which asks for as many items as a page can have. */
  static String target(Route route, Line line, Things things) {
    var target = line.target(things).replaceAll("\\{\\w+}", "x");
    var more = route.pops() ? "batch=10000&group=" + things.group() : "limit=1000";
    return route.responseBytesMax() == 0 || !route.method().equals("GET")
        ? target
        : target + (target.contains("?") ? "&" : "?") + more;
  }

  /** Bodies of exactly this size: the most nodes of a tree, the most items, the largest items. */
  static List<byte[]> bodies(String ordinary, int bytes) {
    var text = ordinary == null ? "{}" : ordinary;
    var object = text.startsWith("[") ? "{\"operations\":" + text + "}" : text;
    var rest = object.equals("{}") ? "}" : "," + object.substring(1);
    var bodies = new ArrayList<byte[]>();
    bodies.add(filled("{\"more\":[", "{}", "]" + rest, bytes));
    var list = LIST.matcher(text);
    if (list.matches()) {
      bodies.add(filled(list.group(1), list.group(2), list.group(3), bytes));
      if (list.group(2).contains(PAYLOAD)) {
        var payload = '"' + "x".repeat(bytes / LARGE_ITEMS - text.length()) + '"';
        var item = list.group(2).replace(PAYLOAD, payload);
        bodies.add(filled(list.group(1), item, list.group(3), bytes));
      }
    }
    return bodies;
  }

  /** As many items as fit, and blanks up to the size. */
  private static byte[] filled(String before, String item, String behind, int bytes) {
    int more = (bytes - before.length() - item.length() - behind.length()) / (item.length() + 1);
    var text = new StringBuilder(bytes).append(before).append(item).repeat("," + item, more);
    text.append(behind);
    return text.repeat(' ', bytes - text.length()).toString().getBytes(UTF_8);
  }
}
