package dev.queencell.broker.api.system;

import dev.queencell.api.route.RouteClass;
import dev.queencell.api.route.RouteTable;
import dev.queencell.broker.storage.OptionTable;
import dev.queencell.platform.Json;
import dev.queencell.platform.Resources;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Builds two OpenAPI documents from the resource {@code openapi.json}: the broker's own, and the
 * one that tenants get at the proxy. Both are shaped for generators of clients.
 */
final class OpenApiViews {
  private static final String CONFIGURE_FIELDS =
      "/paths/~1api~1v1~1configure/post/requestBody/content/application~1json/schema/properties";
  private static final String TENANT_HEADER = "#/components/parameters/tenant";

  private static final String OPEN_TO_GRANTS = "Open to an API key with grants.";

  /** A proxy responds to these paths itself, for its load balancer. */
  private static final List<String> PROBES = List.of("/live", "/ready");

  private OpenApiViews() {}

  /** Every route of the broker. */
  static ObjectNode ofBroker() {
    var document = read("openapi.json");
    suitGenerators(document);
    openResponseEnums(document);
    var schemas = document.withObject("/components/schemas");
    schemas.set("QueueOptionChanges", optionChanges(schemas));
    document
        .withObject(CONFIGURE_FIELDS + "/options")
        .put("$ref", "#/components/schemas/QueueOptionChanges")
        .remove(List.of("type", "additionalProperties"));
    return document;
  }

  /** The routes that an API key can call, with what {@code openapi-proxy.json} adds. */
  static ObjectNode ofTenant() {
    var document = ofBroker();
    var paths = document.withObject("/paths");
    for (var route : RouteTable.all()) {
      var path = route.path().replace('<', '{').replace('>', '}');
      var method = route.method().toLowerCase(Locale.ROOT);
      if (route.routeClass() == RouteClass.BLOCKED || route.routeClass() == RouteClass.OPERATOR) {
        paths.withObjectProperty(path).remove(method);
      } else if (route.isOpenToGrants()) {
        var operation = paths.withObjectProperty(path).withObjectProperty(method);
        var text = operation.path("description").asString("");
        operation.put("description", (text + "\n\n" + OPEN_TO_GRANTS).strip());
      }
    }
    paths.remove(PROBES).removeIf(JsonNode::isEmpty);
    var proxy = read("openapi-proxy.json");
    var errors = (ObjectNode) proxy.remove("x-responses-of-every-operation");
    merge(document, proxy);
    for (var operation : paths.valueStream().flatMap(JsonNode::valueStream).toList()) {
      var responses = operation.withObject("/responses");
      errors.forEachEntry(responses::putIfAbsent);
      if (operation.get("parameters") instanceof ArrayNode parameters) {
        parameters.removeIf(each -> each.path("$ref").asString("").equals(TENANT_HEADER));
      }
    }
    removeUnusedComponents(document);
    return document;
  }

  /**
   * Moves defaults into descriptions, because generated clients send every default, also where the
   * field is not allowed or would overwrite a stored value. Marks objects without listed properties
   * as open, because some generators take them as empty.
   */
  private static void suitGenerators(JsonNode node) {
    if (node instanceof ObjectNode schema && (schema.has("type") || schema.has("enum"))) {
      if (schema.has("default")) {
        addToDescription(schema, "default: " + schema.remove("default"));
      }
      var type = schema.path("type");
      if ("object".equals((type.isArray() ? type.get(0) : type).stringValue(null))
          && !schema.has("properties")) {
        schema.putIfAbsent("additionalProperties", schema.booleanNode(true));
      }
    }
    node.forEach(OpenApiViews::suitGenerators);
  }

  /** Turns the enums of responses into examples, because generated clients throw on a new value. */
  private static void openResponseEnums(ObjectNode document) {
    var parts = Json.mapper().createArrayNode().addAll(document.findValues("responses"));
    var pointers = new HashSet<String>();
    collectReferences(document, parts, pointers);
    pointers.forEach(pointer -> parts.add(document.at(pointer)));
    for (var parent : parts.findParents("enum")) {
      var schema = (ObjectNode) parent;
      addToDescription(schema, "values so far: " + schema.get("enum"));
      schema.set("examples", schema.remove("enum"));
      schema.putIfAbsent("type", schema.stringNode("string"));
    }
  }

  private static void addToDescription(ObjectNode schema, String note) {
    var text = schema.path("description").asString("");
    schema.put("description", (text + " (" + note + ")").strip());
  }

  /** The queue options as a request has them: each may be absent, or null to reset it. */
  private static ObjectNode optionChanges(ObjectNode schemas) {
    var changes = Json.object().put("type", "object");
    var options = schemas.withObject("/QueueOptions/properties").deepCopy();
    options.set("paused", schemas.withObject("/Paused").deepCopy().without("required"));
    for (var option : options) {
      var type = option.get("type");
      ((ObjectNode) option).putArray("type").add(type).add("null");
    }
    for (var row : OptionTable.ROWS) {
      if (row.spec().oneOf().length > 0) {
        var values = options.withObjectProperty(row.name()).putArray("enum");
        List.of(row.spec().oneOf()).forEach(values::add);
        values.addNull();
      }
    }
    return changes.set("properties", options);
  }

  private static void merge(ObjectNode target, ObjectNode additions) {
    additions.forEachEntry((name, value) -> {
      if (target.get(name) instanceof ObjectNode inner && value instanceof ObjectNode added) {
        merge(inner, added);
      } else {
        target.set(name, value);
      }
    });
  }

  private static void removeUnusedComponents(ObjectNode document) {
    var used = new HashSet<String>();
    collectReferences(document, document.get("paths"), used);
    for (var section : List.of("schemas", "parameters", "responses")) {
      var pointer = "/components/" + section;
      var components = document.withObject(pointer);
      components.retain(
          components.propertyNames().stream()
              .filter(name -> used.contains(pointer + "/" + name))
              .toList());
    }
  }

  private static void collectReferences(JsonNode document, JsonNode node, Set<String> pointers) {
    for (var reference : node.findValuesAsString("$ref")) {
      var pointer = reference.substring(1);
      if (pointers.add(pointer)) {
        collectReferences(document, document.requiredAt(pointer), pointers);
      }
    }
  }

  private static ObjectNode read(String name) {
    return (ObjectNode)
        Json.mapper().readTree(Resources.text("/dev/queencell/broker/api/system/" + name));
  }
}
