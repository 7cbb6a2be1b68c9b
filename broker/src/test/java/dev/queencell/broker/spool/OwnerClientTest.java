package dev.queencell.broker.spool;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.broker.api.message.PushResponse;
import dev.queencell.broker.engine.PushItem;
import dev.queencell.broker.engine.PushOutcome;
import dev.queencell.broker.engine.PushOutcome.Cause;
import dev.queencell.broker.storage.Slice;
import dev.queencell.platform.Json;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests that a standby broker distinguishes the active broker's transient failures from rejections,
 * which use up a spooled push's attempts.
 */
class OwnerClientTest {
  private static Cause causeOf(String row) {
    return OwnerClient.failure(Json.mapper().readTree(row)).cause();
  }

  @Test
  void theCauseDecidesWhateverTheErrorSays() {
    var item = new PushItem("q", "p", null, null, Slice.utf8("1"));
    var failed =
        PushOutcome.failed(
            null, new PushOutcome.Failure(Cause.IN_DOUBT, "in_doubt", "other words"));
    var out = PushResponse.writeForBroker(List.of(item), List.of(failed));
    var row = Json.mapper().readTree(out.buffer(), 0, out.size()).get(0);
    assertEquals(failed.failure(), OwnerClient.failure(row));
    assertEquals(Cause.REFUSED, causeOf("{\"cause\":\"OF_A_LATER_RELEASE\"}"));
  }
}
