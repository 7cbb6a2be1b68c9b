package dev.queencell.state.session;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Instant;
import org.junit.jupiter.api.Test;

class SecondFactorsTest {
  @Test
  void aCodeMatchesTheTestVectorOfRfc6238() {
    assertEquals(
        "081804",
        SecondFactors.timeCode("GEZDGNBVGY3TQOJQ".repeat(2), Instant.ofEpochSecond(1_111_111_109)));
  }
}
