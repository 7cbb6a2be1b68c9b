package dev.queencell.proxy;

import dev.queencell.api.sqs.AccessKeyId;
import dev.queencell.api.sqs.SqsHeaders;
import dev.queencell.api.targets.DueTarget;
import dev.queencell.api.warmup.SampleTraffic;
import dev.queencell.http.selector.AsyncExchange;
import dev.queencell.http.selector.AsyncRoutes;
import dev.queencell.http.selector.MessageCount;
import dev.queencell.platform.Json;
import dev.queencell.platform.token.Sha256;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.UUID;
import tools.jackson.databind.node.ObjectNode;

/**
 * A stub of a broker, of the tenant-state service and of a target's endpoint, with fixed responses,
 * as the backend of the proxy's JIT warm-up ({@link ProxyWarmUp}).
 */
final class SampleCell implements AsyncRoutes<AsyncExchange>, SampleTraffic.Credentials {
  private static final String KEY_PREFIX = "qk_sample";
  private static final String FIRST_HASH = Sha256.hex(KEY_PREFIX + 0);
  static final String ID = idOf(FIRST_HASH);
  private static final DateTimeFormatter SIGNING_TIME =
      DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'").withZone(ZoneOffset.UTC);

  private static final String CLUSTER =
      """
      {"id":"ID","slug":"SLUG","broker_tenant_uuid":"ID","status":"active",
       "features":{"kv":true,"timers":true,"sqs":true,"targets":true},
       "limits":{"max_req_per_sec":100000,"req_burst":100000,"max_msgs_per_sec":1000000,
        "msgs_burst":1000000,"max_queues":100,"max_partitions_per_queue":100,"max_parked_pops":100,
        "max_payload_bytes":65536,"max_batch_items":1000,"max_retained_bytes":1000000000,
        "max_bytes_per_sec":1000000000,"max_target_calls":16},
       "cell":{"slug":"sample","base_url":"http://HOST"}}\
      """;
  private static final String KEY =
      """
      {"id":"ID","cluster_id":"ID","scopes":["produce","consume","read","admin"],
       "sqs_secret":"sample","hash":"HASH"}\
      """;
  private static final String DUE =
      """
      {"targets":[{"tenant":"ID","queue":"sample","revision":1,"places":10,"consented":true,
       "url":"http://HOST/jobs","secrets":["whsec_c2FtcGxl"],"headers":{},"timeoutSeconds":120}]}\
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
  private final byte[] received =
      json("{\"Messages\":[{\"ReceiptHandle\":\"ID\",\"Body\":\"sample\"}]}");
  private final byte[] committed = json("{\"success\":true,\"results\":[]}");
  private final byte[] single = delivery(1);
  private final byte[] batch = delivery(SampleTraffic.BATCH);
  private final byte[] prefetched = delivery(SampleTraffic.PREFETCH);

  void register(RoutesConfig routes) {
    routes.get("/api/edge/clusters/*", ctx -> ctx.result(cluster(lastSegment(ctx), ctx.host())));
    routes.get("/api/edge/keys/by-id/*", ctx -> ctx.result(key(FIRST_HASH)));
    routes.get("/api/edge/keys/*", ctx -> ctx.result(key(lastSegment(ctx))));
    routes.post("/api/edge/directory", ctx -> ctx.result(Json.bytes(listing(ctx))));
    routes.get(DueTarget.PATH, ctx -> ctx.result(json(DUE.replace("HOST", ctx.host()))));
    routes.get("/api/v1/resources/*", ctx -> ctx.result("{}"));
    routes.post("/*", ctx -> ctx.result("{}"));
  }

  private static ObjectNode listing(Context ctx) {
    var names = Json.readObjectOrEmpty(ctx.bodyAsBytes());
    var listing = Json.object();
    var terms = listing.putArray("terms");
    var clusters = listing.putArray("clusters");
    for (var kind : List.of("slugs", "ids")) {
      for (var name : names.path(kind)) {
        var cluster = Json.readObjectOrEmpty(json(cluster(name.stringValue(), ctx.host())));
        clusters.add(cluster.put("terms", terms.size()));
        terms.add(cluster);
      }
    }
    var keys = listing.putArray("keys");
    for (var hash : names.path("key_hashes")) {
      keys.add(Json.mapper().readTree(key(hash.stringValue())));
    }
    return listing;
  }

  private static String lastSegment(Context ctx) {
    return ctx.path().substring(ctx.path().lastIndexOf('/') + 1);
  }

  /** A tenant's key and cluster have the same id, which is also the slug of all but the first. */
  private static String idOf(String keyHash) {
    return new UUID(1, HexFormat.fromHexDigitsToLong(keyHash, 0, 16)).toString();
  }

  private static String key(String hash) {
    return KEY.replace("ID", idOf(hash)).replace("HASH", hash);
  }

  private static String cluster(String slugOrId, String host) {
    var id = slugOrId.equals("sample") ? ID : slugOrId;
    return CLUSTER
        .replace("ID", id)
        .replace("SLUG", id.equals(ID) ? "sample" : id)
        .replace("HOST", host);
  }

  @Override
  public String ofTenant(int tenant) {
    return "Authorization: Bearer " + KEY_PREFIX + tenant + "\r\n";
  }

  /** Signs with AWS Signature Version 4. */
  @Override
  public String ofSqsCall(String host, String target, String body) {
    var time = SIGNING_TIME.format(Instant.now());
    var scope = time.substring(0, time.indexOf('T')) + "/sample/sqs/aws4_request";
    var signed = "host;x-amz-target";
    var request =
        String.join(
            "\n",
            "POST",
            "/",
            "",
            "host:" + host,
            "x-amz-target:" + target,
            "",
            signed,
            Sha256.hex(body));
    var key = "AWS4sample".getBytes(StandardCharsets.UTF_8);
    for (var part : scope.split("/", -1)) {
      key = Sha256.hmac(key, part);
    }
    var signature =
        Sha256.hmac(key, String.join("\n", "AWS4-HMAC-SHA256", time, scope, Sha256.hex(request)));
    return "X-Amz-Date: %s\r\nAuthorization: AWS4-HMAC-SHA256 Credential=%s/%s, SignedHeaders=%s, Signature=%s\r\n"
        .formatted(
            time,
            AccessKeyId.of(UUID.fromString(ID)),
            scope,
            signed,
            HexFormat.of().formatHex(signature));
  }

  @Override
  public boolean begin(AsyncExchange exchange) {
    if (exchange.path().equals("/api/v1/push")) {
      exchange.responseCount(MessageCount.stored(1, 0));
      send(exchange, 201, queued);
    } else if (exchange.path().startsWith("/api/v1/ack") || exchange.path().equals("/jobs")) {
      send(exchange, 200, acknowledged);
    } else if (exchange.path().equals("/api/v1/transaction")
        || exchange.path().startsWith("/api/v1/kv/")) {
      send(exchange, 200, committed);
    } else if (exchange.header(SqsHeaders.ACTION) != null) {
      exchange.responseHeader(SqsHeaders.MESSAGES, "1");
      send(exchange, 200, received);
    } else if (!exchange.path().startsWith("/api/v1/pop/") || exchange.query() == null) {
      return false;
    } else if (exchange.query().contains("wait=false")) {
      exchange.sendNothing();
    } else {
      exchange.responseHeader("Cache-Control", "no-store");
      exchange.responseCount(MessageCount.delivered(new int[] {0}, 1));
      send(exchange, 200, deliveryFor(exchange.query()));
    }
    return true;
  }

  private byte[] deliveryFor(String query) {
    if (query.contains("batch=" + SampleTraffic.PREFETCH + "&")) {
      return prefetched;
    }
    return query.contains("batch=" + SampleTraffic.BATCH + "&") ? batch : single;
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
            + "],\"prefetch\":true}");
  }

  private static byte[] json(String text) {
    return text.replace("ID", ID).getBytes(StandardCharsets.UTF_8);
  }
}
