package dev.queencell.state;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.platform.Json;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import tools.jackson.databind.node.ObjectNode;

/**
 * A simulated browser with one cookie, whose requests reach the service as the proxy would forward
 * them.
 */
public final class Visitor {
  private static final AtomicInteger CALLS = new AtomicInteger();

  private final FrontFixture front;
  private String session = "";

  public Visitor(FrontFixture front) {
    this.front = front;
  }

  /** Each call comes from another address, so that the limits of an address stay out of the way. */
  public StateClient.Response call(String method, String path, String cluster, String... fields)
      throws Exception {
    var headers = new ArrayList<>(List.of("Cookie", "queen_session=" + session));
    headers.addAll(List.of("x-queen-edge-client", "client-" + CALLS.incrementAndGet()));
    if (cluster != null) {
      headers.addAll(List.of("x-queen-edge-shared", "true", "x-queen-act-cluster", cluster));
    }
    var response =
        front.front(
            method,
            path,
            method.equals("GET") ? null : body(fields),
            headers.toArray(String[]::new));
    assertTrue(response.status() < 500, response.body());
    response
        .raw()
        .headers()
        .firstValue("Set-Cookie")
        .ifPresent(cookie -> session = cookie.split("[=;]", -1)[1]);
    return new StateClient.Response(response.status(), (ObjectNode) response.json());
  }

  public StateClient.Response auth(String path, String... fields) throws Exception {
    return call("POST", "/auth/" + path, null, fields);
  }

  public StateClient.Response use(String link, String password) throws Exception {
    return auth("link", "token", tokenOf(link), "password", password);
  }

  public StateClient.Response invite(String cluster, String email, String role) throws Exception {
    return call("POST", "/api/console/members/invitations", cluster, "email", email, "role", role);
  }

  public StateClient.Response reset(String cluster, String email) throws Exception {
    return call("POST", "/api/console/members/reset", cluster, "email", email);
  }

  /** The session's roles by cluster; none if the session has ended. */
  public Map<String, String> roles() throws Exception {
    var roles = new TreeMap<String, String>();
    for (var cluster : call("GET", "/auth/me", null).body().path("clusters")) {
      roles.put(cluster.get("slug").asString(), cluster.get("role").asString());
    }
    return roles;
  }

  public static String tokenOf(String link) {
    return link.substring(link.indexOf('#') + 1);
  }

  /** A JSON object of names and values in turn. */
  public static String body(String... fields) {
    var body = Json.object();
    for (int i = 0; i < fields.length; i += 2) {
      body.put(fields[i], fields[i + 1]);
    }
    return body.toString();
  }
}
