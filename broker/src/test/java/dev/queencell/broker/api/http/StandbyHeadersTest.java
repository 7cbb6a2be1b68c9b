package dev.queencell.broker.api.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import dev.queencell.api.header.InternalHeader;
import dev.queencell.api.header.InternalHeader.Use;
import dev.queencell.broker.ApiFixture;
import dev.queencell.broker.FixtureEngine;
import dev.queencell.broker.engine.Engine.Role;
import dev.queencell.testsupport.ApiClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * Tests that a standby broker forwards every internal header between a proxy and the active broker.
 * No single response of a real broker has all headers.
 */
class StandbyHeadersTest {
  @Test
  void theTableHasEveryHeaderThatTheBrokerNames() throws IOException {
    var named = new TreeSet<String>();
    var literal = Pattern.compile("\"(x-queen-[a-z-]+)\"");
    for (var module : List.of("lib/api", "broker")) {
      try (var files = Files.walk(Path.of("..", module, "src/main/java"))) {
        for (var file : files.filter(Files::isRegularFile).toList()) {
          literal
              .matcher(Files.readString(file))
              .results()
              .forEach(found -> named.add(found.group(1)));
        }
      }
    }
    assertTrue(named.removeAll(InternalHeader.fields(_ -> true)));
    assertEquals(Set.of(), named);
  }

  @Test
  void aStandbyPassesEveryInternalHeaderBothWays() throws Exception {
    var ofRequest = new ArrayList<>(InternalHeader.fields(Use::isOfRequest));
    ofRequest.remove(InternalHeader.FORWARDED.field);
    var ofResponse = InternalHeader.fields(Use::isOfResponse);
    var dropped = new CompletableFuture<List<String>>();
    var owner = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    owner.createContext(
        "/",
        call -> {
          dropped.complete(
              ofRequest.stream()
                  .filter(name -> !List.of("7").equals(call.getRequestHeaders().get(name)))
                  .toList());
          ofResponse.forEach(name -> call.getResponseHeaders().add(name, "7"));
          call.sendResponseHeaders(204, -1);
          call.close();
        });
    owner.start();
    var engine = new FixtureEngine();
    engine.role = Role.STANDBY;
    engine.ownerUrl = "http://127.0.0.1:" + owner.getAddress().getPort();
    try (var standby = new ApiFixture(engine, false)) {
      ApiClient client = standby;
      for (var name : ofRequest) {
        client = client.with(name, "7");
      }
      var response = client.get("pop/queue/q");
      assertEquals(List.of(), dropped.getNow(ofRequest));
      assertEquals(
          List.of(),
          ofResponse.stream().filter(name -> !"7".equals(response.header(name))).toList());
    } finally {
      owner.stop(0);
    }
  }
}
