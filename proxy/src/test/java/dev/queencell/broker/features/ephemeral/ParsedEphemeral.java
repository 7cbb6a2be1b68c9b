package dev.queencell.broker.features.ephemeral;

import dev.queencell.broker.api.http.Fields;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.storage.Slice;
import java.util.List;

/** Exposes the broker's parser of ephemeral pushes to the proxy's tests. */
public final class ParsedEphemeral {
  private ParsedEphemeral() {}

  public static List<PushItem> messages(byte[] body) {
    var push = new EphemeralBody(Fields.of(body));
    return push.payloads().stream()
        .map(bytes ->
            new PushItem(push.queue, push.partition, null, null, Slice.of(bytes), null, 0, null))
        .toList();
  }
}
