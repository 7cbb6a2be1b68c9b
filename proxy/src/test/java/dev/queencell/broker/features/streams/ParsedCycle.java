package dev.queencell.broker.features.streams;

import dev.queencell.broker.api.http.Fields;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.platform.HttpProblem;
import java.util.List;
import java.util.UUID;

/** Exposes the broker's parser of stream cycle requests to the proxy's tests. */
public final class ParsedCycle {
  private ParsedCycle() {}

  public static List<PushItem> pushes(byte[] body) {
    var id = new UUID(0, 0);
    var cycle = CycleBody.read(new StateAddress(id, id, id), null, Fields.of(body));
    if (cycle.problem() != null) {
      throw HttpProblem.badRequest(cycle.problem());
    }
    return cycle.pushes();
  }
}
