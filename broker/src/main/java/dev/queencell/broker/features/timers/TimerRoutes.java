package dev.queencell.broker.features.timers;

import dev.queencell.api.plan.PlanHeaders;
import dev.queencell.broker.api.http.ApiRequest;
import dev.queencell.broker.api.http.ApiRoutes;
import dev.queencell.broker.api.http.Document;
import dev.queencell.broker.api.http.Fields;
import dev.queencell.broker.api.http.Query;
import dev.queencell.broker.api.http.Refusal;
import dev.queencell.broker.api.json.Utf8;
import dev.queencell.broker.api.maintenance.Maintenance;
import dev.queencell.broker.api.maintenance.Switches;
import dev.queencell.broker.engine.Limits;
import dev.queencell.broker.features.Feature;
import dev.queencell.broker.features.entries.EntryPage;
import dev.queencell.broker.features.entries.EntryStore;
import dev.queencell.broker.features.entries.Range;
import dev.queencell.broker.storage.Entry;
import dev.queencell.broker.storage.EntryKey;
import dev.queencell.platform.Json;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import tools.jackson.databind.node.ObjectNode;

/**
 * The HTTP routes under {@code /api/v1/timers}, which schedule, cancel, show and list timers.
 * Cancelling works even while an operator has paused timers.
 */
public record TimerRoutes(EntryStore store, Maintenance maintenance) implements Feature {
  private static final String ONE = "/api/v1/timers/{queue}/<timerKey>";
  private static final int PREFIX_BYTES_MAX = 128;
  private static final int QUEUES_MAX = 1_000;
  private static final int PARTITIONS_MAX = 1_000;

  /** A page cursor in the order of firing: the microsecond and the key of a timer. */
  private static final Pattern DUE_CURSOR = Pattern.compile("(-?\\d{1,18}):([^\\x00]*)");

  @Override
  public void register(ApiRoutes api) {
    var routes = api.wrapped(route -> Refusal.coded("timers", api.engine(), route));
    routes.post("/api/v1/timers", this::batch);
    routes.get("/api/v1/timers", this::queues);
    routes.get("/api/v1/timers/{queue}", this::list);
    routes.get(ONE, this::peek);
    routes.delete(ONE, this::cancel);
  }

  private Document batch(ApiRequest request) {
    var fields = request.batchFields().require("operations");
    TimerOperation.refuseOwnFields(fields);
    var operations = fields.objects("operations", Limits.TIMER_OPERATIONS_MAX);
    return Document.of("results", run(request, operations));
  }

  private ObjectNode cancel(ApiRequest request) {
    var cancel = inPath(request).with("op", "cancel").with("txn", request.query().text("txn"));
    return run(request, List.of(cancel)).getFirst();
  }

  private List<ObjectNode> run(ApiRequest request, List<Fields> operations) {
    var access = request.access();
    var tenant = access.tenant();
    var batch =
        new TimerBatch(
            tenant,
            access.grants(),
            request.exchange.producer(),
            PlanHeaders.limit(request.ctx::header, PlanHeaders.SCHEDULES_MAX),
            operations);
    if (batch.schedules() && maintenance.paused(Switches.Kind.TIMERS_SCHEDULE)) {
      throw Refusal.paused("timers");
    }
    if (!store.transactions.transact(tenant, batch, request.exchange.caps())) {
      throw batch.refusal();
    }
    return batch.results();
  }

  private ObjectNode peek(ApiRequest request) {
    var access = request.access();
    var key = TimerOperation.keyOf(access.tenant(), inPath(request));
    access.grants().requireTimer(key.space(), key.key(), false);
    var found =
        store
            .page(Range.of(key, "").only(List.of(key.key())), 1, true, EntryPage.BYTES_MAX)
            .entries();
    var response = Json.object().put("found", !found.isEmpty());
    return found.isEmpty() ? response : response.setAll(document(found.getFirst()));
  }

  private ObjectNode document(Entry timer) {
    return PendingTimer.document(timer, store.timeline());
  }

  private ObjectNode list(ApiRequest request) {
    var query = request.query();
    var mode = query.text("mode");
    if ("count".equals(mode)) {
      return Json.object().put("count", store.count(prefix(request, countedPrefix(query))));
    }
    if ("partitions".equals(mode)) {
      return partitions(request);
    }
    if (mode != null) {
      throw new Refusal(
          400,
          "timers_read_mode_unknown",
          "mode must be count or partitions; omit it to list timers");
    }
    if (query.text("prefix") != null) {
      throw new Refusal(400, "timers_count_mode_required", "prefix needs mode=count");
    }
    int limit = Math.clamp(query.integer("limit", EntryPage.ROWS_DEFAULT), 1, EntryPage.ROWS_MAX);
    if ("due".equals(query.text("order"))) {
      return nextDue(request, limit);
    }
    var after =
        inPath(request)
            .with("after", query.text("after"))
            .textOr("", "after", TimerOperation.KEY_BYTES_MAX);
    return store
        .page(Range.of(prefix(request, ""), after), limit, false, EntryPage.BYTES_MAX)
        .document(this::document);
  }

  private ObjectNode partitions(ApiRequest request) {
    var queue = inPath(request).name("queue");
    var found = store.timerPartitions(request.tenant(), queue, PARTITIONS_MAX + 1);
    var response = Json.object();
    found.stream().limit(PARTITIONS_MAX).forEach(response.putArray("partitions")::add);
    return response.put("truncated", found.size() > PARTITIONS_MAX);
  }

  private ObjectNode nextDue(ApiRequest request, int limit) {
    var after =
        DUE_CURSOR.matcher(Objects.requireNonNullElse(request.query().text("after"), "-1:"));
    if (!after.matches()) {
      throw new Refusal(
          400,
          "timers_after_invalid",
          "with order=due, after must be the previous page's nextAfter");
    }
    var found =
        store.nextTimers(
            prefix(request, after.group(2)), Long.parseLong(after.group(1)), limit + 1);
    var page = Json.object();
    page.putArray("rows").addAll(found.stream().limit(limit).map(this::document).toList());
    var last = found.size() > limit ? found.get(limit - 1) : null;
    return page.put("truncated", last != null)
        .put("nextAfter", last == null ? null : last.dueAtMicros() + ":" + last.key().key());
  }

  private Document queues(ApiRequest request) {
    var found = store.timerQueues(request.tenant(), QUEUES_MAX + 1);
    return new Document()
        .rows(
            "queues",
            found.subList(0, Math.min(found.size(), QUEUES_MAX)),
            row ->
                Document.of("queue", row.queue())
                    .put("timers", row.timers())
                    .put("nextDueAt", store.timeline().instant(row.nextDueMicros())))
        .put("truncated", found.size() > QUEUES_MAX);
  }

  private static String countedPrefix(Query query) {
    var prefix = query.text("prefix");
    if (query.text("after") != null || query.text("limit") != null) {
      throw new Refusal(400, "timers_count_no_paging", "mode=count takes neither after nor limit");
    }
    if (prefix == null) {
      throw new Refusal(400, "timers_count_prefix_required", "mode=count needs a prefix");
    }
    if (Utf8.encodedLength(prefix) > PREFIX_BYTES_MAX || prefix.indexOf('\0') >= 0) {
      throw new Refusal(
          400,
          "timers_count_prefix_invalid",
          "prefix takes at most " + PREFIX_BYTES_MAX + " UTF-8 bytes, without U+0000");
    }
    return prefix;
  }

  private EntryKey prefix(ApiRequest request, String prefix) {
    return new EntryKey(
        request.tenant(), EntryKey.Kind.TIMER, inPath(request).name("queue"), prefix);
  }

  private static Fields inPath(ApiRequest request) {
    var fields = Fields.of(new byte[0]);
    request.ctx.pathParamMap().forEach(fields::with);
    return fields;
  }
}
