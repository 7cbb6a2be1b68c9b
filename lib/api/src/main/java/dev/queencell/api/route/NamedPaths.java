package dev.queencell.api.route;

import java.util.ArrayList;
import java.util.List;

/**
 * Percent-encodes the slashes inside names in API paths. Client libraries put the names of queues,
 * partitions, consumer groups, ids and message traces into paths with their slashes unencoded, as
 * in {@code /api/v1/pop/queue/orders/eu}. The text in a name's position is one name, however many
 * slashes it has. An ambiguous path is read with the shorter names; a client can avoid that by
 * encoding its slashes.
 */
public final class NamedPaths {
  private static final String ROOT = "/api/v1/";

  /** A path with fewer slashes holds no name that contains a slash. */
  private static final int SLASHES_MIN = 5;

  /** The most specific ones first. */
  private static final List<Template> TEMPLATES =
      List.of(
          new Template("GET", "pop/queue/", "/partition/", ""),
          new Template("GET", "pop/queue/", ""),
          new Template("POST", "pop/queue/", "/partition/", ""),
          new Template("POST", "pop/queue/", ""),
          new Template("POST", "consumer-groups/", "/queues/", "/partitions/", "/seek"),
          new Template("POST", "consumer-groups/", "/queues/", "/seek"),
          new Template("POST", "consumer-groups/", "/subscription"),
          new Template("DELETE", "consumer-groups/", "/queues/", ""),
          new Template("DELETE", "consumer-groups/", ""),
          new Template("GET", "consumer-groups/", ""),
          new Template("GET", "resources/queues/", "/depth"),
          new Template("GET", "resources/queues/", "/target"),
          new Template("GET", "resources/queues/", ""),
          new Template("PUT", "resources/queues/", "/target"),
          new Template("DELETE", "resources/queues/", "/target"),
          new Template("DELETE", "resources/queues/", ""),
          new Template("GET", "status/queues/", ""),
          new Template("POST", "messages/", "/", "/retry"),
          new Template("DELETE", "messages/", "/", ""),
          new Template("GET", "messages/", "/", ""),
          new Template("GET", "jobs/", "/", ""),
          new Template("GET", "traces/by-name/", ""),
          new Template("GET", "traces/", "/", ""));

  private NamedPaths() {}

  /** The path with the slashes inside its names encoded; the same text where there are none. */
  public static String whole(String method, String path) {
    if (!path.startsWith(ROOT) || slashes(path) < SLASHES_MIN) {
      return path;
    }
    var asked = method.equals("HEAD") ? "GET" : method;
    for (var template : TEMPLATES) {
      if (template.method.equals(asked) && path.startsWith(template.before, ROOT.length())) {
        var names = template.names(path);
        if (names != null) {
          return template.write(path, names);
        }
      }
    }
    return path;
  }

  private static int slashes(String path) {
    int slashes = 0;
    for (int i = 0; i < path.length(); i++) {
      slashes += path.charAt(i) == '/' ? 1 : 0;
    }
    return slashes;
  }

  /**
   * A path pattern with names in it, defined by the fixed texts around them.
   *
   * @param before the text between the API's root and the first name
   * @param behind the text after each name
   */
  private record Template(String method, String before, List<String> behind) {
    Template(String method, String before, String... behind) {
      this(method, before, List.of(behind));
    }

    /** The names in a path with this template's beginning; null when the rest does not match. */
    List<String> names(String path) {
      var names = new ArrayList<String>(behind.size());
      int from = ROOT.length() + before.length();
      int last = behind.size() - 1;
      for (int i = 0; i <= last; i++) {
        // A name has a character at least.
        int to =
            i < last
                ? path.indexOf(behind.get(i), from + 1)
                : path.length() - behind.get(last).length();
        if (to <= from || !path.startsWith(behind.get(i), to)) {
          return null;
        }
        names.add(path.substring(from, to));
        from = to + behind.get(i).length();
      }
      return names;
    }

    String write(String path, List<String> names) {
      boolean whole = true;
      for (var name : names) {
        whole &= name.indexOf('/') < 0;
      }
      if (whole) {
        return path;
      }
      var written = new StringBuilder(path.length() + 8).append(ROOT).append(before);
      for (int i = 0; i < names.size(); i++) {
        written.append(names.get(i).replace("/", "%2F")).append(behind.get(i));
      }
      return written.toString();
    }
  }
}
