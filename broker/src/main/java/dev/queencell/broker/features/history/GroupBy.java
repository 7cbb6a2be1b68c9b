package dev.queencell.broker.features.history;

import dev.queencell.broker.api.http.Query;
import dev.queencell.platform.HttpProblem;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * How queue statistics are grouped: all together, or by queue, or by a queue's label {@code
 * namespace} or {@code task}.
 */
enum GroupBy {
  ALL,
  QUEUE,
  NAMESPACE,
  TASK;

  static Optional<GroupBy> of(Query query) {
    return Optional.ofNullable(query.text("groupBy")).map(GroupBy::named);
  }

  private static GroupBy named(String word) {
    return Stream.of(values())
        .filter(groupBy -> groupBy.word().equals(word))
        .findFirst()
        .orElseThrow(() -> HttpProblem.badRequest("bad groupBy"));
  }

  String word() {
    return name().toLowerCase(Locale.ROOT);
  }

  String key(String queue, String namespace, String task) {
    return switch (this) {
      case ALL -> "";
      case QUEUE -> queue;
      case NAMESPACE -> namespace;
      case TASK -> task;
    };
  }
}
