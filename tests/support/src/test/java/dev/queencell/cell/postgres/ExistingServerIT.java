package dev.queencell.cell.postgres;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.cell.postgres.ExistingServer.Facts;
import dev.queencell.testsupport.PostgresServer;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

class ExistingServerIT {
  private static PostgresServer server;

  @BeforeAll
  static void startServer() {
    server = PostgresServer.disposable();
  }

  @AfterAll
  static void stopServer() {
    server.close();
  }

  @Test
  void aDirectConnectionToANewEnoughServerWillDo() {
    var text = ExistingServer.check(server.dataSource("postgres"));
    assertTrue(text.matches("PostgreSQL \\d+\\.\\d+.*, a connection keeps its session"), text);
  }

  @Test
  void twoClientsOnOneSessionAreFound() throws Exception {
    // Simulates a pooler in transaction mode: both use one server process.
    try (var shared = server.dataSource("postgres").getConnection();
        var own = server.dataSource("postgres").getConnection()) {
      assertFalse(ExistingServer.keepsItsSession(shared, shared));
      shared.setAutoCommit(true);
      assertTrue(ExistingServer.keepsItsSession(shared, own));
    }
  }

  @Test
  void anOldReleaseAStandbyAForeignEncodingAndMissingRightsAreRefused() {
    assertRefused(new Facts(15, false, true, "UTF8"), "the cell needs 16 or newer");
    assertRefused(new Facts(18, true, true, "UTF8"), "is a standby");
    assertRefused(new Facts(18, false, true, "LATIN1"), "encoding is LATIN1");
    assertRefused(new Facts(18, false, false, "UTF8"), "grant it CREATE");
    ExistingServer.requireUsable(new Facts(18, false, true, "UTF8"), "18.6");
  }

  private static void assertRefused(Facts facts, String reason) {
    var e =
        assertThrows(
            IllegalStateException.class, () -> ExistingServer.requireUsable(facts, "18.6"));
    assertTrue(e.getMessage().contains(reason), e.getMessage());
  }

  @Test
  void aPoolOfTwoSessionsThatGoesRoundRobinIsFound() throws Exception {
    try (var one = server.dataSource("postgres").getConnection();
        var two = server.dataSource("postgres").getConnection()) {
      // The second client holds session two during the first client's second statement.
      var turns =
          Stream.concat(Stream.of(one), Stream.iterate(one, last -> last.equals(one) ? two : one))
              .iterator();
      var pooled =
          (Connection)
              Proxy.newProxyInstance(
                  getClass().getClassLoader(),
                  new Class<?>[] {Connection.class},
                  (_, method, arguments) -> method.invoke(turns.next(), arguments));
      assertFalse(ExistingServer.keepsItsSession(pooled, two));
    }
  }
}
