package dev.queencell.client;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.client.ScriptedServer.Reply;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RatePaceTest {
  @ParameterizedTest
  @CsvSource({
    "r=10;t=0,Other,0",
    "r=5;t=0,Other,1000",
    "r=0;t=3,Other,4000",
    "r=0;t=3,RateLimit-Enforced,0",
    "r=few,Other,0"
  })
  void thePauseRefillsTheReserveOfAnEnforcedLimitAndIsLoggedOnce(
      String left, String falseHeader, long pauseMs) {
    var headers =
        Map.of(
            "RateLimit-Policy",
            "\"requests\";q=25;w=5",
            "RateLimit",
            "\"requests\";" + left,
            falseHeader,
            "false");
    try (var log = new LibraryLog();
        var server = new ScriptedServer(_ -> new Reply(204, null, headers));
        var transport = new QueenTransport(server.url())) {
      var queen = transport.client(Caller.ANONYMOUS);
      for (int i = 0; i < 2; i++) {
        queen.pop(PopRequest.fromQueue("q"));
        assertEquals(pauseMs, queen.requests.pace().shortfallMs());
      }
      assertEquals(Long.signum(pauseMs), log.count("rate limit"));
    }
  }
}
