package dev.queencell.broker.api.http;

import static dev.queencell.broker.storage.DeliveryMode.SPAN;

import dev.queencell.broker.storage.OptionTable;
import dev.queencell.broker.storage.QueueOptions;
import dev.queencell.platform.Json;
import tools.jackson.databind.node.ObjectNode;

/** Converts a queue's options to the JSON that responses show. */
public final class OptionsDocument {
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

  public static ObjectNode paused(QueueOptions o) {
    return Json.object().put("pops", o.paused().pops()).put("pushes", o.paused().pushes());
  }
}
