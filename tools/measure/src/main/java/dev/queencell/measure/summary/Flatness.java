package dev.queencell.measure.summary;

import dev.queencell.measure.file.Numbers;
import dev.queencell.measure.point.Growth;
import dev.queencell.measure.point.Point;
import java.util.Optional;

/**
 * The verdict on whether the broker's database has stopped growing, from the last third of a
 * point's steady window. It is flat if it grew in that time by little of its size, and by little of
 * what was written to it. By its size alone, a large database would hide a short run's growth; by
 * the writes alone, a long run would hide a slow leak.
 */
public final class Flatness {
  private static final double OF_SIZE_MAX = 0.02;
  private static final double OF_WAL_MAX = 0.05;

  private static final double MIB = 1024 * 1024;

  private Flatness() {}

  /** Nothing where the run can't tell; {@code walBytes} is what the last third wrote. */
  static Optional<Boolean> judge(Point point, double walBytes) {
    var growth = Growth.of(point, "database");
    double bytes = growth.bytesIn(point.number("steadySeconds") / 3);
    return obstacle(point).isPresent() || Double.isNaN(bytes + walBytes)
        ? Optional.empty()
        : Optional.of(bytes <= Math.min(OF_SIZE_MAX * growth.bytes(), OF_WAL_MAX * walBytes));
  }

  /** Why a run can't tell, whatever its database did. */
  private static Optional<String> obstacle(Point point) {
    boolean wasIdle = !(point.number("achievedPushPerSec") > 0);
    return Growth.whyTooShort(point)
        .or(() -> Optional.of("nothing was pushed").filter(_ -> wasIdle));
  }

  public static boolean isJudged(Point point) {
    return point.value("databaseFlat").isBoolean();
  }

  /** The verdict, and the growth of the database and of the broker's memory. */
  public static String sentence(Point point) {
    var verdict = point.flag("databaseFlat") ? "The database is flat" : "The database is GROWING";
    var unjudged =
        "No verdict on the database's growth (%s)"
            .formatted(obstacle(point).orElse("it was not sampled"));
    return "%s: %s. The broker's memory: %s."
        .formatted(
            isJudged(point) ? verdict : unjudged,
            text(Growth.of(point, "database"), " over the last third"),
            text(Growth.of(point, "brokerMemory"), ""));
  }

  private static String text(Growth growth, String span) {
    var size = Numbers.rounded(growth.bytes() / MIB, 0) + " MiB";
    return Double.isNaN(growth.bytesPerHour()) ? size : size + ", " + perHour(growth) + span;
  }

  /** As in {@code +12.5 MiB an hour}. */
  public static String perHour(Growth growth) {
    var mib = Numbers.rounded(growth.bytesPerHour() / MIB, 1);
    return (growth.bytesPerHour() >= 0 ? "+" : "") + mib + " MiB an hour";
  }
}
