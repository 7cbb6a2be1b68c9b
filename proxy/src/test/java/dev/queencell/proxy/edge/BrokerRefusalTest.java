package dev.queencell.proxy.edge;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.charset.StandardCharsets;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BrokerRefusalTest {
  @ParameterizedTest
  @CsvSource(
      nullValues = "-",
      value = {
        "503, no, overloaded, REFUSED",
        "503, unknown, database_unavailable, IN_DOUBT",
        // A retry would get the same response, and only delay the client.
        "503, unknown, in_doubt, -",
        "503, no, loading, REFUSED",
        "503, -, busy, -",
        "307, -, -, REFUSED"
      })
  void whatBecameOfTheRequestIsReadFromIt(int status, String done, String code, Trouble trouble) {
    var body = "{\"error\":\"not now\",\"code\":\"%s\"}".formatted(code);
    var refusal = BrokerRefusal.of(status, done, "3", body.getBytes(StandardCharsets.UTF_8));
    assertEquals(trouble, refusal.trouble());
    assertEquals(3, refusal.problem().retryAfterSeconds());
  }
}
