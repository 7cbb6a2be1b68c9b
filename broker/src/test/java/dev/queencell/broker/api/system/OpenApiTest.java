package dev.queencell.broker.api.system;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.queencell.api.route.AccessLevel;
import dev.queencell.api.route.Route;
import dev.queencell.api.route.RouteTable;
import dev.queencell.broker.ApiFixture;
import dev.queencell.broker.FixtureEngine;
import dev.queencell.broker.OpenApi;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** Tests what the OpenAPI document and the API's page contain, and what they must leave out. */
class OpenApiTest {
  private final FixtureEngine engine = new FixtureEngine();
  private final ApiFixture api = new ApiFixture(engine, false);
  private final OpenApi openApi = new OpenApi(api);

  @AfterEach
  void close() {
    api.close();
  }

  @Test
  void theRouterTheTableAndTheDocumentListTheSameRoutes() {
    var listed = lines(RouteTable.all().stream().map(Route::toString));
    assertEquals(listed, lines(api.routes().stream().map(one -> one.method() + " " + one.path())));
    assertEquals(listed, String.join("\n", openApi.routes()));
    assertEquals("3.1.0", openApi.document().get("openapi").stringValue());
  }

  private static String lines(Stream<String> routes) {
    return routes
        .map(route -> route.replaceAll("<(.*)>", "{$1}"))
        .sorted()
        .collect(Collectors.joining("\n"));
  }

  @Test
  void everyOperationDocumentsItsResponsesItsErrorsAndItsAccessLevel() {
    for (Map.Entry<String, JsonNode> path : openApi.document().get("paths").properties()) {
      for (Map.Entry<String, JsonNode> method : path.getValue().properties()) {
        var operation = method.getValue();
        var where = method.getKey() + " " + path.getKey();
        assertTrue(operation.get("summary").isString(), where);
        var level =
            RouteTable.find(method.getKey().toUpperCase(Locale.ROOT), path.getKey()).level();
        assertEquals(
            level.name().toLowerCase(Locale.ROOT).replace('_', '-'),
            operation.get("x-access-level").stringValue(),
            where);
        var responses = operation.get("responses");
        assertTrue(
            responses.has("200") || responses.has("201") || responses.has("202"),
            where + " has no answer of success");
        assertTrue(responses.has("500"), where);
        assertTrue(level == AccessLevel.PUBLIC || responses.has("401"), where);
      }
    }
  }

  @Test
  void everyOperationHasAnIdOfItsOwn() {
    var ids = new HashSet<String>();
    for (var path : openApi.document().get("paths").properties()) {
      for (var operation : path.getValue()) {
        var id = operation.path("operationId").asString("");
        assertTrue(!id.isEmpty() && ids.add(id), path.getKey() + " needs a unique operationId");
      }
    }
  }

  @Test
  void theTenantsDocumentHasTheErrorsOfTheProxyAndNothingInternal() {
    var response = api.get("/openapi.json?" + Route.TENANT_DOCUMENT);
    for (var word :
        List.of("/internal/", "/system/", "/prometheus", "x-queen-tenant", "JWT", "QUEEN_")) {
      assertFalse(response.body().contains(word), word);
    }
    var document = response.json();
    assertTrue(document.get("paths").has("/api/v1/account"));
    assertTrue(document.get("paths").has("/api/v1/push"));
    for (var responses : document.get("paths").findValues("responses")) {
      assertTrue(responses.propertyNames().containsAll(List.of("401", "403", "429")));
    }
    checkReferences(document);
  }

  @Test
  void noSchemaHasADefaultThatAGeneratedClientWouldSend() {
    assertEquals(List.of(), openApi.document().findParents("default"));
  }

  @Test
  void noResponseHasAnEnumOnWhoseNewValuesAGeneratedClientWouldThrow() {
    for (var query : List.of("", "?" + Route.TENANT_DOCUMENT)) {
      var document = api.get("/openapi.json" + query).json();
      document.findValues("responses").forEach(responses -> assertNoEnum(document, responses));
      var status = document.at("/components/schemas/PushResult/properties/status");
      assertTrue(status.get("description").asString().contains("\"buffered\""));
      assertFalse(
          document.at("/components/schemas/QueueOptionChanges").findValues("enum").isEmpty());
    }
  }

  private static void assertNoEnum(JsonNode document, JsonNode part) {
    assertEquals(List.of(), part.findParents("enum"));
    for (var target : part.findValuesAsString("$ref")) {
      assertNoEnum(document, document.at(target.substring(1)));
    }
  }

  @Test
  void everyReferenceLeadsSomewhere() {
    checkReferences(openApi.document());
  }

  private static void checkReferences(JsonNode document) {
    for (var target : document.findValuesAsString("$ref")) {
      assertFalse(document.at(target.substring(1)).isMissingNode(), target);
    }
  }

  @Test
  void thePageNeedsNothingFromElsewhere() {
    var page = api.get("/docs");
    assertEquals(200, page.status());
    assertTrue(page.header("Content-Type").startsWith("text/html"));
    assertTrue(page.body().contains("fetch(\"openapi.json\")"));
    assertFalse(page.body().contains("://"), "a page with an address of elsewhere");
    assertTrue(page.header("Content-Security-Policy").contains("default-src 'none'"));
  }

  @Test
  void unknownRoutesReturnNoSuchRoute() {
    for (var call :
        List.of(
            "GET /api/v1/queues",
            "GET /api/v1/messages/one",
            "GET /api/v2/push",
            "GET /auth/me",
            "GET /auth/login",
            "POST /auth/logout")) {
      var parts = call.split(" ", 2);
      var response = api.send(parts[0], parts[1], null);
      assertEquals(404, response.status(), call);
      assertEquals("{\"error\":\"Not Found\",\"code\":\"no_such_route\"}", response.body(), call);
    }
    assertTrue(engine.asked.isEmpty());
  }
}
