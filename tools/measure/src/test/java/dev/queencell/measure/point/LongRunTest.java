package dev.queencell.measure.point;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LongRunTest {
  @TempDir private Path folder;

  @Test
  void neighboursAreJoinedWhenTooManyCameAndNothingIsLost() {
    var sums = new Thinning<Integer>(4, Integer::sum);
    IntStream.rangeClosed(1, 4).forEach(sums::add);
    assertEquals(List.of(1, 2, 3, 4), sums.held());
    IntStream.rangeClosed(5, 9).forEach(sums::add);
    assertEquals(List.of(1 + 2 + 3 + 4, 5 + 6 + 7 + 8, 9), sums.held());
  }

  @Test
  void theIntervalsOfADayKeepTheirCountsTheirTimeAndTheirWorstValues() throws IOException {
    int lines = 17_280;
    var text =
        IntStream.rangeClosed(1, lines)
            .mapToObj(line -> "%d,10,%d%n".formatted(5 * line, line == 9_000 ? 700 : 3))
            .collect(Collectors.joining("", "seconds,delivered,inFlight\n", ""));
    var intervals = Interval.read(Files.writeString(folder.resolve("r1-interval.csv"), text));
    assertTrue(intervals.size() <= Interval.SHOWN_MAX, () -> intervals.size() + " intervals");
    assertEquals(10.0 * lines, intervals.stream().mapToDouble(one -> one.value("delivered")).sum());
    assertEquals(5.0 * lines, intervals.stream().mapToDouble(Interval::spanSeconds).sum());
    assertEquals(2, intervals.getFirst().perSecond("delivered"));
    assertEquals(700, intervals.stream().mapToDouble(one -> one.value("inFlight")).max().orElse(0));
  }
}
