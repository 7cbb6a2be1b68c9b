package dev.queencell.broker.fetch;

import dev.queencell.broker.crypto.PayloadCipher;
import dev.queencell.broker.http.Answer;
import dev.queencell.broker.http.BodyBudget;
import dev.queencell.broker.http.Fields;
import dev.queencell.broker.http.Tenancy;
import dev.queencell.broker.http.TenantShares;
import dev.queencell.broker.maintenance.Maintenance;
import dev.queencell.broker.maintenance.Switches;
import dev.queencell.broker.writer.WriterCalls;
import dev.queencell.http.HttpProblem;
import dev.queencell.http.selector.ClientWatch;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.io.IOException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;

/**
 * The routes that read by offset. A fetch that finds nothing sleeps on its own virtual thread until
 * the writer wakes it, its time is over, or its client leaves.
 */
public final class FetchRoutes implements MeterBinder {
  private static final int BODY_BYTES_MAX = 1024 * 1024;

  /** Answers have a sixteenth of the heap, and waiting fetches have another. */
  private static final long BUDGET_BYTES = Runtime.getRuntime().maxMemory() / 16;

  private static final int ANSWER_BYTES_MIN = 16 * 1024;
  private static final int LIST_BYTES_MAX = 16 * 1024 * 1024;
  private static final int LIST_ROW_BYTES = 512;

  /** A waiting fetch holds its connection and thread, its body, and a watch for each entry. */
  private static final int WAIT_BYTES = 16 * 1024;

  private static final int WAIT_ENTRY_BYTES = 512;

  private final WriterCalls calls;
  private final Tenancy tenancy;
  private final BodyBudget bodies;
  private final Maintenance maintenance;
  private final PayloadCipher cipher;
  private final ChangedPartitions changed;
  private final TenantShares answers =
      new TenantShares(BUDGET_BYTES, "too many answers to fetches are under way");
  private final TenantShares waits = new TenantShares(BUDGET_BYTES, "too many waiting fetches");
  private final LongAdder requests = new LongAdder();
  private final LongAdder records = new LongAdder();
  private final LongAdder waiting = new LongAdder();

  public FetchRoutes(
      WriterCalls calls,
      Tenancy tenancy,
      BodyBudget bodies,
      Maintenance maintenance,
      PayloadCipher cipher) {
    this.calls = calls;
    this.tenancy = tenancy;
    this.bodies = bodies;
    this.maintenance = maintenance;
    this.cipher = cipher;
    this.changed = new ChangedPartitions(calls);
  }

  public void register(RoutesConfig routes) {
    routes.post("/api/v1/fetch", this::fetch);
    routes.post("/api/v1/partitions/changed", this::changed);
  }

  @Override
  public void bindTo(MeterRegistry registry) {
    FunctionCounter.builder("queencell.fetch.requests", requests, LongAdder::sum)
        .description("Fetches answered")
        .register(registry);
    FunctionCounter.builder("queencell.fetch.records", records, LongAdder::sum)
        .description("Records fetched")
        .register(registry);
    Gauge.builder("queencell.fetch.waiting", waiting, LongAdder::sum)
        .description("Fetches that wait now")
        .register(registry);
  }

  private void fetch(Context ctx) throws IOException {
    var tenant = tenancy.of(ctx);
    FetchRequest request;
    long waitBytes;
    try (var body = bodies.read(ctx, BODY_BYTES_MAX)) {
      request = FetchRequest.read(Fields.of(body.bytes()));
      waitBytes =
          WAIT_BYTES
              + 2L * body.bytes().length
              + (long) WAIT_ENTRY_BYTES * request.entries().size();
    }
    var views = awaitViews(ctx, tenant, request, waitBytes);
    try (var share =
        answers.take(tenant, Math.min(ANSWER_BYTES_MIN, request.bytesMax()), request.bytesMax())) {
      var answer = new FetchAnswer(calls, cipher, tenant, share.bytes());
      var json = answer.write(views);
      share.resize(json.buffer().length);
      requests.increment();
      records.add(answer.records());
      Answer.send(ctx, 200, json);
    }
  }

  private List<LogView> awaitViews(Context ctx, UUID tenant, FetchRequest request, long waitBytes) {
    long deadlineNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(request.waitMs());
    while (true) {
      refuseWhilePaused();
      boolean mayWait = deadlineNanos - System.nanoTime() > 0;
      var woken = new CompletableFuture<Void>();
      try {
        var views =
            calls.onWriter(
                tenant, writer -> LogView.of(writer, tenant, request, mayWait ? woken : null));
        if (!mayWait || !views.stream().allMatch(LogView::isAtEnd)) {
          return views;
        }
        try (var _ = waits.take(tenant, waitBytes, waitBytes)) {
          if (!sleep(ctx, woken, deadlineNanos)) {
            return views;
          }
        }
      } finally {
        woken.complete(null);
      }
    }
  }

  /** True when the writer woke the fetch. */
  private boolean sleep(Context ctx, CompletableFuture<Void> woken, long deadlineNanos) {
    var byWriter = woken.thenApply(nothing -> true);
    waiting.increment();
    try (var _ = ClientWatch.open(ctx, () -> byWriter.complete(false))) {
      return byWriter
          .completeOnTimeout(false, deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS)
          .join();
    } finally {
      waiting.decrement();
    }
  }

  private void refuseWhilePaused() {
    if (maintenance.paused(Switches.Kind.FETCH)) {
      throw new HttpProblem(503, "an operator has paused reading by offset", "fetch_disabled", 1);
    }
  }

  private void changed(Context ctx) throws IOException {
    refuseWhilePaused();
    var tenant = tenancy.of(ctx);
    try (var body = bodies.read(ctx, BODY_BYTES_MAX);
        var share = answers.take(tenant, ANSWER_BYTES_MIN, LIST_BYTES_MAX)) {
      var fields = Fields.of(body.bytes());
      Answer.send(ctx, 200, changed.answer(tenant, fields, (int) (share.bytes() / LIST_ROW_BYTES)));
    }
  }
}
