package dev.queencell.broker.api.http;

import static dev.queencell.broker.storage.DeliveryMode.SPAN;

import dev.queencell.broker.storage.OptionTable;
import dev.queencell.broker.storage.QueueOptions;
import dev.queencell.platform.Json;
import java.util.List;
import java.util.Set;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** Converts a queue's options to the JSON that responses show. */
public final class OptionsDocument {
  /** The options whose value in force does not tell whether it is set: their defaults vary. */
  private static final Set<String> VARYING =
      Set.of("delivery", "retryLimit", "retryLimitCounts", "retryDelay", "retryDelayMax");

  private OptionsDocument() {}

  /** The queue's options in force, without its namespace and task. */
  public static ObjectNode of(QueueOptions o) {
    var values = o.inForce();
    // Either switch keeps dead letters, so one that is off alone has no effect.
    values.put("deadLetterQueue", o.deadLetters()).put("dlqAfterMaxRetries", o.deadLetters());
    if (o.delivery() == SPAN && !o.declaresDelivery()) {
      values.put("delivery", ""); // Queen MQ's clients get the options that they know.
    }
    var document = Json.object();
    for (var option : OptionTable.ROWS) {
      var value = values.get(option.name());
      if (option.spec().shownAtDefault() || !value.equals(option.byDefault())) {
        document.set(option.name(), value);
      }
    }
    return document;
  }

  /** Which of {@code delivery} and the retry options are set on the queue itself. */
  public static List<String> explicit(QueueOptions o) {
    JsonNode stored = Json.mapper().valueToTree(o);
    return OptionTable.ROWS.stream()
        .filter(option -> VARYING.contains(option.name()))
        .filter(option -> !stored.get(option.name()).equals(option.byDefault()))
        .map(OptionTable.Row::name)
        .toList();
  }

  public static ObjectNode paused(QueueOptions o) {
    return Json.object().put("pops", o.paused().pops()).put("pushes", o.paused().pushes());
  }
}
