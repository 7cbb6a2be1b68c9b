package dev.queencell.state.control;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.icegreen.greenmail.util.GreenMail;
import com.icegreen.greenmail.util.ServerSetup;
import dev.queencell.state.RunningState;
import dev.queencell.state.StateClient;
import dev.queencell.state.StateSchema;
import dev.queencell.testsupport.Await;
import dev.queencell.testsupport.Ports;
import dev.queencell.testsupport.TestDatabase;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests a rehearsal of the cell "bench", whose tenant state also knows the cell "second". */
class RehearsalIT {
  @RegisterExtension static final TestDatabase DATABASE = StateSchema.migrated();

  private static final String WAITING_MAILS =
      "SELECT count(*) FROM queen_proxy.outbox WHERE mail_at IS NOT NULL";

  private final String ownUrl = "http://127.0.0.1:" + Ports.free();
  private final String otherUrl = "http://127.0.0.1:" + Ports.free();
  private RunningState state;
  private String near;
  private String far;

  @BeforeEach
  void start() throws Exception {
    state = RunningState.start(DATABASE, Map.of("QUEENCELL_BROKER_URL", ownUrl));
    call("POST /cells {'slug':'bench','base_url':'%s'}".formatted(ownUrl));
    near = state.tenant("near");
    call("POST /cells {'slug':'second','base_url':'%s','cell_secret':'key'}".formatted(otherUrl));
    far = call("POST /bootstrap {'tenant_slug':'far','cell':'second'}").text("cluster_id");
    state.restartWith("QUEENCELL_REHEARSAL", "1");
  }

  @AfterEach
  void stop() {
    state.close();
  }

  /** A request is its method, path and body, with blanks between them. */
  private StateClient.Response call(String request) {
    var parts = request.replace('\'', '"').split(" ", 3);
    var body = parts.length > 2 ? parts[2] : null;
    return state
        .client()
        .call(parts[0], "/api/cp" + parts[1], body, "x-queen-cp-token", StateClient.ADMIN_TOKEN);
  }

  @Test
  void whatWouldReachAnotherCellIsRefusedAndNotQueued() {
    for (var request :
        List.of(
            "PUT /tenants/far/status {'status':'deleting'}",
            "PUT /clusters/%s/status {'status':'suspended'}".formatted(far),
            "PUT /clusters/%s/overrides {'monthly_msgs_quota':1}".formatted(far),
            "DELETE /clusters/" + far,
            "GET /clusters/far/queues",
            "POST /clusters/far/configure {'queue':'q','options':{}}",
            "POST /clusters/far/move {'cell':'bench'}",
            "POST /clusters/far/move {'from':'second'}",
            "POST /clusters/near/move {'cell':'second'}",
            "PUT /clusters/near/cell {'cell':'second'}",
            "PUT /clusters/far/cell {'cell':'bench'}",
            "DELETE /clusters/near/copies/second",
            "POST /bootstrap {'tenant_slug':'new','cell':'second'}",
            "DELETE /cells/second")) {
      assertEquals("rehearsal", call(request).code(), request);
    }
    assertEquals(0, state.count("SELECT count(*) FROM queen_proxy.moves"));
    assertEquals(0, state.count("SELECT count(*) FROM queen_proxy.purges"));
    assertTrue(call("GET /placements").body().get("silent").toString().contains("rehearsal"));
    assertEquals("bench", call("POST /clusters {'tenant_slug':'near','slug':'b'}").text("cell"));
    assertEquals("bench", call("POST /clusters {'tenant_slug':'near','slug':'c'}").text("cell"));
  }

  @Test
  void proxiesLearnAnotherCellsAddressOnlyAtTheTakeOver() {
    assertEquals(ownUrl, state.view(far).at("/cell/base_url").asString());
    assertFalse(state.view(far).get("cell").has("secret"));
    assertFalse(state.view(near).get("cell").has("out_of_reach"));

    var position = state.feedStart();
    state.restartWith("QUEENCELL_REHEARSAL", "0");
    assertTrue(state.changesAfter(position).contains("all"));
    assertEquals(otherUrl, state.view(far).at("/cell/base_url").asString());
  }

  @Test
  void itsOwnCellIsOutOfReachWhileThatHasTheOriginalsAddress() {
    state.restartWith("QUEENCELL_BROKER_URL", "http://127.0.0.1:" + Ports.free());
    assertEquals("rehearsal", call("GET /clusters/near/queues").code());
  }

  @Test
  void theOriginalsUnfinishedWorkOnOtherCellsWaitsForTheTakeOver() throws Exception {
    state.execute(
        """
        SET search_path = queen_proxy;
        INSERT INTO moves (id, cluster_id, slug, tenant_id, broker_tenant_uuid, source, target, max_seconds, drop_ephemeral, state)
        SELECT 1, id, slug, id, id, 'bench', 'second', 1, false, 'discarding' FROM clusters WHERE slug = 'near';
        INSERT INTO purges (cluster_id, removes_cluster) SELECT id, true FROM clusters\
        """);
    var attempts = "SELECT attempts FROM queen_proxy.purges WHERE cluster_id = '%s'";
    var failedMoves = "SELECT count(last_error) FROM queen_proxy.moves";
    Await.until("its own purge is retried", () -> state.count(attempts.formatted(near)) > 1);
    assertEquals(0, state.count(attempts.formatted(far)) + state.count(failedMoves));

    state.restartWith("QUEENCELL_REHEARSAL", "0");
    Await.until(
        "both go on", () -> state.count(attempts.formatted(far)) * state.count(failedMoves) > 0);
  }

  @Test
  void aTakeOverPostponesDeletionsOnceBeforeTheFirstRound(@TempDir Path home) throws Exception {
    var makeOverdue =
        """
        UPDATE queen_proxy.tenants SET status = 'suspended', closed_at = now(), deletion_at = now()
        WHERE slug = 'near'\
        """;
    var postponed =
        "SELECT count(*) FROM queen_proxy.tenants WHERE deletion_at > now() + interval '6 days'";
    state.execute(makeOverdue);
    state.restartWith("QUEENCELL_REHEARSAL", "0");
    assertEquals(1, state.count(postponed));

    state.execute(makeOverdue);
    Files.createFile(Files.createDirectory(home.resolve("run")).resolve("postpone-deletions"));
    state.restartWith("QUEENCELL_HOME", home.toString());
    assertEquals(1, state.count(postponed));

    state.execute(makeOverdue);
    state.restart();
    assertEquals(0, state.count(postponed));
  }

  @Test
  void itsMailIsDroppedAndNotSentAfterTheTakeOver() throws Exception {
    int port = Ports.free();
    var server = new GreenMail(new ServerSetup(port, "127.0.0.1", "smtp"));
    server.start();
    try {
      state.restartWith(
          Map.of(
              "QUEENCELL_SMTP_HOST", "127.0.0.1",
              "QUEENCELL_SMTP_PORT", Integer.toString(port),
              "QUEENCELL_SMTP_TLS", "none",
              "QUEENCELL_MAIL_FROM", "cell@example.test",
              "QUEEN_PROXY_PUBLIC_URL", "https://queues.example.test"));
      var mail =
          """
          INSERT INTO queen_proxy.outbox (kind, payload, recipient, mail_at)
          VALUES ('tenant_reopened', '{"slug": "near", "by": "the operator"}', '%s', %s)\
          """;
      state.execute(mail.formatted("first@example.test", "now()"));
      Await.until("the mail is dropped", () -> state.count(WAITING_MAILS) == 0);
      state.execute(mail.formatted("last@example.test", "'infinity'"));

      state.restartWith("QUEENCELL_REHEARSAL", "0");
      state.execute(mail.formatted("after@example.test", "now()"));
      Await.until("no mail waits", () -> state.count(WAITING_MAILS) == 0);
      assertEquals(1, server.getReceivedMessages().length);
      assertEquals("after@example.test", server.getReceivedMessages()[0].getHeader("To", ","));
    } finally {
      server.stop();
    }
  }
}
