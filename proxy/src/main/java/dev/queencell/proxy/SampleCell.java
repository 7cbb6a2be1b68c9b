package dev.queencell.proxy;

import dev.queencell.api.warmup.SampleTraffic;
import dev.queencell.http.selector.AsyncExchange;
import dev.queencell.http.selector.AsyncRoutes;
import dev.queencell.http.selector.MessageCount;
import io.javalin.config.RoutesConfig;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.UUID;

/**
 * The other side of a {@link ProxyWarmUp}: fixed answers in the shapes of a broker and of the
 * tenant state.
 */
final class SampleCell implements AsyncRoutes<AsyncExchange> {
  private static final String ID = new UUID(1, 1).toString();

  private static final String CLUSTER =
      """
      {"id":"ID","slug":"sample","broker_tenant_uuid":"ID","status":"active",
       "limits":{"max_req_per_sec":100000,"req_burst":100000,"max_msgs_per_sec":1000000,
        "msgs_burst":1000000,"max_queues":100,"max_partitions_per_queue":100,"max_parked_pops":100,
        "max_payload_bytes":65536,"max_batch_items":1000,"max_retained_bytes":1000000000,
        "max_bytes_per_sec":1000000000},
       "cell":{"slug":"sample","base_url":"http://HOST"}}\
      """;
  private static final String KEY =
      """
      {"id":"ID","cluster_id":"ID","scopes":["produce","consume","read","admin"]}\
      """;
  private static final String QUEUED =
      """
      {"index":0,"messageId":"ID","transactionId":"ID","queueName":"sample","status":"queued"}\
      """;
  private static final String MESSAGE =
      """
      {"transactionId":"ID","partitionId":"ID","leaseId":"ID","data":%s,"offset":1}\
      """
          .formatted(SampleTraffic.PAYLOAD);

  private final byte[] queued = json("[" + QUEUED + "]");
  private final byte[] acknowledged = json("[{\"index\":0,\"success\":true}]");
  private final byte[] single = delivery(1);
  private final byte[] batch = delivery(SampleTraffic.BATCH);

  void register(RoutesConfig routes) {
    routes.get(
        "/api/edge/clusters/*", ctx -> ctx.result(json(CLUSTER.replace("HOST", ctx.host()))));
    routes.get("/api/edge/keys/*", ctx -> ctx.result(json(KEY)));

    routes.get("/api/v1/resources/*", ctx -> ctx.result("{}"));
    routes.post("/*", ctx -> ctx.result("{}"));
  }

  @Override
  public boolean begin(AsyncExchange exchange) {
    if (exchange.path().equals("/api/v1/push")) {
      exchange.answerCount(MessageCount.stored(1, 0));
      send(exchange, 201, queued);
    } else if (exchange.path().equals("/api/v1/ack/batch")) {
      send(exchange, 200, acknowledged);
    } else if (!exchange.path().startsWith("/api/v1/pop/") || exchange.query() == null) {
      return false;
    } else if (exchange.query().contains("wait=false")) {
      exchange.sendNothing();
    } else {
      exchange.answerHeader("Cache-Control", "no-store");
      exchange.answerCount(MessageCount.delivered(new int[] {0}, 1));
      send(exchange, 200, exchange.query().contains("batch=1&") ? single : batch);
    }
    return true;
  }

  private static void send(AsyncExchange exchange, int status, byte[] json) {
    exchange.readBody(
        Math.clamp(exchange.bodyBytes(), 0, 64 * 1024),
        _ -> exchange.send(status, json, json.length, () -> {}),
        exchange::abandon);
  }

  private static byte[] delivery(int messages) {
    return json(
        "{\"success\":true,\"messages\":["
            + String.join(",", Collections.nCopies(messages, MESSAGE))
            + "]}");
  }

  private static byte[] json(String text) {
    return text.replace("ID", ID).getBytes(StandardCharsets.UTF_8);
  }
}
