package dev.queencell.client.internal.work;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.client.LibraryLog;
import dev.queencell.client.internal.json.JsonBytes;
import dev.queencell.client.internal.json.PopResponse;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class TimedHandlerTest {
  @Test
  void aLongJobIsLoggedOnce() throws Exception {
    var own = new CompletableFuture<TimedHandler>();
    try (var log = new LibraryLog()) {
      Delivery.Handler job =
          _ -> {
            own.get().logLongCalls(3_600);
            assertEquals(0, log.count("without a time limit"));
            own.get().logLongCalls(0);
            own.get().logLongCalls(0);
          };
      own.complete(new TimedHandler(job, null, new OverdueCalls(0, new CompletableFuture<>())));
      var popped = new PopResponse(JsonBytes.ascii("{\"messages\":[{}]}"), "q", "");
      own.get().handle(Job.allOf(popped, () -> false));
      assertEquals(1, log.count("without a time limit"));
    }
  }
}
