package dev.queencell.proxy.route;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Method and path to {@link Route}, closed by default. The lists are the contract's, in its order:
 * operator routes, hard blocks, the tenant's routes, everything else under {@code /api} blocked,
 * everything else (dashboard, assets, health) a read.
 *
 * <p>Segments are matched exactly and by case. A path whose escapes hide a slash or the like is
 * read in both ways that a server could read it, and blocked if the other way means another known
 * route.
 *
 * <p>Stateless.
 */
public final class RouteClassifier {
  /** Any name in a path, any method. */
  private static final String ANY = "*";

  /** At the end of a path: whatever follows. */
  private static final String REST = "**";

  private static final Set<String> API_ROOTS = Set.of("api", "streams");
  private static final Pattern SPACES = Pattern.compile(" +");

  /** Lines are looked up by the word behind {@code /api/v1} or {@code /streams/v1}. */
  private static final int KEY_AT = 3;

  private static final Map<String, List<Line>> TABLE =
      """
      *        /api/v1/status                                           OPERATOR
      *        /api/v1/status/buffers                                   OPERATOR
      *        /api/v1/analytics/system-metrics                         OPERATOR
      *        /api/v1/analytics/worker-metrics                         OPERATOR
      *        /api/v1/analytics/postgres-stats                         OPERATOR
      *        /api/v1/system/maintenance                               OPERATOR
      *        /api/v1/system/maintenance/pop                           OPERATOR
      *        /api/v1/system/**                                        BLOCKED
      *        /api/v1/migration/**                                     BLOCKED
      *        /api/v1/stats/**                                         BLOCKED
      *        /api/v1/pop                                              BLOCKED
      POST     /api/v1/push                                             PUSH
      POST     /api/v1/transaction                                      TRANSACTION
      GET      /api/v1/pop/queue/*                                      POP
      GET      /api/v1/pop/queue/*/partition/*                          POP
      POST     /api/v1/ack                                              ACK
      POST     /api/v1/ack/batch                                        ACK
      POST     /api/v1/lease/*/extend                                   CONSUME_OTHER
      POST     /api/v1/fetch                                            FETCH
      POST     /api/v1/partitions/changed                               CONSUME_OTHER
      POST     /api/v1/configure                                        CONFIGURE
      DELETE   /api/v1/resources/queues/*                               QUEUE_DELETE
      DELETE   /api/v1/resources/queues/*/messages                      QUEUE_ADMIN_OTHER
      GET,HEAD /api/v1/resources/queues                                 READ
      GET,HEAD /api/v1/resources/queues/*                               READ
      GET,HEAD /api/v1/resources/queues/*/depth                         READ
      GET,HEAD /api/v1/resources/overview                               READ
      GET,HEAD /api/v1/resources/namespaces                             READ
      GET,HEAD /api/v1/resources/tasks                                  READ
      GET,HEAD /api/v1/resources/kv/namespaces                          READ
      POST     /api/v1/resources/kv/list                                READ
      GET,HEAD /api/v1/resources/streams                                READ
      GET,HEAD /api/v1/status/queues                                    READ
      GET,HEAD /api/v1/status/queues/*                                  READ
      GET,HEAD /api/v1/status/analytics                                 READ
      GET,HEAD /api/v1/analytics/queue-lag                              READ
      GET,HEAD /api/v1/analytics/queue-ops                              READ
      GET,HEAD /api/v1/analytics/queue-parked-replicas                  READ
      GET,HEAD /api/v1/analytics/retention                              READ
      GET,HEAD /api/v1/analytics/workload                               READ
      GET,HEAD /api/v1/analytics/dlq-signatures                         READ
      GET,HEAD /api/v1/analytics/partition-liveness                     READ
      GET,HEAD /api/v1/consumer-groups                                  READ
      GET,HEAD /api/v1/consumer-groups/*                                READ
      DELETE   /api/v1/consumer-groups/*                                QUEUE_ADMIN_OTHER
      POST     /api/v1/consumer-groups/*/subscription                   QUEUE_ADMIN_OTHER
      DELETE   /api/v1/consumer-groups/*/queues/*                       QUEUE_ADMIN_OTHER
      POST     /api/v1/consumer-groups/*/queues/*/seek                  QUEUE_ADMIN_OTHER
      POST     /api/v1/consumer-groups/*/queues/*/partitions/*/seek     QUEUE_ADMIN_OTHER
      GET,HEAD /api/v1/messages                                         READ
      GET,HEAD /api/v1/messages/*/*                                     READ
      DELETE   /api/v1/messages/*/*                                     QUEUE_ADMIN_OTHER
      POST     /api/v1/messages/*/*/retry                               DLQ_RETRY
      GET,HEAD /api/v1/dlq                                              READ
      DELETE   /api/v1/dlq                                              QUEUE_ADMIN_OTHER
      POST     /api/v1/dlq/*/replay                                     DLQ_REPLAY
      POST     /api/v1/dlq/replay                                       DLQ_REPLAY_JOB
      GET,HEAD /api/v1/dlq/replay                                       READ
      GET,HEAD /api/v1/dlq/replay/*                                     READ
      DELETE   /api/v1/dlq/replay/*                                     QUEUE_ADMIN_OTHER
      POST     /api/v1/traces                                           TRACES_WRITE
      GET,HEAD /api/v1/traces/names                                     READ
      GET,HEAD /api/v1/traces/*/*                                       READ
      POST     /api/v1/kv                                               KV_BATCH
      POST     /api/v1/locks                                            KV_BATCH
      PUT      /api/v1/kv/*/*/**                                        KV_PUT
      DELETE   /api/v1/kv/*/*/**                                        KV_DELETE
      GET,HEAD /api/v1/kv/*/*/**                                        KV_READ
      POST     /api/v1/timers                                           TIMERS_BATCH
      DELETE   /api/v1/timers/*/*/**                                    TIMERS_CANCEL
      GET,HEAD /api/v1/timers/*/**                                      TIMERS_READ
      POST     /api/v1/ephemeral/push                                   EPHEMERAL_PUSH
      GET      /api/v1/ephemeral/pop                                    EPHEMERAL_POP
      POST     /api/v1/ephemeral/ack                                    EPHEMERAL_WRITE
      POST     /api/v1/ephemeral/configure                              EPHEMERAL_WRITE
      POST     /api/v1/ephemeral/reset                                  EPHEMERAL_WRITE
      DELETE   /api/v1/ephemeral/queue/*                                EPHEMERAL_WRITE
      GET,HEAD /api/v1/ephemeral/queues                                 EPHEMERAL_READ
      GET,HEAD /api/v1/ephemeral/queues/*/depth                         EPHEMERAL_READ
      POST     /streams/v1/queries                                      STREAMS_OTHER
      DELETE   /streams/v1/queries/*                                    STREAMS_OTHER
      POST     /streams/v1/state/get                                    STREAMS_OTHER
      POST     /streams/v1/cycle                                        STREAMS_CYCLE
      """
          .lines()
          .map(Line::read)
          .collect(Collectors.groupingBy(Line::key));

  private RouteClassifier() {}

  /**
   * Classifies a request.
   *
   * @param rawPath as it came, without the query
   */
  public static Route classify(String method, String rawPath) {
    // What most requests ask for, without taking the path apart.
    if (rawPath.equals("/api/v1/push")) {
      return method.equals("POST") ? Route.PUSH : Route.UNKNOWN;
    }
    if (rawPath.equals("/api/v1/ack") || rawPath.equals("/api/v1/ack/batch")) {
      return method.equals("POST") ? Route.ACK : Route.UNKNOWN;
    }
    var segments = PathSegments.read(rawPath);
    if (segments == null) {
      return Route.BLOCKED;
    }
    var route = match(method, segments);
    if (rawPath.indexOf('%') >= 0 && PathSegments.areAmbiguous(segments)) {
      return meansTheSameResplit(method, segments, route) ? route : Route.BLOCKED;
    }
    return route;
  }

  /** True for a path under {@code /api} or {@code /streams} in any spelling, and for an odd one. */
  public static boolean mayBeApi(String rawPath) {
    var segments = PathSegments.read(rawPath);
    return segments == null || (!segments.isEmpty() && API_ROOTS.contains(segments.getFirst()));
  }

  /** The queue that a {@link Route#QUEUE_DELETE} names. */
  public static String deletedQueue(String rawPath) {
    return PathSegments.read(rawPath).getLast();
  }

  /** Only names under the API may hold a slash or the like; the rest of the paths has no names. */
  private static boolean meansTheSameResplit(String method, List<String> segments, Route route) {
    var resplit = PathSegments.resplit(segments);
    if (resplit == null || !API_ROOTS.contains(segments.getFirst())) {
      return false;
    }
    var other = match(method, resplit);
    return other == Route.UNKNOWN || other.routeClass() == route.routeClass();
  }

  private static Route match(String method, List<String> path) {
    if (path.isEmpty()) {
      return fallback(method);
    }
    var first = path.getFirst();
    return switch (first) {
      case "api", "streams" -> listed(method, path);
      case "metrics" ->
          path.equals(List.of("metrics", "prometheus")) ? Route.OPERATOR : Route.BLOCKED;
      default -> guards(first) ? Route.BLOCKED : fallback(method);
    };
  }

  /** True for what looks like a guarded prefix without being one. */
  private static boolean guards(String first) {
    return first.regionMatches(true, 0, "internal", 0, "internal".length())
        || first.equalsIgnoreCase("api")
        || first.equalsIgnoreCase("streams")
        || first.equalsIgnoreCase("metrics")
        || first.equalsIgnoreCase("status");
  }

  private static Route fallback(String method) {
    return method.equals("GET") || method.equals("HEAD") ? Route.READ : Route.UNKNOWN;
  }

  /** What the first line says that fits. */
  private static Route listed(String method, List<String> path) {
    if (path.size() >= KEY_AT) {
      for (var line : TABLE.getOrDefault(path.get(KEY_AT - 1), List.of())) {
        if (line.fits(method, path)) {
          return line.route;
        }
      }
    }
    return Route.UNKNOWN;
  }

  /**
   * A line of the table.
   *
   * @param isOpen whether anything may follow the path
   */
  private record Line(Set<String> methods, List<String> path, boolean isOpen, Route route) {
    static Line read(String text) {
      var words = SPACES.split(text, -1);
      var path = Arrays.asList(words[1].substring(1).split("/", -1));
      boolean isOpen = path.getLast().equals(REST);
      return new Line(
          Set.of(words[0].split(",", -1)),
          isOpen ? path.subList(0, path.size() - 1) : path,
          isOpen,
          Route.valueOf(words[2]));
    }

    String key() {
      return path.get(KEY_AT - 1);
    }

    boolean fits(String method, List<String> wanted) {
      boolean isLong = isOpen ? wanted.size() >= path.size() : wanted.size() == path.size();
      if (!isLong || !(methods.contains(method) || methods.contains(ANY))) {
        return false;
      }
      for (int i = 0; i < path.size(); i++) {
        var segment = path.get(i);
        if (!segment.equals(ANY) && !segment.equals(wanted.get(i))) {
          return false;
        }
      }
      return true;
    }
  }
}
