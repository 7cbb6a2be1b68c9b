package dev.queencell.loader.account;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;

/**
 * The result of verifying one tenant's messages, or those of a whole load run: pass, fail or
 * unverified.
 *
 * @param reasons why it failed; empty otherwise
 * @param offenders the first messages that made it fail
 */
public record DeliveryVerdict(Kind kind, List<String> reasons, List<Offence> offenders) {
  /** The possible verdicts of a load run, from best to worst. */
  public enum Kind {
    PASS,
    /** Every shortfall is explained by recorded refusals and the broker's own backlog. */
    PASS_ENFORCED,
    /** The run only counted its messages. */
    UNVERIFIED,
    FAIL;

    public String text() {
      return this == PASS_ENFORCED ? "PASS (enforced)" : name();
    }
  }

  public DeliveryVerdict {
    offenders = offenders.stream().limit(DeliveryTracker.OFFENDERS_MAX).toList();
  }

  /** This verdict, or a failure when there are further reasons to fail. */
  public DeliveryVerdict with(List<String> failures) {
    var all = new ArrayList<>(reasons);
    all.addAll(failures);
    return new DeliveryVerdict(failures.isEmpty() ? kind : Kind.FAIL, all, offenders);
  }

  /** Judges one tenant. */
  public static DeliveryVerdict of(TenantTotals tenant) {
    var failures = new LinkedHashMap<Column, String>();
    failures.put(Column.CROSS, "delivered to another tenant");
    failures.put(Column.CORRUPT, "came back changed");
    failures.put(Column.NEVER_ISSUED, "never sent by this run");
    var lag = tenant.backlogKnown() ? "" : " (the broker's lag could not be read)";
    failures.put(Column.MISSING, "missing" + lag);
    long explainable = tenant.causes().get(Cause.EXPLAINABLE);
    if (tenant.get(Column.DUPLICATE) > explainable) {
      failures.put(
          Column.DUPLICATE,
          "duplicate, of which the recorded causes explain at most " + explainable);
    }
    // Spooled messages have no order with the others, and a redelivery may overtake.
    if (explainable == 0 && tenant.get(Column.BUFFERED) == 0) {
      failures.put(Column.OUT_OF_ORDER, "out of order");
    }
    failures.keySet().removeIf(column -> tenant.get(column) == 0);
    var reasons = new ArrayList<String>();
    failures.forEach((column, description) -> reasons.add(tenant.get(column) + " " + description));
    var kinds = failures.keySet().stream().map(Column::text).toList();
    var offenders = tenant.offences().stream().filter(o -> kinds.contains(o.kind())).toList();
    var passed = tenant.get(Column.REFUSED) > 0 ? Kind.PASS_ENFORCED : Kind.PASS;
    return new DeliveryVerdict(reasons.isEmpty() ? passed : Kind.FAIL, reasons, offenders);
  }

  /** The verdict of a run: that of its worst tenant. */
  public static DeliveryVerdict over(List<TenantTotals> tenants) {
    var kind = Kind.PASS;
    var reasons = new ArrayList<String>();
    var offenders = new ArrayList<Offence>();
    for (var tenant : tenants) {
      var verdict = of(tenant);
      kind = verdict.kind().compareTo(kind) > 0 ? verdict.kind() : kind;
      verdict.reasons().forEach(reason -> reasons.add("tenant " + tenant.tenant() + ": " + reason));
      offenders.addAll(verdict.offenders());
    }
    return new DeliveryVerdict(kind, reasons, offenders);
  }
}
