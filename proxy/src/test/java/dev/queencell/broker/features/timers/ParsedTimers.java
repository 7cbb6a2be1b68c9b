package dev.queencell.broker.features.timers;

import dev.queencell.broker.api.http.Fields;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.storage.Slice;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** Exposes the broker's parser of timer requests to the proxy's tests. */
public final class ParsedTimers {
  private ParsedTimers() {}

  /** The messages that a batch schedules. */
  public static List<PushItem> ofBatch(byte[] body) {
    return of(Fields.ofBatch(body).require("operations").objects("operations", Integer.MAX_VALUE));
  }

  public static List<PushItem> of(List<Fields> operations) {
    var messages = new ArrayList<PushItem>();
    for (var fields : operations) {
      if (TimerOperation.read(new UUID(0, 0), fields) instanceof TimerOperation.Put timer) {
        var payload = Slice.of(timer.payload());
        messages.add(
            new PushItem(
                timer.key().space(), timer.partition(), null, null, payload, null, 0, null));
      }
    }
    return messages;
  }
}
