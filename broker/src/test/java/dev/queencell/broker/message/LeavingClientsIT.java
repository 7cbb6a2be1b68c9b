package dev.queencell.broker.message;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.broker.WireClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Pops whose client ends its sending side. A name with an escape makes the pop take a thread. */
class LeavingClientsIT extends PopsOverHttp {
  private final UUID tenant = UUID.randomUUID();
  private final WireClient owner = new WireClient(api, tenant);

  @ParameterizedTest
  @CsvSource({
    "q, wait=true&autoAck=true", "q, wait=true", "q, autoAck=true", "q, wait=false",
    "%71, wait=true&autoAck=true", "%71, wait=true", "%71, autoAck=true", "%71, wait=false"
  })
  void aHalfClosedPopGetsItsAnswerOrTakesNothing(String path, String query) throws IOException {
    for (int i = 0; i < 10; i++) {
      var text = "m" + i;
      owner.push("q", text, text);

      var answer = halfClosedPop(path + "?timeout=60000&" + query);

      if (answer.startsWith("HTTP/1.1 200")) {
        assertTrue(answer.contains("\"data\":\"" + text), answer);
      } else {
        assertTrue(answer.startsWith("HTTP/1.1 204"), answer);
        assertEquals(List.of(text), WireClient.texts(owner.pop("q", "wait=true&timeout=30000")));
      }
    }
  }

  private String halfClosedPop(String target) throws IOException {
    try (var socket = new Socket(InetAddress.getLoopbackAddress(), api.port())) {
      var request =
          "GET /api/v1/pop/queue/%s HTTP/1.1\r\nHost: localhost\r\nx-queen-tenant: %s\r\n\r\n"
              .formatted(target, tenant);
      socket.getOutputStream().write(request.getBytes(US_ASCII));
      socket.shutdownOutput();
      return new String(socket.getInputStream().readAllBytes(), US_ASCII);
    }
  }
}
