package dev.queencell.loader.neighbours;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.loader.fixture.FixtureServer;
import dev.queencell.loader.run.ClientTls;
import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.Test;

class EndpointTest {
  private static final String PUSH = Bodies.push("files", "1", 1, 1);

  @Test
  void aCallAfterItsPoolHasClosedFailsLikeALostConnection() throws IOException {
    try (var server = new FixtureServer()) {
      var tls = new ClientTls(null, false);
      var api = new Endpoint(Endpoint.newPool(tls), tls, server.url(), Map.of());
      assertEquals(201, api.post("/api/v1/push", PUSH).status());

      api.http().close();

      assertEquals(0, api.post("/api/v1/push", PUSH).status());
    }
  }
}
