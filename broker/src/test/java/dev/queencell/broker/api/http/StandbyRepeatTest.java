package dev.queencell.broker.api.http;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.queencell.broker.ApiFixture;
import dev.queencell.broker.FixtureEngine;
import dev.queencell.broker.engine.Engine.Role;
import dev.queencell.http.server.HttpServer;
import io.javalin.http.Context;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests a standby broker's retries when the active broker reads a forwarded request and disconnects
 * without responding.
 */
class StandbyRepeatTest {
  private final AtomicInteger tries = new AtomicInteger();

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          DELETE | resources/queues/q | ''            | 1
          POST   | configure          | {"queue":"q"} | 1
          POST   | ack  | {"transactionId":"t","partitionId":"p","status":"failed"}               | 1
          POST   | ack  | {"transactionId":"t","partitionId":"p","status":"failed","leaseId":"l"} | 2
          POST   | pop/queue/q | {"acknowledgments":[{"transactionId":"t","partitionId":"p","leaseId":"l"}]} | 2
          POST   | lease/l/extend     | {}            | 2
          """)
  void aRequestInDoubtIsSentAgainOnlyWhereTheProxyWouldSendItAgain(
      String method, String path, String body, int expected) {
    var engine = new FixtureEngine();
    engine.role = Role.STANDBY;
    try (var owner = HttpServer.start("127.0.0.1", 0, 100, routes -> routes.before(this::serve));
        var standby = new ApiFixture(engine, false)) {
      engine.ownerUrl = "http://127.0.0.1:" + owner.port();

      var response = standby.send(method, path, body);
      assertEquals(expected, tries.get());
      assertEquals(expected == 1 ? 503 : 200, response.status());
      assertEquals(expected == 1 ? "unknown" : null, response.header("x-queen-done"));
    }
  }

  @Test
  void acknowledgementsInAWaitingPopThatNoOwnerRespondsToAreNotConfirmed() {
    var engine = new FixtureEngine();
    engine.role = Role.STANDBY;
    var body =
        "{\"acknowledgments\":[{\"transactionId\":\"t\",\"partitionId\":\"p\",\"leaseId\":\"l\"}]}";
    try (var standby = new ApiFixture(engine, false)) {
      assertEquals(204, standby.get("pop/queue/q?wait=true&timeout=1").status());
      assertEquals(503, standby.post("pop/queue/q?wait=true&timeout=1", body).status());
    }
  }

  private void serve(Context ctx) throws IOException {
    ctx.skipRemainingHandlers();
    var body = HttpServer.body(ctx, 1024);
    if (tries.incrementAndGet() == 1) {
      HttpServer.cut(ctx);
    } else {
      HttpServer.json(ctx, 200, body);
    }
  }
}
