package dev.queencell.broker.engine;

import dev.queencell.api.header.InternalHeader;
import dev.queencell.api.header.InternalHeader.Use;
import dev.queencell.api.plan.PlanHeaders;
import dev.queencell.api.plan.PlanLimit;
import dev.queencell.platform.Json;
import dev.queencell.platform.Numbers;
import java.util.Arrays;
import java.util.List;
import java.util.function.ToLongFunction;
import java.util.function.UnaryOperator;

/**
 * The limits of a tenant that the broker applies, and the code of its plan. A proxy sends them in
 * the headers of pops and writes. The broker stores them, so they also hold for timers and other
 * background work after a restart. Immutable.
 */
public final class TenantLimits {
  /** The value of a limit that the plan does not set, or that the proxy does not enforce. */
  public static final long UNLIMITED = Long.MAX_VALUE;

  private static final long NOT_NAMED = -1;
  private static final String PLAN = "plan";

  /** A stock plan's storage quota, and the partitions per queue that it includes for free. */
  private record StockPlan(String name, long retainedBytesMax, int partitions) {}

  /** Smallest first. */
  private static final List<StockPlan> STOCK_PLANS =
      List.of(
          new StockPlan("free", 1L << 30, 2_000),
          new StockPlan("dev", 3L << 30, 3_000),
          new StockPlan("pro", 20L << 30, 5_000),
          new StockPlan("dedicated-s", UNLIMITED, 10_000));

  /** The limits that a proxy sends together. A further row needs no migration. */
  private static final List<InternalHeader> HEADERS =
      InternalHeader.ALL.stream().filter(header -> header.use == Use.STORED_LIMIT).toList();

  /** The limits of a tenant for which no proxy has named any. */
  public static final TenantLimits UNKNOWN = new TenantLimits("", _ -> NOT_NAMED);

  private final String plan;

  /** In the order of {@link #HEADERS}. */
  private final long[] values = new long[HEADERS.size()];

  private TenantLimits(String plan, ToLongFunction<InternalHeader> value) {
    this.plan = plan;
    for (int i = 0; i < values.length; i++) {
      values[i] = value.applyAsLong(HEADERS.get(i));
    }
  }

  /** The limits in a request's headers; null when the request names none. */
  public static TenantLimits of(UnaryOperator<String> headers) {
    if (headers.apply(PlanHeaders.DEFAULT_RETENTION_SECONDS) == null) {
      return null;
    }
    var code = headers.apply(PlanHeaders.CODE);
    boolean hasCode = code != null && code.length() <= PlanHeaders.CODE_CHARS_MAX;
    return new TenantLimits(hasCode ? code : "", header -> read(header, headers));
  }

  private static long read(InternalHeader header, UnaryOperator<String> headers) {
    if (header.limit == PlanLimit.MAX_RETAINED_BYTES) {
      return retainedBytesMax(headers);
    }
    int value = PlanHeaders.limit(headers, header.field);
    return value == PlanHeaders.NO_LIMIT ? UNLIMITED : value;
  }

  /** The storage quota in a request's headers; {@link Long#MAX_VALUE} for none. */
  public static long retainedBytesMax(UnaryOperator<String> headers) {
    var text = headers.apply(PlanHeaders.RETAINED_BYTES_MAX);
    return text == null ? Long.MAX_VALUE : Numbers.parse(text, 0, Long.MAX_VALUE).orElse(0);
  }

  /** Reads what {@link #toJson} wrote. */
  public static TenantLimits parse(String json) {
    var stored = Json.mapper().readTree(json);
    return new TenantLimits(
        stored.path(PLAN).asString(""),
        header -> {
          var value = stored.get(header.limit.column());
          return value == null ? NOT_NAMED : value.isNull() ? UNLIMITED : value.asLong();
        });
  }

  /** An object with the plan's code and each named limit; null stands for unlimited. */
  public String toJson() {
    var json = Json.object().put(PLAN, plan);
    for (var header : HEADERS) {
      long value = named(header.limit);
      if (value != NOT_NAMED) {
        json.put(header.limit.column(), value == UNLIMITED ? null : Long.valueOf(value));
      }
    }
    return json.toString();
  }

  private long named(PlanLimit limit) {
    for (int i = 0; i < values.length; i++) {
      if (HEADERS.get(i).limit == limit) {
        return values[i];
      }
    }
    throw new IllegalArgumentException("no proxy sends the broker " + limit.column());
  }

  /** A limit's value; {@link #UNLIMITED} also while no proxy has named it. */
  public long get(PlanLimit limit) {
    long value = named(limit);
    return value == NOT_NAMED ? UNLIMITED : value;
  }

  /** The same for a count, where {@link PlanHeaders#NO_LIMIT} stands for unlimited. */
  public int count(PlanLimit limit) {
    return (int) Math.min(PlanHeaders.NO_LIMIT, get(limit));
  }

  /** Like {@link #count}, but 0 while no proxy has named the limit. */
  public int countOrZero(PlanLimit limit) {
    return named(limit) == NOT_NAMED ? 0 : count(limit);
  }

  /** Whether the plan is known to cap the partitions of a queue. */
  public boolean capsPartitions() {
    int cap = countOrZero(PlanLimit.MAX_PARTITIONS_PER_QUEUE);
    return cap != 0 && cap != PlanHeaders.NO_LIMIT;
  }

  /**
   * The partitions of a queue whose rows count towards no storage quota; 0 while that is unknown.
   */
  public int includedPartitions() {
    int cap = countOrZero(PlanLimit.MAX_PARTITIONS_PER_QUEUE);
    if (!capsPartitions() || cap < QueueCaps.BEYOND_STORAGE) {
      return cap;
    }
    // The smallest stock plan with enough storage counts, but none below the tenant's own plan.
    int included = 0;
    long smallerPlanBytes = -1;
    for (var stock : STOCK_PLANS) {
      if (get(PlanLimit.MAX_RETAINED_BYTES) > smallerPlanBytes || stock.name.equals(plan)) {
        included = stock.partitions;
      }
      smallerPlanBytes = stock.retainedBytesMax;
    }
    return included;
  }

  /** The code that names the plan in metrics; empty while no proxy has sent it. */
  public String plan() {
    return plan;
  }

  public TenantLimits withPlan(String code) {
    return new TenantLimits(code, header -> named(header.limit));
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof TenantLimits that
        && plan.equals(that.plan)
        && Arrays.equals(values, that.values);
  }

  @Override
  public int hashCode() {
    return 31 * plan.hashCode() + Arrays.hashCode(values);
  }

  @Override
  public String toString() {
    return toJson();
  }
}
