package dev.queencell.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

class TraceContextTest {
  private static final String IDS = "-" + "a".repeat(32) + "-" + "b".repeat(16);
  private static final String PARENT = "00" + IDS + "-01";

  @Test
  void anInvalidParentGivesNoContext() {
    for (var parent :
        List.of(
            "",
            "ff" + IDS + "-01",
            "00" + IDS,
            PARENT + "-more",
            PARENT + "\n",
            "01" + IDS + "-01x",
            PARENT.replace('a', '0'),
            PARENT.replace('b', '0'),
            PARENT.replace('a', 'A'))) {
      assertNull(TraceContext.of(parent, "a=1"), parent);
    }
    assertNull(TraceContext.ofRequest(_ -> List.of(PARENT, PARENT)));
  }

  @Test
  void aLaterVersionMayHaveMoreParts() {
    var parent = "01" + IDS + "-01-more";
    assertEquals(parent, TraceContext.of(parent, "").parent());
  }

  @Test
  void theStateKeepsWholeValidMembersWithinItsBounds() {
    assertEquals("a=1,t@v=x y", state(" a=1 ,,B=2,c,d=,e=1=2,f=ü,\tt@v=x y"));
    assertEquals(32 * 4 - 1, state("a=1,".repeat(33)).length());
    var large = "a=" + "x".repeat(200);
    assertEquals(
        large + "," + large + ",b=1",
        state(String.join(",", Collections.nCopies(3, large)) + ",b=1"));
  }

  private static String state(String sent) {
    return TraceContext.of(PARENT, sent).state();
  }
}
