package dev.queencell.broker.http;

import dev.queencell.broker.engine.QueueView;
import dev.queencell.broker.json.BodyScan;
import dev.queencell.broker.json.Utf8;
import dev.queencell.http.Json;
import io.javalin.http.Context;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import tools.jackson.databind.node.ObjectNode;

/**
 * A request to a route of {@link ApiRoutes}. Each part is read, and may be refused, when a handler
 * first asks for it. Used by one thread.
 */
public final class ApiRequest {
  public final Context ctx;
  private final ApiRoutes api;
  private final List<AutoCloseable> held = new ArrayList<>();
  private UUID tenant;
  private Query query;
  private byte[] heldBody;

  ApiRequest(Context ctx, ApiRoutes api) {
    this.ctx = ctx;
    this.api = api;
  }

  public UUID tenant() {
    if (tenant == null) {
      tenant = api.tenancy().of(ctx);
    }
    return tenant;
  }

  /**
   * Whose sums the request may see: null, which is everybody's, for the operator, whose requests
   * name no tenant; else the tenant.
   */
  public UUID cellWide() {
    return tenant().equals(Tenancy.DEFAULT_TENANT) ? null : tenant();
  }

  public Query query() {
    if (query == null) {
      query = Query.of(ctx);
    }
    return query;
  }

  public String path(String parameter) {
    return ctx.pathParam(parameter);
  }

  /** The name of the queue in the path, whether the queue exists or not. */
  public String queueName() {
    return QueueInPath.of(ctx, api.engine(), tenant());
  }

  /**
   * The queue in the path, counted for one group or, with null, for all; 404 when it is missing.
   */
  public QueueView queue(String group) {
    return Optional.of(queueName())
        .filter(name -> Names.textProblemOf(name) == null)
        .flatMap(name -> api.engine().queue(tenant(), name, group))
        .orElseThrow(() -> Refusals.notFound("Queue"));
  }

  /** Keeps a share of a budget until the answer is sent. */
  public <T extends AutoCloseable> T hold(T share) {
    held.add(share);
    return share;
  }

  void release() throws Exception {
    for (var share : held) {
      share.close();
    }
  }

  /** The body, which holds its share of the budget until the answer is sent. */
  public byte[] body() {
    if (heldBody == null) {
      heldBody = hold(api.bodies().read(ctx)).bytes();
    }
    return heldBody;
  }

  /** Refuses a destructive call that says more than its row in the table of routes lists. */
  void refuseUnknownInputs() {
    var takes = Routing.of(ctx).takes();
    if (takes != null) {
      takes.check(ctx.req().getQueryString(), body());
    }
  }

  /** Hands the body to a function, which runs while the body holds its share of the budget. */
  public <T> T body(Function<byte[], T> reader) {
    if (heldBody != null) {
      return reader.apply(heldBody);
    }
    try (var body = api.bodies().read(ctx)) {
      return reader.apply(body.bytes());
    }
  }

  /** The body, a small JSON object. */
  public ObjectNode json() {
    return body(Json::readObject);
  }

  /** The body, a JSON object whose encoding is checked first. */
  public ObjectNode utf8Json() {
    return body(ApiRequest::checkedJson);
  }

  private static ObjectNode checkedJson(byte[] body) {
    int invalid = Utf8.firstInvalid(body);
    if (invalid >= 0) {
      throw BodyScan.bad("invalid UTF-8 at byte " + invalid);
    }
    return Json.readObject(body);
  }

  /** A field of a body that must be a string; null when it is absent or null. */
  public static String text(ObjectNode body, String field) {
    if (body.hasNonNull(field) && !body.get(field).isString()) {
      throw BodyScan.bad(field + " must be a string");
    }
    return body.path(field).stringValue(null);
  }
}
