package dev.queencell.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.networknt.schema.InputFormat;
import com.networknt.schema.Schema;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SpecificationVersion;
import dev.queencell.platform.Json;
import dev.queencell.testsupport.ApiClient;
import dev.queencell.testsupport.ApiResponse;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** The broker's OpenAPI document, which validates responses against its schemas. */
public final class OpenApi {
  /** Compiling a schema takes far longer than the request whose response it checks. */
  private static final Map<JsonNode, Schema> COMPILED = new ConcurrentHashMap<>();

  private final JsonNode document;

  public OpenApi(ApiFixture api) {
    document = api.get("/openapi.json").json();
  }

  /** A client of the API that asserts that every response conforms to the document. */
  public static ApiClient checking(ApiFixture api) {
    return api.checkedBy(new OpenApi(api)::assertDocumented);
  }

  private void assertDocumented(ApiResponse response) {
    var request = response.raw().request();
    var route =
        request
            .uri()
            .getRawPath()
            .replaceFirst("(/queues?)/[^/]+", "$1/{queue}")
            .replaceFirst("/lease/[^/]+", "/lease/{leaseId}")
            .replaceFirst("v1/kv/.+", "v1/kv/{ns}/{key}")
            .replaceFirst("/timers/[^/]+", "/timers/{queue}")
            .replaceFirst("(/timers/[^/]+)/.+", "$1/{timerKey}")
            .replaceFirst("/queries/.+", "/queries/{name}");
    var method = request.method().toLowerCase(Locale.ROOT);
    assertEquals(List.of(), problems(method, route, response), request::toString);
  }

  public JsonNode document() {
    return document;
  }

  /** Every route as method and path. */
  public SortedSet<String> routes() {
    var routes = new TreeSet<String>();
    for (Map.Entry<String, JsonNode> path : document.get("paths").properties()) {
      for (Map.Entry<String, JsonNode> method : path.getValue().properties()) {
        routes.add(method.getKey().toUpperCase(Locale.ROOT) + " " + path.getKey());
      }
    }
    return routes;
  }

  /** The ways in which a route's response differs from the document; empty if it conforms. */
  public List<String> problems(String method, String path, ApiResponse answer) {
    var responses = document.get("paths").get(path).get(method).get("responses");
    var response = responses.get(Integer.toString(answer.status()));
    if (response == null) {
      return List.of("status " + answer.status() + " is not documented: " + answer.body());
    }
    if (response.has("$ref")) {
      response = document.at(response.get("$ref").stringValue().substring(1));
    }
    if (!response.has("content")) {
      return answer.body().isEmpty() ? List.of() : List.of("a body where none is documented");
    }
    return COMPILED
        .computeIfAbsent(response.at("/content/application~1json/schema"), this::compile)
        .validate(answer.body(), InputFormat.JSON)
        .stream()
        .map(problem -> problem.getInstanceLocation() + ": " + problem.getMessage())
        .toList();
  }

  private Schema compile(JsonNode ofResponse) {
    ObjectNode schema = Json.object();
    schema.put("$ref", "#/components/schemas/Answer");
    var components = (ObjectNode) document.get("components").deepCopy();
    ((ObjectNode) components.get("schemas")).set("Answer", closed(ofResponse.deepCopy()));
    schema.set("components", components);
    // A later release may add values, but this one must send only those that it lists.
    for (var listing : schema.findParents("examples")) {
      if (listing.path("description").asString("").contains("values so far")) {
        ((ObjectNode) listing).set("enum", listing.get("examples"));
      }
    }
    return SchemaRegistry.withDefaultDialect(SpecificationVersion.DRAFT_2020_12)
        .getSchema(schema.toString());
  }

  /** The outermost object may have no key that is not documented. */
  private static JsonNode closed(JsonNode schema) {
    if (schema instanceof ObjectNode object && object.has("properties")) {
      object.put("additionalProperties", false);
      // The document describes this key once, for all routes.
      object.withObjectProperty("properties").putObject("ignoredFields").put("type", "array");
    }
    return schema;
  }
}
