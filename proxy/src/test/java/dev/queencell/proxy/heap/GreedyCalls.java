package dev.queencell.proxy.heap;

import dev.queencell.api.route.Operation;
import dev.queencell.api.route.Route;
import dev.queencell.api.route.Route.Billing;
import dev.queencell.api.route.RouteTable;
import dev.queencell.api.sqs.SqsAction;
import dev.queencell.platform.Json;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Lists every call that a tenant can make, with the schemas of its inputs: the proxy's routes as
 * {@code openapi.json} describes them, and the SQS actions. {@code greedy-fields.json} has one
 * schema for the parameters of all SQS actions, and adds constraints that the OpenAPI document
 * states only in prose. Its own keywords are:
 *
 * <ul>
 *   <li>{@code knownAs}: the name under which {@link KnownNames} has the field's values;
 *   <li>{@code sentShare}, {@code newShare}: how often an optional field is sent, and a name is
 *       new;
 *   <li>{@code stock}: the size of the pool for names that are neither new nor from a response;
 *   <li>{@code endings}, {@code template}: a new name's suffixes, and the text around a name;
 *   <li>{@code waits}: the field makes a call wait for messages.
 * </ul>
 */
final class GreedyCalls {
  /**
   * A route or an SQS action; the other one is null.
   *
   * @param parameters the schema of an object of all parameters in path and query
   * @param body a missing node for a call without a body
   */
  record Call(Route route, SqsAction action, JsonNode parameters, JsonNode body) {
    Billing billing() {
      return route == null ? action.billing() : route.billing();
    }

    /** Whether the call stores or takes something. */
    boolean hoards() {
      return !destroys() && (route == null ? billing() != Billing.READ : route.operation() != null);
    }

    boolean deletesAQueue() {
      return route == null ? action == SqsAction.DELETE_QUEUE : route.is(Operation.QUEUE_DELETE);
    }

    boolean destroys() {
      return route == null
          ? action == SqsAction.DELETE_QUEUE || action == SqsAction.PURGE_QUEUE
          : route.takes() != null;
    }

    boolean onlyReads() {
      return route == null
          ? action.access() == SqsAction.Access.ANY
          : route.method().equals("GET") && !route.pops();
    }

    @Override
    public String toString() {
      return route == null ? action.wireName() : route.toString();
    }
  }

  private final ObjectNode document = read("/dev/queencell/broker/api/system/openapi.json");

  private final List<Call> calls = new ArrayList<>();

  GreedyCalls() {
    document.setAll(read("greedy-fields.json"));
    RouteTable.all().stream().filter(LargestCalls::isForTenants).map(this::of).forEach(calls::add);
    for (var action : SqsAction.values()) {
      calls.add(new Call(null, action, Json.object(), parametersOf(action)));
    }
  }

  private static ObjectNode read(String resource) {
    try (var in = GreedyCalls.class.getResourceAsStream(resource)) {
      return (ObjectNode) Json.mapper().readTree(in);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  List<Call> all() {
    return calls;
  }

  /** An action that the file does not list gets all parameters; it ignores those of others. */
  private JsonNode parametersOf(SqsAction action) {
    var schema = (ObjectNode) document.get("sqs").deepCopy();
    var listed = document.get("sqsActions").get(action.wireName());
    if (listed != null) {
      ((ObjectNode) schema.get("properties"))
          .retain(listed.valueStream().map(JsonNode::asString).toList());
    }
    return schema;
  }

  private Call of(Route route) {
    var path = route.path().replace('<', '{').replace('>', '}');
    var operation =
        document.get("paths").required(path).required(route.method().toLowerCase(Locale.ROOT));
    var parameters = Json.object();
    var properties = parameters.putObject("properties");
    var required = parameters.putArray("required");
    for (var entry : operation.path("parameters")) {
      var parameter = resolved(entry);
      var name = parameter.get("name").asString();
      if (!parameter.get("in").asString().equals("header")) {
        properties.set(name, parameter.get("schema"));
        if (parameter.path("required").asBoolean(false)) {
          required.add(name);
        }
      }
    }
    var body = operation.at("/requestBody/content/application~1json/schema");
    return new Call(route, null, parameters, body);
  }

  /** A field's schema. Where the document gives a shape or values, they win over a hint. */
  JsonNode schema(String field, JsonNode documented) {
    var schema = resolved(documented);
    var hint = document.get("fields").get(field);
    if (hint == null || schema.has("properties") || schema.has("items") || schema.has("enum")) {
      return schema;
    }
    return Json.object()
        .setAll((ObjectNode) hint)
        .setAll((ObjectNode) resolved(hint))
        .setAll((ObjectNode) schema);
  }

  private JsonNode resolved(JsonNode node) {
    return node.has("$ref") ? document.requiredAt(node.get("$ref").asString().substring(1)) : node;
  }
}
