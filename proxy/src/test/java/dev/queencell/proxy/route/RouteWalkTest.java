package dev.queencell.proxy.route;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.route.RouteClass;
import dev.queencell.api.route.RouteTable;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests how the proxy classifies every route, in every unusual spelling of its path and under every
 * other HTTP method.
 */
class RouteWalkTest {
  private static final List<String> METHODS =
      List.of(
          "GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS", "TRACE", "CONNECT", "get");

  /** A path, and its route class for each HTTP method. */
  record Walk(String path, NavigableMap<String, RouteClass> classes) {
    /** A name in every place for one. */
    String sample() {
      return path.replaceAll("\\{(\\w)\\w*}", "$1");
    }
  }

  @ParameterizedTest
  @MethodSource("walks")
  void aRouteHasItsClassInOneSpellingAndUnderItsMethodsAlone(Walk walk) {
    var path = walk.sample();
    var classes = walk.classes();
    boolean pops = path.contains("/pop/") || path.endsWith("/ephemeral/pop");
    for (var method : METHODS) {
      var known = method.equals("HEAD") && !pops ? classes.get("GET") : classes.get(method);
      var found = RouteClassifier.classify(method, path).routeClass();
      if (known == null) {
        assertTrue(isClosed(found), method + " " + path + " is " + found);
      } else {
        assertEquals(known, found, method + " " + path);
      }
    }
    if (isFallback(path)) {
      return;
    }
    for (var odd : oddSpellings(path)) {
      for (var method : METHODS) {
        var found = RouteClassifier.classify(method, odd).routeClass();
        assertTrue(isClosed(found), method + " " + odd + " is " + found);
      }
    }
  }

  static List<Walk> walks() {
    var byPath = new TreeMap<String, NavigableMap<String, RouteClass>>();
    for (var route : RouteTable.all()) {
      byPath
          .computeIfAbsent(route.path().replaceAll("<(.*)>", "{$1}"), _ -> new TreeMap<>())
          .put(route.method(), route.routeClass());
    }
    for (var walk : byPath.entrySet()) {
      // A name may equal a route's path segment: the group "lagging" can be deleted.
      byPath.forEach((template, classes) -> {
        if (walk.getKey().matches(template.replaceAll("\\{\\w+}", "[^/]+"))) {
          classes.forEach(walk.getValue()::putIfAbsent);
        }
      });
    }
    return byPath.entrySet().stream().map(e -> new Walk(e.getKey(), e.getValue())).toList();
  }

  /** For nobody, or for operators alone. */
  private static boolean isClosed(RouteClass found) {
    return found == RouteClass.BLOCKED || found == RouteClass.OPERATOR;
  }

  /** A page outside of the API, where every path is a read. */
  private static boolean isFallback(String path) {
    return RouteClassifier.classify("GET", path + "x").routeClass() == RouteClass.READ
        && !path.startsWith("/api/");
  }

  private static List<String> oddSpellings(String path) {
    var odd = new ArrayList<String>();
    odd.add(path + "/");
    odd.add(path + "//");
    odd.add(path + "/.");
    odd.add(path + "/..");
    odd.add(path + ";x=1");
    odd.add(path + "%00");
    odd.add(path + "\\");
    odd.add("/." + path);
    odd.add("/x/.." + path);
    odd.add("/%2e%2e" + path);
    odd.add("/" + path);
    odd.add(path.substring(1));
    odd.add(path.replaceFirst("/v1/", "/v1//"));
    odd.add(path.replaceFirst("/v1/", "/v1/./"));
    odd.add(path.replaceFirst("/v1/", "/V1/"));
    odd.add(path.replaceFirst("/v1/", "%2Fv1/"));
    odd.add(path.replaceFirst("/v1/", "/v1%2f"));
    odd.add(path.replaceFirst("/v1/", "/v1%5c"));
    odd.add(path.replaceFirst("/v1/", "/v1/x/%2e%2e/"));
    odd.add(path.replaceFirst("/v1/", "/v2/"));
    odd.add("/" + path.substring(1, 4).toUpperCase(Locale.ROOT) + path.substring(4));
    return odd;
  }
}
