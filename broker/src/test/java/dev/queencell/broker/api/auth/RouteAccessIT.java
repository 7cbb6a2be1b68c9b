package dev.queencell.broker.api.auth;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.route.AccessLevel;
import dev.queencell.api.route.RouteTable;
import dev.queencell.broker.ApiFixture;
import dev.queencell.broker.BrokerDatabase;
import dev.queencell.broker.GatesFixture;
import dev.queencell.broker.engine.Neighbour;
import dev.queencell.broker.owner.OwnerEngine;
import dev.queencell.broker.storage.crypto.PayloadCipher;
import dev.queencell.testsupport.TestDatabase;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Calls every registered route with every role. */
class RouteAccessIT {
  @RegisterExtension static final TestDatabase DATABASE = BrokerDatabase.migrated();

  private static final Map<String, Role> ROLES =
      Map.of(
          "admin", Role.ADMIN,
          "read-write", Role.READ_WRITE,
          "read-only", Role.READ_ONLY,
          "write-only", Role.WRITE_ONLY);

  private static OwnerEngine engine;
  private static ApiFixture api;

  /** Has a queue, a partition and a group of the names that the requests use. */
  private static Neighbour neighbour;

  @BeforeAll
  static void start() {
    engine = ApiFixture.engineOn(DATABASE);
    var auth = Tokens.config("HS256", Tokens.SECRET, null, null);
    var gates = new GatesFixture(engine, null, GatesFixture.switches(), auth, PayloadCipher.NONE);
    api = new ApiFixture(engine, gates);
    neighbour = new Neighbour(() -> engine);
    neighbour.push("x", "x");
    neighbour.pop("x", "x");
  }

  @AfterAll
  static void end() {
    neighbour.check();
    engine.close();
    api.close();
  }

  private static int call(String method, String path, String token) {
    return api.withBearer(token).send(method, path, "{}").status();
  }

  @Test
  void everyRegisteredRouteLetsInExactlyTheRolesOfItsLevel() {
    var wrong = new ArrayList<String>();
    for (var route : api.routes()) {
      var path = route.path().replaceAll("\\{[^}]*}", "x").replaceAll("<[^>]*>", "x");
      var level = RouteTable.row(route.method(), route.path()).level();
      boolean open = level == AccessLevel.PUBLIC;
      if ((call(route.method(), path, null) == 401) == open) {
        wrong.add(route + " without a token");
      }
      ROLES.forEach((name, role) -> {
        boolean letIn = call(route.method(), path, Tokens.of(name)) != 403;
        if (letIn != role.satisfies(level)) {
          wrong.add(route + " as " + name);
        }
      });
    }
    assertTrue(api.routes().size() > 20, "routes are listed");
    assertEquals(List.of(), wrong);
  }
}
