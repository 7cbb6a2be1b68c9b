package dev.queencell.broker.http;

import dev.queencell.broker.json.JsonOut;
import dev.queencell.broker.share.Shares;
import dev.queencell.broker.share.TenantShares;
import dev.queencell.http.server.HttpServer;
import dev.queencell.http.server.StalledResponse;
import dev.queencell.platform.Json;
import io.javalin.http.Context;
import java.io.IOException;
import java.io.OutputStream;
import tools.jackson.databind.node.ObjectNode;

/**
 * Sends answers, each in one write of known length, or in pieces. A large one is cut when its
 * client stops reading.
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
      StalledResponse.watch(ctx, Shares.STALL_MS_MAX);
    }
    var response = ctx.res();
    response.setStatus(status);
    response.setContentType(type);
    response.setContentLength(length);
    response.getOutputStream().write(body, 0, length);
  }

  /** Begins a successful answer of unknown length; returns where its pieces are written. */
  static OutputStream inPieces(Context ctx) throws IOException {
    StalledResponse.watch(ctx, Shares.STALL_MS_MAX);
    var response = ctx.res();
    response.setStatus(200);
    response.setContentType(JSON);
    response.flushBuffer();
    return response.getOutputStream();
  }

  public static void send(Context ctx, int status, ObjectNode json) throws IOException {
    HttpServer.json(ctx, status, Json.bytes(json));
  }

  /** Answers 204 without {@code Content-Length}, for whose body strict clients would wait. */
  public static void nothing(Context ctx) {
    ctx.res().setStatus(204);
  }
}
