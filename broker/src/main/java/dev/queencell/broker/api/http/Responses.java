package dev.queencell.broker.api.http;

import dev.queencell.broker.api.json.JsonOut;
import dev.queencell.broker.share.Shares;
import dev.queencell.broker.share.TenantShares;
import dev.queencell.http.server.HttpServer;
import dev.queencell.platform.Json;
import io.javalin.http.Context;
import java.io.IOException;
import java.io.OutputStream;
import tools.jackson.databind.node.ObjectNode;

/**
 * Writes HTTP responses to a Javalin context, either in one write of known length or in chunks. If
 * a client stops reading a large response, its connection is closed.
 */
public final class Responses {
  static final String JSON = "application/json";

  private Responses() {}

  public static void send(Context ctx, int status, JsonOut json) throws IOException {
    send(ctx, status, JSON, json.buffer(), json.size());
  }

  static void send(Context ctx, int status, String type, byte[] body, int length)
      throws IOException {
    if (length > TenantShares.SMALL_BYTES) {
      HttpServer.watchResponse(ctx, Shares.STALL_MS_MAX);
    }
    var response = ctx.res();
    response.setStatus(status);
    response.setContentType(type);
    response.setContentLength(length);
    response.getOutputStream().write(body, 0, length);
  }

  /** Starts a 200 response of unknown length, and returns the stream for its chunks. */
  static OutputStream chunked(Context ctx) throws IOException {
    HttpServer.watchResponse(ctx, Shares.STALL_MS_MAX);
    var response = ctx.res();
    response.setStatus(200);
    response.setContentType(JSON);
    response.flushBuffer();
    return response.getOutputStream();
  }

  public static void send(Context ctx, int status, ObjectNode json) throws IOException {
    HttpServer.json(ctx, status, Json.bytes(json));
  }

  /**
   * Responds with 204 and no {@code Content-Length}, which would make strict clients wait for a
   * body.
   */
  public static void nothing(Context ctx) {
    ctx.res().setStatus(204);
  }
}
