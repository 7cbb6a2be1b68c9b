package dev.queencell.state.edge;

import static dev.queencell.state.http.JsonResponses.json;

import dev.queencell.api.plan.Holdings;
import dev.queencell.api.plan.ScheduledRuns;
import dev.queencell.platform.Numbers;
import dev.queencell.state.control.Clusters;
import dev.queencell.state.control.Refusal;
import dev.queencell.state.control.SqsPairs;
import dev.queencell.state.control.TransactionRunner;
import dev.queencell.state.http.Field;
import dev.queencell.state.http.JsonResponses;
import dev.queencell.state.http.StateApi;
import dev.queencell.state.store.Database;
import dev.queencell.state.usage.Metering;
import dev.queencell.state.usage.MonthlyQuotas;
import dev.queencell.state.usage.Storage;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;
import tools.jackson.databind.node.ObjectNode;

/**
 * The routes under {@code /api/edge}, which only proxies call: look-ups of clusters (tenants' sets
 * of queues) and keys, the change feed, reports of usage and stored bytes, and reservations of
 * shared rate-limit tokens. {@link StateApi} checks the proxy's token first.
 */
public record EdgeRoutes(
    TransactionRunner transactions,
    Database database,
    ChangeFeed feed,
    MonthlyQuotas quotas,
    SqsPairs sqsPairs) {
  private static final int QUOTAS_MAX = 200;
  private static final int KEYS_USED_MAX = 1000;
  private static final long SECONDS_PER_MINUTE = 60;
  private static final int QUEUE_NAME_CHARS_MAX = 1024;
  private static final int TIME_CHARS_MAX = 40;

  private static final List<String> BUCKETS =
      Arrays.stream(Reservations.Bucket.values()).map(Reservations.Bucket::wireName).toList();

  public void addTo(RoutesConfig routes) {
    routes.get("/api/edge/clusters/by-slug/{slug}", json(this::clusterBySlug));
    routes.get("/api/edge/clusters/by-id/{id}", json(this::clusterById));
    routes.get("/api/edge/keys/{hash}", json(this::key));
    routes.get("/api/edge/keys/by-id/{id}", json(this::keyById));
    routes.post("/api/edge/keys/used", json(this::markUsed));
    routes.get("/api/edge/changes", json(this::changes));
    routes.delete("/api/edge/followers/{id}", json(this::leave));
    routes.get("/api/edge/directory", json(this::directoryPage));
    routes.post("/api/edge/directory", json(this::lookUp));
    routes.get("/api/edge/clusters", json(this::clusters));
    routes.get("/api/edge/settings", json(ctx -> transactions.rows("edge/settings").getFirst()));
    routes.post("/api/edge/usage", json(this::usage));
    routes.post("/api/edge/inventories", json(this::inventories));
    routes.get("/api/edge/quotas", json(_ -> fullestQuotas()));
    routes.post("/api/edge/reservations", json(this::reserve));
  }

  private Object clusterBySlug(Context ctx) {
    var slug = Field.path(ctx, "slug", "slug").slug();
    return transactions.read(tx -> EdgeViews.clusterById(tx, Clusters.bySlug(tx, slug).id()));
  }

  private ObjectNode clusterById(Context ctx) {
    var id = Field.path(ctx, "id", "id").uuid();
    return transactions.read(tx -> EdgeViews.clusterById(tx, id));
  }

  private Object clusters(Context ctx) {
    var after = JsonResponses.after(ctx);
    var page = transactions.read(tx -> EdgeViews.page(tx, after));
    return JsonResponses.page(
        "clusters", page, EdgeViews.PAGE_ROWS_MAX, row -> row.get("slug").asString());
  }

  private Object key(Context ctx) {
    var hash = Field.path(ctx, "hash", "hash").keyHash();
    return sqsPairs.withSecret(transactions.read(tx -> EdgeViews.key(tx, hash)));
  }

  private Object keyById(Context ctx) {
    var id = Field.path(ctx, "id", "id").uuid();
    return sqsPairs.withSecret(transactions.read(tx -> EdgeViews.keyById(tx, id)));
  }

  private Object markUsed(Context ctx) {
    var ids = Field.body(ctx).required("key_ids").list(KEYS_USED_MAX, "ids", Field::uuid);
    database.transaction(tx -> tx.change("keys/mark_used", ids));
    return JsonResponses.ok();
  }

  /** Without {@code epoch}, responds at once with the feed's current position. */
  private Object changes(Context ctx) throws InterruptedException {
    var epoch = Field.query(ctx, "epoch").uuid();
    var follower = Field.query(ctx, "follower").uuid();
    long after = number(ctx, "after");
    long waitMs = number(ctx, "waitMs");
    return follower == null
        ? feed.await(epoch, after, waitMs, 0)
        : feed.follow(follower(ctx, follower), epoch, after, waitMs);
  }

  private static ChangeFeed.Follower follower(Context ctx, UUID id) {
    var enforce = Field.query(ctx, "enforce").choice(List.of("true", "false"));
    return new ChangeFeed.Follower(
        id,
        Field.query(ctx, "replaces").uuid(),
        number(ctx, "proxies"),
        enforce == null ? null : Boolean.valueOf(enforce),
        Field.query(ctx, "targets").choice(List.of("off", "public", "trusted")));
  }

  private Object leave(Context ctx) {
    feed.leave(Field.path(ctx, "id", "id").uuid());
    return JsonResponses.ok();
  }

  private Object directoryPage(Context ctx) {
    var afterSlug = JsonResponses.after(ctx);
    var afterHash = Objects.requireNonNullElse(Field.query(ctx, "after_key").keyHash(), "");
    return withSqsSecrets(transactions.read(tx -> Listings.page(tx, afterSlug, afterHash)));
  }

  /** A slug or hash that can't exist is unknown, and does not fail the other names of its call. */
  private Object lookUp(Context ctx) {
    var body = Field.body(ctx);
    var ids = body.required("ids").list(Listings.ROWS_MAX, "ids", Field::uuid);
    var slugs = names(body.required("slugs"));
    var tenants =
        body.optional("broker_tenant_uuids")
            .or(List.of())
            .list(Listings.ROWS_MAX, "ids", Field::uuid);
    var hashes = names(body.required("key_hashes"));
    return withSqsSecrets(transactions.read(tx -> Listings.named(tx, ids, slugs, tenants, hashes)));
  }

  private ObjectNode withSqsSecrets(ObjectNode listing) {
    listing.get("keys").forEach(key -> sqsPairs.withSecret((ObjectNode) key));
    return listing;
  }

  private static List<String> names(Field list) {
    return list.list(Listings.ROWS_MAX, "texts", Field::anyText);
  }

  private static long number(Context ctx, String name) {
    return Numbers.parse(
            Objects.requireNonNullElse(Field.queryText(ctx, name), "0"), 0, Long.MAX_VALUE)
        .orElseThrow(() -> Refusal.invalid(name + " takes a whole number from 0"));
  }

  private Object usage(Context ctx) {
    var body = Field.body(ctx);
    var batchId = body.required("batch_id").uuid();
    var samples = body.required("rows").objects(Metering.ROWS_MAX, EdgeRoutes::sample);
    if (samples.isEmpty()) {
      throw Refusal.invalid("rows is empty; an empty batch needs no sending");
    }
    refuseRepeats(
        samples,
        row -> List.of(row.clusterId(), row.minute(), row.opClass()),
        "rows[%d] repeats the key of another row");
    return JsonResponses.of(
        "applied", transactions.write(tx -> Metering.count(tx, batchId, samples, quotas)));
  }

  private Object inventories(Context ctx) {
    var reports =
        Field.body(ctx)
            .required("clusters")
            .objects(
                Storage.CLUSTERS_MAX,
                one -> Map.entry(one.required("id").uuid(), inventoryOf(one)));
    refuseRepeats(reports, Map.Entry::getKey, "clusters[%d] repeats the id of another cluster");
    var seen = reports.stream().collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
    // Two transactions, so that neither holds the locks of both storage and usage.
    transactions.change(tx -> Storage.report(tx, seen, quotas.warnPercent()));
    var runs =
        seen.keySet().stream()
            .filter(id -> seen.get(id).scheduledRuns() != null)
            .collect(Collectors.toMap(id -> id, id -> seen.get(id).scheduledRuns()));
    if (!runs.isEmpty()) {
      transactions.change(tx -> Metering.countRuns(tx, runs, quotas));
    }
    return JsonResponses.ok();
  }

  private static Storage.Inventory inventoryOf(Field report) {
    var queues = report.required("queues").objects(Storage.QUEUES_MAX, EdgeRoutes::queue);
    refuseRepeats(queues, Storage.Queue::name, "queues names a queue twice");
    var retained = report.optional("retained_bytes").number(0, Long.MAX_VALUE);
    var holdings = Holdings.of(report.optional("holdings").value());
    var runs = ScheduledRuns.of(report.optional("scheduled_runs").value());
    return new Storage.Inventory(
        retained,
        report.optional("full").flag(),
        holdings,
        report.optional("complete").or(false).flag(),
        queues,
        runs);
  }

  private Object fullestQuotas() {
    return JsonResponses.of("quotas", transactions.rows("storage/fullest_quotas", QUOTAS_MAX));
  }

  private static Storage.Queue queue(Field queue) {
    var name = queue.required("name").shortText(QUEUE_NAME_CHARS_MAX);
    return new Storage.Queue(name, queue.required("partitions").number(0, Integer.MAX_VALUE));
  }

  private Object reserve(Context ctx) {
    var asks = Field.body(ctx).required("asks").objects(Reservations.ASKS_MAX, EdgeRoutes::ask);
    refuseRepeats(
        asks,
        ask -> List.of(ask.clusterId(), ask.bucket()),
        "asks[%d] names the bucket of another ask");
    return JsonResponses.of("grants", database.transaction(tx -> Reservations.reserve(tx, asks)));
  }

  /**
   * Refuses the first row that repeats an earlier row's key; the message is formatted with the
   * row's index.
   */
  private static <T> void refuseRepeats(List<T> rows, Function<T, ?> key, String complaint) {
    var keys = new HashSet<Object>();
    for (var row : rows) {
      if (!keys.add(key.apply(row))) {
        throw Refusal.invalid(complaint.formatted(keys.size()));
      }
    }
  }

  private static Metering.Sample sample(Field row) {
    return new Metering.Sample(
        row.required("cluster_id").uuid(),
        minute(row.required("minute")),
        row.required("op_class").choice(Metering.ROW_CLASSES),
        row.required("reqs").number(0, Metering.NUMBER_MAX),
        row.required("msgs").number(0, Metering.NUMBER_MAX),
        row.required("bytes_in").number(0, Metering.NUMBER_MAX),
        row.required("bytes_out").number(0, Metering.NUMBER_MAX));
  }

  private static Reservations.Ask ask(Field ask) {
    UUID clusterId = ask.required("cluster_id").uuid();
    var bucket = ask.required("bucket").choice(BUCKETS);
    long need = ask.required("need").number(0, Reservations.TOKENS_MAX);
    return new Reservations.Ask(
        clusterId,
        Reservations.Bucket.valueOf(bucket.toUpperCase(Locale.ROOT)),
        need,
        ask.optional("want").or(need).number(need, Reservations.TOKENS_MAX),
        ask.optional("give_back").or(0L).number(0, Reservations.TOKENS_MAX),
        ask.optional("debit").or(0L).number(0, Reservations.TOKENS_MAX));
  }

  private static Instant minute(Field field) {
    try {
      var minute = Instant.parse(field.shortText(TIME_CHARS_MAX));
      if (minute.getNano() == 0 && minute.getEpochSecond() % SECONDS_PER_MINUTE == 0) {
        return minute;
      }
    } catch (DateTimeException e) {
      // Falls through to the one message for every unusable minute.
    }
    throw field.refusal("takes a full minute in UTC like 2026-11-30T18:55:00Z");
  }
}
