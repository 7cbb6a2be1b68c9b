package dev.queencell.broker.writer.dedup;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class DedupReadQueueTest {
  @Test
  void readsBeginInOrderAsTheyFitAndAnOversizedOneGoesAlone() {
    var line = new DedupReadQueue(() -> 100);
    var begun = new ArrayList<Integer>();
    List.of(60, 40, 150, 1).forEach(keys -> line.enter(keys, () -> begun.add(keys)));
    assertEquals(List.of(60, 40), begun);
    line.leave(60);
    assertEquals(List.of(60, 40), begun);
    line.leave(40);
    assertEquals(List.of(60, 40, 150), begun);
    line.leave(150);
    assertEquals(List.of(60, 40, 150, 1), begun);
  }
}
