package dev.queencell.loader.run;

import dev.queencell.loader.measure.Meter;
import dev.queencell.loader.options.Options;
import java.util.List;

/**
 * The two loads of a paired comparison, which run as one. Each has its own options and its own
 * schedule for the whole run, and leaves out the pushes that are due in the other's time slices.
 */
public final class AlternatingLoad extends Load {
  private final List<PacedLoad> sides;

  /** Side A and side B, whose benches were made by {@link Bench#with}. */
  public AlternatingLoad(List<PacedLoad> sides) {
    super(sides.getFirst().bench, 0);
    this.sides = sides;
  }

  @Override
  List<Options> sides() {
    return sides.stream().map(side -> side.bench.options).toList();
  }

  @Override
  void measureWith(Meter meter) {
    sides.forEach(side -> side.measureWith(meter));
  }

  @Override
  void start() {
    sides.forEach(PacedLoad::start);
  }

  @Override
  void stop(boolean atOnce) throws InterruptedException {
    for (var side : sides) {
      side.stop(atOnce);
    }
  }

  @Override
  int pushesInFlight() {
    return sides.stream().mapToInt(Load::pushesInFlight).sum();
  }

  @Override
  long late() {
    return sides.stream().mapToLong(PacedLoad::late).sum();
  }
}
