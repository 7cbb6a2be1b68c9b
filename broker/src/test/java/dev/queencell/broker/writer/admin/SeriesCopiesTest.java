package dev.queencell.broker.writer.admin;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SeriesCopiesTest {
  @Test
  void aCrowdOnOnePlanDisplacesOnlyTheOldestCopiesOfThatPlan() {
    var copies = new SeriesCopies<String>(_ -> 1, plan -> plan);
    for (int i = 0; i <= SeriesCopies.LANE_TENANTS_MAX + 1; i++) {
      copies.add(new UUID(1, i), Stream.of(i == 0 ? "pro" : "free"), Comparator.naturalOrder(), 1);
    }
    assertEquals(List.of("pro"), copies.of(new UUID(1, 0)));
    assertEquals(List.of(), copies.of(new UUID(1, 1)));
    assertEquals(SeriesCopies.LANE_TENANTS_MAX + 1, copies.all().size());
  }
}
