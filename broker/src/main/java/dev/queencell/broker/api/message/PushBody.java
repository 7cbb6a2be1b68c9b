package dev.queencell.broker.api.message;

import dev.queencell.api.json.BinaryPush;
import dev.queencell.broker.api.http.IgnoredFields;
import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.storage.Slice;
import dev.queencell.http.TraceContext;
import dev.queencell.platform.HttpProblem;
import java.util.List;

/**
 * Parses the JSON body of a push request into its messages. One invalid item refuses the whole
 * request.
 */
final class PushBody {
  private static final String ITEMS = "items";

  private PushBody() {}

  /**
   * Returns the items, with their payloads and ids as slices of {@code body}.
   *
   * @param producer the authenticated producer, as UTF-8, or null; never taken from the body
   * @param trace the request's trace context; null for none
   * @throws HttpProblem 400 naming the field that is missing or wrong
   */
  static List<PushItem> parse(
      byte[] body, Slice producer, TraceContext trace, IgnoredFields ignored) {
    BinaryPush.refuse(body);
    var reader = new ItemReader(body, ITEMS, producer, ignored).tracedBy(trace);
    var scan = reader.scan;
    List<PushItem> items = null;
    scan.open();
    for (var field = scan.nextField(ITEMS); field != null; field = scan.nextField(ITEMS)) {
      if (field.equals(ITEMS)) {
        items = reader.list(ITEMS, Limits.PUSH_ITEMS_MAX, reader::pushItem);
      } else {
        reader.skipUnknown();
      }
    }
    scan.end();
    if (items == null) {
      throw reader.wrong(ITEMS, "is missing");
    }
    return items;
  }
}
