package dev.queencell.measure.series;

import dev.queencell.measure.point.Point;
import dev.queencell.measure.point.Setup;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/**
 * An A/B comparison of two set-ups (sides) at one rate, over several rounds that each measure both.
 * Differences are taken within a round, so that drift over the rounds affects both sides alike.
 * Every figure of it, in a terminal, a file or a report, is a {@link PairedEstimate}.
 *
 * @param nameB names the side that is subtracted
 * @param measured all rounds, also those with a {@link Flaw}
 */
public record Comparison(double ratePerSec, String nameA, String nameB, List<Round> measured) {
  static final String PROXY = "proxy";
  static final String BROKER = "broker";

  /** The names of sides that nobody has named. */
  static final String UNNAMED_A = "a";

  static final String UNNAMED_B = "b";

  /** Why a round is no evidence of what a message costs. */
  enum Flaw {
    VERDICT("a verdict is not PASS"),
    QUOTA(
        "a quota refused requests at the proxy, and direct requests to the broker have none;"
            + " `loader.sh -mode provision -plan bench` with -tenants lifts the quotas"),
    RATE_NOT_HELD("the rate was not held; choose a rate that both sides hold");

    final String text;

    Flaw(String text) {
      this.text = text;
    }
  }

  /** One point or time slice of each side, measured one after the other. */
  public record Round(Point a, Point b) {
    Optional<Flaw> flaw() {
      if (!a.isVerified() || !b.isVerified()) {
        return Optional.of(Flaw.VERDICT);
      }
      // Only the proxy enforces quotas, so their refusals would pass for the proxy's cost.
      if (!a.text("target").equals(b.text("target")) && (metQuota(a) || metQuota(b))) {
        return Optional.of(Flaw.QUOTA);
      }
      return heldRate(a) && heldRate(b) ? Optional.empty() : Optional.of(Flaw.RATE_NOT_HELD);
    }

    private static boolean metQuota(Point point) {
      return point.text("limitedBy").equals("quota")
          || point.text("verdict").equals("PASS (enforced)")
          || point.record().path("errors").propertyNames().stream()
              .anyMatch(kind -> kind.endsWith(".429"));
    }

    /** A slice has only the loader's judgement, and not the figures for it. */
    private static boolean heldRate(Point point) {
      return point.value("rateHeld").asBoolean(true) && !point.heldRate().isMissed();
    }

    private boolean isOfProxy() {
      return a.text("target").equals(PROXY)
          && b.text("target").equals(BROKER)
          && Setup.of(a).without("target").equals(Setup.of(b).without("target"));
    }
  }

  /** Calls unnamed sides by what they differ in. */
  public Comparison {
    if (!measured.isEmpty()) {
      var a = Setup.of(measured.getFirst().a());
      var b = Setup.of(measured.getFirst().b());
      nameA = nameA.equals(UNNAMED_A) && !a.unlike(b).isEmpty() ? a.unlike(b) : nameA;
      nameB = nameB.equals(UNNAMED_B) && !b.unlike(a).isEmpty() ? b.unlike(a) : nameB;
    }
  }

  /** The rounds of a paired run: each two consecutive slices, which are one of each side. */
  static Comparison paired(double ratePerSec, String nameA, String nameB, Point run) {
    var slices = run.summary().path("slices");
    var rounds = new ArrayList<Round>();
    for (int i = 0; i + 1 < slices.size(); i += 2) {
      var first = Point.of(run.runId(), slices.get(i));
      var second = Point.of(run.runId(), slices.get(i + 1));
      boolean inOrder = first.text("side").equals("a");
      rounds.add(inOrder ? new Round(first, second) : new Round(second, first));
    }
    return new Comparison(ratePerSec, nameA, nameB, rounds);
  }

  /** The rounds that count. */
  public List<Round> rounds() {
    return measured.stream().filter(round -> round.flaw().isEmpty()).toList();
  }

  /** How many rounds don't count for this reason. */
  long leftOut(Flaw flaw) {
    return measured.stream().flatMap(round -> round.flaw().stream()).filter(flaw::equals).count();
  }

  /** Both points of each round that counts. */
  public List<Point> points() {
    return rounds().stream().flatMap(round -> Stream.of(round.a(), round.b())).toList();
  }

  /** The two sides, as in {@code -push-batch 10 against -push-batch 1}. */
  public String title() {
    return nameA.equals(UNNAMED_A) && nameB.equals(UNNAMED_B)
        ? "two sides with equal options"
        : nameA + " against " + nameB;
  }

  /** Whether the difference is what the proxy costs, and nothing else. */
  public boolean isOfProxy() {
    return !measured.isEmpty() && measured.stream().allMatch(Round::isOfProxy);
  }

  /** Whether the rounds are slices of one run. */
  public boolean isPaired() {
    return !measured.isEmpty() && !measured.getFirst().a().text("side").isEmpty();
  }

  /** Whether the rounds are slices of this run. */
  public boolean alternatesIn(Point run) {
    return isPaired() && measured.getFirst().a().runId().equals(run.runId());
  }

  /** What a point is to this comparison, as in {@code proxy at 500/s}; nothing if no part of it. */
  public Optional<String> nameOf(Point point) {
    var rate = "at %s/s".formatted(Rates.plain(ratePerSec));
    if (alternatesIn(point)) {
      return Optional.of("the run " + rate);
    }
    if (measured.stream().anyMatch(round -> round.a().label().equals(point.label()))) {
      return Optional.of(nameA + " " + rate);
    }
    boolean isB = measured.stream().anyMatch(round -> round.b().label().equals(point.label()));
    return isB ? Optional.of(nameB + " " + rate) : Optional.empty();
  }

  /** The difference A − B with its confidence interval. */
  public PairedEstimate estimate(Metric metric) {
    return estimate(round -> metric.of(round.a()), round -> metric.of(round.b()));
  }

  /** The whole cell's CPU, in µs, over the requests that the proxy counted. */
  PairedEstimate cellCpuPerProxyRequest() {
    return estimate(
        round -> Metric.CELL_CPU.of(round.a()) / Metric.PROXY_REQUESTS.of(round.a()),
        round -> Metric.CELL_CPU.of(round.b()) / Metric.PROXY_REQUESTS.of(round.a()));
  }

  private PairedEstimate estimate(ToDoubleFunction<Round> a, ToDoubleFunction<Round> b) {
    var rounds = rounds();
    return PairedEstimate.of(
        rounds.stream().mapToDouble(a).toArray(), rounds.stream().mapToDouble(b).toArray());
  }
}
